"""Sends numbered records with librdkafka, and prints the number of each one that is delivered.

The arguments are the topic, the size of a value, and configs. Each line of input is a range of numbers.
"""

import sys

from confluent_kafka import KafkaError, Message, Producer


def report(error: KafkaError | None, message: Message) -> None:
    if error is not None:
        sys.exit(str(error))
    sys.stdout.buffer.write((message.value() or b"").rstrip() + b"\n")


def main() -> None:
    topic, size, *configs = sys.argv[1:]
    producer = Producer(dict(config.split("=") for config in configs))
    width = int(size)
    for line in sys.stdin:
        first, end = map(int, line.split())
        for n in range(first, end):
            producer.produce(topic, b"%-*d" % (width, n), on_delivery=report)
            if n % 500 == 0:
                producer.poll(0)
        producer.flush()
        sys.stdout.flush()


main()
