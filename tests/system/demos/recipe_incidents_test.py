"""
Goal: after wrong events and the incident runbook, no customer of a recipe or of the example shop has both
goods and a refund, or neither.
Method: run the definitions and programs of each page. Order 1 gets the wrong event while the workers run,
and they act on it. Order 2 gets it after they have stopped, and order 3 gets the same event rightfully.
The programs print their calls to providers, which are the books.
"""

import re

import quorder

import harness
from harness import ROOT, eventually
from system.demos.runbook import Operator, check_never
from system.manual import page, reader

ORDERS = (1, 2, 3)


class Incident(harness.Test):
    make_cluster, nodes = harness.TemporaryNode, 1

    def setUp(self):
        self.folder, self.variables = reader.prepare(self.cluster)
        self.operator, self.workers = Operator(self.folder, self.variables), []
        self.q = self.enterContext(quorder.Client(self.cluster.address(1), timeout=harness.HANG))
        self.addCleanup(self.stop_workers)

    def install(self, recipe):
        """Uploads the definitions of a page, and returns the content of its files."""
        files = page.files_of(ROOT / "docs/recipes" / recipe)
        for name, text in files.items():
            (self.folder / name).write_text(text)
        self.ctl("machine", "put", *self.folder.glob("*.yaml"))
        return files

    def start(self, program, *arguments):
        """Starts a worker. As the pages advise for production, it has no `wait`."""
        self.workers.append(harness.Process(["python3", "-c", program.replace(", wait=0", ""), *arguments],
                                            env=self.variables, log=self.folder / "calls"))

    def stop_workers(self):
        while self.workers:
            with self.workers.pop() as worker:
                worker.kill()

    def wait_for(self, machine, **states):
        eventually(lambda: {state: n for state, n in self.q.count(machine).states.items() if n} == states,
                   what=f"{machine} in {states}")

    def calls(self, pattern):
        return sorted(re.findall(pattern, (self.folder / "calls").read_text()))

    def send_wrongly(self, order, event):
        return self.q.send(order, event, actor="cleanup")

    def undo(self, first, second, options, *also_restored):
        self.operator.undo([first, second], "cleanup", options)
        self.assertEqual(self.operator.skipped, {first.id: "moved_on"})
        self.assertEqual(self.operator.restored, {second.id, *also_restored})


class SeveralSellers(Incident):
    def test_wrong_rejections(self):
        files = self.install("several-sellers.md")
        for item in "north.mug", "south.tea":
            self.q.put_resource("stock", item, 4)
        for basket in "b-1", "b-2":
            checkout = files["checkout.py"].replace("b-1", basket)
            harness.run(["python3", "-c", checkout], env=self.variables, check=True)
            self.q.send(basket, "pay", paid=2350)
        self.start(files["refunds.py"])
        first = self.send_wrongly("b-1.north", "reject")
        self.wait_for("part-refund", PAID=1)
        self.stop_workers()
        second = self.send_wrongly("b-2.north", "reject")
        self.q.send("b-2.south", "reject")  # Must not block the undo of the basket's other part.
        self.undo(first, second, "--end part-refund=VOID --restart CONFIRMED")
        self.start(files["refunds.py"])
        for part in "b-1.south", "b-2.north":
            self.q.send(part, "ship")
        self.wait_for("part-refund", PAID=2, VOID=1)
        self.assertEqual(self.calls(r"refund (\d+) .* key (.*)"),
                         [("1900", "b-1.north.refund"), ("450", "b-2.south.refund")])
        self.assertEqual([item.available for item in self.q.resources("stock")], [2, 3])
        for part in self.q.orders("part"):
            basket = self.q.get(part.attributes["basket"])
            check_never(self.folder / "part.yaml", {"b-1": basket, "b-1.north": part})


class Saga(Incident):
    def test_a_faulty_worker_declines_cards(self):
        program = self.install("saga.md")["workers.py"]

        def start_workers(*states):
            for state in states:
                self.start(program.replace("STEPS.items()", f"[({state!r}, STEPS[{state!r}])]"))

        start_workers("ROOM_DUE", "UNDO_DUE")
        for n in ORDERS:
            self.q.create(f"h-{n}", "holiday", cents=900)
        self.wait_for("holiday", CHARGE_DUE=3)
        self.q.take("holiday", "CHARGE_DUE", "start", limit=3)
        first = self.send_wrongly("h-1", "declined")
        self.wait_for("holiday", FAILED=1, CHARGING=2)
        self.stop_workers()
        second = self.send_wrongly("h-2", "declined")
        self.q.send("h-3", "declined")
        self.undo(first, second, "--restart CHARGING")
        self.cluster.advance(120)  # The timeout of CHARGING, and the backoff.
        start_workers("CHARGE_DUE", "UNDO_DUE")
        self.wait_for("holiday", FAILED=2, CONFIRMED=1)
        self.assertEqual(self.calls(r"key (h-\d.(?:charge|cancel))"),
                         ["h-1.cancel", "h-2.charge", "h-3.cancel"])


class Purchases(Incident):
    def setUp(self):
        super().setUp()
        self.ctl("machine", "put", *ROOT.glob("cluster/definitions/shop/*.yaml"))
        self.q.put_resource("stock", "mug", 9)

    def pay(self, n):
        return {"payment_id": f"p-{n}"}

    def buy_and_cancel(self, n, actor):
        self.q.create(f"o-{n}", "purchase", customer_id="c-7", goods={"mug": 1}, total_cents=1999)
        # A purchase that waits in DEAD can be cancelled without a race against the packing worker.
        self.q.amend(f"o-{n}", "paid", state="DEAD", attributes=self.pay(n))
        return self.q.send(f"o-{n}", "cancel", actor=actor)


class ExampleShop(Purchases):
    def pay(self, n):
        self.q.create(f"p-{n}", "remittance", cents=1999, currency="EUR")
        self.q.amend(f"p-{n}", "paid", state="APPLIED", attributes={"sale": f"o-{n}"})
        return {"payment_id": f"p-{n}", "paid_cents": 1999}

    def test_wrong_cancellations(self):
        program = (ROOT / "cluster/examples/shop.py").read_text()
        self.variables["PAYMENT_SECRET"] = "secret"
        self.start(program, "0")
        first = self.buy_and_cancel(1, "cleanup")
        self.wait_for("refund", PAID=1)
        self.stop_workers()
        second = self.buy_and_cancel(2, "cleanup")
        self.buy_and_cancel(3, "c-7")
        self.undo(first, second, "--end refund=VOID --restart APPLIED", "p-2")
        self.q.send("o-2", "redrive")
        self.start(program, "0")
        self.wait_for("refund", PAID=2, VOID=1)
        self.wait_for("purchase", CANCELLED=2, SHIPPED=1)
        self.assertEqual(self.calls(r"key (.-\d.(?:refund|label))"),
                         ["o-2.label", "p-1.refund", "p-3.refund"])
        self.wait_for("remittance", REFUNDING=2, APPLIED=1)


class RefundingConsumer(Purchases):
    """An application that refunds from a consumer, so that the undo cannot see the refunds."""

    filters = {"machines": ["purchase"], "states": ["CANCELLED"]}
    remaining_events = 7  # Including the runbook's amendment.

    def cancel_rightly(self, order):
        self.q.amend(order, "by phone", state="CANCELLED", actor="c-7")

    def test_the_worker_drops_only_undone_events(self):
        (self.folder / "refund").write_text("#!/bin/sh\njq -r '.id[:3] + \" by \" + .actor' >>calls\n")
        (self.folder / "refund").chmod(0o755)
        self.q.put_consumer("refunds", **self.filters, retry_ms=[1000])
        wrong = [self.buy_and_cancel(1, "cleanup")]
        self.ctl("consumer", "run", "refunds", "--exec", "./refund", "--limit", 1, cwd=self.folder)
        wrong.append(self.buy_and_cancel(2, "cleanup"))
        self.buy_and_cancel(3, "c-7")
        self.ctl("consumer", "run", "refunds", "--exec", "false", "--limit", 2, status=1)  # Parks both.
        wrong += [self.buy_and_cancel(n, "cleanup") for n in (4, 5)]
        self.buy_and_cancel(6, "c-7")
        self.operator.undo(wrong, "cleanup", "--end refund=VOID", status=0, refunded=self.calls(r"o-\d"))
        self.assertEqual(self.operator.consumers, ["refunds"])
        self.assertEqual(self.operator.skipped, {"o-1": "moved_on"})

        self.cancel_rightly("o-5")
        self.operator.run("cat >unless-undone")
        self.operator.start_consumers()
        self.cluster.advance(1)
        self.operator.run("consumer run", {"NAME": f"refunds --limit {self.remaining_events}"})
        self.assertEqual([(one.lag, one.parked, one.dead) for one in self.q.consumers()], [(0, 0, 0)])
        self.assertEqual(self.calls(".+"), ["o-1 by cleanup", "o-3 by c-7", "o-5 by c-7", "o-6 by c-7"])
        self.assertCountEqual([one.id for one in self.q.orders("purchase", state="DEAD")], ["o-2", "o-4"])


class ConsumerOfEffects(RefundingConsumer):
    filters = {"machines": ["refund"], "enters": ["DUE"]}
    remaining_events = 6

    def cancel_rightly(self, order):
        self.q.send(order, "cancel", actor="c-7")
