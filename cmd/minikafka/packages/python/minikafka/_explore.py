"""Runs a test of pytest with each accident. The command has the plan and the verdict."""

from __future__ import annotations

import asyncio
import functools
import inspect
import json
import threading
from collections.abc import Callable, Iterable, Mapping
from subprocess import PIPE, Popen
from tempfile import TemporaryFile
from typing import Any

from ._cluster import Cluster
from ._command import BINARY, Server, flags

__tracebackhide__ = True


def explore(
    *options: str, topics: Iterable[str] = (), configs: Mapping[str, Any] = {}
) -> Callable[[Callable[..., object]], Callable[..., None]]:
    """Run the decorated test without faults, and then with each accident. Its argument `kafka` is a fresh cluster each time.

    If the code raises an error that its caller would handle, call pytest.skip: records may be missing then.
    For the options see `minikafka explore --help`.
    """
    command = [BINARY, "explore", "--for-wrapper", *flags(topic=list(topics), set=configs), *options]

    def decorate(test: Callable[..., object]) -> Callable[..., None]:
        @functools.wraps(test)
        def explored(*args: object, **fixtures: object) -> None:
            _explore(command, functools.partial(test, *args, **fixtures))

        others = [p for p in inspect.signature(test).parameters.values() if p.name != "kafka"]
        vars(explored)["__signature__"] = inspect.Signature(others)  # the fixtures that pytest provides
        return explored

    return decorate


class _Borrowed(Server):
    """A cluster that the command starts and ends."""

    def __init__(self, started: dict[str, str]) -> None:
        self.started = started

    def stop(self) -> None:
        pass


def _explore(command: list[str], test: Callable[..., object]) -> None:
    first_error = None
    with TemporaryFile() as log, Popen(command, stdin=PIPE, stdout=PIPE, stderr=log, encoding="utf-8") as process:
        assert process.stdin and process.stdout
        while "run" in (message := json.loads(process.stdout.readline() or "{}")):
            answer, error = _attempt(test, message)
            first_error = first_error or error
            print(answer, file=process.stdin, flush=True)
            process.stdout.readline()  # the summary repeats this verdict
        if not message:
            log.seek(0)
            raise RuntimeError(log.read().decode(errors="replace").strip()) from first_error
    if message["fails"]:
        raise AssertionError(message["text"]) from first_error
    print(message["text"])


def _attempt(test: Callable[..., object], run: dict[str, Any]) -> tuple[str, BaseException | None]:
    """Run the test on a thread, which is left behind if it hangs."""
    import pytest

    kafka = Cluster.__new__(Cluster)
    kafka._attach(_Borrowed(run))
    outcome: tuple[str, BaseException | None] = "hung", None

    def body() -> None:
        nonlocal outcome
        try:
            if inspect.iscoroutine(result := test(kafka=kafka)):
                asyncio.run(result)
            outcome = "passed", None
        except pytest.skip.Exception:
            outcome = "skipped", None
        except (Exception, SystemExit, pytest.fail.Exception) as error:
            outcome = "failed", error

    thread = threading.Thread(target=body, name=run["run"], daemon=True)
    thread.start()
    thread.join(run["limit_ms"] / 1000)
    return outcome
