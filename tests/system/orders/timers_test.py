"""
Goal: a timeout fires exactly once and never early, even after a failover. If an order leaves the
state, or leaves it and returns, the old timeout does not fire.
Method: create orders with timeouts of some seconds, then kill the leader or restart all nodes.
Other orders have timeouts of a few milliseconds, less than the execution of a log entry takes.
"""

import itertools
import time

import pytest

import harness
from harness import scale

WAITING = """
machine: waiting
version: 1
initial: OPEN
states:
  OPEN:    {timeout: {after: 4s, event: expire}}
  TAKEN:   {}
  EXPIRED: {final: true}
  DONE:    {final: true}
events:
  expire: {from: OPEN, to: EXPIRED}
  look:   {from: OPEN}
  extend: {from: OPEN, restart: true}
  take:   {from: OPEN, to: TAKEN}
  give:   {from: TAKEN, to: OPEN}
  done:   {from: [OPEN, TAKEN], to: DONE}
"""
# Each timeout leads to the next one. If one were missed, the order would stop changing.
RESTLESS = """
machine: restless
version: 1
initial: P
states:
  P: {timeout: {after: 1ms, event: pq}}
  Q: {timeout: {after: 3ms, event: qr}}
  R: {timeout: {after: 25ms, event: rp}}
  Z: {final: true}
events:
  pq:   {from: P, to: Q}
  qr:   {from: Q, to: R}
  rp:   {from: R, to: P}
  stop: {from: [P, Q, R], to: Z}
"""
AFTER = 4_000_000
# Maximum delay of a timeout in microseconds. Usually it is less than a second, but failovers and a busy
# computer delay timeouts.
LATE = 60_000_000


class Waiting(harness.Test):
    machines = (WAITING, RESTLESS)
    sent = itertools.count(1)

    def send(self, method, requests):
        """Sends requests to the leader in a single write, and returns the results. On a slow host,
        sending them one by one could take as long as the orders' timeout."""
        requests = [dict(r, request_id=f"{method}-{next(self.sent)}") for r in requests]
        with self.cluster.connect(self.cluster.leader()) as connection:
            ids = connection.send_many([(method, r) for r in requests])
            return [harness.settled(connection, msgid, method, r)
                    for msgid, r in zip(ids, requests)]

    def create(self, prefix, count):
        """Creates orders in OPEN. Returns their deadlines."""
        return {r["id"]: r["at"] + AFTER for r in self.send("order.create", [
            {"id": f"{prefix}-{i}", "machine": "waiting"} for i in range(count)])}

    def step(self, orders, event):
        """Sends an event to orders. Returns their new deadlines, which are correct only if the event makes
        the orders enter OPEN again or restarts their timeout."""
        return {r["id"]: r["at"] + AFTER for r in self.send("order.transition", [
            {"id": order, "event": event} for order in orders])}

    def check_fired(self, history, deadline):
        fired = [e for e in history if e["actor"] == "timer"]
        self.assertEqual(len(fired), 1, history)
        event = fired[0]
        self.assertEqual((event["event"], event["to"]), ("expire", "EXPIRED"))
        self.assertEqual((event["request_id"], event["reason"]), (None, None))
        self.assertGreaterEqual(event["at"], deadline, "the timeout fired early")
        self.assertLess(event["at"], deadline + LATE, "the timeout fired late")
        self.assertEqual(history[-1], event)


@pytest.mark.tsan
@pytest.mark.smoke
class Deadlines(Waiting):
    make_cluster = harness.TemporaryNode
    nodes = 1

    def test_does_not_fire_after_the_order_has_left_the_state(self):
        moved = self.create("moved", 20)
        back = self.create("back", 20)
        deadlines = self.create("looked", 5)
        self.step(moved, "take")
        self.cluster.advance(1)  # So that the new deadline is a second after the old one.
        self.step(back, "take")
        deadlines.update(self.step(back, "give"))
        # The event `look` keeps the order in its state, and does not change the deadline.
        self.step([order for order in deadlines if order not in back], "look")
        extended = self.create("extended", 1)
        self.cluster.advance(1)
        deadlines.update(self.step(extended, "extend"))
        found = self.cluster.call(1, "order.get_many", ids=list(deadlines))["orders"]
        self.assertEqual([order["deadline"] for order in found],
                         [{"at": at, "event": "expire"} for at in deadlines.values()])
        self.assertEqual(self.cluster.advance(3600)["fired"], len(deadlines))
        for order, deadline in deadlines.items():
            history = self.cluster.history(1, order)
            self.check_fired(history, deadline)
            self.assertEqual(history[-1]["at"], deadline)
        for order in moved:
            self.assertEqual([e["event"] for e in self.cluster.history(1, order)], ["create", "take"])
            self.assertIsNone(self.cluster.call(1, "order.get", id=order)["deadline"])


@pytest.mark.tsan
class Timers(Waiting):
    def final_histories(self, orders):
        """Waits until all orders are in a final state. Returns their histories, which must be
        equal on all nodes."""
        client = self.cluster.client(self.rng)

        def ended():
            return all(client.call("order.get", id=o)["final"] for o in orders)

        harness.eventually(ended, what="a final state of all orders")
        # If a timeout fired twice, it would do so before the timeouts of a later order.
        later = f"later-{next(self.sent)}"
        client.call("order.create", id=later, machine="restless")
        harness.eventually(lambda: client.call("order.get", id=later)["version"] > 4, what="later timeouts")
        client.call("order.transition", id=later, event="stop")
        client.close()
        self.cluster.digests()
        found = [{o: self.cluster.history(n, o) for o in orders} for n in self.cluster.all()]
        self.assertEqual(found[0], found[1])
        self.assertEqual(found[0], found[2])
        return found[0]

    def test_fires_once_after_a_failover(self):
        orders = self.create("failover", 50)
        leader = self.cluster.leader()
        self.cluster.kill(leader)
        self.cluster.leader(self.cluster.others(leader))
        self.cluster.restart(leader)
        for order, history in self.final_histories(orders).items():
            self.check_fired(history, orders[order])

    def test_fires_once_while_the_leader_is_killed(self):
        """The leader is killed at the time of the deadlines."""
        orders = self.create("dying", 200)
        for _ in range(scale(1, 2, 4)):
            harness.pause(max(0.0, min(orders.values()) / 1e6 - time.time() + 0.05))
            leader = self.cluster.leader()
            self.cluster.kill(leader)
            self.cluster.restart(leader)
            self.cluster.leader()
        for order, history in self.final_histories(orders).items():
            self.check_fired(history, orders[order])

    def test_fires_after_a_restart_of_all_nodes(self):
        orders = self.create("restart", 20)
        self.cluster.stop()
        harness.pause(max(0.0, max(orders.values()) / 1e6 - time.time()))
        self.cluster.start()
        for order, history in self.final_histories(orders).items():
            events = [e["event"] for e in history]
            self.assertEqual(events, ["create", "expire"])
            self.assertTrue(orders[order] <= history[1]["at"] < orders[order] + LATE)

    def test_short_timeouts_are_not_missed(self):
        """The entry that sets a deadline can be executed so late that later deadlines have already
        fired. The timeout must fire even then."""
        orders = [f"restless-{i}" for i in range(20)]
        client = self.cluster.client(self.rng)
        for order in orders:
            client.call("order.create", id=order, machine="restless", request_id="1")
        for i in range(scale(5, 20, 100)):
            orders.append(f"late-{i}")
            leader = self.cluster.leader()
            followers = self.cluster.others(leader)
            create = {"id": orders[-1], "machine": "restless", "request_id": "1"}
            with self.cluster.connect(leader) as connection:
                # The delay is so short that the leader does not give up its leadership. A new leader
                # would check all deadlines, and so hide a missed one.
                self.cluster.suspend(followers)
                msgid = connection.send("order.create", create)
                self.cluster.outlast(leader, 250)
                self.cluster.resume(followers)
                harness.settled(connection, msgid, "order.create", create)
            versions = {o: client.call("order.get", id=o)["version"] for o in orders}
            harness.eventually(
                lambda before=versions: all(
                    client.call("order.get", id=o)["version"] > v for o, v in before.items()),
                what="a further event of every order")
        for order in orders:
            client.call("order.transition", id=order, event="stop", request_id="2")
        client.close()
        self.cluster.digests()

    def test_command_at_the_deadline(self):
        """A client sends `done` at the time of the deadline. Either this event or the timeout
        succeeds, never both."""
        for attempt in range(5):  # On a busy host, all events of an attempt may be late.
            outcomes = self.race(f"race-{attempt}")
            print(outcomes, flush=True)
            if min(outcomes.values()) > 0:
                return
        self.fail("one side has won every time")

    def race(self, name):
        """Returns how often each of the two events has succeeded."""
        orders = self.create(name, scale(50, 250, 1000))
        connection = self.cluster.connect(self.cluster.leader())
        outcomes = {"done": 0, "expire": 0}
        moments = sorted((deadline / 1e6 + self.rng.random() - 0.5, order)
                         for order, deadline in orders.items())
        sent = []
        for moment, order in moments:
            harness.pause(max(0.0, moment - time.time()))
            done = {"id": order, "event": "done", "request_id": "done"}
            sent.append((connection.send("order.transition", done), done))
        for msgid, done in sent:
            try:
                harness.settled(connection, msgid, "order.transition", done)
            except harness.Refused as refused:
                self.assertEqual(refused.number, 202)
        for history in self.final_histories(orders).values():
            self.assertEqual(len(history), 2)
            outcomes[history[1]["event"]] += 1
        connection.close()
        return outcomes


@pytest.mark.tsan
class OneNode(harness.Test):
    nodes = 1  # With one node, the leader never changes.
    machines = (harness.TOGGLE, RESTLESS)

    def test_slow_reads_do_not_delay_timeouts(self):
        """Several timeouts fire while the node is busy with slow reads for many seconds."""
        steps = [{"op": "transition", "id": "long", "event": event}
                 for event in ("go", "back")] * 512
        with self.cluster.at(1) as client:
            client.call("order.create", id="long", machine="toggle")
            for _ in range(10):
                client.call("order.batch", atomic=True, operations=steps)
        readers = [self.cluster.connect(1) for _ in range(10)]
        reads = [("feed.read", {"from_seq": 1, "machines": ["none"], "timeout_ms": 60000})] * 1000
        last = [connection.send_many(reads)[-1] for connection in readers]
        restless = {"id": "timed", "machine": "restless"}
        with self.cluster.at(1) as client:
            client.call("order.create", **restless)
            harness.eventually(
                lambda: self.refused(201, client.call, "order.create", **restless)["version"] > 4)
            client.call("order.transition", id="timed", event="stop")
        with self.assertRaises(harness.Gone):
            readers[-1].wait(last[-1], 0.1)
        for connection in readers:
            connection.reset()
