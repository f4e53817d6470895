"""
Goal: the dry run of an event predicts it exactly and changes nothing, in the protocol, HTTP and quorderctl.
Method: compare each preview with the real event that follows it.
"""

import json

import harness
from harness import Refused, gate
from system.gate import market
from system.gate.market import MARKER


def timeless(record):
    return {key: value for key, value in record.items()
            if key not in ("at", "updated_at", "applied_seq", "request_id", "trace")}


class DryRun(market.MarketTest):
    def create(self, order):
        self.market.call("order.create", id=f"{order}-bill", machine=f"{MARKER}_bill")
        return self.market.create(order, customer="c", goods={"mug": 3},
                                  **{f"{MARKER}_bill": f"{order}-bill"})

    def test_the_preview_equals_the_event(self):
        seq = self.create("p-1")["seq"]
        with self.market.connect(self.market.token("customer")) as client:
            for event, attributes, key in (("change", {"goods": {"mug": 1}}, "levels"),
                                           ("settle", {"tip": 2}, "cause"), ("remind", {}, "not_done")):
                params = {"id": "p-1", "event": event, "attributes": attributes, "actor": "c",
                          "request_id": event}
                tried = client.call("order.transition", **params, dry_run=True)
                preview = tried.pop("preview")
                self.assertEqual(timeless(tried), timeless(client.call("order.transition", **params)))
                self.assertEqual(timeless(preview["order"]), timeless(client.call("order.get", id="p-1")))
                events = client.call("feed.read", from_seq=seq + 1)["events"]
                self.assertEqual(list(map(timeless, preview["events"])), list(map(timeless, events)))
                self.assertIn(key, events[-1])
                seq = events[-1]["seq"]
            with self.assertRaisesRegex(Refused, "forbidden"):
                client.call("order.transition", id="p-1", event="change", actor="other", dry_run=True)
            with self.assertRaisesRegex(Refused, "unknown parameter"):
                client.call("order.batch", atomic=True, operations=[
                    {"op": "transition", "id": "p-1", "event": "expire", "dry_run": True}])
            self.assertEqual(client.call("order.refusals", id="p-1")["refusals"], [])

    def test_rights(self):
        self.create("r-1")
        params = {"id": "r-1", "event": "settle", "actor": "c", "dry_run": True}
        self.market.call("access.put", name="elsewhere", machines=["trip"])
        with self.market.connect(self.market.token("elsewhere")) as client:
            preview = client.call("order.transition", **params)["preview"]
            self.assertEqual(([event["id"] for event in preview["events"]], preview["omitted"]), (["r-1"], 1))
            self.market.call("access.put", name="elsewhere", may=["write", "impersonate"])
            with self.assertRaisesRegex(Refused, "`read`"):
                client.call("order.transition", **params)

    def test_http(self):
        full = self.other_gate()
        self.create("h-1")
        headers = {"Authorization": self.bearer("eva staff")}
        answer = full.ask("POST", "/orders/h-1/events/expire", {"dry_run": True}, **headers)
        self.assertEqual((answer.json["preview"]["order"]["state"], answer.headers["ETag"]), ("DONE", None))
        batch = {"atomic": True,
                 "operations": [{"op": "transition", "id": "h-1", "event": "expire", "dry_run": True}]}
        self.assertEqual(full.ask("POST", "/batch", batch, **headers).status, 400)
        stream = gate.Stream(full, token=self.market.administrator)  # It must not skip the unused seq.
        self.addCleanup(stream.close)
        self.assertTrue(stream.opened.wait(harness.HANG))
        self.market.assign("h-1")
        self.expect(stream, "h-1 2")

    def test_quorderctl(self):
        self.create("c-1")
        words = ("--token-file", self.market.file("customer"), "order", "transition", "c-1")
        options = ("--dry-run", "--actor", "c", "--expect-version", "1")
        self.assertRegex(self.market.ctl(*words, "settle", *options).stdout,
                         rf"c-1-bill .* OPEN +{MARKER}_CLOSED")
        receipt = json.loads(self.market.ctl(*words, "change", *options, "-a", "goods=mug=1", "--first-of",
                                             "slot=a,b", "-o", "json").stdout)
        self.assertEqual(receipt["preview"]["events"][0]["resources"],
                         {"slot": {"a": -1}, "stock": {"mug": 2}})
        self.assertEqual(self.market.call("order.get", id="c-1")["version"], 1)
