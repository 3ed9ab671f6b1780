"""Inserts a row for each order. With the argument "commit-first", it commits the offset before the row."""

import os
import sys

import psycopg
from confluent_kafka import Consumer

consumer = Consumer(
    {
        "bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"],
        "group.id": "billing",
        "auto.offset.reset": "earliest",
        "enable.auto.commit": False,
    }
)
consumer.subscribe(["orders"])
with psycopg.connect(autocommit=True) as database:
    database.execute("create table if not exists bills (item text)")
    while True:
        message = consumer.poll(1)
        if message is None or message.error():
            continue
        if "commit-first" in sys.argv:
            consumer.commit(message=message, asynchronous=False)
        database.execute("insert into bills values (%s)", [message.value().decode()])
        if "commit-first" not in sys.argv:
            consumer.commit(message=message, asynchronous=False)
