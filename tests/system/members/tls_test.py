"""
Goal: nodes encrypt the connections of clients and members. TLS can be introduced, and certificates can
be replaced, without stopping the cluster.
Method: create certificates with quorderctl, and use Python's own TLS as the client. The nodes of a running
cluster get their new settings one after the other, while clients change orders.
"""

import contextlib
import os
import pathlib
import shutil
import socket
import ssl
import tempfile
import threading
import time
import unittest
import urllib.request

import pytest

import harness
from harness import CTL

OLD_CERTIFICATE = harness.BUILD / "tests" / "support" / "old_certificate"
DAY = 24 * 3600


@pytest.mark.slow
class Tls(harness.Test):
    machines = (harness.TOGGLE,)
    exit_statuses = (harness.REMOVED,)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.certs = cls.cluster.directory / "certs"
        cls.secret = cls.cluster.directory / "secret"
        cls.secret.touch(mode=0o600)
        cls.secret.write_text("a secret of the cluster\n")
        cls.certificate("ca")
        cls.certificate("make", "node", "127.0.0.1")
        cls.certificate("make", "billing")
        cls.context = ssl.create_default_context(cafile=str(cls.certs / "ca.pem"))
        # Each node has its own copies of the certificate and key, because a test replaces the files of
        # one node.
        for n in cls.cluster.all():
            cls.install(n, "node")

    @classmethod
    def certificate(cls, verb, *words):
        harness.run([CTL, "cert", verb, cls.certs, *words], check=True, capture_output=True)

    @classmethod
    def install(cls, n, name):
        for suffix in ("key", "pem"):
            shutil.copy(cls.certs / f"{name}.{suffix}", cls.certs / f"node-{n}.{suffix}")

    @classmethod
    def settings(cls, n, *more):
        return ("--tls-cert-file", str(cls.certs / f"node-{n}.pem"),
                "--tls-key-file", str(cls.certs / f"node-{n}.key"),
                "--tls-client-ca-file", str(cls.certs / "ca.pem"),
                "--secret-file", str(cls.secret), *more)

    def links(self, n):
        """Returns for each other member whether the newest link between it and node n uses TLS."""
        found = {}
        for line in self.cluster.log(n).read_text().splitlines():
            if " link_up " in line:
                fields = dict(word.split("=", 1) for word in line.split() if "=" in word)
                found[int(fields["member"])] = fields["tls"] == "true"
        return found

    def open_tls(self, n, **files):
        """Returns a TLS connection to node n that uses the client certificate in `files`."""
        context = ssl.create_default_context(cafile=str(self.certs / "ca.pem"))
        context.load_cert_chain(**files)
        host, port = self.cluster.address(n).split(":")
        return context.wrap_socket(socket.create_connection((host, int(port)), timeout=harness.HANG),
                                   server_hostname=host)

    def expiry(self, n):
        url = f"https://{self.cluster.address(n)}/metrics"
        with urllib.request.urlopen(url, context=self.context) as answer:
            for line in answer.read().decode().splitlines():
                if line.startswith("quorder_tls_certificate_expiry_seconds "):
                    return int(line.split()[1])
        return None

    def test_1_move_from_plain_to_required(self):
        cluster = self.cluster
        walker = harness.Walker(cluster, "w", 20, self.rng.random(), window=4, rest=0.02)
        walker.start()
        empty = cluster.directory / "empty"
        empty.touch(mode=0o600)
        # First, the nodes get certificates and a secret. The old secret is an empty file, so they also
        # accept members that have no secret yet. Then, TLS is required.
        steps = (("--old-secret-file", str(empty), "--tls-required", "false"), ("--tls-required", "true"))
        for step in steps:
            for n in cluster.all():
                cluster.restart(n, *self.settings(n, *step))
                harness.load([walker], 40)
                cluster.leader()
            harness.Connection.tls = self.context  # From now on, clients connect with TLS.
        walker.finish()
        cluster.digests()
        for n in cluster.all():
            self.assertEqual(self.links(n), {other: True for other in cluster.others(n)})

    def test_2_plain_connections_are_refused(self):
        for n in self.cluster.all():
            for path, status in (("/livez", 200), ("/readyz", 200), ("/metrics", 403), ("/", 403)):
                self.assertEqual(self.cluster.ask_http(n, path)[0], status, path)
            self.assertEqual(self.cluster.ask_http(n, "/metrics", "POST", "")[0], 403)
        tls, harness.Connection.tls = harness.Connection.tls, None
        self.addCleanup(setattr, harness.Connection, "tls", tls)
        with self.cluster.connect(1) as connection:
            self.assertEqual(self.refused(103, connection.call, "ping")["needs"], "tls")
            self.assertEqual(connection.read_to_end(), ([], True))

    def control(self, *words, **environment):
        """Runs quorderctl. Returns its exit status and its messages."""
        done = harness.run([CTL, "-e", ",".join(self.cluster.addresses()), *words],
                           env=dict(os.environ, **environment), capture_output=True, text=True,
                           check=False)
        return done.returncode, done.stderr

    def test_3_tools(self):
        authority, other = str(self.certs / "ca.pem"), str(self.certs / "billing.pem")
        count = ("order", "count", "toggle")
        self.assertEqual(self.control("--ca-file", authority, *count), (0, ""))
        self.assertEqual(self.control(*count, QUORDER_CA_FILE=authority), (0, ""))
        for status, message, words in (
                (7, "the node requires TLS", ()),
                (3, "the certificate was rejected", ("--ca-file", other)),
                (3, "IP address mismatch|hostname mismatch",
                 ("--ca-file", authority, "--server-name", "db1"))):
            found, messages = self.control("-t", "1s", *words, *count)
            self.assertEqual(found, status, messages)
            self.assertRegex(messages, message)
        for words in ("ping",), ("backup", "follow", str(self.cluster.directory / "followed")):
            self.assertEqual(self.control(*words)[0], 7, words)
        backup = str(self.cluster.directory / "backup.tar")
        for words in ("create", backup), ("follow", str(self.cluster.directory / "followed")):
            self.assertEqual(self.control("--ca-file", other, "backup", *words)[0], 3, words)
        self.assertEqual(self.control("--ca-file", authority, "backup", "create", backup)[0], 0)

    def test_3_certificates_of_clients(self):
        billing = {"certfile": self.certs / "billing.pem", "keyfile": self.certs / "billing.key"}
        with self.open_tls(1, **billing) as client:
            client.sendall(b"GET /livez HTTP/1.0\r\n\r\n")
            self.assertIn(b"200 OK", client.recv(1000))
        other = self.cluster.directory / "other"
        for words in (("ca", other), ("make", other, "billing")):
            harness.run([CTL, "cert", *words], check=True, capture_output=True)
        stranger = {"certfile": other / "billing.pem", "keyfile": other / "billing.key"}
        # The client learns that the node rejects its certificate only at the first read, after the
        # handshake.
        with self.assertRaisesRegex(ssl.SSLError, "unknown ca"):
            with self.open_tls(1, **stranger) as client:
                client.recv(1)

    def test_3_certificate_names_the_principal(self):
        context = ssl.create_default_context(cafile=str(self.certs / "ca.pem"))
        context.load_cert_chain(self.certs / "billing.pem", self.certs / "billing.key")
        self.addCleanup(setattr, harness.Connection, "tls", harness.Connection.tls)
        harness.Connection.tls = context
        self.cluster.repeat_after_elections(self.check_principal)

    def check_principal(self, _):
        root = ("--ca-file", str(self.certs / "ca.pem"), "--secret-file", str(self.secret), "access")
        with self.cluster.connect(self.cluster.leader()) as client:
            # The connection is established before the principal (user) `billing` is created.
            client.call("ping")
            self.assertEqual(self.control(*root, "put", "billing", "--may", "read")[0], 0)
            self.assertEqual(self.control(*root, "on")[0], 0)
            self.addCleanup(self.control, *root, "off")
            client.call("machine.list")
            self.assertEqual(client.call("hello")["principal"], "billing")
            self.refused(102, client.call, "hello", token="wrong")
            self.refused(102, client.call, "machine.list")

    def test_4_changed_certificates(self):
        """A node uses new files within 10 s, and keeps the old ones while the new ones are invalid."""
        before = self.expiry(1)
        (self.certs / "node-1.key").write_text("no key")
        harness.eventually(lambda: "certificate_unusable" in self.cluster.log(1).read_text(),
                           what="a warning")
        self.assertEqual(self.expiry(1), before)
        harness.run([OLD_CERTIFICATE, self.certs, "yesterday", "127.0.0.1", "1"], check=True)
        self.install(1, "yesterday")
        changed = time.monotonic()
        harness.eventually(lambda: self.expiry(1) != before, what="the new certificate")
        print(f"the new certificate was used after {time.monotonic() - changed:.1f} s", flush=True)
        self.assertAlmostEqual(self.expiry(1), time.time() + 364 * DAY, delta=DAY / 2)

    def test_4_join(self):
        """A new member first contacts the cluster as a client, and then fetches its state over a link
        between members. Both must work with TLS."""
        os.environ["QUORDER_CA_FILE"] = str(self.certs / "ca.pem")
        self.addCleanup(os.environ.pop, "QUORDER_CA_FILE")
        self.install(4, "node")
        self.cluster.join(4, *self.settings(4, "--tls-required", "true"))
        self.cluster.digests()
        self.assertEqual(set(self.links(4).values()), {True})
        with self.cluster.client() as client:
            client.call("member.change", id=4, action="remove")
        harness.eventually(lambda: self.cluster.ended(4), what="the end of the removed member")
        self.cluster.left.add(4)

    def test_5_expired_certificates_keep_the_majority(self):
        harness.run([OLD_CERTIFICATE, self.certs, "expired", "127.0.0.1", "500"], check=True)
        harness.Connection.tls = ssl.create_default_context(cafile=str(self.certs / "ca.pem"))
        with self.cluster.at(2) as client:
            client.call("order.create", id="e", machine="toggle")
        for n in self.cluster.all():
            self.install(n, "expired")
        self.cluster.stop()
        self.cluster.start()
        with self.assertRaisesRegex(harness.Gone, "certificate has expired"):
            self.cluster.connect(1)
        harness.Connection.tls.check_hostname = False
        harness.Connection.tls.verify_mode = ssl.CERT_NONE
        with self.cluster.at(2) as client:
            receipt = client.call("order.transition", id="e", event="go")
        self.assertEqual(receipt["version"], 2)


class Relay(threading.Thread):
    """Accepts connections on a port of 127.0.0.1 and forwards them to the port `to`, as an attacker between
    two members would do. With the TLS contexts `server` and `client`, it decrypts the data: it has one TLS
    connection with each side."""

    def __init__(self, to, server=None, client=None):
        super().__init__(daemon=True)
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        self.to, self.server, self.client = to, server, client
        self.start()

    def run(self):
        while True:
            near = self.listener.accept()[0]
            try:
                far = socket.create_connection(("127.0.0.1", self.to))
                if self.server is not None:
                    near = self.server.wrap_socket(near, server_side=True)
                    far = self.client.wrap_socket(far)
            except OSError:  # The other member has not started yet, or a side has closed.
                near.close()
                continue
            for pair in ((near, far), (far, near)):
                threading.Thread(target=self.copy, args=pair, daemon=True).start()

    @staticmethod
    def copy(source, sink):
        try:
            while data := source.recv(1 << 16):
                sink.sendall(data)
        except OSError:
            pass
        for end in (source, sink):
            with contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)


class RelayBetweenMembers(unittest.TestCase):
    """Two members that reach each other only through relays."""

    def start(self, n, ports, listen):
        data = self.directory / f"node-{n}"
        quorderd = harness.BUILD / "src" / "server" / "quorderd"
        members = [word for m in (1, 2) for word in ("--member", f"{m}=127.0.0.1:{ports[m]}")]
        harness.run([quorderd, "init", "--data", data, "--cluster", "relay", "--id", str(n),
                     *members], check=True, capture_output=True)
        with open(self.directory / f"{n}.log", "wb") as log:
            node = harness.Process([
                quorderd, "--data", data, "--listen", f"127.0.0.1:{listen}", "--secret-file",
                self.directory / "secret", "--tls-cert-file", self.directory / "certs" / "node.pem",
                "--tls-key-file", self.directory / "certs" / "node.key", "--tls-required", "false"],
                stdout=log, stderr=log)
        self.addCleanup(node.wait)
        self.addCleanup(node.kill)

    def run_members(self, ends_tls):
        """Returns whether the members elect a leader."""
        self.directory = pathlib.Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.directory)
        certs = self.directory / "certs"
        for words in (("ca", certs), ("make", certs, "node", "127.0.0.1")):
            harness.run([CTL, "cert", *words], check=True, capture_output=True)
        (self.directory / "secret").touch(mode=0o600)
        (self.directory / "secret").write_text("a secret of the cluster\n")
        base = harness.reserve_ports()
        ports = {n: base + n for n in (1, 2)}
        server, client = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        server.load_cert_chain(certs / "node.pem", certs / "node.key")
        client.check_hostname = False
        client.verify_mode = ssl.CERT_NONE
        relays = {n: Relay(port, *((server, client) if ends_tls else ())).port
                  for n, port in ports.items()}
        for n, port in ports.items():
            self.start(n, relays, port)
        outcomes = {"reason=secret_wrong": False, " leading ": True}

        def outcome():
            logs = "".join((self.directory / f"{n}.log").read_text() for n in (1, 2))
            return [leads for words, leads in outcomes.items() if words in logs]

        return harness.eventually(outcome, what="a leader or a refusal")[0]

    def test_relay_that_forwards_bytes(self):
        self.assertTrue(self.run_members(ends_tls=False))

    def test_relay_that_ends_tls_is_rejected(self):
        self.assertFalse(self.run_members(ends_tls=True))
