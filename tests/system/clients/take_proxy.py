"""A proxy in front of one node, which records the takes of workers. It can also report an unfinished scan,
which a real node does reliably only for a huge queue."""

import collections
import contextlib
import socket
import threading

import msgpack

from system.clients.network import end

WAIT_MS_MAX = 200  # Shortens each take, so that a test soon sees the next one.
SCANNING = [301, "The search of this queue has not finished.",
            {"code": "unavailable", "applied": False, "reason": "scanning", "retry_after_ms": 10_000}]


def messages(connection):
    unpacker = msgpack.Unpacker()
    while data := connection.recv(1 << 16):
        unpacker.feed(data)
        yield from unpacker


class TakeProxy:
    def __init__(self, cluster):
        self.node = tuple(cluster.address(1).split(":"))
        self.takes = collections.defaultdict(list)  # The parameters, by machine.
        self.scanning = set()  # Machines whose takes do not reach the node.
        self.answering = threading.Lock()
        listener = cluster.cleanups.enter_context(socket.create_server(("127.0.0.1", 0)))
        cluster.cleanups.callback(end, listener)
        self.address = f"127.0.0.1:{listener.getsockname()[1]}"
        threading.Thread(target=self.accept, args=(listener,), daemon=True).start()

    def accept(self, listener):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self.serve, args=(listener.accept()[0],), daemon=True).start()

    def serve(self, client):
        with contextlib.suppress(OSError), client, socket.create_connection(self.node) as node:
            responses = threading.Thread(target=self.forward_responses, args=(node, client), daemon=True)
            responses.start()
            try:
                self.forward_requests(client, node)
            finally:
                end(node)
                responses.join()

    def forward_requests(self, client, node):
        for kind, msgid, method, [params] in messages(client):
            if method == "order.take":
                self.takes[params["machine"]].append(dict(params))
                if params["machine"] in self.scanning:
                    self.answer(client, msgid, SCANNING, None)
                    continue
                params["wait_ms"] = min(params.get("wait_ms") or 0, WAIT_MS_MAX)
            node.sendall(msgpack.packb([kind, msgid, method, [params]]))

    def forward_responses(self, node, client):
        with contextlib.suppress(OSError):
            for _, msgid, error, result in messages(node):
                if result and "protocol" in result:  # A hello must not lead the client around the proxy.
                    result.update(leader=result["leader"] and self.address, members=[self.address])
                self.answer(client, msgid, error, result)
        end(client)

    def answer(self, client, msgid, error, result):
        with self.answering:
            client.sendall(msgpack.packb([1, msgid, error, result]))
