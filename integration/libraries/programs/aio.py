"""aiokafka with safe settings: produce|transact|consume BOOTSTRAP."""

import ast
import asyncio
import os
import sys
import time

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer
from aiokafka.errors import KafkaError

# With settings, as the audit's advice prints them, the producer has no others, and its records are an hour old.
SETTINGS = dict(line.split("=") for line in os.getenv("SETTINGS", "").splitlines())
TIMESTAMP_MS = int((time.time() - 3600) * 1000) if SETTINGS else None
ANY_PARTITION = "ANY_PARTITION" in os.environ


async def lines():
    while line := await asyncio.to_thread(sys.stdin.readline):
        partition, value, *key = line.split()
        yield None if ANY_PARTITION else int(partition), value, key[0].encode() if key else None


async def tell(value, future):
    try:
        await future
        print(value, "delivered", flush=True)
    except KafkaError as e:
        print(value, f"failed: {e!r}", flush=True)


async def produce(config):
    outcomes = []
    if timeout := os.getenv("TIMEOUT_MS"):
        config |= {"request_timeout_ms": int(timeout)}
    if acks := os.getenv("ACKS"):
        config |= {"acks": int(acks)}  # it has no setting for retries
    elif not SETTINGS:
        config |= {"enable_idempotence": True}
    async with AIOKafkaProducer(**config) as producer:
        async for partition, value, key in lines():
            try:
                future = await producer.send("orders", value.encode(), key, partition=partition, timestamp_ms=TIMESTAMP_MS)
            except KafkaError as e:
                print(value, f"failed: {e!r}", flush=True)
                continue
            outcomes.append(asyncio.create_task(tell(value, future)))
        if os.getenv("NO_FLUSH"):
            await producer.stop()
        await asyncio.gather(*outcomes)


async def transact(config):
    """Sends each record in a transaction of its own, until it is committed."""
    async with AIOKafkaProducer(**config, transactional_id="writer") as producer:
        async for partition, value, key in lines():
            committed = False
            while not committed:
                try:
                    async with producer.transaction():
                        await producer.send_and_wait("orders", value.encode(), key, partition=partition, timestamp_ms=TIMESTAMP_MS)
                    committed = True
                except KafkaError as e:
                    print("aborting", value, repr(e), file=sys.stderr)
            print(value, "delivered", flush=True)


async def consume(config):
    if not SETTINGS:
        config |= {
            "auto_offset_reset": "earliest", "enable_auto_commit": False, "isolation_level": "read_committed",
            "fetch_max_wait_ms": 50, "heartbeat_interval_ms": 50}
    consumer = AIOKafkaConsumer("orders", **config, group_id="readers")
    await consumer.start()
    end = asyncio.create_task(asyncio.to_thread(sys.stdin.read))
    while not end.done():
        try:
            for batch in (await consumer.getmany(timeout_ms=50)).values():
                for r in batch:
                    print(r.value.decode(), flush=True)
            await consumer.commit()
        except KafkaError as e:
            print(repr(e), file=sys.stderr)  # the next commit includes it
    await consumer.stop()


CONFIG = {"bootstrap_servers": sys.argv[2], "retry_backoff_ms": 50}
if SETTINGS:
    CONFIG = {"bootstrap_servers": CONFIG["bootstrap_servers"], **{name: ast.literal_eval(value) for name, value in SETTINGS.items()}}
asyncio.run({"produce": produce, "transact": transact, "consume": consume}[sys.argv[1]](CONFIG))
