"""
Goal: after an outage, delayed events come before timeouts, and nothing else delays a timeout. An operator
can pause all timeouts.
Method: stop nodes, or let them lack room, until deadlines have passed. The log event `timeouts_delayed`
and the times of events show whether timeouts have waited.
"""

import re
import time

import harness
from harness import eventually

SALE = """
machine: sale
version: 1
initial: NEW
attributes: {due: {type: timestamp, required: true}}
states:
  NEW: {timeout: {at: due, event: cancel}}
  PAID: {final: true}
  CANCELLED: {final: true}
events: {pay: {from: NEW, to: PAID}, cancel: {from: NEW, to: CANCELLED}}
"""
SECOND = 1_000_000
OUTAGE = 4 * SECOND


def now():
    return time.time_ns() // 1000


class Sales(harness.Test):
    machines = (SALE,)

    def call(self, method, **params):
        with self.cluster.client(self.rng) as client:
            return client.call(method, **params)

    def create(self, name, due=1):
        self.call("order.create", id=name, machine="sale", attributes={"due": due}, request_id="create")

    def state(self, name):
        return self.call("order.get", id=name)["state"]

    def cancelled_at(self, name):
        eventually(lambda: self.state(name) == "CANCELLED", what=f"the timeout of {name}")
        return self.call("order.history", id=name)["events"][-1]["at"]

    def delays(self):
        """Returns the length of each grace period so far, in microseconds."""
        logs = "".join(self.cluster.log(n).read_text() for n in self.cluster.all())
        return [int(ms) * 1000 for ms in re.findall(r"timeouts_delayed .*?for_ms=(\d+)", logs)]

    def last_for(self, microseconds):
        end = now() + microseconds
        eventually(lambda: now() >= end, what="the end of the outage")
        return end

    def assert_paused(self, name):
        """Creates an order that is overdue, and checks that several scans for timeouts have ignored it."""
        self.create(name)
        self.cluster.outlast(self.cluster.leader(), 300)
        self.assertEqual(self.state(name), "NEW")


class Outage(Sales):
    def test_delayed_payment_goes_first_and_leaders_share_the_delay(self):
        due = now() + OUTAGE
        self.create("paid", due)
        self.create("unpaid", due)
        self.cluster.kill_at_once(self.cluster.all())
        end = self.last_for(OUTAGE)
        self.cluster.start()
        self.call("order.transition", id="paid", event="pay", request_id="pay")

        def transfer_until_cancelled():
            self.ctl("leader", "transfer", status=None)
            return self.state("unpaid") == "CANCELLED"

        eventually(transfer_until_cancelled, what="a timeout while leaders keep changing")
        self.assertGreaterEqual(self.cancelled_at("unpaid"), end + OUTAGE)


class FrozenMajority(Sales):
    def test_old_messages_do_not_erase_the_outage(self):
        followers = self.cluster.others(self.cluster.leader())
        self.create("unpaid", now() + OUTAGE)
        self.cluster.suspend(followers)
        end = self.last_for(OUTAGE)
        self.cluster.resume(followers)
        self.assertGreaterEqual(self.cancelled_at("unpaid"), end + OUTAGE)


class SlowClock(Sales):
    def test_an_outage_counts_while_the_log_is_ahead_of_the_clocks(self):
        """Only two members return, so the slower clock determines the majority's time."""
        slow = f"LD_PRELOAD={harness.preloaded('wrong_clock.so')} QO_CLOCK_AHEAD_S=-600"
        self.cluster.run("restart", "3", environment={"QUORDER_NODE_ENV": slow})
        self.create("before")
        self.cancelled_at("before")
        self.cluster.kill_at_once(self.cluster.all())
        self.last_for(OUTAGE)
        self.cluster.run("restart", "3", environment={"QUORDER_NODE_ENV": slow})
        earlier = sum(self.delays())
        self.cluster.restart(2)
        self.create("overdue")
        self.cancelled_at("overdue")
        self.assertGreaterEqual(sum(self.delays()) - earlier, OUTAGE)


class NoRoom(Sales):
    nodes = 1

    def test_the_delay_is_limited_by_the_setting(self):
        self.cluster.restart(1, "--disk-reserve", str(2**62), "--timeout-grace-ms", "0")
        self.cluster.leader()
        self.last_for(OUTAGE)
        self.cluster.restart(1, "--timeout-grace-ms", str(OUTAGE // 1000))
        self.assertEqual(eventually(self.delays, what="a grace period"), [OUTAGE])


class NoOutage(Sales):
    def test_a_quiet_log_and_an_absent_member_are_no_outage(self):
        """A busy host can cause short outages, so this only checks that none includes the absence."""
        absent = self.cluster.others(self.cluster.leader())[0]
        self.cluster.kill(absent)
        self.last_for(2 * OUTAGE)
        self.cluster.restart(absent)
        eventually(lambda: self.ctl("leader", "transfer", absent, status=None).returncode == 0)
        self.create("overdue")
        self.cancelled_at("overdue")
        self.assertLess(max(self.delays(), default=0), 2 * OUTAGE)


class QuietRestart(Sales):
    nodes = 1

    def test_only_the_restart_counts(self):
        self.last_for(OUTAGE)
        began = now()
        self.cluster.restart(1)
        self.create("overdue")
        took = now() - began
        self.cancelled_at("overdue")
        self.assertLess(max(self.delays(), default=0), took + OUTAGE // 2)


class Pause(Sales):
    flags = ("--timeout-grace-ms", "0")

    def test_the_pause_is_replicated(self):
        self.assertIn("are paused", self.ctl("timeouts", "pause").stdout)
        self.assertIn("already paused", self.ctl("timeouts", "pause").stdout)
        self.cluster.kill_at_once(self.cluster.all())
        self.cluster.start()
        self.cluster.join(4)
        self.assert_paused("overdue")
        for n in self.cluster.all():
            eventually(lambda n=n: self.cluster.metric(n, "quorder_timeouts_paused") == 1)
            self.assertTrue(self.cluster.status(n)["timeouts_paused"])
        self.assertIn("but all timeouts are paused", self.ctl("cluster", "status").stdout)
        self.assertRegex(self.ctl("timeouts", "resume", "-o", "json").stdout, r'"changed": ?true')
        self.cancelled_at("overdue")
        self.assertNotIn("timeouts_paused", self.cluster.status(self.cluster.leader()))
        self.assertEqual(self.delays(), [])
        self.cluster.digests()


class PauseWithClock(Sales):
    make_cluster = harness.TemporaryNode
    nodes = 1


class StartPaused(Sales):
    nodes = 1
    flags = ("--timeout-grace-ms", "0")

    def test_recover(self):
        """The node executes its unflushed entries again, of which one has ended an earlier pause."""
        self.ctl("timeouts", "pause")
        self.ctl("timeouts", "resume")
        self.cluster.kill(1)
        output = harness.output([harness.SERVER, "recover", "--open", "--data", self.cluster.data(1),
                                 "--paused"])
        self.assertIn(b"timeouts resume", output)
        self.cluster.restart(1)
        self.assert_paused("overdue")
        self.cluster.restart(1)
        self.assert_paused("after a restart")
        self.ctl("timeouts", "resume")
        self.cancelled_at("overdue")

    def test_a_running_node_rejects_the_option(self):
        done = harness.run([harness.SERVER, "--data", self.cluster.data(1), "--paused"],
                           capture_output=True, text=True)
        self.assertEqual(done.returncode, 2)
        self.assertIn("quorderctl timeouts pause", done.stderr)
