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


@dataclasses.dataclass
class Report:
    id: str
    payment: str
    kind: str  # dispute, won, lost, capture or refund; the last two have failed.
    subject: str  # The id of the dispute, capture or refund.
    cents: int


class Books:
    def __init__(self):
        self.payments, self.refunds, self.reports = {}, [], []
        self.pending, self.failed = set(), set()  # The ids of refunds. One that is in both was cancelled.
        self.keys = {}  # The idempotency key of each refund.
        self.disputes = {}  # The open ones, by payment id.
        self.returned = set()  # The payments of goods that have come back.
        self.shipped = {}  # The payment id on each sale's packing slip.

    def charge(self, sale, amount=PRICE):
        payment = Payment(f"p-{len(self.payments)}", sale, *amount)
        self.payments[payment.id] = payment
        return payment

    def refund(self, payment_id, cents, key=None):
        """Accepts any refund. Remembers an idempotency key only to repeat a failure, which pays nothing."""
        if key and key in (self.keys[refund] for refund in self.failed):
            return None
        self.payments[payment_id].refunded += cents
        self.refunds.append((payment_id, f"r-{len(self.refunds)}", cents))
        self.keys[self.refunds[-1][1]] = key
        return self.refunds[-1]

    def status(self, refund_id):
        if refund_id in self.failed:
            return "canceled" if refund_id in self.pending else "failed"
        return "pending" if refund_id in self.pending else "succeeded"

    def report(self, payment, kind, subject, cents):
        self.reports.append(Report(f"e-{len(self.reports)}", payment.id, kind, subject, cents))
        return self.reports[-1]

    def fail_refund(self, payment_id, refund_id, cents):
        self.failed.add(refund_id)
        self.payments[payment_id].refunded -= cents
        return self.report(self.payments[payment_id], "refund", refund_id, cents)

    def fail_capture(self, payment):
        payment.refunded += payment.cents
        return self.report(payment, "capture", "failed-capture", payment.cents)

    def dispute(self, payment):
        report = self.report(payment, "dispute", f"d-{len(self.reports)}", payment.remainder)
        self.disputes[payment.id] = report
        return report

    def close_dispute(self, payment, outcome):
        dispute = self.disputes.pop(payment.id)
        payment.refunded += dispute.cents if outcome == "lost" else 0
        return self.report(payment, outcome, dispute.subject, dispute.cents)

    def write_files(self, folder, payments):
        """Each payment and refund follows a failed attempt."""
        rows = [f"{prefix}{one.id},{one.sale},{one.cents},{one.currency},{status}\n"
                for one in payments
                for prefix, status in (("declined-", "Failed"), ("", "Refunded" if one.refunded else "Paid"))]
        (folder / "payments.csv").write_text("id,sale,cents,currency,Status\n" + "".join(rows))
        rows = [f"{payment},{prefix}{refund},{cents},{status}\n" for payment, refund, cents in self.refunds
                if self.payments[payment] in payments
                for prefix, status in (("failed-", "Failed"), ("", self.status(refund).title()))]
        (folder / "refunds.csv").write_text("id,RefundId,refund_cents,Status\n" + "".join(rows))

    def write_reports(self, folder, first=0):
        rows = [f"{one.id},{one.payment},{one.kind},{one.cents},EUR\n" for one in self.reports[first:]]
        (folder / "reports.csv").write_text("ReportId,PaymentId,Type,cents,currency\n" + "".join(rows))

    def check_money(self, alerted):
        """Uses nothing from the cluster but the ids of the payments that have raised an alert."""
        covered = {one.id for one in self.payments.values()
                   if (one.cents, one.currency) == PRICE and (one.remainder > 0 or one.id in alerted)}
        spent = set(self.shipped.values())
        assert spent <= covered | self.returned, f"goods and money: {spent - covered - self.returned}"
        assert len(spent) == len(self.shipped), f"spent twice: {self.shipped}"
        for one in self.payments.values():
            assert one.remainder >= 0, f"refunded twice: {one}"

    def check_differences(self, remittances, alerted):
        for one in self.payments.values():
            recorded = remittances[one.id].attributes.get("refunded_cents", 0)
            is_equal = recorded == one.refunded and one.id not in self.disputes
            assert is_equal or one.id in alerted, f"unnoticed difference: {one}, {remittances[one.id]}"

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
