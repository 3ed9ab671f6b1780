"""kafka-python with safe settings: produce|transact|consume BOOTSTRAP."""

import ast
import os
import sys
import threading
import time
from collections.abc import Iterator

from kafka import KafkaConsumer, KafkaProducer
from kafka.errors import KafkaError

# With settings, as the audit's advice prints them, the producer has no others, and its records are an hour old.
SETTINGS = dict(line.split("=") for line in os.getenv("SETTINGS", "").splitlines())
TIMESTAMP_MS = int((time.time() - 3600) * 1000) if SETTINGS else None
ANY_PARTITION = "ANY_PARTITION" in os.environ


def lines() -> Iterator[tuple[int | None, str, bytes | None]]:
    for line in sys.stdin:
        partition, value, *key = line.split()
        yield None if ANY_PARTITION else int(partition), value, key[0].encode() if key else None


def tell(value, outcome):
    sys.stdout.write(f"{value} {outcome}\n")  # in one write, because callbacks come from another thread
    sys.stdout.flush()


def produce(config):
    if timeout := os.getenv("TIMEOUT_MS"):
        config |= {"request_timeout_ms": int(timeout)}
    if acks := os.getenv("ACKS"):
        config |= {"enable_idempotence": False, "acks": int(acks), "retries": int(os.environ["RETRIES"])}
    producer = KafkaProducer(**config)  # idempotent by default
    for partition, value, key in lines():
        try:
            future = producer.send("orders", value.encode(), key, partition=partition, timestamp_ms=TIMESTAMP_MS)
        except KafkaError as e:
            tell(value, f"failed: {e!r}")
            continue
        future.add_callback(lambda _, value=value: tell(value, "delivered"))
        future.add_errback(lambda e, value=value: tell(value, f"failed: {e!r}"))
    if os.getenv("NO_FLUSH"):
        producer.close(timeout=0)  # This may raise a timeout.
    else:
        producer.flush()
        producer.close()


def transact(config):
    """Sends each record in a transaction of its own, until it is committed."""
    producer = KafkaProducer(**config, transactional_id="writer")
    producer.init_transactions()
    for partition, value, key in lines():
        committed = False
        while not committed:
            producer.begin_transaction()
            try:
                future = producer.send("orders", value.encode(), key, partition=partition, timestamp_ms=TIMESTAMP_MS)
                if SETTINGS:  # as their comment demands
                    future.get()
                producer.commit_transaction()
                committed = True
            except KafkaError as e:
                print("aborting", value, repr(e), file=sys.stderr)
                producer.abort_transaction()
        tell(value, "delivered")


def consume(config):
    if not SETTINGS:
        config |= {
            "auto_offset_reset": "earliest", "enable_auto_commit": False, "isolation_level": "read_committed",
            "fetch_max_wait_ms": 50, "heartbeat_interval_ms": 50}
    consumer = KafkaConsumer("orders", **config, group_id="readers")
    # Without this metadata, some starts meet the defect of TestKafkaPythonForgetsItsPartitions, and there is no card.
    consumer.partitions_for_topic("orders")
    end = threading.Thread(target=sys.stdin.read, daemon=True)
    end.start()
    while end.is_alive():
        try:
            for batch in consumer.poll(timeout_ms=50).values():
                for r in batch:
                    print(r.value.decode(), flush=True)
            consumer.commit()
        except KafkaError as e:
            print(repr(e), file=sys.stderr)  # the next commit includes it
    consumer.close()


CONFIG = {
    "bootstrap_servers": sys.argv[2].split(","), "retry_backoff_ms": 50, "reconnect_backoff_ms": 50,
    "reconnect_backoff_max_ms": 50}
if SETTINGS:
    CONFIG = {"bootstrap_servers": CONFIG["bootstrap_servers"], **{name: ast.literal_eval(value) for name, value in SETTINGS.items()}}
{"produce": produce, "transact": transact, "consume": consume}[sys.argv[1]](CONFIG)
