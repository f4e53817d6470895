"""An operator who follows lost-writes.md, with the books and the shop's logs, but without the lost events."""

import csv

from system.payments import shop
from system.payments.books import PRICE
from system.payments.history import History

ROUNDS_MAX = 3  # One for the first refusals, one after their events, and one that has none.


class Reconciliation(History):
    def back_up(self):
        self.catch_up()
        self.root("backup", "create", f"{self.backup}/")
        self.undone.clear()
        self.returns.clear()
        self.voided = set()  # The payments whose refund staff have voided since.
        self.reports_in_backup = len(self.books.reports)

    def restore_and_reconcile(self, has_staff=True):
        sales = self.orders("purchase")  # These stand for the shop's logs.
        self.returns &= self.orders("remittance", state="REFUNDING").keys()
        self.restore()

        for order, options in self.undone:
            self.undo(order, options, (0, 1), token=None)
        named = {payment.sale for payment in self.payments()}
        for sale in sorted(sales.keys() - self.listed("purchase").keys()):
            if sale in named or "payment_id" in sales[sale].attributes:
                self.shell(shop.RECREATE.replace("o-2", sale).replace("900", str(PRICE[0])))
        self.load(self.payments(), token=None)
        self.load_reports()
        unpaid = {sale for sale in self.cancelled if "payment_id" not in sales[sale].attributes}
        self.write_table("unpaid.csv", ["id"], [[sale] for sale in sorted(unpaid)])
        self.shell(shop.CANCEL_UNPAID, statuses=(0, 1))
        if not has_staff:
            self.shell(shop.APPLY, statuses=(0, 1))
        self.shell(shop.ESCALATE)
        amended = self.report_shipments()
        self.report_cancellations(self.cancelled - unpaid)
        self.repeat_decisions()
        capacity = self.mugs()["capacity"] - len(amended)
        self.shell(shop.SET_CAPACITY.replace("mug 3", f"mug {capacity}"))
        self.open("--accept-loss", "--recreated")

        self.check_the_warehouse()
        self.call("timeouts.resume")
        for sale in self.sales:  # The customers of the lost, unpaid sales try again.
            self.buy(sale)

    def mugs(self):
        return self.call("resource.get", kind="stock", names=["mug"])["resources"][0]

    def write_table(self, name, header, rows):
        with (self.folder / name).open("w", newline="") as file:
            csv.writer(file).writerows([header, *rows])

    def refusals(self, command, name):
        """Returns the ids in the command's --refused file. Like an operator, continues after a refusal."""
        (self.folder / name).unlink(missing_ok=True)
        self.shell(f"set +e\n{command}", statuses=(0, 1))
        if not (self.folder / name).exists():
            return []
        rows = csv.DictReader((self.folder / name).read_text("utf-8-sig").splitlines())
        return [row["id"] for row in rows]

    def load_reports(self):
        self.books.write_reports(self.folder, first=max(0, self.reports_in_backup - 1))
        self.shell(shop.LOAD_REPORTS)

    def report_shipments(self):
        """Returns the sales that needed an amendment."""
        self.write_table("shipped.csv", ["id", "tracking_id"], [[sale, "t-1"] for sale in self.books.shipped])
        reported = {order["attributes"]["conflicts_with"] for order in self.listed("remittance").values()
                    if order["state"] == "CONFLICT_DEAD"}
        amended = []
        for _ in range(ROUNDS_MAX):
            refused = self.refusals(shop.SHIP, "unshipped.csv")
            if not refused:
                return amended
            for sale in refused:
                payment = self.books.shipped[sale]
                state, values = self.get(payment)
                if (self.get(sale)[0], state) == ("PLACED", "DEAD") and not (
                        "refund_ids" in values or payment in reported):
                    self.send(payment, "apply", sale=sale)
                else:
                    self.shell(shop.AMEND_SHIPPED.replace("o-1", sale).replace("p-1", payment))
                    amended.append(sale)
                    self.check_payment(sale)
        self.fail(f"still refused: {refused}")

    def check_payment(self, sale):
        """Follows the table of payment states."""
        payment = self.books.shipped[sale]
        state, values = self.get(payment)
        if state == "REFUNDING":
            self.stop_refund(payment)
        elif state == "REFUNDED":
            self.amend(payment, "REFUNDED_DEAD")
        elif state == "APPLIED" and (other := values["sale"]) != sale:
            self.amend(payment, "DEAD")
            if other not in self.books.shipped:
                self.amend(other, "PLACED", payment_id=None, paid_cents=None, paid_currency=None)
            elif self.get(other)[0] == "SHIPPED":
                self.amend(other, "SHIPPED", payment_id=self.books.shipped[other])
                self.check_payment(other)

    def stop_refund(self, payment):
        state, values = self.get(payment)
        if state == "REFUNDING":
            self.amend(payment, "DEAD")
            if self.get(values["refund"])[0] not in ("PAID", "VOID"):
                self.amend(values["refund"], "VOID")

    def report_cancellations(self, sales):
        self.write_table("cancelled.csv", ["id"], [[sale] for sale in sorted(sales)])
        for sale in self.refusals(shop.CANCEL, "uncancelled.csv"):
            self.send(sale, "give_back")
        self.shell(shop.CANCEL)

    def repeat_decisions(self):
        for payment in sorted(self.returns):
            if self.get(payment)[0] == "APPLIED":
                self.send(payment, "refund")
        for payment in sorted(self.voided):
            self.stop_refund(payment)

    def check_the_warehouse(self):
        """Compares shipments and stock. Then ships all that the workers offer, before staff decide."""
        books, sales = self.books, self.orders("purchase")
        self.assertEqual(self.orders("purchase", state="SHIPPED").keys(), books.shipped.keys())
        self.assertEqual({sales[sale].state for sale in self.cancelled & sales.keys()} - {"CANCELLED"}, set())
        live = [sale for sale in sales.values() if sale.state not in ("SHIPPED", "CANCELLED")]
        self.assertEqual((self.mugs()["capacity"], self.mugs()["held"]),
                         (shop.MUGS - len(books.shipped), len(live)))
        for sale in books.shipped:  # If a sale was paid twice, either payment can cover the goods.
            if sales[sale].attributes["payment_id"] not in books.shipped.values():
                books.shipped[sale] = sales[sale].attributes["payment_id"]

        self.work()
        for sale in self.orders("purchase", states=["PAID", "PACKING"]).values():
            payment = books.payments[sale.attributes["payment_id"]]
            is_stopped = payment.id in books.disputes.keys() | self.returns or payment.remainder <= 0
            self.assertFalse(is_stopped and payment is not self.missed, f"can ship: {sale}, {payment}")
        self.settle()
