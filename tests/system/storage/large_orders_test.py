"""
Goal: maximal orders keep a node within the budget of a container of 512 MiB: in full batches, in a
follower's backlog, in a long queue, and during their erasure and removal.
Method: the orders have random bytes, and are three times as large as the cache. Prints the peaks.
"""

import base64

import pytest

import harness
from harness import HANG, eventually
from system.storage.maxima_test import ATTRIBUTES, BUDGET, OPERATIONS, events_for

pytestmark = [pytest.mark.slow, pytest.mark.no_asan("limits memory, which the sanitizer multiplies")]

PER_MESSAGE, ERASED_EVENTS = 15, 256
LARGEST_GROUP = 145  # Maximal orders that cost almost 64 MiB.
CRATE = """
machine: crate
version: {version}
{period}
initial: NEW
attributes: {{note: {{type: string, personal: true}}, text: {{type: string}}, goods: {{type: counts}}}}
resources: {{stock: goods}}
states: {{NEW: {{}}, HELD: {{holds: [stock]}}, SENT: {{final: true}}}}
events:
  touch: {{from: NEW, accepts: [note]}}
  hold:  {{from: NEW, to: HELD}}
  send:  {{from: [NEW, HELD], to: SENT}}
"""


class Crates(harness.Test):
    flags = ("--memory-bytes", str(BUDGET), *harness.CALM)
    machines = (CRATE.format(version=1, period=""),)

    def setUp(self):
        self.client = self.enterContext(self.cluster.client(self.rng))

    def call(self, method, **params):
        return self.client.call(method, within=HANG, timeout_ms=14_000, **params)

    def text(self, size):
        return base64.b64encode(self.rng.randbytes(size))[:size].decode()

    def batch(self, operations):
        """Returns the error codes, with None for a success."""
        results = self.call("order.batch", atomic=False, operations=operations)["results"]
        return {one["error"][2]["code"] if "error" in one else None for one in results}

    def create(self, orders, make_attributes):
        for at in range(0, len(orders), PER_MESSAGE):
            self.assertEqual(self.batch([{"op": "create", "id": order, "machine": "crate",
                                          "attributes": make_attributes()}
                                         for order in orders[at:at + PER_MESSAGE]]), {None})

    def check_peaks(self, step):
        self.cluster.digests()
        peaks = [self.cluster.peak_rss(n) for n in self.cluster.all()]
        print(f"peaks in MiB after {step}:", [peak >> 20 for peak in peaks], flush=True)
        self.assertLess(max(peaks), BUDGET, step)


@pytest.mark.long
class Batches(Crates):
    nodes = harness.scale(1, 3, 3)

    def catch_up_with(self, orders):
        """Lets a follower execute a backlog of many small entries with an empty cache."""
        follower = self.cluster.others(self.cluster.leader())[0]
        self.cluster.kill(follower)
        for at in range(0, len(orders), 32):
            self.assertEqual(self.batch(events_for(orders[at:at + 32], "touch")), {None})
        self.cluster.restart(follower)
        self.check_peaks("a backlog")

    def write_long_history(self, order):
        """Gives the order more maximal events than one entry erases, and ends it."""
        self.create([order], dict)
        for _ in range(ERASED_EVENTS // PER_MESSAGE + 1):
            self.assertEqual(self.batch([events_for([order], "touch", note=self.text(ATTRIBUTES - 9))[0]
                                         for _ in range(PER_MESSAGE)]), {None})
        self.call("order.transition", id=order, event="send")

    def await_erasure(self, order):
        eventually(lambda: "note" not in self.call("order.get", id=order)["attributes"])

    def test_batches_erasure_and_removal(self):
        orders = [f"crate-{n}" for n in range(2 * OPERATIONS)]
        halves = orders[:OPERATIONS], orders[OPERATIONS:]
        self.create(orders, lambda: {"note": self.text(100), "text": self.text(ATTRIBUTES - 116)})
        self.check_peaks("the creation")
        details = self.refused(100, self.call, "order.batch", atomic=True,
                               operations=events_for(halves[0], "send"))
        self.assertRegex(details["field"], "cost$")
        self.assertEqual(self.batch(events_for(halves[1], "unknown")), {"invalid_transition"})
        self.check_peaks("refused batches")
        if self.nodes > 1:
            self.catch_up_with(orders)
        self.call("order.batch", atomic=True, operations=events_for(orders[:LARGEST_GROUP], "touch"))
        self.check_peaks("an atomic batch")
        for half in 2 * halves:  # The second time, all operations are retries.
            self.assertEqual(self.batch([{**one, "request_id": "send"} for one in events_for(half, "send")]),
                             {None})
        self.check_peaks("full batches")

        self.write_long_history("diary")
        self.call("machine.put", source=CRATE.format(version=2, period="forget: 1s"), accept=["retention"])
        for order in orders[-1], "diary":
            self.await_erasure(order)
        self.check_peaks("the erasure")
        self.call("machine.put", source=CRATE.format(version=3, period="keep: 2s"), accept=["retention"])
        eventually(lambda: self.call("order.count", machine="crate")["total"] == 0)
        self.check_peaks("the removal")


@pytest.mark.long
class Queue(Crates):
    nodes = 1

    def test_a_take_finds_an_order_behind_large_blocked_ones(self):
        """Only the last article of each order is out of stock, so the search examines all its articles."""
        goods = {f"{n:029}": 1 for n in range(2047)}
        self.call("resource.put", kind="stock", name="*", capacity=10**6)
        self.call("resource.put", kind="stock", name="rare", capacity=0)
        # 1,000 of these orders cost more than a take could skip below level 10.
        self.create([f"blocked-{n}" for n in range(harness.scale(1000, 1000, 6000))],
                    lambda: {"goods": {**goods, "rare": 1}})
        self.create(["free"], lambda: {"goods": goods})

        def take():
            taken = self.call("order.take", machine="crate", state="NEW", event="hold", wait_ms=1000)
            return [order["id"] for order in taken["orders"]]

        self.assertEqual(eventually(take), ["free"])
        self.call("resource.put", kind="stock", name="rare", capacity=1)
        self.assertEqual(eventually(take), ["blocked-0"])
        self.check_peaks("the search")
