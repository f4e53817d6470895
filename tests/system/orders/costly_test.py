"""
Goal: requests that need several entries (decision 0026) behave like all others: each operation is executed
once, in the sequence of its connection, also if the leader changes. Every answer fits into a message.
Method: three nodes, and orders that hold their articles in 32 kinds. Requests go through a follower.
"""

import json

import pytest

import harness
from harness import HANG, eventually

KINDS = [f"k{n}" for n in range(32)]
EACH_KIND = ", ".join(f"{kind}: goods" for kind in KINDS)
SALE = f"""
machine: sale
version: 1
initial: NEW
attributes: {{goods: {{type: counts}}, due_at: {{type: timestamp}}}}
resources: {{{EACH_KIND}}}
states:
  NEW: {{holds: {KINDS}, timeout: {{at: due_at, event: end}}}}
  DONE: {{final: true}}
events:
  touch: {{from: NEW}}
  edit: {{from: NEW, accepts: [goods, due_at]}}
  end: {{from: NEW, to: DONE}}
  exchange: {{from: NEW, to: DONE, requires: [goods], supplies: {{{EACH_KIND}}}}}
  never: {{from: NEW, when: 'actor = "{"x" * 1000}"'}}
"""


def goods(letter):
    return {f"{letter * 56}{n:03}": 200 for n in range(256)}


def touches(order, first, count):
    """Each costs 1 MiB, but writes little. It succeeds only directly after the previous one."""
    return [{"op": "transition", "id": order, "event": "touch", "expect_version": version,
             "request_id": str(version)} for version in range(first, first + count)]


@pytest.mark.long
class Costly(harness.Test):
    flags = harness.CALM
    machines = (SALE,)

    @classmethod
    def prepare_cluster(cls):
        super().prepare_cluster()
        with cls.cluster.client() as client:
            for kind in KINDS:
                client.call("resource.put", kind=kind, name="*", capacity=10**9)

    def setUp(self):
        self.follower = self.cluster.others(self.cluster.leader())[0]
        self.client = self.enterContext(self.cluster.at(self.follower))

    def create(self, order):
        self.client.call("order.create", id=order, machine="sale", attributes={"goods": goods("a")})
        return order

    def send_batches(self, order, batches, size):
        connection = self.enterContext(self.cluster.connect(self.follower, HANG))
        return connection, connection.send_many(
            ("order.batch", {"atomic": False, "timeout_ms": 60_000,
                             "operations": touches(order, 1 + n * size, size)}) for n in range(batches))

    def version(self, order):
        return self.client.call("order.get", id=order)["version"]

    @pytest.mark.tsan
    def test_each_connection_keeps_its_sequence(self):
        def check(turn):
            orders = [self.create(f"sequence-{turn}-{n}") for n in range(3)]
            sent = [self.send_batches(order, 80 // size, size) for order, size in zip(orders, (40, 5, 1))]
            for connection, ids in sent:
                results = [one for msgid in ids for one in connection.wait(msgid)["results"]]
                self.assertEqual([one["receipt"]["version"] for one in results], list(range(2, 82)))
                self.assertFalse(any(one["receipt"]["replayed"] for one in results))
            entries = {event["at"] for event in self.cluster.history(self.follower, orders[0])}
            self.assertGreater(len(entries), 5)

        self.cluster.repeat_after_elections(check)
        self.cluster.digests()

    def test_a_new_leader_finds_a_prefix_that_a_repeat_completes(self):
        order, leader = self.create("killed"), self.cluster.leader()
        connection, ids = self.send_batches(order, 2, 300)
        while self.version(order) == 1:
            pass
        self.cluster.kill_at_once([leader])
        _, error, _ = connection.wait_any(ids[:1])
        self.assertTrue(error is None or error[2]["applied"] is None, error)
        self.cluster.restart(leader)
        results = self.client.call("order.batch", atomic=False, operations=touches(order, 1, 600),
                                   timeout_ms=14_000)["results"]
        self.assertEqual([one["receipt"]["version"] for one in results], list(range(2, 602)))
        self.assertEqual(self.client.call("order.refusals", id=order)["refusals"], [])
        self.cluster.digests()

    def test_a_begun_batch_never_fails_as_not_applied(self):
        def begins_and_fails():
            order = self.create(f"late-{self.rng.random()}")
            try:
                self.cluster.call(self.cluster.leader(), "order.batch", atomic=False, timeout_ms=100,
                                  operations=touches(order, 1, 1024))
            except harness.Refused as refused:
                return self.version(order) > 1 and refused
            return None

        self.assertEqual(eventually(begins_and_fails).code, "unknown_outcome")

    def test_all_timeouts_of_a_cut_entry_fire(self):
        orders = [self.create(f"due-{n}") for n in range(8)]
        self.client.call("order.batch", atomic=True, operations=[
            {"op": "transition", "id": order, "event": "edit", "attributes": {"due_at": 1}}
            for order in orders])
        eventually(lambda: all(self.version(order) == 3 for order in orders), what="all timeouts")

    def test_refusals_name_the_limit(self):
        order = self.create("refused")
        edit = self.ctl("order", "transition", order, "edit", "-a", "goods:=" + json.dumps(goods("b")),
                        status=None)
        self.assertIn("768 KiB", edit.stderr)
        details = self.refused(100, self.client.call, "order.batch", atomic=True,
                               operations=[{"op": "transition", "id": order, "event": "touch"}] * 100)
        self.assertEqual((details["field"].split(".")[-1], details["limit"]), ("cost", 64 << 20))
        self.assertEqual(self.version(order), 1)

    def test_an_oversized_event_is_shortened_for_every_reader(self):
        order = self.create("oversized")
        self.client.call("consumer.put", name="reader", events=["exchange"], include=["*"])
        seq = self.client.call("order.transition", id=order, event="exchange",
                               attributes={"goods": goods("b")})["seq"]
        with self.cluster.connect(self.follower, HANG) as connection:
            connection.call("feed.subscribe", from_seq=seq, credit=1)
            pushed = connection.wait_notification()[1][0]
        for page in (pushed, self.client.call("order.history", id=order, from_version=2),
                     self.client.call("feed.read", from_seq=seq),
                     self.client.call("consumer.take", name="reader", wait_ms=10_000)):
            event = page["events"][0]
            self.assertEqual((event["seq"], event["shortened"], event["attributes"]),
                             (seq, True, {"goods": goods("b")}))
            self.assertNotIn("resources", event)
        self.assertIn("shortened", self.ctl("order", "history", order, "--all").stdout)

    def test_long_errors_of_a_batch_fit_into_its_answer(self):
        self.client.call("order.create", id="errors", machine="sale")
        results = self.client.call("order.batch", atomic=False, operations=[
            {"op": "transition", "id": "errors", "event": "never"}] * 1024)["results"]
        self.assertEqual([one["error"][2]["code"] for one in results], ["invalid_transition"] * 1024)
        self.assertIn("when", results[0]["error"][2])
