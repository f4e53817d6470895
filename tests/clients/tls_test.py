#!/usr/bin/python3
"""
Goal: a cluster changes from plain connections to optional TLS, and then to required TLS. If clients
follow docs/operate/security.md, none of their requests fails.
Method: send requests all the time, while the nodes restart one after the other with new settings. The
client is restarted once, to set the certificate of the authority that has signed the nodes' certificates.

    tls_test.py PLAYER [ARGUMENT ...]

PLAYER is the program through which the test uses a client library: see src/client/scenarios.md.
"""

import itertools
import os
import ssl
import subprocess
import sys
import threading

from bed import integration
from scenarios_test import Player
import pki

CTL = integration.BUILD / "tools" / "ctl" / "quorderctl"


class Load(threading.Thread):
    """Creates orders, one after the other, until finish() is called. Every call must succeed."""

    def __init__(self, name, line, addresses):
        super().__init__()
        self.player = Player(line, addresses, 5000, 30000)
        self.label = name
        self.done = 0
        self.fault = None
        self.ending = threading.Event()
        self.start()

    def run(self):
        for number in itertools.count():
            if self.ending.is_set():
                return
            question = {"do": "create", "id": f"{self.label}-{number}", "machine": "toggle"}
            answer = self.player.answer(self.player.start(question))
            if answer["outcome"] != "ok":
                self.fault = answer
                return
            self.done += 1

    def check(self, more=20):
        """Waits for `more` additional successful calls."""
        want = self.done + more
        integration.eventually(lambda: self.fault or self.done >= want, what="successful calls")
        assert self.fault is None, self.fault

    def finish(self):
        self.ending.set()
        self.join()
        self.player.close()
        assert self.fault is None, self.fault


class Tls(integration.Test):
    player_line = ()
    machines = (integration.TOGGLE,)

    def restart_nodes(self, load, *settings):
        for n in self.cluster.all():
            self.cluster.restart(n, *settings)
            load.check()
            self.cluster.leader()

    def test_move_to_tls(self):
        certs = self.cluster.directory / "certs"
        secret, empty = self.cluster.directory / "secret", self.cluster.directory / "empty"
        for path, text in ((secret, "a secret of the cluster\n"), (empty, "")):
            path.touch(mode=0o600)
            path.write_text(text)
        for words in (("ca", certs), ("make", certs, "node", "127.0.0.1")):
            subprocess.run([CTL, "cert", *words], check=True, capture_output=True)
        settings = ("--tls-cert-file", str(certs / "node.pem"), "--tls-key-file", str(certs / "node.key"),
                    "--secret-file", str(secret))

        load = Load("plain", self.player_line, self.cluster.addresses())
        self.restart_nodes(load, *settings, "--old-secret-file", str(empty))
        load.finish()
        os.environ["QUORDER_CA_FILE"] = str(certs / "ca.pem")
        integration.Connection.tls = ssl.create_default_context(cafile=str(certs / "ca.pem"))
        load = Load("tls", self.player_line, self.cluster.addresses())
        self.restart_nodes(load, *settings, "--tls-required", "true")
        load.finish()
        self.cluster.digests()


class IssuingAuthority(integration.Test):
    """The file of authorities need not have the root. Another authority of the same root is not trusted."""

    nodes = 1
    machines = (integration.TOGGLE,)

    def test_the_issuing_authority_is_enough(self):
        integration.Connection.tls = None
        files = pki.Pki(self.cluster.directory / "pki")
        files.issue("root", extensions=pki.AUTHORITY)
        for name in ("issuing", "sibling"):
            files.issue(name, "root", extensions=pki.AUTHORITY)
        files.issue("node", "issuing", extensions=pki.HOST)
        secret = self.cluster.directory / "secret"
        secret.touch(mode=0o600)
        secret.write_text("a secret of the cluster\n")
        self.cluster.restart(1, "--secret-file", str(secret), "--tls-key-file", str(files.key("node")),
                             "--tls-cert-file", str(files.join("chain", "node", "issuing")))
        self.cluster.leader()
        self.addCleanup(os.environ.pop, "QUORDER_CA_FILE")
        for name, trusted in (("root", True), ("issuing", True), ("sibling", False)):
            os.environ["QUORDER_CA_FILE"] = str(files.cert(name))
            player = Player(Tls.player_line, self.cluster.addresses(), 5000, 30000 if trusted else 500)
            answer = player.answer(player.start({"do": "create", "id": name, "machine": "toggle"}))
            player.close()
            self.assertEqual(answer["outcome"] == "ok", trusted, (name, answer))


if __name__ == "__main__":
    Tls.player_line = sys.argv[1:]
    del sys.argv[1:]
    integration.main()
