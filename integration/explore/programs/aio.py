"""Programs on aiokafka. The argument names one."""

import asyncio
import os
import sys
from typing import Any

from aiokafka import AIOKafkaProducer
from aiokafka.errors import KafkaError


async def sell(**config: Any) -> int:
    code = 0
    async with AIOKafkaProducer(bootstrap_servers=os.environ["KAFKA_BOOTSTRAP_SERVERS"], **config) as producer:
        for i in range(6):
            try:
                await producer.send_and_wait("orders", b"order-%d" % i, partition=i % 2)
            except KafkaError as error:
                print(repr(error))
                code = 1
    return code


CONFIGS: dict[str, dict[str, Any]] = {
    "defaults": {},
    "idempotent": {"enable_idempotence": True},
    "short_timeout": {"enable_idempotence": True, "request_timeout_ms": 2000},
}
sys.exit(asyncio.run(sell(**CONFIGS[sys.argv[1]])))
