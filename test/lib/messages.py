# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""Any request and its answer as dictionaries with Kafka's field names, by the descriptions in schema/rpc.

    answer = ask(connection, "FindCoordinator", 6, KeyType=0, CoordinatorKeys=["g"])
    answer["Coordinators"][0]["NodeId"]

What is left out has its default. An id is 16 bytes. Tagged fields are neither written nor read.
"""

import functools
import struct
from pathlib import Path

SCHEMAS = Path(__file__).resolve().parents[2] / "schema" / "rpc"
NUMBERS = {"bool": "?", "int8": "b", "int16": "h", "uint16": "H", "int32": "i", "int64": "q", "float64": "d"}
EMPTY = {"string": "", "bytes": b"", "records": b"", "uuid": bytes(16), **dict.fromkeys(NUMBERS, 0)}


def _option(words, name, otherwise="none"):
    return words[words.index(name) + 1] if name in words else otherwise


def _within(version, versions):
    if versions.endswith("+"):
        return version >= int(versions[:-1])
    first, _, last = versions.partition("-")
    return versions != "none" and int(first) <= version <= int(last or first)


def _default(kind, text):
    if text in ("null", "true", "false"):
        return {"true": True, "false": False}.get(text)
    if text is not None and kind in NUMBERS:
        return int(text, 0)
    return [] if kind.startswith("[]") else EMPTY.get(kind, {})


@functools.cache
class _Message:
    def __init__(self, name, version):
        self.name, self.structs, owners = name, {}, {0: name}
        for line in (SCHEMAS / f"{name}.msg").read_text().splitlines():
            words, depth = line.split(), (len(line) - len(line.lstrip())) // 2
            if not words or words[0] in ("#", "listeners"):
                continue
            if words[0] in ("request", "response"):
                self.key, self.flexible = int(_option(words, "key")), _within(version, _option(words, "flexible"))
                continue
            owners[depth + 1] = words[1].removeprefix("[]")
            if words[0] != "struct" and _within(version, words[2]) and "tag" not in words:
                nullable = _within(version, _option(words, "nullable"))
                default = _default(words[1], _option(words, "default", None))
                self.structs.setdefault(owners[depth], []).append((words[0], words[1], nullable, default))

    def length(self, kind, value):
        size = -1 if value is None else len(value)
        if not self.flexible:
            return struct.pack(">h" if kind == "string" else ">i", size)
        size, out = size + 1, b""
        while size > 0x7F:
            size, out = size >> 7, out + bytes([size & 0x7F | 0x80])
        return out + bytes([size])

    def encode(self, kind, value, nullable=False):
        if kind in NUMBERS:
            return struct.pack(">" + NUMBERS[kind], value)
        if kind == "uuid":
            return value
        if kind.startswith("[]"):
            return self.length(kind, value) + b"".join(self.encode(kind[2:], item) for item in value or ())
        if kind in EMPTY:
            data = value.encode() if isinstance(value, str) else value
            return self.length(kind, data) + (data or b"")
        if value is None:
            return b"\xff"
        fields = self.structs.get(kind, ())
        body = b"".join(self.encode(of, value.get(name, default), null) for name, of, null, default in fields)
        return b"\1" * nullable + body + b"\0" * self.flexible

    def decode(self, kind, reader, nullable=False):
        if kind in NUMBERS:
            return reader.number(NUMBERS[kind])
        if kind == "uuid":
            return reader.raw(16)
        if kind in EMPTY or kind.startswith("[]"):
            size = reader.unsigned_varint() - 1 if self.flexible else reader.number("h" if kind == "string" else "i")
            if size < 0:
                return None
            if kind in EMPTY:
                return reader.raw(size).decode() if kind == "string" else reader.raw(size)
            return [self.decode(kind[2:], reader) for _ in range(size)]
        if nullable and reader.int8() < 0:
            return None
        value = {name: self.decode(of, reader, null) for name, of, null, _ in self.structs.get(kind, ())}
        self.skip_tags(reader)
        return value

    def skip_tags(self, reader):
        for _ in range(reader.unsigned_varint() if self.flexible else 0):
            reader.unsigned_varint()
            reader.raw(reader.unsigned_varint())


def key_of(api):
    return _Message(f"{api}Request", 0).key


def encode(api, version, **fields):
    """What follows the client id of a request."""
    request = _Message(f"{api}Request", version)
    return b"\0" * request.flexible + request.encode(request.name, fields)


def decode(api, version, reader):
    """What follows the correlation id of a response."""
    response = _Message(f"{api}Response", version)
    if api != "ApiVersions":
        response.skip_tags(reader)
    return response.decode(response.name, reader)


def send(connection, api, version, **fields):
    connection.send(key_of(api), version, encode(api, version, **fields))


def receive(connection, api, version, correlation=None):
    """The answer to what was sent last, or to the request with that correlation id."""
    return decode(api, version, connection.receive(correlation))


def ask(connection, api, version, **fields):
    send(connection, api, version, **fields)
    return receive(connection, api, version)


def topic_id(connection, name):
    answer = ask(connection, "Metadata", 12, Topics=[{"Name": name}], AllowAutoTopicCreation=False)
    return answer["Topics"][0]["TopicId"]
