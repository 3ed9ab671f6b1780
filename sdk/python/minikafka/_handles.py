"""Nodes, accidents and faults of a cluster."""

from dataclasses import dataclass
from typing import TYPE_CHECKING, Literal

from ._command import duration, flags, warn

if TYPE_CHECKING:
    from ._cluster import Cluster

__tracebackhide__ = True

AccidentKind = Literal[
    "crash-before-write", "crash-before-replication", "crash-before-answer", "no-leader", "leader-moves", "too-few-replicas",
    "pause", "unclean-election", "write-refused", "all-brokers-down", "power-cut", "silent-connection", "unnoticed-crash",
]  # fmt: skip
Effect = Literal["error-before-work", "error-after-work", "close-before-work", "lose-answer", "cut-answer", "observe"]


@dataclass(frozen=True)
class Node:
    """A broker or a controller. Its methods return when the work is done."""

    cluster: Cluster
    name: str
    _first_leader: int | None = None  # only for Cluster.leader

    def __str__(self) -> str:
        return self.name

    def __repr__(self) -> str:
        if self._first_leader is None:
            return f"<node {self.name}>"
        return f"<the leader of {self.name}, which was {self._first_leader} when leader() was called; -1 means none>"

    def __eq__(self, other: object) -> bool:
        """A broker also equals its id. The result of Cluster.leader equals the broker that led when it was called."""
        if isinstance(other, Node):
            return self.cluster == other.cluster and self._identity() == other._identity()
        return self._identity() == other

    def __hash__(self) -> int:
        return hash(self._identity())

    def _identity(self) -> int | str:
        if self._first_leader is not None:
            return self._first_leader
        return int(self.name) if self.name.isdigit() else self.name

    @property
    def id(self) -> int:
        """Its id. For Cluster.leader, that of the broker that leads now."""
        if "/" not in self.name:
            return int(self.name.removeprefix("controller:"))
        now = int(self.cluster.run("wait", "leader", self.name)["leader"])
        if self._first_leader not in (None, -1, now):
            warn(
                f"minikafka: the result of leader() follows elections, so its id is now {now} instead of {self._first_leader}. "
                "For a broker that stays the same, call wait_leader."
            )
        return now

    # Generated node methods: go test ./cmd/minikafka/packages -update

    def crash(self) -> None:
        """Kill a node: what it has written stays in its file. To undo this, call restart.

        A crash by hand does not test a producer's acks, retries or idempotence: the followers first copy all records,
        no request is in flight, and by default the next leader is elected at once.
        To test those, use the accident unnoticed-crash, or the command minikafka test-producer.
        """
        self.cluster.run("crash", self.name)

    def disconnect(self) -> None:
        """Close the connections of a broker's clients, which can connect again at once."""
        self.cluster.run("disconnect", self.name)

    def isolate(self) -> None:
        """Cut a node's links to all other nodes; clients still reach it. To undo this, call heal."""
        self.cluster.run("isolate", self.name)

    def pause(self) -> None:
        """Freeze a node, as with SIGSTOP or a long garbage collection. To undo this, call resume."""
        self.cluster.run("pause", self.name)

    def power_off(self) -> None:
        """Turn off a node's power: it loses what was not synced to disk. To undo this, call restart."""
        self.cluster.run("power-off", self.name)

    def resume(self) -> None:
        """Let a paused node continue."""
        self.cluster.run("resume", self.name)

    def shutdown(self) -> None:
        """Shut a node down cleanly: other brokers take over first. To undo this, call restart."""
        self.cluster.run("shutdown", self.name)

    # End of generated node methods.

    def restart(self, *, kafka_version: str | None = None, listen: str | None = None) -> None:
        """Start a node again with its files. A broker can return as another version of Kafka, or at another host:port."""
        self.cluster.run("restart", self.name, *flags(kafka_version=kafka_version, listen=listen))

    def stop(self) -> None:
        """Another name for shutdown."""
        self.shutdown()

    def start(self) -> None:
        """Another name for restart."""
        self.restart()

    def disk(
        self,
        *,
        slow_writes: float | None = None,
        slow_syncs: float | None = None,
        slow_reads: float | None = None,
        fail_write: int | None = None,
        fail_sync: int | None = None,
        fail_read: int | None = None,
        full_after: int | None = None,
    ) -> None:
        """Slow its disk by seconds, fail the nth use, or fill it after some bytes. Without arguments the disk works again."""
        slow = flags("", slow_writes=duration(slow_writes), slow_syncs=duration(slow_syncs), slow_reads=duration(slow_reads))
        faulty = flags("", fail_write=fail_write, fail_sync=fail_sync, fail_read=fail_read, full_after=full_after)
        self.cluster.run("disk", self.name, *slow, *faulty)


@dataclass(frozen=True)
class Accident:
    """An accident that was armed."""

    cluster: Cluster
    id: int

    def wait(self, timeout: float | None = None) -> None:
        """Wait until it has happened, and the cluster is repaired."""
        self.cluster.run("accident", "wait", self.id, *flags(timeout=duration(timeout)))

    def end(self) -> None:
        """Cut its outage short, or disarm it."""
        self.cluster.run("accident", "end", self.id)

    def happened(self) -> bool:
        """Report whether it has begun."""
        return any(a["id"] == self.id and a["state"] not in ("armed", "disarmed") for a in self.cluster.run("accident", "list"))


@dataclass(frozen=True)
class Fault:
    """A fault of requests."""

    cluster: Cluster
    id: int

    def wait(self, hits: int = 1) -> None:
        """Wait until it has applied to a number of requests."""
        self.cluster.run("fault", "wait", self.id, hits)

    def hits(self) -> int:
        """The number of requests that it has applied to; 0 after remove."""
        return sum(fault["hits"] for fault in self.cluster.run("fault", "list", self.id))

    def remove(self) -> None:
        """End it, and the delays that it causes."""
        self.cluster.run("fault", "remove", self.id)
