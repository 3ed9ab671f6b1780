"""How the verdicts of explore reach pytest. The first example of docs/PYTHON.md is the test that passes."""

import pytest
from confluent_kafka import Producer

import minikafka


def sell(kafka: minikafka.Cluster) -> None:
    producer = Producer({"bootstrap.servers": kafka.bootstrap_servers, "acks": 1})
    producer.produce("orders", "a book")
    producer.flush()


def test_replay_finds_a_loss(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("MINIKAFKA_ONLY", "crash-before-replication@orders/0#1")
    with pytest.raises(AssertionError, match='(?s)Lost: "a book".*MINIKAFKA_ONLY=crash-before-replication.*1 run with.*seconds'):
        minikafka.explore(topics=["orders:1"])(sell)()


def test_strict_and_its_exceptions() -> None:
    def give_up(kafka: minikafka.Cluster) -> None:
        producer = Producer({"bootstrap.servers": kafka.bootstrap_servers, "retries": 0})
        producer.produce("heartbeats", "alive")
        producer.produce("orders", "order-001", on_delivery=lambda error, _: kafka.sent("orders", "order-001", error))
        producer.flush()

    topics = ["orders:1", "heartbeats:1"]
    strict = ["--strict", "--ignore-topic=heartbeats", "--only=crash-before-answer@orders/0#1"]
    with pytest.raises(AssertionError, match="(?s)--accept=unsafe.*--accept=undelivered"):
        minikafka.explore(*strict, topics=topics)(give_up)()
    minikafka.explore(*strict, "--accept=undelivered", "--accept=unsafe", topics=topics)(give_up)()


def test_runs_take_turns() -> None:
    with pytest.raises(AssertionError, match="--parallel has no effect"):
        minikafka.explore("--runs=1", "--parallel=2", topics=["orders:1"])(sell)()


def test_fail_fast_ends_at_the_first_finding() -> None:
    with pytest.raises(AssertionError, match='(?s)Lost: "a book".*This report is partial'):
        minikafka.explore("--fail-fast", topics=["orders:1"])(sell)()


def test_error_without_faults_is_the_cause() -> None:
    async def broken(kafka: minikafka.Cluster) -> None:
        raise KeyError(kafka)

    with pytest.raises(RuntimeError, match="fails without faults") as raised:
        minikafka.explore()(broken)()
    assert isinstance(raised.value.__cause__, KeyError)


def test_request_log_is_shown_apart_from_the_error(capfd: pytest.CaptureFixture[str]) -> None:
    def broken(kafka: minikafka.Cluster) -> None:
        sell(kafka)
        raise KeyError

    with pytest.raises(RuntimeError, match="fails without faults") as raised:
        minikafka.explore("--log-level=debug", topics=["orders:1"])(broken)()
    assert "level=DEBUG" not in str(raised.value)
    assert "request=Produce" in capfd.readouterr().err

    with minikafka.Cluster("--log-level=debug", topics=["orders:1"]) as kafka:
        sell(kafka)
    assert "request=Produce" in capfd.readouterr().err


def test_skip_reaches_the_command() -> None:
    with pytest.raises(RuntimeError, match="the test is skipped"):
        minikafka.explore()(lambda kafka: pytest.skip())()


@minikafka.explore("--only=crash-before-replication@orders/0#1", "--outage=1s", topics=["orders:1"])
def test_a_named_run_may_hit_the_input(kafka: minikafka.Cluster) -> None:
    try:
        kafka.produce("orders", "order-001")
    except RuntimeError as error:
        kafka.sent("orders", "order-001", error)
    else:
        kafka.sent("orders", "order-001")
