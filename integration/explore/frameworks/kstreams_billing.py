"""A stream that waits for each send, with all defaults."""

import asyncio
import os

from kstreams import ConsumerRecord, create_engine
from kstreams.backends.kafka import Kafka

engine = create_engine(title="billing", backend=Kafka(bootstrap_servers=os.environ["KAFKA_BOOTSTRAP_SERVERS"].split(",")))


@engine.stream("orders", group_id="billing")
async def bill(order: ConsumerRecord) -> None:
    await engine.send("bills", value=b"bill for " + order.value)


async def main() -> None:
    await engine.start()
    await asyncio.Event().wait()


asyncio.run(main())
