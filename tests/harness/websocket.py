"""A client of the package `websockets`, which reads its socket only when the test asks for a frame."""

import json
import time

from websockets import client, uri
from websockets.frames import Close, Opcode

import harness
from harness import collector

Protocol = getattr(client, "ClientProtocol", None) or client.ClientConnection  # Renamed in version 11.


class WebSocket:
    def __init__(self, gate, path, **headers):
        connection = gate.connect(harness.HANG)
        connection.connect()
        self.socket, self.pending = connection.sock, []
        self.protocol = Protocol(uri.parse_uri(f"ws://{gate.listen}{path}"))
        request = self.protocol.connect()
        request.headers.update({"traceparent": collector.SAMPLED, **headers})
        self.protocol.send_request(request)
        self.status = self.read().status_code
        assert self.status != 101 or self.protocol.handshake_exc is None

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.socket.close()

    def flush(self):
        if data := b"".join(self.protocol.data_to_send()):
            self.socket.sendall(data)

    def read(self):
        while not self.pending:
            self.flush()
            data = self.socket.recv(65536)
            assert data, "the connection has ended without a reason"
            self.protocol.receive_data(data)
            self.pending += self.protocol.events_received()
        return self.pending.pop(0)

    def frames(self, opcode):
        deadline = time.monotonic() + harness.HANG
        while time.monotonic() < deadline:
            frame = self.read()
            if frame.opcode == opcode:
                yield frame.data
            assert frame.opcode != Opcode.CLOSE, frame
        raise AssertionError("the expected frame does not arrive")

    def next(self, skip=("position", "ready", "alive")):
        return next(one for one in map(json.loads, self.frames(Opcode.TEXT)) if one["event"] not in skip)

    def end(self):
        """Returns the code and the reason with which the gateway closes the WebSocket."""
        close = Close.parse(next(self.frames(Opcode.CLOSE)))
        self.socket.close()
        return close.code, close.reason
