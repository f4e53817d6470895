"""
Goal: a resource without its own capacity, such as a time slot, has the capacity of its kind. An order
that replaces another one can use the resources and unique values of that order. A list attribute can
name several resources.
Method: create orders in a cluster with few resources. The digests (hashes) of the state of all members must
be equal.
"""

import pytest

import harness

VISIT = """
machine: visit
version: 1
initial: BOOKED
attributes:
  slot:       {type: string}
  customer:   {type: string, unique: true}
  instead_of: {type: string}
resources: {slot: slot}
states: {BOOKED: {holds: [slot]}, OVER: {final: true}}
events:
  create: {then: [{order: instead_of, event: cancel}]}
  cancel: {from: BOOKED, to: OVER}
"""
PARTY = """
machine: party
version: 1
initial: SEATED
attributes: {seats: {type: list}}
resources: {seat: seats}
states: {SEATED: {holds: [seat]}, GONE: {final: true}}
events: {leave: {from: SEATED, to: GONE}}
"""
TOURS = """
machine: tour
version: 1
initial: GUIDED
attributes: {guide: {type: string, required: true}}
resources: {guide: guide}
states: {GUIDED: {holds: [guide]}, OVER: {final: true}}
events:
  end: {from: GUIDED, to: OVER}
"""


@pytest.mark.smoke
class Resources(harness.Test):
    machines = (VISIT, PARTY)

    def setUp(self):
        self.client = self.cluster.client()
        self.addCleanup(self.client.close)

    def book(self, order, **attributes):
        return self.client.call("order.create", id=order, machine="visit", attributes=attributes)

    def test_slots_have_the_capacity_of_their_kind(self):
        call = self.client.call
        self.assertEqual(call("resource.put", kind="slot", name="*", capacity=2),
                         {"capacity": 2, "held": 0})
        self.refused(203, call, "resource.put", kind="slot", name="*", capacity=3, expect_capacity=1)
        call("resource.put", kind="slot", name="noon", capacity=1)
        for order, slot in ("a-1", "9:00"), ("a-2", "9:00"), ("a-3", "noon"):
            self.book(order, slot=slot)
        for slot in "9:00", "noon":
            self.refused(207, self.book, "a-4", slot=slot)
        shown = [("*", 2, 0), ("9:00", 2, 2), ("noon", 1, 1)]
        for n in self.cluster.all():
            call, cursor, listed = self.cluster.at(n).call, None, []
            while cursor is not None or not listed:
                page = call("resource.list", kind="slot", limit=1, cursor=cursor)
                listed += page["resources"]
                cursor = page["cursor"]
            found = call("resource.get", kind="slot", names=["*", "9:00", "noon"])["resources"]
            for resources in listed, found:
                self.assertEqual([(one["name"], one["capacity"], one["held"]) for one in resources], shown)
        self.cluster.digests()

    def test_a_default_capacity_is_stored(self):
        def listed():
            page = self.client.call("resource.list", kind="guide")
            return [(one["name"], one["available"]) for one in page["resources"]]

        self.client.call("machine.put", source=TOURS)
        self.client.call("resource.put", kind="guide", name="eva", capacity=1)
        self.assertEqual(listed(), [("eva", 1)])
        for guide in "eva", "max":  # Only `eva` stays in the list after its order has ended.
            self.client.call("order.create", id=guide, machine="tour", attributes={"guide": guide})
            self.assertIn((guide, 0), listed())
            self.client.call("order.transition", id=guide, event="end")
        self.assertEqual(listed(), [("eva", 1)])
        harness.eventually(lambda: self.cluster.metric(1, 'quorder_resources_free{kind="guide"}') == 1,
                           what="the free guide in the metrics")

    def test_an_exchange_uses_what_the_replaced_order_had(self):
        self.book("b-1", slot="exchange", customer="eva")
        self.refused(207, self.book, "b-2", slot="exchange")
        self.refused(205, self.book, "b-2", customer="eva")
        self.book("b-2", slot="exchange", customer="eva", instead_of="b-1")
        self.assertEqual(self.refused(207, self.book, "b-3", slot="exchange")["held_by"], "b-2")
        self.assertEqual(self.refused(205, self.book, "b-3", customer="eva")["held_by"], "b-2")
        self.client.call("order.transition", id="b-2", event="cancel")
        self.cluster.digests()

    def test_a_list_names_several_resources(self):
        def sit(order, *seats):
            return self.client.call("order.create", id=order, machine="party", attributes={"seats": seats})

        sit("c-1", "a2", "a1")
        refused = self.refused(207, sit, "c-2", "b1", "a1")
        self.assertEqual((refused["resource"], refused["held_by"]), ("seat/a1", "c-1"))
        self.assertEqual(self.refused(204, sit, "c-2", "b1", "b1")["attribute"], "seats")
        self.client.call("order.transition", id="c-1", event="leave")
        sit("c-2", "b1", "a1")
        self.cluster.digests()


class LargeSums(harness.Test):
    nodes = 1
    machines = ("""
machine: download
version: 1
initial: NEW
attributes: {goods: {type: counts}}
resources: {stock: goods}
states: {NEW: {holds: [stock]}, DONE: {final: true}}
events: {finish: {from: NEW, to: DONE}}
""", """
machine: old
version: 1
initial: A
states: {A: {}, B: {final: true}}
events: {go: {from: A, to: B}}
""")

    def wait_for(self, metric, minimum):
        harness.eventually(lambda: (self.cluster.metric(1, metric) or 0) >= minimum, what=metric)

    def batch(self, operations):
        self.cluster.call(1, "order.batch", operations=operations, atomic=False, timeout_ms=60_000)

    def test_units_of_resources_exceed_64_bits(self):
        names = [f"book-{n}" for n in range(1100)]
        with self.cluster.connect(1) as connection:
            for name in names:
                connection.call("resource.put", kind="stock", name=name, capacity=2**53)
        self.wait_for('quorder_resources_free{kind="stock"}', len(names) * 2**53)
        self.batch([{"op": "create", "id": f"d-{n}", "machine": "download",
                     "attributes": {"goods": dict.fromkeys(names[n::11], 2**53)}} for n in range(11)])
        self.wait_for('quorder_resources_held{kind="stock"}', len(names) * 2**53)

    def test_durations_of_stays_exceed_64_bits(self):
        for part in range(6):
            ids = [f"o-{part}-{n}" for n in range(1000)]
            self.batch([{"op": "create", "id": name, "machine": "old", "since": 10**6} for name in ids])
            self.batch([{"op": "transition", "id": name, "event": "go"} for name in ids])
        self.wait_for('quorder_state_duration_seconds_sum{machine="old",state="A"}', 2**63 / 10**6)
