"""Writes orders with confluent-kafka: write_orders.py BROKER REGISTRY FORMAT TOPIC ORDERS."""
import json
import os
import sys
import tempfile

from confluent_kafka import Producer
from confluent_kafka.schema_registry import SchemaRegistryClient
from confluent_kafka.serialization import MessageField, SerializationContext

broker, url, kind, topic, orders_json = sys.argv[1:]
registry = SchemaRegistryClient({"url": url})
orders = json.loads(orders_json)
for order in orders:
    order["total"]["cents"] = int(order["total"]["cents"])

if kind == "PROTOBUF":
    from confluent_kafka.schema_registry.protobuf import ProtobufSerializer
    from grpc_tools import protoc

    with tempfile.TemporaryDirectory() as folder:
        here = os.path.dirname(__file__)
        protoc.main(["protoc", f"-I{here}", f"--python_out={folder}", "money.proto", "order.proto"])
        sys.path.append(folder)
        from order_pb2 import Refund
    # The second message of its file, so that its indexes are more than a zero.
    serialize = ProtobufSerializer(Refund, registry)
    orders = [Refund(**order) for order in orders]
else:
    from confluent_kafka.schema_registry.avro import AvroSerializer
    from confluent_kafka.schema_registry.json_schema import JSONSerializer

    schema = registry.get_latest_version(f"{topic}-value").schema
    latest = {"auto.register.schemas": False, "use.latest.version": True}
    if kind == "AVRO":
        serialize = AvroSerializer(registry, schema, conf=latest)
    else:
        serialize = JSONSerializer(schema, registry, conf=latest)

producer = Producer({"bootstrap.servers": broker})
for order in orders:
    producer.produce(topic, serialize(order, SerializationContext(topic, MessageField.VALUE)))
sys.exit(producer.flush(30))
