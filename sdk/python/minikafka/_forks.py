"""What the process that has started a cluster shares with its forks. A pool of workers may serve many tests."""

from mmap import mmap

from ._real import os

_IS_RUNNING = 2  # The bytes before this one are the marks of the suite and of the running test.


class Tests:
    """Knows the running test, and marks it from a call of sent or expect until its next check."""

    def __init__(self) -> None:
        self.owner = os.getpid()
        self._memory = mmap(-1, 3)

    def __getstate__(self) -> dict[str, object]:
        """A test may pickle the cluster of an explored run, which needs no marks."""
        return {**vars(self), "_memory": bytearray(self._memory)}

    @property
    def name(self) -> str:
        """It is "pytest" while pytest runs a test that has not started the cluster, and otherwise empty."""
        return "pytest" if self._memory[_IS_RUNNING] else ""

    @name.setter
    def name(self, name: str) -> None:
        self._memory[_IS_RUNNING] = bool(name)

    def mark(self, name: str, *, unchecked: bool) -> None:
        self._memory[bool(name)] = unchecked

    def is_unchecked(self, name: str) -> bool:
        return bool(self._memory[bool(name)])
