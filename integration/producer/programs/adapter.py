"""The adapter of the shop for minikafka test-producer."""

import os
import sys

from shop import Shop

shop = Shop(os.environ["KAFKA_BOOTSTRAP_SERVERS"])
print("started", flush=True)
for line in sys.stdin:
    for record in line.split():
        key, order_id = record.split(":")
        try:
            shop.place(key, order_id)
            print(order_id, "delivered", flush=True)
        except Exception as error:
            print(order_id, "failed:", error, flush=True)
shop.close()
