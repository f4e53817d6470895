"""
Goal: both forms of cluster/nginx.conf work.
Method: Debian's nginx runs the file with other ports and paths, in front of two clusters.
"""

import copy
import gzip
import json
import os
import ssl

import pytest

import harness
from harness import gate, pki
from harness.websocket import WebSocket

os.environ["PATH"] += ":/usr/sbin"


class Nginx(gate.SecureGate):
    def __init__(self, cluster, graz, linz):
        directory, self.port = cluster.directory, cluster.base + 12
        files = pki.Pki(directory)
        files.issue("api", extensions=pki.HOST)
        self.context = ssl.create_default_context(cafile=files.cert("api"))
        self.listen, self.log = "orders.example", directory / "nginx.log"
        text = (harness.ROOT / "cluster/nginx.conf").read_text()
        for old, new in (("listen 443", f"listen 127.0.0.1:{self.port}"), ("127.0.0.1:7480", graz.listen),
                         ("127.0.0.1:7482", graz.listen), ("127.0.0.1:7484", linz.listen),
                         ("/etc/quorder", directory), ("/var/log/nginx", directory)):
            text = text.replace(old, str(new))
        for name in "client_body", "proxy", "fastcgi", "uwsgi", "scgi":
            text += f"{name}_temp_path temporary;"
        (directory / "nginx.conf").write_text(
            f"daemon off; master_process off; pid nginx.pid; events {{}} http {{ access_log off; {text} }}")
        self.process = harness.Process(["nginx", "-p", directory, "-c", "nginx.conf", "-e", "stderr"],
                                       log=self.log)
        cluster.cleanups.callback(self.kill)
        harness.eventually(self.is_up)


@pytest.mark.needs("nginx")
class Proxy(gate.GateTest):
    nodes = 1
    options = ("--trusted-proxy", "127.0.0.1")

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        second = harness.Cluster("linz", nodes=1)
        cls.addClassCleanup(second.end)
        cls.linz = gate.Gate(second, *cls.options)
        cls.linz.put_machines("bench")
        cls.nginx = Nginx(cls.cluster, cls.gate, cls.linz)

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
