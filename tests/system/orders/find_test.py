"""
Goal: order.list, order.count and feeds return exactly the matching orders for every combination of
filters.
Method: create a few hundred orders and send them random events. Then compare random queries, page
by page, with the result of filtering a list in Python. The class ManyOrders has more orders with one value
than a request reads.
"""

import itertools

import pytest

import harness
from harness import eventually, scale

MACHINE = """
machine: errand
version: {version}
initial: OPEN
attributes:
  customer: {{type: string, required: true, indexed: true}}
  zone:     {{type: integer, {zone}}}
  code:     {{type: string, unique: true}}
  note:     {{type: string}}
states:
  OPEN: {{}}
  BUSY: {{}}
  DONE: {{final: true}}
events:
  begin: {{from: OPEN, to: BUSY, accepts: [zone]}}
  yield: {{from: BUSY, to: OPEN}}
  mark:  {{from: [OPEN, BUSY], accepts: [customer, zone, note]}}
  end:   {{from: BUSY, to: DONE}}
"""
FIRST = MACHINE.format(version=1, zone="min: 0")
SECOND = MACHINE.format(version=2, zone="min: 0, indexed: true")
STATES = ("OPEN", "BUSY", "DONE")
ORDERS = scale(120, 300, 1000)


@pytest.mark.smoke
class Find(harness.Test):
    nodes = 1
    machines = (FIRST,)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        with cls.cluster.client(cls.rng) as client:
            for n in range(ORDERS):
                code = {"code": f"x-{n}"} if n % 3 else {}
                client.call("order.create", id=f"e-{n}", machine="errand", attributes={
                    "customer": f"c-{cls.rng.randrange(8)}", "zone": cls.rng.randrange(4), **code})
                for _ in range(cls.rng.randrange(4)):
                    cls.move(client, f"e-{cls.rng.randrange(n + 1)}")
            # Version 2 adds an index of `zone`, which also covers the existing orders.
            client.call("machine.put", source=SECOND)
        eventually(lambda: cls.ask("order.list", match={"zone": 1})["complete"],
                   what="the new index")
        cls.orders = [cls.ask("order.get", id=f"e-{n}") for n in range(ORDERS)]

    @classmethod
    def move(cls, client, order):
        state = client.call("order.get", id=order)["state"]
        if state == "DONE":
            return
        event = cls.rng.choice({"OPEN": ["begin", "mark"], "BUSY": ["yield", "mark", "end"]}[state])
        brought = {"customer": f"c-{cls.rng.randrange(8)}"} if event == "mark" else {}
        client.call("order.transition", id=order, event=event, attributes=brought)

    @classmethod
    def ask(cls, method, **params):
        if method in ("order.list", "order.count"):
            params["machine"] = "errand"
        return cls.cluster.call(1, method, **params)

    def pages(self, **params):
        """Returns the ids of the orders on all pages."""
        ids, cursor = [], None
        for _ in range(10 * ORDERS):
            page = self.ask("order.list", cursor=cursor, **params)
            self.assertLessEqual(len(page["orders"]), params["limit"])
            ids += [order["id"] for order in page["orders"]]
            cursor = page["cursor"]
            if cursor is None:
                return ids
        raise AssertionError("the list has too many pages")

    def random_query(self):
        some = self.rng.choice(self.orders)
        when = sorted(self.rng.choice(self.orders)["entered_at"] for _ in range(2))
        attributes = {name: value for name, value in some["attributes"].items() if name != "note"}
        names = self.rng.sample(sorted(attributes), self.rng.randrange(len(attributes) + 1))
        question = {
            "match": {name: attributes[name] for name in names},
            "states": self.rng.sample(STATES, self.rng.randrange(1, 4)),
            "entered_after": when[0],
            "entered_before": when[1],
            "descending": True,
        }
        for key in self.rng.sample(sorted(question), self.rng.randrange(len(question) + 1)):
            del question[key]
        return question

    def expected(self, match=None, states=STATES, entered_after=0, entered_before=2**62,
                 descending=False):
        """Returns the ids of the matching orders in the right sequence. A search for the unique `code` finds
        only live orders."""
        found = [
            order for order in self.orders
            if order["state"] in states and entered_after < order["entered_at"] < entered_before
            and all(order["attributes"].get(name) == value for name, value in (match or {}).items())
            and not (match and "code" in match and order["final"])
        ]
        if match:
            found.sort(key=lambda order: (order["created_at"], order["id"]))
        else:
            found.sort(key=lambda order: self.entries[order["id"]])
        return [order["id"] for order in (reversed(found) if descending else found)]

    def test_lists_match_all_filters(self):
        everything = self.ask("order.list", limit=1000)["orders"]
        self.entries = {order["id"]: place for place, order in enumerate(everything)}
        self.assertEqual(len(self.entries), ORDERS)
        for _ in range(scale(100, 300, 2000)):
            question = self.random_query()
            with self.subTest(question):
                got = self.pages(limit=self.rng.choice((1, 7, 1000)), **question)
                self.assertEqual(got, self.expected(**question))

    def test_counts(self):
        for match in [None, *({"customer": f"c-{n}"} for n in range(9)), {"zone": 1},
                      {"zone": 1, "customer": "c-1"}, {"code": "x-1"}, {"code": "none"}]:
            self.entries = {order["id"]: 0 for order in self.orders}
            ids = set(self.expected(match=match))
            found = sorted(order["state"] for order in self.orders if order["id"] in ids)
            states = {state: len(list(same)) for state, same in itertools.groupby(found)}
            answer = self.ask("order.count", match=match)
            del answer["applied_seq"]
            self.assertEqual(answer, {"states": states, "total": len(ids), "complete": True})

    def test_unknown_names(self):
        for method, params, what in [
            ("order.list", {"match": {"note": "x"}}, "attribute"),
            ("order.list", {"match": {"customer": "c-1", "nothing": "x"}}, "attribute"),
            ("order.count", {"match": {"nothing": 1}}, "attribute"),
            ("order.list", {"states": ["OPEN", "SHUT"]}, "state"),
            ("order.list", {"states": ["SHUT"], "match": {"customer": "c-1"}}, "state"),
        ]:
            details = self.refused(200, self.ask, method, **params)
            self.assertEqual(details["what"], what)
        details = self.refused(200, self.cluster.call, 1, "order.count", machine="nothing")
        self.assertEqual(details["what"], "machine")
        # Unlike `states`, the parameter `state` accepts unknown names.
        self.assertEqual(self.ask("order.list", state="SHUT")["orders"], [])
        for cursor in ("e5", "e5.", ".e-1", "e05.e-1", "x5.e-1"):
            details = self.refused(100, self.ask, "order.list", match={"zone": 1}, cursor=cursor)
            self.assertEqual(details["field"], "cursor")

    def test_errors_explain_attributes_without_an_index(self):
        by_value = {"attribute": "customer", "value": "c-1"}
        for params, details, text in [
            ({"match": {"note": "x"}}, {"what": "attribute"}, "`note` is not indexed; "),
            ({"match": {"nothing": "x"}}, {"what": "attribute"},
             "The machine has no attribute `nothing`."),
            (by_value, {"field": "attribute"}, "`customer` is not unique, "),
            ({**by_value, "attribute": "nothing"}, {"field": "attribute"},
             "The machine has no attribute "),
        ]:
            with self.subTest(params), self.assertRaises(harness.Refused) as refused:
                self.ask("order.list", **params)
            self.assertIn(text, refused.exception.text)
            self.assertEqual(refused.exception.details,
                             {"code": refused.exception.code, "applied": False, **details})

    def test_feed_of_selected_orders(self):
        wanted = ["e-1", "e-2", "nothing"]
        events = self.ask("feed.read", from_seq=1, ids=wanted, limit=1000)["events"]
        for order in wanted[:2]:
            history = self.ask("order.history", id=order, limit=1000)["events"]
            self.assertEqual([event for event in events if event["id"] == order], history)
        self.assertLessEqual({event["id"] for event in events}, set(wanted))
        with self.cluster.connect(1) as connection:
            connection.call("feed.subscribe", from_seq=1, credit=1000, ids=wanted)
            pushed = []
            while len(pushed) < len(events):
                _, (batch,) = connection.wait_notification()
                pushed += batch["events"]
            self.assertEqual(pushed, events)


class Crash(harness.Test):
    nodes = 3
    machines = (FIRST,)

    def search(self):
        return self.cluster.call(1, "order.list", machine="errand", match={"zone": 1}, consistency="local")

    def test_a_new_index_is_complete_when_the_port_opens(self):
        with self.cluster.client() as client:
            client.call("order.create", id="e-1", machine="errand", attributes={"customer": "c", "zone": 1})
            client.call("machine.put", source=SECOND)
        self.cluster.caught_up()
        eventually(lambda: self.search()["complete"], what="the new index")
        index, file = self.cluster.status(1)["digest"]["index"], self.cluster.data(1) / "committed"
        eventually(lambda: file.exists() and int.from_bytes(file.read_bytes()[4:], "little") >= index,
                   what="the commit index in its file")
        self.cluster.kill(1)
        self.cluster.restart(1)
        found = self.search()
        self.assertEqual(([order["id"] for order in found["orders"]], found["complete"]), (["e-1"], True))


class ManyOrders(harness.Test):
    """The customer `big` has two OPEN orders, too many DONE ones, one OPEN, too many BUSY, and one OPEN."""

    nodes = 1
    machines = (FIRST,)
    TOO_MANY = 21_000
    OPEN = ["open-1", "open-2", "open-3", "open-4"]

    @classmethod
    def setUpClass(cls):
        super().setUpClass()

        def create(ids, customer="big", **more):
            for start in range(0, len(ids), 1000):
                cls.cluster.call(1, "order.batch", atomic=False, timeout_ms=60_000, operations=[
                    {"op": "create", "id": name, "machine": "errand", "attributes": {"customer": customer},
                     **more} for name in ids[start:start + 1000]])

        create(cls.OPEN[:2])
        create([f"done-{n}" for n in range(cls.TOO_MANY)], state="DONE")
        create(cls.OPEN[2:3])
        create([f"busy-{n}" for n in range(cls.TOO_MANY)], state="BUSY")
        create(["other"], customer="small")
        create(cls.OPEN[3:])

    def ask(self, method, **params):
        return self.cluster.call(1, method, machine="errand", match={"customer": "big"}, timeout_ms=60_000,
                                 **params)

    def first_page(self, **params):
        return [order["id"] for order in self.ask("order.list", **params)["orders"]]

    def test_the_count_has_each_live_state(self):
        answer = self.ask("order.count")
        self.assertEqual((answer["states"], answer["complete"]), ({"OPEN": 4, "BUSY": 20_000}, False))

    def test_the_first_page_has_the_orders_of_a_state(self):
        self.assertEqual(self.first_page(state="OPEN"), self.OPEN)
        self.assertEqual(self.first_page(state="OPEN", descending=True), self.OPEN[::-1])
        self.assertEqual(self.first_page(states=["BUSY", "OPEN"], limit=4), [*self.OPEN[:3], "busy-0"])
        self.assertEqual(self.first_page(state="DONE", descending=True, limit=1), ["done-20999"])

    def test_the_first_page_has_the_orders_of_a_period(self):
        second, other = (self.cluster.call(1, "order.get", id=name)["entered_at"]
                         for name in ("open-2", "other"))
        self.assertEqual(self.first_page(entered_after=other), self.OPEN[3:])
        self.assertEqual(self.first_page(state="OPEN", entered_after=second), self.OPEN[2:])
        self.assertEqual(self.first_page(state="OPEN", entered_before=second + 1, descending=True),
                         self.OPEN[1::-1])

    def test_cursors_continue_after_skipped_orders(self):
        for descending in False, True:
            ids, cursor = [], None
            for _ in self.OPEN:
                page = self.ask("order.list", state="OPEN", limit=1, descending=descending, cursor=cursor)
                ids, cursor = ids + [order["id"] for order in page["orders"]], page["cursor"]
            self.assertEqual((ids, cursor), (sorted(self.OPEN, reverse=descending), None))
