"""A small Apache Kafka for tests, whose brokers you can crash.

with minikafka.Cluster(topics=["orders:1"]) as kafka:
    kafka.accident("crash-before-replication", "orders", 0)
    producer = Producer({"bootstrap.servers": kafka.bootstrap_servers})
    ...
    kafka.require_no_loss()
"""

import os
import subprocess
import sys

from ._cluster import Cluster
from ._command import BINARY
from ._explore import explore
from ._handles import Accident, AccidentKind, Effect, Fault, Node
from ._report import Finding, FindingKind, Report
from ._state import Partition, Record

__all__ = [
    "BINARY", "Accident", "AccidentKind", "Cluster", "Effect", "Fault", "Finding", "FindingKind", "Node", "Partition", "Record",
    "Report", "explore", "main",
]  # fmt: skip


def main() -> int:
    """The command minikafka."""
    if os.name == "nt":
        return subprocess.call([BINARY, *sys.argv[1:]])
    os.execv(BINARY, [BINARY, *sys.argv[1:]])
