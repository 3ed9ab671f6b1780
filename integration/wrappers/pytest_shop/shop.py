"""A billing service: it reads orders, notes them in its database, and sends bills."""

import sqlite3

from confluent_kafka import Consumer, Producer


def bill_next_order(orders: Consumer, bills: Producer, database: sqlite3.Connection) -> None:
    order = orders.poll(60)
    assert order, "no order has come"
    database.execute("insert into billed values (?)", [order.value()])
    bills.produce("bills", order.value())
    bills.flush()
    orders.commit(message=order, asynchronous=False)
