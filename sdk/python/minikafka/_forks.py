"""Carries the calls of Cluster.sent out of forked workers.

A worker often ends without warning, as in Pool.terminate, so it cannot keep calls back. It appends each to a nameless
file that it has inherited, and the next process that runs a command for the cluster takes them from there.
"""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from typing import NamedTuple

from ._real import fcntl, os, socket, tempfile

_RESPONSE_SECONDS = 10


class Batch(NamedTuple):
    """Calls of one test for one topic of a cluster."""

    control: str
    test: str
    topic: str
    calls: list[dict[str, object]]


class Journal:
    """The shared file, with a Batch on each line. Its lock excludes other processes, but not other threads."""

    def __init__(self) -> None:
        self._file, path = tempfile.mkstemp(prefix="minikafka-sent-")
        os.unlink(path)
        self._identity = os.fstat(self._file)
        self._begun: set[tuple[str, str, str]] = set()  # the cluster, test and topic of each line that was added here

    def is_open(self) -> bool:
        """A worker may close all that it has inherited, and get the same number for a file of its own."""
        with suppress(OSError):
            return os.path.samestat(os.fstat(self._file), self._identity)
        return False

    def add(self, batch: Batch) -> None:
        """Append a batch. As in any process, the first calls for a topic go to the cluster at once."""
        with self._locked():
            if os.lseek(self._file, 0, os.SEEK_END) == 0:  # Another test may have begun.
                self._begun.clear()
            key = batch.control, batch.test, batch.topic
            if key not in self._begun and deliver(batch):
                batch = batch._replace(calls=[])  # The line still shows that there is something to check.
            self._begun.add(key)
            self._append([batch])

    @contextmanager
    def take(self, control: str) -> Iterator[list[Batch]]:
        """Remove the batches of a cluster. Other processes wait until the caller has passed them on."""
        with self._locked():
            batches = []
            for line in os.pread(self._file, os.fstat(self._file).st_size, 0).splitlines():
                with suppress(ValueError):  # The line is empty, or its worker was killed in the middle of the call.
                    batches.append(Batch(*json.loads(line)))
            os.ftruncate(self._file, 0)
            self._append([batch for batch in batches if batch.control != control])
            yield [batch for batch in batches if batch.control == control]

    def _append(self, batches: list[Batch]) -> None:
        os.lseek(self._file, 0, os.SEEK_END)
        lines = "".join("\n" + json.dumps(batch) for batch in batches).encode()
        while lines:
            lines = lines[os.write(self._file, lines) :]

    @contextmanager
    def _locked(self) -> Iterator[None]:
        fcntl.lockf(self._file, fcntl.LOCK_EX)
        try:
            yield
        finally:
            fcntl.lockf(self._file, fcntl.LOCK_UN)


def deliver(batch: Batch) -> bool:
    """Write to the cluster's socket, and report whether it has taken the calls. If not, a command can say why."""
    if not hasattr(socket, "AF_UNIX"):
        return False
    request = {"verb": "sent", "args": [batch.topic], "test": batch.test, "sent": batch.calls}
    with suppress(OSError, ValueError), closing(socket.socket(socket.AF_UNIX)) as connection:
        connection.settimeout(_RESPONSE_SECONDS)
        connection.connect(batch.control)
        connection.sendall(json.dumps(request).encode() + b"\n")
        return "error" not in json.loads(connection.recv(4096))
    return False
