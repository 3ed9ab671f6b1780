"""What a test fakes does not reach the package: .ci/packages python."""

import re

import pytest

pytest_plugins = ["pytester"]

FAKES = {
    "freezegun": "with freezegun.freeze_time('2020-01-01'): yield",
    "time-machine": "with time_machine.travel(0, tick=False): yield",
    "pytest-mock": "yield [request.getfixturevalue('mocker').patch(name) for name in MOCKED]",
    "pytest-subprocess": "yield request.getfixturevalue('fp')",
    "pyfakefs": "yield request.getfixturevalue('fs')",
}

CHECKS = """
import freezegun, minikafka, pytest, time_machine

MOCKED = ["subprocess.run", "subprocess.Popen", "os.pipe", "os.unlink", "tempfile.mkstemp", "pathlib.Path.write_text"]

@pytest.fixture(scope="session", autouse=True)
def shared():
    with minikafka.Cluster(brokers=1) as cluster:
        yield cluster

@pytest.fixture
def fake(request):
    {fake}

@pytest.fixture
def kafka(fake):  # It starts and ends under the fake.
    with minikafka.Cluster(brokers=1, topics=["orders:1"]) as cluster:
        yield cluster

def test_correct(kafka):
    kafka.expect("orders", "order-1", "order-2")
    kafka.produce("orders", "order-1", "order-2")
    kafka.sent("orders", "order-1")
    kafka.sent("orders", "order-2")

def test_loses(kafka):
    kafka.produce("orders", "order-1")
    kafka.sent("orders", "order-1")
    kafka.sent("orders", "order-2")

def test_dies(kafka):
    kafka.expect("orders", 1)
    kafka._server.process.terminate()
    kafka._server.process.wait()

def test_fails_without_kafka(fake):
    assert False

@minikafka.explore("--brokers=3")
def test_explored(kafka):
    kafka.produce("orders", "order-3")
    kafka.sent("orders", "order-3")
    kafka.sent("orders", "order-4")
"""


def run(pytester, suite, *options):
    pytester.makepyfile(test_suite=suite)
    return pytester.runpytest_subprocess("-p", "no:sugar", "-p", "no:asyncio", *options, timeout=600)


@pytest.mark.parametrize("tool", FAKES)
def test_checks_run(pytester, tool):
    result = run(pytester, CHECKS.format(fake=FAKES[tool]))
    result.assert_outcomes(passed=3, errors=2, failed=2)
    result.stdout.fnmatch_lines([
        "*teardown of test_loses*", '*Lost: "order-2"*',
        "*teardown of test_dies*", "*process has died*",
        "*_ test_fails_without_kafka _*", "*Audit of Kafka*", "No record was acknowledged*",
        "*_ test_explored _*", '*Lost: "order-4"*',
    ])  # fmt: skip


def test_a_command_that_cannot_start_does_not_end_pytest(pytester):
    suite = """
        import minikafka

        def test_fails(kafka, monkeypatch):
            monkeypatch.setenv("LARGE", "x" * 10_000_000)
            assert False

        def test_after():
            pass
    """
    outcomes = run(pytester, suite).parseoutcomes()
    assert (outcomes["failed"], outcomes["passed"]) == (1, 1)


def test_the_tmpdir_of_one_test_is_not_kept(pytester):
    suite = """
        import tempfile

        def test_first(kafka, monkeypatch):
            with tempfile.TemporaryDirectory() as folder:
                monkeypatch.setenv("TMPDIR", folder)
                test_second(kafka)

        def test_second(kafka):
            kafka.create_topic("orders")
            kafka.expect("orders", "order-1")
            kafka.produce("orders", "order-1")
    """
    run(pytester, suite).assert_outcomes(passed=2)


def test_a_fake_date_leaves_no_run_out(pytester):
    suite = """
        import contextlib, freezegun, minikafka, pytest, time_machine
        from confluent_kafka import Producer

        SKIP = "--skip=write-refused,no-leader,crash-before-write,crash-before-answer,too-few-replicas,pause"
        SKIP += ",unclean-election"
        DATES = [contextlib.nullcontext(), freezegun.freeze_time("2020-01-01"), time_machine.travel(0, tick=False)]

        @pytest.fixture(scope="module", params=DATES, autouse=True)
        def date(request):
            with request.param:
                yield

        def test_before():  # The date is fake already when the next test's timeout begins.
            pass

        @minikafka.explore("--strict", "--outage=100ms", SKIP, topics=["orders:1,min.insync.replicas=2"])
        def test_shop(kafka):
            producer = Producer({"bootstrap.servers": kafka.bootstrap_servers, "enable.idempotence": True})
            for order in ["order-001", "order-002"]:
                producer.produce("orders", order)
                producer.flush()
                kafka.sent("orders", order)
    """
    result = run(pytester, suite, "--verbose", "--timeout=600")
    result.assert_outcomes(passed=6)
    parts = result.stdout.str().split("::test_before")[1:4]
    real, *faked = [re.findall(r"\S+@\S+ passed", part) for part in parts]
    assert real and faked == [real, real]
