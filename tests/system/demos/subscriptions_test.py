"""
Goal: docs/recipes/subscriptions.md bills each period once, on the right date, and bills no pause.
Method: run the definitions of the page with a simulated clock. Compare their invoices with Python's calendar,
and with those of a definition that computes the months without add_months.
"""

import calendar
import collections
import datetime
import json
import pathlib

import harness
from harness import ROOT, eventually
from harness.simulated_clock import Clock
from system.manual import page

FILES = {step.name: step.text for step in page.steps_of((ROOT / "docs/recipes/subscriptions.md").read_text())
         if isinstance(step, page.File)}
ARITHMETIC = pathlib.Path(__file__).with_name("subscription-arithmetic.yaml").read_text()
EPOCH = datetime.datetime(1970, 1, 1)
MICROSECOND, DAY = datetime.timedelta(microseconds=1), datetime.timedelta(days=1)
START = datetime.datetime(2028, 1, 31, 18, 30)
CENTS = 900


def timestamp(time):
    return (time - EPOCH) // MICROSECOND


def months_later(start, months):
    year, month = divmod(12 * start.year + start.month - 1 + months, 12)
    return start.replace(year, month + 1, min(start.day, calendar.monthrange(year, month + 1)[1]))


def periods(start, count):
    return [months_later(start, months) for months in range(count)]


class Subscriptions(harness.Test):
    make_cluster, nodes = harness.TemporaryNode, 1
    machines = (FILES["invoice.yaml"], FILES["subscription.yaml"])

    def setUp(self):
        self.call = self.enterContext(self.cluster.client(self.rng)).call

    def advance(self, time):
        self.call("clock.advance", to=timestamp(time), timeout_ms=60_000)

    def subscribe(self, order, machine="subscription"):
        self.call("order.create", id=order, machine=machine, attributes={"cents": CENTS})

    def send(self, order, event):
        self.call("order.transition", id=order, event=event)

    def billed(self):
        """Returns the start of each invoice's period, by subscription."""
        starts = collections.defaultdict(list)
        for line in self.ctl("order", "list", "invoice", "--all", "-o", "jsonl").stdout.splitlines():
            invoice = json.loads(line)["attributes"]
            self.assertEqual(invoice["cents"], CENTS)
            starts[invoice["subscription"]].append(EPOCH + invoice["starts_at"] * MICROSECOND)
        return {order: sorted(times) for order, times in starts.items()}


class LeapYear(Subscriptions):
    machines = (*Subscriptions.machines, ARITHMETIC)

    def test_each_start_day_and_14_months(self):
        starts = [datetime.datetime(2028, 1, 1, 23, 59, 59) + day * DAY for day in range(366)]
        steps = [(start, "create", day) for day, start in enumerate(starts)]
        steps += [(months_later(start, 14), "cancel", day) for day, start in enumerate(starts)]
        for time, event, day in sorted(steps):
            self.advance(time)
            for machine in "subscription", "arithmetic":
                if event == "create":
                    self.subscribe(f"{machine}-{day}", machine)
                else:
                    self.send(f"{machine}-{day}", event)
        billed = self.billed()
        for day, start in enumerate(starts):
            self.assertEqual(billed[f"subscription-{day}"], billed[f"arithmetic-{day}"])
            self.assertEqual(billed[f"subscription-{day}"], periods(start, 15))


class Pauses(Subscriptions):
    def test_no_pause_is_billed(self):
        self.advance(START)
        for order in "short", "long", "cancelled":
            self.subscribe(order)
        self.advance(START + 10 * DAY)
        for order in "short", "long", "cancelled":
            self.send(order, "pause")
        self.advance(START + 20 * DAY)
        self.send("short", "resume")
        self.advance(back := START + 100 * DAY)
        self.send("long", "resume")
        self.send("cancelled", "cancel")
        self.advance(months_later(START, 5))
        self.assertEqual(self.billed(), {"short": periods(START, 6), "long": [START, *periods(back, 2)],
                                         "cancelled": [START]})


class Check(Subscriptions):
    def test_no_warning(self):
        for name, text in FILES.items():
            (self.cluster.directory / name).write_text(text)
        for command in "check", "test":
            self.assertEqual(self.ctl("machine", command, *self.cluster.directory.glob("*.yaml")).stderr, "")


class Imports(Subscriptions):
    def test_overdue_renewals_wait_for_the_operator(self):
        self.advance(months_later(START, 3) + DAY)
        rows = [{"id": order, "cents": CENTS, "started_at": timestamp(START), "periods": count,
                 "renews_at": timestamp(months_later(START, count))}
                for order, count in (("current", 4), ("owed", 2), ("skipped", 2), ("ignored", 2))]
        result = self.ctl("order", "import", "-", "--machine", "subscription", "--state", "ACTIVE",
                          input="".join(json.dumps(row) + "\n" for row in rows))
        self.assertIn("3 timeouts expired before the import", result.stderr)
        self.send("owed", "renew")
        self.ctl("order", "amend", "skipped", "--reason", "import", "-a", "periods:=4",
                 "-a", f"renews_at:={timestamp(months_later(START, 4))}")
        self.advance(months_later(START, 5))
        dates = periods(START, 6)
        self.assertEqual(self.billed(), {"current": dates[4:], "owed": dates[2:], "skipped": dates[4:]})


class WrongImports(Subscriptions):
    def test_the_renewal_date_wins_over_the_count(self):
        self.advance(months_later(START, 3) + DAY)
        begun, due = datetime.datetime(2028, 3, 15), datetime.datetime(2028, 5, 15)
        rows = [{"id": order, "cents": CENTS, "started_at": timestamp(start), "periods": count,
                 "renews_at": timestamp(START if order == "amended" else due)}
                for order, start, count in (("low", begun, 1), ("high", begun, 3),
                                            ("hour", begun + DAY / 2, 2), ("amended", START, 0))]
        self.ctl("order", "import", "-", "--machine", "subscription", "--state", "ACTIVE",
                 input="".join(json.dumps(row) + "\n" for row in rows))
        self.ctl("order", "amend", "amended", "--reason", "import", "-a", f"renews_at:={timestamp(due)}")
        self.advance(months_later(due, 3))
        self.assertEqual(self.billed(), {row["id"]: periods(due, 4) for row in rows})


class Outage(Subscriptions):
    make_cluster = harness.Cluster
    flags = ("--timeout-grace-ms", "0")

    @classmethod
    def setUpClass(cls):
        cls.clock = Clock(timestamp(START))
        cls.addClassCleanup(cls.clock.path.unlink)
        cls.environment = cls.clock.environment
        super().setUpClass()

    def has_billed(self, count):
        """Lets a second pass unless the subscription has at least `count` periods."""
        if self.call("order.get", id="s")["attributes"]["periods"] >= count:
            return True
        self.clock.move(self.clock.now + 10**6)
        return False

    def test_each_period_is_billed_once_after_four_months(self):
        self.subscribe("s")
        eventually(lambda: self.has_billed(1))
        start, = self.billed()["s"]
        self.ctl("timeouts", "pause")  # Lets the commands below arrive before the overdue renewals.
        self.cluster.kill(1)
        self.clock.move(timestamp(months_later(start, 4) + DAY))
        self.cluster.restart(1)
        for event in "pause", "cancel":
            self.assertEqual(self.refused(202, self.send, "s", event)["when"], "now < renews_at")
        self.ctl("timeouts", "resume")
        eventually(lambda: self.has_billed(5))
        self.send("s", "cancel")
        self.assertEqual(self.billed(), {"s": periods(start, 5)})
