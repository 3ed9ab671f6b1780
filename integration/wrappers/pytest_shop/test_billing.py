"""A suite whose clients come from fixtures. The careless producer must fail, and the careful one pass."""

import sqlite3
from contextlib import closing

import pytest
from confluent_kafka import Consumer, Producer, TopicPartition
from shop import bill_next_order

import minikafka


@pytest.fixture(scope="module")
def kafka():
    with minikafka.Cluster(topics=["orders:1", "bills:1"], configs={"min.insync.replicas": 2}) as cluster:
        cluster.produce("orders", "a book")
        yield cluster


@pytest.fixture
def database(tmp_path):
    with closing(sqlite3.connect(tmp_path / "shop.db")) as connection:
        connection.execute("create table billed (item unique)")
        yield connection


@pytest.fixture
def orders(kafka):
    config = {"bootstrap.servers": kafka.bootstrap_servers, "group.id": "billing", "enable.auto.commit": False}
    with closing(Consumer(config)) as consumer:
        consumer.assign([TopicPartition("orders", 0, 0)])
        yield consumer


@pytest.fixture
def bills(kafka, settings):
    return Producer({"bootstrap.servers": kafka.bootstrap_servers, **settings})


careless = pytest.param({"acks": 1}, id="careless", marks=pytest.mark.xfail(raises=AssertionError, strict=True))
careful = pytest.param({"enable.idempotence": True}, id="careful")


@pytest.mark.parametrize("settings", [careless, careful])
@minikafka.explore("--runs=3")
def test_billing(orders, bills, database):
    bill_next_order(orders, bills, database)
