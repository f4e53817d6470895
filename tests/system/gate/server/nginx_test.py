"""
Goal: both forms of cluster/nginx.conf work, pass everything that a gateway accepts, and hide the
failure of one gateway without sending a write twice.
Method: Debian's nginx runs the file with other addresses and paths, in front of real gateways.
"""

import contextlib
import copy
import gzip
import http.client
import itertools
import json
import os
import re
import socket
import socketserver
import ssl
import threading
import unittest
import urllib.parse
import uuid
from concurrent import futures

import pytest

import harness
from harness import gate, pki
from harness.websocket import WebSocket
from system.gate import issuer, market

os.environ["PATH"] += ":/usr/sbin"
pytestmark = pytest.mark.needs("nginx")
NAMES = "--allow-host=orders.example", "--allow-host=cities.example"
FORMS = ("orders.example", ""), ("cities.example", "/graz")


class Nginx(gate.SecureGate):
    """`upstreams` has the addresses of two gateways for each upstream in the file. With `authority`,
    they serve HTTPS. `city` replaces Linz. With `logs_errors`, `log` also has the gateways' failures."""

    def __init__(self, cluster, *upstreams, authority=None, city="linz", logs_errors=True):
        directory, self.port = cluster.directory, harness.reserve_ports(1)
        self.plain_port = harness.reserve_ports(1)  # Saves the time of many handshakes.
        files = pki.Pki(directory)
        files.issue("api", extensions=pki.HOST)
        self.context = ssl.create_default_context(cafile=files.cert("api"))
        self.listen, self.log = "orders.example", directory / "nginx.log"
        text = (harness.ROOT / "cluster/nginx.conf").read_text().replace("linz", city)
        text = text.replace(":7479", f":{harness.reserve_ports(1)}")
        if logs_errors:
            text = text.replace("/var/log/nginx/error.log crit", "stderr")
        if authority:
            tls = (harness.ROOT / "cluster/nginx-tls.conf").read_text()
            (directory / "nginx-tls.conf").write_text(tls.replace("/etc/quorder/ca.pem", str(authority)))
        limits = "".join(re.findall(r"^#   (.*)", text, re.M))  # The file advises them for nginx.conf.
        addresses = itertools.cycle(itertools.chain(*upstreams))
        text, count = re.subn(r"server [\d.]+:\d+", lambda _: f"server {next(addresses)}", text)
        assert count == 6, "each upstream has two servers"
        listen = f"listen 127.0.0.1:{self.plain_port}; listen 127.0.0.1:{self.port}"
        for old, new in ("listen 443", listen), ("/etc/quorder", directory), ("/var/log/nginx", directory):
            text = text.replace(old, str(new))
        for name in "client_body", "proxy", "fastcgi", "uwsgi", "scgi":
            text += f"{name}_temp_path temporary;"
        user = "user root;" if os.geteuid() == 0 else ""
        (directory / "nginx.conf").write_text(
            f"daemon off; pid nginx.pid; {user} {limits} http {{ access_log off; {text} }}")
        # systemd gives nginx this soft limit of files.
        self.process = harness.Process(["prlimit", "--nofile=1024:", "nginx", "-p", directory, "-c",
                                        "nginx.conf", "-e", "stderr"], log=self.log)
        cluster.cleanups.callback(self.stop)
        harness.eventually(self.is_up)


class Proxy(gate.GateTest):
    nodes = 1
    options = ("--trusted-proxy", "127.0.0.1", *NAMES)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        second = harness.Cluster("linz", nodes=1)
        cls.addClassCleanup(second.end)
        cls.linz = gate.Gate(second, *cls.options)
        cls.linz.put_machines("bench")
        cls.nginx = Nginx(cls.cluster, [cls.gate.listen] * 2, [cls.gate.listen] * 2, [cls.linz.listen] * 2)

    def test_one_cluster(self):
        stream = gate.Stream(self.nginx, "?id=a%2Fb&from_seq=1")
        self.addCleanup(stream.close)
        with WebSocket(self.nginx, "/feed?id=a%2Fb", Origin="https://orders.example") as socket:
            created = self.nginx.ask("POST", "/orders", {"machine": "bench", "id": "a/b"},
                                     X_Forwarded_Prefix="/forged")
            self.assertEqual(socket.next()["data"], stream.next()[2])
        connection = self.nginx.connect()
        connection.request("GET", created.headers["Location"], headers={"Accept-Encoding": "gzip"})
        response = connection.getresponse()
        self.assertEqual(json.loads(gzip.decompress(response.read()))["id"], "a/b")
        self.assertEqual(response.headers["ETag"], 'W/"1"')
        for event, status in ("go", 200), ("back", 412):
            answer = self.nginx.ask("POST", f"/orders/a%2Fb/events/{event}", If_Match='W/"1"')
            self.assertEqual(answer.status, status)

    def test_two_cities(self):
        cities = copy.copy(self.nginx)
        cities.listen = "cities.example"

        def ask(path, body=None):
            return cities.ask("POST" if body else "GET", path, body, Host=cities.listen)

        with WebSocket(cities, "/linz/feed") as socket:
            for order in "l/1", "l/2":
                created = ask("/linz/orders", {"machine": "bench", "id": order})
                self.assertEqual(ask(created.headers["Location"]).json["id"], order)
                self.assertEqual(socket.next()["data"]["id"], order)
        link = ask("/linz/orders?machine=bench&limit=1").headers["Link"][1:].partition(">")[0]
        self.assertEqual(ask(link).json["orders"][0]["id"], "l/2")
        self.assertEqual(ask("/graz/orders/l%2F1").json["code"], "not_found")
        self.assertEqual(ask("/wien/livez").status, 404)

    def test_more_streams_than_debians_limits_allow(self):
        clients = [self.enterContext(socket.create_connection(
            ("127.0.0.1", self.nginx.plain_port), harness.HANG, (f"127.0.0.{2 + n // 200}", 0)))
            for n in range(600)]  # Each address may have 200 connections.
        for client in clients:
            client.sendall(b"GET /feed?id=none HTTP/1.1\r\nHost: orders.example\r\n\r\n")
        self.assertEqual({client.recv(12) for client in clients}, {b"HTTP/1.1 200"})


class DyingGateway(socketserver.StreamRequestHandler):
    """Closes the connection after it has received a request, if that has the header `Die`."""

    def handle(self):
        while line := self.rfile.readline().decode():
            headers = http.client.parse_headers(self.rfile)
            self.rfile.read(int(headers.get("Content-Length", 0)))
            if "Die" in headers:
                self.server.requests.append(line.rpartition(" ")[0])
                return
            self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\n"
                             b"Content-Length: 2\r\n\r\n{}")


class Resending(gate.GateTest):
    """Walks all routes of the OpenAPI document, in both forms."""

    nodes = 1
    options = NAMES

    def walk(self, nginx, **headers):
        """Yields each request with its response."""
        self.addCleanup(nginx.stop)
        paths = self.gate.ask("GET", "/openapi.json").json["paths"]
        routes = [(method.upper(), re.sub("{.*?}", "a%2Fb", path))
                  for path in paths for method in paths[path]]
        self.assertIn(("PUT", "/resources/a%2Fb/a%2Fb"), routes)
        for (method, path), (host, prefix) in itertools.product(routes, FORMS):
            for _ in range(2):  # Each gateway is the first choice once.
                with contextlib.closing(http.client.HTTPConnection("127.0.0.1", nginx.plain_port)) as client:
                    client.request("GET", f"{prefix}/livez", headers={"Host": host})
                    client.getresponse().read()  # nginx also resends if a kept connection fails.
                    client.request(method, f"{prefix}{path}?x=%26", headers={"Host": host, **headers})
                    yield f"{method} {path}?x=%26", client.getresponse()

    def test_only_reads_are_sent_twice(self):
        dying = self.enterContext(socketserver.ThreadingTCPServer(("127.0.0.1", 0), DyingGateway))
        dying.requests = []
        threading.Thread(target=dying.serve_forever, args=(0.05,)).start()
        self.addCleanup(dying.shutdown)
        nginx = Nginx(self.cluster, [f"127.0.0.1:{dying.server_address[1]}"])
        for request, response in self.walk(nginx, Die=1):
            is_read = request.startswith("GET") and "/login/callback" not in request
            self.assertEqual((response.status, dying.requests[:2]), (502, [request] * (2 if is_read else 1)))
            dying.requests.clear()

    def test_a_city_with_a_hyphen(self):
        nginx = Nginx(self.cluster, [self.gate.listen], city="new-york")
        self.addCleanup(nginx.stop)
        created = nginx.ask("PUT", "/new-york/consumers/mail", {"from_seq": 1}, Host="cities.example")
        self.assertEqual(created.status, 201)

    def test_unsent_requests_fail_over(self):
        nginx = Nginx(self.cluster, [f"127.0.0.1:{harness.reserve_ports(1)}", self.gate.listen])
        for request, response in self.walk(nginx):
            self.assertIn("X-Content-Type-Options", response.headers, f"no gateway has received {request}")
        self.assertRegex(nginx.log.read_text(), "Connection refused.*POST /resources/")

    def test_a_failed_gateway_puts_no_query_into_the_logs(self):
        nginx = Nginx(self.cluster, [f"127.0.0.1:{harness.reserve_ports(1)}", self.gate.listen],
                      logs_errors=False)
        for name, prefix in 2 * FORMS:
            response = nginx.ask("GET", f"{prefix}/orders?machine=m&by=phone&prefix=private", Host=name)
            self.assertEqual(response.status, 404)
        nginx.stop()
        logs = "".join((nginx.log.parent / name).read_text() for name in ("error.log", "quorder.log"))
        self.assertIn("502, 404", logs)
        self.assertNotIn("private", logs + nginx.log.read_text())


class Https(gate.GateTest):
    """The gateway has the certificate that first-cluster.md creates."""

    nodes = 1

    def start_gateway(self, folder, names):
        harness.ctl("cert", "make", folder, names[0], *names, "127.0.0.1")
        return gate.SecureGate(self.cluster, folder / "ca.pem", "--cert-file", folder / f"{names[0]}.pem",
                               "--key-file", folder / f"{names[0]}.key", *NAMES, port=11)

    def test_nginx_verifies_the_gateway(self):
        manual = (harness.ROOT / "docs/operate/first-cluster.md").read_text()
        names = re.search("cert make certs gate (.*)", manual)[1].split()
        ours, theirs = self.cluster.directory / "ours", self.cluster.directory / "theirs"
        for folder in ours, theirs:
            harness.ctl("cert", "ca", folder)
        server = self.start_gateway(ours, names)
        nginx = Nginx(self.cluster, [server.listen], authority=ours / "ca.pem")

        def statuses():
            return {nginx.ask(method, f"{prefix}/consumers/mail", body, Host=host).status
                    for host, prefix in FORMS for method, body in (("PUT", {"from_seq": 1}), ("GET", None))}

        self.assertEqual(statuses(), {200, 201})
        with WebSocket(nginx, "/feed") as feed:
            self.assertEqual(feed.status, 101)
        for impostor in (theirs, names), (ours, ["other.example"]):
            server.stop()
            server = self.start_gateway(*impostor)
            self.assertEqual(statuses(), {502})


class Sizes(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        company, cls.issuer = issuer.Company("sizes"), issuer.Issuer(issuer.Key("first", "EC"))
        cls.addClassCleanup(cls.issuer.end)
        server = company.gate(cls.issuer.url, "--oidc-client-id", "page", "--trusted-proxy", "127.0.0.1")
        cls.nginx = Nginx(company.cluster, [server.listen])
        size = (16384 - len(cls.issuer.token(pad=""))) * 3 // 4
        tokens = (cls.issuer.token(pad="x" * (size - less)) for less in range(4))
        cls.jwt = next(one for one in tokens if len(one) <= 16384)

    def in_both_forms(self, method, path, body=None, **headers):
        """Yields the answers. nginx selects the buffers for a request's head by the name in TLS."""
        context = ssl.create_default_context(cafile=self.nginx.log.parent / "api.pem")
        context.check_hostname = False
        for name, prefix in FORMS:
            with contextlib.closing(http.client.HTTPConnection(name)) as connection:
                plain = socket.create_connection(("127.0.0.1", self.nginx.port), harness.HANG)
                connection.sock = context.wrap_socket(plain, server_hostname=name)
                connection.request(method, prefix + path, body, headers)
                yield gate.Answer(connection.getresponse())

    def ask(self, status, method, path, body=None):
        answers = list(self.in_both_forms(method, path, body, Authorization=f"Bearer {self.jwt}"))
        self.assertEqual([one.status for one in answers], [status] * 2, answers)
        return answers

    def test_the_longest_query_with_the_longest_jwt(self):
        self.ask(200, "HEAD", "/feed?" + urllib.parse.urlencode([("id", uuid.uuid4()) for _ in range(256)]))

    def test_the_longest_session(self):
        self.issuer.renewals = {"r" * 3900: {"access_token": self.jwt, "refresh_token": "s" * 3900}}
        for renewed in self.in_both_forms("POST", "/login/renew", Cookie=f"quorder_refresh={'r' * 3900}"):
            self.assertEqual(renewed.status, 204, renewed)
        cookies = "; ".join(one.partition(";")[0] for one in renewed.headers.get_all("Set-Cookie"))
        self.assertGreater(len(cookies), 16384 + 3900)
        self.assertEqual([one.status for one in self.in_both_forms("GET", "/principal", Cookie=cookies)],
                         [200, 200])

    def test_the_largest_body_and_a_full_page(self):
        operations = [{"op": "create", "id": f"o-{n}", "machine": "bench", "attributes": {"note": "x" * 200}}
                      for n in range(1000)]
        body = json.dumps({"operations": operations, "atomic": True, "request_id": "large"}).ljust(4 << 20)
        self.ask(200, "POST", "/batch", body)
        for page in self.ask(200, "GET", "/orders?machine=bench&limit=1000"):
            self.assertEqual(len(page.json["orders"]), 1000)


class Site(market.MarketTest):
    """Two gateways for owners."""

    options = (*market.MarketTest.options, "--trusted-proxy", "127.0.0.1")

    def setUp(self):
        self.order = self.id().rpartition(".")[2]
        self.market.create(self.order, customer="c")

    def start_nginx(self, second):
        self.nginx = Nginx(self.cluster, [self.gate.listen, second])
        self.addCleanup(self.nginx.stop)

    def read(self):
        return self.nginx.ask("GET", f"/orders/{self.order}", Authorization=self.bearer("c"))

    def change(self, key):
        return self.nginx.ask("POST", f"/orders/{self.order}/events/change", {}, Idempotency_Key=key,
                              Authorization=self.bearer("c"))

    def test_large_uploads_without_a_login(self):
        self.start_nginx(self.other_gate("--owners", *self.options).listen)
        for _ in range(10):
            refused = self.nginx.ask("POST", f"/orders/{self.order}/events/change", b" " * 3_000_000)
            self.assertIn(refused.status, (413, 502))  # nginx can miss an answer that precedes the body.
            self.assertEqual(self.read().status, 200)

    def test_restarts_in_turn(self):
        second, ending, keys = self.other_gate("--owners", *self.options), threading.Event(), []
        self.start_nginx(second.listen)

        def use_the_app():
            while not ending.is_set():
                self.assertEqual(self.read().status, 200)
                key = f"k-{len(keys)}"
                # An event that is in flight at the moment when a gateway ends must be repeated.
                self.assertIn(200, (self.change(key).status for _ in range(3)))
                keys.append(key)

        with futures.ThreadPoolExecutor() as pool:
            app = pool.submit(use_the_app)
            try:
                for server in self.gate, second, self.gate, second:
                    self.assertEqual(server.stop(), 0)
                    self.assertEqual([self.change("once").status for _ in range(2)], [200, 200])
                    server.start()
            finally:
                ending.set()
            app.result()
        self.assertEqual(self.read().json["version"], 2 + len(keys))

    def test_a_dead_host(self):
        # The kernel drops attempts to connect to a listener whose backlog is full.
        dead = self.enterContext(socket.create_server(("127.0.0.1", 0), backlog=0))
        self.enterContext(socket.create_connection(dead.getsockname()))
        self.start_nginx(f"127.0.0.1:{dead.getsockname()[1]}")
        with futures.ThreadPoolExecutor() as pool:
            self.assertEqual([one.status for one in pool.map(self.change, "abcd")], [200] * 4)
        self.assertRegex(self.nginx.log.read_text(), "timed out .* while connecting to upstream.*POST")
        self.assertEqual(self.read().json["version"], 5)

    def test_a_gateway_without_keys(self):
        provider = issuer.Issuer()
        self.addCleanup(provider.end)
        provider.is_down = True
        second = gate.Gate(self.cluster, "--owners", "--oidc-issuer", provider.url, "--oidc-audience",
                           "quorder", "--oidc-map", f"kind:customer={self.market.file('customer')}", port=11)
        self.addCleanup(second.stop)
        self.start_nginx(second.listen)
        self.assertEqual([self.read().status for _ in range(4)], [200] * 4)
        answers = {one.status: one for one in map(self.change, "ab")}
        self.assertEqual((sorted(answers), answers[503].json["applied"]), ([200, 503], False))
