"""An adapter for minikafka test-producer. kafka-python sends each call in a transaction, whose commit is the result."""

import os
import sys

from kafka import KafkaProducer
from kafka.errors import KafkaError


def main() -> None:
    brokers = os.environ["KAFKA_BOOTSTRAP_SERVERS"].split(",")
    producer = KafkaProducer(bootstrap_servers=brokers, transactional_id="shop")
    producer.init_transactions()
    print("started", flush=True)
    for line in sys.stdin:
        records = [record.split(":") for record in line.split()]
        outcome = "delivered"
        producer.begin_transaction()
        try:
            for key, value in records:
                producer.send("orders", value.encode(), key.encode())
            producer.commit_transaction()
        except KafkaError as e:
            outcome = f"failed: {e!r}"
            producer.abort_transaction()
        for _, value in records:
            print(value, outcome, flush=True)
    producer.close()


main()
