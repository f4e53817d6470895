"""Goal: `cert ca` and `cert make` never lock clients out silently.

Method: both commands run on existing files, and openssl reads the result.
"""
import tempfile
import unittest

import harness
from harness import pki
from harness.quorderctl import ctl


class Renewal(unittest.TestCase):
    def setUp(self) -> None:
        self.files = pki.Pki(self.enterContext(tempfile.TemporaryDirectory()))
        ctl("cert", "ca", self.files.directory)

    def make(self, *hosts: str, status: int = 0) -> str:
        return str(ctl("cert", "make", self.files.directory, "db1", *hosts, status=status).stderr)

    def hosts(self) -> list[str]:
        text = harness.output(["openssl", "x509", "-noout", "-ext", "subjectAltName",
                               "-in", self.files.cert("db1")], text=True)
        return [name.split(":", 1)[1] for name in text.splitlines()[1].split(", ")]

    def test_a_renewal_keeps_the_most_hosts_that_fit(self) -> None:
        self.make("*.example", "::1", *(f"10.0.0.{n}" for n in range(61)))
        hosts, old = self.hosts(), self.files.cert("db1").read_text()
        self.assertIn("keeps its hosts: db1 *.example ::1 10.0.0.0 ", self.make())
        self.assertEqual(self.hosts(), hosts)
        self.assertNotEqual(self.files.cert("db1").read_text(), old)

    def test_given_hosts_replace_the_old_ones(self) -> None:
        self.make("db1.example", "::1", "10.0.0.1")
        self.assertIn("no longer has these hosts: 10.0.0.1\n", self.make("DB1.example", "0::1"))
        self.make("db1")
        self.assertEqual(set(self.hosts()), {"db1"})

    def test_other_names_are_reported(self) -> None:
        self.files.issue("db1", "ca", extensions=("subjectAltName=URI:spiffe://shop/db1,IP:10.0.0.1",))
        self.assertIn("cannot keep these names: URI:spiffe://shop/db1\n", self.make())
        self.assertEqual(self.hosts(), ["db1", "10.0.0.1"])

    def test_a_damaged_certificate_needs_its_hosts(self) -> None:
        self.files.cert("db1").write_text("damaged")
        self.assertIn("List them after NAME", self.make(status=1))
        self.assertFalse(self.files.key("db1").exists())
        self.assertIn("cannot read the old hosts", self.make("10.0.0.1"))

    def test_a_ca_without_its_key_stays(self) -> None:
        trusted = self.files.cert("ca").read_text()
        self.files.key("ca").unlink()
        self.assertIn("ca.pem already exists", ctl("cert", "ca", self.files.directory, status=1).stderr)
        self.assertEqual([path.read_text() for path in self.files.directory.iterdir()], [trusted])
