"""A dataflow from one topic to another, with all defaults."""

import os

import bytewax.operators as op
from bytewax.connectors.kafka import KafkaSink, KafkaSinkMessage, KafkaSource
from bytewax.dataflow import Dataflow

brokers = os.environ["KAFKA_BOOTSTRAP_SERVERS"].split(",")
flow = Dataflow("billing")
orders = op.input("orders", flow, KafkaSource(brokers, ["orders"]))
bills = op.map("bill", orders, lambda order: KafkaSinkMessage(order.key, b"bill for " + order.value))
op.output("bills", bills, KafkaSink(brokers, "bills"))
