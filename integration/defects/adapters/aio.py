"""An adapter for minikafka test-producer. aiokafka sends each call in a transaction, whose commit is the result."""

import asyncio
import os
import sys

from aiokafka import AIOKafkaProducer
from aiokafka.errors import KafkaError


async def main() -> None:
    brokers = os.environ["KAFKA_BOOTSTRAP_SERVERS"]
    async with AIOKafkaProducer(bootstrap_servers=brokers, transactional_id="shop") as producer:
        print("started", flush=True)
        while line := await asyncio.to_thread(sys.stdin.readline):
            records = [record.split(":") for record in line.split()]
            outcome = "delivered"
            try:
                async with producer.transaction():
                    for key, value in records:
                        await producer.send("orders", value.encode(), key.encode())
            except KafkaError as e:
                outcome = f"failed: {e!r}"
            for _, value in records:
                print(value, outcome, flush=True)


asyncio.run(main())
