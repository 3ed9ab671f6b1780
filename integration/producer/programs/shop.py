"""A producer with one of the behaviours that verdicts_test.go lists."""

import os

from confluent_kafka import KafkaError, KafkaException, Producer

KIND = os.environ["MINIKAFKA_TEST_SHOP"]
TRANSACTIONAL = KIND in ("aborts", "never-aborts")


class Shop:
    def __init__(self, servers: str) -> None:
        if not servers:
            raise SystemExit("the address of the brokers is missing")
        config = {"bootstrap.servers": servers, "enable.idempotence": "true", "log_level": "0"}
        if TRANSACTIONAL:
            config["transactional.id"] = "shop"
        self.producer = Producer(dict(config))
        self.connect_error: KafkaException | None = None
        try:
            self.connect()
        except KafkaException as error:
            if KIND == "refuses-to-start":
                raise
            self.connect_error = error
        if TRANSACTIONAL:
            self.producer.init_transactions()

    def connect(self) -> None:
        self.producer.list_topics(timeout=10)

    def place(self, key: str, order_id: str) -> None:
        if KIND == "turns-off" and self.connect_error:
            return
        if KIND == "keeps-failed-connect" and self.connect_error:
            raise self.connect_error
        if KIND == "fails-fast":
            self.connect()
        if TRANSACTIONAL:
            self.send_in_transaction(key, order_id)
        else:
            self.send(key, order_id)

    def send(self, key: str, order_id: str) -> None:
        results: list[KafkaError | None] = []
        self.producer.produce("orders", order_id.encode(), key.encode(), on_delivery=lambda error, _: results.append(error))
        self.producer.flush()
        if results[0]:
            raise KafkaException(results[0])

    def send_in_transaction(self, key: str, order_id: str) -> None:
        self.producer.begin_transaction()
        try:
            self.send(key, order_id)
        except KafkaException:
            if KIND == "aborts":
                self.producer.abort_transaction()
            raise
        self.producer.commit_transaction()

    def close(self) -> None:
        if KIND == ("hangs-unconnected" if self.connect_error else "hangs-in-close"):
            self.send("shop", "goodbye")
        self.producer.flush()
