"""An agent that waits for each send. Its arguments are those of faust."""

import os
from collections.abc import AsyncIterator

import faust

brokers = [f"kafka://{address}" for address in os.environ["KAFKA_BOOTSTRAP_SERVERS"].split(",")]
app = faust.App("billing", broker=brokers, value_serializer="raw", datadir=os.environ["MINIKAFKA_RUN_DIR"], web_enabled=False)
bills = app.topic("bills")


@app.agent(app.topic("orders"))
async def bill(orders: AsyncIterator[bytes]) -> None:
    async for order in orders:
        await (await bills.send(value=b"bill for " + order))


app.main()
