"""
Goal: the recipes for split shipments, two prices and pre-orders keep stock and money right.
Method: run the definitions of the pages with sales at the size limit, an upgrade, timeouts and undos.
"""

import pathlib
import re

import quorder

import harness
from system.manual import page

NOTES = (harness.ROOT / "docs/changelog.md").read_text()


def definitions(recipe):
    files = page.files_of(harness.ROOT / "docs/recipes" / recipe)
    return {name.removesuffix(".yaml"): text for name, text in files.items()}


SPLIT, AHEAD = definitions("split-shipments.md"), definitions("last-item.md")


class Recipe(harness.Test):
    make_cluster, nodes = harness.TemporaryNode, 1

    def setUp(self):
        self.q = self.enterContext(quorder.Client(self.cluster.address(1), timeout=harness.HANG))

    def level(self, kind):
        [mug] = [item for item in self.q.resources(kind) if item.name == "mug"]
        return mug.capacity, mug.held

    def undo(self, receipt):
        self.ctl("order", "undo", "--since", str(receipt.at), "--id", receipt.id, "--event", receipt.event,
                 "--reason", "mistake")


class LargeSale(Recipe):
    machines = SPLIT["split-sale"], SPLIT["parcel"], SPLIT["return"]

    def create_largest(self):
        """Returns the goods of a sale that has no space for another SKU."""
        self.q.put_resource("stock", "*", 2)
        was_refused = False
        for count in range(self.q.call("hello", {})["limits"]["attributes"] // 180, 0, -1):
            goods = {f"{n:060}": 2 for n in range(count)}
            try:
                self.q.create("s", "split-sale", goods=goods, prices=dict.fromkeys(goods, 950))
            except quorder.BadRequest:
                was_refused = True
            else:
                break
        self.assertTrue(was_refused)
        return goods

    def test_the_open_goods_are_neither_missing_nor_replaced(self):
        sale = {"goods": {"mug": 3}, "prices": {"mug": 100}}
        for more in {"state": "OPEN", "attributes": sale}, {"attributes": sale | {"open": {"mug": 1}}}:
            with self.assertRaisesRegex(quorder.QuorderError, "open"):
                self.q.call("order.create", {"id": "incomplete", "machine": "split-sale", **more})

    def test_parcels_and_returns_of_every_sku(self):
        half = dict.fromkeys(self.create_largest(), 1)
        for n, machine in enumerate(("parcel", "return", "parcel", "return")):
            self.q.create(f"{machine}-{n}", machine, sale="s", goods=half)
        self.assertEqual((self.q.get("s").state, self.q.get("s").attributes["total"]), ("SHIPPED", 0))


class Upgrade(Recipe):
    machines = (pathlib.Path(__file__).with_name("split-sale@1.yaml").read_text(), SPLIT["parcel"],
                SPLIT["return"])

    def test_a_migrated_sale_remembers_its_returns(self):
        self.q.put_resource("stock", "mug", 10)
        for sale in "new", "returned":
            self.q.create(sale, "split-sale", goods={"mug": 3}, prices={"mug": 100})
        for machine, count in ("parcel", 2), ("return", 1):
            self.q.create(machine, machine, sale="returned", goods={"mug": count})
        path = self.cluster.directory / "split-sale.yaml"
        source = SPLIT["split-sale"].replace("attributes:\n", "attributes:\n  kept: {type: counts}\n")
        path.write_text(source.replace("open <= goods", "open <= goods and kept = nil")
                        + re.search(r"migrate: \{set: \{goods.*", NOTES)[0])
        self.ctl("machine", "put", path, "--accept", "effect")
        self.ctl(*re.search(r"machine migrate split-sale .*", NOTES)[0].split())
        with self.assertRaises(quorder.InvalidTransition):
            self.q.create("too-many", "return", sale="returned", goods={"mug": 2})
        self.q.create("back", "return", sale="returned", goods={"mug": 1})
        for sale, count in ("new", 3), ("returned", 1):
            self.q.create(f"{sale}.box", "parcel", sale=sale, goods={"mug": count})
            order = self.q.get(sale)
            self.assertEqual((order.state, order.attributes["total"]), ("SHIPPED", 100 * count))
        self.assertEqual(self.level("stock"), (4, 0))

        old = {"goods": {"mug": 3}, "open": {}, "kept": {"mug": 1}, "prices": {"mug": 100}, "total": 100}
        self.q.call("order.create", {"id": "imported", "machine": "split-sale", "state": "SHIPPED",
                                     "attributes": old})
        with self.assertRaises(quorder.InvalidTransition):
            self.q.create("twice", "return", sale="imported", goods={"mug": 3})


def blocks_of(heading):
    section = (harness.ROOT / "docs/recipes/split-shipments.md").read_text().split(f"## {heading}\n")[1]
    return re.findall(r"```\n(.*?)```", section.split("\n## ")[0], re.S)


def paid_sale():
    """Combines `split-sale` with the payment recipe."""
    attributes = ("  payment_id: {type: string}\n  paid_cents: {type: integer}\n"
                  "  paid_currency: {type: string}\n")
    states = ("  PLACED: {holds: [stock], timeout: {after: 30m, event: cancel}}\n"
              "  SUSPENDED: {holds: [stock], has: [payment_id]}\n  CANCELLED: {final: true}\n")
    events = ("  pay: {from: PLACED, to: PAID, requires: [payment_id, paid_cents, paid_currency]}\n"
              "  suspend: {from: PAID, to: SUSPENDED}\n")
    source = SPLIT["split-sale"].replace("initial: OPEN", "initial: PLACED").replace("OPEN", "PAID")
    source = source.replace("attributes:\n", "attributes:\n" + attributes)
    [cancel] = blocks_of("With the payment recipe")
    return source.replace("states:\n", "states:\n" + states) + events + cancel


class WithPayments(Recipe):
    shop = harness.ROOT / "cluster/definitions/shop"
    machines = ((shop / "refund.yaml").read_text(), (shop / "remittance.yaml").read_text(), paid_sale(),
                SPLIT["parcel"], SPLIT["return"])

    def setUp(self):
        super().setUp()
        self.q.put_resource("stock", "mug", 100)

    def sell(self, sale, count, is_paid=True):
        self.q.create(sale, "split-sale", goods={"mug": count}, prices={"mug": 100})
        if is_paid:
            self.q.create(f"{sale}.payment", "remittance", sale=sale, cents=100 * count, currency="EUR")
            self.q.send(f"{sale}.payment", "apply")

    def book_by_hand(self, sale, parcel):
        with self.assertRaises(quorder.InvalidTransition):
            self.q.create(parcel, "parcel", sale=sale, goods={"mug": 2})
        program = f"{harness.CTL} -e {self.cluster.address(1)}"
        for command in blocks_of("After a restore"):
            command = command.replace("s-1", sale).replace("box-2", parcel)
            harness.output(["sh", "-c", command.replace("quorderctl --secret-file secret", program)])
        self.q.put_resource("stock", "mug", self.level("stock")[0] - 2)
        self.assertEqual(self.q.get(parcel).attributes, {"sale": sale, "goods": {"mug": 2}})

    def test_a_disputed_and_an_unpaid_sale_keep_the_rest_of_a_lost_parcel(self):
        self.sell("disputed", 10)
        self.sell("unpaid", 7, is_paid=False)
        self.q.create("first", "parcel", sale="disputed", goods={"mug": 3})
        self.q.send("disputed", "suspend")
        for sale in "disputed", "unpaid":
            self.book_by_hand(sale, f"{sale}.lost")
            order = self.q.get(sale)
            self.assertEqual((order.state, order.deadline, order.attributes["payment_id"]),
                             ("SUSPENDED", None, "p-1"))
        self.assertEqual(self.level("stock"), (93, 10))

        for sale in "disputed", "unpaid":
            self.ctl("order", "amend", sale, "--state", "PAID", "--reason", "resumed")
            self.q.create(f"{sale}.last", "parcel", sale=sale, goods={"mug": 5})
            self.assertEqual(self.q.get(sale).state, "SHIPPED")
        self.assertEqual(self.level("stock"), (83, 0))

    def test_only_a_sale_without_a_parcel_is_cancelled(self):
        for sale in "unshipped", "kept", "returned":
            self.sell(sale, 10)
        for sale in "kept", "returned":
            self.q.create(f"{sale}.box", "parcel", sale=sale, goods={"mug": 9})
        self.q.create("back", "return", sale="returned", goods={"mug": 9})
        self.q.send("unshipped", "cancel")
        for sale, count in ("kept", 9), ("returned", 0):
            with self.assertRaises(quorder.InvalidTransition):
                self.q.send(sale, "cancel")
            goods = f'goods:={{"mug": {count}}}' if count else "goods:={}"
            self.ctl("order", "amend", sale, "--state", "SHIPPED", "-a", "open:={}", "-a", goods,
                     "-a", f"total:={100 * count}", "--reason", "ended", "--accept", "stock")
        self.assertEqual([one.attributes["payment_id"] for one in self.q.orders("refund")],
                         ["unshipped.payment"])
        self.assertEqual(self.level("stock"), (82, 0))
        with self.assertRaises(quorder.InvalidTransition):
            self.q.create("too-many", "return", sale="kept", goods={"mug": 10})


class TwoPrices(Recipe):
    machines = (SPLIT["two-prices"],)

    def balance(self):
        return self.q.get("t").attributes["refunded"], self.level("stock")

    def test_refund_cancel_and_undo(self):
        self.q.put_resource("stock", "mug", 5)
        self.q.create("t", "two-prices", goods={"mug": 1}, prices={"mug": 900},
                      specials={"mug": 2}, special_prices={"mug": 500})
        refund = self.q.send("t", "refund", special_part={"mug": 1})
        self.assertEqual(self.balance(), (500, (5, 2)))
        self.undo(refund)
        self.assertEqual(self.balance(), (0, (5, 3)))
        self.q.send("t", "refund", part={"mug": 1})
        cancel = self.q.send("t", "cancel")
        self.assertEqual(self.balance(), (1900, (5, 0)))
        self.undo(cancel)
        self.q.send("t", "ship")
        self.assertEqual(self.balance(), (900, (3, 0)))


class Presale(Recipe):
    machines = AHEAD["presale"], AHEAD["intake"]

    def book(self, **counts):
        [(sort, count)] = counts.items()
        self.q.create(f"{sort}-{count}", "intake", **{sort: {"mug": count}})
        self.assertEqual(self.level("sellable")[0], self.level("shelf")[0] + self.level("expected")[0])

    def test_timeout_undo_loss_and_short_delivery(self):
        self.q.create("start", "intake", received={"mug": 2})
        self.book(announced=3)
        for sale, count in ("unpaid", 1), ("small", 1), ("large", 3):
            self.q.create(sale, "presale", goods={"mug": count})
        for sale, event in ("small", "pay"), ("large", "pay"), ("small", "allocate"):
            self.q.send(sale, event)
        self.cluster.advance(1800)
        cancel = self.q.send("small", "cancel")
        self.assertEqual((self.level("sellable"), self.level("shelf")), ((5, 3), (2, 0)))
        self.undo(cancel)
        self.assertEqual((self.level("sellable"), self.level("shelf")), ((5, 4), (2, 1)))
        self.book(lost=1)
        with self.assertRaises(quorder.Insufficient):
            self.book(arrived=4)
        self.book(arrived=2)
        self.book(withdrawn=1)
        self.assertEqual(self.level("sellable"), (3, 4))
        with self.assertRaises(quorder.Insufficient):
            self.q.send("large", "allocate")
        self.q.send("small", "cancel")
        for event in "allocate", "ship":
            self.q.send("large", event)
        self.assertEqual([self.level(kind) for kind in ("sellable", "shelf", "expected")], [(0, 0)] * 3)
