"""Finds the fixture that starts the cluster of an explored test, and makes pytest set it up again for each run."""

import copy
import os
import re
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

import pytest

from ._command import Server, has_flag

__tracebackhide__ = True

_START = "_minikafka_start"  # an attribute of the definition of a fixture


@dataclass
class _Start:
    """A fixture has started a cluster."""

    request: pytest.FixtureRequest
    first_port: str
    is_exclusive: bool
    """No second cluster can have the same options at the same time."""


def note_start(definition: Any, request: pytest.FixtureRequest, server: Server, options: Sequence[str]) -> None:
    first_port = server.started["bootstrap_servers"].split(",")[0].rpartition(":")[2]
    addresses = re.findall(r"--listen(?:er)?[= ](\S+)", " ".join(map(str, options)))
    has_fixed_ports = not all(address.endswith(":0") for address in addresses)
    setattr(definition, _START, _Start(request, first_port, has_fixed_ports or has_flag(options, "--data-dir")))


class Fixtures:
    """Gives a test its own copies of a cluster's fixture, and of those that depend on it. Other tests keep sharing theirs."""

    def __init__(self, item: pytest.Function) -> None:
        self.name = "kafka"
        """The fixture that gets the cluster of each run."""
        self._item = item
        self._definitions = item._fixtureinfo.name2fixturedefs
        self._originals = dict(self._definitions)
        self._used = list(item.fixturenames)
        self._copies: list[Any] = []
        self._shared_variables: dict[str, str] = {}

    def with_clusters(self) -> list[str]:
        """After a setup, return the test's other fixtures that have started a cluster, also for an earlier test."""
        self._used = list(self._item._request.fixturenames)  # with those from getfixturevalue
        others = [name for name in self._used if name != self.name]
        return [name for name in others if any(hasattr(definition, _START) for definition in self._named(name))]

    def choose(self, name: str) -> None:
        """Give the cluster of each run to this fixture."""
        self.restore()
        self.name = name
        for definition in self._named(name):
            if start := getattr(definition, _START, None):
                self._set_aside(definition, start)
        names = self._with_dependents(name)
        if "kafka" not in self._used + names:  # The test's body may still ask for it, which a cached value would hide.
            names.append("kafka")
        for dependent in names:
            if copies := [_fresh_copy(definition) for definition in self._named(dependent)]:
                self._definitions[dependent] = copies
                self._copies += copies
        self._item._initrequest()

    def _set_aside(self, definition: Any, start: _Start) -> None:
        if start.is_exclusive:
            definition.finish(start.request)  # The next test that needs it sets it up again.
        else:  # The copies will overwrite the environment variables that have the address.
            self._shared_variables.update({key: value for key, value in os.environ.items() if start.first_port in value})

    def end_with_run(self, definition: Any, request: pytest.FixtureRequest) -> None:
        """A copy keeps its scope, which also chooses the event loop of an async fixture. So pytest would not end it."""
        if definition in self._copies and definition.scope != "function":
            self._item.addfinalizer(lambda: definition.finish(request))

    def restore(self) -> None:
        """Undo choose. The cases of a parametrized test share their definitions."""
        self._definitions.clear()
        self._definitions.update(self._originals)
        os.environ.update(self._shared_variables)

    def _named(self, name: str) -> Sequence[Any]:
        # The test may also ask for a fixture with getfixturevalue.
        return self._definitions.get(name) or self._item.session._fixturemanager.getfixturedefs(name, self._item) or ()

    def _with_dependents(self, name: str) -> list[str]:
        names = [name]
        for needed in names:  # The list grows meanwhile.
            for other in self._used:
                if other not in names and any(needed in definition.argnames for definition in self._named(other)):
                    names.append(other)
        return names


def _fresh_copy(definition: Any) -> Any:
    own = copy.copy(definition)
    own._finalizers = []
    own.cached_result = None
    return own
