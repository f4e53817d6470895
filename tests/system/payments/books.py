"""The records of a payment provider and a warehouse. They are independent of the cluster."""

import collections
import dataclasses

PRICE = (1999, "EUR")


@dataclasses.dataclass
class Payment:
    id: str
    sale: str
    cents: int
    currency: str
    refunded: int = 0

    @property
    def remainder(self):
        return self.cents - self.refunded


class Books:
    def __init__(self):
        self.payments, self.refunds = {}, []
        self.shipped = {}  # The payment id on each sale's packing slip.

    def charge(self, sale, amount=PRICE):
        payment = Payment(f"p-{len(self.payments)}", sale, *amount)
        self.payments[payment.id] = payment
        return payment

    def refund(self, payment_id, cents, _key=None):
        """Accepts any refund, and ignores its idempotency key."""
        self.payments[payment_id].refunded += cents
        self.refunds.append((payment_id, f"r-{len(self.refunds)}", cents))
        return self.refunds[-1]

    def write_files(self, folder, payments):
        """Each payment and refund follows a failed attempt."""
        rows = [f"{prefix}{one.id},{one.sale},{one.cents},{one.currency},{status}\n"
                for one in payments
                for prefix, status in (("declined-", "Failed"), ("", "Refunded" if one.refunded else "Paid"))]
        (folder / "payments.csv").write_text("id,sale,cents,currency,Status\n" + "".join(rows))
        rows = [f"{payment},{prefix}{refund},{cents},{status}\n" for payment, refund, cents in self.refunds
                if self.payments[payment] in payments
                for prefix, status in (("failed-", "Failed"), ("", "Succeeded"))]
        (folder / "refunds.csv").write_text("id,RefundId,refund_cents,Status\n" + "".join(rows))

    def check_money(self, alerted):
        """Uses nothing from the cluster but the ids of the payments that have raised an alert."""
        covered = {one.id for one in self.payments.values()
                   if (one.cents, one.currency) == PRICE and (one.remainder > 0 or one.id in alerted)}
        spent = set(self.shipped.values())
        assert spent <= covered, f"goods and money: {spent - covered}"
        assert len(spent) == len(self.shipped), f"spent twice: {self.shipped}"
        for one in self.payments.values():
            assert one.remainder >= 0, f"refunded twice: {one}"

    def check_orders(self, remittances, sales):
        assert remittances.keys() == self.payments.keys()
        for one in self.payments.values():
            order = remittances[one.id]
            assert order.attributes.get("refunded_cents", 0) == one.refunded, (one, order)
            if order.state == "APPLIED":
                sale = sales[order.attributes["sale"]]
                assert one.remainder > 0 and (one.cents, one.currency) == PRICE, one
                assert sale.attributes["payment_id"] == one.id and sale.state != "CANCELLED", (one, sale)
            elif order.state == "REFUNDED":
                assert one.remainder == 0, one
            else:
                assert order.state.endswith("DEAD"), order
        print(collections.Counter(order.state for order in remittances.values()))
