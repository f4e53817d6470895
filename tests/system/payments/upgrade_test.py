"""
Goal: a shop with either earlier payment design can switch without losing a payment, and its files still work.
Method: trade with version 2 of `purchase`, or version 1 or 2 of `remittance`, and run the commands of the
changelog.
"""

import itertools
import json

import yaml

import quorder

import harness
from system.operations.hosts import blocks_of
from system.payments import released, shop

NOTES = (harness.ROOT / "docs/changelog.md").read_text()
MIGRATE, FROM_DIRECT, FROM_INCOMING, TO_REPORTS = (
    block for title in ("### Payment handlers", "### Disputes and failed refunds")
    for _, block in blocks_of(NOTES.partition(title)[2].partition("\n#")[0]))
PURCHASE, REFUND, REMITTANCE = (harness.definition(name).read_text()
                                for name in ("purchase@2", "refund@2", "remittance@1"))
INCOMING = """
machine: incoming
version: 1
initial: RECEIVED
attributes: {sale: {type: string, required: true}, cents: {type: integer, required: true}}
states: {RECEIVED: {}, APPLIED: {final: true}}
events:
  apply:
    from: RECEIVED
    to: APPLIED
    then: [{order: sale, event: pay, with: {payment_id: id, paid_cents: cents}}]
"""


class OldShop(shop.Shop):
    machines = shop.DEFINITIONS["notice"], REFUND, PURCHASE

    def upload(self):
        self.root("machine", "put", *harness.ROOT.glob("cluster/definitions/shop/*.yaml"), "--accept=effect")

    def states(self, *payments):
        return [self.q.get(one.id).state for one in payments]


class WithoutReports(OldShop):
    machines = shop.DEFINITIONS["notice"], shop.DEFINITIONS["purchase"], REFUND, REMITTANCE
    handlers = released

    def test_switch(self):
        old, paid, refunded, queued = payments = list(map(self.sell, ("a", "b", "c", "d")))
        for payment in payments:
            self.deliver(payment)
        self.q.send(refunded.sale, "cancel")
        self.expect(refunded, "REFUNDING", "CANCELLED", 1999)
        self.deliver_refund(self.books.refunds[0])
        self.q.send(old.sale, "cancel")

        (self.folder / "definitions").symlink_to(harness.ROOT / "cluster/definitions")
        *uploads, migrate = TO_REPORTS.replace("quorderctl", "quorderctl --secret-file secret").splitlines()
        self.shell("\n".join(uploads[:-1]))
        self.root("machine", "put", harness.definition("remittance@2"), "--accept=effect")  # As of 0.9.0.
        self.shell(uploads[-1])
        self.expect(old, "REFUNDING", "CANCELLED", 1999)
        self.expect(old, "REFUNDED", "CANCELLED", 1999)
        self.q.send(queued.sale, "cancel")
        self.assertEqual(self.q.get(queued.id).machine_version, 1)

        self.shell(migrate)
        self.handlers = shop.Shop.handlers
        self.assertEqual({order.machine_version for order in self.q.orders("remittance")}, {3})
        self.deliver_report(self.books.dispute(paid))
        self.expect(paid, "APPLIED", "SUSPENDED", 0)
        self.expect(queued, "REFUNDED", "CANCELLED", 1999)
        self.deliver_report(self.books.fail_refund(*self.books.refunds[0]))
        self.settle_reports(refunded)
        self.q.send(refunded.id, "refund")
        self.expect(refunded, "REFUNDING", "CANCELLED", 1999)


class WithoutSuspends(OldShop):
    machines = (*(shop.DEFINITIONS[name] for name in ("notice", "purchase", "refund")),
                harness.definition("remittance@2").read_text())

    def test_live_payments_need_no_migration(self):
        payment = self.sell("old")
        self.deliver(payment)
        self.handlers.on_reversal(self.q, "no-sale", "early", 1, "EUR", "dispute")
        self.assertEqual(self.q.get("report-early").machine_version, 2)
        dispute = self.books.dispute(payment)
        self.assertRaises(quorder.Refused, self.deliver_report, dispute)  # So the provider retries.
        self.root("machine", "put", harness.ROOT / "cluster/definitions/shop/remittance.yaml")
        self.deliver_report(dispute)
        self.expect(payment, "APPLIED", "SUSPENDED", 0)


class Direct(OldShop):
    def test_switch(self):
        payments = paid, shipped, refunded, missed = list(map(self.sell, ("-it's paid", "s-2", "s-3", "s-4")))
        for payment in paid, shipped, refunded:
            self.q.send(payment.sale, "pay", payment_id=payment.id)
        self.q.send(shipped.sale, "pack")
        self.q.send(shipped.sale, "ship", tracking_id="t-1")
        self.q.send(refunded.sale, "cancel")
        self.q.work("refund", "DUE", "take", lambda _: None, done="paid", wait=0)
        self.books.refund(refunded.id, refunded.cents)
        payments.append(self.books.charge(shipped.sale))
        self.upload()
        self.shell(MIGRATE + FROM_DIRECT, "operator")
        self.load(payments)
        self.q.send(paid.sale, "cancel")
        self.work()
        self.load(payments)
        self.assertEqual(self.states(*payments), ["REFUNDED", "APPLIED", "REFUNDED_DEAD", "APPLIED", "DEAD"])
        self.assertEqual(self.q.get(missed.sale).state, "PAID")


class Files(OldShop):
    def send_files(self, prefix):
        """Imports each state with --events, and sends each state to each other. Returns the results."""
        states = list(yaml.safe_load(PURCHASE)["states"])
        pairs = {f"{prefix}-{old}-{new}": (old, new) for old, new in itertools.product(states, states)}
        results = []
        for index, command, values in (0, "import --events", dict(shop.CART, failures=24)), (1, "send", {}):
            rows = [dict(values, id=sale, state=pair[index], payment_id="p", tracking_id="t")
                    for sale, pair in pairs.items()]
            (self.folder / "rows.json").write_text(json.dumps(rows))
            summary = self.shell(f"quorderctl order {command} rows.json -m purchase", "operator", (0, index))
            results += [summary, *(self.q.get(sale).state for sale in pairs)]
        return results

    def test_files_reach_the_same_states(self):
        before = self.send_files("old")
        self.upload()
        self.assertEqual(self.send_files("new"), before)
        self.buy("s-1")
        (self.folder / "pay.csv").write_text("id,payment_id,paid_cents\ns-1,p-1,1999\n")
        self.shell("quorderctl order send pay.csv -m purchase --state PAID --map paid_cents=", "shop")
        self.assertEqual(self.q.get("s-1").state, "PAID")


class Incoming(OldShop):
    machines = (*OldShop.machines[:2],
                PURCHASE.replace("attributes:\n", "attributes:\n  paid_cents: {type: integer}\n")
                .replace("requires: [payment_id]", "requires: [payment_id, paid_cents]"), INCOMING)

    def test_switch(self):
        old, new = map(self.sell, ("-it's paid", "s-2"))
        self.q.create(old.id, "incoming", sale=old.sale, cents=old.cents, request_id="webhook")
        self.q.send(old.id, "apply")
        self.upload()
        self.shell(MIGRATE + FROM_INCOMING, "operator")
        for payment in old, new:
            self.deliver(payment)
            self.q.send(payment.sale, "cancel")
        (conflict,) = self.orders("remittance", state="CONFLICT_DEAD")
        self.q.send(conflict, "void")
        self.work()
        self.assertEqual((old.remainder, new.remainder), (0, 0))
