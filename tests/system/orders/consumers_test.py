"""
Goal: workers share the events of a consumer. No event is lost, the events of an order arrive in
order, and operations are executed once, even if leaders or workers are killed.
Method: test individual cases on three nodes. Then 16 workers share the events of one consumer while
leaders are killed and workers abandon leases.
"""

import random
import threading
import time

import pytest

import harness
from harness import HANG, Gone, Refused, eventually, scale, settled

# Each parcel has a counter, which gets the event `count` for every processed event of the parcel.
PARCEL = """
machine: parcel
version: 1
initial: PACKED
states:
  PACKED: {}
  MOVING: {}
  LOST: {final: true}
events:
  move: {from: PACKED, to: MOVING}
  rest: {from: MOVING, to: PACKED}
  lose: {from: [PACKED, MOVING], to: LOST}
"""
COUNTER = """
machine: counter
version: 1
initial: OPEN
states:
  OPEN: {}
  ENDED: {final: true}
events:
  count: {from: OPEN}
  end: {from: OPEN, to: ENDED}
"""
STATUS = ("stopped", "blocked", "lag", "parked", "dead")


class Worker(threading.Thread):
    """Processes events until `ending` is set. For each event, it sends `count` to the order's counter.

    `seen` has the last processed version of each order. All workers share it."""

    def __init__(self, cluster, n, rng_seed, seen):
        super().__init__(daemon=True)
        self.client = cluster.client(random.Random(rng_seed))
        self.name, self.seen = f"w-{n}", seen
        self.ending, self.fault = threading.Event(), None

    def run(self):
        number = 0
        while not self.ending.is_set() and self.fault is None:
            number += 1
            try:
                taken = self.client.call("consumer.take", name="busy", limit=20, wait_ms=500,
                                         actor=self.name, request_id=f"{self.name}-{number}")
                if taken["lease"] and self.client.rng.random() > 0.05:  # Otherwise it abandons the lease.
                    self.process(taken)
            except (Gone, Refused) as error:
                if not isinstance(error, Refused) or error.code != "not_found":
                    self.fault = error
        self.client.close()

    def process(self, taken):
        failed, parked, operations = [], set(), []
        for event in taken["events"]:
            order, version = event["id"], event["version"]
            if order in parked:
                continue
            if version > self.seen.get(order, 0) + 1:
                self.fault = AssertionError(f"{order}: {version} after {self.seen.get(order)}")
            if self.client.rng.random() < 0.02:
                failed.append({"seq": event["seq"], "error": "chance"})
                parked.add(order)
                continue
            self.seen[order] = max(version, self.seen.get(order, 0))
            operations.append({"op": "transition", "id": f"{order}-counter", "event": "count"})
        self.client.call("consumer.done", name="busy", lease=taken["lease"], failed=failed,
                         operations=operations)


@pytest.mark.smoke
class Consumers(harness.Test):
    machines = (PARCEL, COUNTER)
    flags = harness.CALM

    def call(self, method, n=None, **params):
        method = f"consumer.{method}"
        with self.cluster.connect(n or self.cluster.leader(), HANG) as connection:
            return settled(connection, connection.send(method, params), method, params)

    def put(self, name, **params):
        """Creates a consumer that begins with the events after this call."""
        self.assertEqual(self.call("put", name=name, machines=["parcel"], **params),
                         {"created": True, "changed": True})

    def create(self, *ids, machine="parcel"):
        with self.cluster.client(self.rng) as client:
            return [client.call("order.create", id=order, machine=machine)["seq"] for order in ids]

    def send(self, event, *ids):
        with self.cluster.client(self.rng) as client:
            return [client.call("order.transition", id=order, event=event)["seq"] for order in ids]

    def take(self, name, n=None, **params):
        return self.call("take", n, name=name, **params)

    def status(self, name):
        [consumer] = self.call("list", name=name)["consumers"]
        return tuple(consumer[key] for key in STATUS)

    def test_a_definition_is_returned(self):
        self.assertEqual(self.call("put", name="defined", states=["LOST"], retry_ms=[5, 10],
                                   max_failures=7), {"created": True, "changed": True})
        self.assertEqual(self.call("put", name="defined", states=["LOST"], retry_ms=[5, 10],
                                   max_failures=7), {"created": False, "changed": False})
        [found] = self.call("list", name="defined")["consumers"]
        self.assertEqual(found, {
            "name": "defined", "machines": None, "states": ["LOST"], "events": None,
            "lease_ms": 30000, "retry_ms": [5, 10], "max_leases": 16, "max_failures": 7,
            "skip_dead": False, "url": None, "secret_version": 1, "stopped": None,
            "blocked": False, "lag": 0, "oldest_at": None, "parked": 0, "dead": 0, "leases": [],
            "enters": None, "skip_imported": False, "match": None, "include": None, "concurrency": 1,
            "headers": None, "workers": None, "paused_until": None, "lost": 0, "waiting": [],
            "resources": None, "pending_seq": None,
            "from_seq": len(self.cluster.feed(self.cluster.leader())) + 1})
        self.assertIn("defined", [c["name"] for c in self.call("list")["consumers"]])
        self.assertEqual(self.call("remove", name="defined"), {})
        error = self.refused(200, self.call, "list", name="defined")
        self.assertEqual(error["what"], "consumer")

    def test_a_match_must_fit_its_stored_length(self):
        """As MessagePack, the first one is just within the limit of attributes."""
        error = self.refused(100, self.call, "put", name="long", match={"note": "x" * 65_526})
        self.assertEqual(error["field"], "match")
        self.call("put", name="long", match={"note": "x" * 65_000})
        self.assertEqual(len(self.call("list", name="long")["consumers"][0]["match"]["note"]), 65_000)
        self.call("remove", name="long")

    def test_every_node_delivers(self):
        self.put("every")
        for n in self.cluster.all():
            [seq] = self.create(f"every-{n}")
            taken = self.take("every", n, limit=5, actor="eva")
            self.assertEqual([(e["seq"], e["attempt"]) for e in taken["events"]], [(seq, 1)])
            [lease] = self.call("list", n, name="every")["consumers"][0]["leases"]
            self.assertEqual(lease, {"shard": taken["shard"], "lease": taken["lease"],
                                     "actor": "eva", "until": taken["until"]})
            done = self.call("done", n, name="every", lease=taken["lease"])
            self.assertEqual(done, {"results": [], "replayed": False})
        empty = self.take("every")
        self.assertEqual(empty, {"lease": None, "until": None, "shard": None, "events": [],
                                 "stopped": None})

    def test_a_waiting_worker_gets_the_next_event(self):
        self.put("waiting")
        for n in self.cluster.all():
            with self.cluster.connect(n, HANG) as connection:
                take = ("consumer.take", {"name": "waiting", "wait_ms": 60000})
                waits = connection.send(*take)
                # When this short call returns, the long request above is waiting on the node. The order
                # does not exist yet.
                self.assertEqual(self.take("waiting", n, wait_ms=50)["events"], [])
                began = time.monotonic()
                [seq] = self.create(f"waiting-{n}")
                taken = settled(connection, waits, *take)
                self.assertEqual([e["seq"] for e in taken["events"]], [seq])
                self.assertLess(time.monotonic() - began, 30)
                self.call("done", n, name="waiting", lease=taken["lease"])

    def test_a_waiting_worker_gets_a_retry(self):
        self.put("retrying", retry_ms=[1])
        [seq] = self.create("retrying")
        taken = self.take("retrying")
        with self.cluster.connect(self.cluster.leader(), HANG) as connection:
            take = ("consumer.take", {"name": "retrying", "wait_ms": 60000})
            waits = connection.send(*take)
            self.assertEqual(self.take("retrying", wait_ms=50)["events"], [])
            began = time.monotonic()  # The first request is waiting now.
            self.call("done", name="retrying", lease=taken["lease"], failed=[{"seq": seq}])
            taken = settled(connection, waits, *take)
        self.assertEqual([(e["seq"], e["attempt"]) for e in taken["events"]], [(seq, 2)])
        self.assertLess(time.monotonic() - began, 30)

    def test_failures(self):
        self.put("failures", retry_ms=[1])
        [seq] = self.create("failing")
        self.send("move", "failing")
        taken = self.take("failures", limit=10)
        self.assertEqual([e["version"] for e in taken["events"]], [1, 2])
        error = self.refused(100, self.call, "done", name="failures", lease=taken["lease"],
                             failed=[{"seq": seq + 1000}])
        self.assertEqual(error["field"], "failed")
        failed = [{"seq": seq, "error": "no address"}]
        self.call("done", name="failures", lease=taken["lease"], failed=failed)
        taken = self.take("failures", limit=10, wait_ms=60000)
        self.assertEqual([(e["seq"], e["attempt"]) for e in taken["events"]], [(seq, 2)])
        self.call("done", name="failures", lease=taken["lease"], failed=failed)
        self.assertEqual(self.call("parked", name="failures", dead=True), {
            "parked": [{"seq": seq, "id": "failing", "attempts": 2, "error": "no address",
                        "retry_at": None}],
            "cursor": None})
        self.assertEqual(self.status("failures"), (None, False, 0, 0, 1))
        self.assertEqual(self.call("retry", name="failures", seqs=[seq, seq]), {"count": 1})
        self.assertEqual(self.call("skip", name="failures", seqs=[seq, seq + 5]), {"count": 1})
        taken = self.take("failures", limit=10)
        self.assertEqual([e["version"] for e in taken["events"]], [2])

    def test_lag_counts_the_events_behind_a_retry(self):
        self.put("lagging", retry_ms=[1], events=["create", "move"])
        [seq] = self.create("lagging")
        for event in ("move", "rest", "move"):
            self.send(event, "lagging")
        taken = self.take("lagging", limit=10)
        _, second, _ = taken["events"]
        self.call("done", name="lagging", lease=taken["lease"], failed=[{"seq": seq}])
        self.assertEqual(self.status("lagging"), (None, False, 0, 1, 0))
        taken = self.take("lagging", wait_ms=60000)
        self.call("done", name="lagging", lease=taken["lease"])
        self.assertEqual(self.call("list", name="lagging")["consumers"][0]["oldest_at"], second["at"])
        self.send("rest", "lagging")
        self.send("move", "lagging")
        for lag in (3, 2, 1):
            self.assertEqual(self.status("lagging"), (None, False, lag, 0, 0))
            taken = self.take("lagging", limit=1, wait_ms=60000)
            self.assertEqual(self.status("lagging"), (None, False, lag, 0, 0))
            self.call("done", name="lagging", lease=taken["lease"])
        self.assertEqual(self.status("lagging"), (None, False, 0, 0, 0))

    def test_operations_are_part_of_done(self):
        self.put("operating")
        self.create("operated", machine="counter")
        self.create("operating")
        taken = self.take("operating")
        count = {"op": "transition", "id": "operated", "event": "count"}
        error = self.refused(201, self.call, "done", name="operating", lease=taken["lease"],
                             operations=[count, {"op": "create", "id": "operated",
                                                 "machine": "counter"}])
        self.assertEqual(error["index"], 1)
        done = self.call("done", name="operating", lease=taken["lease"], operations=[count])
        self.assertEqual([r["receipt"]["version"] for r in done["results"]], [2])
        again = self.call("done", name="operating", lease=taken["lease"], operations=[count])
        self.assertTrue(again["replayed"] and again["results"][0]["receipt"]["replayed"])
        self.assertEqual(again["results"][0]["receipt"]["seq"], done["results"][0]["receipt"]["seq"])

    def test_stop_start_reset(self):
        self.put("stopping")
        [seq] = self.create("stopped")
        taken = self.take("stopping")
        self.call("stop", name="stopping", reason="holiday")
        self.assertEqual(self.take("stopping", wait_ms=60000)["stopped"], "holiday")
        error = self.refused(200, self.call, "renew", name="stopping", lease=taken["lease"])
        self.assertEqual(error["what"], "lease")
        self.call("start", name="stopping")
        taken = self.take("stopping")
        self.assertEqual([e["seq"] for e in taken["events"]], [seq])
        self.assertGreaterEqual(self.call("renew", name="stopping", lease=taken["lease"])["until"],
                                taken["until"])
        self.call("done", name="stopping", lease=taken["lease"])
        self.call("reset", name="stopping", from_seq=seq)
        self.assertEqual(self.status("stopping")[2], 1)

    def start_workers(self, seen):
        workers = [Worker(self.cluster, n, self.rng.getrandbits(64), seen) for n in range(16)]
        for worker in workers:
            worker.start()
        return workers

    def test_operations_are_executed_once_while_leaders_and_workers_die(self):
        orders = [f"busy-{i}" for i in range(40)]
        self.create(*[f"{order}-counter" for order in orders], machine="counter")
        self.put("busy", lease_ms=1000, retry_ms=[50] * 20, max_failures=10000)
        seen = {}
        workers = self.start_workers(seen)
        rounds, kills = scale(6, 20, 400), scale(1, 3, 20)
        self.create(*orders)
        for n in range(1, rounds):
            self.send("move" if n % 2 else "rest", *orders)
            if n % (rounds // (kills + 1)) == 0:
                leader = self.cluster.leader()
                self.cluster.kill(leader)
                self.cluster.restart(leader)
        with self.cluster.client(self.rng) as client:
            def is_finished():
                [consumer] = client.call("consumer.list", name="busy")["consumers"]
                return tuple(consumer[key] for key in STATUS) == (None, False, 0, 0, 0)

            eventually(lambda: is_finished() or any(w.fault for w in workers), what="the end of all events")
            for worker in workers:
                worker.ending.set()
            for worker in workers:
                worker.join()
                self.assertIsNone(worker.fault)
            self.assertEqual(seen, dict.fromkeys(orders, rounds))
            for order in orders:
                counter = client.call("order.get", id=f"{order}-counter")
                self.assertEqual(counter["version"], rounds + 1, order)
        self.cluster.digests()
