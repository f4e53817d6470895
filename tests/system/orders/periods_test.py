"""
Goal: a list by time has exactly the orders of its period, and an import does not make it read the others.
Method: import, change, migrate and remove random orders, and compare random lists with the orders' own
times. Count the pages of a period that more orders follow than one page examines.
"""

import itertools

import harness

SALE = """
machine: {name}
version: {version}
keep: 2d
initial: NEW
attributes: {{shop: {{type: string, indexed: true}}}}
states: {{NEW: {{}}, {paid}: {{}}, DONE: {{final: true}}}}
events:
  pay: {{from: NEW, to: {paid}}}
  void: {{from: {paid}, to: NEW}}
  end: {{from: [NEW, {paid}], to: DONE}}
"""
HOUR = 3_600_000_000
LOOK_MAX = 20_000  # QO_LIST_LOOK_MAX


class Sales:
    """Changes and lists the orders of two machines. Version 2 renames PAID without declaring it, so a
    migrated order moves to another list, but keeps its time."""

    def __init__(self, test, call, names=("sale", "other")):
        self.test, self.rng, self.call, self.names = test, test.rng, call, names
        self.ids = {name: [] for name in names}
        self.numbers = itertools.count()
        self.times = []  # Of events. Periods and imports often begin or end at one of them.
        self.migrated = 0
        for name in names:
            for version, paid in (1, "PAID"), (2, "READY"):
                call("machine.put", source=SALE.format(name=name, version=version, paid=paid))

    def create(self, name, count, **params):
        ids = [f"{name}-{next(self.numbers)}" for _ in range(count)]
        for at in range(0, count, 500):
            receipts = self.call("order.batch", atomic=True, operations=[
                {"op": "create", "id": order, "machine": name, "machine_version": 1,
                 "attributes": {"shop": "s"}, **params} for order in ids[at:at + 500]])
        self.ids[name] += ids
        self.times.append(receipts["results"][-1]["receipt"]["at"])
        return ids

    def pick_time(self):
        if self.rng.random() < 0.6:
            return min(self.rng.choice(self.times) + self.rng.choice((-1, 0, 0, 1)), self.times[-1])
        return self.times[-1] - self.rng.randrange(100) * HOUR

    def change(self, order):
        since = {"since": self.pick_time()} if self.rng.random() < 0.4 else {}
        kind = self.rng.choice(("pay", "pay", "void", "end", "amend", "migrate"))
        try:
            if kind == "amend":
                self.call("order.amend", id=order, state="NEW", reason="r")
            elif kind == "migrate":
                self.call("order.transition", id=order, event="pay", **since)
                self.create(self.names[-1], 1)
                self.call("order.amend", id=order, machine_version=2, state="READY", migration=True,
                          reason="r")
                self.migrated += 1
            else:
                self.call("order.transition", id=order, event=kind, **since)
        except harness.Refused as refused:
            self.test.assertLess(refused.number, 300, refused)

    def step(self):
        name = self.rng.choice(self.names)
        self.create(name, self.rng.choice((1, 3, 70)))
        self.create(self.rng.choice(self.names), self.rng.randint(1, 3), since=self.pick_time())
        for order in self.rng.choices(self.ids[name], k=4):
            self.change(order)

    def pages(self, call=None, **params):
        page = {"cursor": None}
        while True:
            page = (call or self.call)("order.list", cursor=page["cursor"], **params)
            yield page["orders"]
            if page["cursor"] is None:
                return

    def listed(self, call=None, **params):
        return [order["id"] for page in self.pages(call, **params) for order in page]

    def check(self, lists, call=None):
        """Compares random lists with the orders, in the sequence of a list without a period."""
        name = self.rng.choice(self.names)
        ids = self.ids[name]
        orders = {order["id"]: order for at in range(0, len(ids), 100)
                  for order in self.call("order.get_many", ids=ids[at:at + 100])["orders"] if order}
        sequence = self.listed(machine=name, limit=1000)
        self.test.assertEqual(sorted(sequence), sorted(orders))
        for _ in range(lists):
            after, before = sorted((self.pick_time(), self.pick_time()), reverse=self.rng.random() < 0.05)
            period = self.rng.choice(({"entered_after": after}, {"entered_before": before},
                                      *[{"entered_after": after, "entered_before": before}] * 4))
            states = self.rng.choice((None, None, ["NEW"], ["READY"], ["PAID", "READY", "DONE"]))
            expected = [order for order in sequence
                        if period.get("entered_after", 0) < orders[order]["entered_at"]
                        < period.get("entered_before", 2**63)
                        and (states is None or orders[order]["state"] in states)]
            params = dict(period, machine=name, states=states, descending=self.rng.random() < 0.5,
                          limit=self.rng.choice((1 + len(expected) // 5, 1000)))
            self.test.assertEqual(self.listed(call, **params), expected[::-1 if params["descending"] else 1],
                                  params)


class Periods(harness.Test):
    make_cluster = harness.TemporaryNode
    nodes = 1

    def setUp(self):
        self.call = self.enterContext(self.cluster.client(self.rng)).call

    def test_random_lists(self):
        sales = Sales(self, self.call)
        [ended] = sales.create("sale", 1)
        self.call("order.transition", id=ended, event="end")
        for step in range(60):
            self.cluster.advance(self.rng.choice((0, 1, 3 * 3600, 6 * 3600)))
            sales.step()
            if step == 40:
                self.cluster.advance(50 * 3600)
                harness.eventually(lambda: self.call("order.get_many", ids=[ended])["orders"] == [None],
                                   what="the removal of old orders")
            if step % 5 == 4:
                self.call("keep.hold", name="check")
                sales.check(40)
                self.call("keep.release", name="check")
        self.assertGreater(sales.migrated, 0)

    def test_imports_add_no_pages(self):
        sales = Sales(self, self.call, ("big", "small"))
        old = sales.create("big", 5)
        period = {"entered_after": sales.times[0] - 1, "entered_before": sales.times[0] + 1}
        self.cluster.advance(1)
        sales.create("big", 2 * LOOK_MAX + 100)
        self.cluster.advance(1)
        sales.create("small", 1, since=sales.times[0])
        late = sales.create("big", 1, since=sales.times[0])
        new = sales.create("big", 100)
        sales.create("big", 1, since=sales.times[1])

        def pages(**params):
            return [[order["id"] for order in page] for page in sales.pages(machine="big", **params)]

        self.assertEqual(pages(**period), [old + late])
        self.assertEqual(pages(**period, descending=True), [(old + late)[::-1]])
        self.assertEqual(pages(**period, limit=5), [old, late])
        self.assertEqual(pages(entered_after=sales.times[1], descending=True, limit=1000), [new[::-1]])
        self.assertEqual(pages(**period, match={"shop": "s"}), [sorted(old + late)])
