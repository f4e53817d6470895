"""Encodes requests and decodes answers: MessagePack-RPC, as in PROTOCOL.md."""

from typing import Any, Dict, Iterator, Tuple, cast

import msgpack

from .errors import BadRequest

MESSAGE_MAX = 1_048_576  # Bytes, in both directions.
MSGID_MAX = 2**32 - 1
PARAMS_MAX = 14  # Parameters of one request besides `timeout_ms`: see Request.copy().
_LONGEST_HEAD = 64  # The most bytes that a message needs in addition to its parameters.
_TIMEOUT_KEY = msgpack.packb("timeout_ms")


class Request:
    """A method and its parameters. They are encoded once, so that a repeated request has the same content
    even if the program has changed the lists and maps that it passed. values.py prepares the parameters."""

    def __init__(self, method: str, params: Dict[str, Any]) -> None:
        self._method = msgpack.packb(method)
        self._params = msgpack.packb(params)
        self.size = len(self._params) + _LONGEST_HEAD
        if self.size > MESSAGE_MAX:
            raise BadRequest(f"The message must be at most {MESSAGE_MAX} bytes.",
                             {"field": "message", "limit": MESSAGE_MAX})

    @property
    def params(self) -> Dict[str, Any]:
        """The parameters as they were sent."""
        return cast(Dict[str, Any], msgpack.unpackb(self._params, strict_map_key=False))

    def waiting(self, wait_ms: int) -> "Request":
        """Returns the same request with a different `wait_ms`. It keeps the original `size`, because the
        client has added that number to the total size of its requests, and must subtract the same number
        when the call ends."""
        other = Request(msgpack.unpackb(self._method), dict(self.params, wait_ms=wait_ms))
        other.size = self.size
        return other

    def copy(self, msgid: int, timeout_ms: int) -> bytes:
        """Returns the message `[0, msgid, method, [params]]`, with `timeout_ms` appended to the encoded map
        of parameters. The first byte of a MessagePack map with at most 15 keys is 0x80 plus the number of
        keys, so adding a key increments that byte. This always works, because no method has more than 14
        parameters besides `timeout_ms`."""
        return b"".join((b"\x94\x00", msgpack.packb(msgid), self._method, b"\x91",
                         bytes((self._params[0] + 1,)), self._params[1:],
                         _TIMEOUT_KEY, msgpack.packb(timeout_ms)))


class Messages:
    """Splits the bytes from a node into messages."""

    def __init__(self) -> None:
        self._unpacker = msgpack.Unpacker(raw=False, max_buffer_size=4 * MESSAGE_MAX)

    def feed(self, data: bytes) -> Iterator[Tuple[int, Any, Any]]:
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
