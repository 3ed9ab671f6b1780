"""Pairs on kafka-python. The first argument names one, and a second argument, careful, removes its mistake."""

import os
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer

from kafka import KafkaProducer
from kafka.errors import KafkaError

CAREFUL = "careful" in sys.argv


def swallows_error() -> None:
    """Mistake: the service waits for Kafka, but answers 200 after an error too."""
    producer = KafkaProducer(bootstrap_servers=os.environ["KAFKA_BOOTSTRAP_SERVERS"].split(","))

    class Shop(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            status = 200
            try:
                producer.send("orders", self.path.encode()).get(timeout=10)
            except KafkaError as error:
                print(repr(error))
                if CAREFUL:
                    status = 503
            self.send_response(status)
            self.end_headers()

    HTTPServer(("127.0.0.1", int(os.environ["MINIKAFKA_PORT"])), Shop).serve_forever()


globals()[sys.argv[1]]()
