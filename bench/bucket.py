# SPDX-License-Identifier: Apache-2.0
# Castellan authors
"""An S3 server on loopback for benchmarks. It has one bucket in memory, and runs in a process of its own.

It checks no signature, and checksums only of small objects. That is enough for the broker's probe to choose CRC-32C.
"""

import base64
import multiprocessing
import time
import uuid
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qsl, urlsplit

import figures  # noqa: F401 (sets the module path)
from lib import wire

SMALL_OBJECT = 1024
FORK = multiprocessing.get_context("fork")


class Bucket:
    def __init__(self) -> None:
        self.delay = FORK.Value("d", 0.0)  # the seconds before each response
        self.is_down = FORK.Value("b", False)
        self.manifests = FORK.Value("q", 0)  # so many have been uploaded
        self.objects: dict[str, bytes] = {}
        self.uploads: dict[str, dict[int, bytes]] = {}
        with Server(self) as server:
            self.url = f"http://127.0.0.1:{server.server_address[1]}"
            self.process = FORK.Process(target=server.serve_forever, daemon=True)
            self.process.start()

    def close(self) -> None:
        self.process.kill()
        self.process.join()


class Server(ThreadingHTTPServer):
    request_queue_size = 256

    def __init__(self, bucket: Bucket) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.bucket = bucket

    def handle_error(self, *_: object) -> None:
        """A broker that stops closes its connections."""


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: Server

    def log_message(self, *_: object) -> None:
        pass

    def body(self) -> bytes:
        data = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        if "x-amz-decoded-content-length" not in self.headers:
            return data
        # The Java SDK sends aws-chunked bodies.
        chunks, at = [], 0
        while size := int(data[at : (line_end := data.index(b"\r\n", at))].split(b";")[0], 16):
            chunks.append(data[line_end + 2 : line_end + 2 + size])
            at = line_end + size + 4
        return b"".join(chunks)

    def respond(self, status: int, body: bytes | memoryview = b"", headers: dict[str, str] | None = None) -> None:
        self.send_response(status)
        for name, value in {"Content-Length": str(len(body)), "ETag": '"x"', **(headers or {})}.items():
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)

    def refuse(self, status: int, code: str) -> None:
        self.respond(status, f"<Error><Code>{code}</Code></Error>".encode())

    def serve(self) -> None:
        bucket, url, body = self.server.bucket, urlsplit(self.path), self.body()
        query = dict(parse_qsl(url.query, keep_blank_values=True))
        time.sleep(bucket.delay.value)
        checksum = self.headers.get("x-amz-checksum-crc32c")
        if bucket.is_down.value:
            self.refuse(503, "ServiceUnavailable")
        elif self.command == "PUT" and checksum and len(body) < SMALL_OBJECT and checksum != crc_text(body):
            self.refuse(400, "BadDigest")
        elif "uploads" in query or "uploadId" in query:
            self.serve_upload(url.path, query, body)
        else:
            self.serve_object(url.path, body)

    def serve_upload(self, key: str, query: dict[str, str], body: bytes) -> None:
        bucket = self.server.bucket
        if self.command == "GET":
            result = "ListMultipartUploadsResult"
            self.respond(200, f"<{result}><IsTruncated>false</IsTruncated></{result}>".encode())
        elif "uploads" in query:
            bucket.uploads[upload := uuid.uuid4().hex] = {}
            result = "InitiateMultipartUploadResult"
            self.respond(200, f"<{result}><UploadId>{upload}</UploadId></{result}>".encode())
        elif self.command == "PUT":
            bucket.uploads[query["uploadId"]][int(query["partNumber"])] = body
            self.respond(200)
        elif self.command == "POST":
            bucket.objects[key] = b"".join(part for _, part in sorted(bucket.uploads.pop(query["uploadId"]).items()))
            self.respond(200, b'<CompleteMultipartUploadResult><ETag>"x"</ETag></CompleteMultipartUploadResult>')
        else:
            bucket.uploads.pop(query["uploadId"], None)
            self.respond(204)

    def serve_object(self, key: str, body: bytes) -> None:
        bucket = self.server.bucket
        if self.command == "PUT":
            bucket.objects[key] = body
            with bucket.manifests.get_lock():
                bucket.manifests.value += key.endswith(".rsm-manifest")
            self.respond(200)
        elif self.command == "DELETE":
            bucket.objects.pop(key, None)
            self.respond(204)
        elif (content := bucket.objects.get(key)) is None:
            self.refuse(404, "NoSuchKey")
        elif wanted := self.headers.get("Range"):
            first, last = wanted.removeprefix("bytes=").split("-")
            part = memoryview(content)[int(first) : int(last or len(content)) + 1]
            self.respond(206, part, {"Content-Range": f"bytes {first}-{int(first) + len(part) - 1}/{len(content)}"})
        else:
            self.respond(200, content)

    do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = serve  # noqa: N815


def crc_text(data: bytes) -> str:
    return base64.b64encode(wire.crc32c(data).to_bytes(4, "big")).decode()
