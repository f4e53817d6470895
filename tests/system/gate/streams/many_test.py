"""
Goal: one gateway serves thousands of streams with little memory, and the cluster sends each event once
for all of them. Workers that wait for orders do not block other requests.
Method: open each stream on a plain socket, and count its events. The kernel provides the number of bytes
that the nodes have sent.
"""

import http.client
import json
import re
import resource
import selectors
import socket
import time

import harness
from harness import gate, one_of_many, scale

EVENTS = 20
WORKERS = 1200  # More requests than may be pending on one connection to a node.
PAGES = 64  # The value of GATE_PAGES_MAX: how many pages of past events the gateway keeps in memory.


class Many(gate.GateTest):
    nodes = 1

    def bytes_of_nodes(self):
        """Returns the number of bytes that the nodes have sent over all open connections."""
        told = harness.run(["ss", "-tnHi", "state", "established",
                            f"( sport = :{self.cluster.base + 1} )"],
                           capture_output=True, text=True, check=True).stdout
        return sum(int(n) for n in re.findall(r"bytes_sent:(\d+)", told))

    def open_streams(self, count):
        """Opens `count` streams, waits for the first bytes of each response, and returns the sockets."""
        request = b"GET /feed?machine=bench HTTP/1.1\r\nHost: [::1]\r\n\r\n"
        streams = []
        for begin in range(0, count, 500):
            some = [one_of_many(("127.0.0.1", self.gate.port), 60)
                    for _ in range(min(500, count - begin))]
            for stream in some:
                stream.sendall(request)
            for stream in some:
                text = b""
                while b": here" not in text:
                    text += stream.recv(65536)
                self.assertIn(b" 200 ", text)
            streams += some
        return streams

    def test_streams(self):
        soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
        count = min(scale(500, 10000, 10000), hard - 500)
        empty = self.gate.resident_bytes()
        streams = self.open_streams(count)
        sent = self.bytes_of_nodes()
        begin = time.monotonic()
        for n in range(EVENTS):
            answer = self.gate.ask("POST", "/orders", {"id": f"many-{n}", "machine": "bench"})
            self.assertEqual(answer.status, 201)
        seqs = dict.fromkeys(streams, b"")
        selector = selectors.DefaultSelector()
        for stream in streams:
            selector.register(stream, selectors.EVENT_READ)
        left = len(streams)
        while left:
            ready = selector.select(60)
            self.assertTrue(ready, f"{left} streams miss events")
            for key, _ in ready:
                seqs[key.fileobj] += key.fileobj.recv(1 << 20)
                if seqs[key.fileobj].count(b"\nevent: order\n") >= EVENTS:
                    selector.unregister(key.fileobj)
                    left -= 1
        seconds = time.monotonic() - begin
        wanted = re.findall(rb"\nid: \d+-(\d+)\nevent", seqs[streams[0]])
        self.assertEqual(len(wanted), EVENTS)
        for text in seqs.values():
            self.assertEqual(re.findall(rb"\nid: \d+-(\d+)\nevent", text), wanted)
        used = self.gate.resident_bytes()
        sent = self.bytes_of_nodes() - sent
        print(f"{count} streams: {used / 1e6:.0f} MB in the gateway ({empty / 1e6:.0f} before); {EVENTS} "
              f"events reached all within {seconds:.1f} s; the nodes sent {sent / 1e3:.0f} kB")
        self.assertLess(used, 1e9)
        # An event has more than 100 bytes, so if the nodes sent one copy for each stream, they would send
        # ten times this limit.
        self.assertLess(sent, count * EVENTS * 100 / 10)
        for stream in streams:
            stream.close()

    def test_waiting_workers_do_not_block_requests(self):
        _, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
        resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
        body = json.dumps({"machine": "bench", "state": "B", "event": "back", "limit": 1,
                           "wait_ms": 60000})
        request = f"POST /take HTTP/1.1\r\nHost: [::1]\r\nContent-Length: {len(body)}\r\n\r\n{body}"
        workers = [one_of_many(("127.0.0.1", self.gate.port), 60) for _ in range(WORKERS)]
        for worker in workers:
            worker.sendall(request.encode())
        for n in range(10):
            answer = self.gate.ask("POST", "/orders", {"id": f"beside-{n}", "machine": "bench"})
            self.assertEqual(answer.status, 201, answer)
        taken = set()
        for begin in range(0, WORKERS, 400):  # Creates one order for each worker.
            numbers = range(begin, begin + 400)
            self.batch({"op": "create", "id": f"work-{n}", "machine": "bench"} for n in numbers)
            self.batch({"op": "transition", "id": f"work-{n}", "event": "go"} for n in numbers)
        for worker in workers:
            response = http.client.HTTPResponse(worker)
            response.begin()
            orders = json.loads(response.read())["orders"]
            taken.update(order["id"] for order in orders)
            worker.close()
        self.assertEqual(taken, {f"work-{n}" for n in range(WORKERS)})

    def batch(self, operations):
        answer = self.gate.ask("POST", "/batch", {"atomic": True, "operations": list(operations)})
        self.assertEqual(answer.status, 200, answer)

    def test_idle_clients_keep_no_pages(self):
        """For a stream that is far behind, the gateway loads a page of past events. It keeps at most
        PAGES pages. So clients that do not read must not hold on to their pages, or no page would be left
        for other clients."""
        def make(name, count, **more):
            operations = [{"op": "create", "id": f"{name}-{n}", "machine": "bench", **more}
                          for n in range(count)]
            answer = self.gate.ask("POST", "/batch", {"atomic": True, "operations": operations})
            self.assertEqual(answer.status, 200, answer)

        for n in range(2):
            make(f"long-{n}", 500, attributes={"note": "x" * 1500})
        for n in range(10):
            make(f"short-{n}", 1000)
        idle = [one_of_many(("127.0.0.1", self.gate.port), 60) for _ in range(PAGES + 10)]
        for stream in idle:
            stream.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            stream.sendall(b"GET /feed?from_seq=1 HTTP/1.1\r\nHost: [::1]\r\n\r\n")
        for stream in idle:
            self.assertIn(b" 200 ", stream.recv(100))
        reader = gate.Stream(self.gate, "?from_seq=1")
        for _ in range(300):
            self.assertEqual(reader.next(timeout=25)[0], "order")
        reader.close()
        for stream in idle:
            stream.close()
