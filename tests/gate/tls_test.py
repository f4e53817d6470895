#!/usr/bin/python3
"""
Goal: quorder-gate serves HTTPS, and connects to nodes that require TLS.
Method: run a node and a gateway with certificates from quorderctl, and send requests with Python's
HTTPS client.
"""

import http.client
import pathlib
import shutil
import ssl
import subprocess
import tempfile

import gate
import quorder

CTL = quorder.BUILD / "tools" / "ctl" / "quorderctl"


class SecureGate(gate.Gate):
    """A gateway whose clients trust one certificate authority."""

    def __init__(self, cluster, authority, *options):
        self.context = ssl.create_default_context(cafile=str(authority))
        super().__init__(cluster, *options)

    def connect(self, timeout=60):
        return http.client.HTTPSConnection("127.0.0.1", self.port, timeout=timeout,
                                           context=self.context)


class Tls(quorder.Test):
    nodes = 1

    @classmethod
    def setUpClass(cls):
        cls.directory = pathlib.Path(tempfile.mkdtemp())
        cls.addClassCleanup(shutil.rmtree, cls.directory)
        for words in (("ca", cls.directory), ("make", cls.directory, "node", "127.0.0.1"),
                      ("make", cls.directory, "gate", "127.0.0.1", "gate.example")):
            subprocess.run([CTL, "cert", *words], check=True, capture_output=True)
        secret = cls.directory / "secret"
        secret.touch(mode=0o600)
        secret.write_text("a secret of the cluster\n")
        cls.authority = cls.directory / "ca.pem"
        cls.flags = ("--tls-cert-file", str(cls.directory / "node.pem"),
                     "--tls-key-file", str(cls.directory / "node.key"),
                     "--secret-file", str(secret), "--tls-required", "true")
        quorder.Connection.tls = ssl.create_default_context(cafile=str(cls.authority))
        super().setUpClass()

    def test_orders_over_https(self):
        server = SecureGate(self.cluster, self.authority, "--ca-file", self.authority,
                            "--cert-file", self.directory / "gate.pem",
                            "--key-file", self.directory / "gate.key")
        self.addCleanup(server.kill)
        server.put_machines("order")
        stream = gate.Stream(server, "?machine=order&from_seq=1")
        self.addCleanup(stream.close)
        created = server.ask("POST", "/orders", {"machine": "order", "attributes": gate.SHOP})
        self.assertEqual(created.status, 201, created)
        self.assertEqual(stream.next()[2]["id"], created.json["id"])
        # The gateway's own web page may send requests. Its origin has the scheme https, so the same
        # host with http is rejected.
        for origin, status in ((f"https://{server.listen}", 200), (f"http://{server.listen}", 403)):
            self.assertEqual(server.ask("GET", "/machines", Origin=origin).status, status, origin)
        self.assertIn(f"https://{server.listen}/", server.log.read_text())
        self.assertEqual(server.stop(), 0)


if __name__ == "__main__":
    quorder.main()
