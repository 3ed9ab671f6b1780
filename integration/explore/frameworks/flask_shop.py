"""An endpoint that waits for each send, and gives its records an id and a time."""

import json
import os
import uuid
from datetime import datetime

from flask import Flask
from kafka import KafkaProducer

app = Flask(__name__)
producer = KafkaProducer(bootstrap_servers=os.environ["KAFKA_BOOTSTRAP_SERVERS"].split(","))


@app.post("/orders/<int:number>")
def order(number: int) -> str:
    event = {"order": number, "id": str(uuid.uuid4()), "at": datetime.now().isoformat()}
    producer.send("orders", json.dumps(event).encode()).get(timeout=30)
    return "accepted"


app.run(port=int(os.environ["MINIKAFKA_PORT"]))
