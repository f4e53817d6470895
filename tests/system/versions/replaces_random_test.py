"""
Goal: after a wrong migration and its correction, each order equals a twin that was migrated correctly, or is
listed. Only orders with a later event, or without their history, are listed.
Method: two machines get the same random orders, events and erasures, on three members with access control and
retention. A client keeps writing during the correction, which is interrupted and run again.
"""

import contextlib
import itertools
import json
import os
import signal
import threading

import harness
import harness.relay
from harness.wire import Client, Refused

ORDERS = 1500
TWINS = "bad", "good"
SOURCE = """
machine: {name}
version: {version}
{migrate}
keep: 1s
initial: {state}
attributes:
  {price}: {{type: integer}}
  charged: {{type: integer}}
  goods: {{type: counts}}
  code: {{type: string, unique: true}}
  {more}
resources: {{{name}: goods}}
states: {{{state}: {{holds: [{name}], timeout: {{after: 9d, event: finish}}}}, DONE: {{final: true}}}}
events:
  touch: {{from: {state}}}
  edit: {{from: {state}, requires: [{price}]}}
  charge: {{from: {state}, set: {{charged: charged + {price}}}}}
  finish: {{from: {state}, to: DONE}}
"""
ADDRESS, TAX = "address: {type: string, personal: true}", "tax: {type: integer}"
RENAMES = "states: {NEW: OPEN}, attributes: {euros: cents}"
RIGHT = "default: {tax: 7}, set: {cents: cents * 100}"
WRONG = "drop: [address], default: {tax: 70}, set: {cents: cents / 100}"


class Service(Client):
    def connect(self):
        if self.connection is None:
            super().connect().call("hello", token="token-of-service-0123456789abcdef")
        return self.connection


class Twins(harness.relay.Test):
    nodes = 3
    machines = ()

    def connect(self):
        return self.enterContext(Service(self.cluster.addresses(), self.rng))

    def put(self, name, version, migrate, *more):
        price, state = ("euros", "NEW") if version == 1 else ("cents", "OPEN")
        self.call("machine.put", source=SOURCE.format(
            name=name, version=version, price=price, state=state, more="\n  ".join(more),
            migrate=migrate and f"migrate: {{{migrate}}}"))

    def orders(self, name):
        found, page = {}, {"cursor": ""}
        while page["cursor"] is not None:
            page = self.call("order.list", machine=name, limit=1000,
                             **({"cursor": page["cursor"]} if page["cursor"] else {}))
            found |= {int(order["id"].split("-")[1]): order for order in page["orders"]}
        return found

    def for_both(self, client, operations):
        for some in itertools.batched(operations, 250):
            client.call("order.batch", atomic=True, operations=[
                one | {"id": f"{name}-{one['id']}"} | ({"machine": name} if one["op"] == "create" else {})
                for one in some for name in TWINS])

    def create_orders(self, numbers, version):
        def attributes(number):
            values = {"euros" if version == 1 else "cents": self.rng.choice([0, 5, 1234]),
                      "code": str(number), "goods": {"mug": 1}} | ({"address": "Elm"} if version == 1 else {})
            return {name: value for name, value in values.items() if self.rng.random() < 0.85}

        self.for_both(self.client, [{"op": "create", "id": number, "machine_version": version,
                                     "attributes": attributes(number)} for number in numbers])

    def send_events(self, share):
        operations = []
        for number, order in self.orders("good").items():
            if not order["final"] and self.rng.random() < share:
                event = self.rng.choice(["touch", "edit", "charge", "finish"])
                price = {"euros" if order["machine_version"] == 1 else "cents": self.rng.choice([0, 5, 500])}
                operations.append({"op": "transition", "id": number, "event": event,
                                   "attributes": price if event == "edit" else {}})
        self.for_both(self.client, operations)

    def migrate(self, name, numbers):
        for some in itertools.batched(numbers, 1000):
            self.call("order.migrate", machine=name, machine_version=2, accept=["values", "rules"],
                      ids=[f"{name}-{number}" for number in some])

    def make_the_mistake(self):
        """Returns the orders whose creation was removed, and the erased ones."""
        for name in TWINS:
            self.put(name, 1, "", ADDRESS)
            self.call("resource.put", kind=name, name="mug", capacity=10**6)
        self.create_orders(range(50), 1)
        harness.eventually(lambda: all(one["first_seq"] > 99 for one in self.call("keep.status")["machines"]),
                           what="retention")
        self.call("keep.hold", name="test")
        self.create_orders(range(50, ORDERS), 1)
        self.send_events(0.3)
        self.put("bad", 2, f"{RENAMES}, {WRONG}", TAX)
        self.put("good", 2, f"{RENAMES}, {RIGHT}", TAX, ADDRESS)
        migrated = self.rng.sample(range(ORDERS), ORDERS * 2 // 3)
        for name in TWINS:
            self.migrate(name, migrated)
        self.create_orders(range(ORDERS, ORDERS + 200), 2)
        self.send_events(0.2)
        erased = self.rng.sample(range(ORDERS), 40)
        for name, number in itertools.product(TWINS, erased):
            self.call("order.forget", id=f"{name}-{number}", reason="request")
        self.migrate("good", range(ORDERS))
        return set(range(50)), set(erased)

    def keep_writing(self, numbers, stop):
        client = self.connect()
        for number in itertools.takewhile(lambda _: not stop.is_set(), numbers):
            with contextlib.suppress(Refused):  # The order has ended, or still has euros.
                self.for_both(client, [{"op": "transition", "id": number, "event": "edit",
                                        "attributes": {"cents": 1500}}])

    def correct(self):
        """Returns the rows of the review."""
        review = self.cluster.directory / "review.jsonl"
        token = self.principal("corrector", "read", "amend", machines=["bad"]).read_text().strip()
        words = "machine", "migrate", "bad", "--accept=values,rules", "--refused", review
        self.put("bad", 3, f"replaces: 2, {RIGHT}", TAX, ADDRESS)
        stop = threading.Event()
        writer = threading.Thread(target=self.keep_writing, args=(self.rng.sample(range(ORDERS), 400), stop))
        start = self.call("feed.read", limit=1)["high_seq"] + 1
        writer.start()
        first = harness.Process([harness.CTL, "-e", ",".join(self.cluster.addresses()), *words],
                                env=os.environ | {"QUORDER_TOKEN": token})
        first.expect_signal(signal.SIGKILL)
        harness.eventually(lambda: any(event["machine_version"] == 3 for event in self.call(
            "feed.read", from_seq=start, limit=1000)["events"]), what="a correction")
        first.kill()
        first.wait()
        self.ctl(*words, token=token, status=4)
        stop.set()
        writer.join()
        self.assertNotIn("Elm", review.read_text())
        return {int(row["id"][4:]): row for row in map(json.loads, review.read_text().splitlines())}

    def test_each_order_is_right_or_listed(self):
        self.principal("service", "read", "write", "amend", "operate")
        self.turn_access_on()
        self.client = self.connect()
        removed, erased = self.make_the_mistake()
        before = self.orders("bad")
        rows = self.correct()

        bad, good = self.orders("bad"), self.orders("good")
        corrected = 0
        for number, order in bad.items():
            twin = good[number]
            for key in "deadline", "entered_at":
                self.assertEqual(order[key], before[number][key])
            if number in rows:
                self.assertTrue(number < ORDERS and order["machine_version"] == 2, order)
                self.assertTrue(rows[number]["later"] or number in removed, rows[number])
                continue
            if number in erased and order["final"]:  # Its erasure may be in progress.
                for one in order, twin:
                    one["attributes"].pop("address", None)
            for key in "state", "attributes":
                self.assertEqual(order[key], twin[key], order)
            corrected += number < ORDERS and before[number]["machine_version"] == 2
        self.assertGreater(min(corrected, len(rows)), ORDERS // 10)
        held = [self.call("resource.get", kind=name, names=["mug"])["resources"][0]["held"] for name in TWINS]
        self.assertEqual(held[0], held[1])
