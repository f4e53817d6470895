"""
Goal: a command with a hazard changes nothing until it is accepted, and a routine command needs no consent.
Method: provoke each hazard on three nodes, through quorderctl and, where the node refuses, through the
protocol and HTTP. Compare the cluster before and after the refusal.
"""

import json

import harness
from harness.gate import Gate
from harness.wire import Refused
from system.versions.bags import edit

SALE = """
keep: 400d
forget: 90d
initial: NEW
attributes:
  goods: {type: counts}
  seller: {type: string, indexed: true}
  address: {type: string, personal: true}
  cents: {type: integer}
  refunded: {type: integer}
resources: {stock: goods}
owners: {seller: {is: seller}}
states:
  NEW: {holds: [stock]}
  PAID: {holds: [stock]}
  SHIPPED: {}
  DELIVERED: {final: true}
  CANCELLED: {final: true}
events:
  pay: {from: NEW, to: PAID}
  ship: {from: PAID, to: SHIPPED, spends: [stock]}
  deliver: {from: SHIPPED, to: DELIVERED}
  refund: {from: PAID, requires: [cents], set: {refunded: refunded + cents}}
  cancel: {from: [NEW, PAID, SHIPPED], to: CANCELLED}
"""
TICKET = """
initial: NEW
attributes: {clerk: {type: string}}
states: {NEW: {}, ASSIGNED: {timeout: {after: 1d, event: escalate}}, URGENT: {has: [clerk], final: true}}
events:
  assign: {from: NEW, to: ASSIGNED, requires: [clerk]}
  change: {from: ASSIGNED, accepts: [clerk]}
  escalate: {from: ASSIGNED, to: URGENT}
"""
SHORTER = edit(SALE, "400d", "100d")
MINUTES = edit(SALE, "400d", "576000m")
FLAWS = {"stuck": TICKET, "stale": edit(SALE, "requires: [cents]", "accepts: [cents]"), "minutes": MINUTES,
         "spends": edit(SALE, "spends:", "accepts: [goods], spends:")}


class Test(harness.Test):
    def setUp(self):
        self.name = self._testMethodName[5:45]
        self.call = self.cluster.at(2).call
        self.call("machine.put", source=self.source(1, SALE))
        self.call("resource.put", kind="stock", name=self.name, capacity=1)

    def source(self, version, body, name=None):
        return f"machine: {name or self.name}\nversion: {version}\n{body}"

    def file(self, version, body, name=None):
        path = self.cluster.directory / f"{name or self.name}@{version}.yaml"
        path.write_text(self.source(version, body, name))
        return path

    def sell(self):
        self.call("order.create", id=self.name, machine=self.name, attributes={"goods": {self.name: 1}})
        self.call("order.transition", id=self.name, event="pay")

    def state(self):
        consumers = self.call("consumer.list")
        return [self.call("machine.list")["machines"], self.call("keep.status")["holds"],
                self.call("resource.list", kind="stock")["resources"], consumers["consumers"],
                self.call("order.list", machine=self.name)["orders"]]

    def assert_refused(self, kind, method, **params):
        before = self.state()
        with self.assertRaises(Refused) as caught:
            self.call(method, **params)
        self.assertEqual((caught.exception.code, caught.exception.details["kind"]), ("needs_consent", kind))
        self.assertEqual(self.state(), before)

    def assert_stops(self, kind, *words):
        """Runs the command without consent, and then with it."""
        before = self.state()
        result = self.ctl(*words, "-o", "json", status=4)
        self.assertRegex(result.stderr, f"(?ms)^{kind} .*\nNothing was changed.* add --accept {kind}\n$")
        error = json.loads(result.stdout)["error"]
        self.assertEqual((error["code"], error["kind"], error["applied"]), ("needs_consent", kind, False))
        self.assertEqual(self.state(), before)
        self.ctl(*words, "--accept", kind)
        self.assertNotEqual(self.state(), before)


class Uploads(Test):
    def test_periods_and_owners(self):
        self.sell()
        body = SALE
        for version, (kind, old, new) in enumerate([
                ("retention", "400d", "100d"), ("retention", "90d", "9d"),
                ("retention", "cents: {type: integer", "cents: {personal: true, type: integer"),
                ("owners", "{is: seller}", "{is: seller, sees: [address]}"),
                ("owners", "owners: {seller: {is: seller, sees: [address]}}", "")], 2):
            body = edit(body, old, new)
            self.assert_refused(kind, "machine.put", source=self.source(version, body))
            self.assert_stops(kind, "machine", "put", self.file(version, body))
            self.ctl("machine", "put", *(self.cluster.directory.glob(f"{self.name}@*.yaml")))
        self.ctl("machine", "put", self.file(7, edit(body, "keep: 100d\n", "", "9d", "10d")))
        self.assert_refused("retention", "machine.put", source=self.source(8, body), accept=["owners"])
        self.call("machine.put", source=self.source(8, body), accept=["retention"])

    def test_no_orders(self):
        self.ctl("machine", "put", self.file(2, edit(SHORTER, "owners: {seller: {is: seller}}", "")))

    def test_all_files_are_checked_first(self):
        self.sell()
        files = self.file(1, SALE, "first"), self.file(2, SALE), self.file(3, SHORTER), self.file(4, SHORTER)
        self.assert_stops("retention", "machine", "put", *files)

    def test_a_gap_hides_no_hazard(self):
        self.sell()
        with self.assertRaisesRegex(Refused, "consecutive: write `version: 2`"):
            self.call("machine.put", source=self.source(3, SHORTER))

    def test_consumer(self):
        renamed = self.file(2, edit(SALE, "PAID", "SETTLED") + "migrate: {states: {PAID: SETTLED}}\n")
        self.call("consumer.put", name="careful", machines=[self.name], enters=["PAID", "SETTLED"])
        self.ctl("machine", "plan", renamed)
        self.call("consumer.put", name="starved", machines=[self.name], enters=["PAID"])
        self.assert_stops("consumer", "machine", "put", renamed)
        self.ctl("machine", "put", renamed)

    def test_replaced_event(self):
        replaced = self.file(2, edit(SALE, "pay:", "settle:", "ship:", "send:"))
        self.call("consumer.put", name=self.name, machines=[self.name], events=["pay", "ship", "settle"])
        self.assertIn("keep it for live orders", self.ctl("machine", "put", replaced, status=4).stderr)
        events = (f"--event={event}" for event in ("pay", "ship", "settle", "send"))
        self.ctl("consumer", "update", self.name, *events)
        self.ctl("machine", "put", replaced)

    def test_a_match_follows_a_rename(self):
        self.call("consumer.put", name=self.name, machines=[self.name], match={"cents": 5})
        renamed = edit(SALE, "cents", "total") + "migrate: {attributes: {cents: total}}\n"
        self.ctl("machine", "put", self.file(2, renamed))
        for name in "total", "cents":
            self.call("consumer.put", name=self.name, machines=[self.name], match={name: 5})

    def test_effect(self):
        sender = self.file(1, f"""
initial: NEW
attributes: {{{self.name}: {{type: string, required: true}}}}
states: {{NEW: {{}}, DONE: {{final: true}}}}
events: {{book: {{from: NEW, to: DONE, then: [{{order: {self.name}, event: pay}}]}}}}
""", "sender")
        self.ctl("machine", "put", sender)
        receiver = self.file(2, edit(SALE, "pay:", "settle:"))
        self.assert_stops("effect", "machine", "put", sender, receiver)
        self.ctl("machine", "put", sender, receiver)

    def test_flaws(self):
        self.assert_refused("minutes", "machine.put", source=self.source(2, MINUTES))
        for kind, body in FLAWS.items():
            flawed = self.file(1, body, kind)
            self.assertIn(f"--accept {kind}", self.ctl("machine", "plan", flawed, status=4).stdout)
            self.assert_stops(kind, "machine", "put", flawed)
            self.ctl("machine", "plan", flawed)
            self.ctl("machine", "put", flawed)
            self.call("machine.put", source=flawed.read_text())
            self.ctl("machine", "put", self.file(1, body, f"old_{kind}"), self.file(2, SALE, f"old_{kind}"))

    def test_copied_goods(self):
        copied = edit(SALE, "spends:", "requires: [picked], set: {goods: picked}, spends:",
                      "  cents:", "  picked: {type: counts}\n  cents:")
        self.assert_stops("spends", "machine", "put", self.file(2, copied))
        self.ctl("machine", "put", self.file(3, edit(copied, "goods: picked", "goods: goods - picked")))


class Changes(Test):
    def test_amendment(self):
        self.sell()
        amend = {"id": self.name, "reason": "lost scan"}
        for state in "SHIPPED", "DELIVERED":
            for more in {}, {"dry_run": True}, {"migration": True}:
                self.assert_refused("stock", "order.amend", state=state, **amend, **more)
        operation = {"op": "amend", "state": "SHIPPED", **amend}
        self.assert_refused("stock", "order.batch", atomic=True, operations=[operation])
        for state in "CANCELLED", "NEW":
            self.call("order.amend", state=state, **amend)
        self.assert_stops("stock", "order", "amend", self.name, "--state", "SHIPPED", "--reason", "lost scan")
        self.call("order.amend", state="DELIVERED", **amend)
        self.call("order.amend", state="PAID", **amend)
        self.call("order.batch", atomic=True, operations=[operation | {"accept": ["stock"]}])
        self.assertEqual(self.call("order.refusals", id=self.name)["refusals"], [])

    def test_removed_goods_count_as_spent(self):
        picked = edit(SALE, "spends: [stock]", "accepts: [goods], removes: {stock: goods}")
        self.ctl("machine", "put", self.file(2, picked))
        self.sell()
        self.assert_refused("stock", "order.amend", id=self.name, state="SHIPPED", reason="lost scan")

    def test_retry_of_an_accepted_amendment(self):
        self.sell()
        amend = {"id": self.name, "state": "SHIPPED", "reason": "lost scan", "request_id": "r"}
        first = self.call("order.amend", accept=["stock"], **amend)
        self.assertEqual(self.call("order.amend", **amend)["seq"], first["seq"])

    def test_undo_is_exempt(self):
        self.sell()
        self.call("order.transition", id=self.name, event="ship")
        self.call("resource.put", kind="stock", name=self.name, capacity=1)
        self.call("order.amend", id=self.name, state="PAID", reason="wrong")
        last = self.call("order.history", id=self.name)["events"][-1]
        self.call("order.batch", atomic=True, operations=[
            {"op": "amend", "id": self.name, "state": "SHIPPED", "reason": "undo", "undoes": last["seq"]}])

    def test_filters(self):
        filters = {"machines": [self.name], "states": ["PAID"], "events": ["pay"], "enters": ["PAID"],
                   "resources": ["stock"], "skip_imported": True, "match": {"seller": "ann", "cents": 1}}
        self.call("consumer.put", name=self.name, **filters)
        self.call("consumer.put", name=self.name, **filters | {"states": ["NEW"]}, include=["address"])
        for key in filters:
            self.assert_refused("filter", "consumer.put", name=self.name, **filters | {key: None})
        self.assert_refused("filter", "consumer.put", name=self.name, **filters | {"match": {"cents": 1}})
        self.ctl("consumer", "update", self.name, "--concurrency", 2)
        self.assert_stops("filter", "consumer", "update", self.name, "--match", "seller=ann")
        self.assert_stops("filter", "consumer", "put", self.name, "--machine", self.name)

    def test_holds(self):
        self.call("machine.put", source=self.source(1, SALE, "other"))
        self.ctl("keep", "hold", "law", "--machine", "other")
        self.ctl("keep", "hold", "law", "--machine", "other")
        self.assert_refused("hold", "keep.hold", name="law", machine=self.name)
        self.ctl("keep", "hold", "law")
        self.assert_refused("hold", "keep.hold", name="law", machine=self.name)
        self.assert_stops("hold", "keep", "hold", "law", "--machine", self.name)

    def test_backlog(self):
        self.call("consumer.put", name="behind", machines=[self.name])
        self.call("consumer.put", name="idle", machines=[self.name], enters=["SHIPPED"])
        self.sell()
        self.ctl("consumer", "remove", "idle")
        self.assert_stops("backlog", "consumer", "remove", "behind")

    def test_the_log_has_the_decision(self):
        self.sell()
        self.assert_refused("stock", "order.amend", id=self.name, state="SHIPPED", reason="lost scan")
        before = self.state()
        self.cluster.kill_at_once(self.cluster.all())
        self.cluster.start()
        self.assertEqual(self.state(), before)

    def test_http(self):
        gate = Gate(self.cluster)
        self.sell()
        self.call("consumer.put", name=self.name, machines=[self.name])
        self.call("keep.hold", name=self.name)
        for kind, method, path, body in [
                ("retention", "PUT", "/machines", self.source(2, SHORTER).encode()),
                ("stock", "POST", f"/orders/{self.name}/amend", {"state": "SHIPPED", "reason": "lost scan"}),
                ("filter", "PUT", f"/consumers/{self.name}", {}),
                ("hold", "PUT", f"/keep/holds/{self.name}", {"machine": self.name})]:
            before = self.state()
            answer = gate.ask(method, path, body)
            self.assertEqual((answer.status, answer.json["code"], answer.json["kind"]),
                             (409, "needs_consent", kind))
            self.assertEqual(self.state(), before)
            is_yaml = kind == "retention"
            sent = (f"{path}?accept={kind}", body) if is_yaml else (path, body | {"accept": [kind]})
            self.assertEqual(gate.ask(method, *sent).status, 200)
