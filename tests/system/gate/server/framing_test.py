"""
Goal: the gateway and a proxy cannot disagree on where a request or a stream ends, with any libmicrohttpd.
Method: send raw bytes, and read until the gateway closes the connection.
"""

import contextlib
import http.client
import pathlib
import re
import socket

import harness
from harness import eventually, gate, pki

BODY = b'{"machine":"bench"}'
CHUNKS = b"13\r\n" + BODY + b"\r\n0\r\n\r\n"
POST = b"POST /orders HTTP/1.1\r\nHost: [::1]\r\n"
LENGTH, CHUNKED = b"Content-Length: 19\r\n", b"Transfer-Encoding: chunked\r\n"
SECOND = POST + LENGTH + b"Connection: close\r\n\r\n" + BODY
AMBIGUOUS = [
    (LENGTH + b"Content-Length: 70\r\n", BODY),
    (b"content-length: 0\r\n" + LENGTH, b""),
    (b"Content-Length: 19, 70\r\n", BODY),
    (b"Content-Length: +19\r\n", BODY),
    (b"Content-Length : 19\r\n", b""),
    (LENGTH + CHUNKED, CHUNKS),
    (CHUNKED + LENGTH, CHUNKS),
    (CHUNKED + CHUNKED, CHUNKS),
    (CHUNKED + b"Transfer-Encoding: identity\r\n", CHUNKS),
    (b"Transfer-Encoding: gzip, chunked\r\n", CHUNKS),
    (LENGTH + b"Transfer-Encoding : chunked\r\n", BODY),
    (LENGTH + b"Transfer-Encoding\v: chunked\r\n", BODY),
    (LENGTH + b"Transfer-Encoding:\r\n chunked\r\n", BODY),
    (LENGTH + b"A: b\r" + CHUNKED, BODY),
    (LENGTH + b":", BODY),
    (LENGTH + b"\0", BODY),
]


def read_to_end(connection):
    text = b""
    with contextlib.suppress(ConnectionResetError):
        while part := connection.recv(65536):
            text += part
    return text


class Framing(gate.GateTest):
    nodes = 1

    def send(self, data):
        connection = self.enterContext(contextlib.closing(self.gate.connect(harness.HANG)))
        connection.connect()
        connection.sock.sendall(data)
        return connection.sock

    def statuses(self, data):
        return [int(one) for one in re.findall(rb"HTTP/1.1 (\d{3}) ", read_to_end(self.send(data)))]

    def count_orders(self):
        return len(self.gate.ask("GET", "/orders?machine=bench").json["orders"])

    def test_ambiguous_requests_are_rejected(self):
        before = self.count_orders()
        requests = [POST + headers + b"\r\n" + body for headers, body in AMBIGUOUS]
        for request in *requests, POST.replace(b"1.1", b"1.0") + CHUNKED + b"\r\n" + CHUNKS:
            self.assertIn(set(self.statuses(request + SECOND)), ({400}, {501}), request)
        self.assertEqual(self.count_orders(), before)

    def test_equal_lengths_and_empty_headers_are_accepted(self):
        request = POST + LENGTH * 2 + b"A_b:\r\nC: d  \r\n\r\n" + BODY
        self.assertEqual(self.statuses(request + SECOND), [201, 201])

    def test_no_request_follows_a_chunked_body(self):
        self.assertEqual(self.statuses(POST + CHUNKED + b"\r\n" + CHUNKS + SECOND), [201])
        for line in b"13\n", b"13;a\n", b"13;a\rb\r\n", b"14;a\r\n":
            request = POST + CHUNKED + b"\r\n" + line + CHUNKS[4:]
            self.assertEqual(len(self.statuses(request + SECOND)), 1, line)

    def test_a_last_argument_without_a_value(self):
        for query, field in ("x", "x"), ("limit", "limit"), ("limit=1&xy", "xy"), ("xy&", "xy"):
            self.assertEqual(self.gate.ask("GET", f"/orders?{query}").json["field"], field)
        self.assertEqual(self.gate.ask("GET", "/orders?machine=bench&").status, 200)
        for end in b"", b"&", b"=&&":  # The request nearly fills the library's first buffer.
            request = b"GET /livez?" + b"a" * 15_500 + end + b" HTTP/1.0\r\n\r\nmore"
            self.assertEqual(self.statuses(request), [200])
            with socket.create_connection(self.gate.monitor.split(":"), harness.HANG) as monitor:
                monitor.sendall(request)
                self.assertIn(b" 200 ", read_to_end(monitor))

    def test_streams_end_cleanly_in_both_versions(self):
        responses = []
        for version in b"1.0", b"1.1":
            responses.append(http.client.HTTPResponse(
                self.send(b"GET /feed?id=s-1 HTTP/%b\r\nHost: [::1]\r\n\r\n" % version)))
            responses[-1].begin()
        self.gate.ask("POST", "/orders", {"machine": "bench", "id": "s-1"})
        for response in responses:
            while not (line := response.readline()).startswith(b"data:"):
                self.assertRegex(line, rb"^(\w*: .*)?\n$")
        self.assertEqual(self.gate.stop(), 0)
        self.gate.start()
        for response in responses:
            self.assertEqual(response.read()[-1:], b"\n")  # Raises if the last chunk is missing.

    def test_a_stream_keeps_one_file(self):
        files = pathlib.Path(f"/proc/{self.gate.process.pid}/fd")
        older = self.enterContext(contextlib.closing(self.gate.connect()))
        older.connect()
        before = len(list(files.iterdir()))
        for _ in range(30):
            self.assertEqual(self.send(b"GET /feed HTTP/1.1\r\nHost: [::1]\r\n\r\n").recv(12),
                             b"HTTP/1.1 200")
        eventually(lambda: len(list(files.iterdir())) < before + 45)
        older.request("GET", "/livez")  # So the library has not waited for the timeout of this connection.
        self.assertEqual(older.getresponse().status, 200)


class FramingWithHttps(Framing):
    @classmethod
    def prepare_cluster(cls):
        files = pki.Pki(cls.cluster.directory / "tls")
        files.issue("gate", extensions=pki.HOST)
        cls.gate = gate.SecureGate(cls.cluster, files.cert("gate"), "--cert-file", files.cert("gate"),
                                   "--key-file", files.key("gate"))
        cls.gate.put_machines(*cls.machines)
