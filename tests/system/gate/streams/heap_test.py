"""
Goal: a WebSocket keeps no connection of libmicrohttpd, and the memory of closed streams returns.
Method: the gateway's resident memory before, with and after 2,000 streams.
"""

import contextlib
import resource

import pytest

from harness import eventually, gate
from harness.websocket import WebSocket

STREAMS = 2000
LIBRARY_BYTES = 32 * 1024  # The buffer of each connection.


@pytest.mark.no_asan("measures the C library's malloc")
@pytest.mark.long
class Heap(gate.GateTest):
    nodes = 1

    def test_websockets_are_small_and_return_their_memory(self):
        resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
        self.enterContext(WebSocket(self.gate, "/feed")).next(skip=())
        before = self.gate.resident_bytes()
        with contextlib.ExitStack() as sockets:
            for number in range(STREAMS):
                sockets.enter_context(WebSocket(self.gate, f"/feed?id=o-{number}"))
            grown = self.gate.resident_bytes() - before
            self.enterContext(WebSocket(self.gate, "/feed?id=last"))  # Keeps the end of the heap in use.
        self.assertLess(grown / STREAMS, LIBRARY_BYTES * 0.75)
        eventually(lambda: self.gate.resident_bytes() - before < grown / 3, what="the return of memory")
