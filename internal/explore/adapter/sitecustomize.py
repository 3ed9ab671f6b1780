"""Python imports this module at the start of an adapter. It only acts when the adapter ends or hangs."""

import atexit
import faulthandler
import importlib
import os
import signal
import sys


def name_uncaught_exception() -> None:
    """Print the exception that has ended the program. In a log, it looks like one that was handled."""
    for error in exceptions_in(getattr(sys, "last_value", None)):
        kind = type(error)
        module = "" if kind.__module__ in ("builtins", "__main__") else f"{kind.__module__}."
        summary = f"{module}{kind.__qualname__}: {error}".splitlines()[0].rstrip(": ")
        write(f"\nminikafka: uncaught {summary}\n")


def exceptions_in(error: object) -> "list[BaseException]":
    """Return the members of a group of exceptions, as from a TaskGroup, or else the exception itself."""
    if not isinstance(error, BaseException):
        return []
    group = getattr(error, "exceptions", None)
    members = group if isinstance(group, tuple) else ()
    return [inner for member in members for inner in exceptions_in(member)] or [error]


def print_tasks(number: int, _frame: object) -> None:
    """Print where the tasks of asyncio wait, as faulthandler has done for the threads, and die of the signal."""
    try:
        for task in sys.modules["asyncio"].all_tasks():
            calls = []
            coroutine = task.get_coro()
            while getattr(coroutine, "cr_frame", None):
                frame = coroutine.cr_frame
                calls.append(f'  File "{frame.f_code.co_filename}", line {frame.f_lineno} in {frame.f_code.co_name}\n')
                coroutine = coroutine.cr_await
            write("\nTask (most recent call first):\n" + "".join(reversed(calls)))
    finally:  # There may be no event loop.
        signal.signal(number, signal.SIG_DFL)
        os.kill(os.getpid(), number)


def write(text: str) -> None:
    """Write to standard error, even if the program has replaced sys.stderr."""
    os.write(2, text.encode(errors="replace"))


def restore_paths() -> None:
    """Let the program and its children find the modules that they would find without this one."""
    here = os.path.dirname(__file__)
    sys.path[:] = [path for path in sys.path if path != here]
    users = [path for path in os.environ.pop("PYTHONPATH").split(os.pathsep) if os.path.abspath(path) != here]
    if users:
        os.environ["PYTHONPATH"] = os.pathsep.join(users)
    del sys.modules["signal"]  # The program may have a module of that name.


def import_hidden_module() -> None:
    """Import the sitecustomize that Python would have found without this one."""
    this = sys.modules.pop(__name__)
    try:
        importlib.import_module(__name__)
    except ModuleNotFoundError as error:
        if error.name != __name__:
            raise
        sys.modules[__name__] = this


atexit.register(name_uncaught_exception)
faulthandler.disable()  # It passes a signal on to the handler that it finds when it is enabled.
signal.signal(signal.SIGABRT, print_tasks)
faulthandler.enable()
restore_paths()
import_hidden_module()
