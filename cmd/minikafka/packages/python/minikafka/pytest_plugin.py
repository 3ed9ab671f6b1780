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
        except RuntimeError as error:
            raise pytest.fail.Exception(str(error), pytrace=False) from None


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_teardown(item: pytest.Item) -> None:
    """The accidents of a test that has failed must not hit the next one."""
    for cluster in _clusters(item):
        with suppress(RuntimeError):
            cluster.finish_accidents()


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item: pytest.Function, call: pytest.CallInfo[None]) -> Generator[None, Any, None]:
    report: pytest.TestReport = (yield).get_result()
    if report.when != "call" or not report.failed:
        return
    for cluster in _clusters(item):
        try:
            audit = str(cluster.audit())
        except RuntimeError as error:  # the cluster has ended
            audit = str(error)
        report.sections.append(("Audit of Kafka", audit))


def _clusters(item: pytest.Item) -> list[Cluster]:
    return [fixture for fixture in (getattr(item, "funcargs", None) or {}).values() if isinstance(fixture, Cluster)]
