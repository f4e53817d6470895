"""
Goal: while a worker waits, its consumer still logs passes over the events that it does not need.
Method: one long poll, so that only the node starts searches. With the test clock, a pass is the only log
entry that the test has not written itself.
"""

import harness
from harness import HANG, TOGGLE, eventually

PART = """
machine: part
version: 1
keep: 1h
initial: OPEN
attributes: {seller: {type: string}}
states: {OPEN: {}, SHIPPED: {final: true}, CANCELLED: {final: true}}
events:
  assign: {from: OPEN, requires: [seller]}
  ship:   {from: OPEN, to: SHIPPED}
  cancel: {from: OPEN, to: CANCELLED}
"""
PASS_EVENTS = 1000
FIRST_SEARCH_MS = 100  # The first search for a waiting worker starts after one tick.


class IdleConsumers(harness.Test):
    make_cluster, nodes = harness.TemporaryNode, 1
    machines = (PART, TOGGLE)

    def setUp(self):
        self.connection = self.enterContext(self.cluster.connect(1, HANG))
        self.call = self.connection.call

    def start_waiting(self, name):
        take = self.connection.send("consumer.take", {"name": name, "wait_ms": 60_000})
        self.cluster.outlast(1, FIRST_SEARCH_MS)
        return take

    def delivered(self, take):
        return [(event["id"], event["event"]) for event in self.connection.wait(take)["events"]]

    def log_index(self):
        return self.cluster.status(1)["digest"]["index"]

    def write_unrelated(self, count):
        prefix = self.log_index()
        self.call("order.batch", atomic=True, operations=[
            {"op": "create", "id": f"t-{prefix}-{n}", "machine": "toggle"} for n in range(count)])

    def expect_pass_after(self, write):
        written = self.log_index() + 1
        write()
        eventually(lambda: self.log_index() > written, what="a pass in the log")

    def ship(self, order):
        self.call("order.create", id=order, machine="part")
        self.call("order.transition", id=order, event="ship")

    def test_a_rejection_by_match_is_final(self):
        self.call("consumer.put", name="north", machines=["part"], match={"seller": "north"})
        take = self.start_waiting("north")
        self.expect_pass_after(
            lambda: self.call("order.create", id="moved", machine="part", attributes={"seller": "south"}))
        self.call("order.transition", id="moved", event="assign", attributes={"seller": "north"})
        self.assertEqual(self.delivered(take), [("moved", "assign")])

    def test_the_node_searches_periodically(self):
        self.call("consumer.put", name="quiet", machines=["part"], events=["ship"])
        self.write_unrelated(PASS_EVENTS - 1)
        take = self.start_waiting("quiet")
        self.expect_pass_after(lambda: self.write_unrelated(1))  # Too few events to start a search.
        self.ship("late")
        self.assertEqual(self.delivered(take), [("late", "ship")])

    def test_a_waiting_consumer_stays_ahead_of_retention(self):
        for name in "waiting", "abandoned":
            self.call("consumer.put", name=name, machines=["part"], events=["ship"])
        take = self.start_waiting("waiting")
        for n in range(6):
            self.call("order.create", id=f"old-{n}", machine="part")
            self.call("order.transition", id=f"old-{n}", event="cancel")
            self.expect_pass_after(lambda: self.write_unrelated(PASS_EVENTS))
        self.cluster.advance(2 * 3600)
        self.refused(200, self.call, "order.get", id="old-5")
        # Without a worker, the removals themselves move the position.
        self.assertIsNone(self.call("consumer.list", name="abandoned")["consumers"][0]["stopped"])
        self.ship("new")
        self.assertEqual(self.delivered(take), [("new", "ship")])
