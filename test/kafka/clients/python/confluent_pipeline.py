"""confluent-kafka as a pipeline: see ../README.md."""

import sys

from confluent_kafka import Consumer, Producer, TopicPartition

bootstrap, source, output, group, transactional_id = sys.argv[1:]
connection = {"bootstrap.servers": bootstrap}
RECORDS_MAX = 500

# With the default strategy, sending offsets can hang after all connections were lost at once.
producer = Producer(
    connection | {"transactional.id": transactional_id, "metadata.recovery.strategy": "none"}
)
producer.init_transactions()
consumer = Consumer(
    connection
    | {
        "group.id": group,
        "enable.auto.commit": False,
        "auto.offset.reset": "earliest",
        "session.timeout.ms": 6000,
        "heartbeat.interval.ms": 1000,
    }
)
messages = []


def forget(*_):
    """After a rebalance the records that wait here are read again, perhaps by another member."""
    messages.clear()


consumer.subscribe([source], on_revoke=forget)
while True:
    while len(messages) < RECORDS_MAX and (message := consumer.poll(0 if messages else 1)):
        if not message.error():
            messages.append(message)
    if not messages:
        continue
    producer.begin_transaction()
    for message in messages:
        producer.produce(output, message.value() + b"|copied", partition=message.partition())
    ends = {message.partition(): message.offset() + 1 for message in messages}
    offsets = [TopicPartition(source, partition, end) for partition, end in ends.items()]
    producer.send_offsets_to_transaction(offsets, consumer.consumer_group_metadata())
    producer.commit_transaction()
    messages.clear()
