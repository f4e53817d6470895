"""
Goal: after the steps of docs/recipes/subscriptions.md for a restore, each period is charged once.
Method: a restore loses random renewals, imports, pauses, cancellations, charges, refunds and chargebacks.
Follow the page, and renew past the versions of the lost invoices. Compare the provider's charges with
Python's calendar. The provider has forgotten its idempotency keys, so each repeated charge counts.
"""

import collections
import datetime
import json
import re
import textwrap

import harness
from system.demos.subscriptions_test import CENTS, DAY, FILES, MICROSECOND, ZONE, months_later, periods
from system.payments import shop
from system.storage.closed import digest

PAGE = (harness.ROOT / "docs/recipes/subscriptions.md").read_text()
IMPORT_INVOICE, AMEND, LIST_STOPPED = map(textwrap.dedent, re.findall(r"(?s)```sh\n(.*?) *```", PAGE))
SUBSCRIPTION = FILES["subscription.yaml"].replace(ZONE.key, "UTC")  # No real clock change affects the test.
EPOCH = datetime.datetime(1970, 1, 1)
GROUP, STEPS = harness.scale(6, 6, 20), harness.scale(40, 40, 150)
PAID_BY_REMITTANCE = FILES["invoice.yaml"].partition("states:")[0] + """\
  payment_id: {type: string}
  paid_cents: {type: integer}
  paid_currency: {type: string}
states: {OPEN: {}, PAID: {}, SUSPENDED: {}, VOID: {final: true}}
events:
  create: {roles: []}
  pay: {from: OPEN, to: PAID, requires: [payment_id, paid_cents, paid_currency], when: paid_cents = cents}
  suspend: {from: PAID, to: SUSPENDED}
  void: {from: [OPEN, PAID, SUSPENDED], to: VOID}
"""


def now():
    return datetime.datetime.now(datetime.UTC).replace(tzinfo=None)


def timestamp(time):
    return (time - EPOCH) // MICROSECOND


def iso(microseconds):
    return f"{EPOCH + microseconds * MICROSECOND:%FT%T.%fZ}"


def period_of(invoice):
    return invoice["attributes"]["subscription"], invoice["attributes"]["starts_at"]


class Restore(shop.Shop):
    machines = (PAID_BY_REMITTANCE, SUBSCRIPTION, *shop.Shop.machines)

    def start(self):
        self.cluster.run_joined(1, "--timeout-grace-ms", "0")
        self.await_ready()

    def setUp(self):
        super().setUp()
        self.call("access.put", name="billing", may=["write"], roles=["billing"], tokens=[digest("billing")])
        self.starts = {}  # By subscription.
        self.charges = {}  # The period of each payment.
        self.waived = set()  # Periods that were voided, or billed by the old system.
        self.changed, self.imported = set(), []

    def subscribe(self, days_ago=0):
        """A start in the past makes renewals overdue. The timeouts must then be paused."""
        order = f"s-{len(self.starts)}"
        self.q.create(order, "subscription", cents=CENTS)
        start = self.get(order)[1]["started_at"] - days_ago * DAY // MICROSECOND
        if days_ago:
            self.amend(order, "ACTIVE", started_at=start, renews_at=start)
        self.starts[order] = EPOCH + start * MICROSECOND
        self.changed.add(order)

    def subscribe_overdue(self):
        self.call("timeouts.pause")
        for _ in range(GROUP):
            self.subscribe(self.rng.randrange(5, 70) + 0.5)

    def import_subscription(self):
        order, start = f"s-{len(self.starts)}", now() - (self.rng.randrange(32, 70) + 0.5) * DAY
        self.starts[order] = start
        self.waived.add((order, timestamp(start)))
        self.imported.append({"id": order, "state": "ACTIVE", "cents": CENTS, "started_at": timestamp(start),
                              "periods": 1, "renews_at": timestamp(months_later(start, 1))})
        self.import_rows("subscription", self.imported[-1:], options="--accept expired")
        self.renew(order)

    def renew(self, order):
        self.shell(f"quorderctl order transition {order} renew", "billing")

    def await_renewals(self):
        self.call("timeouts.resume")
        harness.eventually(lambda: all(order["attributes"]["renews_at"] > timestamp(now())
                                       for order in self.listed("subscription").values()),
                           what="the overdue renewals")

    def pick(self, machine, *states):
        orders = [order for order in self.listed(machine).values() if order["state"] in states]
        return self.rng.sample(orders, min(1, len(orders)))

    def charge(self, invoice):
        payment = self.books.charge(invoice["id"], (invoice["attributes"]["cents"], "EUR"))
        self.charges[payment.id] = period_of(invoice)
        self.deliver(payment)

    def collect(self):
        for invoice in self.pick("invoice", "OPEN"):
            self.charge(invoice)

    def waive(self):
        for invoice in self.pick("invoice", "OPEN"):
            self.q.send(invoice["id"], "void")
            self.waived.add(period_of(invoice))

    def reverse(self):
        for invoice in self.pick("invoice", "PAID"):
            payment = self.books.payments[invoice["attributes"]["payment_id"]]
            if self.rng.random() < 0.5:
                self.deliver_report(self.books.dispute(payment))
            elif payment.remainder > 1:
                self.deliver_refund(self.books.refund(payment.id, self.rng.choice([1, payment.remainder])))

    def change(self):
        for order in self.pick("subscription", "ACTIVE", "PAUSED"):
            toggle = "pause" if order["state"] == "ACTIVE" else "resume"
            if event := self.rng.choice([toggle] * 3 + ["cancel", None]):
                self.q.send(order["id"], event)
            else:
                self.amend(order["id"], order["state"], cents=self.rng.randrange(500, 1500))
            self.changed.add(order["id"])

    def trade(self):
        self.await_renewals()
        steps = [self.collect, self.change, self.reverse, self.waive]
        for step in self.rng.choices(steps, [5, 2, 2, 1], k=STEPS):
            step()

    def correct_subscription(self, subscription, invoices):
        """Follows steps 1 to 3."""
        order, values = subscription["id"], subscription["attributes"]
        if order not in self.listed("subscription"):
            self.call("order.create", id=order, machine="subscription", attributes={"cents": CENTS})
        restored = set(map(period_of, self.listed("invoice").values()))
        for invoice in invoices:
            if period_of(invoice)[0] == order and period_of(invoice) not in restored:
                self.shell(IMPORT_INVOICE.replace("s-1.invoice.2", invoice["id"])
                           .replace('"s-1"', json.dumps(order))
                           .replace("900", str(invoice["attributes"]["cents"]))
                           .replace("2027-01-04T09:00:00Z", iso(period_of(invoice)[1])))
        self.shell(AMEND.replace("s-1", order).replace("PAUSED", subscription["state"])
                   .replace("2027-01-04T09:00:00Z", iso(values["started_at"]))
                   .replace("2027-02-04T09:00:00Z", iso(values["renews_at"]))
                   .replace("periods:=1", f"periods:={values['periods']} -a cents:={values['cents']}"))

    def correct_invoices(self, lost):
        """Follows steps 6 and 7."""
        invoices = {period_of(invoice): invoice for invoice in self.listed("invoice").values()}
        last_states = {period_of(invoice): invoice["state"] for invoice in lost}
        for payment, period in self.charges.items():
            invoice, (state, values) = invoices[period]["id"], self.get(payment)
            if invoices[period]["state"] != "OPEN":
                continue
            has_report = self.handlers.has_report(self.q, payment)
            if state == "DEAD" and "refund_ids" not in values and not has_report:
                self.q.send(payment, "apply", sale=invoice)
            else:
                self.amend(invoice, last_states[period], payment_id=payment)
        for period in self.waived & invoices.keys():
            if invoices[period]["state"] == "OPEN":
                self.q.send(invoices[period]["id"], "void")

    def restore_and_reconcile(self):
        subscriptions = self.listed("subscription")  # These and the invoices stand for the shop's logs.
        invoices = list(self.listed("invoice").values())
        self.restore()
        self.import_rows("subscription", self.imported, token=None, options="--accept expired")
        for order in sorted(self.changed):
            self.correct_subscription(subscriptions[order], invoices)
        self.load(list(self.books.payments.values()), token=None)
        self.books.write_reports(self.folder)
        self.shell(shop.LOAD_REPORTS + shop.ESCALATE)
        self.open("--accept-loss", "--recreated")
        stopped = self.shell(LIST_STOPPED, "operator").split()
        self.assertCountEqual(stopped, {row["id"] for row in self.imported} - self.changed)
        for order in stopped:
            self.renew(order)
        self.await_renewals()
        self.handlers.apply_payments(self.q)
        self.correct_invoices(invoices)
        self.assertEqual(
            {order["id"]: (order["state"], order["attributes"]["cents"]) for order in subscriptions.values()},
            {order.id: (order.state, order.attributes["cents"]) for order in self.q.orders("subscription")})

    def test_each_period_is_charged_once(self):
        self.subscribe_overdue()
        self.trade()
        self.subscribe_overdue()
        self.root("backup", "create", f"{self.backup}/")
        self.changed.clear()
        for _ in range(GROUP // 2):
            self.subscribe()
            self.import_subscription()
        self.trade()
        self.restore_and_reconcile()

        active, owed = self.orders("subscription", state="ACTIVE"), []
        for order, start in self.starts.items():
            early = 3 if order in active else 0
            for _ in range(early):
                self.renew(order)
            begun = sum(time <= now() for time in periods(start, 4))
            owed += [(order, timestamp(time)) for time in periods(start, begun + early)]
        for invoice in self.listed("invoice").values():
            if invoice["state"] == "OPEN":
                self.charge(invoice)
        self.assertEqual(collections.Counter(self.charges.values()),
                         collections.Counter(set(owed) - self.waived))
