"""A real consumer reads what the cluster has produced, and the cluster shows its commit."""

from confluent_kafka import Consumer


def test_commit_survives_a_crash(kafka):
    kafka.create_topic("orders")
    kafka.produce("orders", ["a book", "a pen"])
    config = {"group.id": "readers", "auto.offset.reset": "earliest", "enable.auto.commit": False}
    consumer = Consumer({"bootstrap.servers": kafka.bootstrap_servers, **config})
    consumer.subscribe(["orders"])

    assert [message.value() for message in consumer.consume(2, timeout=30)] == [b"a book", b"a pen"]
    consumer.commit(asynchronous=False)
    consumer.close()

    kafka.coordinator("readers").crash()
    kafka.coordinator("readers")  # waits for the next one
    assert kafka.committed_offset("readers", "orders", 0) == 2
