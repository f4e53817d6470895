"""
Goal: GET /orders sorts and bounds by an attribute with bounds of its type, no other route ignores these
parameters, and their values stay out of the log. Attributes of earlier versions can still be searched.
Method: a node and a gateway.
"""

import urllib.parse

from harness import gate

LOWEST, HIGHEST = -2**63, 2**63 - 1
NOON = 1_798_113_600_000_000  # 2026-12-24T12:00:00Z
BILL = """
machine: bill
version: 1
initial: OPEN
attributes:
  total:  {type: integer, indexed: true}
  due_at: {type: timestamp, indexed: true}
  phone:  {type: string, indexed: loose}
states: {OPEN: {}, PAID: {final: true}}
events: {pay: {from: OPEN, to: PAID}}
"""
BAG = """
machine: bag
version: 1
initial: NEW
attributes: {cents: {type: integer, indexed: true}, shelf: {type: integer, indexed: true}}
states: {NEW: {}, DONE: {final: true}}
events: {finish: {from: NEW, to: DONE}}
"""
BAG_2 = """
machine: bag
version: 2
migrate: {attributes: {cents: total}, drop: [shelf]}
initial: NEW
attributes: {total: {type: integer, indexed: true}}
states: {NEW: {}, DONE: {final: true}}
events: {finish: {from: NEW, to: DONE}}
"""


class Ranges(gate.GateTest):
    nodes = 1
    machines = ()

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        assert cls.gate.ask("PUT", "/machines", BILL).status == 200
        for order, total, due_at in (("lowest", LOWEST, LOWEST), ("minus", -5, -1), ("zero", 0, NOON),
                                     ("highest", HIGHEST, HIGHEST)):
            cls.create(order, "bill", total=total, due_at=due_at)

    @classmethod
    def create(cls, order, machine, **attributes):
        answer = cls.gate.ask("POST", "/orders", {"id": order, "machine": machine, "attributes": attributes})
        assert answer.status == 201, answer

    def ids(self, query, machine="bill"):
        answer = self.gate.ask("GET", f"/orders?machine={machine}&{query}")
        self.assertEqual(answer.status, 200, answer)
        return " ".join(one["id"] for one in answer.json["orders"])

    def test_bounds_have_the_type_of_the_attribute(self):
        for query, found in (("by=total&descending=1", "highest zero minus lowest"),
                             ("by=total&at_least=-5&below=0", "minus"),
                             (f"by=total&at_least={LOWEST}&below={HIGHEST}", "lowest minus zero"),
                             (f"by=total&at_least={HIGHEST}", "highest"),
                             (f"by=total&below={LOWEST}", ""),
                             ("by=total&at_least=-5&match=due_at=2026-12-24T12:00:00Z", "zero"),
                             ("by=due_at&at_least=2026-12-24T13:00:00+01:00", "zero highest"),
                             ("by=due_at&at_least=2026-12-24T12:00:00.000001Z", "highest"),
                             ("by=due_at&at_least=1969-12-31T23:59:59Z&below=2026-12-24T12:00:00Z", "minus"),
                             (f"by=due_at&at_least=-1&below={NOON + 1}", "minus zero")):
            self.assertEqual(self.ids(query), found, query)

    def test_names_the_invalid_parameter(self):
        for query, field in ((f"by=total&below={HIGHEST + 1}", "below"), ("by=total&below=", "below"),
                             ("by=total&at_least=2026-12-24T12:00:00Z", "at_least"),
                             ("by=total&at_least=1.5", "at_least"), ("by=due_at&below=soon", "below"),
                             ("by=total&below=1&below=2", "below"), ("below=1", "by"),
                             ("by=phone&below=1", "by"), ("by=total&prefix=1", "by")):
            answer = self.gate.ask("GET", f"/orders?machine=bill&{query}")
            self.assertEqual((answer.status, answer.json["field"]), (400, field), query)
            self.assertNotIn("Upgrade", answer.json["detail"])

    def test_other_routes_reject_the_parameters(self):
        for name, value in ("by", "total"), ("at_least", 1), ("below", 1), ("prefix", "a"):
            answers = [self.gate.ask("GET", f"{path}{name}={value}")
                       for path in ("/machines/bill/counts?", "/feed?machine=bill&", "/resources/s?watch=a&")]
            answers += [self.gate.ask(method, path, {**body, name: value}) for method, path, body in (
                ("POST", "/forget", {"machine": "bill", "match": {"total": 0}, "reason": "asked"}),
                ("POST", "/take", {"machine": "bill", "state": "OPEN", "event": "pay"}),
                ("PUT", "/consumers/mail", {"machines": ["bill"]}))]
            self.assertEqual([(one.status, one.json["field"]) for one in answers], [(400, name)] * 6)

    def test_follows_the_longest_cursors_and_logs_no_value(self):
        orders = [f"{n}{'é&' * 42}x" for n in range(3)]
        for n, order in enumerate(orders):
            self.create(order, "bill", phone=f"+4366498765{n}".ljust(62, "0"))
        path, found, cursors = "/orders?machine=bill&by=phone&prefix=%2B43%20664-98765&limit=1", [], []
        while path:
            answer = self.gate.ask("GET", path)
            found += [one["id"] for one in answer.json["orders"]]
            cursors += filter(None, [answer.json["cursor"]])
            path = answer.headers.get("Link", "").partition(">")[0][1:]
        self.assertEqual(found, orders)
        self.assertGreater(len(cursors[0].encode()), 256)
        invalid = f"/orders?machine=bill&by=total&cursor={urllib.parse.quote(cursors[0])}"
        self.assertEqual(self.gate.ask("GET", invalid).status, 400)
        for secret in "98765", cursors[0][:60]:
            self.assertNotIn(secret, self.gate.log.read_text())

    def test_a_removed_attribute_keeps_finding_its_strings(self):
        attributes = "ref: {type: string, indexed: true}", "ref: {type: integer}", ""
        for version, attribute in enumerate(attributes, 1):
            source = (f"machine: tag\nversion: {version}\ninitial: OPEN\nattributes: {{{attribute}}}\n"
                      "states: {OPEN: {}, DONE: {final: true}}\nevents: {close: {from: OPEN, to: DONE}}\n")
            self.assertEqual(self.gate.ask("PUT", "/machines", source).status, 200)
            if version == 1:
                self.create("tag-abc", "tag", ref="abc")
                self.create("tag-123", "tag", ref="123")
        for value in "abc", "123":
            self.assertEqual(self.ids(f"match=ref={value}", "tag"), f"tag-{value}")

    def test_searches_renamed_and_removed_attributes(self):
        self.assertEqual(self.gate.ask("PUT", "/machines", BAG).status, 200)
        self.create("bag-1", "bag", cents=500, shelf=7)
        self.assertEqual(self.gate.ask("PUT", "/machines", BAG_2).status, 200)
        counting = gate.Gate(self.cluster, port=11)  # Has not read the earlier version yet.
        self.assertEqual(counting.ask("GET", "/machines/bag/counts?match=shelf=7").json["total"], 1)
        stream = gate.Stream(gate.Gate(self.cluster, port=13), "?machine=bag&match=cents=500&from_seq=1")
        self.addCleanup(stream.close)
        self.assertEqual(stream.next()[2]["id"], "bag-1")
        for query in "match=shelf=7", "match=cents=500", "by=total&at_least=500", "by=shelf&below=8":
            self.assertEqual(self.ids(query, "bag"), "bag-1", query)
        outline = self.gate.ask("GET", "/machines/bag").json["outline"]
        self.assertEqual(outline["old_names"],
                         [{"name": "total", "old": "cents", "first": 1, "last": 1, "values": {}}])
        self.assertEqual([one["name"] for one in outline["old_indexes"]], ["shelf"])
