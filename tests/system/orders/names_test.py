"""
Goal: an index on counts finds exactly the orders that have a name, whatever has happened to them.
Method: a seeded sequence of edits, erasures, migrations and retention. After each phase, searches are
compared with a scan of all orders.
"""

import json

import harness
from harness import eventually

DAY = 86400
SKUS = [f"Sku-{n}" for n in range(2100)] + ["ü", "x" * 100, "007"]
BASKET = """
machine: {name}
version: {version}
keep: 10d
{migrate}
initial: OPEN
attributes:
  {goods}: {{{declared}}}
  more: {{type: counts}}
states: {{OPEN: {{}}, DONE: {{final: true}}}}
events:
  edit: {{from: OPEN, accepts: [{goods}]}}
  add: {{from: OPEN, accepts: [more], set: {{{added}}}}}
  look: {{from: OPEN}}
  end: {{from: OPEN, to: DONE}}
"""


class Baskets(harness.Test):
    nodes = 1
    machine, goods = "basket", "goods"

    def call(self, method, **params):
        with self.cluster.client() as client:
            return client.call(method, **params)

    def define(self, version, declared, migrate=""):
        added = f"{self.goods}: {self.goods} + more" if "counts" in declared else "more: more"
        source = BASKET.format(name=self.machine, version=version, goods=self.goods, declared=declared,
                               migrate=migrate, added=added)
        self.call("machine.put", source=source)

    def create(self, order, goods):
        self.call("order.create", id=order, machine=self.machine, attributes={self.goods: goods})

    def select(self, **filters):
        orders, page = [], {}
        with self.cluster.client() as client:
            while page.get("cursor", True):
                cursor = {"cursor": page["cursor"]} if page else {}
                page = client.call("order.list", machine=self.machine, **filters, **cursor)
                orders += page["orders"]
        return orders

    def find(self, name):
        match = {self.goods: name}
        eventually(lambda: self.call("order.list", machine=self.machine, match=match)["complete"],
                   what="the index")
        return sorted(order["id"] for order in self.select(match=match))


class BruteForce(Baskets):
    make_cluster = harness.TemporaryNode

    def some_goods(self):
        count = self.rng.choice([0, 1, 3, 3, 5, 5, 70, 2048])
        pool = SKUS if count > 5 else SKUS[:8] + SKUS[-3:]
        return {sku: self.rng.randint(1, 9) for sku in self.rng.sample(pool, count)}

    def shop(self, phase):
        for n in range(15):
            self.create(f"{phase}-{n}", self.some_goods())
        for order in self.rng.sample(self.select(state="OPEN"), 12):
            name = "goods" if order["machine_version"] < 3 else "lines"
            held = order["attributes"].get(name, {})
            event, attributes = self.rng.choice([
                ("edit", {name: self.some_goods()}),
                ("edit", {name: {sku: count + 1 for sku, count in held.items()}}),
                ("add", {"more": {self.rng.choice(SKUS[:8]): 1} if len(held) < 2048 else {}}),
                ("end", {})])
            self.call("order.transition", id=order["id"], event=event, attributes=attributes)

    def compare(self):
        held = {order["id"]: order["attributes"].get("goods") or order["attributes"].get("lines") or {}
                for order in self.select()}
        for sku in SKUS[:8] + SKUS[-3:] + self.rng.sample(SKUS, 5):
            wanted = sorted(order for order, goods in held.items() if sku in goods)
            self.assertEqual(self.find(sku), wanted, sku)
            counted = self.call("order.count", machine=self.machine, match={self.goods: sku})
            self.assertEqual(counted["total"], len(wanted))
        return held

    def test_searches_agree_with_a_scan(self):
        self.define(1, "type: counts, personal: true")
        self.shop("unindexed")
        self.define(2, "type: counts, personal: true, indexed: true")
        self.shop("indexed")
        self.compare()

        for order in self.select(state="DONE")[::2]:
            self.call("order.forget", id=order["id"], reason="request")
        self.goods = "lines"
        self.define(3, "type: counts, personal: true, indexed: true", "migrate: {attributes: {goods: lines}}")
        self.shop("renamed")
        self.compare()
        self.ctl("machine", "migrate", self.machine)
        self.shop("migrated")
        before = self.compare()

        self.cluster.advance(11 * DAY)
        self.assertLess(len(self.compare()), len(before))


class Interfaces(Baskets):
    def setUp(self):
        self.machine = self._testMethodName[5:35].strip("_")

    def test_takes_consumers_and_the_tool(self):
        self.define(1, "type: counts, indexed: true")
        self.create("a", {"cod": 1})
        self.create("b", {"cod": 2, "Salmon": 1, "42": 1})
        self.create("c", {"salmon": 1})
        self.cluster.restart(1)
        for name in "Salmon", "42":
            listed = self.ctl("order", "list", self.machine, "--match", f"goods={name}", "-o", "jsonl")
            self.assertEqual([json.loads(line)["id"] for line in listed.stdout.splitlines()], ["b"])
        exported = self.ctl("order", "export", self.machine, "--match", "goods=Salmon").stdout
        self.assertEqual(len(exported.splitlines()), 2)

        take = {"machine": self.machine, "state": "OPEN", "event": "look"}
        for match, order in ("Salmon", "b"), ({"salmon": 1}, "c"):
            taken = self.call("order.take", **take, match={"goods": match}, limit=5)
            self.assertEqual([one["id"] for one in taken["orders"]], [order])
        self.call("consumer.put", name="recall", machines=[self.machine], match={"goods": "Salmon"},
                  from_seq=1)
        self.assertEqual({event["id"] for event in self.call("consumer.take", name="recall")["events"]},
                         {"b"})
        refusal = self.refused(100, self.call, "order.list", machine=self.machine,
                               match={"goods": {"cod": 1}})
        self.assertEqual(refusal["field"], "match")

    def test_other_types_in_other_versions(self):
        self.define(1, "type: string, indexed: loose")
        self.create("string", "A-1")
        self.define(2, "type: map")
        self.create("map", {"a 1": [1, {"b": 2}], "A1": None})
        self.define(3, "type: amounts, indexed: true")
        self.create("amounts", {"B": 1, "a/1": 0})
        self.assertEqual([self.find("a1"), self.find("b")], [["amounts", "map", "string"], ["amounts"]])
