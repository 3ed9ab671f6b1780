"""A transactional producer of kafka-python. It sends the first line as a record, and commits at the second line."""

import logging
import sys
import threading

from kafka import KafkaProducer

disconnected = threading.Event()


def notice(record: logging.LogRecord) -> bool:
    """Watches the log. A commit on a connection that still seems to be open would be retried."""
    message = record.getMessage()
    if "coordinator-" in message and ("Connection lost" in message or "Connection closed" in message):
        disconnected.set()
    return False


connections = logging.getLogger("kafka.net.connection")
connections.setLevel(logging.INFO)
connections.addFilter(notice)

producer = KafkaProducer(bootstrap_servers=sys.argv[1].split(","), transactional_id="shop", transaction_timeout_ms=3000)
producer.init_transactions()
producer.begin_transaction()
producer.send("orders", sys.stdin.readline().strip().encode()).get()
print("sent")
disconnected.wait()
print("disconnected")
sys.stdin.readline()
producer.commit_transaction()
print("committed")
