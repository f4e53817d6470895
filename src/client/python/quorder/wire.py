"""Encodes requests and decodes answers: MessagePack-RPC, as in PROTOCOL.md."""

import struct
from typing import Any, Dict, Iterator, List, Tuple

import msgpack

from .errors import BadRequest

MESSAGE_MAX = 1_048_576  # Bytes, in both directions.
MSGID_MAX = 2**32 - 1
PARAMS_MAX = 14  # Parameters of one request besides `timeout_ms`.
_OVERHEAD = 45  # Bytes that are reserved for the msgid and the name of the method.
_UINT32 = struct.Struct(">I").pack
# Encoders that are not in use. A new one allocates up to 1 MiB, and threads cannot share one.
_packers: List[Any] = []


class Request:
    """A method and its parameters. They are encoded once, so that a repeated request has the same content
    even if the program has changed the lists and maps that it passed. values.py prepares the parameters."""

    def __init__(self, method: str, params: Dict[str, Any]) -> None:
        try:
            packer = _packers.pop()
        except IndexError:
            packer = msgpack.Packer()
        # The last value needs all 32 bits, so that copy() can replace its four bytes.
        self._body: bytes = packer.pack((method, ({**params, "timeout_ms": 2**32 - 1},)))
        self.size = len(self._body) - len(method) + _OVERHEAD
        if self.size > MESSAGE_MAX:
            raise BadRequest(f"The message must be at most {MESSAGE_MAX} bytes.",
                             {"field": "message", "limit": MESSAGE_MAX})
        _packers.append(packer)

    @property
    def params(self) -> Dict[str, Any]:
        """The parameters as they were sent."""
        params: Dict[str, Any] = msgpack.unpackb(self._body)[1][0]
        del params["timeout_ms"]
        return params

    def waiting(self, wait_ms: int) -> "Request":
        """Returns the same request with a different `wait_ms`. It keeps the original `size`, because the
        client has added that number to the total size of its requests, and must subtract the same number
        when the call ends."""
        other = Request(msgpack.unpackb(self._body)[0], dict(self.params, wait_ms=wait_ms))
        other.size = self.size
        return other

    def copy(self, msgid: int, timeout_ms: int) -> bytes:
        """Returns the message `[0, msgid, method, [params]]`, with `timeout_ms` as the last parameter."""
        return b"".join((b"\x94\x00\xce", _UINT32(msgid), self._body[1:-4], _UINT32(timeout_ms)))


def sole_success(data: bytes | memoryview, msgid: int) -> Any:
    """Returns the result if `data` is exactly one successful answer to `msgid`, or else None. The answer to a
    batch can contain errors, so it does not count."""
    try:
        kind, answered, error, result = msgpack.unpackb(data)
        is_success = kind == 1 and answered == msgid and error is None and "results" not in result
    except (ValueError, TypeError, msgpack.UnpackException):
        return None
    return result if is_success else None


class Messages:
    """Splits the bytes from a node into messages."""

    def __init__(self) -> None:
        self._unpacker = msgpack.Unpacker(raw=False, max_buffer_size=4 * MESSAGE_MAX)

    def feed(self, data: bytes | memoryview) -> Iterator[Tuple[int, Any, Any]]:
        """Yields `msgid`, error and result of each response. Raises ValueError for an invalid message."""
        try:
            self._unpacker.feed(data)
            for message in self._unpacker:
                if not isinstance(message, list) or not message:
                    raise ValueError("it sent an invalid message")
                if message[0] == 2:
                    continue  # A notification. This client requests none, but a later release may send some.
                kind, msgid, error, result = message
                if kind != 1:
                    raise ValueError("it sent a request")
                yield msgid, error, result
        except (msgpack.UnpackException, msgpack.BufferFull) as fault:
            raise ValueError(str(fault)) from fault
