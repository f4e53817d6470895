"""
Goal: the work for a backlog of `keep` or `forget` is bounded for each request and each log entry.
Method: many orders expire at once on a node whose clock the test moves. The tests count log entries, and the
system calls with which the node reads.
"""

import pathlib
from typing import Any

import harness

RANGE_ORDERS = 128  # KEEP_RANGE_ORDERS

LETTER = """
machine: {name}
version: {version}
{period}
initial: OPEN
attributes: {{text: {{type: string}}, who: {{type: string, personal: true}}}}
states: {{OPEN: {{}}, SENT: {{final: true}}}}
events: {{note: {{from: OPEN}}, send: {{from: OPEN, to: SENT}}}}
"""


class Letters(harness.Test):
    make_cluster = harness.TemporaryNode
    nodes = 1

    def call(self, method: str, **params: object) -> Any:
        return self.cluster.call(1, method, timeout_ms=60_000, **params)

    def put(self, name: str, version: int, period: str = "") -> Any:
        return self.call("machine.put", source=LETTER.format(name=name, version=version, period=period),
                         accept=["retention", "minutes"])

    def send(self, machine: str, numbers: range, text: str = "", notes: int = 0) -> None:
        for first in range(0, len(numbers), 50):
            operations: list[dict[str, object]] = []
            for order in (f"{machine}-{number}" for number in numbers[first:first + 50]):
                operations += [{"op": "create", "id": order, "machine": machine,
                                "attributes": {"text": text}},
                               *({"op": "transition", "id": order, "event": event}
                                 for event in ["note"] * notes + ["send"])]
            self.call("order.batch", operations=operations, atomic=True)


class Keep(Letters):
    def test_a_backlog_is_sampled_and_removed_in_short_ranges(self) -> None:
        orders = 40 * RANGE_ORDERS  # More than one search finds.
        self.put("letter", 1)
        self.send("letter", range(orders))
        self.cluster.advance(2)
        self.put("letter", 2, "keep: 1s")
        [kept] = self.call("keep.status", keep="1s", machine="letter")["machines"]
        self.assertEqual((kept["orders"], kept["complete"]), (orders, True))

        before = self.cluster.metric(1, "quorder_applied_index")
        self.cluster.advance(2)
        self.assertEqual(self.call("order.count", machine="letter")["total"], 0)
        self.assertEqual(self.call("keep.status")["machines"][0]["first_seq"], 2 * orders + 1)
        self.assertIn(self.cluster.metric(1, "quorder_applied_index") - before, range(40, 50))


class ShorterPeriod(Letters):
    def test_it_applies_after_its_own_length(self) -> None:
        self.put("letter", 1)
        self.send("letter", range(3))
        self.put("letter", 2, "keep: 18m")
        for seconds, left in (18 * 60 - 1, 3), (1, 0):
            self.cluster.advance(seconds)
            self.assertEqual(self.call("order.count", machine="letter")["total"], left)


class Forget(Letters):
    flags = ("--memory-bytes", str(256 << 20), "--block-cache-bytes", str(1 << 20))

    def reads(self) -> int:
        text = pathlib.Path(f"/proc/{self.cluster.process.pid}/io").read_text()
        return int(text.partition("syscr:")[2].split()[0])

    def test_a_backlog_does_not_reread_the_forgotten_orders_for_each_entry(self) -> None:
        """After a removal in any machine, the leader checks whether forgotten orders still exist."""
        forgotten, backlog = 500, 750  # An entry rewrites the ten events of 25 orders.
        self.put("letter", 1, "forget: 1s")
        self.put("cart", 1, "keep: 1s")
        self.send("letter", range(forgotten), text="x" * 16_000)
        self.cluster.advance(2)
        self.send("cart", range(1))
        self.cluster.advance(2)
        self.call("keep.clean")  # Moves the orders to files.
        self.send("letter", range(forgotten, forgotten + backlog), notes=8)

        before = self.reads()
        self.cluster.advance(2)
        reads = self.reads() - before
        self.assertEqual(self.call("order.get", id=f"letter-{forgotten + backlog - 1}")["version"], 11)
        self.assertLess(reads, 10 * forgotten)
