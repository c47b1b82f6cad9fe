"""Produces and consumes with generated gRPC stubs, as docs/guides/grpc.md explains."""

import itertools
import sys
import time

import grpc
from stratalog.v1.error_pb2 import Error
from stratalog.v1.fetch_pb2 import FetchRequest
from stratalog.v1.fetch_pb2_grpc import FetchServiceStub
from stratalog.v1.groups_pb2 import (
    CommitOffsetsRequest,
    FetchOffsetsRequest,
    FindCoordinatorRequest,
    PartitionOffset,
)
from stratalog.v1.groups_pb2_grpc import GroupServiceStub
from stratalog.v1.metadata_pb2 import GetMetadataRequest
from stratalog.v1.metadata_pb2_grpc import MetadataServiceStub
from stratalog.v1.produce_pb2 import ProduceRequest
from stratalog.v1.produce_pb2_grpc import ProduceServiceStub
from stratalog.v1.record_pb2 import Record

USAGE = """usage: client.py HOST:PORT,... produce TOPIC    (reads KEY=VALUE lines)
       client.py HOST:PORT,... consume TOPIC GROUP"""

CALL_SECONDS = 10
RETRY_SECONDS = 60
RETRIABLE = {
    grpc.StatusCode.UNAVAILABLE,
    grpc.StatusCode.RESOURCE_EXHAUSTED,
    grpc.StatusCode.DEADLINE_EXCEEDED,
    grpc.StatusCode.ABORTED,
    grpc.StatusCode.NOT_FOUND,  # A broker may not have heard of a new topic yet.
}


class NotReady(Exception):
    """The metadata does not name a broker to call."""


def partition_of(key: bytes, partition_count: int) -> int:
    multiplier, mask = 0x5BD1E995, 0xFFFFFFFF
    words_end = len(key) & ~3
    h = 0x9747B28C ^ len(key)
    for at in range(0, words_end, 4):
        word = int.from_bytes(key[at : at + 4], "little") * multiplier & mask
        h = ((h * multiplier) ^ ((word ^ (word >> 24)) * multiplier)) & mask
    if words_end < len(key):
        h = (h ^ int.from_bytes(key[words_end:], "little")) * multiplier & mask
    h = (h ^ (h >> 13)) * multiplier & mask
    return ((h ^ (h >> 15)) & 0x7FFFFFFF) % partition_count


def error_of(failure: grpc.RpcError) -> Error:
    """Returns the broker's error, whose code is empty if no broker answered."""
    trailers = dict(failure.trailing_metadata() or ())
    return Error.FromString(trailers.get("stratalog-error-bin", b""))


class Client:
    """A client for one topic. It is not thread-safe."""

    def __init__(self, seeds: list[str], topic: str):
        self.topic = topic
        self.seeds = itertools.cycle(seeds)
        self.channels: dict[str, grpc.Channel] = {}
        self.leaders: dict[int, grpc.Channel] = {}
        self.coordinators: dict[str, grpc.Channel] = {}
        self.partition_count = len(self.retry(self.metadata).topics[0].partitions)

    def channel(self, address: str) -> grpc.Channel:
        if address not in self.channels:
            # By default, gRPC waits up to two minutes before it tries a broker again.
            options = [("grpc.max_reconnect_backoff_ms", 2000)]
            self.channels[address] = grpc.insecure_channel(address, options)
        return self.channels[address]

    def channel_to(self, broker) -> grpc.Channel:
        host = f"[{broker.host}]" if ":" in broker.host else broker.host
        return self.channel(f"{host}:{broker.port}")

    def metadata(self):
        stub = MetadataServiceStub(self.channel(next(self.seeds)))
        metadata = stub.GetMetadata(GetMetadataRequest(topics=[self.topic]), CALL_SECONDS)
        if metadata.topics[0].HasField("error"):
            raise NotReady(metadata.topics[0].error.message)
        return metadata

    def leader(self, partition: int) -> grpc.Channel:
        if partition not in self.leaders:
            metadata = self.metadata()
            brokers = {broker.broker_id: broker for broker in metadata.brokers}
            for each in metadata.topics[0].partitions:
                if each.leader_id in brokers:
                    self.leaders[each.partition] = self.channel_to(brokers[each.leader_id])
        if partition not in self.leaders:
            raise NotReady(f"partition {partition} has no leader")
        return self.leaders[partition]

    def produce(self, key: bytes, value: bytes) -> tuple[int, int]:
        partition = partition_of(key, self.partition_count)
        records = [Record(key=key, value=value)]
        request = ProduceRequest(topic=self.topic, partition=partition, records=records)
        response = self.retry(
            lambda: ProduceServiceStub(self.leader(partition)).Produce(request, CALL_SECONDS)
        )
        return partition, response.base_offset

    def fetch(self, partition: int, offset: int) -> tuple[list[Record], int]:
        request = FetchRequest(
            topic=self.topic, partition=partition, offset=offset, max_wait_ms=100
        )
        try:
            response = self.retry(
                lambda: FetchServiceStub(self.leader(partition)).Fetch(request, CALL_SECONDS)
            )
            return list(response.records), response.next_offset
        except grpc.RpcError as failure:
            error = error_of(failure)
            start = next((int(d.number) for d in error.details if d.key == "logStartOffset"), 0)
            if error.code != "OFFSET_OUT_OF_RANGE" or offset >= start:
                raise
            print(f"skipping deleted records: {error.message}", file=sys.stderr)
            return [], start

    def coordinator(self, group: str) -> GroupServiceStub:
        if group not in self.coordinators:
            stub = GroupServiceStub(self.channel(next(self.seeds)))
            broker = stub.FindCoordinator(FindCoordinatorRequest(group_id=group), CALL_SECONDS)
            self.coordinators[group] = self.channel_to(broker)
        return GroupServiceStub(self.coordinators[group])

    def committed(self, group: str) -> dict[int, int]:
        request = FetchOffsetsRequest(group_id=group)
        response = self.retry(lambda: self.coordinator(group).FetchOffsets(request, CALL_SECONDS))
        return {o.partition: max(o.offset, 0) for o in response.offsets if o.topic == self.topic}

    def commit(self, group: str, partition: int, offset: int) -> None:
        offsets = [PartitionOffset(topic=self.topic, partition=partition, offset=offset)]
        request = CommitOffsetsRequest(group_id=group, offsets=offsets)
        self.retry(lambda: self.coordinator(group).CommitOffsets(request, CALL_SECONDS))

    def retry(self, call):
        deadline, pause = time.monotonic() + RETRY_SECONDS, 0.05
        while True:
            try:
                return call()
            except (grpc.RpcError, NotReady) as failure:
                is_rpc = isinstance(failure, grpc.RpcError)
                if (is_rpc and failure.code() not in RETRIABLE) or time.monotonic() > deadline:
                    raise
                print(f"retrying: {failure.details() if is_rpc else failure}", file=sys.stderr)
            self.leaders.clear()
            self.coordinators.clear()
            time.sleep(pause)
            pause = min(2 * pause, 1)


def produce(client: Client) -> None:
    for line in sys.stdin.buffer:
        key, _, value = line.rstrip(b"\r\n").partition(b"=")
        partition, offset = client.produce(key, value)
        show(partition, offset, key, value)


def consume(client: Client, group: str) -> None:
    offsets = client.committed(group)
    for partition in itertools.cycle(range(client.partition_count)):
        offset = offsets.get(partition, 0)
        records, next_offset = client.fetch(partition, offset)
        for record in records:
            show(partition, record.offset, record.key, record.value)
        if next_offset != offset:
            client.commit(group, partition, next_offset)
            offsets[partition] = next_offset


def show(partition: int, offset: int, key: bytes, value: bytes) -> None:
    sys.stdout.buffer.write(b"%d/%d %s=%s\n" % (partition, offset, key, value))
    sys.stdout.buffer.flush()


if __name__ == "__main__":
    try:
        match sys.argv[1:]:
            case [seeds, "produce", topic]:
                produce(Client(seeds.split(","), topic))
            case [seeds, "consume", topic, group]:
                consume(Client(seeds.split(","), topic), group)
            case _:
                sys.exit(USAGE)
    except KeyboardInterrupt:
        sys.exit(130)
