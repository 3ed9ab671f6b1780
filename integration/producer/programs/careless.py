"""An adapter whose producer makes one of the mistakes that fail_fast_test.go lists."""

import os
import sys

from confluent_kafka import KafkaError, Producer

MISTAKE = os.environ["MINIKAFKA_TEST_SHOP"]
safety = {"acks": "1"} if MISTAKE == "acks=1" else {"enable.idempotence": "true"}
producer = Producer({"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"], "log_level": "0", **safety})


def place(key: str, order_id: str) -> KafkaError | None:
    results: list[KafkaError | None] = []
    producer.produce("orders", order_id.encode(), key.encode(), on_delivery=lambda error, _: results.append(error))
    if MISTAKE == "no-flush":
        return None
    producer.flush()
    return None if MISTAKE == "ignored-error" else results[0]


print("started", flush=True)
for line in sys.stdin:
    for record in line.split():
        key, order_id = record.split(":")
        error = place(key, order_id)
        print(f"{order_id} failed: {error}" if error else f"{order_id} delivered", flush=True)
