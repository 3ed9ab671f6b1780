"""Records, and the state of a cluster. The keys are those that the command prints with --json."""

from base64 import b64decode, b64encode
from typing import Any, TypedDict

__tracebackhide__ = True

Data = str | bytes | None


class Record(dict[str, Any]):
    """A stored record. Its attributes have the exact bytes; record["key"] and record["value"] are text."""

    def __init__(self, fields: dict[str, Any]) -> None:
        super().__init__(fields)
        self.partition: int = fields["partition"]
        self.offset: int = fields["offset"]
        self.key: bytes | None = decode("key", fields)
        self.value: bytes | None = decode("value", fields)
        self.headers: list[tuple[str, bytes | None]] = [(h["key"], decode("value", h)) for h in fields.get("headers", [])]
        self.transaction: str | None = fields.get("transaction")  # "aborted" or "open"; None if it is committed


def decode(name: str, fields: dict[str, Any]) -> bytes | None:
    if name + "_base64" in fields:
        return b64decode(fields[name + "_base64"])
    return None if fields[name] is None else str(fields[name]).encode()


def encode(name: str, data: Data) -> dict[str, str | None]:
    if data is None or isinstance(data, str):
        return {name: data}
    try:
        return {name + "_base64": b64encode(data).decode()}
    except TypeError:
        advice = "use json.dumps for an object, and key= for a key"
        raise TypeError(f"minikafka: a {name} is str, bytes or None, not {type(data).__name__}: {advice}") from None


class Partition(TypedDict):
    topic: str
    partition: int
    leader: int  # -1 if there is none
    leader_epoch: int
    replicas: list[int]
    isr: list[int]
    log_start: int
    high_watermark: int


class NodeStatus(TypedDict):
    id: int
    state: str  # such as "running", "paused" or "crashed"


class Status(TypedDict):
    cluster_id: str
    brokers: list[NodeStatus]
    controllers: list[NodeStatus]
    partitions: list[Partition]


class Member(TypedDict):
    id: str
    client_id: str
    assigned: dict[str, list[int]]


class Offset(TypedDict):
    topic: str
    partition: int
    offset: int


class Lag(TypedDict):
    """A number is -1 if it is unknown."""

    topic: str
    partition: int
    offset: int
    high_watermark: int
    lag: int


class Group(TypedDict, total=False):
    id: str
    state: str
    coordinator: int
    members: list[Member]
    offsets: list[Offset]
    lag: list[Lag]


class Transaction(TypedDict):
    id: str
    state: str
    coordinator: int
    producer_id: int
    producer_epoch: int


class Batches(TypedDict):
    client_id: str
    requests: int
    batches: int
    records: int
    bytes: int


class Event(TypedDict):
    seq: int
    time: str
    broker: int
    kind: str
    text: str
