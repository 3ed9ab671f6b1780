"""An endpoint that waits for each send. With the argument "idempotent", its producer is."""

import os
import sys
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager

import uvicorn
from aiokafka import AIOKafkaProducer
from fastapi import FastAPI


@asynccontextmanager
async def lifespan(app: FastAPI) -> AsyncIterator[None]:
    servers = os.environ["KAFKA_BOOTSTRAP_SERVERS"]
    async with AIOKafkaProducer(bootstrap_servers=servers, enable_idempotence="idempotent" in sys.argv) as producer:
        app.state.producer = producer
        yield


app = FastAPI(lifespan=lifespan)


@app.post("/orders/{number}")
async def order(number: int) -> None:
    await app.state.producer.send_and_wait("orders", b"order-%d" % number)


uvicorn.run(app, port=int(os.environ["MINIKAFKA_PORT"]))
