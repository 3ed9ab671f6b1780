"""The runs of one explored test of pytest. Each has the usual setup, call and teardown."""

import signal
import threading
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from typing import cast

import pytest
from _pytest.runner import runtestprotocol

from ._cluster import Cluster
from ._command import Borrowed, Server, execute
from ._explore import Exploration, Plan, hangs
from ._pytest_fixtures import Fixtures
from ._sent import with_causes

__tracebackhide__ = True

INTERRUPT_AGAIN_SECONDS = 10


class Runs:
    """The command starts when the chosen fixture first asks for a cluster, so that it gets the fixture's options."""

    def __init__(self, item: pytest.Function, plan: Plan) -> None:
        self.item = item
        self.plan = plan
        self.fixtures = Fixtures(item)
        self.candidates: list[str] = []  # the fixtures with a cluster, if the chosen one has asked for none
        self.is_tentative = True  # another fixture may still be chosen
        self.has_late_kafka = False  # `kafka` has asked for a cluster after another fixture was chosen
        self.exploration: Exploration | None = None
        self.cluster_options: tuple[str, ...] = ()
        self.setup: pytest.TestReport | None = None  # of the first run
        self.sections: list[tuple[str, str]] = []  # the output of the first run that fails
        self.lines: list[str] = []  # one for each run that has failed
        # Of the current run:
        self.lent = False
        self.hung = False
        self.error: BaseException | None = None

    def report(self, nextitem: pytest.Item | None) -> None:
        """Make all runs, and report them as one test."""
        item, hook = self.item, self.item.ihook
        self.plan.in_pytest = True
        try:
            call = pytest.CallInfo.from_call(self._run_in_time, "call", reraise=(KeyboardInterrupt, pytest.exit.Exception))
        finally:
            self.plan.in_pytest = False
            self.fixtures.restore()
            if self.exploration:
                self.exploration.close()
        item._report_sections[:] = []
        if self.setup:
            hook.pytest_runtest_logreport(report=self.setup)
        if not self.setup or self.setup.passed:
            report = hook.pytest_runtest_makereport(item=item, call=call)
            report.sections += self.sections
            if self.lines:
                report.sections.append(("Runs of explore", "\n".join(self.lines)))
            hook.pytest_runtest_logreport(report=report)
        teardown = pytest.CallInfo.from_call(lambda: item.session._setupstate.teardown_exact(nextitem), "teardown")
        hook.pytest_runtest_logreport(report=hook.pytest_runtest_makereport(item=item, call=teardown))

    def _run_in_time(self) -> None:
        try:
            self._run_all()
        except (Exception, pytest.fail.Exception) as error:
            if not _is_from_pytest_timeout(error):
                raise
            raise RuntimeError(
                "explore runs the test many times, and needs longer than pytest-timeout allows: "
                "give the test more time, as with @pytest.mark.timeout(600)"
            ) from None

    def _run_all(self) -> None:
        reports = self._first_run()
        self.setup = reports[0]
        if not self.setup.passed:  # a mark skips the test, or a fixture is broken
            return
        if not self.exploration:
            raise RuntimeError(
                "explore needs a fresh cluster for each run: the test must use the fixture `kafka`, "
                "or a fixture of yours that calls minikafka.Cluster(...)"
            )
        while True:
            self._judge(self.exploration, reports)
            if not self.exploration.next_run():
                break
            reports = self._run()
        self.sections.append(("Captured stdout call", self.exploration.conclude(self.plan.test)))

    def _first_run(self) -> list[pytest.TestReport]:
        """Only a setup shows which fixture starts a cluster. If that is not `kafka`, the run begins again."""
        reports = self._begin_with("kafka")
        if len(self.candidates) == 1:
            reports = self._begin_with(self.candidates[0])
        self.is_tentative = False
        # The test's body may get `kafka` with getfixturevalue. The other cluster then need not suit the options of explore.
        is_refused = self.fixtures.name != "kafka" and self.cluster_options and not self.lent
        if self.has_late_kafka or is_refused:
            other = self.fixtures.name
            with_kafka = self._begin_with("kafka")
            if isinstance(self.error, OtherCluster) and not is_refused:  # The test writes to the other cluster after all.
                return self._begin_with(other)
            if self.cluster_options:
                return with_kafka
        # A skip or an error may come before `kafka` is set up.
        if len(self.candidates) > 1 and not self.cluster_options and reports[0].passed:
            raise RuntimeError(
                f"the fixtures {' and '.join(self.candidates)} each start a cluster: name the one `kafka` that gets the accidents"
            )
        return reports

    def _begin_with(self, fixture: str) -> list[pytest.TestReport]:
        """Make the first run with the cluster of this fixture, and discard any earlier attempt."""
        if self.exploration:
            self.exploration.close()
        self.exploration = None
        self.cluster_options = ()
        self.fixtures.choose(fixture)
        return self._run()

    def prefer_kafka(self, *_: str) -> Server:
        """End an attempt with another fixture, because `kafka` starts a cluster too."""
        self.has_late_kafka = True
        pytest.skip("the run begins again with the fixture `kafka`")

    def after_setup(self) -> None:
        """Leave out the test's body if the run will begin again with another fixture."""
        self.candidates = [] if self.cluster_options else self.fixtures.with_clusters()
        if self.is_tentative and len(self.candidates) == 1:
            vars(self.item)["runtest"] = lambda: None

    def _run(self) -> list[pytest.TestReport]:
        self.lent = False
        self.hung = False
        self.error = None
        self.item._report_sections[:] = []
        if self.item.cls:  # pytest makes another instance
            vars(self.item).pop("_instance", None)
            self.item._obj = None
        # With the parent as the next item, only fixtures of the function's scope end.
        reports = runtestprotocol(self.item, log=False, nextitem=cast(pytest.Item, self.item.parent))
        vars(self.item).pop("runtest", None)  # from after_setup
        return reports

    def _judge(self, exploration: Exploration, reports: list[pytest.TestReport]) -> None:
        if self.error and (isinstance(self.error, OtherCluster) or _is_from_pytest_timeout(self.error)):
            raise self.error  # The accident is not to blame.
        if isinstance(self.error, pytest.skip.Exception) and not any(report.skipped for report in reports):
            self.error = None  # only a subtest was skipped
        name = exploration.message["run"]
        if self.hung:
            verdict = exploration.end_run("hung", self.error)
        elif isinstance(self.error, pytest.skip.Exception):
            verdict = exploration.end_run("skipped", None)
        else:
            verdict = exploration.end_run("failed" if self.error else "passed", self.error)
        if (verdict["fails"] or self.error) and not self.sections:
            sections = dict(section for report in reports for section in report.sections)
            self.sections = [(f"{title} of {name}", text) for title, text in sections.items()]

        word = "failed" if verdict["fails"] else "skipped" if verdict["skipped"] else "passed"
        if verdict["fails"]:
            self.lines.append(f"{name} {word}")
            if self.error:  # The failure has the traceback of only the first error.
                self.lines.append(f"  {self.error!r:.200}")
        self._show(f"{name} {word}")

    def _show(self, line: str) -> None:
        """Name a run at once under pytest -v. Plugins would count a report of its own as a test."""
        config = self.item.config
        terminal = config.pluginmanager.get_plugin("terminalreporter")
        if terminal and config.getoption("verbose") > 0:
            terminal.write_line(f"  {line}")

    def note(self, error: BaseException) -> None:
        """Keep the first error of the run. A skip does not excuse a later one."""
        if self.error is None or isinstance(self.error, pytest.skip.Exception):
            self.error = error

    def lend(self, *options: str) -> Server:
        """Give the chosen fixture the run's cluster instead of a new one."""
        if self.lent:
            return Server(*options)
        if not self.exploration:
            self.cluster_options = options
            own = {_topic(option) for option in self.plan.options} - {None}
            self.exploration = Exploration([*(o for o in options if _topic(o) not in own), *self.plan.options], self.plan.site)
        if options != self.cluster_options:
            raise OtherCluster(f"`{self.fixtures.name}` must ask for the same cluster in each run, not for {' '.join(options)}")
        if "run" not in self.exploration.message:
            raise RuntimeError(self.exploration.message["text"])
        self.lent = True
        return Borrowed(self.exploration.message)

    @contextmanager
    def time_limit(self) -> Iterator[None]:
        """Interrupt a setup, call or teardown that hangs. It takes a signal, which only the main thread can get."""
        main = threading.main_thread()
        if not self.exploration or not hasattr(signal, "pthread_kill") or threading.current_thread() is not main:
            yield
            return
        limit = self.exploration.message["limit_ms"] / 1000
        done = threading.Event()

        def watch() -> None:
            wait = limit
            while hangs(done, wait):
                self.hung = True
                signal.pthread_kill(main.ident or 0, signal.SIGUSR2)
                wait = INTERRUPT_AGAIN_SECONDS

        def interrupt(*_: object) -> None:
            if not done.is_set():
                pytest.fail("the test hangs here")

        previous = signal.signal(signal.SIGUSR2, interrupt)
        watcher = threading.Thread(target=watch, daemon=True)
        watcher.start()
        try:
            yield
        finally:
            done.set()
            watcher.join()
            signal.signal(signal.SIGUSR2, previous)

    @contextmanager
    def only_own_cluster(self) -> Iterator[None]:
        """Refuse a first run that writes to another cluster of this process. No accident would reach these records."""
        others = [] if self.setup else [c for c in Cluster._open if not isinstance(c._server, Borrowed)]
        before = [_stats(cluster) for cluster in others]
        yield
        for cluster, old in zip(others, before, strict=True):
            if _stats(cluster) not in (old, None):
                self.error = OtherCluster(
                    f"the test writes to another cluster, at {cluster.bootstrap_servers}, where explore stages no accidents: "
                    f"make its clients in fixtures that take `{self.fixtures.name}`"
                )


class OtherCluster(RuntimeError):
    """The test needs a cluster that is not that of its run."""


def _is_from_pytest_timeout(error: BaseException) -> bool:
    """That plugin calls pytest.fail, so only the text shows it. A callback of a C library wraps the failure in another error."""
    chain = with_causes(error)
    return any(isinstance(each, pytest.fail.Exception) and str(each).startswith(("Timeout >", "Timeout (>")) for each in chain)


def _stats(cluster: Cluster) -> object:
    with suppress(RuntimeError):  # it has ended
        return execute("--control", cluster.control, "stats")["producers"] or []
    return None


def _topic(option: str) -> str | None:
    return option.partition(":")[0] if option.startswith("--topic=") else None
