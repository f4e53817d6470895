"""A shop with access control that runs the shipped definitions, and the manual's handlers and commands."""

import functools
import json
import re
import types

import pytest

import quorder

import harness
from system.manual import page, reader
from system.operations.hosts import blocks_of
from system.payments.books import PRICE, Books
from system.storage.closed import Restoring, digest

DEFINITIONS = {path.stem: path.read_text() for path in harness.ROOT.glob("cluster/definitions/shop/*.yaml")}
RECIPE = harness.ROOT / "docs/recipes/payment-webhook.md"
RUNBOOK = (harness.ROOT / "docs/operate/runbooks/lost-writes.md").read_text()
(RECREATE, LOAD_PAYMENTS, LOAD_REFUNDS, LOAD_REPORTS, CANCEL_UNPAID, APPLY, ESCALATE, SHIP, CANCEL,
 SET_CAPACITY, AMEND_SHIPPED) = (block for _, block in blocks_of(RUNBOOK))
DECISIONS = (harness.ROOT / "docs/operate/runbooks/payments.md").read_text()
(UNDO_OPTIONS,) = re.findall(r"`(--event apply .*?)`", DECISIONS)
ALLOW_APPLY, CLOSE = re.findall(r"`(quorderctl [^`]*'money kept')`", DECISIONS)
((_, SECOND_REPORT),) = blocks_of(DECISIONS)
CART = {"customer_id": "c-7", "goods": {"mug": 1}, "total_cents": PRICE[0]}
MUGS = 10_000


def providers_of(row):
    """Returns the cells of a row in the recipe's table, by provider."""
    cells = re.search(rf"(?m)^\| {re.escape(row)}.*", RECIPE.read_text())[0].split("|")[2:-1]
    return dict(zip(("Stripe", "Adyen", "PayPal"), cells, strict=True))


def is_routed(status, handler):
    return f"`{status}`" in providers_of(f"`{handler}`")["Stripe"]


def handlers_of(source):
    module = types.ModuleType("payments")
    exec(source, vars(module))
    return module


@pytest.mark.needs("jq")
class Shop(Restoring):
    machines = tuple(DEFINITIONS.values())
    load_statuses = (0,)
    handlers = handlers_of(page.files_of(RECIPE)["payments.py"])

    def setUp(self):
        super().setUp()
        self.folder, self.variables = reader.prepare(self.cluster)
        (self.folder / "secret").symlink_to(self.cluster.directory / "secret")
        for name, more in ("shop", []), ("operator", ["amend", "operate"]):
            self.call("access.put", name=name, may=["read", "write", *more], tokens=[digest(name)])
        self.call("access.set", enabled=True)
        self.call("resource.put", kind="stock", name="mug", capacity=MUGS)
        self.q = self.enterContext(quorder.Client(self.cluster.address(1), token="shop",
                                                  timeout=harness.HANG))
        # Without backoff, a job that cannot be done reaches DEAD at once, instead of after hours.
        self.q.work = functools.partial(self.q.work, retry=[])
        self.books = Books()

    def shell(self, command, token=None, statuses=(0,)):
        """Runs a command with the token, or else with the cluster's secret."""
        variables = self.variables
        if token:
            command = command.replace("--secret-file secret", "")
            variables = dict(variables, QUORDER_TOKEN=token)
        done = harness.run(["bash", "-ec", command], cwd=self.folder, env=variables, capture_output=True,
                           text=True, timeout=harness.HANG)
        self.assertIn(done.returncode, statuses, f"{command}\n{done.stdout}{done.stderr}")
        return done.stdout

    def orders(self, machine, **filters):
        return {order.id: order for order in self.q.orders(machine, **filters)}

    def listed(self, machine):
        """Works in a closed cluster, like get() and send()."""
        lines = self.root("order", "list", machine, "--all", "-o", "jsonl").stdout.splitlines()
        return {order["id"]: order for order in map(json.loads, lines)}

    def get(self, order):
        found = self.call("order.get", id=order)
        return found["state"], found["attributes"]

    def send(self, order, event, **values):
        self.call("order.transition", id=order, event=event, attributes=values)

    def amend(self, order, state, **values):
        self.call("order.amend", id=order, state=state, attributes=values, reason="restored")

    def buy(self, sale):
        self.q.create(sale, "purchase", CART, request_id="checkout")

    def sell(self, sale):
        self.buy(sale)
        return self.books.charge(sale)

    def deliver(self, payment):
        self.handlers.on_payment(self.q, payment.id, payment.sale, payment.cents, payment.currency)

    def deliver_refund(self, refund):
        """A late webhook has the status from before a failure."""
        if is_routed("pending" if refund[1] in self.books.pending else "succeeded", "on_refund"):
            self.handlers.on_refund(self.q, *refund)

    def deliver_report(self, report):
        """The reported amount of a dispute differs, as after a change of the exchange rate."""
        if report.kind == "refund" and not is_routed(self.books.status(report.subject), "on_reversal"):
            return
        cents = report.cents + (14 if report.subject.startswith("d-") else 0)
        self.handlers.on_reversal(self.q, report.payment, report.id, cents, "EUR",
                                  f"{report.kind} {report.subject}")

    def reports(self, payment):
        return self.orders("remittance", state="CONFLICT_DEAD", match={"conflicts_with": payment.id})

    def record_reports(self, payment):
        """Follows the runbook's table for each report that the provider lists for the payment."""
        for report in self.books.reports:
            if report.payment == payment.id and report.kind not in ("dispute", "won"):
                values = {"refund_id": report.subject, "refund_cents": report.cents}
                self.q.send(payment.id, "record_refund", values)
                reversed_ids = self.q.get(payment.id).attributes.get("reversed_ids", [])
                if report.kind == "refund" and report.subject not in reversed_ids:
                    self.q.send(payment.id, "reverse_refund", values)

    def settle_reports(self, payment):
        self.load([payment])
        self.record_reports(payment)
        for report in self.reports(payment):
            self.q.send(report, "void")
        for job in self.orders("refund", state="DEAD", match={"payment_id": payment.id}):
            self.q.send(job, "redrive")

    def resume(self, sale):
        self.call("order.amend", id=sale, state="PAID", reason="the payment stands")

    def load(self, payments, token="shop"):
        self.books.write_files(self.folder, payments)
        self.shell(LOAD_PAYMENTS, token, self.load_statuses)
        if any(self.books.payments[payment] in payments and refund not in self.books.failed
               for payment, refund, _ in self.books.refunds):
            self.shell(LOAD_REFUNDS, token)

    def work(self, call_provider=None):
        self.handlers.apply_payments(self.q)
        self.handlers.pay_refunds(self.q, call_provider or self.books.refund)

    def expect(self, payment, *expected):
        """Repeats the webhook and the files, and runs the workers. Then compares the states of the payment
        and its sale, and the refunded amount."""
        self.deliver(payment)
        self.load([payment])
        self.work()
        self.assertEqual((self.q.get(payment.id).state, self.q.get(payment.sale).state, payment.refunded),
                         expected)

    def undo(self, order, options=UNDO_OPTIONS, statuses=(0,), token="operator"):
        self.shell(f"quorderctl --secret-file secret order undo --since '1h ago' --id {order} {options} "
                   "--reason wrong", token, statuses)

    def import_rows(self, machine, rows, token="operator", options=""):
        (self.folder / "rows.jsonl").write_text("".join(json.dumps(row) + "\n" for row in rows))
        self.shell(f"quorderctl --secret-file secret order import rows.jsonl --machine {machine} {options}",
                   token)

    def move_in(self, count):
        """Imports paid sales. The first payment is partly refunded, and the import misses the last one."""
        payments = [self.books.charge(f"old-{n}") for n in range(count)]
        self.import_rows("purchase", [dict(CART, id=one.sale, state="PAID", payment_id=one.id,
                                           paid_cents=one.cents) for one in payments])
        rows = [{"id": one.id, "state": "APPLIED", "sale": one.sale, "cents": one.cents,
                 "currency": one.currency} for one in payments[:-1]]
        _, refund, cents = self.books.refund(payments[0].id, 500)
        rows[0].update(refunded_cents=cents, refund_ids=[refund])
        self.import_rows("remittance", rows)
        return payments
