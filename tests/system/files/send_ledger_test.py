"""
Goal: overlapping files, a webhook and killed commands together book each payment of a ledger once.
Method: a random ledger with many equal amounts is cut into shuffled files. A webhook reports some payments
before, during or after their file.
"""

import collections
import json
import subprocess

import quorder

import harness

ORDERS, PAYMENTS, FILES = 40, 3000, 6
INVOICE = """
machine: invoice
version: 1
initial: OPEN
attributes: {total: {type: integer}, paid: {type: integer}, paid_cents: {type: integer},
             payment_id: {type: string}}
states: {OPEN: {}, PAID: {final: true}}
events:
  pay:
    - {from: OPEN, to: PAID, when: paid + paid_cents >= total, requires: [paid_cents, payment_id],
       set: {paid: paid + paid_cents}}
    - {from: OPEN, requires: [paid_cents, payment_id], set: {paid: paid + paid_cents}}
"""
OPTIONS = "--event pay --request-id-column Tx --map Tx=payment_id --map Date=entered_at -o json".split()


class Ledger(harness.Test):
    machines = (INVOICE,)

    def setUp(self):
        self.q = self.enterContext(quorder.Client(self.cluster.addresses(), timeout=harness.HANG))

    def webhook(self, payment_id, order, cents):
        self.q.send(order, "pay", payment_id=payment_id, paid_cents=cents, request_id=payment_id)

    def report(self, payments):
        for payment in self.rng.sample(payments, 20):
            self.webhook(*payment)

    def interrupt(self, path, payments, new):
        """Kills the command once it has booked a random one of the new payments."""
        awaited, order, _ = self.rng.choice(new)
        endpoints = ",".join(self.cluster.addresses())
        command = harness.Process([harness.CTL, "-e", endpoints, "order", "send", path, *OPTIONS],
                                  stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        while command.poll() is None and all(one.request_id != awaited for one in self.q.history(order)):
            self.webhook(*self.rng.choice(payments))
        command.kill()
        self.assertIn(command.wait(), (0, -9))

    def test_every_sum_equals_the_ledger(self):
        rng, sums, booked = self.rng, collections.Counter(), 0
        ledger = [(f"{n:06}", f"i-{rng.randrange(ORDERS)}", rng.choice([500, 500, 700]))
                  for n in range(PAYMENTS)]
        for _, order, cents in ledger:
            sums[order] += cents
        for order, total in sums.items():
            self.q.create(order, "invoice", total=total + rng.randrange(2))
        size, path = PAYMENTS // FILES, self.cluster.directory / "bank.csv"
        for first in rng.sample(range(0, PAYMENTS, size), FILES):
            payments = ledger[max(0, first - rng.randrange(size)):first + size + rng.randrange(size)]
            rng.shuffle(payments)
            path.write_text("Tx,id,paid_cents,Date\n" + "".join("%s,%s,%d,2025-03-01\n" % one
                                                                for one in payments))
            self.report(ledger)
            self.interrupt(path, payments, ledger[first:first + size])
            booked += json.loads(self.ctl("order", "send", path, *OPTIONS).stdout)["moved"]
            self.report(payments)
        print(f"reruns have booked {booked} payments")
        self.assertEqual({order: self.q.get(order).attributes["paid"] for order in sums}, sums)
        self.assertEqual(self.q.call("order.refusals", {})["refusals"], [])
