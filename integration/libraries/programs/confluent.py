"""confluent-kafka (librdkafka) with safe settings: produce|transact|consume BOOTSTRAP."""

import os
import sys
import threading
import time
from collections.abc import Iterator

from confluent_kafka import Consumer, KafkaException, Producer

# With settings, as the audit's advice prints them, the producer has no others, and its records are an hour old.
SETTINGS = dict(line.split("=") for line in os.getenv("SETTINGS", "").splitlines())
TIMESTAMP_MS = int((time.time() - 3600) * 1000) if SETTINGS else 0
ANY_PARTITION = "ANY_PARTITION" in os.environ


def lines() -> Iterator[tuple[int, str, bytes | None]]:
    for line in sys.stdin:
        partition, value, *key = line.split()
        yield -1 if ANY_PARTITION else int(partition), value, key[0].encode() if key else None


def sent(error, message):
    outcome = f"failed: {error}" if error else "delivered"
    print(f"{message.value().decode()} {outcome}\n", end="", flush=True)  # in one write, because two threads may poll


def poll_forever(producer):
    while True:
        producer.poll(0.1)


def produce(config):
    if not SETTINGS:
        config = {**config, "enable.idempotence": True, "linger.ms": 0}
    if timeout := int(os.getenv("TIMEOUT_MS", "0")):
        config |= {"socket.timeout.ms": timeout, "request.timeout.ms": timeout, "message.timeout.ms": 2 * timeout}
    if acks := os.getenv("ACKS"):
        config |= {"enable.idempotence": False, "acks": acks, "retries": os.environ["RETRIES"]}
    producer = Producer(config)
    if SETTINGS:  # an outcome must not wait for the next line
        threading.Thread(target=poll_forever, args=[producer], daemon=True).start()
    for partition, value, key in lines():
        try:
            producer.produce("orders", value, key, partition=partition, timestamp=TIMESTAMP_MS, on_delivery=sent)
        except BufferError as error:
            print(f"{value} failed: {error}\n", end="", flush=True)
        producer.poll(0)
    if not os.getenv("NO_FLUSH"):
        producer.flush()


def retried(method):
    """Calls a method again after an error that its documentation calls retriable."""
    while True:
        try:
            return method()
        except KafkaException as e:
            if not e.args[0].retriable():
                raise
            print("calling again after", e, file=sys.stderr)


def transact(config):
    """Sends each record in a transaction of its own, until it is committed."""
    producer = Producer({**config, "transactional.id": "writer", "linger.ms": 0})
    retried(producer.init_transactions)
    for partition, value, key in lines():
        committed = False
        while not committed:
            producer.begin_transaction()
            try:
                producer.produce("orders", value, key, partition=partition, timestamp=TIMESTAMP_MS)
                retried(producer.commit_transaction)
                committed = True
            except KafkaException as e:
                print("aborting", value, e, file=sys.stderr)
                retried(producer.abort_transaction)
        print(value, "delivered", flush=True)


def consume(config):
    if not SETTINGS:
        config |= {"auto.offset.reset": "earliest", "auto.commit.interval.ms": 1000, "fetch.wait.max.ms": 50, "heartbeat.interval.ms": 50}
    consumer = Consumer({**config, "group.id": "readers"})
    consumer.subscribe(["orders"])
    end = threading.Thread(target=sys.stdin.read, daemon=True)
    end.start()
    while end.is_alive():
        message = consumer.poll(0.05)
        if message and not message.error():
            print(message.value().decode(), flush=True)
    consumer.close()


CONFIG = {"bootstrap.servers": sys.argv[2], "reconnect.backoff.ms": 50, "reconnect.backoff.max.ms": 50}
if SETTINGS:
    CONFIG = {"bootstrap.servers": sys.argv[2], **SETTINGS}
{"produce": produce, "transact": transact, "consume": consume}[sys.argv[1]](CONFIG)
