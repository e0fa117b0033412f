# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Records that the Avro, Protobuf and JSON Schema serializers of confluent-kafka wrote, with a registry in memory.

    records, schemas = serialized()

As a program, in the environment that has those packages, it prints both as JSON.
"""

import base64
import datetime
import decimal
import functools
import json
import subprocess
import sys
from pathlib import Path
from typing import Any

PACKAGES = ["confluent-kafka[avro,json,protobuf]==2.17.0", "fastavro==1.17.0", "protobuf==7.37.1"]

MONEY = {
    "type": "record",
    "name": "shop.Money",
    "fields": [
        {"name": "amount", "type": {"type": "bytes", "logicalType": "decimal", "precision": 9, "scale": 2}},
        {"name": "currency", "type": {"type": "enum", "name": "Currency", "symbols": ["EUR", "USD"]}},
    ],
}
ORDER = {
    "type": "record",
    "name": "Order",
    "namespace": "shop",
    "doc": "Longer than the preview of a record. " * 40,
    "fields": [
        {"name": "id", "type": "long"},
        {"name": "item", "type": "string"},
        {"name": "price", "type": "shop.Money"},
        {"name": "paid", "type": "boolean"},
        {"name": "at", "type": {"type": "long", "logicalType": "timestamp-micros"}},
        {"name": "due", "type": {"type": "int", "logicalType": "date"}},
        {"name": "weights", "type": {"type": "array", "items": "float"}},
        {"name": "tags", "type": {"type": "map", "values": ["null", "double"]}},
        {"name": "code", "type": {"type": "fixed", "name": "Code", "size": 2}},
        {"name": "next", "type": ["null", "Order"]},
    ],
}


def environment() -> Path:
    from lib import clients

    def install(folder: Path) -> None:
        clients._run_or_skip("python3-venv", [sys.executable, "-m", "venv", "--clear", folder / "venv"])
        clients._run_or_skip("serializers from PyPI", [folder / "venv/bin/pip", "install", "-q", *PACKAGES])

    return Path(clients._once("serializers", " ".join([sys.version, *PACKAGES]), install)) / "venv"


@functools.cache
def serialized() -> tuple[dict[str, bytes], list[dict[str, Any]]]:
    """Returns the bytes by name, and the values that a registry would write to _schemas."""
    # Isolated, because this folder's modules would hide those of the packages.
    printed = json.loads(subprocess.check_output([environment() / "bin/python", "-I", __file__], timeout=120))
    return {name: base64.b64decode(text) for name, text in printed["records"].items()}, printed["schemas"]


def _order(item: str, following: Any = None) -> dict[str, Any]:
    return {
        "id": -(2**63),
        "item": item,
        "price": {"amount": decimal.Decimal("-0.05"), "currency": "USD"},
        "paid": True,
        "at": datetime.datetime(2023, 11, 15, 12, 0, 0, 123456, datetime.UTC),
        "due": datetime.date(1969, 12, 31),
        "weights": [0.1, 2.5],
        "tags": {"a": None, "b": 1e100},
        "code": b"\xca\xfe",
        "next": following,
    }


def _protobuf_class() -> Any:
    """Returns the second message of its file, so that the serializer writes message indexes."""
    from google.protobuf import descriptor_pb2, descriptor_pool, message_factory, text_format

    text = """name: "shop.proto" syntax: "proto3"
        message_type { name: "Customer" field { name: "name" number: 1 type: TYPE_STRING } }
        message_type { name: "Visit"
            field { name: "id" number: 1 type: TYPE_INT64 }
            field { name: "pages" number: 2 type: TYPE_STRING label: LABEL_REPEATED }
            field { name: "customer" number: 3 type: TYPE_MESSAGE type_name: ".Customer" }
            field { name: "seconds" number: 4 type: TYPE_DOUBLE }
            field { name: "share" number: 5 type: TYPE_FLOAT }
            field { name: "token" number: 16 type: TYPE_BYTES } }"""
    pool = descriptor_pool.DescriptorPool()
    pool.AddSerializedFile(text_format.Parse(text, descriptor_pb2.FileDescriptorProto()).SerializeToString())
    return message_factory.GetMessageClass(pool.FindMessageTypeByName("Visit"))


def _main() -> None:
    from confluent_kafka.schema_registry import Schema, SchemaReference, SchemaRegistryClient
    from confluent_kafka.schema_registry.avro import AvroSerializer
    from confluent_kafka.schema_registry.json_schema import JSONSerializer
    from confluent_kafka.schema_registry.protobuf import ProtobufSerializer
    from confluent_kafka.serialization import DoubleSerializer, IntegerSerializer, MessageField, SerializationContext

    def value_of(topic: str) -> Any:
        return SerializationContext(topic, MessageField.VALUE)

    registry = SchemaRegistryClient.new_client({"url": "mock://"})
    registry.register_schema("money", Schema(json.dumps(MONEY), "AVRO"))
    avro = AvroSerializer(registry, Schema(json.dumps(ORDER), "AVRO", [SchemaReference("shop.Money", "money", 1)]))
    visit_class = _protobuf_class()
    fields = {"id": -7, "pages": ["/", "/cart"], "customer": {"name": "Zoë"}, "seconds": 1.5, "share": 0.1}
    visit = visit_class(**fields, token=b"\xff\0")
    records = {
        "avro": avro(_order("lamp", _order("bulb")), value_of("orders")),
        "long avro": avro(_order("é" * 3000 + "end"), value_of("orders")),
        "avro key": AvroSerializer(registry, '"string"')("k1", SerializationContext("orders", MessageField.KEY)),
        "protobuf": ProtobufSerializer(visit_class, registry)(visit, value_of("visits")),
        "bare protobuf": visit.SerializeToString(),
        "json": JSONSerializer('{"title":"Status"}', registry)({"id": 7, "status": "failed"}, value_of("states")),
        "int": IntegerSerializer()(-2),
        "double": DoubleSerializer()(2.75),
    }
    schemas = []
    for subject in registry.get_subjects():
        found = registry.get_latest_version(subject)
        entry = {"subject": subject, "version": found.version, "id": found.schema_id}
        if found.schema.schema_type != "AVRO":
            entry["schemaType"] = found.schema.schema_type
        if found.schema.references:
            entry["references"] = [reference.to_dict() for reference in found.schema.references]
        schemas.append({**entry, "schema": found.schema.schema_str, "deleted": False})
    encoded = {name: base64.b64encode(data).decode() for name, data in records.items()}
    print(json.dumps({"records": encoded, "schemas": schemas}))


if __name__ == "__main__":
    _main()
