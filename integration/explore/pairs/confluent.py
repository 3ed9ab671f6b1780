"""Pairs on confluent-kafka. The first argument names one, and a second argument, careful, removes its mistake."""

import os
import signal
import sqlite3
import sys
import threading
import time
from collections import deque
from contextlib import suppress
from functools import partial
from typing import Any

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition

CAREFUL = "careful" in sys.argv
SERVERS = {"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"]}
producer = Producer({**SERVERS, "enable.idempotence": True})
stopping = threading.Event()


def member(config: dict[str, Any]) -> Any:
    signal.signal(signal.SIGTERM, lambda *_: stopping.set())
    return Consumer({**SERVERS, "group.id": "billing", "auto.offset.reset": "earliest", **config})


def poll(consumer: Any, seconds: float) -> Any:
    """Returns a record or None, and logs errors."""
    message = consumer.poll(seconds)
    if message is not None and message.error():
        print(message.error())
        return None
    return message


def raise_error(error: Any, _message: Any) -> None:
    if error:
        raise KafkaException(error)


def bill_and_commit(consumer: Any, message: Any) -> None:
    time.sleep(0.05)
    producer.produce("orders", b"order %s is billed" % message.value(), on_delivery=raise_error)
    producer.flush()
    try:
        consumer.commit(message=message, asynchronous=False)
    except KafkaException as error:  # the next commit covers this one
        print(error)


def logs_failed_delivery() -> None:
    """Mistake: a failed delivery is only logged. flush() returns 0 all the same."""

    def delivered(error: Any, message: Any) -> None:
        print(message.value(), error or "is delivered")
        if CAREFUL:
            raise_error(error, message)

    for i in range(6):
        producer.produce("orders", f"order-{i}", on_delivery=delivered)
    sys.exit(producer.flush())


def outbox_deletes_first() -> None:
    """Mistake: a row leaves the outbox when produce() returns, which is before Kafka has its record."""
    db = sqlite3.connect(os.environ["MINIKAFKA_RUN_DIR"] + "/shop.db", isolation_level=None)
    db.execute("create table if not exists outbox as select column1 as event from (values ('a'), ('b'), ('c'), ('d'))")
    for row, event in db.execute("select rowid, event from outbox").fetchall():
        producer.produce("orders", event, on_delivery=raise_error)
        if CAREFUL:
            producer.flush()
        db.execute("delete from outbox where rowid = ?", (row,))
    producer.flush()


def relay_does_not_claim() -> None:
    """Mistake: a relay reads the rows of its outbox without claiming them, so each replica sends them."""
    signal.signal(signal.SIGTERM, lambda *_: stopping.set())
    db = sqlite3.connect(os.environ["MINIKAFKA_RUN_DIR"] + "/shop.db", isolation_level=None, timeout=30)
    db.execute("create table if not exists outbox as select column1 as event, 0 as until from (values ('a'), ('b'), ('c'))")
    lease = "update outbox set until = unixepoch() + 5 where rowid = (select min(rowid) from outbox where until < unixepoch())"
    query = lease + " returning rowid, event" if CAREFUL else "select rowid, event from outbox"
    while not stopping.wait(0.1):
        for row, event in db.execute(query).fetchall():
            producer.produce("orders", event, on_delivery=raise_error)
            producer.flush()
            db.execute("delete from outbox where rowid = ?", (row,))


def lists_partitions_once() -> None:
    """Mistake: it assigns itself all partitions, but asks for them only at its start."""
    consumer = member({"enable.auto.commit": False})
    known: set[int] = set()
    while not stopping.is_set():
        if CAREFUL or not known:
            with suppress(KafkaException):  # the next round asks again
                added = set(consumer.list_topics("in", timeout=5).topics["in"].partitions) - known
                consumer.incremental_assign([TopicPartition("in", p) for p in added])
                known |= added
        if (message := poll(consumer, 0.5)) is not None:
            bill_and_commit(consumer, message)
    consumer.close()


def auto_commit() -> None:
    """Mistake: auto-commit takes the offset of each record that is polled, also if its bill is not acknowledged."""
    consumer = member({"enable.auto.offset.store": not CAREFUL})

    def delivered(order: Any, error: Any, bill: Any) -> None:
        raise_error(error, bill)
        if CAREFUL:
            with suppress(KafkaException):  # the partition was revoked
                consumer.store_offsets(order)

    consumer.subscribe(["in"])
    while not stopping.is_set():
        if (order := poll(consumer, 0.2)) is not None:
            producer.produce("orders", b"order %s is billed" % order.value(), on_delivery=partial(delivered, order))
        producer.poll(0)
    producer.flush()
    consumer.close()


def revoke_drops() -> None:
    """Mistake: a rebalance empties the queue of fetched records, but a partition that comes back goes on after them."""
    consumer = member({"enable.auto.commit": False})
    queue: deque[Any] = deque()
    fetched: dict[int, int] = {}

    def assigned(_consumer: Any, partitions: list[Any]) -> None:
        if not CAREFUL:
            for p in partitions:
                p.offset = fetched.get(p.partition, p.offset)
        consumer.assign(partitions)

    consumer.subscribe(["in"], on_assign=assigned, on_revoke=lambda *_: queue.clear())
    while not stopping.is_set():
        if (message := poll(consumer, 0 if queue else 0.2)) is not None:
            queue.append(message)
            fetched[message.partition()] = message.offset() + 1
        elif queue:
            bill_and_commit(consumer, queue.popleft())
    consumer.close()


def stays_out_of_group() -> None:
    """Mistake: an error of poll(), such as that for an exceeded poll interval, ends the loop but not the process."""
    consumer = member({"enable.auto.commit": False, "max.poll.interval.ms": 30000, "session.timeout.ms": 30000})
    consumer.subscribe(["in"])
    while not stopping.is_set():
        if (message := consumer.poll(0.2)) is None:
            continue
        if not message.error():
            bill_and_commit(consumer, message)
            continue
        print(message.error())
        if not CAREFUL:
            break
    stopping.wait()  # stands for the rest of the service
    consumer.close()


globals()[sys.argv[1]]()
