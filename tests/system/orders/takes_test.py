"""
Goal: with `order.take`, the orders in a state form a work queue. Each order goes to one worker, waiting
workers cause no writes and receive new orders immediately, and the orders of a dead worker return to the
queue.
Method: workers on all nodes take and finish orders while new ones are created and leaders are killed.
Further tests cover individual cases.
"""

import random
import threading
import time

import pytest

import harness
from harness import Gone, Refused, eventually, scale

JOB = """
machine: job
version: 1
initial: READY
attributes:
  zone: {type: integer, indexed: true}
  key:  {type: string, unique: true}
states:
  READY: {}
  BUSY:  {timeout: {after: 1h, event: lost}}
  DONE:  {final: true}
events:
  begin: {from: READY, to: BUSY}
  only:  {from: READY, to: BUSY, when: actor = "boss"}
  end:   {from: BUSY, to: DONE}
  lost:  {from: BUSY, to: READY}
"""
# In this machine, the orders of a dead worker return to READY after 3 s. A slow worker can still end an order
# that has returned.
SHORT = (JOB.replace("machine: job", "machine: short").replace("1h", "3s")
         .replace("end:   {from: BUSY", "end:   {from: [READY, BUSY]"))
# A parcel can be packed when its items are in stock and the time `after` has come.
PARCEL = """
machine: parcel
version: 1
initial: READY
attributes:
  items: {type: counts, required: true}
  after: {type: timestamp, required: true}
resources: {stock: items}
states:
  READY: {}
  PACKED: {holds: [stock]}
  SENT: {final: true}
events:
  pack: {from: READY, to: PACKED, when: now >= after}
  send: {from: PACKED, to: SENT, spends: [stock]}
"""
RETRY_MS = 1000  # POLL_INTERVAL_US: the node examines a condition with `now` again after this time.
PACK = {"machine": "parcel", "state": "READY", "event": "pack"}
BEGIN = {"machine": "job", "state": "READY", "event": "begin"}


def has_closed(port):
    """Returns whether the node has closed its end of the connection from this port."""
    with open("/proc/net/tcp", encoding="ascii") as file:
        rows = [line.split() for line in file][1:]
    established, close_wait = "01", "08"
    return not any(int(row[2].split(":")[1], 16) == port and row[3] in (established, close_wait)
                   for row in rows)


class Worker(threading.Thread):
    """Takes and finishes orders until `ending` is set. If an answer is lost, the timeout returns
    the orders to the queue."""

    def __init__(self, cluster, n, rng_seed):
        super().__init__(daemon=True)
        self.client = cluster.client(random.Random(rng_seed))
        self.name = f"w-{n}"
        self.ending = threading.Event()
        self.finished, self.fault = [], None
        self.took = []  # Duration in seconds of each request that returned orders.

    def run(self):
        while not self.ending.is_set():
            try:
                connection, began = self.client.connect(), time.monotonic()
                taken = connection.call("order.take", actor=self.name, wait_ms=1000,
                                        limit=self.client.rng.randrange(1, 4),
                                        **{**BEGIN, "machine": "short"})
                if taken["orders"]:
                    self.took.append(time.monotonic() - began)
                for order in taken["orders"]:
                    self.finish_one(order)
            except (Gone, Refused) as error:
                if isinstance(error, Refused) and error.number not in (300, 301, 302, 303, 400):
                    self.fault = error
                    return
                self.client.close()
        self.client.close()

    def finish_one(self, order):
        try:
            self.client.call("order.transition", id=order["id"], event="end", actor=self.name,
                             expect_version=order["version"])
            self.finished.append(order["id"])
        except Refused as error:
            if error.code not in ("version_conflict", "invalid_transition"):
                raise


@pytest.mark.smoke
class Takes(harness.Test):
    machines = (JOB, SHORT, PARCEL)
    flags = harness.CALM

    def create(self, *ids, machine="job", **attributes):
        with self.cluster.client(self.rng) as client:
            for order in ids:
                client.call("order.create", id=order, machine=machine, attributes=attributes)

    def send_take(self, connection, **params):
        """Sends a request. Returns a function that waits for the ids of the orders."""
        params = {**BEGIN, **params}
        msgid = connection.send("order.take", params)
        return lambda: [order["id"] for order in
                        harness.settled(connection, msgid, "order.take", params)["orders"]]

    def take_nothing(self, connection, wait_ms=0):
        """Returns when the node has handled the earlier requests of the connection, and they have waited
        for at least `wait_ms`."""
        self.assertEqual(self.send_take(connection, match={"zone": -1}, wait_ms=wait_ms)(), [])

    def take(self, n=1, **params):
        with self.cluster.connect(n, harness.HANG) as connection:
            return self.send_take(connection, **params)()

    def finish(self, *ids):
        with self.cluster.client(self.rng) as client:
            for order in ids:
                client.call("order.transition", id=order, event="end")

    def kill_leader(self):
        leader = self.cluster.leader()
        self.cluster.kill(leader)
        self.cluster.restart(leader)

    def test_each_job_is_done_once(self):
        workers = [Worker(self.cluster, n, self.rng.getrandbits(64))
                   for n in range(scale(16, 16, 64))]
        for worker in workers:
            worker.start()
        count, kills = scale(300, 2000, 200000), scale(1, 2, 10)
        with self.cluster.client(self.rng) as client:
            done_before = client.call("order.count", machine="short")["total"]
            for first in range(0, count, 100):
                client.call("order.batch", atomic=True, operations=[
                    {"op": "create", "id": f"job-{n}", "machine": "short"}
                    for n in range(first, first + 100)])
                if first // 100 % max(1, count // 100 // kills) == 0:
                    self.kill_leader()

            def all_done():
                states = client.call("order.count", machine="short")["states"]
                return states == {"DONE": done_before + count}

            eventually(all_done, 1800, "every job")
        for worker in workers:
            worker.ending.set()
        for worker in workers:
            worker.join(harness.HANG)
            self.assertIsNone(worker.fault)
        took = sorted(second for worker in workers for second in worker.took)
        print(f"{len(took)} takes, median {1000 * took[len(took) // 2]:.1f} ms, 99th percentile "
              f"{1000 * took[len(took) * 99 // 100]:.1f} ms")
        finished = [order for worker in workers for order in worker.finished]
        self.assertEqual(len(finished), len(set(finished)))

    def test_oldest_order_first(self):
        self.create("a-1", "a-2", "a-3", zone=1)
        self.create("a-4", zone=2)
        leader = self.cluster.leader()
        follower = self.cluster.others(leader)[0]
        self.assertEqual(self.take(follower, match={"zone": 2}), ["a-4"])
        self.assertEqual(self.take(leader, limit=2), ["a-1", "a-2"])
        self.assertEqual(self.take(follower, limit=100), ["a-3"])
        self.assertEqual(self.take(), [])
        self.finish("a-1", "a-2", "a-3", "a-4")

    def test_waiting_workers_get_new_orders(self):
        with self.cluster.connect(1, harness.HANG) as one, \
                self.cluster.connect(2, harness.HANG) as other:
            params = {"wait_ms": 60000, "timeout_ms": 1000}
            in_zone = self.send_take(one, match={"zone": 7}, **params)
            anywhere = [self.send_take(connection, **params) for connection in (other, one)]
            # The node must not start counting `timeout_ms` before `wait_ms` has ended.
            self.take_nothing(one, wait_ms=params["timeout_ms"] + 200)
            self.create("b-1", "b-2", zone=1)
            self.assertEqual(sorted(ids() for ids in anywhere), [["b-1"], ["b-2"]])
            self.create("b-3", zone=7)
            self.assertEqual(in_zone(), ["b-3"])
        self.finish("b-1", "b-2", "b-3")

    def test_waiting_zones_survive_departures_and_a_new_leader(self):
        zones = range(100, 130)
        self.create("z-closed", zone=99)
        leader = self.cluster.leader()
        with self.cluster.connect(self.cluster.others(leader)[0], harness.HANG) as one, \
                self.cluster.connect(self.cluster.others(leader)[1], harness.HANG) as other:
            takes = {}
            for zone in zones:
                connection = (one, other)[zone % 2]
                departing = self.send_take(connection, match={"zone": zone}, wait_ms=1)
                takes[zone] = self.send_take(connection, match={"zone": zone}, wait_ms=60000)
                self.assertEqual(departing(), [])
            self.take_nothing(one)
            self.take_nothing(other)
            self.cluster.kill(leader)
            self.cluster.restart(leader)
            for zone in zones:
                self.create(f"z-{zone}", zone=zone)
                self.assertEqual(takes[zone](), [f"z-{zone}"])
        self.assertEqual(self.take(), ["z-closed"])
        self.finish("z-closed", *(f"z-{zone}" for zone in zones))

    def test_waiting_workers_cause_no_log_entries(self):
        """If a waiting worker caused entries, every idle worker would cause writes on all disks."""
        leader = self.cluster.leader()

        def committed():
            status = self.cluster.call(leader, "cluster.status")
            return status["term"], [member["committed_index"] for member in status["members"]
                                    if member["id"] == leader]

        def takes_write_nothing():
            before = committed()
            for _ in range(20):
                self.assertEqual(self.take(leader, wait_ms=5), [])
            after = committed()
            if after[0] != before[0]:
                return False  # There was an election, which writes an entry.
            self.assertEqual(after, before)
            return True

        eventually(takes_write_nothing, what="twenty requests without an election")
        for wrong in {"event": "nothing"}, {"match": {"nothing": 1}}, {"state": "NOWHERE"}:
            with self.assertRaises(Refused) as refused:
                self.take(leader, wait_ms=5, **wrong)
            self.assertEqual(refused.exception.code, "not_found")

    def test_wait_ends_in_time(self):
        began = time.monotonic()
        self.assertEqual(self.take(2, wait_ms=500), [])
        self.assertLess(0.4, time.monotonic() - began)

    def test_closed_connection_takes_no_order(self):
        connection = self.cluster.connect(self.cluster.leader())
        connection.send("order.take", {**BEGIN, "wait_ms": 30000})
        self.take_nothing(connection)
        port = connection.socket.getsockname()[1]
        connection.close()
        eventually(lambda: has_closed(port), what="the end of the connection on the node")
        self.create("c-1")
        self.assertEqual(self.take(), ["c-1"])
        self.finish("c-1")

    def test_orders_of_a_dead_worker_return(self):
        self.create("d-1", machine="short")
        self.assertEqual(self.take(machine="short"), ["d-1"])
        self.assertEqual(self.take(machine="short", wait_ms=60000), ["d-1"])
        self.finish("d-1")

    def test_orders_that_reject_the_event_are_skipped(self):
        self.create("e-1")
        self.assertEqual(self.take(event="only", actor="eva"), [])
        self.assertEqual(self.take(event="only", actor="boss"), ["e-1"])
        self.finish("e-1")
        for params, what in [({"machine": "none"}, "machine"), ({"state": "NONE"}, "state"),
                             ({"event": "none"}, "event")]:
            self.assertEqual(self.refused(200, self.take, **params)["what"], what)

    def test_waits_on_a_member_that_does_not_know_the_machine_yet(self):
        leader = self.cluster.leader()
        with self.cluster.at(leader) as one, \
                self.cluster.connect(self.cluster.others(leader)[0], harness.HANG) as other:
            for name in "new-1", "new-2", "new-3", "new-4", "new-5":
                one.call("machine.put", source=JOB.replace("machine: job", f"machine: {name}"))
                ids = self.send_take(other, machine=name, wait_ms=60000)
                self.take_nothing(other)
                one.call("order.create", id=name, machine=name)
                self.assertEqual(ids(), [name])

    def test_waiting_workers_get_orders_that_become_possible(self):
        with self.cluster.at(1) as one, self.cluster.connect(2, harness.HANG) as other:
            one.call("order.create", id="p-1", machine="parcel",
                     attributes={"items": {"mug": 1}, "after": 0})
            ids = self.send_take(other, wait_ms=60000, **PACK)
            self.take_nothing(other, wait_ms=RETRY_MS + 200)
            one.call("resource.put", kind="stock", name="mug", capacity=1)
            self.assertEqual(ids(), ["p-1"])

            def due_in(seconds):
                return int((time.time() + seconds) * 1000000)

            for order, seconds, wait_ms in ("p-2", 2, 60000), ("p-3", 0.2, 400):
                one.call("order.create", id=order, machine="parcel",
                         attributes={"items": {}, "after": due_in(seconds)})
                self.assertEqual(self.take(2, **{**PACK, "wait_ms": wait_ms}), [order])

    def test_list_of_refusals(self):
        self.create("f-1", key="k")
        for _ in range(3):
            self.refused(205, self.cluster.call, self.cluster.leader(), "order.create", id="f-2",
                         machine="job", attributes={"key": "k"}, actor="eva", request_id="r-1")
        self.refused(202, self.cluster.call, self.cluster.leader(), "order.transition", id="f-1",
                     event="end")

        def refusals(**params):
            with self.cluster.at(1) as client:
                return client.call("order.refusals", **params)

        newest = refusals(limit=1)
        self.assertIsNotNone(newest["cursor"])
        refusal = newest["refusals"][0]
        self.assertEqual((refusal["id"], refusal["event"], refusal["code"]),
                         ("f-1", "end", "invalid_transition"))
        self.assertEqual(refusal["details"]["from"], "READY")
        page = refusals(id="f-2", codes=["not_unique"], machine="job")
        self.assertIsNone(page["cursor"])
        self.assertEqual(len(page["refusals"]), 3)
        self.assertEqual(page["refusals"][0]["details"]["held_by"], "f-1")
        self.assertEqual(page["refusals"][0]["actor"], "eva")
        self.assertEqual(page["refusals"][0]["request_id"], "r-1")
        self.assertEqual(refusals(codes=["insufficient"])["refusals"], [])
        self.assertEqual(self.refused(200, refusals, codes=["nonsense"])["what"], "code")
        self.assertEqual(self.take(), ["f-1"])
        self.finish("f-1")


@pytest.mark.long
class BusyNode(harness.Test):
    nodes = 1
    machines = (JOB, SHORT.replace("  key: ", "  note: {type: string}\n  key: "))
    flags = harness.CALM

    def test_a_take_times_out_while_it_waits_for_a_reader(self):
        """Large definitions occupy the readers while the take checks that the state is empty. By
        the time that check ends, the take has timed out and the state has an order."""
        slow = ("machine.put", {"source": "machine: [" + "a, " * 80000, "timeout_ms": 60000})
        with self.cluster.at(1) as client, self.cluster.connect(1, harness.HANG) as worker:
            for n in range(4):
                *puts, take, create = worker.send_many(
                    [slow] * 8 + [("order.take", {**BEGIN, "wait_ms": 1, "timeout_ms": 5}),
                                  ("order.create", {"id": f"late-{n}", "machine": "job"})])
                for msgid in puts:
                    self.assertIsNotNone(worker.wait_any([msgid])[1])
                worker.wait(create)
                error = worker.wait_any([take])[1]
                self.assertTrue(error is None or Refused(error).number in harness.UNSETTLED, error)
                client.call("order.take", **BEGIN)

    def test_the_messages_of_waiting_takes_are_limited(self):
        take = {**BEGIN, "machine": "short", "attributes": {"note": "n" * 16000},
                "match": {"note": "n" * 16000}, "wait_ms": 60000}
        size = len(harness.Connection.encode(1000, "order.take", take))
        fit = (128 << 20) // size
        workers = [self.cluster.connect(1, harness.HANG) for _ in range(5)]
        for n, worker in enumerate(workers):
            worker.last_id = 1000  # All messages have the same size.
            for _ in range(n, fit, len(workers)):
                worker.send("order.take", take)
            worker.call("ping")
            self.assertEqual(worker.answers, {})
        with self.cluster.connect(1, harness.HANG) as late:
            def error_of(**changes):
                return late.wait_any([late.send("order.take", {**take, **changes})])[1]

            late.last_id = 1000
            self.assertEqual(Refused(error_of()).code, "overloaded")
            self.assertIsNone(error_of(wait_ms=0))
            for worker in workers:
                worker.reset()
            eventually(lambda: error_of(wait_ms=1000) is None, what="room for a waiting take")
