"""
Goal: after the steps of docs/recipes/subscriptions.md for a restore, each period has exactly one invoice.
Method: lose events of subscriptions and invoices in a rewind with access control. Run the page's commands
with a refused event, and then twice. Renew until the subscriptions have passed the versions of lost invoices.
Also lose a migration that changes a value and renames its attribute, an import, a reconciliation, and
remittances. Restore once without the lost events.
"""

import json
import os
import re
import time

import pytest

import harness
from system.demos.subscriptions_test import CENTS, DAY, EPOCH, FILES, MICROSECOND, periods
from system.payments.shop import APPLY, DEFINITIONS, ESCALATE
from system.storage.closed import Restoring

pytestmark = pytest.mark.needs("jq")

PAGE = (harness.ROOT / "docs/recipes/subscriptions.md").read_text()
RECONCILE, DISMISS, LIST_STOPPED = re.findall(r"(?s)```sh\n(.*?)```", PAGE)
MIGRATION = "{attributes: {cents: price}, set: {periods: periods + 1}}"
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


class Subscriptions(Restoring):
    machines = (FILES["invoice.yaml"], FILES["subscription.yaml"])

    def start(self):
        self.cluster.run_joined(1, "--timeout-grace-ms", "0")
        self.await_ready()

    def subscribe(self, order):
        self.call("order.create", id=order, machine="subscription", attributes={"cents": CENTS})

    def await_invoice(self, order):
        harness.eventually(lambda: self.call("order.get", id=order)["attributes"]["periods"],
                           what="a renewal")

    def send(self, order, *events):
        for event in events:
            self.ctl("order", "transition", order, event, token=self.token)

    def orders(self, machine):
        lines = self.root("order", "list", machine, "--all", "-o", "jsonl").stdout.splitlines()
        return {order["id"]: (order["state"], order["attributes"]) for order in map(json.loads, lines)}

    def shell(self, script):
        """Runs with noclobber, which the manual sets in the operator's shell."""
        variables = {"PATH": f"{harness.BUILD}/tools/ctl:{os.environ['PATH']}",
                     "QUORDER_ENDPOINTS": self.cluster.address(1)}
        return harness.run(["sh", "-Cc", script], cwd=self.cluster.directory, env=os.environ | variables,
                           capture_output=True, text=True)

    def reconcile(self):
        return self.shell(RECONCILE).returncode

    def starts(self, order):
        return sorted(invoice["starts_at"] for _, invoice in self.orders("invoice").values()
                      if invoice["subscription"] == order)

    def last_seq(self, order):
        return self.call("order.history", id=order)["events"][-1]["seq"]

    def events_after(self, seq):
        return self.root("feed", "tail", "--from-seq", str(seq + 1), "--no-follow", "-o", "jsonl").stdout

    def restore_point(self):
        self.follow()
        self.subscribe("old")
        self.await_invoice("old")
        return self.last_seq("old.invoice.2")

    def rewind(self, seq):
        (self.cluster.directory / "lost.jsonl").write_text(self.events_after(seq))
        self.finish_backup()
        self.restore("--closed", "--until", seq)


class Rewind(Subscriptions):
    def lose_events(self):
        """Returns the restore point, at which the first renewal of `overdue` is pending."""
        for order in "resumed", "paused", "cancelled":
            self.subscribe(order)
            self.await_invoice(order)
        self.root("timeouts", "pause")
        self.subscribe("overdue")
        seq = self.last_seq("overdue")
        self.root("timeouts", "resume")
        self.subscribe("new")
        for order in "overdue", "new":
            self.await_invoice(order)
        self.send("resumed", "pause", "resume", "renew")
        self.send("paused", "renew", "pause")
        self.send("cancelled", "renew", "cancel")
        self.send("cancelled.invoice.3", "void")
        for invoice in "resumed.invoice.2", "new.invoice.2":
            self.send(invoice, "pay")
        self.root("order", "amend", "new.invoice.2", "--state", "OPEN", "--reason", "chargeback")
        self.root("order", "amend", "paused.invoice.3", "-a", "cents:=450", "--reason", "discount")
        (self.cluster.directory / "lost.jsonl").write_text(self.events_after(seq))
        return seq

    def test_each_period_has_one_invoice(self):
        self.root("access", "put", "ann", "--may", "admin")
        self.token = self.root("access", "put", "shop", "--may", "write", "--role", "billing").stdout.strip()
        self.root("access", "on")
        self.follow()
        seq = self.lose_events()
        before = self.orders("subscription"), self.orders("invoice")
        self.finish_backup()
        self.restore("--closed", "--until", seq)
        self.assertEqual(len(self.orders("invoice")), 3)
        refusal = self.root("order", "create", "new.invoice.2", "invoice", status=7).stderr
        self.assertIn("only an effect or a timeout", refusal)

        lost = self.cluster.directory / "lost.jsonl"
        events = lost.read_text()
        lost.write_text(events.replace('"id":"resumed"', '"id":"unknown"'))
        self.assertNotEqual(self.reconcile(), 0)
        self.assertNotIn("resumed.invoice.5", self.orders("invoice"))
        lost.write_text(events)
        for _ in range(2):
            self.assertEqual(self.reconcile(), 0)
            self.assertEqual((self.orders("subscription"), self.orders("invoice")), before)
        self.open("--accept-loss")
        self.root("timeouts", "resume")
        self.subscribe("later")  # Its renewal follows any that are overdue.
        self.await_invoice("later")
        self.send("paused", "resume")
        for order in "resumed", "paused", "overdue", "new":
            self.send(order, *3 * ["renew"])

        for order, count in {"resumed": 5, "paused": 5, "cancelled": 2, "overdue": 4, "new": 4}.items():
            starts = [EPOCH + start * MICROSECOND for start in self.starts(order)]
            self.assertEqual(starts, periods(starts[0], count), order)


class Migration(Subscriptions):
    def test_a_lost_migration_applies_once(self):
        lost, definition = self.cluster.directory / "lost.jsonl", self.cluster.directory / "second.yaml"
        definition.write_text(
            FILES["subscription.yaml"].replace("cents: cents}", "cents: price}")
            .replace("  cents: ", "  price: ")
            .replace("version: 1", f"version: 2\nmigrate: {MIGRATION}"))
        seq = self.restore_point()
        self.subscribe("new")
        self.await_invoice("new")
        self.root("order", "amend", "old", "-a", "cents:=450", "--reason", "discount")
        self.root("machine", "put", definition)
        self.root("machine", "migrate", "subscription", "--accept", "values,rules")
        self.root("order", "transition", "new", "renew")
        events = self.events_after(seq)
        before = self.orders("subscription"), self.orders("invoice")
        self.finish_backup()
        self.restore("--closed", "--until", seq)

        self.root("machine", "put", definition)
        split = events.rindex("\n", 0, events.index('"migration":true')) + 1
        lost.write_text(events[:split])
        self.assertEqual(self.reconcile(), 0)
        self.root("machine", "migrate", "subscription", "--accept", "values,rules")
        lost.write_text(events[split:])
        self.assertEqual(self.reconcile(), 0)
        self.assertEqual((self.orders("subscription"), self.orders("invoice")), before)


class Import(Subscriptions):
    def test_the_last_step_lists_the_renewals_that_nobody_has_sent(self):
        now, day, rows = time.time_ns() // 1000, DAY // MICROSECOND, self.cluster.directory / "rows.jsonl"
        due = {"sent": now - day, "unsent": now - day, "future": now + day}
        values = {"cents": CENTS, "started_at": now - 30 * day, "periods": 1}
        rows.write_text("".join(json.dumps({"id": order, "renews_at": at} | values) + "\n"
                                for order, at in due.items()))
        seq = self.restore_point()
        self.root("order", "import", rows, "--machine", "subscription", "--state", "ACTIVE")
        self.root("order", "transition", "sent", "renew")
        self.rewind(seq)

        self.assertEqual(self.reconcile(), 0)
        self.open("--accept-loss")
        self.assertEqual(self.shell(LIST_STOPPED).stdout, "unsent\n")
        self.root("order", "transition", "unsent", "renew")
        self.assertEqual(self.shell(LIST_STOPPED).stdout, "")
        self.assertEqual({order: self.starts(order) for order in due},
                         {"sent": [due["sent"]], "unsent": [due["unsent"]], "future": []})


class SecondRestore(Subscriptions):
    def test_a_lost_reconciliation_is_repeated(self):
        seq = self.restore_point()
        self.subscribe("new")
        self.await_invoice("new")
        before = self.orders("subscription"), self.orders("invoice")
        for _ in range(2):
            self.rewind(seq)
            self.assertEqual(self.reconcile(), 0)
            self.assertEqual((self.orders("subscription"), self.orders("invoice")), before)
            self.open("--accept-loss")
            self.follow()


class Remittances(Subscriptions):
    machines = (PAID_BY_REMITTANCE, FILES["subscription.yaml"], DEFINITIONS["refund"],
                DEFINITIONS["remittance"])

    def receive(self, payment, order):
        self.call("order.create", id=payment, machine="remittance",
                  attributes={"sale": f"{order}.invoice.2", "cents": CENTS, "currency": "EUR"})

    def refund(self, payment, cents):
        self.call("order.transition", id=payment, event="record_refund",
                  attributes={"refund_id": f"{payment}-back", "refund_cents": cents})

    def test_no_paid_invoice_is_left_open(self):
        payments = {"plain-1": "plain", "partial-1": "partial", "repaid-1": "repaid", "repaid-2": "repaid"}
        refunds = {"partial-1": 200, "repaid-1": CENTS}
        seq = self.restore_point()
        for order in "plain", "partial", "repaid":
            self.subscribe(order)
            self.await_invoice(order)
        for payment, order in payments.items():
            if payment == "repaid-2":
                self.root("order", "amend", "repaid.invoice.2", "--state", "OPEN", "--reason", "chargeback")
            self.receive(payment, order)
            self.call("order.transition", id=payment, event="apply")
            if payment in refunds:
                self.refund(payment, refunds[payment])
        before = self.orders("invoice"), self.orders("remittance")
        self.rewind(seq)

        self.assertEqual(self.reconcile(), 0)
        for payment, order in (payments | {"twice": "plain"}).items():
            self.receive(payment, order)
        for payment, cents in refunds.items():
            self.refund(payment, cents)
        for _ in range(2):
            self.shell(APPLY)
            self.shell(ESCALATE)
            self.assertEqual(self.shell(DISMISS).returncode, 0)
        remittances = self.orders("remittance")
        self.assertEqual(remittances.pop("twice")[0], "DEAD")
        self.assertEqual((self.orders("invoice"), remittances), before)


class WithoutTestNode(Subscriptions):
    def test_each_period_has_one_invoice(self):
        histories = {"new": [], "paused": ["pause"], "resumed": ["pause", "resume"], "cancelled": ["cancel"]}
        seq = self.restore_point()
        for order, events in histories.items():
            self.subscribe(order)
            self.await_invoice(order)
            for event in events:
                self.call("order.transition", id=order, event=event)
        subscriptions, invoices = self.orders("subscription"), self.orders("invoice")
        starts = {order: self.starts(order) for order in histories}
        self.rewind(seq)

        for order in histories:
            state, values = subscriptions[order]
            end = EPOCH + values["renews_at"] * MICROSECOND
            self.subscribe(order)
            invoice = {"id": f"{values['invoice']}-restored"} | invoices[values["invoice"]][1]
            self.root("order", "import", "-", "--machine", "invoice", "--state", "OPEN",
                      input=json.dumps(invoice))
            self.root("order", "amend", order, "--state", state, "-a", f"renews_at@={end:%FT%T.%fZ}",
                      "--reason", "restored")
        self.open("--accept-loss")
        self.assertEqual(self.shell(LIST_STOPPED).stdout, "")
        self.root("timeouts", "resume")
        self.call("order.transition", id="paused", event="resume")
        self.subscribe("later")  # Its renewal follows any that are overdue.
        self.await_invoice("later")
        self.assertEqual({order: self.starts(order) for order in histories}, starts)
        for order in "new", "paused", "resumed":
            self.root("order", "transition", order, "renew")
            self.assertEqual(self.starts(order), [*starts[order], subscriptions[order][1]["renews_at"]])
