"""The explored test of a consumer with confluent-kafka. The environment says whether it remembers its ids."""

import json
import os

from confluent_kafka import Consumer

import minikafka

SHOP = json.loads(os.environ["MINIKAFKA_TEST_SHOP"])


@minikafka.explore(*(f"--skip={name}" for name in SHOP["skip"]), topics=["payments:1"], configs={"min.insync.replicas": 2})
def test_books(kafka: minikafka.Cluster) -> None:
    ids = {b"payment-001", b"payment-002"}
    for payment in sorted(ids):
        kafka.produce("payments", payment)
    config = {"group.id": "books", "group.protocol": SHOP["protocol"], "auto.offset.reset": "earliest"}
    consumer = Consumer({"bootstrap.servers": kafka.bootstrap_servers, **config})
    consumer.subscribe(["payments"])
    booked: set[bytes | None] = set()
    total = 0
    while booked != ids:
        message = consumer.poll(1)
        if message is None or message.error():
            continue
        if message.value() not in booked or not SHOP["idempotent"]:
            total += 100
        booked.add(message.value())
    consumer.close()
    assert total == 200, f"the total is {total}"


if __name__ == "__main__":
    test_books()
