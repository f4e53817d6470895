"""
Goal: the gateway follows the rules of HTTP, so it works with health probes, proxies, caches and service
managers.
Method: send raw requests over sockets where Python's HTTP client would hide the details. The gateway uses a
real node, which some tests suspend to keep requests pending.
"""

import contextlib
import json
import pathlib
import socket
import socketserver
import subprocess
import tempfile
import threading

import msgpack

from harness import eventually, gate, one_of_many


class LaterNode(socketserver.ThreadingTCPServer):
    """Simulates a node of a later release. It reports many members, and its own address as the address of
    each of them."""

    daemon_threads = True

    def __init__(self, members):
        super().__init__(("127.0.0.1", 0), Connection)
        self.members = members
        self.address = f"127.0.0.1:{self.server_address[1]}"
        self.files = tempfile.TemporaryDirectory()
        self.directory = pathlib.Path(self.files.name)

    def __enter__(self):
        threading.Thread(target=self.serve_forever, daemon=True).start()
        return self

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()
        self.files.cleanup()

    def addresses(self):
        return [self.address]

    def result(self, method):
        common = {"cluster_id": "c", "node_id": 1, "leader": self.address, "epoch": 1, "shards": 16}
        if method == "hello":
            return {**common, "protocol": 1, "server": "later", "limits": {}, "members": [self.address]}
        members = [{"id": n, "address": self.address, "role": "voter", "state": "leader" if n == 1 else None,
                    "applied_index": 5, "committed_index": 5, "lag": 0} for n in range(1, self.members + 1)]
        return {**common, "term": 1, "members": members, "digest": {"index": 5, "value": "00"}, "store": {},
                "uptime_s": 1}


class Connection(socketserver.BaseRequestHandler):
    def handle(self):
        unpacker = msgpack.Unpacker()
        with contextlib.suppress(ConnectionResetError):  # The gateway closes connections with a reset.
            while part := self.request.recv(65536):
                unpacker.feed(part)
                for _, msgid, method, _ in unpacker:
                    self.request.sendall(msgpack.packb([1, msgid, None, self.server.result(method)]))


class Http(gate.GateTest):
    nodes = 1

    def raw(self, request):
        """Sends a request without a body, and returns all that the gateway sends until it closes the
        connection."""
        with socket.create_connection(("127.0.0.1", self.gate.port), 60) as connection:
            connection.sendall(request.replace("\r\n\r\n", "\r\nConnection: close\r\n\r\n").encode())
            text = b""
            while part := connection.recv(65536):
                text += part
        return text.decode()

    # -- Probes ----------------------------------------------------------------------------------

    def test_probes(self):
        # The gateway waits less than a second for the node, so a probe can fail while the node is busy.
        eventually(lambda: self.gate.ask("GET", "/readyz").status == 200, what="readiness")
        for path in ("/livez", "/readyz", "/readyz?verbose"):
            answer = self.gate.ask("GET", path)
            self.assertEqual((answer.status, answer.type, answer.text), (200, "text/plain", "ok\n"), path)
        self.cluster.suspend([1])
        try:
            self.assertEqual(self.gate.ask("GET", "/livez").status, 200)
            answer = self.gate.ask("GET", "/readyz")
            self.assertEqual((answer.status, answer.type), (503, "text/plain"), answer)
            self.assertRegex(answer.text, r"^\w.+\n$")
        finally:
            self.cluster.resume([1])
        eventually(lambda: self.gate.ask("GET", "/readyz").status == 200, what="readiness")

    # -- The feed --------------------------------------------------------------------------------

    def test_head_of_the_feed_has_no_body(self):
        with socket.create_connection(("127.0.0.1", self.gate.port), 60) as connection:
            connection.sendall(b"HEAD /feed?from_seq=1 HTTP/1.1\r\nHost: [::1]\r\n\r\n")
            text = b""
            while part := connection.recv(65536):  # The gateway closes the connection.
                text += part
        head, _, rest = text.decode().partition("\r\n\r\n")
        self.assertRegex(head, r"^HTTP/1.1 200 ")
        self.assertIn("text/event-stream", head)
        self.assertEqual(rest, "")

    # -- The cluster -----------------------------------------------------------------------------

    def test_more_members_than_this_release_knows(self):
        """A node of a later release may report more members than the gateway has room for."""
        with LaterNode(members=40) as node:
            node.base, node.cleanups = self.cluster.base, self.cluster.cleanups
            one = gate.Gate(node, port=15)
            self.addCleanup(one.kill)
            answer = one.ask("GET", "/cluster")
            self.assertEqual(answer.status, 200, answer)
            states = [member["state"] for member in answer.json["members"]]
            self.assertEqual((len(states), states[0], states[-1]), (40, "leader", "unreachable"))
            self.assertEqual(one.stop(), 0)

    # -- Targets and methods ---------------------------------------------------------------------

    def test_absolute_targets(self):
        """HTTP clients that use a proxy send the whole URL instead of a path."""
        for target in ("http://gate.example/machines/bench?version=1",
                       "HTTP://gate.example:80/machines/bench"):
            text = self.raw(f"GET {target} HTTP/1.1\r\nHost: [::1]\r\n\r\n")
            self.assertIn(" 200 ", text[:20])
            self.assertIn('"machine":"bench"', text)
        self.assertIn("<html", self.raw("GET http://gate.example HTTP/1.1\r\nHost: [::1]\r\n\r\n"))

    def test_unsupported_methods(self):
        for method, path, allowed in (("DELETE", "/orders/a", "GET, HEAD, OPTIONS"),
                                      ("PATCH", "/batch", "POST, OPTIONS"),
                                      ("GET", "/batch", "POST, OPTIONS"),
                                      ("POST", "/feed", "GET, HEAD, OPTIONS"),
                                      ("PUT", "/livez", "GET, HEAD, OPTIONS")):
            for body in (None, "{}"):
                answer = self.gate.ask(method, path, body)
                self.assertEqual((answer.status, answer.headers["Allow"]), (405, allowed), path)
        text = self.raw("OPTIONS * HTTP/1.1\r\nHost: [::1]\r\n\r\n")
        self.assertIn(" 204 ", text[:20])
        self.assertIn("Allow: GET, HEAD, POST, PUT, DELETE, OPTIONS\r\n", text)

    def test_at_most_one_host(self):
        """Simple health checks send no `Host` header. libmicrohttpd 1.0 allows that only in HTTP/1.0."""
        strict = subprocess.call(["pkg-config", "--atleast-version=1.0", "libmicrohttpd"]) == 0
        for head, status in (("HTTP/1.1\r\n", 400 if strict else 200),
                             ("HTTP/1.1\r\nHost: [::1]\r\nHost: b\r\n", 400),
                             ("HTTP/1.1\r\nHost: [::1]\r\n", 200), ("HTTP/1.0\r\n", 200)):
            self.assertIn(f" {status} ", self.raw(f"GET /livez {head}\r\n")[:20], head)

    # -- Conditions ------------------------------------------------------------------------------

    def create(self, order):
        answer = self.gate.ask("POST", "/orders", {"id": order, "machine": "bench"})
        self.assertEqual(answer.status, 201, answer)

    def test_unchanged_orders_are_not_sent_again(self):
        self.create("same")
        for tag in ('"1"', 'W/"1"', '"7", "1"', ', "x", "1"', "*"):
            for method in ("GET", "HEAD"):
                answer = self.gate.ask(method, "/orders/same", If_None_Match=tag)
                self.assertEqual((answer.status, answer.text, answer.headers["ETag"]), (304, "", '"1"'), tag)
        for tag in ('"2"', '"x"', '"11"', "1"):
            self.assertEqual(self.gate.ask("GET", "/orders/same", If_None_Match=tag).status, 200, tag)
        self.assertEqual(self.gate.ask("GET", "/orders/none", If_None_Match="*").status, 404)
        # Several headers with the same name are one list.
        lines = "Host: [::1]\r\nIf-None-Match: \"7\"\r\nIf-None-Match: \"1\"\r\n\r\n"
        self.assertIn(" 304 ", self.raw(f"GET /orders/same HTTP/1.1\r\n{lines}")[:20])
        connection = self.gate.connect()  # Checks that the next response on the same connection is intact.
        for _ in range(2):
            connection.request("GET", "/orders/same", headers={"If-None-Match": '"1"'})
            self.assertEqual(gate.Answer(connection.getresponse()).status, 304)
        connection.close()

    def test_reads_of_a_certain_version(self):
        self.create("read")
        for tags in ('"1"', 'W/"1"', '"7", "1"', "*"):
            for method in ("GET", "HEAD"):
                self.assertEqual(self.gate.ask(method, "/orders/read", If_Match=tags).status, 200, tags)
        for tags in ('"2"', 'W/"2"', '"x"'):
            answer = self.gate.ask("GET", "/orders/read", If_Match=tags, If_None_Match='"1"')
            self.assertEqual((answer.status, answer.json["code"], answer.json["version"]),
                             (412, "version_conflict", 1), tags)
        answer = self.gate.ask("GET", "/orders/read", If_Match='"1"', If_None_Match='"1"')
        self.assertEqual(answer.status, 304)
        self.assertEqual(self.gate.ask("GET", "/orders/none", If_Match='"1"').status, 404)
        self.assertEqual(self.gate.ask("GET", "/orders/read", If_Match="1").status, 400)
        answer = self.gate.ask("GET", "/orders?machine=bench", If_Match='"1"')
        self.assertEqual((answer.status, answer.json["field"]), (400, "If-Match"))

    def test_one_of_several_versions(self):
        self.create("listed")
        path = "/orders/listed/events/"
        for event, tags, key, version in (("go", '"3", W/"9", "1"', "a", 2), ("back", '"1", "2"', "b", 3),
                                          ("go", '"3", W/"9", "1"', "a", 2)):  # Repeats the first request.
            answer = self.gate.ask("POST", path + event, If_Match=tags, Idempotency_Key=key)
            self.assertEqual((answer.status, answer.json["version"]), (200, version), answer)
        for tags in ('"1", "2"', 'W/"2"'):
            answer = self.gate.ask("POST", path + "go", If_Match=tags)
            self.assertEqual((answer.status, answer.json["version"]), (412, 3), answer)
        # Several headers with the same name are one list.
        lines = "Host: [::1]\r\nContent-Length: 0\r\nIf-Match: \"7\"\r\nIf-Match: \"3\"\r\n\r\n"
        self.assertIn(" 200 ", self.raw(f"POST {path}go HTTP/1.1\r\n{lines}")[:20])

    # -- Limits ----------------------------------------------------------------------------------

    def test_requests_of_each_client_are_limited(self):
        limited = gate.Gate(self.cluster, "--requests-per-second", "5", port=12)
        try:
            answers = [limited.ask("GET", "/machines") for _ in range(200)]
            refused = [answer for answer in answers if answer.status == 429]
            self.assertGreater(len(refused), 0)
            self.assertGreater(len(answers), len(refused))
            self.assertGreaterEqual(int(refused[0].headers["Retry-After"]), 1)
            self.assertEqual((refused[0].json["code"], refused[0].json["applied"]), ("overloaded", False))
            # Requests from another address are counted separately.
            with one_of_many(("127.0.0.1", limited.port), 60) as other:
                other.sendall(b"GET /machines HTTP/1.1\r\nHost: [::1]\r\n\r\n")
                self.assertIn(b" 200 ", other.recv(100))
            # Without access control, the nodes ignore invented tokens. These must not raise the limit.
            self.assertIn(429, (limited.ask("GET", "/machines", Authorization=f"Bearer t{n % 100}").status
                                for n in range(200)))
            for _ in range(10):
                self.assertEqual(limited.ask("GET", "/livez").status, 200)
            eventually(lambda: limited.ask("GET", "/machines").status == 200, what="the next second")
        finally:
            self.assertEqual(limited.stop(), 0)

    def test_feeds_of_each_address_are_limited(self):
        limited = gate.Gate(self.cluster, "--streams-per-address", "3", port=14)

        def is_open():
            connection = limited.connect()
            connection.request("GET", "/feed?machine=bench")
            response = connection.getresponse()
            connections.append(connection)
            if response.status == 429:
                self.assertEqual(response.headers["Retry-After"], "10")
            return response.status == 200

        connections = []
        try:
            self.assertEqual([is_open() for _ in range(5)], [True, True, True, False, False])
            with one_of_many(("127.0.0.1", limited.port), 60) as other:  # From another address.
                other.sendall(b"GET /feed HTTP/1.1\r\nHost: [::1]\r\n\r\n")
                self.assertIn(b" 200 ", other.recv(100))
            for connection in connections:
                connection.close()
            connections.clear()
            eventually(is_open, what="the end of closed feeds")
        finally:
            for connection in connections:
                connection.close()
            self.assertEqual(limited.stop(), 0)

    # -- Unknown outcomes ------------------------------------------------------------------------

    def post_without_response(self, path, body, **headers):
        """Returns the body of a response with status 504."""
        def attempt():
            if self.gate.ask("GET", "/machines").status != 200:
                return None
            self.cluster.suspend([1])
            try:
                answer = self.gate.ask("POST", path, body, Prefer="wait=1", **headers)
            finally:
                self.cluster.resume([1])
            return answer.status != 503 and answer  # With 503, the request was not sent.

        answer = eventually(attempt, what="a request that reaches the node")
        self.assertEqual(answer.status, 504, answer)
        return answer.json

    def test_only_a_request_id_makes_a_retry_safe(self):
        take = {"machine": "bench", "state": "B", "event": "back", "match": {"note": "none"}}
        problem = self.post_without_response("/take", take, Idempotency_Key="ignored")
        self.assertEqual(problem["detail"], "The outcome is unknown. Check the result before you retry.")

        self.gate.ask("POST", "/orders", {"id": "unknown", "machine": "bench"})
        path = "/orders/unknown/events/go"
        problem = self.post_without_response(path, {})
        self.assertIn("this response's `request_id`", problem["detail"])
        receipt = self.gate.ask("POST", path, {}, Idempotency_Key=problem["request_id"]).json
        self.assertEqual(receipt["version"], 2)

    # -- Stopping --------------------------------------------------------------------------------

    def test_a_gateway_that_stops_finishes_its_requests(self):
        other = gate.Gate(self.cluster, port=11)
        idle, *connections = [other.connect() for _ in range(21)]
        for connection in idle, *connections[:10]:
            connection.request("GET", "/livez")
            connection.getresponse().read()
        self.cluster.suspend([1])
        try:
            for n, connection in enumerate(connections):
                body = {"id": f"stop-{n}", "machine": "bench", "timeout_ms": 60000}
                connection.request("POST", "/orders", json.dumps(body))
            eventually(lambda: other.ask("GET", "/readyz").status == 503, what="a waiting gateway")
            other.process.terminate()

            def is_closed():
                try:
                    other.connect(timeout=5).connect()
                except (ConnectionRefusedError, ConnectionResetError):
                    return True  # Reset: the listener was closed before it accepted this connection.
                return False

            eventually(is_closed, what="the end of the listener")
            self.assertEqual(idle.sock.recv(1), b"")  # A proxy must not send its next request there.
            self.assertIsNone(other.process.poll())
        finally:
            self.cluster.resume([1])
        for connection in connections:
            answer = gate.Answer(connection.getresponse())
            self.assertEqual((answer.status, answer.headers["Connection"]), (201, "close"), answer)
        self.assertEqual(other.process.wait(60), 0)

    def test_a_gateway_that_stops_does_not_wait_for_workers(self):
        body = json.dumps({"machine": "bench", "state": "B", "event": "back", "match": {"note": "none"},
                           "wait_ms": 60000})
        for headers in ({}, {"Authorization": "Bearer a token"}):
            other = gate.Gate(self.cluster, "--threads", "1", port=13)
            workers = [other.connect() for _ in range(200)]
            for worker in workers:
                worker.request("POST", "/take", body, headers)
            # The gateway's only thread handles connections in the order of their arrival. So once this
            # request is answered, the gateway has also received the requests of the workers.
            self.assertEqual(other.ask("GET", "/machines").status, 200)
            self.assertEqual(other.stop(), 0)
            for worker in workers:
                answer = gate.Answer(worker.getresponse())
                # Status 503 means that the gateway had not sent the request to the node yet.
                self.assertIn((answer.status, answer.json["applied"]), ((504, None), (503, False)), answer)
