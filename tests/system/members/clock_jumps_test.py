"""
Goal: while the leader doubts the time, no order changes, operators can work, and the manual's advice ends the
doubt. The simulator's run `--clocks` checks the rule itself under faults.
Method: the test sets the wall clock and the uptime of each node.
"""

import datetime
import functools
import os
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
GUARD = "QUORDER_CLOCK_GUARD=1"  # cluster/local turns it off.


class ClockTest(harness.Test):
    machines = (INVOICE, harness.TOGGLE)
    flags = ("--timeout-grace-ms", "0")
    ahead, setting = 0, GUARD

    @classmethod
    def setUpClass(cls):
        cls.clock = HostClock(cls.ahead)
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

    def is_doubted(self):
        return self.cluster.metric(self.cluster.leader(), "quorder_time_doubted") == 1

    def await_doubt(self, expected=True):
        eventually(lambda: self.is_doubted() == expected, what=f"a doubt of {expected}")

    def accept(self, ahead, **options):
        moment = datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=ahead)
        return self.ctl("clock", "accept", moment.strftime("%FT%H:%MZ"), **options)

    def assert_refused(self, n, method, **params):
        self.assertEqual(self.refused(301, self.cluster.call, n, method, **params).get("reason"), "clock")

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
    def test_a_year_applies_only_with_an_operator(self):
        clocks = {n: HostClock() for n in self.cluster.all()}
        for n, clock in clocks.items():
            self.addCleanup(clock.close)
            variables = f"{clock.environment} {GUARD}"
            self.cluster.run("restart", str(n), environment={"QUORDER_NODE_ENV": variables})
        self.create_invoices()
        leader = self.cluster.leader()
        clocks[leader].set_ahead(YEAR)
        eventually(lambda: self.jumps(leader) == 1, what="the jump")
        self.cluster.outlast(leader, EXCHANGE_MS)
        self.assertEqual(self.lead(), 0)

        for clock in clocks.values():
            clock.set_ahead(YEAR)
        self.await_doubt()
        follower = self.cluster.others(self.cluster.leader())[0]
        self.assert_refused(follower, "order.create", id="x", machine="toggle")
        self.ctl("timeouts", "pause")
        self.ctl("leader", "transfer")
        self.await_doubt()
        self.assertIn("time in doubt", self.ctl("cluster", "status", "--check", status=1).stdout)
        self.assert_intact()
        self.assertIn("writes resume", self.accept(YEAR).stdout)
        self.assertEqual(self.lead(), 365)

        for clock in clocks.values():
            clock.set_ahead(0)
        self.check_warnings()

    def check_warnings(self):
        def warns():
            done = self.ctl("cluster", "status", "--check", "-o", "json", status=None)
            return done.returncode == 0 and "and the cluster's time is 8760." in done.stderr

        eventually(warns, what="a warning from a successful check")
        eventually(lambda: "8760." in self.ctl("timeouts", "resume").stderr, what="a warning from resume")


class WrongBoot(ClockTest, BackupTest):
    nodes = 1

    def test_nothing_changes_until_the_clock_returns(self):
        self.create_invoices()
        self.call("order.create", id="erased", machine="invoice", attributes={"address": "Oak Street"})
        self.call("order.transition", id="erased", event="pay")
        self.call("consumer.put", name="mailer", from_seq=1)
        lease = self.call("consumer.take", name="mailer", request_id="first")["lease"]
        last = self.call("ping")["at"]
        self.cluster.stop()
        self.clock.set_ahead(YEAR)
        self.cluster.start()
        self.await_doubt()
        self.check_refusals(lease)
        self.check_operator_commands()
        self.assertEqual(self.call("ping")["at"], last)
        self.assertIn("more than an hour from your time", self.accept(0, status=1).stderr)
        self.ctl("clock", "accept", "now", status=2)

        self.clock.set_ahead(0)
        self.await_doubt(False)
        self.assertEqual(self.lead(), 0)
        self.assert_intact()
        self.assertIn("nothing has changed", self.accept(YEAR).stdout)

        self.clock.set_ahead(3 * DAY)  # Less than the wrong time of the boot.
        self.await_doubt()
        self.assert_intact()

    def check_refusals(self, lease):
        self.assert_refused(1, "order.transition", id="open", event="pay")
        self.assert_refused(1, "order.take", machine="invoice", state="OPEN", event="pay")
        self.assert_refused(1, "consumer.done", name="mailer", lease=lease)
        self.assert_refused(1, "machine.put", source=INVOICE.replace("version: 1", "version: 2"))
        done = self.ctl("--timeout", "1s", "order", "create", "x", "toggle", status=None)
        self.assertIn("quorderctl clock accept", done.stderr)
        self.assertEqual(self.cluster.ask_http(1, "/readyz")[0], 200)

    def check_operator_commands(self):
        self.call("keep.hold", name="audit")
        self.call("keep.release", name="audit")
        self.call("order.forget", id="erased", reason="on request")
        self.assertFalse(self.call("order.get", id="erased")["attributes"])
        self.ctl("backup", "create", self.place / "full.tar")


class Downtime(ClockTest, BackupTest):
    nodes = 1
    ahead = -40 * DAY

    def restart_after(self, seconds):
        self.cluster.stop()
        self.clock.let_pass(seconds)
        self.cluster.start()

    def test_only_a_gap_of_a_week_needs_an_operator(self):
        self.create_invoices()
        self.ctl("backup", "create", self.place / "full.tar")
        for days in 34, 28:  # Each start is followed by the daily entry.
            self.restart_after(6 * DAY)
            eventually(lambda days=days: round((time.time() - self.call("ping")["at"] / 1e6) / DAY) == days,
                       what="the daily entry")
        self.restart_after(28 * DAY)
        self.await_doubt()
        self.assertTrue(self.call("order.get", id="paid")["attributes"])
        self.accept(0)
        eventually(lambda: not self.call("order.get", id="paid")["attributes"], what="the erasure")

        self.restored_seq(self.place / "full.tar")
        self.swap_node(self.place / "restored")
        self.assertEqual(self.lead(), 0)


class PausedHost(ClockTest):
    nodes = 1
    ahead = -DAY

    def test_a_small_jump_applies_after_ten_minutes(self):
        self.clock.shifts[1] += DAY // 2  # A suspension, which is no jump.
        self.clock.set_ahead(-DAY // 2)
        self.cluster.outlast(1, EXCHANGE_MS)
        self.assertFalse(self.is_doubted())
        self.clock.set_ahead(0)
        eventually(lambda: self.jumps(1) == 1, what="the jump")
        self.assert_refused(1, "order.create", id="x", machine="toggle")
        self.clock.let_pass(SETTLE)
        self.await_doubt(False)
        self.assertEqual((self.lead(), self.jumps(1)), (0, 1))


class Secured(ClockTest):
    make_cluster = staticmethod(functools.partial(harness.Cluster, options=("--secret",)))
    nodes = 1
    ahead = -30 * DAY

    def test_a_corrected_clock_admits_the_operator(self):
        certs = self.cluster.directory / "certs"
        for words in ["ca", certs], ["make", certs, "node", "127.0.0.1"], ["make", certs, "ann"]:
            self.ctl("cert", *words)
        self.cluster.restart(1, "--tls-cert-file", f"{certs}/node.pem", "--tls-key-file", f"{certs}/node.key",
                             "--tls-client-ca-file", f"{certs}/ca.pem")
        self.clock.set_ahead(0)
        self.await_doubt()
        root = ("--ca-file", certs / "ca.pem", "--cert-file", certs / "ann.pem",
                "--key-file", certs / "ann.key", "--secret-file", self.cluster.directory / "secret")
        self.ctl(*root, "access", "put", "ann", "--may", "admin")
        self.ctl(*root, "access", "on")
        now = datetime.datetime.now(datetime.UTC).strftime("%FT%TZ")
        self.assertIn("operate", self.ctl(*root[:6], "clock", "accept", now, status=None).stderr)
        self.assertIn("writes resume", self.ctl(*root, "clock", "accept", now).stdout)
        self.assertIn("clock.accept", self.ctl(*root, "audit", "list").stdout)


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
