"""A grocery's bags, and a test class that gives each test its own copy of this machine."""

import json
import re

import harness

BAG = """
initial: NEW
attributes:
  customer: {type: string, indexed: true}
  phone: {type: string, indexed: loose, personal: true}
  code: {type: string, unique: true}
  goods: {type: counts}
  note: {type: string}
  total: {type: integer, immutable: true}
resources: {stock: goods}
owners: {buyer: {is: customer, sees: [phone]}}
states:
  NEW: {}
  PACKED: {holds: [stock], timeout: {after: 72h, event: no_show}}
  DONE: {final: true}
events:
  pack: {from: NEW, to: PACKED}
  wave: {from: PACKED, restart: true}
  collect: {from: PACKED, to: DONE, roles: [buyer]}
  no_show: {from: PACKED, to: DONE}
"""
HOUR = 3600
NEW_RULES = ("--accept", "rules")
UPLOAD = ("--accept", "owners,retention,consumer,effect")


def edit(text, *pairs):
    """Replaces the first string of each pair by the second."""
    for old, new in zip(pairs[::2], pairs[1::2]):
        assert old in text, old
        text = text.replace(old, new)
    return text


RENAMED = edit(BAG, "PACKED", "READY", "customer", "account", "phone", "mobile", "code", "barcode",
               ", personal: true", "")
RENAMES = "states: {PACKED: READY}, attributes: {customer: account, phone: mobile, code: barcode}"
RETURNS = re.sub(r"(\w+): (\w+)", r"\2: \1", RENAMES)


def messages(result):
    return {hazard["kind"]: hazard["message"] for hazard in result["hazards"]}


def counts(result):
    return {hazard["kind"]: hazard["orders"] for hazard in result["hazards"]}


class Test(harness.Test):
    make_cluster = harness.TemporaryNode
    nodes = 1

    def setUp(self):
        self.client = self.enterContext(self.cluster.client(self.rng))
        self.call = self.client.call
        self.begin(self._testMethodName[5:45])

    def begin(self, name):
        self.name = name
        self.put(1, BAG)
        self.call("resource.put", kind="stock", name="mug", capacity=10**6)

    def yaml(self, version, body, migrate=None, name=None):
        path = self.cluster.directory / f"{name or self.name}@{version}.yaml"
        path.write_text(f"machine: {name or self.name}\nversion: {version}\n{body}"
                        + (f"migrate: {{{migrate}}}\n" if migrate else ""))
        return path

    def put(self, *definition, accept=True, **options):
        return self.ctl("machine", "put", self.yaml(*definition), *(UPLOAD if accept else ()), **options)

    def json(self, *words, **options):
        return json.loads(self.ctl(*words, "-o", "json", **options).stdout)

    def plan(self, *definition, status=4, **options):
        return self.json("machine", "plan", self.yaml(*definition), status=status, **options)

    def migrate(self, *words, **options):
        return self.json("machine", "migrate", self.name, *words, **options)

    def bag(self, suffix, *events, **attributes):
        order = f"{self.name}-{suffix}"
        self.call("order.create", id=order, machine=self.name, attributes=attributes)
        for event in events:
            self.call("order.transition", id=order, event=event)
        return order

    def fill(self, count, **attributes):
        ids = [f"{self.name}-{i}" for i in range(count)]
        for at in range(0, count, 50):
            self.call("order.batch", atomic=True, operations=[
                {"op": "create", "id": order, "machine": self.name, "attributes": attributes}
                for order in ids[at:at + 50]])
        return ids

    def get(self, order, **params):
        return self.call("order.get", id=order, **params)

    def history(self, order):
        return self.call("order.history", id=order)["events"]

    def ids(self, **params):
        return [order["id"] for order in self.call("order.list", machine=self.name, **params)["orders"]]
