"""
Goal: an order with 2,048 items and their prices passes through every tool, and staff can read it.
Method: follow one order from its creation to a restore, while a relay copies it to PostgreSQL.
"""

import json

import pytest

from harness import gate, relay
from harness.relay import eventually
from system.files.large import GOODS, INVOICE, PRICES, SALE
from system.gate.ui.page import PageTest
from system.relay import postgres

pytestmark = pytest.mark.step("brokers")

PART = dict.fromkeys(list(GOODS)[:1000], 1)
KEPT = {name: count - PART.get(name, 0) for name, count in GOODS.items()}
ERASED = {"goods": KEPT, "prices": PRICES, "total": sum(KEPT[name] * PRICES[name] for name in KEPT)}


class Life(PageTest, relay.Test):
    @classmethod
    def prepare_cluster(cls):
        cls.gate = gate.Gate(cls.cluster)
        cls.ctl("machine", "put", "-", input=SALE)
        cls.ctl("resource", "put", "stock/*", 10)

    def check_order(self, order, state):
        found = self.call("order.get", id=order)
        self.assertEqual(found["state"], state)
        self.assertTrue(found["attributes"] == ERASED)

    def stock(self):
        found = self.call("resource.get", kind="stock", names=["sku-0000", "sku-2047"])["resources"]
        return [(one["capacity"], one["held"]) for one in found]

    def sell_and_erase(self):
        created = self.gate.ask("POST", "/orders", {"id": "big", "machine": "sale", "attributes": INVOICE})
        self.assertEqual(created.status, 201, created)
        self.ctl("order", "transition", "big", "refund", "-a", f"part:={json.dumps(PART)}")
        self.ctl("order", "transition", "big", "ship")
        self.assertEqual(self.stock(), [(9, 0), (8, 0)])
        self.ctl("order", "forget", "big", "--reason", "request")
        eventually(lambda: "ann@" not in self.ctl("order", "history", "big", "-o", "json").stdout,
                   what="the erasure")
        self.check_order("big", "SHIPPED")

    def import_and_undo(self):
        exported = json.loads(self.ctl("order", "export", "sale", "-o", "jsonl").stdout)
        self.ctl("order", "import", "-", input=json.dumps(dict(exported, id="copy", state="PAID")))
        self.check_order("copy", "PAID")
        self.ctl("order", "transition", "copy", "refund", "-a", f"part:={json.dumps(PART)}", "--actor", "bug")
        self.ctl("order", "transition", "copy", "cancel", "--actor", "bug")
        self.ctl("order", "undo", "--since", "1h ago", "--id", "copy", "--actor", "bug", "--reason", "test")
        self.check_order("copy", "PAID")
        self.assertEqual(self.stock(), [(9, 1), (8, 2)])

    def check_page(self, width):
        self.browser.look_at(f"{self.url}#sale//big", width=width)
        self.see("2,048 resources", "#line")
        self.see("sku-2047", "#facts")
        self.browser.picture(self.cluster.directory / f"large-{width}.png")
        self.assertLess(self.browser.run("document.querySelector('#facts').scrollHeight"), 2500)
        self.assertLessEqual(self.browser.run("document.documentElement.scrollWidth"), width)
        eventually(self.unfold, what="the resources of the shipment")

    def unfold(self):
        """The feed's first events redraw the order, and a click that spans a redraw is lost."""
        self.tap("#line summary", "2,048 resources")
        return "sku-2047: 2 spent" in self.text("#line")

    def test_whole_life(self):
        database = postgres.Server()
        self.addCleanup(database.end)
        database.create()
        running = self.relay("out", "copy", "--to", database.uri())
        self.sell_and_erase()
        self.import_and_undo()
        orders, events = postgres.read_cluster(self.client)
        eventually(lambda: database.position("copy") and database.tables("copy")[1:] == (orders, events),
                   what="the copy in PostgreSQL")
        running.stop()

        self.restore()
        self.check_order("big", "SHIPPED")
        self.check_order("copy", "PAID")
        self.assertEqual(self.stock(), [(9, 1), (8, 2)])
        self.gate.stop()
        self.gate.start()
        for width in 1280, 390:
            self.check_page(width)
