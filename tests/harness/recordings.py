"""Reads the responses that support/record_responses.c records inside a gateway."""

from __future__ import annotations

import dataclasses
import pathlib
import struct
import tempfile
import urllib.parse
from typing import Any, Iterator

from harness.settings import preloaded

RECORD = struct.Struct("=III")  # The socket, the kind, and the size of the data that follows.
CONNECTION, METHOD, PATH, TIMES, OUTPUT = range(5)


@dataclasses.dataclass
class Response:
    method: str  # Empty, like `path`, if libmicrohttpd could not read the request.
    path: str
    times: str  # The parameter of the query, or empty.
    status: int
    headers: dict[str, str]  # By their names in lower case.
    body: bytes = b""  # Empty for a stream.

    @property
    def media_type(self) -> str:
        return self.headers.get("content-type", "").split(";")[0]


class Connection:
    """Splits the output of one connection into responses."""

    def __init__(self) -> None:
        self.method = self.path = self.times = ""
        self.output = bytearray()
        self.is_streaming = False

    def responses(self, data: bytes) -> Iterator[Response]:
        """Yields the responses that `data` completes."""
        if not self.is_streaming:
            self.output += data
        while (end := self.output.find(b"\r\n\r\n")) >= 0:
            first, *lines = self.output[:end].decode("latin-1").split("\r\n")
            headers = {name.lower(): value for name, _, value in (line.partition(": ") for line in lines)}
            response = Response(self.method, self.path, self.times, int(first.split()[1]), headers)
            start = end + 4
            end = start + (0 if self.method == "HEAD" else int(headers.get("content-length", 0)))
            if len(self.output) < end:
                return
            response.body = bytes(self.output[start:end])
            self.is_streaming = response.status == 101 or response.media_type == "text/event-stream"
            del self.output[:None if self.is_streaming else end]
            if response.status != 100:  # After "Continue", the request still gets its response.
                self.method = self.path = self.times = ""
                yield response


class Recording:
    """The responses of one gateway process."""

    is_enabled = False  # conftest.py sets it, so benchmarks measure an unchanged gateway.
    created: list[Recording] = []

    def __init__(self, directory: pathlib.Path) -> None:
        descriptor, self.path = tempfile.mkstemp(".responses", "gate-", directory)
        self.file = open(descriptor, "rb")
        self.connections: dict[int, Connection] = {}
        self.documents: dict[str, str] = {}  # /openapi.json by the value of `times`, after the start.
        self.created.append(self)

    def add_to(self, environment: dict[str, Any]) -> dict[str, Any]:
        """Returns the environment with which a gateway writes this recording."""
        library = preloaded("record_responses.so")
        assert library.exists(), f"{library} is missing: build the target qo_record_responses"
        return {**environment, "QO_RESPONSES": self.path,
                "LD_PRELOAD": f"{library} {environment.get('LD_PRELOAD', '')}"}

    def records(self) -> Iterator[tuple[int, int, bytes]]:
        while head := self.file.read(RECORD.size):
            socket, kind, size = RECORD.unpack(head.ljust(RECORD.size, b"\0"))
            data = self.file.read(size) if len(head) == RECORD.size else b""
            if len(head) + len(data) < RECORD.size + size:  # The gateway is still writing it.
                self.file.seek(-len(head) - len(data), 1)
                return
            yield socket, kind, data

    def take_responses(self) -> Iterator[Response]:
        """Yields the responses that were completed since the last call."""
        for socket, kind, data in self.records():
            if kind == CONNECTION:
                self.connections[socket] = Connection()
            elif kind == METHOD:
                self.connections[socket].method = data.decode("latin-1")
                self.connections[socket].is_streaming = False
            elif kind == PATH:
                self.connections[socket].path = data.decode("latin-1")
            elif kind == TIMES:
                self.connections[socket].times = urllib.parse.unquote(data)
            else:
                yield from self.connections[socket].responses(data)
