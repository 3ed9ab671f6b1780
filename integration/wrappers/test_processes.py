"""Clusters that die, workers that are forked, signals and debuggers: .ci/packages python."""

import functools
import multiprocessing
import sys

import pytest
from confluent_kafka import Producer

import minikafka
from minikafka import Cluster

pytest_plugins = ["pytester"]


def in_fork(work):
    worker = multiprocessing.get_context("fork").Process(target=work, daemon=True)
    worker.start()
    worker.join(120)
    assert worker.exitcode == 0


STEPS = {
    "sent": lambda kafka: kafka.sent("orders", "order-1"),
    "expect": lambda kafka: kafka.expect("orders", 1),
    "refused_sent": lambda kafka: pytest.raises(TypeError, kafka.sent, "orders", 1),
    "refused_expect": lambda kafka: pytest.raises(RuntimeError, kafka.expect, "orders", -1),
    "records": lambda kafka: kafka.records("orders"),
    "audit": Cluster.audit,
    "require_no_loss": Cluster.require_no_loss,
    "finish_test": Cluster.finish_test,
}


def take(steps, kafka):
    """Steps in brackets, such as [sent,records], are taken in a fork."""
    for step in steps.split():
        if step.startswith("["):
            in_fork(functools.partial(take, step[1:-1].replace(",", " "), kafka))
        else:
            STEPS[step](kafka)


@pytest.mark.parametrize("steps, fails", [
    ("sent", True), ("sent sent", True), ("expect", True), ("sent records", True), ("sent audit sent", True),
    ("[sent]", True), ("[expect]", True), ("[sent,records]", True), ("sent sent [audit]", True),
    ("sent audit", True), ("", False), ("[sent] require_no_loss", False), ("sent [require_no_loss]", False),
    ("expect require_no_loss", False), ("sent finish_test", False), ("refused_sent refused_expect", False),
])  # fmt: skip
def test_a_death_fails_only_unchecked_calls(steps, fails):
    kafka = Cluster(brokers=1, topics=["orders:1"])
    kafka.produce("orders", "order-1")
    take(steps, kafka)
    kafka._server.process.terminate()
    kafka._server.process.wait()
    if fails:
        with pytest.raises(RuntimeError, match="process has died.*not checked"):
            kafka.close()
    kafka.close()


def run(pytester, suite):
    pytester.makepyfile(test_suite=suite)
    return pytester.runpytest_subprocess("-p", "no:sugar", "-p", "no:asyncio", timeout=300)


def test_a_death_fails_each_test_once(pytester):
    result = run(pytester, """
        import minikafka, pytest

        def kill(cluster):
            cluster._server.process.kill()
            cluster._server.process.wait()

        @pytest.fixture(scope="session")
        def shared():
            with minikafka.Cluster(brokers=1) as cluster:
                yield cluster

        @pytest.mark.parametrize("end", [str, pytest.fail, pytest.skip])
        def test_own(kafka, end):
            kafka.expect("orders", 1)
            kill(kafka)
            end("its own reason")

        def test_shared(shared):
            shared.sent("orders", "order-1")
            kill(shared)

        def test_later(shared):
            pass
    """)
    result.assert_outcomes(failed=2, skipped=1, passed=2, errors=1)
    result.stdout.fnmatch_lines(["*teardown of test_shared*", "*process has died*"])
    result.stdout.fnmatch_lines(["*_ test_own?str? _*", "*process has died*"])


def test_a_death_fails_an_explored_test(pytester):
    result = run(pytester, """
        import minikafka

        @minikafka.explore()
        def test_shop(kafka, request):
            process = request.session._minikafka_runs.exploration._process
            process.kill()
            process.wait()
    """)
    result.assert_outcomes(failed=1)
    result.stdout.fnmatch_lines(["*process has died*"])


def test_calls_of_forks_count_and_start_no_command(kafka, monkeypatch):
    def send(worker):
        monkeypatch.setattr(minikafka._command, "BINARY", "no-such-command")
        for i in range(2000):
            kafka.sent("orders", f"order-{worker}-{i:05}", "it has failed" if i < 1999 else None)

    kafka.create_topic("orders")
    for i in range(3):  # The forks must not repeat the calls that this process has kept back.
        kafka.sent("orders", f"own-{i}", "it has failed")
    workers = [multiprocessing.get_context("fork").Process(target=send, args=[n], daemon=True) for n in range(3)]
    for worker in workers:
        worker.start()
    in_fork(kafka.topics)
    for worker in workers:
        worker.join(120)
    kafka.accept("lost")
    report = kafka.audit()
    assert "Sends reported: 3 succeeded, 6000 failed." in str(report)
    assert sum(finding["count"] for finding in report.lost) == 3


def test_calls_of_a_fork_have_an_order_and_a_cluster(kafka):
    def send():
        other.sent("orders", "other-1")
        other.sent("orders", "other-2")
        kafka.sent("orders", "order-1")
        kafka.sent("orders", "order-2")
        producer = Producer({"bootstrap.servers": kafka.bootstrap_servers})
        for order in ["order-2", "order-1"]:
            producer.produce("orders", order)
            producer.flush(60)

    kafka.create_topic("orders")
    with Cluster(brokers=1, topics=["orders:1"]) as other:
        other.accept("lost")
        in_fork(send)
        assert [finding["kind"] for finding in kafka.audit().findings] == ["reordered"]
        assert [finding["count"] for finding in other.audit().lost] == [2]


def test_calls_of_a_shared_pool_belong_to_the_running_test(pytester):
    result = run(pytester, """
        import minikafka, multiprocessing, pytest

        def send(id, arrives):
            if arrives:
                KAFKA.produce("orders", id)
            KAFKA.sent("orders", id)

        @pytest.fixture(scope="module")
        def pool():
            global KAFKA
            with minikafka.Cluster(brokers=1, topics=["orders:1"]) as KAFKA:
                with multiprocessing.get_context("fork").Pool(1) as workers:
                    yield workers

        def test_loses(pool):
            pool.starmap(send, [("order-1", True), ("order-2", False)])

        @pytest.mark.xfail(strict=True)
        def test_known_bug(pool):
            pool.apply(send, ["order-3", False])
            assert False

        def test_correct(pool):
            pool.apply(send, ["order-4", True])
            KAFKA.require_no_loss()
    """)
    result.assert_outcomes(passed=2, errors=1, xfailed=1)
    result.stdout.fnmatch_lines(["*teardown of test_loses*", '*Lost: "order-2"*'])


@pytest.mark.parametrize("method", ["fork", "spawn"])
def test_calls_of_a_pool_that_is_older_than_the_run(method):
    def sell(kafka):
        kafka.produce("orders", "order-1")
        pool.starmap(Cluster.sent, [(kafka, "orders", "order-1"), (kafka, "orders", "order-2")])

    with multiprocessing.get_context(method).Pool(1) as pool, pytest.raises(AssertionError, match='Lost: "order-2"'):
        minikafka.explore(topics=["orders:1"])(sell)()


def test_a_pool_does_not_keep_pytest_from_ending(pytester):
    result = run(pytester, """
        import minikafka, multiprocessing, pytest

        @minikafka.explore()
        def test_shop(kafka, pools=[]):
            pools.append(multiprocessing.get_context("fork").Pool(1))
            pytest.exit("stopped early", 7)
    """)
    assert result.ret == 7


def test_a_cluster_outlives_ctrl_c_if_python_does(pytester):
    program = pytester.makepyfile("""
        import minikafka, os, signal

        os.setpgid(0, 0)
        signal.signal(signal.SIGINT, lambda *_: None)
        with minikafka.Cluster(brokers=1) as kafka:
            os.killpg(0, signal.SIGINT)  # as a terminal does
            kafka.create_topic("orders")
            print(kafka.topics())
    """)
    assert pytester.run(sys.executable, program, timeout=300).outlines == ["['orders']"]


def test_ctrl_c_checks_nothing_and_ends_the_cluster(pytester):
    result = run(pytester, """
        import pathlib

        def test_shop(kafka):
            pathlib.Path("files").symlink_to(kafka.client_files)
            kafka.expect("orders", 1)
            raise KeyboardInterrupt
    """)
    assert (result.ret, result.errlines) == (pytest.ExitCode.INTERRUPTED, [])
    assert not (pytester.path / "files").exists()


def test_a_breakpoint_is_no_hang(pytester):
    pytester.makepyfile(test_suite="""
        import minikafka, unittest

        def stop(kafka):
            breakpoint()
            raise KeyError("after the breakpoint")

        @minikafka.explore("--timeout=1s")
        def test_function(kafka):
            stop(kafka)

        class TestCase(unittest.TestCase):
            @minikafka.explore("--timeout=1s")
            def test_method(self, kafka):
                stop(kafka)
    """)
    typed = b"import time; time.sleep(2)\ncontinue\n" * 2
    result = pytester.run(sys.executable, "-m", "pytest", "-p", "no:sugar", "--capture=no", stdin=typed, timeout=300)
    result.stdout.fnmatch_lines(["E *KeyError: 'after the breakpoint'"] * 2)
    result.stdout.no_fnmatch_line("*hangs here*")
    result.stdout.no_fnmatch_line("*was not done*")


def test_a_debugpy_that_only_listens_excuses_no_hang(pytester):
    result = run(pytester, """
        import debugpy, minikafka, threading

        debugpy.listen(("127.0.0.1", 0))

        @minikafka.explore("--timeout=1s")
        def test_shop(kafka):
            threading.Event().wait()
    """)
    result.assert_outcomes(failed=1)
    result.stdout.fnmatch_lines(["*hangs here*"])


# Importing this module makes debugpy listen. Its functions are the requests of an editor.
EDITOR = """
    import debugpy, json, socket

    address = debugpy.listen(("127.0.0.1", 0))
    connection = socket.socket()
    connection.settimeout(120)

    def ask(number, command, awaited, **arguments):
        body = json.dumps({"seq": number, "type": "request", "command": command, "arguments": arguments}).encode()
        connection.sendall(b"Content-Length: %d\\r\\n\\r\\n%s" % (len(body), body))
        wait_for(awaited)

    def wait_for(word):
        received = b""
        while word not in received:
            byte = connection.recv(1)
            assert byte, f"debugpy has closed the connection before it sent {word}"
            received += byte

    def attach():
        connection.connect(address)
        ask(1, "initialize", b'"initialize"', adapterID="python")
        ask(2, "attach", b'"initialized"', justMyCode=False)
        ask(3, "configurationDone", b'"attach"')

    def disconnect():
        ask(4, "disconnect", b'"disconnect"')
"""


def test_an_attached_debugpy_excuses_a_slow_run(pytester):
    pytester.makepyfile(editor=EDITOR)
    result = run(pytester, """
        import editor, minikafka, time

        editor.attach()

        @minikafka.explore("--timeout=1s")
        def test_shop(kafka):
            time.sleep(3)  # as at a breakpoint, and for more than twice the limit
            raise KeyError("after the breakpoint")
    """)
    result.stdout.fnmatch_lines(["E *KeyError: 'after the breakpoint'"])
    result.stdout.no_fnmatch_line("*hangs here*")


def test_waiting_for_the_client_of_debugpy_is_no_hang(pytester):
    pytester.makepyfile(editor=EDITOR)
    result = run(pytester, """
        import debugpy, editor, minikafka, threading

        @minikafka.explore("--timeout=1s")
        def test_shop(kafka):
            threading.Timer(3, editor.attach).start()  # after more than twice the limit
            debugpy.wait_for_client()
            raise KeyError("after the wait")
    """)
    result.stdout.fnmatch_lines(["E *KeyError: 'after the wait'"])
    result.stdout.no_fnmatch_line("*hangs here*")


def test_a_disconnect_at_a_breakpoint_is_no_hang(pytester):
    pytester.makepyfile(editor=EDITOR)
    result = run(pytester, """
        import debugpy, editor, minikafka, threading, time

        def disconnect_late():
            editor.wait_for(b'"stopped"')
            time.sleep(4)  # The limit runs out at the breakpoint.
            editor.disconnect()

        editor.attach()
        user = threading.Thread(target=disconnect_late, daemon=True)
        user.pydev_do_not_trace = True  # A breakpoint stops all other threads.
        user.start()

        @minikafka.explore("--timeout=3s")
        def test_shop(kafka):
            debugpy.breakpoint()
            time.sleep(1)  # The rest of the test takes less than the limit.
            raise KeyError("after the breakpoint")
    """)
    result.stdout.fnmatch_lines(["E *KeyError: 'after the breakpoint'"])
    result.stdout.no_fnmatch_line("*hangs here*")


def test_explore_needs_no_pytest(pytester):
    pytester.makepyfile(test_plain="""
        import sys, unittest

        sys.modules["pytest"] = None  # as if it were not installed
        import minikafka

        class TestShop(unittest.TestCase):
            @minikafka.explore(topics=["orders:1"])
            def test_loses(self, kafka):
                kafka.produce("orders", "order-1")
                kafka.sent("orders", "order-1")
                kafka.sent("orders", "order-2")

            @minikafka.explore()
            def test_raises(self, kafka):
                raise KeyError("no book")
    """)
    result = pytester.run(sys.executable, "-m", "unittest", "test_plain", timeout=300)
    result.stderr.fnmatch_lines(["KeyError: 'no book'", "*fails without faults*", '*Lost: "order-2"*'])


@pytest.mark.parametrize("last_id, code", [("order-2", 0), ("order-3", 1)])
def test_calls_are_checked_without_a_close(pytester, last_id, code):
    program = pytester.makepyfile(f"""
        import minikafka

        def sell():
            kafka = minikafka.Cluster(brokers=1, topics=["orders:1"])
            kafka.produce("orders", "order-1", "order-2")
            kafka.sent("orders", "order-1")
            kafka.sent("orders", "{last_id}")

        sell()
    """)
    result = pytester.runpython(program)
    assert (result.ret, 'Lost: "order-3"' in result.stderr.str()) == (code, bool(code))
