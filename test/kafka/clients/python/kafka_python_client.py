"""kafka-python as ../README.md asks: create, produce, transact, read and consume."""

import json
import signal
import sys

from kafka import KafkaAdminClient, KafkaConsumer, KafkaProducer, OffsetAndMetadata, TopicPartition

from lines import data, show

command, bootstrap, topic, *arguments = sys.argv[1:]


def create(partitions):
    admin = KafkaAdminClient(bootstrap_servers=bootstrap)
    admin.create_topics({topic: {"num_partitions": int(partitions)}})
    admin.close()


def produce(codec):
    compression = None if codec == "none" else codec
    producer = KafkaProducer(bootstrap_servers=bootstrap, compression_type=compression)
    for line in sys.stdin:
        record = json.loads(line)
        future = producer.send(
            topic,
            key=data(record["key"]),
            value=data(record["value"]),
            headers=[(name, data(value)) for name, value in record["headers"].items()],
            timestamp_ms=record["timestamp"],
        )
        future.add_callback(lambda _, line=line: print(line, end="", flush=True))
    producer.close()


def transact(transactional_id, group):
    producer = KafkaProducer(bootstrap_servers=bootstrap, transactional_id=transactional_id)
    producer.init_transactions()
    for line in sys.stdin:
        match line.split():
            case ["begin"]:
                producer.begin_transaction()
            case ["send", value]:
                producer.send(topic, data(value)).get()
            case ["offset", offset]:
                offsets = {TopicPartition(topic, 0): OffsetAndMetadata(int(offset), "", -1)}
                producer.send_offsets_to_transaction(offsets, group)
            case ["commit"]:
                producer.commit_transaction()
            case ["abort"]:
                producer.abort_transaction()
        print(line.split()[0], flush=True)
    producer.close()


def consume(group, session_timeout_ms):
    consumer = KafkaConsumer(
        topic,
        bootstrap_servers=bootstrap,
        group_id=group,
        auto_offset_reset="earliest",
        session_timeout_ms=int(session_timeout_ms),
    )
    # Metadata that arrives after the first join causes a second one, which the client can lose.
    consumer.partitions_for_topic(topic)
    show_until_stopped(consumer)


def read(since_ms):
    consumer = KafkaConsumer(bootstrap_servers=bootstrap, isolation_level="read_committed")
    partitions = [TopicPartition(topic, each) for each in consumer.partitions_for_topic(topic)]
    found = consumer.offsets_for_times({partition: int(since_ms) for partition in partitions})
    consumer.assign(partitions)
    for partition, place in found.items():
        if place is None:
            consumer.seek_to_end(partition)
        else:
            consumer.seek(partition, place.offset)
    show_until_stopped(consumer)


def show_until_stopped(consumer):
    is_stopped = []
    signal.signal(signal.SIGTERM, lambda *_: is_stopped.append(True))
    while not is_stopped:
        for messages in consumer.poll(timeout_ms=100).values():
            for each in messages:
                show(
                    each.partition, each.offset, each.timestamp, each.key, each.value, each.headers
                )
    consumer.close()


globals()[command](*arguments)
