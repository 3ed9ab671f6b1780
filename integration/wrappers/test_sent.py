"""The calls of sent reach the cluster before each verdict: .ci/packages python."""

from concurrent.futures import Future, ThreadPoolExecutor
from typing import NamedTuple

import pytest
from confluent_kafka import KafkaError, Producer

import minikafka
from minikafka import Cluster

pytest_plugins = ["pytester"]

ODD = 'é\n"\\<😀'


def test_findings(kafka: Cluster) -> None:
    kafka.create_topic("orders")
    kafka.sent("orders", "order-1")
    kafka.sent("orders", "order-2", None)
    kafka.sent("orders", "order-3", OSError("it has failed"))
    kafka.sent("orders", ODD)
    kafka.produce("orders", "order-2", '{"id": "order-1"}')
    assert [(f["kind"], f["records"][0]["value"]) for f in kafka.audit().findings] == [("lost", ODD), ("reordered", "order-1")]
    kafka.sent("orders", "order-4")
    with pytest.raises(AssertionError, match=r'^test_sent.py:\d+: Lost: .*"order-4"(?s:.*)call accept\("lost:orders"\)'):
        kafka.finish_test()


@pytest.mark.parametrize("acks", ["all", "1"])
def test_accepted_logger_beside_an_order(kafka: Cluster, acks: str) -> None:
    def send_in_a_crash(topic: str, acks: str, value: str) -> None:
        kafka.create_topic(topic)
        producer = Producer({"bootstrap.servers": kafka.bootstrap_servers, "acks": acks})
        accident = kafka.accident("crash-before-replication", topic, 0)
        producer.produce(topic, value)
        producer.flush()
        accident.wait()

    kafka.accept("lost:log*")
    send_in_a_crash("logs", "1", "a line")
    send_in_a_crash("orders", acks, "order-1")
    kafka.sent("orders", "order-1")
    assert kafka.audit("logs").lost
    if acks == "1":
        with pytest.raises(AssertionError, match=r'^test_sent.py:\d+: Lost: "order-1"(?s:.*)call accept\("lost:orders"\)'):
            kafka.finish_test()


def test_many_calls_of_several_threads(kafka: Cluster) -> None:
    def send(thread: int) -> None:
        for i in range(15_000):
            kafka.sent("orders", f"order-{thread}-{i:05}", "it has failed" if i else None)

    with ThreadPoolExecutor() as pool:
        list(pool.map(send, range(4)))
    kafka.accept("lost")
    assert "Sends reported: 4 succeeded, 59996 failed." in str(kafka.audit())


def test_results_that_are_no_errors(kafka: Cluster) -> None:
    for result in (True, Future[None]()):
        with pytest.raises(TypeError, match="the error of the send"):
            kafka.sent("orders", "order-1", result)
    with pytest.raises(TypeError, match="a text that the record contains"):
        kafka.sent("orders", "")


class RecordMetadata(NamedTuple):
    topic: str
    offset: int


def test_only_errors_excuse_a_loss(kafka: Cluster) -> None:
    kafka.create_topic("other")
    results: list[object] = [RecordMetadata("orders", 0), [RecordMetadata("orders", 0)], {"offset": 3}, 3]
    producer = Producer({"bootstrap.servers": kafka.bootstrap_servers})
    producer.produce("other", "a book", on_delivery=lambda _, message: results.append(message))
    producer.flush()
    errors = [TimeoutError(), KafkaError(KafkaError._MSG_TIMED_OUT), "", [None, OSError()], {"error": "refused"}]
    for i, result in enumerate(results):
        kafka.sent("orders", f"result-{i}", result)
    for i, error in enumerate(errors):
        kafka.sent("orders", f"error-{i}", error)
    kafka.accept("lost")
    assert [(f["count"], f["records"][-1]["value"]) for f in kafka.audit().findings] == [(5, "result-4")]


def test_the_first_error_is_shown(kafka: Cluster) -> None:
    kafka.sent("orders", "order-1", OSError("no route"))
    assert "no route" in kafka.run("unchecked")["warnings"][0]


@pytest.mark.parametrize(("link", "relation"), [("__cause__", "cause"), ("__context__", "while handling")])
def test_the_innermost_cause_is_shown(kafka: Cluster, link: str, relation: str) -> None:
    outer = RuntimeError("Failed to send " * 50)
    outer.__cause__ = middle = ValueError("retries")
    inner = OSError("no route")
    setattr(middle, link, inner)
    inner.__cause__ = outer
    kafka.sent("orders", "order-1", outer)
    assert f"({relation}: no route)" in kafka.run("unchecked")["warnings"][0]


SUITE = """
import minikafka, pytest
from confluent_kafka import Producer

@pytest.fixture(scope="session")
def shared():
    with minikafka.Cluster(topics=["orders:1"]) as cluster:
        yield cluster

def test_first(shared):
    shared.produce("orders", "order-1", "order-2")
    shared.sent("orders", "order-1")
    shared.sent("orders", "order-2")

def test_second(shared):
    shared.produce("orders", "order-1")
    shared.sent("orders", "order-1")
    shared.sent("orders", "order-2")

def test_third(shared):
    shared.produce("orders", "order-1")
    shared.sent("orders", "order-1")
    shared.require_no_loss()

@minikafka.explore(topics=["orders:1"])
def test_explored(kafka):
    producer = Producer({"bootstrap.servers": kafka.bootstrap_servers})
    producer.produce("orders", "order-3")
    producer.flush()
    kafka.sent("orders", "order-3")
    kafka.sent("orders", "order-4")
"""


def test_calls_end_with_their_test(pytester: pytest.Pytester) -> None:
    pytester.makepyfile(test_suite=SUITE)
    result = pytester.runpytest_subprocess("-p", "no:sugar", "-p", "no:asyncio", timeout=300)
    result.assert_outcomes(passed=3, errors=1, failed=1)
    result.stdout.fnmatch_lines(["*test_second*", '*: Lost: "order-2" in orders*', "*test_explored*", '*Lost: "order-4"*'])


def test_a_record_without_a_call_is_lost() -> None:
    def sell(kafka: Cluster) -> None:
        def delivered(error: object, _: object) -> None:
            if not error:
                kafka.sent("orders", "order-1")

        producer = Producer({"bootstrap.servers": kafka.bootstrap_servers})
        producer.produce("orders", "order-1", on_delivery=delivered)
        producer.flush()

    with pytest.raises(AssertionError, match=r'(?s)^test_sent.py:\d+: Lost: "order-1".*Pass each result to sent'):
        minikafka.explore("--only=write-refused@orders/0#1", topics=["orders:1"])(sell)()


def test_explore_without_fixtures() -> None:
    def sell(kafka: Cluster) -> None:
        kafka.produce("orders", "order-1")
        kafka.sent("orders", "order-1")
        kafka.sent("orders", "order-2")

    with pytest.raises(AssertionError, match='Lost: "order-2"'):
        minikafka.explore(topics=["orders:1"])(sell)()
