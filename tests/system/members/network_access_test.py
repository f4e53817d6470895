"""
Goal: a new cluster on a network never serves a client without credentials, unless all members were created
with `--insecure`. An open node reports itself. A new node with a certificate needs `tls_required`.
Method: run nodes on a network address in a namespace. release/upgrades/open_update_test.py covers the
clusters of the last release.
"""

import shutil

import pytest

import harness
from harness import eventually
from harness.network_host import NetworkHost, address, fetch

pytestmark = pytest.mark.namespaces("net")

UNAUTHORIZED = 7  # An exit status of quorderctl.


class Init(NetworkHost):
    def test_only_loopback_needs_no_secret(self):
        for host in "192.0.2.1", "db1.example", "0.0.0.0", "[::]", "[2001:db8::1]", "127.example":
            message = self.init(1, host=host, status=2)
            self.assertRegex(message, "is a network address.*--secret-file.*--insecure")
            self.assertFalse(self.data(1).exists())
        self.init(1, f"--member=2={address(2)}", host="127.0.0.1", status=2)
        self.assertIn("nowhere", self.init(1, "--secret-file", self.directory / "nowhere", status=2))
        for host in "127.0.0.1", "127.8.9.10", "localhost", "[::1]":
            self.assertNotIn("Access control", self.init(1, host=host))
            shutil.rmtree(self.data(1))
        self.assertIn("Access control is on", self.init(1, *self.secret, host="127.0.0.1"))

    def test_the_configuration_names_the_address_and_the_secret(self):
        config = self.directory / "quorderd.yaml"
        config.write_text(f"listen: {address(1, '0.0.0.0')}\n")
        self.init(1, "--config", config, host="127.0.0.1", status=2)
        config.write_text(f"{config.read_text()}secret_file: {self.secret[1]}\n")
        self.assertIn("Access control is on", self.init(1, "--config", config, host="127.0.0.1"))
        self.assertIn("needs secret_file", self.quorderd("--data", self.data(1), status=10))

    def test_a_new_node_must_choose_tls_required(self):
        flags = self.certificate()
        config = self.directory / "quorderd.yaml"
        settings = f"data: {self.data(1)}\ntls_cert_file: {flags[1]}\ntls_key_file: {flags[3]}\n"
        config.write_text(settings)
        self.init(1, host="127.0.0.1")
        for line in 2 * [("--config", config)] + [("check-config", config)]:
            self.assertIn("tls_required is not set", self.quorderd(*line, status=10))
        for value in "true", "false":
            config.write_text(f"{settings}secret_file: {self.secret[1]}\ntls_required: {value}\n")
            self.quorderd("check-config", config)


class Secured(NetworkHost):
    def check_serves_no_stranger(self, n):
        """Reads without credentials from the moment at which member n listens, until it demands them."""
        def is_unauthorized():
            try:
                with harness.Connection(address(n)) as connection:
                    connection.call("order.get_many", ids=["o-1"], consistency="local")
            except (OSError, harness.Gone):
                return False
            except harness.Refused as refused:
                self.assertIn(refused.details["code"], ("unavailable", "unauthorized"))
                return refused.details["code"] == "unauthorized"
            return self.fail(f"member {n} has served a client without credentials")

        eventually(is_unauthorized, what=f"member {n} demands credentials")

    def test_first_and_later_members_demand_credentials(self):
        hints = [self.init(n, *self.secret, count=3) for n in (1, 2, 3)]
        nodes = {n: self.start(n, *self.secret) for n in (1, 2, 3)}
        for n in nodes:
            self.check_serves_no_stranger(n)
        self.wait_until_ready(*nodes)
        token = harness.ctl(*hints[0].splitlines()[-1].split()[1:], "--timeout", "60s").stdout.strip()
        self.ctl(1, "machine", "list", token=token)
        self.ctl(1, "machine", "list", status=UNAUTHORIZED)

        self.stop(nodes[3])
        self.quorderd("rebuild", "--data", self.data(3))
        self.start(3, *self.secret)
        self.check_serves_no_stranger(3)
        self.wait_until_ready(3)
        self.start(4, "join", *self.secret, "--listen", address(4), "--from", address(1))
        self.check_serves_no_stranger(4)
        for n in 1, 2, 3, 4:
            self.assertNotIn(" insecure ", self.log(n))

    def test_access_control_can_be_turned_off_for_good(self):
        self.init(1, *self.secret)
        node = self.start(1, *self.secret)
        self.wait_until_ready(1)
        self.ctl(1, *self.secret, "access", "off")
        eventually(lambda: " insecure " in self.log(1), what="a warning")
        self.stop(node)
        self.assertIn("tls_required is not set",
                      self.quorderd("--data", self.data(1), *self.secret, *self.certificate(), status=10))
        self.start(1, *self.secret)
        self.wait_until_ready(1)
        self.ctl(1, "machine", "list")

    def test_a_recovery_keeps_access_control(self):
        self.init(1, *self.secret)
        node = self.start(1, *self.secret)
        self.wait_until_ready(1)
        self.stop(node)
        self.quorderd("recover", "--data", self.data(1))
        self.start(1, *self.secret)
        self.wait_until_ready(1)
        self.ctl(1, "cluster", "status", status=UNAUTHORIZED)

    def test_members_must_agree(self):
        self.init(1, *self.secret, count=2)
        self.init(2, "--insecure", count=2)
        for n in 1, 2:
            self.start(n, *self.secret)
        for n in 1, 2:
            eventually(lambda n=n: "epochs or --insecure" in self.log(n), what="the reason in the log")
            self.assertNotIn(" link_up ", self.log(n))


class Open(NetworkHost):
    def check_is_reported(self):
        self.wait_until_ready(1)
        eventually(lambda: " insecure " in self.log(1), what="a warning")
        self.assertIn("\nquorder_insecure 1\n", fetch(1, "/metrics"))
        self.ctl(1, "machine", "list")

    def test_insecure(self):
        self.init(1, "--insecure")
        self.start(1)
        self.check_is_reported()
        self.assertIn("nothing has changed", self.ctl(1, "cluster", "upgrade").stdout)

    def test_a_loopback_member_that_listens_on_a_network(self):
        self.init(1, host="127.0.0.1")
        node = self.start(1)
        eventually(lambda: fetch(1, "/readyz", "127.0.0.1"))
        self.assertIn("\nquorder_insecure 0\n", fetch(1, "/metrics", "127.0.0.1"))
        self.stop(node)
        self.start(1, "--listen", address(1, "0.0.0.0"))
        self.check_is_reported()
