"""
Goal: a gateway without access control answers only to its own names, and no other gateway loses a client.
Method: send requests with other values of `Host` to gateways in front of a real node.
"""

import harness
from harness import eventually, gate

FOREIGN = "other.example:7480"
UPGRADE = {"Connection": "Upgrade", "Upgrade": "websocket", "Sec_WebSocket_Version": "13",
           "Sec_WebSocket_Key": "dGhlIHNhbXBsZSBub25jZQ=="}


def status(server: gate.Gate, host: str) -> int:
    return int(server.ask("GET", "/livez", Host=host).status)


class Hosts(gate.GateTest):
    nodes = 1

    def start(self, *options: str, address: str = "127.0.0.1") -> gate.Gate:
        server = gate.Gate(self.cluster, "--listen", f"{address}:{self.cluster.base + 11}", *options, port=11)
        self.addCleanup(server.stop)
        eventually(lambda: status(server, FOREIGN) != 503, what="the first answer of the node")
        return server

    def test_loopback_rejects_every_request_for_a_foreign_name(self) -> None:
        server = self.start()
        for path, headers in ("/", {}), ("/orders?machine=bench", {}), ("/feed", {}), ("/feed", UPGRADE):
            answer = server.ask("GET", path, Host=FOREIGN, **headers)
            self.assertEqual(answer.status, 403, path)
            self.assertIn("--allow-host", answer.json["detail"])
        answer = server.ask("POST", "/orders", {"machine": "bench", "id": "foreign"}, Host=FOREIGN,
                            Origin=f"http://{FOREIGN}", Sec_Fetch_Site="same-origin")
        self.assertEqual((answer.status, server.ask("GET", "/orders/foreign").status), (403, 404))
        for host in "localhost", "LocalHost:1", "10.0.0.9:80", "[::1]:7480":
            self.assertEqual(status(server, host), 200, host)
        for host in "localhost.example", "127.0.0.1.example", "local":
            self.assertEqual(status(server, host), 403, host)
        self.assertNotIn("warning", server.log.read_text())

    def test_listed_names(self) -> None:
        server = self.start("--allow-host", "Orders.example", "--allow-origin", "http://shop.example:8000")
        for host in "orders.example", "shop.example":
            answer = server.ask("POST", "/orders", {"machine": "bench"}, Host=host, Origin=f"http://{host}")
            self.assertEqual(answer.status, 201, host)
        self.assertEqual(status(server, "orders.example.other"), 403)

    def test_origins_lock_out_no_client_on_other_addresses(self) -> None:
        server = self.start("--allow-origin", "https://shop.example", address="0.0.0.0")
        eventually(lambda: "--allow-host" in server.log.read_text(), what="the warning")
        self.assertEqual(server.ask("GET", "/machines", Host=FOREIGN, Origin=f"http://{FOREIGN}").status, 200)

    def test_a_name_starts_the_check_on_other_addresses(self) -> None:
        server = self.start("--allow-host", "gate", address="0.0.0.0")
        self.assertEqual([status(server, host) for host in ("gate:7480", "10.0.0.9", FOREIGN)],
                         [200, 200, 403])

    def test_a_name_has_no_scheme_or_port(self) -> None:
        for name in "", "http://gate", "gate:7480":
            done = harness.run([self.gate.program, "--allow-host", name], capture_output=True, text=True)
            self.assertEqual(done.returncode, 2)
            self.assertIn("without a scheme or a port", done.stderr)


class Outage(gate.GateTest):
    nodes = 1

    def test_a_foreign_name_may_retry_until_a_node_has_answered(self) -> None:
        self.gate.stop()
        self.cluster.kill(1)
        self.gate.start()
        self.assertEqual((status(self.gate, FOREIGN), status(self.gate, "localhost")), (503, 200))
        self.cluster.restart(1)
        eventually(lambda: status(self.gate, FOREIGN) == 403, what="the refusal")
