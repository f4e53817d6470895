"""Machines that many tests use, and a load that checks its own results."""

import random
import threading

from harness.settings import HANG, eventually
from harness.wire import TRY_AGAIN, Gone, Refused

# A machine with two states that lead to each other, so that an order can receive any number of events.
TOGGLE = """
machine: toggle
version: 1
initial: A
attributes:
  note: {type: string}
states:
  A: {}
  B: {}
events:
  go:   {from: A, to: B, accepts: [note]}
  back: {from: B, to: A, accepts: [note]}
"""

# A machine with attributes of every type, and with rules that tests violate.
PARCEL = """
machine: parcel
version: 1
initial: NEW
attributes:
  owner:  {type: string, required: true, immutable: true}
  code:   {type: string, required: true, immutable: true, unique: true}
  note:   {type: string}
  size:   {type: integer}
  weight: {type: number}
  fragile: {type: boolean}
  due:    {type: timestamp}
  kind:   {type: enum, values: [SMALL, LARGE]}
  extra:  {type: map}
  many:   {type: list}
states:
  NEW:   {}
  READY: {has: [size]}
  GONE:  {final: true}
  LOST:  {final: true}
events:
  ready: {from: NEW, to: READY, requires: [size], accepts: [note, kind, weight, fragile, due]}
  mark:  {from: [NEW, READY], accepts: [note, kind, size, owner, extra, many]}
  leave: {from: READY, to: GONE, accepts: [note]}
  lose:  {from: [NEW, READY], to: LOST}
"""


def toggle_event(version):
    """Returns the event that leads to `version` of an order of machine `toggle`."""
    return "go" if version % 2 == 0 else "back"


class Walker(threading.Thread):
    """A thread that sends events to its own `toggle` orders, and remembers every receipt.

    Each event has its own request id and the expected version, and is repeated until its outcome is
    known. So a rejection means that an acknowledged event was lost, or that one was applied twice.
    The thread rests for `rest` seconds after each `window` events, if a test needs no full load.
    """

    def __init__(self, cluster, name, orders, rng_seed, window=32, rest=0.0):
        super().__init__(name=name)
        self.rng = random.Random(rng_seed)
        self.client = cluster.client(self.rng)
        # For each order, the list of its receipts. The receipt of version v is at index v - 1.
        self.steps = {f"{name}-{i}": [] for i in range(orders)}
        self.window, self.rest = window, rest
        self.acknowledged = 0
        self.fault = None
        self.ending = threading.Event()

    def request(self, order):
        version = len(self.steps[order]) + 1
        params = {"id": order, "request_id": f"{order}/{version}", "timeout_ms": 5000}
        if version == 1:
            return "order.create", dict(params, machine="toggle")
        return "order.transition", dict(params, event=toggle_event(version),
                                        expect_version=version - 1)

    def note(self, order, receipt):
        version = len(self.steps[order]) + 1
        if receipt["version"] != version or receipt["id"] != order:
            raise AssertionError(f"{order} version {version} was answered {receipt}")
        self.steps[order].append(receipt)
        self.acknowledged += 1

    def round(self):
        orders = self.rng.sample(sorted(self.steps), min(self.window, len(self.steps)))
        unknown = set(orders)
        try:
            connection = self.client.connect()
            ids = connection.send_many([self.request(order) for order in orders])
            for order, msgid in zip(orders, ids):
                try:
                    self.note(order, connection.wait(msgid))
                    unknown.discard(order)
                except Refused as refused:
                    if refused.number not in TRY_AGAIN:
                        raise AssertionError(f"{self.request(order)} was refused: {refused}")
        except Gone:
            self.client.close()
        for order in sorted(unknown):
            method, params = self.request(order)
            try:
                self.note(order, self.client.call(method, **params))
            except Refused as refused:
                raise AssertionError(f"{method} {params} was refused: {refused}") from refused

    def run(self):
        try:
            while not self.ending.wait(self.rest):
                self.round()
        except BaseException as fault:  # pylint: disable=broad-except
            self.fault = fault
        self.client.close()

    def finish(self):
        self.ending.set()
        self.join(HANG)
        if self.is_alive():
            raise AssertionError(f"{self.name} does not end")
        if self.fault:
            raise self.fault

    def check(self, cluster, n):
        """Checks that the histories on node n have every acknowledged event once, and no others."""
        seq = max((s[-1]["seq"] for s in self.steps.values() if s), default=0)
        with cluster.connect(n, 60.0) as connection:
            for order, receipts in self.steps.items():
                if not receipts:
                    continue
                events, params = [], {"consistency": "local", "min_seq": seq, "limit": 1000,
                                      "timeout_ms": 50000}
                while True:
                    page = connection.call("order.history", id=order,
                                           from_version=len(events) + 1, **params)
                    events += page["events"]
                    if not page["more"]:
                        break
                found = [(e["version"], e["seq"], e["at"], e["request_id"]) for e in events]
                want = [(r["version"], r["seq"], r["at"], f"{order}/{r['version']}")
                        for r in receipts]
                assert found == want, f"node {n}, {order}: {difference(found, want)}"


def load(walkers, count):
    """Waits until `count` more writes are acknowledged. Raises the exception of a walker that
    has failed."""
    begin = sum(w.acknowledged for w in walkers)
    eventually(
        lambda: sum(w.acknowledged for w in walkers) - begin >= count
        or any(w.fault for w in walkers), what=f"{count} acknowledged writes")
    for walker in walkers:
        if walker.fault:
            raise walker.fault


def difference(found, want):
    for place, (a, b) in enumerate(zip(found, want)):
        if a != b:
            return f"at {place}: history has {a}, receipt has {b}"
    return f"{len(found)} events and {len(want)} receipts; last {found[-1:]} and {want[-1:]}"


def check_feed(events):
    """Checks that the events are numbered 1, 2, 3 ... in their field `seq`, without a gap or a repeat."""
    seqs = [e["seq"] for e in events]
    assert seqs == list(range(1, len(seqs) + 1)), "the feed has a gap or a repeat"
