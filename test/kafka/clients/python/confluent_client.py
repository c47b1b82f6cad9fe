"""confluent-kafka, with every command of ../README.md."""

import json
import os
import signal
import sys
import threading

from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

from lines import show

command, bootstrap, topic, *arguments = sys.argv[1:]
connection = {"bootstrap.servers": bootstrap}


def create(partitions):
    admin = AdminClient(connection)
    for created in admin.create_topics([NewTopic(topic, int(partitions))]).values():
        created.result()


def produce(codec):
    # murmur2 places keys as Kafka's Java client does; the default does not.
    producer = Producer(
        connection
        | {"enable.idempotence": True, "compression.type": codec, "partitioner": "murmur2_random"}
    )

    def acknowledge(line):
        def report(error, _):
            if error is not None:
                print(error, file=sys.stderr, flush=True)
                os._exit(1)
            print(line, end="", flush=True)

        return report

    # Reports are delivered by poll() alone, and the next line may be long in coming.
    threading.Thread(target=poll_forever, args=[producer], daemon=True).start()
    for line in sys.stdin:
        record = json.loads(line)
        producer.produce(
            topic,
            key=record["key"],
            value=record["value"],
            headers=record["headers"],
            timestamp=record["timestamp"],
            on_delivery=acknowledge(line),
        )
    producer.flush()


def poll_forever(producer):
    while True:
        producer.poll(0.1)


def transact(transactional_id, group):
    # With the default strategy, sending offsets hangs once all connections were lost at a time.
    producer = Producer(
        connection | {"transactional.id": transactional_id, "metadata.recovery.strategy": "none"}
    )
    producer.init_transactions()
    outsider = consumer_of(group).consumer_group_metadata()
    for line in sys.stdin:
        match line.split():
            case ["begin"]:
                producer.begin_transaction()
            case ["send", value]:
                producer.produce(topic, value)
                producer.flush()
            case ["offset", offset]:
                offsets = [TopicPartition(topic, 0, int(offset))]
                producer.send_offsets_to_transaction(offsets, outsider)
            case ["commit"]:
                producer.commit_transaction()
            case ["abort"]:
                producer.abort_transaction()
        print(line.split()[0], flush=True)


def consumer_of(group, **settings):
    return Consumer(connection | {"group.id": group, "auto.offset.reset": "earliest"} | settings)


def consume(group, session_timeout_ms):
    consumer = consumer_of(group, **{"session.timeout.ms": int(session_timeout_ms)})
    consumer.subscribe([topic])
    show_until_stopped(consumer)


def join(group, protocol):
    consumer = consumer_of(group, **{"group.protocol": protocol})
    consumer.subscribe([topic])
    show_until_stopped(consumer)


def assign(group, protocol):
    consumer = consumer_of(group, **{"group.protocol": protocol})
    partitions = consumer.list_topics(topic).topics[topic].partitions
    consumer.assign([TopicPartition(topic, partition) for partition in partitions])
    show_until_stopped(consumer)


def read(since_ms):
    consumer = consumer_of("reader")
    partitions = consumer.list_topics(topic).topics[topic].partitions
    times = [TopicPartition(topic, partition, int(since_ms)) for partition in partitions]
    consumer.assign(consumer.offsets_for_times(times))
    show_until_stopped(consumer)


def nearby(rack):
    connection["client.rack"] = rack
    read(0)


def show_until_stopped(consumer):
    is_stopped = []
    signal.signal(signal.SIGTERM, lambda *_: is_stopped.append(True))
    while not is_stopped:
        message = consumer.poll(0.1)
        if message is None:
            continue
        if message.error():
            sys.exit(str(message.error()))
        show(
            message.partition(),
            message.offset(),
            message.timestamp()[1],
            message.key(),
            message.value(),
            message.headers(),
        )
    consumer.close()


globals()[command](*arguments)
