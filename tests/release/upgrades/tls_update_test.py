"""
Goal: one restart of each member updates a cluster of the last release to this build, and introduces
certificates and a secret. Then access control is turned on. Clients write meanwhile and see no errors.
Method: until the last restart, members of both builds work together. A link, the connection between two
members, uses TLS if both of its members have a certificate.
"""

import hashlib
import hmac
import re
import time

import harness
from harness import BUILD
from release import updates

SECRET, TOKEN = "a secret of the cluster", "the token of the shop"


class TokenClient(harness.Client):
    """Sends its token on each new connection."""

    def __init__(self, addresses, rng=None, token=TOKEN):
        super().__init__(addresses, rng)
        self.token = token

    def connect(self):
        is_new = self.connection is None
        connection = super().connect()
        if is_new:
            connection.call("hello", token=self.token)
        return connection


class TlsUpdate(updates.Updates):
    machines = (harness.TOGGLE,)

    def test_member_by_member(self):
        cluster = self.cluster
        certs = cluster.directory / "certs"
        secret, empty = cluster.directory / "secret", cluster.directory / "empty"
        for path, text in ((secret, SECRET + "\n"), (empty, "")):
            path.touch(mode=0o600)
            path.write_text(text)
        for words in (("ca", certs), ("make", certs, "node", "127.0.0.1")):
            harness.run([BUILD / "tools" / "ctl" / "quorderctl", "cert", *words], check=True,
                        capture_output=True)
        settings = ("--tls-cert-file", certs / "node.pem", "--tls-key-file", certs / "node.key",
                    "--secret-file", secret, "--old-secret-file", empty)
        walker = harness.Walker(cluster, "w", 20, self.rng.random(), window=4)
        walker.start()
        for n in cluster.all():
            cluster.run("kill", str(n))
            cluster.log(n).write_text("")  # Drops the links of the last release.
            cluster.run("restart", str(n), "--", *map(str, settings),
                        environment={"QUORDER_BUILD": str(BUILD)})
            harness.load([walker], 40)
            cluster.leader()
        walker.finish()
        cluster.digests()
        # The last member was started when all others had a certificate.
        harness.eventually(lambda: self.linked("true") == {"1", "2"}, what="links with TLS")
        self.assertEqual(self.linked("false"), set())
        self.turn_on_access()

    def linked(self, tls):
        """Returns the members to which node 3 has had links with, or without, TLS."""
        return set(re.findall(rf" link_up .*member=(\d+) .*tls={tls}", self.cluster.log(3).read_text()))

    def call_as_root(self, method, **params):
        at = str(int(time.time()))
        proof = hmac.new(SECRET.encode(), f"quorder root {at}".encode(), "sha256").hexdigest()
        with TokenClient(self.cluster.addresses(), token=f"root.{at}.{proof}") as client:
            return client.call(method, **params)

    def turn_on_access(self):
        """Turns on access control. The client already sends its token before that, so it sees no
        errors."""
        harness.eventually(self.upgrade, what="the new level")
        self.call_as_root("access.put", name="shop", may=["read", "write"],
                          tokens=[hashlib.sha256(TOKEN.encode()).hexdigest()])
        walker = harness.Walker(self.cluster, "s", 20, self.rng.random(), window=4)
        walker.client = TokenClient(walker.client.addresses, walker.rng)
        walker.start()
        harness.load([walker], 40)
        lost = harness.Client.lost
        changed = self.call_as_root("access.set", enabled=True)["changed"]
        # `changed` can be false only if the first answer was lost and the client repeated the request.
        self.assertTrue(changed or harness.Client.lost > lost)
        harness.load([walker], 40)
        walker.finish()
        with self.cluster.client() as stranger:
            self.refused(102, stranger.call, "order.get", id="s-0")


pytestmark = updates.MARKS
