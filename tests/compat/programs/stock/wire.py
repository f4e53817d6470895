"""The protocol for stock levels, previews and owners.

The node is as secured() in check-programs describes.
"""

import pathlib

import kit
from access.wire import READ
from consumers import wire as consumers_wire
from orders.wire import EVENT, ORDER, RECEIPT

HERE = pathlib.Path(__file__).parent
MACHINE, STOCK = "kit.sale", "kit.stock"
SALE = {"customer": "eva", "goods": {"mug": 2}, "prices": {"mug": 950}}
CHANGE = "seq at id machine event actor reason capacity held capacity_change held_change"
CONNECTION = ("node_id address name principal age_ms idle_ms requests operations time_ms answer_bytes in_flight "
              "unread_bytes")


class Contract(consumers_wire.Contract):
    """Leaves the machines, 9 mugs, the open order `w-1` and the principal `customers` for the later checks."""

    METRICS = HERE / "metrics"

    def test_stock(self):
        for name in "sale", "stock":
            self.ask("machine.put", "version", source=(HERE / f"{name}.yaml").read_text())
        self.ask("resource.put", "capacity", kind=STOCK, name="mug", capacity=9)
        record = self.ask("audit.read", "records", descending=True, limit=1)["records"][0]
        self.same((record["capacity_before"], record["capacity"]), (0, 9), "the audit record of resource.put")
        self.ask("order.create", RECEIPT, id="w-1", machine=MACHINE, attributes=dict(SALE, mail="a-b@shop.example"))
        mug = dict(READ, kind=STOCK, name="mug", limit=1)
        page = self.ask("resource.history", "changes cursor applied_seq complete", **mug)
        self.has("a change", page["changes"][0], CHANGE)
        page = self.ask("resource.history", "changes", cursor=page["cursor"], **mug)
        self.same([one["event"] for one in page["changes"]], ["@put"], "the second page of a history")
        self.refused(200, "not_found", "what", "resource.history", kind="none", name="mug")
        self.ask("feed.read", "events", from_seq=1, resources=[f"{STOCK}/{number}" for number in range(4096)])
        self.ask("consumer.put", "created", name="w", from_seq=1, resources=[STOCK])
        self.same(self.ask("consumer.take", "lease", name="w", limit=0)["lease"], None, "a take with `limit` 0")

    def test_preview(self):
        preview = self.ask("order.transition", f"{RECEIPT} preview", id="w-1", event="cancel", dry_run=True)["preview"]
        self.has("the order of a preview", preview["order"], ORDER)
        self.has("an event of a preview", preview["events"][0], f"{EVENT} levels not_done")
        self.same((preview["omitted"], self.ask("order.get", ORDER, id="w-1")["version"]), (0, 1), "a dry run")

    def test_owners(self):
        self.ask("access.put", "changed", name="customers", may=["read", "write", "impersonate"], roles=["customer"],
                 tokens=[kit.token_digest("customers")])
        with kit.Wire(self.wire.address, caller="customers") as wire:
            self.same(wire.call("hello").get("has_owners_role"), True, "has_owners_role")
            wire.call("feed.subscribe", from_seq=1, credit=1, resources=[f"{STOCK}/mug"])
            kit.eventually(lambda: wire.call("ping") and wire.notifications, "an event")
            owners = wire.notifications[0][1][0]["events"][0]["owners"]
            self.same(owners, {"eva": ["cents", "mail"]}, "the owners in an event")

    def test_forgetting(self):
        self.ask("order.create", RECEIPT, id="w-2", machine=MACHINE,
                 attributes={"customer": "tom", "mail": "ab@shop.example"})
        forget = {"machine": MACHINE, "match": {"mail": "ab@shop.example"}, "reason": "r"}
        self.refused(100, "bad_request", "field=spellings", "order.forget", **forget)
        found = self.ask("order.forget", "selected spellings", dry_run=True, **forget)
        self.has("a selected order", found["selected"][0], "id attributes")
        self.ask("order.forget", "waiting", spellings=["ab@shop.example"], **forget)
        self.same(self.ask("order.forgotten", "orders", waiting=True)["orders"], ["w-2"], "waiting erasures")
        self.ask("order.transition", RECEIPT, id="w-2", event="cancel")  # Loses an effect, for the metric.

    def test_cluster(self):
        self.ask("backup.point", "index seq epoch digest")
        found = self.ask("cluster.connections", "connections missing", limit=1000)
        self.has("a connection", found["connections"][0], CONNECTION)

    def check(self):
        self.run(self.test_stock, self.test_preview, self.test_owners, self.test_forgetting, self.test_cluster,
                 self.test_http)
