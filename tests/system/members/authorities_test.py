"""
Goal: a node works with a company's chain of authorities. It reports the earliest expiry of the chain, and
ends a connection as soon as it would reject the client's certificate in a new handshake.
Method: a root with two issuing authorities, made with openssl. The test replaces files of a running node.
"""

import ssl
import time

import pytest

import harness
from harness import CTL, pki


@pytest.mark.smoke
class Authorities(harness.Test):
    nodes = 1

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.files = files = pki.Pki(cls.cluster.directory / "pki")
        files.issue("root", days=20, extensions=pki.AUTHORITY)
        files.issue("issuing", "root", 10, pki.AUTHORITY)
        files.issue("sibling", "root", 30, pki.AUTHORITY)
        files.issue("node", "issuing", 30, pki.HOST)
        files.issue("billing", "issuing")
        files.issue("shop", "sibling")
        secret = cls.cluster.directory / "secret"
        secret.touch(mode=0o600)
        secret.write_text("a secret of the cluster\n")
        cls.cluster.restart(1, "--secret-file", str(secret), "--tls-key-file", str(files.key("node")),
                            "--tls-cert-file", str(files.join("chain", "node", "issuing")),
                            "--tls-client-ca-file", str(files.join("trusted", "issuing", "sibling")))
        cls.cluster.leader()

    def connect_as(self, name):
        context = ssl.create_default_context(cafile=self.files.cert("root"))
        context.load_cert_chain(self.files.cert(name), self.files.key(name))
        harness.Connection.tls = context
        try:
            connection = self.cluster.connect(1)
        finally:
            harness.Connection.tls = None
        self.addCleanup(connection.close)
        connection.call("ping")
        return connection

    def test_a_connection_ends_when_its_authority_is_removed(self):
        billing, shop = self.connect_as("billing"), self.connect_as("shop")
        self.files.join("trusted", "issuing")
        self.assertEqual(shop.read_to_end()[0], [])
        self.assertRegex(self.cluster.log(1).read_text(), "connection_untrusted .*certificate=\"?shop")
        billing.call("ping")

    def test_the_metric_has_the_earliest_expiry(self):
        self.assertAlmostEqual(self.cluster.metric(1, "quorder_tls_certificate_expiry_seconds"),
                               time.time() + 10 * pki.DAY, delta=pki.DAY)

    def test_cert_make_ends_with_the_authority(self):
        files = pki.Pki(self.cluster.directory / "own")
        files.issue("ca", days=10, extensions=(*pki.AUTHORITY, "subjectKeyIdentifier=hash"))
        made = harness.run([CTL, "cert", "make", files.directory, "db1"], check=True, capture_output=True,
                           text=True)
        self.assertIn("the CA expires", made.stderr)
        ends = {harness.output(["openssl", "x509", "-noout", "-enddate", "-in", files.cert(name)])
                for name in ("ca", "db1")}
        self.assertEqual(len(ends), 1, ends)

    def test_cert_make_never_advises_replacing_a_ca(self):
        directory = self.cluster.directory / "without-key"

        def advice():
            return harness.run([CTL, "cert", "make", directory, "db1"], capture_output=True, text=True).stderr

        self.assertIn(f"quorderctl cert ca {directory}", advice())
        harness.run([CTL, "cert", "ca", directory], check=True)
        for name in "ca.key", "ca.pem":
            (directory / name).rename(directory / "moved")
            self.assertRegex(advice(), r"Use the directory that has ca.pem and ca.key.\n$")
            (directory / "moved").rename(directory / name)
