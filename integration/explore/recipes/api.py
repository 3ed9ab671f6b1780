"""Sends a record for each POST. The argument is its port."""

import os
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer

from confluent_kafka import Producer

producer = Producer({"bootstrap.servers": os.environ["KAFKA_BOOTSTRAP_SERVERS"], "enable.idempotence": True})


class Orders(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        producer.produce("orders", self.path)
        producer.flush()
        self.send_response(204)
        self.end_headers()


HTTPServer(("127.0.0.1", int(sys.argv[1])), Orders).serve_forever()
