"""
Goal: quorder-gate serves HTTPS, and connects to nodes that require TLS. A resumed session never outlives its
certificate.
Method: run a node and a gateway with certificates from quorderctl, and send requests with Python's
HTTPS client.
"""

import collections
import pathlib
import shutil
import socket
import ssl
import tempfile
import time

import msgpack

import harness
from harness import CTL, gate, pki
from harness.gate import SecureGate
from harness.jumping_clock import HostClock

TICKET_S = 3600
Handshake = collections.namedtuple("Handshake", "session is_resumed name")


def shake_hands(server, earlier=None, plain=None):
    """Sends a request on a new connection, or on the socket `plain`. Offers the session of `earlier`."""
    plain = plain or socket.create_connection(("127.0.0.1", server.port), harness.HANG)
    with server.context.wrap_socket(plain, server_hostname="127.0.0.1",
                                    session=earlier and earlier.session) as secure:
        secure.sendall(b"GET /livez HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n")
        assert secure.recv(4096).startswith(b"HTTP/1.1 200")  # Tickets arrive before the response.
        return Handshake(secure.session, secure.session_reused, secure.getpeercert()["subject"][0][0][1])


class Tls(harness.Test):
    nodes = 1

    @classmethod
    def setUpClass(cls):
        cls.directory = pathlib.Path(tempfile.mkdtemp())
        cls.addClassCleanup(shutil.rmtree, cls.directory)
        for words in (("ca", cls.directory), ("make", cls.directory, "node", "127.0.0.1"),
                      ("make", cls.directory, "gate", "127.0.0.1", "gate.example")):
            harness.run([CTL, "cert", *words], check=True, capture_output=True)
        secret = cls.directory / "secret"
        secret.touch(mode=0o600)
        secret.write_text("a secret of the cluster\n")
        cls.authority = cls.directory / "ca.pem"
        cls.flags = ("--tls-cert-file", str(cls.directory / "node.pem"),
                     "--tls-key-file", str(cls.directory / "node.key"),
                     "--secret-file", str(secret), "--tls-required", "true")
        harness.Connection.tls = ssl.create_default_context(cafile=str(cls.authority))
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

    def start_gateway(self, **keywords):
        """Returns a gateway whose files are in `live`, and the certificates."""
        files = pki.Pki(tempfile.mkdtemp(dir=self.directory))
        files.issue("root", extensions=pki.AUTHORITY)
        files.issue("issuing", "root", 10, pki.AUTHORITY)
        files.issue("live", "root", 20, pki.HOST)
        (self.cluster.directory / "gate-10.log").unlink(missing_ok=True)  # Has the lines of earlier tests.
        server = SecureGate(self.cluster, files.cert("root"), "--ca-file", self.authority,
                            "--cert-file", files.cert("live"), "--key-file", files.key("live"), **keywords)
        self.addCleanup(server.kill)
        return server, files

    def test_a_renewed_certificate_needs_no_restart(self):
        server, files = self.start_gateway()

        def days_left():
            name, value = server.ask("GET", "/metrics").text.splitlines()[-1].split()
            self.assertEqual(name, "quorder_tls_certificate_expiry_seconds")
            return round((int(value) - time.time()) / pki.DAY)

        def served_name():
            connection = server.connect()
            connection.connect()
            with connection.sock as secure:
                return secure.getpeercert()["subject"][0][0][1]

        files.issue("renewed", "issuing", 30, pki.HOST)
        files.key("renewed").replace(files.key("live"))
        harness.eventually(lambda: "is not the private key" in server.log.read_text(), what="a warning")
        self.assertEqual((served_name(), days_left()), ("live", 20))
        older = server.connect()
        self.addCleanup(older.close)
        older.connect()
        files.join("live", "renewed", "issuing")
        harness.eventually(lambda: served_name() == "renewed", what="the new certificate")
        self.assertEqual(days_left(), 10)
        older.request("GET", "/livez")
        self.assertEqual(older.getresponse().status, 200)
        self.assertEqual(server.stop(), 0)

    def test_a_session_ends_with_its_certificate(self):
        server, files = self.start_gateway()
        waiting = self.enterContext(socket.create_connection(("127.0.0.1", server.port), harness.HANG))
        first = shake_hands(server)
        files.issue("renewed", "root", 30, pki.HOST)
        files.key("renewed").replace(files.key("live"))
        harness.eventually(lambda: "is not the private key" in server.log.read_text(), what="a warning")
        self.assertTrue(shake_hands(server, first).is_resumed)
        files.join("live", "renewed")
        harness.eventually(lambda: shake_hands(server).name == "renewed", what="the new certificate")
        late = shake_hands(server, plain=waiting)
        self.assertEqual(late.name, "live")
        for old in first, late:
            renewed = shake_hands(server, old)
            self.assertEqual((renewed.is_resumed, renewed.name), (False, "renewed"))
        self.assertTrue(shake_hands(server, renewed).is_resumed)
        self.assertEqual(server.stop(), 0)
        server.start()
        self.assertFalse(shake_hands(server, renewed).is_resumed)

    def test_a_session_expires(self):
        clock = HostClock()
        self.addCleanup(clock.close)
        server, _ = self.start_gateway(environment=clock.variables)
        first = shake_hands(server)
        self.assertEqual(first.session.ticket_lifetime_hint, TICKET_S)
        clock.set_ahead(TICKET_S // 2)
        resumed = shake_hands(server, first)
        self.assertTrue(resumed.is_resumed)
        clock.set_ahead(TICKET_S + 1)
        self.assertFalse(shake_hands(server, first).is_resumed)
        self.assertFalse(shake_hands(server, resumed).is_resumed, "resumption does not extend a session")
        clock.set_ahead(20 * pki.DAY - TICKET_S // 2)
        last = shake_hands(server)
        self.assertTrue(shake_hands(server, last).is_resumed)
        clock.set_ahead(20 * pki.DAY)
        self.assertFalse(shake_hands(server, last).is_resumed, "the certificate has expired")

    def test_tls_1_2_is_not_resumed(self):
        server, _ = self.start_gateway()
        server.context.maximum_version = ssl.TLSVersion.TLSv1_2
        first = shake_hands(server)
        self.assertFalse(first.session.has_ticket)
        self.assertFalse(shake_hands(server, first).is_resumed)

    def test_a_node_issues_no_tickets(self):
        """A resumed session would skip the verification of the client's certificate."""
        plain = socket.create_connection(("127.0.0.1", self.cluster.base + 1), harness.HANG)
        with harness.Connection.tls.wrap_socket(plain, server_hostname="127.0.0.1") as secure:
            secure.sendall(msgpack.packb([0, 1, "ping", [{}]]))
            self.assertTrue(secure.recv(4096))
            self.assertFalse(secure.session.has_ticket)

    def test_versions_of_tls(self):
        server, _ = self.start_gateway()
        for version, accepted in (("tls1", False), ("tls1_1", False), ("tls1_2", True), ("tls1_3", True)):
            done = harness.run(["openssl", "s_client", "-connect", server.listen, f"-{version}",
                                "-cipher", "ALL:@SECLEVEL=0"], input=b"", capture_output=True, check=False)
            self.assertEqual(done.returncode == 0, accepted, version)
        self.assertEqual(server.stop(), 0)
