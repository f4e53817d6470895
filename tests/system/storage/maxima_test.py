"""
Goal: no combination of the documented maxima stops a member or exceeds its budget, and everything that was
accepted can be read.
Method: each round defines two machines with a random mix of maxima: effects, kinds, articles, indexes and
timeouts. It moves their orders with batches and timeouts, on three nodes with the budget of a container of
512 MiB. The first two rounds have all maxima. The time limit is that of every test.
"""

import collections
import itertools
import json

import pytest

import harness
from harness import HANG, eventually

pytestmark = [pytest.mark.slow, pytest.mark.no_asan("limits memory, which the sanitizer multiplies")]

BUDGET = 384 << 20
OPERATIONS, MESSAGE, ATTRIBUTES, COST = 1024, 1 << 20, 65535, 64 << 20
ROWS = harness.scale(200_000, 600_000, 3_000_000)  # Resources and index rows of a round's orders.
Shape = collections.namedtuple("Shape", "effects kinds articles indexes timeouts")
# An order holds at most 8,192 resources, so kinds and articles cannot both have their maximum.
MAXIMA = Shape(effects=16, kinds=32, articles=256, indexes=127, timeouts=4)
MANY_ARTICLES = MAXIMA._replace(kinds=4, articles=2048)


def sale_machine(name, shape):
    kinds = [f"k{n:063}" for n in range(shape.kinds)]
    lists = {f"i{n}": {"type": "list", "indexed": True} for n in range(shape.indexes)}
    return {"machine": name, "version": 1, "initial": "NEW", "resources": dict.fromkeys(kinds, "goods"),
            "attributes": {"goods": {"type": "counts"}, **lists},
            "states": {"NEW": {}, "HELD": {"holds": kinds}, "SENT": {"final": True}},
            "events": {"hold": {"from": "NEW", "to": "HELD"},
                       "ship": {"from": "HELD", "to": "SENT", "spends": kinds}}}


def tour_machine(name, shape):
    timeouts = [{"at": f"due_at + {n}ms", "event": "remind" if n < shape.timeouts else "leave"}
                for n in range(1, shape.timeouts + 1)]
    return {"machine": name, "version": 1, "initial": "NEW",
            "attributes": {"sales": {"type": "list"}, "due_at": {"type": "timestamp"}},
            "states": {"NEW": {"timeouts": timeouts}, "GONE": {"final": True}},
            "events": {"hold": {"from": "NEW", "then": [{"order": "sales", "event": "hold"}]},
                       "plan": {"from": "NEW", "requires": ["due_at"]}, "remind": {"from": "NEW"},
                       "leave": {"from": "NEW", "to": "GONE",
                                 "then": [{"order": "sales", "event": "ship", "optional": True}]}}}


def sale_attributes(number, shape):
    """The indexes get up to a quarter of the bytes, and the names of the articles the rest."""
    items = min(64, (ATTRIBUTES // 4 // shape.indexes - 8) // 2)
    width = min(64, (ATTRIBUTES - shape.indexes * (2 * items + 8) - 16) // shape.articles - 3)
    return {"goods": {f"{number}-{n}".ljust(width, "."): 1 for n in range(shape.articles)},
            **{f"i{n}": [chr(48 + item) for item in range(items)] for n in range(shape.indexes)}}


def events_for(orders, event, **attributes):
    return [{"op": "transition", "id": order, "event": event, "attributes": attributes} for order in orders]


class Rounds(harness.Test):
    flags = ("--memory-bytes", str(BUDGET), *harness.CALM)

    def setUp(self):
        self.client = self.enterContext(self.cluster.client(self.rng))

    def run_batches(self, operations, atomic=False):
        """Sends the largest batches that fit. Returns the operations that were refused for their cost."""
        size, refused = min(OPERATIONS, MESSAGE // (len(json.dumps(operations[0])) + 64)), []
        for batch in (operations[at:at + size] for at in range(0, len(operations), size)):
            try:
                results = self.client.call("order.batch", atomic=atomic, operations=batch, within=HANG,
                                           timeout_ms=14_000)["results"]
                errors = [one["error"][2] if "error" in one else None for one in results]
            except harness.Refused as error:
                self.assertTrue(atomic, error)
                errors = [error.details] * len(batch)
            self.assertLessEqual({error.get("limit") for error in errors if error}, {COST}, errors[0])
            refused += [operation for operation, error in zip(batch, errors, strict=True) if error]
        return refused

    def write_round(self, number, shape, all_rows=ROWS):
        """Returns the number of the round's sales."""
        sale, tour = sale_machine(f"sale{number}", shape), tour_machine(f"tour{number}", shape)
        for machine in sale, tour:
            self.client.call("machine.put", source=json.dumps(machine))
        for kind in sale["resources"]:
            self.client.call("resource.put", kind=kind, name="*", capacity=10**6)
        attributes = sale_attributes(number, shape)
        rows = shape.kinds * shape.articles + shape.indexes * len(attributes["i0"])
        tours = {f"{number}-{n}": [f"{number}-{n}-{k}".ljust(128, ".") for k in range(shape.effects)]
                 for n in range(min(OPERATIONS, max(1, all_rows // (rows * shape.effects))))}
        creations = [{"op": "create", "id": order, "machine": sale["machine"], "attributes": attributes}
                     for sales in tours.values() for order in sales]
        if refused := self.run_batches(creations, atomic=True):
            self.assertEqual(self.run_batches(refused), [])
        self.assertEqual(self.run_batches([
            {"op": "create", "id": order, "machine": tour["machine"], "attributes": {"sales": sales}}
            for order, sales in tours.items()]), [])
        for operation in self.run_batches(events_for(tours, "hold")):
            self.assertEqual(self.run_batches(events_for(tours[operation["id"]], "hold")), [])
        self.assertEqual(self.run_batches(events_for(tours, "plan", due_at=1)), [])
        eventually(lambda: self.count(tour["machine"], "GONE") == len(tours), what="all timeouts")
        return len(creations)

    def count(self, machine, state, **params):
        return self.client.call("order.count", machine=machine, **params)["states"].get(state, 0)

    def read_round(self, number, shape, sales):
        machine, attributes = f"sale{number}", sale_attributes(number, shape)
        self.assertEqual(self.count(machine, "SENT", match={f"i{shape.indexes - 1}": "0"}), sales)
        self.cluster.caught_up()
        events = self.cluster.feed(self.rng.choice(self.cluster.all()), machines=[machine])
        self.assertEqual(collections.Counter(event["to"] for event in events),
                         dict.fromkeys(("NEW", "HELD", "SENT"), sales))
        for event in events:
            if event["to"] == "NEW":
                self.assertEqual(event["attributes"], attributes)
            else:
                self.assertNotEqual("levels" in event, "shortened" in event)
        order = self.rng.choice(events)["id"]
        self.assertEqual(self.cluster.history(self.rng.choice(self.cluster.all()), order),
                         [event for event in events if event["id"] == order])
        self.assertEqual(self.client.call("order.get", id=order)["attributes"], attributes)
        stock = self.client.call("resource.get", kind=f"k{shape.kinds - 1:063}",
                                 names=list(attributes["goods"])[-256:])["resources"]
        self.assertEqual({(one["capacity"], one["held"]) for one in stock}, {(10**6 - sales, 0)})

    def check_members(self):
        self.cluster.digests()
        peaks = [self.cluster.peak_rss(n) for n in self.cluster.all()]
        print("peaks in MiB:", [peak >> 20 for peak in peaks], flush=True)
        self.assertLess(max(peaks), BUDGET)


class Volume(Rounds):
    nodes = 1

    def test_a_million_changes_by_one_batch_and_by_timeouts(self):
        sales = self.write_round(0, MAXIMA._replace(kinds=8, indexes=1), 1_000_000)
        self.assertEqual(self.count("sale0", "SENT"), sales)
        self.check_members()


@pytest.mark.long
class Maxima(Rounds):
    def test_combined_maxima(self):
        mixes = [Shape(*mix) for mix in itertools.product(*((most, 1) for most in MAXIMA))]
        others = self.rng.sample(mixes[1:], harness.scale(2, 8, 31))
        for number, shape in enumerate([MAXIMA, MANY_ARTICLES, *others]):
            print(shape, flush=True)
            self.read_round(number, shape, self.write_round(number, shape))
            self.check_members()
        self.cluster.kill_at_once(self.cluster.all())
        self.cluster.start()
        self.check_members()
