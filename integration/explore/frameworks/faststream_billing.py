"""A subscriber that publishes what it returns, with all defaults."""

import asyncio
import os

from faststream import FastStream
from faststream.kafka import KafkaBroker

broker = KafkaBroker(os.environ["KAFKA_BOOTSTRAP_SERVERS"].split(","))


@broker.subscriber("orders", group_id="billing")
@broker.publisher("bills")
async def bill(order: str) -> str:
    return f"bill for {order}"


asyncio.run(FastStream(broker).run())
