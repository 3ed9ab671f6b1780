"""The fixture kafka, and the audit of its cluster in the report of a failed test."""

from __future__ import annotations

from collections.abc import Generator, Iterator
from contextlib import suppress
from typing import Any

import pytest

from minikafka import Cluster

pytest_plugins = ["minikafka._pytest_explore"]


@pytest.fixture
def kafka() -> Iterator[Cluster]:
    """A Kafka cluster of three brokers, for one test."""
    with Cluster() as cluster:
        yield cluster


@pytest.hookimpl(trylast=True)
def pytest_runtest_call(item: pytest.Item) -> None:
    """Runs after a test that has passed so far."""
    for cluster in _clusters(item):
        try:
            cluster.finish_accidents()
            if not _has_own_fixtures(item):  # their teardown may still flush a producer, or look at the audit
                cluster._report_unchecked()
        except (RuntimeError, AssertionError) as error:
            raise pytest.fail.Exception(str(error), pytrace=False) from None


def _has_own_fixtures(item: pytest.Item) -> bool:
    definitions = getattr(getattr(item, "_fixtureinfo", None), "name2fixturedefs", {})
    return not all(found[-1].func.__module__.startswith(("minikafka.", "_pytest.", "pytest_")) for found in definitions.values())


class SharedClusters:
    """Checks what a test has added to a cluster that outlives it. What fixtures have added is checked when the cluster closes."""

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_call(self, item: pytest.Item) -> None:
        for cluster in _clusters(item):
            cluster._set_up = False

    @pytest.hookimpl(trylast=True)
    def pytest_runtest_teardown(self, item: pytest.Item) -> None:
        for cluster in _clusters(item):
            if cluster._set_up:
                cluster._report_unchecked()


def pytest_configure(config: pytest.Config) -> None:
    config.pluginmanager.register(SharedClusters())


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_teardown(item: pytest.Item) -> None:
    """The accidents of a test that has failed must not hit the next one."""
    for cluster in _clusters(item):
        with suppress(RuntimeError):
            cluster.finish_accidents()


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Function, call: pytest.CallInfo[None]) -> Generator[None, Any, None]:
    report: pytest.TestReport = (yield).get_result()
    if report.when == "teardown" or report.passed:
        return
    for cluster in _clusters(item):
        try:
            audit = str(cluster.audit())  # this also excuses the unmet expectations of a skipped test
        except RuntimeError as error:  # the cluster has ended
            audit = str(error)
        if report.when == "call" and report.failed:
            report.sections.append(("Audit of Kafka", audit))


def _clusters(item: pytest.Item) -> list[Cluster]:
    return [fixture for fixture in (getattr(item, "funcargs", None) or {}).values() if isinstance(fixture, Cluster)]
