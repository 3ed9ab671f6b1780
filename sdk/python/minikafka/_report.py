"""The result of an audit."""

from dataclasses import dataclass, field
from typing import Literal, TypedDict, get_args

__tracebackhide__ = True

FindingKind = Literal[
    "broken-promise", "read-then-lost", "lost", "abandoned", "missing", "duplicated", "aborted-read", "extra",
    "reordered", "skipped", "unknown-stored", "unavailable", "redelivered",
]  # fmt: skip


class Producer(TypedDict):
    client_id: str
    address: str
    acks: int  # -1 means all
    producer_id: int
    idempotent: bool
    transactional: bool


class Total(TypedDict):
    """What has become of the records of a producer."""

    producer: Producer
    acknowledged: int
    findings: dict[FindingKind, int]


class Sample(TypedDict, total=False):
    """A record as it was sent. Long keys and values are cut."""

    offset: int
    time: str
    key: str
    value: str
    id: str  # the one that was passed to sent


class _Details(TypedDict, total=False):
    records: list[Sample]  # the first of them
    all_records: list[Sample]  # all that the audit remembers
    producer: Producer
    group: str
    remedy: str  # what prevents it, with one sentence on each line


class Finding(_Details):
    """Something that has happened to records, with one cause."""

    kind: FindingKind
    topic: str
    partition: int
    first_offset: int
    last_offset: int
    count: int
    cause: str
    time: str


@dataclass(frozen=True, repr=False)
class Report:
    """What has happened to the records. As a string, it is a story with the causes."""

    findings: list[Finding]
    story: str
    acknowledged: int = 0
    limits: list[str] = field(default_factory=list)  # what the report cannot know
    producers: list[Total] = field(default_factory=list)

    def find(self, *kinds: FindingKind) -> list[Finding]:
        """Return the findings of some kinds, such as "reordered"."""
        for kind in kinds:
            if kind not in get_args(FindingKind):
                raise ValueError(f"minikafka: unknown kind of finding {kind!r}: choose from {', '.join(get_args(FindingKind))}")
        return [finding for finding in self.findings if finding["kind"] in kinds]

    @property
    def lost(self) -> list[Finding]:
        """Records that were acknowledged, and are no longer there."""
        return self.find("lost", "read-then-lost")

    @property
    def duplicated(self) -> list[Finding]:
        """Records that were sent once, and are there more than once."""
        return self.find("duplicated")

    def __str__(self) -> str:
        return self.story
