"""
Goal: `machine migrate` amends each live order once under load, and its dry run counts the orders that will
be rejected. `order amend` needs a reason, except for a dry run.
Method: run quorderctl while a client changes the same orders. versions/cluster_test.py covers interruptions.
"""

import json
import threading

import pytest

import harness
from harness import Refused, scale

MACHINE = """
machine: crate
version: {version}
initial: {first}
attributes:
  weight: {{type: integer, required: true{most}}}
  marks:  {{type: integer}}
states:
  {first}: {{}}
  MOVING: {{}}
  GONE: {{final: true}}
events:
  mark: {{from: [{first}, MOVING], accepts: [marks]}}
  move: {{from: {first}, to: MOVING}}
  go:   {{from: MOVING, to: GONE}}
"""
FIRST = MACHINE.format(version=1, first="NEW", most="")
SECOND = MACHINE.format(version=2, first="STORED", most=", max: 50") + "migrate: {states: {NEW: STORED}}\n"
ORDERS = scale(300, 3000, 100000)


@pytest.mark.smoke
class Migration(harness.Test):
    nodes = 3
    machines = (FIRST, SECOND)

    def setUp(self):
        self.weights = [self.rng.randrange(60) for _ in range(ORDERS)]
        with self.cluster.client(self.rng) as client:
            for start in range(0, ORDERS, 1000):
                client.call("order.batch", atomic=False, operations=[
                    {"op": "create", "id": f"c-{n}", "machine": "crate", "machine_version": 1,
                     "attributes": {"weight": self.weights[n]}}
                    for n in range(start, min(start + 1000, ORDERS))])
            for n in range(0, ORDERS, 7):
                client.call("order.transition", id=f"c-{n}", event="move")
            for n in range(0, ORDERS, 49):
                client.call("order.transition", id=f"c-{n}", event="go")
        self.heavy = {f"c-{n}" for n in range(ORDERS) if self.weights[n] > 50 and n % 49}

    def migrate(self, *more):
        done = self.ctl("machine", "migrate", "crate", "--accept", "rules", "-o", "json", *more, status=4)
        return json.loads(done.stdout)

    def mark(self, stop):
        """Keeps changing random orders, of either machine version, until `stop` is set."""
        rng = self.rng
        with self.cluster.client() as client:
            while not stop.is_set():
                try:
                    client.call("order.transition", id=f"c-{rng.randrange(ORDERS)}", event="mark",
                                attributes={"marks": rng.randrange(100)})
                except Refused as refused:
                    self.assertEqual(refused.number, 202)  # The order is in its final state.

    def version(self, n):
        with self.cluster.client() as client:
            return client.call("order.get", id=f"c-{n}")["machine_version"]

    def test_all_live_orders_under_load(self):
        tried = self.migrate("--dry-run")
        (refused,) = (hazard for hazard in tried["hazards"] if hazard["kind"] == "refused")
        self.assertEqual((tried["left"], refused["orders"]), (len(self.heavy), len(self.heavy)))
        self.assertLessEqual(set(refused["examples"]), self.heavy)
        self.assertEqual(self.version(1), 1)

        stop = threading.Event()
        marking = threading.Thread(target=self.mark, args=(stop,))
        marking.start()
        try:
            done = self.migrate()
        finally:
            stop.set()
            marking.join()
        self.assertEqual((done["migrated"], done["left"]), (tried["migrated"], tried["left"]))
        self.check_orders()

    def check_orders(self):
        with self.cluster.client() as client:
            for n in range(ORDERS):
                history = client.call("order.history", id=f"c-{n}", limit=1000)["events"]
                amendments = [event for event in history if event["event"] == "@amend"]
                amended = f"c-{n}" not in self.heavy and n % 49 != 0
                self.assertEqual(len(amendments), 1 if amended else 0, f"c-{n}")
                if amended:
                    self.assertEqual(amendments[0]["reason"], "migration to version 2")
                    self.assertEqual((amendments[0]["from"], amendments[0]["to"]),
                                     ("MOVING", "MOVING") if n % 7 == 0 else ("STORED", "STORED"))
                    self.assertEqual(amendments[0].get("renamed_from"), None if n % 7 == 0 else "NEW")
            counts = client.call("order.count", machine="crate")
        self.assertEqual(counts["total"], ORDERS)
        self.assertEqual(counts["states"]["GONE"], len(range(0, ORDERS, 49)))


class ByHand(harness.Test):
    nodes = 1
    machines = (FIRST,)

    def test_dry_run_needs_no_reason(self):
        self.ctl("order", "create", "c-1", "crate", "-a", "weight:=1")
        amend = ("order", "amend", "c-1", "--state", "GONE")
        self.assertIn("GONE", self.ctl(*amend, "--dry-run").stdout)
        self.assertIn("requires a --reason", self.ctl(*amend, status=2).stderr)
        self.assertEqual(self.cluster.at(1).call("order.get", id="c-1")["state"], "NEW")
