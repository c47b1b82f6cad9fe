"""confluent-kafka as a member of a share group: see ../README.md."""

import json
import signal
import sys
import time

from confluent_kafka import AcknowledgeType, ShareConsumer

bootstrap, topic, group, work_ms = sys.argv[1:]
settings = {
    "bootstrap.servers": bootstrap,
    "group.id": group,
    "share.acknowledgement.mode": "explicit",
    "max.poll.records": 10,
}


def answer_to(message):
    if message.value().startswith(b"reject"):
        return AcknowledgeType.REJECT
    if message.value().startswith(b"release") and message.delivery_count() == 1:
        return AcknowledgeType.RELEASE
    return AcknowledgeType.ACCEPT


def work(consumer):
    messages = consumer.poll(0.2)
    if len(messages) == 0:
        return
    for message in messages:
        if message.error():
            sys.exit(str(message.error()))
        time.sleep(int(work_ms) / 1000)
        consumer.acknowledge(message, answer_to(message))
    is_confirmed = all(error is None for error in consumer.commit_sync().values())
    for message in messages:
        shown = {"value": message.value().decode(), "attempt": message.delivery_count()}
        print(json.dumps(shown | {"isConfirmed": is_confirmed}), flush=True)


is_stopped = []
signal.signal(signal.SIGTERM, lambda *_: is_stopped.append(True))
with ShareConsumer(settings) as member:
    member.subscribe([topic])
    while not is_stopped:
        work(member)
