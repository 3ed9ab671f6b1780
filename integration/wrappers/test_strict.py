"""A strict test gives a full verdict in the usual shapes, or warns of what it has not tested."""

import copy
import re
import uuid
from collections.abc import Callable
from contextlib import suppress

import pytest
from confluent_kafka import Consumer, KafkaError, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient
from confluent_kafka.cimpl import NewTopic

import minikafka

Test = Callable[[minikafka.Cluster], None]

# Two accidents show the rules that these tests break: crash-before-replication and write-refused.
FEW = "--skip=crash-before-write,crash-before-answer,no-leader,leader-moves,too-few-replicas,pause,unclean-election"


def strictly(test: Test, *options: str) -> None:
    minikafka.explore("--strict", FEW, "--outage=200ms", *options, configs={"min.insync.replicas": 2})(test)()


def place(kafka: minikafka.Cluster, topic: str = "orders", acks: str = "all", batch: bool = False) -> None:
    config = {"acks": acks, "enable.idempotence": acks == "all", "linger.ms": 60_000}
    producer = Producer({"bootstrap.servers": kafka.bootstrap_servers, **config})
    errors: dict[bytes | None, KafkaError | None] = {}
    ids = ["order-001", "order-002"]
    for order_id in ids:
        producer.produce(topic, order_id, on_delivery=lambda error, sent: errors.update({sent.value(): error}))
        if not batch:
            producer.flush()
    producer.flush()
    for order_id in ids:
        kafka.sent(topic, order_id, errors[order_id.encode()])


def create_with_one_replica(kafka: minikafka.Cluster) -> None:
    admin = AdminClient({"bootstrap.servers": kafka.bootstrap_servers})
    admin.create_topics([NewTopic("orders", 1, 1)])["orders"].exception()  # The topic may exist.
    place(kafka)


def test_pass_without_gaps_prints_nothing(capsys: pytest.CaptureFixture[str], recwarn: pytest.WarningsRecorder) -> None:
    strictly(place, "--topic=orders:1", "--fail-on=untested")
    assert capsys.readouterr().out == ""
    assert not recwarn.list


def test_one_batch_shows_no_order() -> None:
    gap = "Not tested: the order of orders, because .* one request"
    with pytest.warns(UserWarning, match=gap):
        strictly(lambda kafka: place(kafka, batch=True), "--topic=orders:1")
    with pytest.raises(AssertionError, match=gap):
        strictly(lambda kafka: place(kafka, batch=True), "--topic=orders:1", "--fail-on=untested")


def test_random_topic_gets_accidents_and_a_replay(monkeypatch: pytest.MonkeyPatch) -> None:
    def careless(kafka: minikafka.Cluster) -> None:
        topic = f"orders-{uuid.uuid4()}"
        kafka.create_topic(topic)
        place(kafka, topic, acks="1")

    with pytest.raises(AssertionError, match="Lost: ") as failure:
        strictly(careless)
    monkeypatch.setenv("MINIKAFKA_ONLY", re.findall(r"MINIKAFKA_ONLY=(\S+)", str(failure.value))[0])
    with pytest.raises(AssertionError, match="(?s)Lost: .*1 run with"):
        strictly(careless)


def test_deleted_topic_is_judged_by_its_settings() -> None:
    def tidy(kafka: minikafka.Cluster) -> None:
        place(kafka)
        kafka.delete_topic("orders")

    with pytest.raises(AssertionError, match="Unsafe: orders"):
        strictly(tidy, "--topic=orders:1,min.insync.replicas=1")


def test_topic_of_the_application() -> None:
    with pytest.raises(AssertionError, match="Unsafe: orders has replication factor 1"):
        strictly(create_with_one_replica)
    with pytest.raises(AssertionError, match="Unsafe: orders would have replication factor 1"):
        strictly(create_with_one_replica, "--topic=orders:1")


def test_replay_without_faults_names_no_run() -> None:
    def forgetful(kafka: minikafka.Cluster) -> None:
        place(kafka)
        kafka.sent("orders", "order-003", None)

    with pytest.raises(AssertionError, match="replay +this test\n"):
        strictly(forgetful, "--topic=orders:1")


def test_reader_runs_only_in_the_first_run(kafka: minikafka.Cluster) -> None:
    read: list[bytes | None] = []

    def read_back(kafka: minikafka.Cluster) -> None:
        place(kafka)
        if not kafka.first_run:
            return
        consumer = Consumer({"bootstrap.servers": kafka.bootstrap_servers, "group.id": "test", "auto.offset.reset": "earliest"})
        consumer.subscribe(["orders"])
        read.extend(message.value() for message in consumer.consume(2, timeout=60))
        consumer.close()

    strictly(read_back, "--topic=orders:1", "--fail-on=untested")
    assert read == [b"order-001", b"order-002"]
    assert kafka.first_run


def test_command_knows_whether_the_test_has_asked_for_first_run() -> None:
    with pytest.raises(RuntimeError, match="Move the line with first_run"):
        strictly(lambda kafka: place(kafka) if kafka.first_run else None, "--topic=orders:1")

    def only_looks(kafka: minikafka.Cluster) -> None:
        print(repr(kafka), vars(copy.copy(kafka)), hasattr(kafka, "first"))
        place(kafka)
        assert len(kafka.records("orders")) == 2

    with pytest.raises(AssertionError, match="Add `if not kafka.first_run"):
        strictly(only_looks, "--topic=orders:1")


def test_helper_that_calls_sent_again_after_first_run_fails() -> None:
    def send(kafka: minikafka.Cluster, order_id: str) -> None:
        producer = Producer({"bootstrap.servers": kafka.bootstrap_servers, "enable.idempotence": True})
        producer.produce("orders", order_id, on_delivery=lambda error, _: kafka.sent("orders", order_id, error))
        producer.flush()

    def sends_late(kafka: minikafka.Cluster) -> None:
        send(kafka, "order-001")
        if kafka.first_run:
            send(kafka, "order-002")

    with pytest.raises(RuntimeError, match="only the first run calls sent for orders"):
        strictly(sends_late, "--topic=orders:1")


def test_advice_keeps_its_lines() -> None:
    with pytest.raises(RuntimeError, match="never connected to its cluster\n  fix "):
        strictly(lambda kafka: None)


def test_runs_for_groups_are_announced_once(capsys: pytest.CaptureFixture[str]) -> None:
    def commits(kafka: minikafka.Cluster) -> None:
        place(kafka, batch=True)
        consumer = Consumer({"bootstrap.servers": kafka.bootstrap_servers, "group.id": "billing"})
        for offset in (1, 2):
            with suppress(KafkaException):
                consumer.commit(offsets=[TopicPartition("orders", 0, offset)], asynchronous=False)
        consumer.close()

    strictly(commits, "--topic=orders:1", "--skip=write-refused", "--accept=reordered")
    assert capsys.readouterr().err.count("planned runs have their accident in a consumer group") == 1


@pytest.mark.filterwarnings("error")
def test_consumer_is_told_once_that_it_is_never_restarted(capsys: pytest.CaptureFixture[str]) -> None:
    def bills(kafka: minikafka.Cluster) -> None:
        missing = {b"order-001", b"order-002"}
        for order_id in sorted(missing):
            kafka.produce("orders", order_id)
        config = {"group.id": "billing", "auto.offset.reset": "earliest", "heartbeat.interval.ms": 200}
        consumer = Consumer({"bootstrap.servers": kafka.bootstrap_servers, **config})
        consumer.subscribe(["orders"])
        while missing:
            if message := consumer.poll(0.1):
                missing.discard(message.value() or b"")
        consumer.close()

    minikafka.explore("--topic=orders:1", "--runs=1")(bills)()
    assert capsys.readouterr().err.count("No accident kills or restarts the consumer") == 1
