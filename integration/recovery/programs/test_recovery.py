import time
from collections.abc import Iterator
from contextlib import contextmanager
from threading import Event, Thread
from typing import Optional

import pytest
from shop import Shop

from minikafka import Cluster

pytestmark = pytest.mark.timeout(180)


def test_starts_without_brokers(kafka: Cluster) -> None:
    with outage(kafka):
        shop = open_or_skip(kafka)
        must_deliver(kafka, shop, "late", attempts=60)
    must_close(shop)


def test_continues_after_refusal(kafka: Cluster) -> None:
    shop = Shop(kafka.bootstrap_servers)
    shop.place("first")
    kafka.accident("write-refused", "orders")
    place(kafka, shop, "refused-order")
    must_deliver(kafka, shop, "next", attempts=1)  # 2 with confluent-kafka's transactions
    must_close(shop)


def test_stops_without_brokers(kafka: Cluster) -> None:
    shop = Shop(kafka.bootstrap_servers)
    shop.place("first")
    with outage(kafka):
        must_close(shop)
        must_close(open_or_skip(kafka))


@pytest.fixture
def kafka() -> Iterator[Cluster]:
    with Cluster(brokers=1, topics=["orders:1"]) as cluster:
        yield cluster


@contextmanager
def outage(kafka: Cluster) -> Iterator[None]:
    def restart_later() -> None:
        done.wait(40)
        kafka.broker(0).restart()

    kafka.broker(0).crash()
    done = Event()
    restart = Thread(target=restart_later)
    restart.start()
    try:
        yield
    finally:
        done.set()
        restart.join()


def open_or_skip(kafka: Cluster) -> Shop:
    try:
        return Shop(kafka.bootstrap_servers)
    except Exception as error:
        pytest.skip(f"the shop refuses to start: {error}")


def place(kafka: Cluster, shop: Shop, order_id: str) -> Optional[Exception]:
    error = None
    try:
        shop.place(order_id)
    except Exception as raised:
        error = raised
    kafka.sent("orders", order_id, error)
    return error


def must_deliver(kafka: Cluster, shop: Shop, name: str, attempts: int) -> None:
    for n in range(attempts):
        error = place(kafka, shop, f"{name}-{n}-order")
        if error is None:
            return
        time.sleep(1)
    raise AssertionError(f"the {name} order fails") from error


def must_close(shop: Shop) -> None:
    time.sleep(1)  # The client notices an outage.
    closing = Thread(target=shop.close, daemon=True)
    closing.start()
    closing.join(10)
    assert not closing.is_alive(), "the close hangs"
