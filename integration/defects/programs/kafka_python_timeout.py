"""Sends a record in a transaction. After a line of input, it sends another one and commits: BOOTSTRAP."""

import sys

from kafka import KafkaProducer

# The second record lingers until the commit.
producer = KafkaProducer(bootstrap_servers=sys.argv[1].split(","), transactional_id="shop", transaction_timeout_ms=10000, linger_ms=60000)
producer.init_transactions()
producer.begin_transaction()
producer.send("orders", b"a book")
producer.flush()
print("sent", flush=True)
sys.stdin.readline()
producer.send("orders", b"a pen")
producer.commit_transaction()
print("committed", flush=True)
