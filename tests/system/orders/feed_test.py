"""
Goal: a consumer receives every event of the feed once and in order, from any node and after any
restart.
Method: readers fetch pages of random size from changing nodes and resume at `next_seq`, while
clients write and the leader is killed. Subscribers do the same, and grant only little credit. The
credit is the number of events that a node may still send to a subscriber. At the end, the received
events are compared with the histories of all orders.
"""

import random
import threading
import time

import pytest

import harness
from harness import Gone, Refused, check_feed, scale


class Reader(threading.Thread):
    """Reads the whole feed with feed.read, from changing nodes."""

    def __init__(self, cluster, rng_seed):
        super().__init__()
        self.cluster = cluster
        self.client = cluster.client(random.Random(rng_seed))
        self.rng = self.client.rng
        self.events = []
        self.until = None  # After the end of all writes, the test sets this to the last seq.
        self.fault = None

    def run(self):
        next_seq = 0
        try:
            while self.until is None or next_seq <= self.until:
                if self.rng.random() < 0.2:
                    self.client.close()  # Continue with another node.
                page = self.client.call("feed.read", from_seq=next_seq, wait_ms=200,
                                        limit=self.rng.choice((1, 3, 50, 1000)))
                for event in page["events"]:
                    assert event["seq"] >= next_seq, (event, next_seq)
                self.events += page["events"]
                assert page["next_seq"] >= next_seq
                next_seq = page["next_seq"]
        except BaseException as fault:  # pylint: disable=broad-except
            self.fault = fault
        self.client.close()


class Subscriber(Reader):
    """Reads the whole feed with feed.subscribe. Grants little credit, and reconnects now and then."""

    def run(self):
        next_seq = 0
        try:
            while self.until is None or next_seq <= self.until:
                next_seq = self.subscribe(next_seq, self.rng.randrange(1, 400))
        except BaseException as fault:  # pylint: disable=broad-except
            self.fault = fault
        self.client.close()

    def subscribe(self, next_seq, events):
        """Receives about `events` events. Returns the position to resume at."""
        credit = 7
        try:
            connection = self.client.connect()
            begun = connection.call("feed.subscribe", from_seq=next_seq, credit=credit)
            assert begun["next_seq"] == max(next_seq, 1), begun
            while events > 0 and (self.until is None or next_seq <= self.until):
                name, (batch,) = connection.wait_notification(20.0)
                assert name == "feed.events" and batch["subscription"] == begun["subscription"]
                assert len(batch["events"]) <= credit, "more events than granted"
                for event in batch["events"]:
                    assert event["seq"] >= next_seq
                self.events += batch["events"]
                next_seq = batch["next_seq"]
                credit -= len(batch["events"])
                events -= len(batch["events"])
                if batch["events"]:
                    more = self.rng.randrange(1, 30)
                    credit += more
                    connection.notify("feed.credit", {"subscription": begun["subscription"],
                                                      "credit": more})
        except (Gone, Refused):
            pass
        self.client.close()
        return next_seq


@pytest.mark.tsan
@pytest.mark.smoke
class Feed(harness.Test):
    machines = (harness.TOGGLE, harness.PARCEL)

    def test_empty_string_is_not_null(self):
        call = self.cluster.at(self.cluster.leader()).call
        texts = ("actor", "reason", "trace")
        for i, value in enumerate((None, "", "x")):
            order = f"texts-{i}"
            call("order.create", id=order, machine="toggle", **{name: value for name in texts})
            event = call("order.history", id=order)["events"][0]
            self.assertEqual([event[name] for name in texts], [value] * 3)

    def test_every_event_once(self):
        readers = [Reader(self.cluster, 1), Reader(self.cluster, 2), Subscriber(self.cluster, 3),
                   Subscriber(self.cluster, 4)]
        walkers = [harness.Walker(self.cluster, f"feed-{i}", 20, i, 8) for i in range(2)]
        for thread in readers + walkers:
            thread.start()
        for _ in range(scale(1, 2, 6)):
            before = sum(w.acknowledged for w in walkers)
            harness.eventually(
                lambda: sum(w.acknowledged for w in walkers) > before + 300
                or any(w.fault for w in walkers), what="300 more steps")
            leader = self.cluster.leader()
            self.cluster.kill(leader)
            self.cluster.leader(self.cluster.others(leader))
            self.cluster.restart(leader)
        for walker in walkers:
            walker.finish()
        self.cluster.caught_up()  # A new leader may not have executed all entries yet.
        high = self.cluster.call(self.cluster.leader(), "feed.read", from_seq=1, limit=1)["high_seq"]
        for reader in readers:
            reader.until = high
            reader.join(harness.HANG)
            self.assertFalse(reader.is_alive(), "a reader did not reach the last event")
            if reader.fault:
                raise reader.fault
            check_feed(reader.events)
            self.assertEqual(len(reader.events), high)
            self.assertEqual(reader.events, readers[0].events)
        self.compare_with_histories(readers[0].events)

    def compare_with_histories(self, events):
        orders = {}
        for event in events:
            orders.setdefault(event["id"], []).append(event)
        for order, batch in orders.items():
            n = self.rng.choice(list(self.cluster.all()))
            self.assertEqual(self.cluster.history(n, order), batch)

    def test_resumes_at_the_exact_event(self):
        call = self.cluster.at(1).call
        high = max(call("order.create", id=f"exact-{i}", machine="toggle")["seq"]
                   for i in range(30))
        self.cluster.caught_up()
        for n in self.cluster.all():
            connection = self.cluster.connect(n)
            for seq in range(high - 20, high + 1):
                page = connection.call("feed.read", from_seq=seq, limit=1, wait_ms=5000)
                self.assertEqual([e["seq"] for e in page["events"]], [seq])
                self.assertEqual(page["next_seq"], seq + 1)
                begun = connection.call("feed.subscribe", from_seq=seq, credit=1)
                _, (batch,) = connection.wait_notification()
                self.assertEqual([e["seq"] for e in batch["events"]], [seq])
                self.assertEqual(batch["next_seq"], seq + 1)
                connection.call("feed.unsubscribe", subscription=begun["subscription"])
            connection.close()

    def test_waits_for_the_next_event(self):
        follower = self.cluster.others(self.cluster.leader())[0]
        connection = self.cluster.connect(follower, harness.HANG)
        call = self.cluster.at(1).call
        call("order.create", id="before", machine="toggle")
        self.cluster.caught_up()
        waiting = connection.send("feed.read", {"wait_ms": 60000})
        connection.call("ping")  # Requests are processed in order, so the read has started now.
        receipt = call("order.create", id="awaited", machine="toggle")
        page = connection.wait(waiting)
        self.assertEqual([e["seq"] for e in page["events"]], [receipt["seq"]])
        begin = time.monotonic()
        page = connection.call("feed.read", wait_ms=300)
        self.assertEqual(page["events"], [])
        self.assertGreaterEqual(time.monotonic() - begin, 0.25)
        connection.close()

    def test_subscriptions_without_events_receive_their_position(self):
        """The node sends the position regularly, even if the filter excludes all events."""
        high = self.cluster.at(1).call("order.create", id="silent", machine="toggle")["seq"]
        self.cluster.caught_up()
        connections = [self.cluster.connect(n) for n in self.cluster.all()]
        for connection in connections:
            for wanted in ({}, {"machines": ["none"], "from_seq": 1}):
                connection.call("feed.subscribe", credit=1, **wanted)
        for connection in connections:
            for _ in range(2):
                _, (batch,) = connection.wait_notification(harness.HANG)
                self.assertEqual((batch["events"], batch["next_seq"]), ([], high + 1))
            connection.close()

    def test_filters(self):
        call = self.cluster.at(1).call
        begin = call("order.create", id="f-1", machine="toggle")["seq"]
        call("order.create", id="f-2", machine="parcel", attributes={"owner": "o", "code": "f-2"})
        call("order.transition", id="f-1", event="go")
        end = call("order.transition", id="f-2", event="lose")["seq"]
        # Wait until the node has the event.
        call("order.get", id="f-2", consistency="local", min_seq=end)
        shard = {e["id"]: e["shard"] for e in call("feed.read", from_seq=begin)["events"]}
        table = [
            ({}, ["f-1", "f-2", "f-1", "f-2"]),
            ({"machines": ["toggle"]}, ["f-1", "f-1"]),
            ({"states": ["LOST", "B"]}, ["f-1", "f-2"]),
            ({"machines": ["toggle"], "states": ["LOST"]}, []),
            ({"machines": ["absent"]}, []),
            ({"shards": [shard["f-2"]], "machines": ["parcel"]}, ["f-2", "f-2"]),
        ]
        for n in self.cluster.all():
            with self.cluster.at(n) as client:
                client.call("order.get", id="f-1", consistency="local", min_seq=end)
                for filters, want in table:
                    with self.subTest(filters=filters, node=n):
                        page = client.call("feed.read", from_seq=begin, **filters)
                        self.assertEqual([e["id"] for e in page["events"]], want)
                        self.assertEqual(page["next_seq"], end + 1)
