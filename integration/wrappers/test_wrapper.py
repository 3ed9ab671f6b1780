"""Tests of the installed package for Python: .ci/packages python."""

import os
import signal
from datetime import UTC, datetime
from pathlib import Path

import pytest
from confluent_kafka import Producer

from minikafka import Cluster

pytest_plugins = ["pytester"]

ODD = 'é\n"\\<😀'


def test_records(kafka: Cluster) -> None:
    kafka.create_topic("orders", 2, replication_factor=2, configs={"max.message.bytes": 1000})
    assert [len(p["replicas"]) for p in kafka.partitions("orders")] == [2, 2]
    headers = [("a", b"\x80"), ("a", None)]
    kafka.produce("orders", b"\xff\0", ODD, b"", None, key=b"\xfe", headers=headers, partition=1)
    records = kafka.records("orders", 1)
    assert [r.value for r in records] == [b"\xff\0", ODD.encode(), b"", None]
    assert (records[1].key, records[1].headers, records[1].offset, records[1]["value"]) == (b"\xfe", headers, 1, ODD)
    with pytest.raises(RuntimeError, match="MESSAGE_TOO_LARGE"):
        kafka.produce("orders", "x" * 2000)
    assert kafka.topics() == ["orders"]
    kafka.delete_topic("orders")
    assert kafka.topics() == []


@pytest.mark.parametrize(
    "options", [["--listen=localhost:0"], ["--listen", "localhost:0"], ["--listener=OUTSIDE:PLAINTEXT:localhost:0"], []]
)
def test_options_of_serve(options: list[str]) -> None:
    with Cluster("--broker-ids=5,6", *options) as kafka:
        assert [broker["id"] for broker in kafka.status()["brokers"]] == [5, 6]


def test_expect(kafka: Cluster) -> None:
    kafka.create_topic("orders")
    kafka.expect("orders", [b"\xff", ODD])
    kafka.produce("orders", b"\xff", ODD)
    kafka.require_no_loss()
    kafka.create_topic("bills")
    kafka.expect("bills", 2)
    assert kafka.audit().find("missing")[0]["count"] == 2
    assert kafka.audit().producers[0]["acknowledged"] == 2
    with pytest.raises(AssertionError, match="bills"):
        kafka.require_no_loss()
    kafka.accept("missing")


def test_accident(kafka: Cluster) -> None:
    kafka.create_topic("orders")
    accident = kafka.accident("crash-before-replication", "orders", nth=2, outage=0.01)
    kafka.produce("orders", "a book")
    assert not accident.happened()
    kafka.produce("orders", "a pen", acks=1)
    accident.wait(timeout=60)
    assert accident.happened()
    assert kafka.audit().lost[0]["producer"]["acks"] == 1
    with pytest.raises(AssertionError, match="a pen"):
        kafka.require_no_loss()
    with pytest.raises(ValueError, match="choose from"):
        kafka.audit().find("Lost")  # type: ignore[arg-type]
    disarmed = kafka.accident("pause", "group:readers", request="JoinGroup")
    disarmed.end()
    assert not disarmed.happened()


def test_reading_again(kafka: Cluster) -> None:
    kafka.create_topic("orders")
    kafka.produce("orders", "a book", "a pen", "a lamp")
    assert [(r.offset, r.transaction) for r in kafka.records("orders", contains="pen")] == [(1, None)]
    offsets = []
    kafka.reset_group("readers", "orders", to="end")
    kafka.wait_group("readers", caught_up=True)
    with pytest.raises(RuntimeError, match="to be stable"):
        kafka.wait_group("readers", timeout=0.1)
    for position in (1, datetime(2000, 1, 1, tzinfo=UTC)):
        offsets.append(kafka.groups()[0]["offsets"][0]["offset"])
        kafka.reset_group("readers", to=position)
    assert (offsets, kafka.groups()[0]["offsets"][0]["offset"]) == ([3, 1], 0)
    kafka.delete_group("readers")
    kafka.empty_topic("orders")
    assert (kafka.groups(), kafka.records("orders")) == ([], [])


def test_nodes(kafka: Cluster) -> None:
    kafka.create_topic("orders")
    first = kafka.wait_leader("orders", 0)
    first.pause()
    kafka.wait_isr("orders", 0, *({0, 1, 2} - {first.id}))
    first.crash()
    assert [b["id"] for b in kafka.status()["brokers"] if b["state"] != "running"] == [first.id]
    first.restart()
    kafka.wait_healthy()
    assert kafka.elect("orders", 0) == first
    added = kafka.add_broker()
    kafka.move_leader("orders", 0, added)
    kafka.move_coordinator("readers", added)
    kafka.move_transaction_coordinator("copy", added)
    assert {kafka.leader("orders", 0).id, kafka.coordinator("readers").id, kafka.transaction_coordinator("copy").id} == {3}
    kafka.remove_broker(added)
    assert (len(kafka.status()["brokers"]), kafka.groups(), kafka.transactions()) == (3, [], [])


def test_faults(kafka: Cluster) -> None:
    kafka.create_topic("orders")
    kafka.hold("orders", 0)
    kafka.release("orders", 0)
    kafka.broker(1).disconnect()
    kafka.broker(1).disk(slow_writes=0.002)
    kafka.delay(0, 1, 0.00001)
    kafka.lose(0, 1, 0.1)
    kafka.cut(1, kafka.controller())
    kafka.split(1, 2)
    kafka.broker(0).isolate()
    status = kafka.run("status")
    assert (status["brokers"][1]["disk"], status["slow"][0]["delay_ns"]) == ({"slow_writes_ns": 2_000_000}, 10_000)
    kafka.heal()
    assert {e.get("name") for e in kafka.events()} >= {"hold", "release", "disconnect", "lose", "cut", "split", "heal"}
    assert kafka.chaos(3600, 7) and not kafka.chaos(0)


def test_secure_client_meets_a_fault() -> None:
    with Cluster(topics=["orders:1"], users={"alice": "secret"}, tls=True) as kafka:
        config = dict(line.split("=", 1) for line in (kafka.client_files / "librdkafka.properties").read_text().splitlines())
        assert config["security.protocol"].upper() == "SASL_SSL"
        fault = kafka.fault("Produce", effect="lose-answer", topic="orders", broker=[0, 1, 2], delay_answer=0.001)
        producer = Producer(dict(config))
        producer.produce("orders", b"a book")
        assert producer.flush(60) == 0
        fault.wait()
        assert (fault.hits(), len(kafka.audit().duplicated), kafka.stats()[0]["client_id"]) == (1, 1, "rdkafka")
        fault.remove()


def test_processes(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setenv("MINIKAFKA_CONTROL", str(tmp_path / "shared.sock"))
    with Cluster() as first, Cluster(topics=["orders:1"]) as second:
        assert (first.topics(), second.topics()) == ([], ["orders"])
        os.kill(second._server.process.pid, signal.SIGKILL)
    first.close()
    assert not first.client_files.exists()
    with pytest.raises(RuntimeError, match="no.such.config"):
        Cluster(configs={"no.such.config": 1})


def test_failure_describes_a_stalled_group(pytester: pytest.Pytester) -> None:
    pytester.makepyfile(
        test_invoices="""
        from confluent_kafka import Consumer

        def test_invoices(kafka):
            kafka.create_topic("orders")
            kafka.run("produce", "orders", "a book", "a pen")
            config = {"group.id": "invoicing", "auto.offset.reset": "earliest"}
            consumer = Consumer({"bootstrap.servers": kafka.bootstrap_servers, **config})
            consumer.subscribe(["orders"])
            consumer.poll(30)
            consumer.close()
            assert False
        """
    )
    pytester.runpytest_subprocess().stdout.fnmatch_lines(['Group "invoicing" has a lag of 1', "*Empty, without members*"])


def test_failures_in_pytest(pytester: pytest.Pytester) -> None:
    pytester.makepyfile(
        test_shop="""
        def test_mistake(kafka):
            kafka.accident("pause", "group:readers")
            kafka.broker(9).crash()

        def test_no_request(kafka):
            kafka.accident("pause", "group:readers")
        """
    )
    result = pytester.runpytest_subprocess()
    result.assert_outcomes(failed=2)
    result.stdout.fnmatch_lines(["E *minikafka: *9*", "test_shop.py:3: RuntimeError", "*Audit of Kafka*", "*never happened*"])


def test_versions() -> None:
    with Cluster(brokers=1, kafka_version="2.8") as kafka:
        kafka.broker(0).shutdown()
        kafka.broker(0).restart(kafka_version="3.9", listen="localhost:0")
        assert "speaks as Kafka 3.9 at localhost:" in str(kafka.run("events"))
