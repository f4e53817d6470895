"""
Goal: an order can have 65,535 bytes, and its counts 2,048 names. No result at or beyond these limits stops a
member, and every reader gets the largest order and event.
Method: three nodes. Requests go through a follower, and all members must end with the same digest.
"""

import json

import msgpack

import harness
from harness import Refused, eventually, gate

ATTRIBUTES, NAMES, RESOURCES = 65535, 2048, 8192
KINDS = [f"k{n}" for n in range(5)]

BASKET = """
machine: basket
version: 1
initial: OPEN
attributes:
  goods: {type: counts}
  more:  {type: counts}
  total: {type: integer}
  note:  {type: string, personal: true}
  copy:  {type: string}
  key:   {type: string, unique: true, indexed: true}
  next:  {type: string}
states: {OPEN: {}, DUE: {timeout: {after: 1ms, event: double}}, FULL: {}, DONE: {final: true}}
events:
  add:    {from: OPEN, requires: [more], set: {goods: goods + more, more: nil}}
  pass:   {from: OPEN, requires: [more], then: [{create: basket, id: next, with: {goods: goods + more}}]}
  total:  {from: OPEN, set: {total: sum(goods)}}
  wait:   {from: OPEN, to: DUE}
  double: {from: [OPEN, DUE], to: FULL, set: {copy: note}}
  swap:   {from: FULL, set: {copy: key, key: copy}}
  end:    {from: FULL, to: DONE}
"""


def stock_machine(name, kinds):
    supplies = dict.fromkeys(kinds, "goods")
    return json.dumps({"machine": name, "version": 1, "initial": "NEW", "resources": supplies,
                       "attributes": {"goods": {"type": "counts"}},
                       "states": {"NEW": {}, "HELD": {"holds": kinds}, "DONE": {"final": True}},
                       "events": {"hold": {"from": "NEW", "to": "HELD"},
                                  "supply": {"from": "NEW", "supplies": supplies},
                                  "end": {"from": "HELD", "to": "DONE"}}})


def counts(names, width=8, letter="a", count=1):
    return {f"{letter}{n:0{width - 1}}": count for n in range(names)}


def filled(name, size=ATTRIBUTES):
    """Returns attributes of exactly this encoded size."""
    return {name: "x" * (size - len(msgpack.packb({name: "x" * 256})) + 256)}


class LargeOrders(harness.Test):
    machines = (BASKET, stock_machine("four", KINDS[:4]), stock_machine("five", KINDS))

    def setUp(self):
        self.follower = self.cluster.others(self.cluster.leader())[0]
        self.call = self.enterContext(self.cluster.at(self.follower)).call
        self.addCleanup(self.cluster.digests)

    def create(self, order, machine="basket", **attributes):
        return self.call("order.create", id=order, machine=machine, attributes=attributes)

    def send(self, order, event, **attributes):
        return self.call("order.transition", id=order, event=event, attributes=attributes)

    def attributes(self, order):
        return self.call("order.get", id=order)["attributes"]

    def test_hello_reports_the_limit(self):
        self.assertEqual(self.call("hello", protocol=1)["limits"]["attributes"], ATTRIBUTES)

    def test_values_around_16_bits_are_rejected(self):
        self.create("full", **filled("note"))
        for size in range(ATTRIBUTES + 1, ATTRIBUTES + 12):  # The value alone has up to 65,540 bytes.
            details = self.refused(100, self.create, "over", **filled("note", size))
            self.assertEqual((details["field"], details["limit"]), ("attributes", ATTRIBUTES))
        with self.assertRaisesRegex(Refused, "would exceed 65535 bytes"):
            self.send("full", "double")

    def test_a_computed_map_beyond_16_bits_is_refused(self):
        self.create("wide", goods=counts(400, 100))
        with self.assertRaisesRegex(Refused, "too large for an order") as caught:
            self.send("wide", "add", more=counts(400, 100, "b"))
        self.assertEqual(caught.exception.details["why"], "max")
        self.send("wide", "add", more=counts(200, 100, "b"))
        self.assertEqual(len(self.attributes("wide")["goods"]), 600)

    def test_a_sum_beyond_64_bits_is_refused(self):
        self.create("sum", goods=counts(1023, count=2**53))
        self.send("sum", "total")
        self.assertEqual(self.attributes("sum")["total"], 1023 * 2**53)
        self.send("sum", "add", more={"last": 2**53})
        with self.assertRaisesRegex(Refused, "does not fit into 64 bits"):
            self.send("sum", "total")

    def test_an_event_holds_or_supplies_at_most_8192_resources(self):
        for machine in "four", "five":
            self.create(machine, machine, goods=counts(NAMES))
        for event in "supply", "hold":
            details = self.refused(100, self.send, "five", event)
            self.assertEqual((details["field"], details["limit"]), ("resources", RESOURCES))
            self.send("four", event)
        self.refused(100, self.call, "order.amend", id="five", state="HELD", reason="by hand")
        self.send("four", "end")
        changed = [sum(map(len, event.get("resources", {}).values()))
                   for event in self.cluster.history(self.follower, "four")]
        self.assertEqual(changed, [0, RESOURCES, RESOURCES, RESOURCES])

    def test_a_stream_for_a_resource_has_the_events_without_levels(self):
        server = gate.Gate(self.cluster)
        stream = gate.Stream(server, "?resource=k0")
        self.addCleanup(stream.close)
        self.create("streamed", "four", goods={f"{name}-of-streamed": 1 for name in counts(NAMES)})
        self.send("streamed", "supply")
        event = next(data for _, _, data in iter(stream.next, None) if "id" in data)
        self.assertEqual((event["event"], event["shortened"], "levels" in event), ("supply", True, False))

    def test_an_order_that_a_timeout_has_doubled_can_be_read_moved_and_erased(self):
        self.call("consumer.put", name="all", machines=["basket"], events=["swap"], include=["*"])
        [text] = filled("note").values()
        first = self.create("twice", note=text)["seq"]
        self.send("twice", "wait")
        eventually(lambda: self.call("order.get", id="twice")["state"] == "FULL")
        preview = self.call("order.transition", id="twice", event="swap", dry_run=True)["preview"]
        [taken] = self.call("order.take", machine="basket", state="FULL", event="swap")["orders"]
        [leased] = self.call("consumer.take", name="all", wait_ms=10_000)["events"]
        [listed] = self.call("order.list", machine="basket", match={"key": text})["orders"]
        for order in preview["order"], taken, leased["order"], listed:
            self.assertEqual(order["attributes"], {"note": text, "key": text})
        self.cluster.caught_up()
        fed = self.call("feed.read", from_seq=first, ids=["twice"])["events"]
        for event in preview["events"][0], leased, fed[-1]:
            self.assertEqual(event["attributes"], {"copy": None, "key": text})

        self.call("order.amend", id="twice", reason="shorter", attributes={"key": text[1:]})
        self.call("machine.put", source=BASKET.replace("version: 1", "version: 2"))
        self.ctl("machine", "migrate", "basket", "--reason", "new version")
        self.assertEqual(self.call("order.get", id="twice")["machine_version"], 2)
        self.send("twice", "end")
        self.call("order.forget", id="twice", reason="on request")
        self.assertEqual(self.attributes("twice"), {"key": text[1:]})
        self.assertEqual(self.cluster.history(self.follower, "twice")[0]["attributes"], {})
