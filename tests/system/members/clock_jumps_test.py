"""
Goal: a short jump of any number of clocks destroys nothing, and a host that boots with an old clock follows
its first synchronization at once. The manual's advice works during a jump, and after one that has lasted.
Method: the test sets the wall clock and the uptime of each node.
"""

import datetime
import os
import ssl
import time

import harness
from harness import eventually
from harness.backups import BackupTest
from harness.jumping_clock import DAY, SETTLE, YEAR, HostClock

INVOICE = """
machine: invoice
version: 1
initial: OPEN
keep: 90d
forget: 30d
attributes: {address: {type: string, personal: true}}
states: {OPEN: {timeout: {after: 1d, event: expire}}, PAID: {final: true}, EXPIRED: {final: true}}
events: {pay: {from: OPEN, to: PAID}, expire: {from: OPEN, to: EXPIRED}}
"""
EXCHANGE_MS = 1500  # Members exchange their clocks once a second.


class ClockTest(harness.Test):
    machines = (INVOICE, harness.TOGGLE)
    ahead, uptime, setting = 0, DAY, ""

    @classmethod
    def setUpClass(cls):
        cls.clock = HostClock(cls.ahead, cls.uptime)
        cls.addClassCleanup(cls.clock.close)
        cls.environment = f"{cls.clock.environment} {cls.setting}"
        super().setUpClass()

    def call(self, method, **params):
        with self.cluster.client() as client:
            return client.call(method, **params)

    def lead(self):
        """Returns how far the time of a new write is ahead of the real time, in whole days."""
        order = f"t-{time.time_ns()}"
        self.call("order.create", id=order, machine="toggle")
        return round((self.call("order.get", id=order)["created_at"] / 1e6 - time.time()) / DAY)

    def await_event(self, n, event, count=1):
        eventually(lambda: self.cluster.log(n).read_text().count(f" clock_jump_{event} ") == count,
                   what=f"clock_jump_{event} on node {n}")

    def jumps(self, n):
        return int(self.cluster.metric(n, "quorder_clock_jumps_total"))

    def create_invoices(self):
        for order in "open", "paid":
            self.call("order.create", id=order, machine="invoice", attributes={"address": "Elm Street"})
        self.call("order.transition", id="paid", event="pay")

    def assert_intact(self):
        self.assertEqual(self.call("order.get", id="open")["state"], "OPEN")
        self.assertEqual(self.call("order.get", id="paid")["attributes"], {"address": "Elm Street"})


class ThreeMembers(ClockTest):
    def test_only_a_lasting_jump_applies(self):
        clocks = {n: HostClock() for n in self.cluster.all()}
        for n, clock in clocks.items():
            self.addCleanup(clock.close)
            self.cluster.run("restart", str(n), environment={"QUORDER_NODE_ENV": clock.environment})
        self.create_invoices()
        leader = self.cluster.leader()
        for nodes in [leader], self.cluster.others(leader), self.cluster.all():
            self.check_short_jump({n: clocks[n] for n in nodes})
        self.check_lasting_jump(clocks)

    def jump(self, clocks):
        """Returns the number of jumps of each node."""
        counts = {n: self.jumps(n) + 1 for n in clocks}
        for clock in clocks.values():
            clock.set_ahead(YEAR)
        for n, count in counts.items():
            self.await_event(n, "ignored", count)
        return counts

    def check_short_jump(self, clocks):
        counts = self.jump(clocks)
        self.cluster.outlast(self.cluster.leader(), EXCHANGE_MS)
        self.assertEqual(self.lead(), 0)
        for n, clock in clocks.items():
            clock.set_ahead(0)
            self.await_event(n, "corrected", counts[n])
            self.assertEqual(self.jumps(n), counts[n])
        self.assert_intact()

    def check_lasting_jump(self, clocks):
        self.jump(clocks)
        self.ctl("timeouts", "pause")
        for n, clock in clocks.items():
            clock.let_pass(SETTLE)
            self.await_event(n, "accepted")
        eventually(lambda: self.lead() == 365, what="the new time")
        self.assertEqual(self.call("order.get", id="open")["state"], "OPEN")
        for clock in clocks.values():
            clock.set_ahead(0)

        def warns():
            done = self.ctl("cluster", "status", "--check", "-o", "json", status=None)
            return done.returncode == 0 and "and the cluster's time is 8760." in done.stderr

        eventually(warns, what="a warning from a successful check")
        eventually(lambda: "8760." in self.ctl("timeouts", "resume").stderr, what="a warning from resume")


class LateSync(ClockTest):
    nodes = 1
    ahead, uptime = -30 * DAY, 1

    def test_the_right_time_applies_at_once(self):
        self.assertEqual(self.lead(), -30)
        self.clock.set_ahead(0)
        for n in self.cluster.all():
            self.await_event(n, "accepted")
            self.assertEqual(self.jumps(n), 0)
        eventually(lambda: self.lead() == 0, what="the right time")
        self.create_invoices()
        self.clock.let_pass(SETTLE)
        self.cluster.outlast(self.cluster.leader(), EXCHANGE_MS)
        self.assert_intact()


class LateSyncOfThree(LateSync):
    nodes = 3


class Secured(ClockTest):
    nodes = 1

    def test_an_operator_can_pause_timeouts_during_a_jump(self):
        certs, secret = self.cluster.directory / "certs", self.cluster.directory / "secret"
        secret.touch(mode=0o600)
        secret.write_text("a secret of the cluster\n")
        for words in ["ca", certs], ["make", certs, "node", "127.0.0.1"], ["make", certs, "ann"]:
            self.ctl("cert", *words)
        self.cluster.restart(1, "--secret-file", str(secret), "--tls-cert-file", f"{certs}/node.pem",
                             "--tls-key-file", f"{certs}/node.key", "--tls-client-ca-file", f"{certs}/ca.pem")
        tls = ("--ca-file", certs / "ca.pem", "--cert-file", certs / "ann.pem",
               "--key-file", certs / "ann.key")
        self.ctl("--secret-file", secret, "access", "put", "ann", "--may", "admin")
        self.ctl("--secret-file", secret, "access", "on")
        harness.Connection.tls = ssl.create_default_context(cafile=certs / "ca.pem")
        harness.Connection.tls.load_cert_chain(certs / "ann.pem", certs / "ann.key")
        self.addCleanup(setattr, harness.Connection, "tls", None)
        with self.cluster.connect(1) as connection:
            connection.call("hello")
            self.clock.set_ahead(2 * YEAR)
            self.await_event(1, "ignored")
            self.ctl(*tls, "--secret-file", secret, "timeouts", "pause")
            self.ctl("--secret-file", secret, "timeouts", "resume", env=self.clock.variables)
            connection.call("hello")


class Rewind(ClockTest, BackupTest):
    """Without the guard, a jump applies at once."""

    nodes = 1
    setting = "QUORDER_CLOCK_GUARD=0"

    def test_a_rewind_brings_back_the_time_and_the_data(self):
        with self.follow("--keep", "14d"):
            self.create_invoices()
            self.await_backup()
            before = datetime.datetime.now(datetime.timezone.utc).strftime("%FT%T.%fZ")
            self.clock.set_ahead(40 * DAY)
            eventually(lambda: self.call("order.get", id="open")["state"] == "EXPIRED"
                       and not self.call("order.get", id="paid")["attributes"], what="the damage")
            self.call("backup.log", drill_passed=True, drill_age_ms=0)
            self.assertGreater(self.cluster.metric(1, "quorder_backup_proven_timestamp_seconds"), time.time())
            self.clock.set_ahead(0)
            self.assertEqual(self.cluster.metric(1, "quorder_backup_proven_timestamp_seconds"), 0)
            self.assertEqual((self.lead(), self.jumps(1)), (40, 0))
            self.assertIn("but the cluster's time is 960.0 hours ahead", self.ctl("cluster", "status").stdout)
            self.await_mark()
            self.restored_seq(self.backups, "--until", before, "--closed")
            self.await_next_epoch()
            self.swap_node(self.place / "restored", is_closed=True)
            self.ctl("cluster", "open", self.cluster.data(1) / "lost.json", "--accept-loss")
            self.ctl("timeouts", "resume")
            self.assertEqual(self.lead(), 0)
            self.assert_intact()
            self.assertNotIn("ahead", self.ctl("cluster", "status").stdout)
            seq = self.write()
            self.await_backup()
        self.assertEqual(self.restored_seq(self.backups), seq)
        for path in self.backups.glob("*.log"):  # As if the backup host's clock had jumped too.
            os.utime(path, (time.time() + 40 * DAY,) * 2)
        self.assertNotIn("two clusters", self.ctl("backup", "verify", self.backups).output)
