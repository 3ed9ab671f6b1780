"""Runs the command minikafka."""

from __future__ import annotations

import json
import os
import subprocess
import threading
from collections import deque
from collections.abc import Mapping
from contextlib import suppress
from pathlib import Path
from typing import Any

__tracebackhide__ = True  # pytest shows the user's line, not these

BINARY = str(Path(__file__).with_name("minikafka.exe" if os.name == "nt" else "minikafka"))


def execute(*command: object, stdin: str = "") -> Any:
    """Run a command, and return its result. A RuntimeError has its message."""
    done = subprocess.run([BINARY, "--json", *map(str, command)], input=stdin, capture_output=True, encoding="utf-8")
    if done.returncode != 0:
        raise RuntimeError(done.stderr.strip() or done.stdout.strip() or f"minikafka: exit code {done.returncode}")
    return json.loads(done.stdout)


def flags(prefix: str = "--", /, **values: object) -> list[str]:
    """Turn client_id="a" into --client-id=a. None is left out; a list or a mapping repeats the flag."""
    result: list[str] = []
    for name, value in values.items():
        if isinstance(value, Mapping):
            value = [f"{key}={item}" for key, item in value.items()]
        items = value if isinstance(value, (list, tuple, range)) else [value]
        result += [f"{prefix}{name.replace('_', '-')}={item}" for item in items if item is not None]
    return result


def duration(seconds: float | str | None) -> str | None:
    return f"{seconds:f}s" if isinstance(seconds, (int, float)) else seconds


class Server:
    """The process of minikafka serve."""

    def __init__(self, *options: str) -> None:
        self.process = subprocess.Popen(
            [BINARY, "serve", "--json", "--with-parent", "--stop-on-input", "--listen=127.0.0.1:0", *options],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            env={**os.environ, "MINIKAFKA_CONTROL": ""},  # each cluster has a socket of its own
        )
        self._log: deque[bytes] = deque(maxlen=20)
        self._logger = threading.Thread(target=self._forward_log, daemon=True)
        self._logger.start()
        assert self.process.stdout
        with self.process.stdout as output:
            line = output.readline()
        if not line:
            self.stop()
            raise RuntimeError("minikafka has not started: " + b"".join(self._log).decode(errors="replace").strip())
        self.started: dict[str, str] = json.loads(line)

    def _forward_log(self) -> None:
        assert self.process.stderr
        with self.process.stderr as log:
            for line in log:
                self._log.append(line)
                with suppress(OSError):
                    os.write(2, line)

    def stop(self) -> None:
        """Let it remove its files and end. On Windows, terminate would kill it."""
        assert self.process.stdin
        with suppress(OSError, ValueError), self.process.stdin as stdin:  # it may have ended
            stdin.write(b"\n")
        self.process.wait()
        self._logger.join()
