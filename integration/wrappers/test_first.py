"""What the first tests of a user meet in the package for Python: .ci/packages python."""

import pytest

from minikafka import Cluster

pytest_plugins = ["pytester"]


def test_too_few_replicas():
    with Cluster(brokers=3, topics=["bills"], configs={"min.insync.replicas": 2}) as kafka:
        kafka.create_topic("orders", 1, 3)
        leader = kafka.leader("orders", 0)
        assert leader == kafka.broker(leader.id) != kafka.controller(leader.id)
        for id in (id for id in range(3) if id != leader):
            kafka.broker(id).stop()
        kafka.wait_isr("orders", 0, [leader])
        with pytest.raises(RuntimeError, match="NOT_ENOUGH_REPLICAS"):
            kafka.produce("orders", "a book")
        assert kafka.topics() == ["bills", "orders"]


def test_unclean_election():
    with Cluster(brokers=2, topics={"orders": 1}) as kafka:
        leader, (follower,) = kafka.wait_leader("orders", 0), kafka.followers("orders", 0)
        follower.stop()
        kafka.wait_isr("orders", 0, leader)
        kafka.produce("orders", "a book")
        leader.crash()
        follower.start()
        with pytest.raises(RuntimeError, match="unclean.leader.election.enable=true"):
            kafka.elect("orders", 0)
        assert kafka.partition("orders", 0).leader == -1
        kafka.set_topic_config("orders", "unclean.leader.election.enable", True)
        assert kafka.wait_leader("orders", 0) == follower
        assert kafka.audit().lost[0].count == 1


def test_the_leader_before_and_after_an_election(kafka):
    assert kafka.leader("orders", 0) == -1
    kafka.create_topic("orders")
    old = kafka.leader("orders", 0)
    first = kafka.broker(old.id)
    old.crash()
    new = kafka.wait_leader("orders", 0)
    assert {old, first} == {first}
    assert old != new == kafka.leader("orders", 0)
    with pytest.warns(UserWarning, match="wait_leader"):
        assert old.id == new.id


def test_committed_offsets(kafka):
    kafka.create_topic("orders", 2)
    kafka.produce("orders", "a", "b", partition=1)
    assert kafka.committed_offset("readers", "orders", 1) == -1
    kafka.reset_group("readers", "orders/1", to="end")
    assert [kafka.committed_offset("readers", "orders", partition) for partition in (0, 1)] == [-1, 2]


def test_lists_and_dicts(kafka):
    kafka.create_topic("orders", partitions=1, replication_factor=2)
    kafka.expect("orders", "a", "b", "c")
    kafka.produce("orders", ["a", b"b"], "c", headers={"source": "shop"})
    assert [(r.value, r.headers) for r in kafka.records("orders")] == [(v, [("source", b"shop")]) for v in (b"a", b"b", b"c")]


@pytest.mark.parametrize(
    "call, says",
    [
        (lambda k: k.status().nodes, "but .*brokers"),
        (lambda k: k.create_topic("orders", min_isr=2), "min_isr"),
        (lambda k: Cluster(config={"min.insync.replicas": 2}), "'config'"),
        (lambda k: k.produce("orders", {"id": 1}), "json.dumps"),
        (lambda k: k.produce("orders", 0, "a"), "partition=0"),
        (lambda k: Cluster(3), "brokers=3"),
    ],
)
def test_a_wrong_argument_is_named(kafka, call, says):
    with pytest.raises((AttributeError, TypeError), match=says):
        call(kafka)


def test_the_loss_of_an_expected_failure_stays_with_it(pytester):
    pytester.makepyfile(
        test_shop="""
        import confluent_kafka, minikafka, pytest

        @pytest.fixture(scope="module")
        def shared():
            with minikafka.Cluster(topics=["orders:1"]) as cluster:
                yield cluster

        @pytest.mark.xfail(strict=True)
        def test_known_bug(shared):
            accident = shared.accident("crash-before-replication", "orders")
            producer = confluent_kafka.Producer({"bootstrap.servers": shared.bootstrap_servers, "acks": 1})
            producer.produce("orders", "a book")
            producer.flush(30)
            accident.wait()
            assert shared.records("orders")

        def test_next(shared):
            pass
        """
    )
    pytester.runpytest_subprocess("-p", "no:sugar", "-p", "no:asyncio").assert_outcomes(passed=1, xfailed=1)


def test_the_end_of_a_test(pytester):
    pytester.makepyfile(
        test_shop="""
        import minikafka, pytest

        @pytest.fixture
        def flushing(kafka):
            kafka.create_topic("orders")
            yield
            kafka.produce("orders", "a book")

        @pytest.fixture(scope="module")
        def shared():
            with minikafka.Cluster(topics=["orders"]) as cluster:
                cluster.expect("orders", 1)
                yield cluster

        def test_unmet(kafka):
            kafka.expect("orders", ["a book"])

        def test_looks(kafka):
            kafka.expect("orders", 1)
            kafka.audit()

        def test_accepts(kafka):
            kafka.expect("orders", 1)
            kafka.accept("lost")

        def test_skips(kafka):
            kafka.expect("orders", 1)
            pytest.skip("no reason")

        def test_met_in_teardown(kafka, flushing):
            kafka.expect("orders", "a book")

        def test_unmet_after_teardown(kafka, flushing):
            kafka.expect("orders", 2)

        def test_before_the_fixtures_expectation_is_met(shared):
            pass

        def test_unmet_in_shared(shared):
            shared.expect("bills", 1)

        def test_meets_the_fixtures_expectation(shared):
            shared.produce("orders", "a book")

        def test_unused_fault(kafka):
            kafka.fault("Produce", topic="ordres", effect="lose-answer")
            assert kafka.fault("Produce", topic="bills", effect="lose-answer").hits() == 0
        """
    )
    result = pytester.runpytest_subprocess("-p", "no:sugar", "-p", "no:asyncio", "-W", "error::UserWarning")
    result.assert_outcomes(passed=6, failed=3, errors=2, skipped=1)
    result.stdout.fnmatch_lines(
        ["*ordres*never matched*", "FAILED *test_unmet*", "FAILED *test_looks*", "ERROR *after_teardown*", "ERROR *in_shared*"]
    )
