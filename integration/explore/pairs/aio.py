"""Pairs on aiokafka. The first argument names one, and a second argument, careful, removes its mistake."""

import asyncio
import os
import sys
from typing import Any

from aiokafka import AIOKafkaConsumer, AIOKafkaProducer, TopicPartition
from aiokafka.errors import KafkaConnectionError, KafkaError

CAREFUL = "careful" in sys.argv
SERVERS = os.environ["KAFKA_BOOTSTRAP_SERVERS"]


def member() -> Any:
    return AIOKafkaConsumer(
        "in", bootstrap_servers=SERVERS, group_id="billing", auto_offset_reset="earliest", enable_auto_commit=False
    )


async def commit(consumer: Any, record: Any) -> None:
    try:
        await consumer.commit({TopicPartition(record.topic, record.partition): record.offset + 1})
    except KafkaError as error:  # the next commit covers this one
        print(repr(error))


async def commits_in_finally() -> None:
    """Mistake: the clean-up also commits a record whose handler has raised. The process fails, and its next start skips it."""
    async with AIOKafkaProducer(bootstrap_servers=SERVERS, enable_idempotence=True) as producer, member() as consumer:
        async for record in consumer:
            billed = False
            try:
                await producer.send_and_wait("orders", b"order %s is billed" % record.value)
                billed = True
            finally:
                if billed or not CAREFUL:
                    await commit(consumer, record)


async def connects_once() -> None:
    """Mistake: if Kafka is down at the start, the service logs that, and runs without its consumer."""
    while True:
        consumer = member()
        try:
            await consumer.start()
            break
        except KafkaConnectionError as error:
            print(repr(error))
            await consumer.stop()
        if not CAREFUL:
            await asyncio.Event().wait()  # stands for the rest of the service
        await asyncio.sleep(1)
    async for record in consumer:
        with open(os.environ["MINIKAFKA_RUN_DIR"] + "/rows", "ab") as rows:
            rows.write(b"order %s is billed\n" % record.value)
        await commit(consumer, record)


asyncio.run(globals()[sys.argv[1]]())
