"""
Goal: the tools and the gateway read the largest orders, and the tools write them.
Method: one order has 2,048 items, and another has the largest JSON that an order can have.
"""

import itertools
import json

from harness import relay
from system.ctl.repairing import Repairing
from system.files import large
from system.files.large import GOODS, INVOICE
from system.gate import market


class Readers(large.Readers, relay.Test):
    pass


class Writers(large.Stored, relay.Test):
    def attributes(self, order):
        return self.call("order.get", id=order)["attributes"]

    def test_import_and_send(self):
        rows = "".join(f"rows,PAID,{name}=2\n" for name in GOODS)
        self.ctl("order", "import", "-", "-m", "sale", input="id,state,goods\n" + rows)
        exported = self.ctl("order", "export", "sale").stdout.replace("\ninvoice,", "\ncopy,")
        self.ctl("order", "import", "-", "-m", "sale", input=exported)
        self.same(self.attributes("copy"), INVOICE)
        row = json.dumps({"id": "rows", "key": "k", "attributes": {"part": GOODS}})
        for words, count in (("--dry-run",), 2), ((), 4), ((), 4):
            self.ctl("order", "send", "-", "--event", "add", "--request-id-column", "key", "--assume-new",
                     *words, input=row)
            self.same(self.attributes("rows"), {"goods": dict.fromkeys(GOODS, count)})

    def test_orders_that_fill_several_messages(self):
        self.call("machine.put", source=large.SALE.replace("machine: sale", "machine: bulk"))
        ids = [f"bulk-{n}" for n in range(30)]
        orders = "".join(json.dumps({"id": order, "state": "PAID", "attributes": INVOICE}) + "\n"
                         for order in ids)
        for words, summary in ((), "30 imported"), (("--dry-run",), "30 exist already"):
            out, _ = self.ctl("order", "import", "-", "-m", "bulk", *words, input=orders)
            self.assertIn(summary, out)
        rows = "".join(json.dumps({"id": order, "key": order, "attributes": {"part": GOODS}}) + "\n"
                       for order in ids)
        self.ctl("order", "send", "-", "-m", "bulk", "--event", "refund", "--request-id-column", "key",
                 "--assume-new", input=rows)
        self.assertEqual({one["attributes"]["total"] for one in self.lines("order", "get", *ids)}, {0})
        self.ctl("order", "undo", "--since", "1h ago", "-m", "bulk", "--event", "refund", "--reason", "test")
        self.same([one["attributes"] for one in self.lines("order", "export", "bulk")], [INVOICE] * 30)

    def test_amend_and_batch(self):
        prices = dict.fromkeys(GOODS, 1)
        line = {"op": "create", "id": "batched", "machine": "sale", "attributes": INVOICE}
        self.ctl("order", "batch", "-", input=json.dumps(line))
        self.ctl("order", "amend", "batched", "--reason", "discount", "-a", f"prices:={json.dumps(prices)}")
        self.same(self.attributes("batched"), dict(INVOICE, prices=prices))

    def test_money_is_measured_in_minor_units(self):
        """With the four decimals that a file's amounts have at first, neither row would fit."""
        self.call("machine.put", source="""
            {machine: priced, version: 1, initial: A, states: {A: {final: true}}, events: {},
             attributes: {currency: {type: string}, prices: {type: amounts, money: currency}}}""")
        rows = "".join(json.dumps({"id": f"priced-{size}", "currency": "EUR", "lines": [
            {"sku": f"{n:0{size}}", "price": "19.99"} for n in range(2048)]}) + "\n" for size in (27, 28))
        _, err = self.ctl("order", "send", "-", "-m", "priced", "--event", "create",
                          "--map", "lines.price*money=prices[lines.sku]", input=rows, status=1)
        self.assertIn("line 2: the attributes have", err)
        self.assertEqual(set(self.attributes("priced-27")["prices"].values()), {1999})

    def test_only_the_oversized_rows_are_refused(self):
        """The length of the first note does not fit into 16 bits."""
        for order in "open", "other":
            self.create(order, "sale", attributes={"goods": {"mug": 1}})
        many = ";".join(f"s{n}=1" for n in range(2049))
        for command, state in ("import", "PAID"), ("send", "SHIPPED"):
            table = f"id,state,goods,note\nopen,{state},a=1,{'n' * 65536}\nother,{state},{many},\n"
            for words in ("--dry-run",), ():
                _, err = self.ctl("order", command, "-", "-m", "sale", *words, input=table, status=1)
                self.assertIn("line 2: the attributes have 65557 bytes; the limit of an order is 65535.", err)
                self.assertIn("line 3: `goods` has 2049 names; an order can count at most 2048.", err)
        row = json.dumps({"id": "open", "key": "k", "attributes": {"note": "n" * 65536}})
        events = ["create", "--map", "key="], ["add", "--request-id-column", "key", "--assume-new"]
        for event, words in itertools.product(events, (["--dry-run"], [])):
            _, err = self.ctl("order", "send", "-", "-m", "sale", "--event", *event, *words, input=row,
                              status=1)
            self.assertIn("the limit of an order is 65535.", err)
        state = self.call("order.get", id="open")["state"]
        self.ctl("order", "send", "-", "-m", "sale", input=f"id,state,note\nopen,{state},{'n' * 65536}\n")
        _, err = self.ctl("order", "create", "b", "sale", "-a", f"goods={many}", status=4)
        self.assertTrue(err.endswith("has too many names: at most 2048 are allowed.\n"), err)


class Repair(Repairing):
    nodes = 1

    def test_restores_erased_values(self):
        attributes = "prices: {type: amounts}, address: {type: string, personal: true}"
        names, address = [f"o-{n}" for n in range(20)], "a" * 40000
        self.put(attributes)
        for name in names:
            self.create(name, "close", prices=large.PRICES, address=address)
        node = self.start_test_node()
        self.forget("cleanup", *names)
        self.assertEqual(self.repair("--erased", "cleanup", *node)["repaired"], 20)
        self.assertTrue(all(order.attributes == {"prices": large.PRICES, "address": address}
                            for order in self.orders().values()))


class Owner(market.MarketTest):
    def test_reads_but_cannot_send_a_large_order(self):
        self.market.call("resource.put", kind="stock", name="*", capacity=10)
        values = {"goods": GOODS, "address": "\n" * 40000}
        self.market.create("large", customer="c-1", **values)
        bearer = self.bearer("c-1")
        order = self.gate.ask("GET", "/orders/large", Authorization=bearer).json
        (event,) = self.gate.ask("GET", "/orders/large/history", Authorization=bearer).json["events"]
        for found in order, event:
            self.assertTrue({name: found["attributes"][name] for name in values} == values)
        sent = self.gate.ask("POST", "/orders/large/events/change", {"attributes": values},
                             Authorization=bearer)
        self.assertEqual(sent.status, 413)
