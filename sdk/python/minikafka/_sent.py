"""Collects the calls of Cluster.sent, because a command for each would take milliseconds."""

from __future__ import annotations

import functools
import inspect
import json
import threading
import time

from ._command import execute, site

__tracebackhide__ = True

_MOST_CALLS = 50_000  # in one command
_LONGEST_ERROR = 300
_LONGEST_WRAPPER = 80  # A finding shows 200 characters, which must include the cause.

# Tests may freeze the clock later. freezegun replaces the functions of modules, but not those inside a partial.
_counter_ns = functools.partial(time.perf_counter_ns)
_origin_ns = time.time_ns() - _counter_ns()

_lock = threading.RLock()  # guards _collected, and keeps the commands in the order of their calls
_collected: dict[str, dict[tuple[str, str], list[dict[str, object]]]] = {}  # by cluster, test and topic


def collect(control: str, test: str, topic: str, id: str, error: object) -> None:
    """Add a call. The first one is passed on at once, so that the cluster notes from then on when records are stored."""
    if not isinstance(id, str) or not id:
        raise TypeError(f'minikafka: sent needs a text that the record contains, such as "order-001", not {id!r}')
    if error is not None and (isinstance(error, bool) or _is_future(error)):
        raise TypeError(f"minikafka: sent needs the error of the send, or None if it has succeeded, not {error!r}")
    time_us = (_origin_ns + _counter_ns()) // 1000
    call: dict[str, object] = {"id": id, "site": site(), "caller": threading.get_native_id(), "time_us": time_us}
    failure = error if isinstance(error, (str, bytes)) else _error_in(error)
    if failure is not None:
        call.update(failed=True, error=_describe(failure)[:_LONGEST_ERROR])
    with _lock:
        topics = _collected.setdefault(control, {})
        calls = topics.get((test, topic))
        if calls is None or len(calls) >= _MOST_CALLS:
            _pass_on(control, test, topic, [*(calls or []), call])
            topics[test, topic] = []
        else:
            calls.append(call)


def _describe(error: object) -> str:
    """Return the text of an error, and that of its innermost cause, because a wrapper may only say that the send has failed."""
    chain = with_causes(error)
    # Python also links an error to any that was being handled, as when a send to a dead-letter topic fails.
    is_caused = all(getattr(link, "__cause__", None) for link in chain[:-1])
    relation = "cause" if is_caused else "while handling"
    texts = [str(link) or repr(link) for link in chain]
    outer, inner = texts[0], texts[-1]
    beginning = outer[:_LONGEST_WRAPPER]
    return outer if inner == outer or inner in beginning else f"{beginning} ({relation}: {inner})"


def with_causes(error: object) -> list[object]:
    """Return an error, and then those that have led to it."""
    chain: list[object] = []
    while error is not None and all(error is not link for link in chain):  # an error can be its own cause
        chain.append(error)
        error = getattr(error, "__cause__", None) or getattr(error, "__context__", None)
    return chain


def _error_in(result: object) -> object:
    """Return the error in the result of a send, or None. What does not look like an error is a success, such as metadata."""
    kind = result if isinstance(result, type) else type(result)
    if issubclass(kind, BaseException) or kind.__name__.endswith(("Error", "Failure")):  # also confluent-kafka's KafkaError
        return result
    if isinstance(result, (list, tuple)) and not hasattr(result, "error"):  # as from asyncio.gather
        return next((error for error in map(_error_in, result) if error is not None), None)
    if isinstance(result, dict):
        return result.get("error") or _error_in(list(result.values()))
    error = getattr(result, "error", None)
    return (error() if callable(error) else error) or None  # confluent-kafka's Message has a method


def _is_future(result: object) -> bool:
    return inspect.isawaitable(result) or hasattr(result, "add_done_callback") or hasattr(result, "add_errback")


def flush(control: str) -> None:
    """Pass on the calls for a cluster. Every command and every verdict needs them."""
    with _lock:
        for (test, topic), calls in _collected.pop(control, {}).items():
            if calls:
                _pass_on(control, test, topic, calls)


def _pass_on(control: str, test: str, topic: str, calls: list[dict[str, object]]) -> None:
    execute("--control", control, f"--for-test={test}", "sent", "--", topic, stdin=json.dumps(calls))
