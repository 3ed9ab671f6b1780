"""Sends three orders, and exits."""

import os

from confluent_kafka import Producer

producer = Producer({"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"], "acks": 1})
for order in ["a", "b", "c"]:
    producer.produce("orders", order)
    producer.flush()
