"""
Goal: the metrics show how long orders stay in a state, and how many resources are held, free and
exhausted. They count refused creations, and the operations in consumer.done.
Method: an order that entered its state an hour ago changes its state. Another order holds two of three
blue cups and the only red one.
"""

import time

import harness
from harness import eventually

CAFE = """
machine: cafe
version: 1
initial: ASKED
attributes: {cups: {type: counts}}
resources: {cup: cups}
states:
  ASKED:  {}
  SERVED: {holds: [cup]}
  LEFT:   {final: true}
events:
  serve: {from: ASKED, to: SERVED, accepts: [cups]}
  leave: {from: SERVED, to: LEFT}
"""
TAB = """
machine: tab
version: 1
initial: OPEN
attributes: {cents: {type: integer}}
states: {OPEN: {}, PAID: {final: true}}
events:
  create: {when: cents > 0}
  pay: {from: OPEN, to: PAID}
"""
HOUR = 3600


class Metrics(harness.Test):
    flags = harness.CALM
    machines = (CAFE, TAB)

    def stays(self, what):
        """Returns how many orders have left ASKED (`count`), or for how many seconds they were in it (`sum`).
        Adds the values of all nodes, because only the leader measures durations, and the leader can
        change."""
        name = f'quorder_state_duration_seconds_{what}{{machine="cafe",state="ASKED"}}'
        return sum(self.cluster.metric(n, name) for n in self.cluster.all())

    def test_time_in_a_state(self):
        self.cluster.repeat_after_elections(self.check_time_in_a_state)

    def check_time_in_a_state(self, turn):
        leader = self.cluster.leader()
        page = self.cluster.ask_http(leader, "/metrics")[1]
        for state, exists in (("ASKED", True), ("SERVED", True), ("LEFT", False)):
            self.assertEqual(f'_seconds_count{{machine="cafe",state="{state}"}}' in page, exists, state)
        client = self.cluster.client(self.rng)
        count, total = self.stays("count"), self.stays("sum")
        since = int((time.time() - HOUR) * 1e6)
        order = f"slow-{turn}"
        client.call("order.create", id=order, machine="cafe", since=since)
        oldest = 'quorder_oldest_order_seconds{machine="cafe",state="ASKED"}'
        for n in self.cluster.all():
            eventually(lambda n=n: HOUR - 60 < self.cluster.metric(n, oldest) < 2 * HOUR, what=oldest)
        client.call("order.transition", id=order, event="serve", request_id="serve")
        client.call("order.transition", id=order, event="serve", request_id="serve")  # A repeat.
        self.assertEqual(self.stays("count"), count + 1)
        self.assertGreaterEqual(self.stays("sum"), total + HOUR)
        self.assertLess(self.stays("sum"), total + 2 * HOUR)
        client.close()

    def total(self, name):
        return sum(self.cluster.metric(n, name) for n in self.cluster.all())

    def decided(self, event, result):
        return self.total(f'quorder_transitions_total{{machine="tab",event="{event}",result="{result}"}}')

    def test_a_refused_creation(self):
        with self.cluster.client(self.rng) as client:
            self.refused(202, client.call, "order.create", id="empty", machine="tab", attributes={"cents": 0})
        self.assertGreater(self.decided("create", "invalid_transition"), 0)
        self.assertEqual(self.decided("(other)", "invalid_transition"), 0)

    def test_operations_of_a_worker(self):
        self.cluster.repeat_after_elections(self.check_operations_of_a_worker)

    def check_operations_of_a_worker(self, turn):
        name = f"till-{turn}"
        stays = 'quorder_state_duration_seconds_count{machine="tab",state="OPEN"}'
        paid, left = self.decided("pay", "ok"), self.total(stays)
        with self.cluster.client(self.rng) as client:
            client.call("consumer.put", name=name, machines=["tab"])
            client.call("order.create", id=name, machine="tab", attributes={"cents": 1})
            lease = client.call("consumer.take", name=name)["lease"]
            client.call("consumer.done", name=name, lease=lease,
                        operations=[{"op": "transition", "id": name, "event": "pay"}])
        self.assertEqual((self.decided("pay", "ok"), self.total(stays)), (paid + 1, left + 1))

    def wait_for_cups(self, **wanted):
        def found(n):
            return {name: self.cluster.metric(n, f'quorder_resources_{name}{{kind="cup"}}')
                    for name in wanted}
        for n in self.cluster.all():
            eventually(lambda n=n: found(n) == wanted, what=f"{wanted} on node {n}")

    def test_resources(self):
        client = self.cluster.client(self.rng)
        for name, capacity in (("blue", 3), ("red", 1)):
            client.call("resource.put", kind="cup", name=name, capacity=capacity)
        self.wait_for_cups(held=0, free=4, exhausted=0)
        client.call("order.create", id="guest", machine="cafe")
        client.call("order.transition", id="guest", event="serve", attributes={"cups": {"blue": 2, "red": 1}})
        self.wait_for_cups(held=3, free=1, exhausted=1)
        client.call("order.transition", id="guest", event="leave")
        self.wait_for_cups(held=0, free=4, exhausted=0)
        client.close()
