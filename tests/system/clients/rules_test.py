"""
Goal: attributes with any name, `first_of`, resources and effects on other orders work with the Python client
as client.py and records.py describe.
Method: create orders that compete for the same drivers and seats, on a real cluster.
"""

from datetime import datetime, timedelta, timezone

import harness
import quorder

TRIP = """
machine: trip
version: 1
initial: WANTED
attributes:
  driver_id: {type: string}
  seats: {type: counts}
  payment: {type: string, indexed: true}
  reason: {type: string}
  due: {type: timestamp}
resources: {driver: driver_id, seat: seats}
states:
  WANTED: {}
  OFFERED: {holds: [driver, seat]}
  GONE: {final: true}
events:
  create: {accepts: [payment, due]}
  offer: {from: WANTED, to: OFFERED, requires: [driver_id], accepts: [seats]}
  refuse: {from: WANTED, to: GONE, requires: [reason]}
  leave: {from: OFFERED, to: GONE, when: actor = driver_id, then: [{order: payment, event: capture}]}
"""
FERRY = """
machine: ferry
version: 1
initial: BOOKED
attributes: {bunks: {type: counts}}
resources: {bunk: bunks}
states: {BOOKED: {holds: [bunk]}, LEFT: {final: true}}
events: {leave: {from: BOOKED, to: LEFT}}
"""
PAYMENT = """
machine: payment
version: 1
initial: OPEN
states:
  OPEN: {}
  DONE: {final: true}
events:
  capture: {from: OPEN, to: DONE}
"""


class Rules(harness.Test):
    machines = (TRIP, PAYMENT)

    def setUp(self):
        self.q = quorder.Client(",".join(self.cluster.addresses()))
        self.addCleanup(self.q.close)

    def test_first_of_assigns_the_first_available_driver(self):
        first_of = {"driver_id": ["d-7", "d-3"]}
        for trip in ("t-1", "t-2", "t-3"):
            self.q.create(trip, "trip")
        self.assertEqual(self.q.send("t-1", "offer", first_of=first_of).chosen, "d-7")
        self.assertEqual(self.q.send("t-2", "offer", first_of=first_of).chosen, "d-3")
        with self.assertRaises(quorder.ResourceTaken) as refused:
            self.q.send("t-3", "offer", first_of=first_of)
        self.assertEqual((refused.exception.resource, refused.exception.held_by), ("driver/d-7", "t-1"))
        created, offered = self.q.history("t-1")
        self.assertIsNone(created.resources)
        self.assertEqual(offered.resources, {"driver": {"d-7": -1}})
        for n in self.cluster.all():
            with self.cluster.at(n) as client:
                found = client.call("resource.get", kind="driver", names=["d-7", "d-9"],
                                    consistency="local", min_seq=offered.seq)
            self.assertEqual([one["held_by"] for one in found["resources"]], ["t-1", None])

    def test_history_and_events_of_a_resource(self):
        self.q.put_machine(FERRY)
        self.q.put_resource("bunk", "top", 3)
        first = self.q.create("f-0", "ferry")
        self.q.create("f-1", "ferry", bunks={"top": 2})
        history = self.q.resource_history("bunk", "top")
        self.assertEqual([(one.id, one.event, one.held_change) for one in history],
                         [("f-1", "create", 2), (None, "@put", 0)])
        self.assertTrue(history.complete)
        event = next(self.q.feed(from_seq=first.seq, resources=["bunk/top"]))
        self.assertEqual(event.levels["bunk"]["top"]["held"], 2)

    def test_capacity_is_set_only_if_it_is_as_expected(self):
        self.assertEqual(self.q.put_resource("seat", "window", 2), {"capacity": 2, "held": 0})
        with self.assertRaises(quorder.VersionConflict) as refused:
            self.q.put_resource("seat", "window", 3, expect_capacity=1)
        self.assertEqual(refused.exception.details, {"code": "version_conflict", "applied": False,
                                                     "capacity": 2})
        self.q.create("t-4", "trip")
        with self.assertRaises(quorder.Insufficient) as refused:
            self.q.send("t-4", "offer", driver_id="d-1", seats={"window": 3})
        self.assertEqual(refused.exception.available, 2)
        for n, name in enumerate(("aisle", "middle", "roof"), 1):
            with self.cluster.at(n) as client:
                client.call("resource.put", kind="seat", name=name, capacity=n)
        self.assertEqual([(one.name, one.available) for one in self.q.resources("seat")],
                         [("aisle", 1), ("middle", 2), ("roof", 3), ("window", 2)])
        [window] = self.q.get_resources("seat", ["window"])
        self.assertNotIn("held_by", window)
        with self.assertRaises(quorder.NotFound) as refused:
            self.q.get_resources("wheel", ["left"])
        self.assertEqual(refused.exception.what, "kind")

    def test_effects_have_a_cause_and_name_the_refusing_order(self):
        self.q.create("p-1", "payment")
        for trip in ("t-5", "t-6"):
            self.q.create(trip, "trip", payment="p-1")
            self.q.send(trip, "offer", driver_id=trip)
        with self.assertRaises(quorder.InvalidTransition) as refused:
            self.q.send("t-5", "leave", actor="other")
        self.assertEqual(refused.exception.when, "actor = driver_id")
        left = self.q.send("t-5", "leave", actor="t-5")
        *_, captured = self.q.history("p-1")
        self.assertEqual(captured.cause, {"id": "t-5", "seq": left.seq})
        with self.assertRaises(quorder.InvalidTransition) as refused:
            self.q.send("t-6", "leave", actor="t-6")
        self.assertEqual((refused.exception.order, refused.exception.when), ("p-1", None))
        self.assertEqual(self.q.get("t-6").state, "OFFERED")

    def test_error_explains_an_attribute_that_was_passed_as_an_option(self):
        self.q.create("t-9", "trip")
        with self.assertRaises(quorder.InvalidAttribute) as refused:
            self.q.send("t-9", "refuse", reason="LOST")
        self.assertRegex(str(refused.exception), r"`reason`.*\. `reason=` is .* attributes={'reason': …}\.")
        with self.assertRaises(quorder.InvalidAttribute) as refused:
            self.q.send("t-9", "refuse")
        self.assertNotIn("`reason=`", str(refused.exception))
        self.q.send("t-9", "refuse", {"reason": "LOST"}, reason="The driver fell ill.")
        *_, event = self.q.history("t-9")
        self.assertEqual((event.reason, event.attributes), ("The driver fell ill.", {"reason": "LOST"}))

    def test_times_are_exact_and_need_a_time_zone(self):
        due = datetime(2026, 12, 24, 18, 0, 0, 123457, timezone(timedelta(hours=1)))
        us = 1798131600123457
        self.assertEqual(datetime.fromtimestamp(us / 1e6, timezone.utc), due)
        created = self.q.create("t-10", "trip", due=due)
        at = datetime.fromtimestamp(created.at / 1e6, timezone.utc)
        self.assertEqual(self.q.get("t-10", as_of=at).attributes, {"due": us})
        after = [order.id for order in self.q.orders("trip", entered_after=at - timedelta(microseconds=1))]
        self.assertIn("t-10", after)
        with self.assertRaisesRegex(quorder.BadRequest, "2026-12-24 18:00:00 has no time zone"):
            self.q.create("t-11", "trip", due=datetime(2026, 12, 24, 18))
        with self.assertRaisesRegex(quorder.BadRequest, "cannot have the type set"):
            self.q.create("t-11", "trip", due={1})

    def test_errors_name_what_does_not_exist_and_the_expected_type(self):
        transition = {"op": "transition", "id": "t-none", "event": "offer"}
        for message, call, *params in (
                ("The order `t-none` does not exist.", self.q.get, "t-none"),
                ("The order `t-none` does not exist.", self.q.send, "t-none", "offer"),
                ("The machine `tripp` does not exist.", self.q.create, "t-none", "tripp"),
                ("The machine `tripp` does not exist.", next, self.q.orders("tripp")),
                ("The machine `trip` has no version 7.", self.q.get_machine, "trip", 7),
                ("The machine `trip` has no event `ofer`.", self.q.take, "trip", "WANTED", "ofer"),
                ("No machine uses resources of the kind `wheel`.", self.q.put_resource, "wheel", "left", 1)):
            with self.assertRaises(quorder.NotFound) as refused:
                call(*params)
            self.assertEqual(str(refused.exception), message)
        with self.assertRaisesRegex(quorder.NotFound, "^The order `t-none` does not exist.$"):
            self.q.batch([transition], atomic=True)
        self.q.create("t-12", "trip")
        with self.assertRaisesRegex(quorder.InvalidAttribute, "`driver_id` must be a string"):
            self.q.send("t-12", "offer", driver_id=7)
        [error] = self.q.batch([transition])
        self.assertEqual(str(error), "The order `t-none` does not exist.")

    def test_orders_are_found_by_indexed_attributes(self):
        for trip in ("t-7", "t-8"):
            self.q.create(trip, "trip", payment="p-7")
        found = self.q.orders("trip", match={"payment": "p-7"})
        self.assertEqual([order.id for order in found], ["t-7", "t-8"])
        self.assertTrue(found.complete)
        self.assertEqual(self.q.count("trip", match={"payment": "p-7"}).states, {"WANTED": 2})
