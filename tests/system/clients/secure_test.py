"""
Goal: a client passes all scenarios with TLS, a certificate of its own and a token.
Method: like scenarios_test.py, with access control on. The gates of the network end TLS.
"""

import hashlib
import hmac
import os
import select
import socket
import ssl
import threading
import time
from unittest import mock

import harness
from harness import pki
from system.clients import network, players, scenarios_test

SECRET = "a secret of the cluster"
TOKEN = "the token of the player"


def decrypt(outer, inner):
    """Copies between a TLS socket and a plain one. One thread does both, as OpenSSL requires."""
    with outer, inner:
        try:
            while True:
                source = outer if outer.pending() else select.select([outer, inner], [], [])[0][0]
                data = source.recv(1 << 16)
                if not data:
                    return
                (inner if source is outer else outer).sendall(data)
        except OSError:
            pass  # Either side may reset its connection.


class TlsStream(network.Stream):
    """A connection whose gate ends TLS, because the scenarios must read the messages that they delay."""

    context = None
    handshakes = 0

    def serve(self):
        try:
            if self.dialled.recv(1, socket.MSG_PEEK) == b"\x16":  # The first byte of a handshake.
                outer = self.context.wrap_socket(self.dialled, server_side=True)
                TlsStream.handshakes += 1
                self.dialled, inner = socket.socketpair()
                threading.Thread(target=decrypt, args=(outer, inner), daemon=True).start()
        except OSError:
            self.dialled.close()
            return
        super().serve()


def issue_certificates(directory):
    files = pki.Pki(directory / "pki")
    files.issue("ca", extensions=pki.AUTHORITY)
    files.issue("node", "ca", extensions=pki.HOST)
    files.issue("player", "ca")
    return files


def write_secret(cluster):
    secret = cluster.directory / "secret"
    secret.touch(mode=0o600)
    secret.write_text(SECRET)
    return "--secret-file", str(secret)


def require_tokens(cluster):
    """Turns on access control. From then on, the test's own connections send the token too."""
    at = int(time.time())
    proof = hmac.new(SECRET.encode(), f"quorder root {at}".encode(), "sha256").hexdigest()
    with cluster.connect(cluster.leader()) as root:
        root.call("hello", token=f"root.{at}.{proof}")
        root.call("access.put", name="player", tokens=[hashlib.sha256(TOKEN.encode()).hexdigest()],
                  may=["read", "write", "amend", "operate", "admin", "impersonate"])
        root.call("access.set", enabled=True)
    harness.Connection.token = TOKEN


def restart_with_tokens(stage):
    # Nodes that restart during a scenario keep their last options.
    secret = write_secret(stage.cluster)
    stage.cluster.kill_at_once(stage.cluster.all())
    for n in stage.cluster.all():
        stage.cluster.restart(n, "--listen", stage.network.real_addresses()[n - 1], *stage.flags, *secret)
    stage.cluster.leader()
    require_tokens(stage.cluster)
    stage.other.close()


class Secure(scenarios_test.Scenarios):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        files = issue_certificates(cls.cluster.directory)
        TlsStream.context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=files.cert("ca"))
        TlsStream.context.load_cert_chain(files.cert("node"), files.key("node"))
        TlsStream.context.verify_mode = ssl.CERT_REQUIRED
        network.Stream = TlsStream
        restart_with_tokens(cls)
        os.environ.update({
            "QUORDER_TOKEN": TOKEN, "QUORDER_CA_FILE": str(files.cert("ca")),
            "QUORDER_CERT_FILE": str(files.cert("player")), "QUORDER_KEY_FILE": str(files.key("player"))})

    def start_player(self, scenario):
        # The second cluster answers an unknown token so late that the client takes it for hanging.
        compares_ids = "second" in scenario.get("endpoints", ()) and "cluster" not in scenario
        with mock.patch.dict(os.environ, QUORDER_TOKEN="" if compares_ids else TOKEN):
            return super().start_player(scenario)

    def check(self, answer, step):
        # With access control, the principal is the default actor. The scenarios expect no actor.
        for event in answer.get("events", ()):
            if event.get("actor") == "player":
                event["actor"] = None
        super().check(answer, step)

    def tearDown(self):
        self.assertGreater(TlsStream.handshakes, 0)
        TlsStream.handshakes = 0


class Go(Secure, players.GoWithRaceDetector):
    pass


if "QO_PLAYER" in os.environ:
    class Other(Secure, scenarios_test.Other):
        pass
