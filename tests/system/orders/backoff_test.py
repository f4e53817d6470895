"""
Goal: the node counts an order's attempts, delays it after a failure, and finds it behind any backlog, also
after a restart, a rename or a change of leader.
Method: raw calls of `order.take`, on a node with a manual clock and on a cluster.
"""

import os
import unittest
import urllib.request
from datetime import datetime, timezone
from unittest import mock

import harness
import quorder

JOB = """
machine: job
version: 1
initial: READY
attributes: {zone: {type: integer}, tray: {type: string}, until: {type: timestamp}, goods: {type: counts}}
resources: {stock: goods}
states:
  READY: {timeout: {at: until, event: cancel}}
  BUSY:  {timeout: {after: 1m, event: fail}, holds: [stock]}
  LATER: {timeout: {after: 10m, event: again}}
  DONE:  {final: true}
events:
  begin:  {from: READY, to: BUSY}
  edit:   {from: READY, accepts: [zone]}
  alive:  {from: BUSY, restart: true}
  fail:   {from: BUSY, to: READY}
  cycle:  {from: BUSY, to: READY}
  defer:  {from: BUSY, to: LATER}
  again:  {from: LATER, to: READY}
  end:    {from: BUSY, to: DONE, accepts: [tray]}
  cancel: {from: [READY, BUSY], to: DONE}
"""
RENAMED = JOB.replace("READY", "DUE").replace("tray", "plate").replace(
    "version: 1", "version: 2\nmigrate: {states: {READY: DUE}, attributes: {tray: plate}}")
START = datetime(2026, 1, 1, tzinfo=timezone.utc)
HOUR = 3600
BEGIN = {"machine": "job", "state": "READY", "event": "begin"}
WORKER = {**BEGIN, "failed": "fail", "retry_ms": [HOUR * 1000, 3 * HOUR * 1000]}


def attempts(result):
    return {order["id"]: order["attempt"] for order in result["orders"]}


class Backoff(unittest.TestCase):
    def setUp(self):
        self.enterContext(mock.patch.dict(os.environ, QUORDERD=str(harness.BUILD / "src/server/quorderd")))
        self.node = self.enterContext(quorder.testing.Node(clock=START))
        self.q = self.node.client
        self.q.call("machine.put", {"source": JOB})
        self.q.create("a", "job")

    def take(self, params=None, **changes):
        return attempts(self.q.call("order.take", {**(params or WORKER), **changes}))

    def expect_after(self, seconds, taken, **changes):
        self.node.advance(seconds - 0.001)
        self.assertEqual(self.take(**changes), {})
        self.node.advance(0.001)
        self.assertEqual(self.take(**changes), taken)

    def gauge(self):
        with urllib.request.urlopen(f"http://{self.node.address}/metrics") as page:
            return [line for line in page.read().decode().splitlines() if "queue_attempts{" in line]

    def test_the_schedule_applies_to_one_order_and_its_last_delay_repeats(self):
        self.assertEqual(self.take(), {"a": 1})
        for attempt, hours in (2, 1), (3, 3), (4, 3):
            for event in "alive", "fail", "edit":
                self.q.send("a", event)
            self.q.create(f"new-{attempt}", "job")
            self.assertEqual(self.take(limit=5), {f"new-{attempt}": 1})
            self.q.send(f"new-{attempt}", "end")
            self.expect_after(hours * HOUR, {"a": attempt})
        self.q.send("a", "cycle")
        self.assertEqual(self.take(), {"a": 1})
        self.assertEqual(self.gauge(), ['quorder_queue_attempts{machine="job",state="READY"} 4'])

    def test_an_expired_lease_counts_and_the_longer_wait_wins(self):
        self.take()
        self.expect_after(60 + HOUR, {"a": 2}, failed="defer")
        self.q.send("a", "defer")
        self.expect_after(3 * HOUR, {"a": 3}, failed="defer")
        self.q.send("a", "defer")
        self.expect_after(600, {"a": 4}, failed="defer", retry_ms=[1000])

    def test_a_delay_is_at_most_half_the_time_to_the_deadline(self):
        self.q.create("b", "job", zone=1, until=int(START.timestamp() + HOUR) * 10**6)
        self.take(match={"zone": 1})
        self.q.send("b", "fail")
        self.expect_after(HOUR / 2, {"b": 2}, match={"zone": 1})

    def test_a_delay_also_ends_by_real_time(self):
        self.take()
        self.q.send("a", "fail")
        self.assertEqual(self.take(retry_ms=[200], wait_ms=60000), {"a": 2})

    def test_takes_without_backoff(self):
        for attempt, params in enumerate((WORKER, BEGIN, {**BEGIN, "retry_ms": [HOUR * 1000]}), 1):
            self.assertEqual(self.take(params), {"a": attempt})
            self.q.send("a", "fail")
        for attempt in range(4, 110):
            self.assertEqual(self.take(retry_ms=[]), {"a": min(attempt, 101)})
            self.q.send("a", "fail")
        self.assertEqual(self.gauge(), ['quorder_queue_attempts{machine="job",state="READY"} 3'])

    def test_retries_reports_whether_a_failure_leads_back(self):
        for failed, retries in ("fail", True), ("defer", True), (None, True), ("cancel", False):
            result = self.q.call("order.take", {**WORKER, "failed": failed})
            self.assertEqual((attempts(result), result["retries"]), ({"a": 1}, retries), failed)
            self.q.send("a", "cycle")

    def test_a_worker_follows_renames(self):
        self.take()
        self.q.send("a", "fail")
        self.q.create("old", "job")
        self.q.call("machine.put", {"source": RENAMED})
        self.q.create("new", "job")
        self.q.call("order.migrate", {"machine": "job", "machine_version": 2, "ids": ["a"]})
        self.assertEqual(self.take(BEGIN, limit=5), {"old": 1})
        self.q.send("old", "cycle")
        result = self.q.call("order.take", {**WORKER, "limit": 5})
        self.assertEqual((attempts(result), result["states"]), ({"new": 1, "old": 1}, ["READY", "DUE"]))
        self.q.send("old", "end", plate="1")
        for replayed in False, True:
            self.assertEqual(self.q.send("new", "end", tray="2", request_id="r").replayed, replayed)
        self.assertEqual([self.q.get(one).attributes for one in ("old", "new")],
                         [{"tray": "1"}, {"plate": "2"}])
        self.expect_after(HOUR, {"a": 2})


class Backlog(harness.Test):
    machines = (JOB,)
    flags = harness.CALM

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        with cls.cluster.client() as client:
            for first in range(0, 6000, 1000):
                client.call("order.batch", atomic=False, operations=[
                    {"op": "create", "id": f"b-{n}", "machine": "job", "attributes": {"goods": {"toy": 1}}}
                    for n in range(first, first + 1000)])

    def test_failed_must_be_an_event_of_some_version(self):
        source, take = JOB.replace("job", "task"), {**WORKER, "machine": "task", "failed": "flop"}
        with self.cluster.connect(self.cluster.leader(), harness.HANG) as leader:
            leader.call("machine.put", source=source)
            leader.call("order.create", id="t", machine="task")
            for node, state in (1, "READY"), (2, "READY"), (3, "READY"), (1, "LATER"):
                with self.cluster.connect(node, harness.HANG) as worker:
                    with self.assertRaises(harness.Refused) as caught:
                        worker.call("order.take", **{**take, "state": state}, wait_ms=60000)
                self.assertEqual((caught.exception.code, caught.exception.details["what"]),
                                 ("not_found", "event"))
            leader.call("machine.put", source=source.replace("fail", "flop").replace(": 1\n", ": 2\n"))
            self.assertEqual(attempts(leader.call("order.take", **take)), {"t": 1})
            self.assertEqual(leader.call("order.take", **{**take, "failed": "fail"})["orders"], [])

    def test_a_follower_wakes_its_take_for_new_stock(self):
        follower = self.cluster.leader() % 3 + 1
        with self.cluster.client() as client, self.cluster.connect(follower, harness.HANG) as worker:
            client.call("order.create", id="mug", machine="job", attributes={"goods": {"mug": 2}})
            take = worker.send("order.take", {**WORKER, "wait_ms": 60000})
            self.assertEqual(worker.call("order.take", **WORKER, wait_ms=50)["orders"], [])
            client.call("resource.put", kind="stock", name="mug", capacity=2)
            self.assertEqual(attempts(worker.wait(take)), {"mug": 1})
            client.call("order.transition", id="mug", event="end")

    def test_an_empty_take_has_seen_the_earlier_writes_of_its_connection(self):
        with self.cluster.connect(self.cluster.leader(), harness.HANG) as worker:
            for order in "p-1", "p-2", "p-3":
                _, take = worker.send_many([("order.create", {"id": order, "machine": "job"}),
                                            ("order.take", BEGIN)])
                self.assertEqual(attempts(worker.wait(take)), {order: 1})
                worker.call("order.transition", id=order, event="end")

    def test_backoff_survives_the_loss_of_the_leader(self):
        with self.cluster.client() as client:
            client.call("order.create", id="bad", machine="job")
            client.call("order.take", **WORKER)
            client.call("order.transition", id="bad", event="fail")
            leader = self.cluster.leader()
            self.cluster.kill(leader)
            self.cluster.restart(leader)
            self.assertEqual(client.call("order.take", **WORKER)["orders"], [])
            self.assertEqual(attempts(client.call("order.take", **BEGIN)), {"bad": 2})
            client.call("order.transition", id="bad", event="end")
        self.cluster.digests()

    def test_an_unfinished_scan_is_unavailable(self):
        """Many kinds of takes make the scan longer than their time limit."""
        kinds = [("order.take", {**WORKER, "retry_ms": [n], "timeout_ms": 400}) for n in range(900)]
        with self.cluster.connect(self.cluster.leader(), harness.HANG) as worker:
            def is_reported():
                errors = [worker.wait_any([msgid])[1] for msgid in worker.send_many(kinds)]
                return any(error and error[2].get("reason") == "scanning" for error in errors)

            harness.eventually(is_reported, what="an unfinished scan")
