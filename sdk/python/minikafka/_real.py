"""The system's functions, out of the reach of a test's mocks.

A mock replaces an attribute of a module, and freezegun, pyfakefs and pytest-subprocess also search all imported modules
for other names of it. They do not find the copies that this module makes.
"""

import importlib
import importlib.util
import sys
from contextlib import suppress
from types import ModuleType, SimpleNamespace
from typing import TYPE_CHECKING, Any

__all__ = ["io", "os", "processes", "socket", "tempfile", "time"]


def _attributes_of(name: str) -> SimpleNamespace:
    copy = SimpleNamespace(**vars(importlib.import_module(name)))
    if name == "os":
        copy.path = _attributes_of("os.path")
    return copy


def _load_again(name: str) -> ModuleType:
    """Copy a module whose functions use its other attributes, as subprocess.run uses subprocess.Popen and os.pipe."""
    spec = importlib.util.find_spec(name)
    assert spec and spec.loader
    copy = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(copy)
    for attribute, value in list(vars(copy).items()):
        if isinstance(value, ModuleType) and value.__name__ in ("io", "os"):
            setattr(copy, attribute, _attributes_of(value.__name__))
    return copy


if TYPE_CHECKING:
    import io
    import os
    import socket
    import tempfile
    import time
else:
    io = _attributes_of("io")
    os = _attributes_of("os")
    socket = _attributes_of("_socket")
    tempfile = _load_again("tempfile")
    time = _load_again("time")  # The clock may be fake already.

_subprocess = _load_again("subprocess")

with suppress(OSError):
    tempfile.gettempdir()  # It keeps its first result, which must not be the TMPDIR of one test.


def processes() -> Any:
    """Return the module subprocess. Under gevent or eventlet it is theirs, or a pipe would block all their threads."""
    if (gevent := sys.modules.get("gevent.monkey")) and gevent.is_module_patched("subprocess"):
        return sys.modules["gevent.subprocess"]
    if (eventlet := sys.modules.get("eventlet.patcher")) and eventlet.is_monkey_patched("subprocess"):
        return sys.modules["eventlet.green.subprocess"]
    return _subprocess
