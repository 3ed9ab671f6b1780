"""Writes a line for each order to a file."""

import os

from confluent_kafka import Consumer

consumer = Consumer(
    {"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"], "group.id": "billing", "auto.offset.reset": "earliest"}
)
consumer.subscribe(["orders"])
while True:
    message = consumer.poll(1)
    if message is not None and not message.error():
        consumer.commit(message=message, asynchronous=False)
        with open(os.environ["MINIKAFKA_RUN_DIR"] + "/bills", "ab") as bills:
            bills.write(b"bill for %s\n" % message.value())
