"""
Goal: docs/recipes/subscriptions.md bills each period once, on the right date, and bills no pause.
Method: run the definitions of the page with a simulated clock. Compare their invoices with Python's calendar.
All times here are local times of the recipe's zone.
"""

import calendar
import collections
import datetime
import json
import pathlib
import zoneinfo

import harness
from harness import ROOT, eventually
from harness.simulated_clock import Clock
from system.manual import page

FILES = page.files_of(ROOT / "docs/recipes/subscriptions.md")
HERE = pathlib.Path(__file__).parent
ZONE = zoneinfo.ZoneInfo("Europe/Berlin")
EPOCH = datetime.datetime(1970, 1, 1, tzinfo=datetime.UTC)
MICROSECOND, DAY = datetime.timedelta(microseconds=1), datetime.timedelta(days=1)
START = datetime.datetime(2028, 1, 31, 18, 30)
CENTS = 900


def timestamp(time):
    return (time.replace(tzinfo=ZONE, fold=0) - EPOCH) // MICROSECOND


def local(microseconds):
    return (EPOCH + microseconds * MICROSECOND).astimezone(ZONE).replace(tzinfo=None)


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

    def subscribe(self, order):
        self.call("order.create", id=order, machine="subscription", attributes={"cents": CENTS})

    def send(self, order, event):
        self.call("order.transition", id=order, event=event)

    def amend(self, order, state=None, **attributes):
        self.call("order.amend", id=order, reason="test", attributes=attributes,
                  **({"state": state} if state else {}))

    def state(self, order):
        return self.call("order.get", id=order)["state"]

    def billed(self):
        """Returns the start of each invoice's period, by subscription."""
        starts = collections.defaultdict(list)
        for line in self.ctl("order", "list", "invoice", "--all", "-o", "jsonl").stdout.splitlines():
            invoice = json.loads(line)["attributes"]
            self.assertEqual(invoice["cents"], CENTS)
            starts[invoice["subscription"]].append(local(invoice["starts_at"]))
        return {order: sorted(times) for order, times in starts.items()}


class LeapYear(Subscriptions):
    def test_each_start_day_and_14_months(self):
        starts = [datetime.datetime(2028, 1, 1, 23, 59, 59) + day * DAY for day in range(366)]
        steps = [(start, "create", day) for day, start in enumerate(starts)]
        steps += [(months_later(start, 14), "cancel", day) for day, start in enumerate(starts)]
        for time, event, day in sorted(steps):
            self.advance(time)
            if event == "create":
                self.subscribe(f"s-{day}")
            else:
                self.send(f"s-{day}", event)
        self.assertEqual(self.billed(), {f"s-{day}": periods(start, 15) for day, start in enumerate(starts)})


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
        self.assertEqual(self.billed(), {"short": periods(START, 6), "cancelled": [START],
                                         "long": [START, back, months_later(back, 1)]})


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
                          "--accept=expired", input="".join(json.dumps(row) + "\n" for row in rows))
        self.assertIn("3 timeouts expired before the import", result.stderr)
        self.send("owed", "renew")
        self.amend("skipped", renews_at=timestamp(months_later(START, 4)))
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
                                            ("day", begun + DAY, 2), ("amended", START, 0))]
        self.ctl("order", "import", "-", "--machine", "subscription", "--state", "ACTIVE",
                 "--accept=expired", input="".join(json.dumps(row) + "\n" for row in rows))
        self.ctl("order", "amend", "amended", "--reason", "import", "-a", f"renews_at:={timestamp(due)}")
        self.advance(months_later(due, 3))
        self.assertEqual(self.billed(), {row["id"]: periods(due, 4) for row in rows})


class WrongDates(Subscriptions):
    def test_an_early_date_waits_for_a_person(self):
        self.advance(START)
        orders = "milliseconds", "billed", "paused", "cancelled"
        for order in orders:
            self.subscribe(order)
        self.advance(START + 2 * DAY)
        due = timestamp(months_later(START, 1))
        self.call("order.create", id="imported", machine="subscription", state="ACTIVE",
                  attributes={"cents": CENTS, "started_at": timestamp(START) // 1000, "renews_at": due})
        self.send("paused", "pause")
        for order in "milliseconds", "paused", "cancelled", "imported":
            self.amend(order, renews_at=due // 1000)
        self.amend("billed", renews_at=timestamp(START))
        self.send("paused", "resume")
        self.advance(START + 3 * DAY)
        self.assertEqual({self.state(order) for order in (*orders, "imported")}, {"DEAD"})
        self.send("cancelled", "cancel")
        self.amend("milliseconds", "ACTIVE", renews_at=due)
        self.advance(months_later(START, 2))
        self.assertEqual(self.billed(), dict.fromkeys(orders, [START]) | {"milliseconds": periods(START, 3)})
        self.refused(202, self.call, "order.create", id="early", machine="subscription",
                     attributes={"cents": CENTS, "started_at": due // 1000})


class PastStart(Subscriptions):
    def test_the_refusal_names_the_condition(self):
        done = self.ctl("order", "create", "s", "subscription", "-acents:=900", "-astarted_at@=2020-01-01",
                        status=4)
        self.assertIn("can be created only when started_at > now - 1d", done.stderr)
        self.assertNotIn("has no event", done.stderr)


class FreeMonth(Subscriptions):
    def test_the_billing_day_stays(self):
        self.advance(START)
        dates = periods(START, 6)
        amended = {"rounded": dates[3] - MICROSECOND, "midnight": dates[3].replace(hour=0, minute=0),
                   "moved": dates[3] + DAY - MICROSECOND}
        for order in amended:
            self.subscribe(order)
        self.advance(START + DAY)
        for order, time in amended.items():
            self.amend(order, renews_at=timestamp(time))
        self.advance(dates[5] + DAY)
        self.assertEqual(self.billed(), {"rounded": [START, amended["rounded"], *dates[4:]],
                                         "midnight": [START, amended["midnight"], *dates[4:]],
                                         "moved": [START, *periods(amended["moved"], 3)]})


class LocalDates(Subscriptions):
    def test_imports_keep_their_local_day_for_a_year(self):
        self.advance(START)
        starts = {"summer": datetime.datetime(2027, 7, 1), "winter": datetime.datetime(2028, 1, 1)}
        rows = "".join(f"{order},{CENTS},{start:%F},2028-03-01\n" for order, start in starts.items())
        self.ctl("order", "import", "-", "--machine", "subscription", "--state", "ACTIVE",
                 "--time-zone", ZONE.key, input="id,cents,started_at,renews_at\n" + rows)
        self.advance(datetime.datetime(2029, 2, 2))
        self.assertEqual(self.billed(), dict.fromkeys(starts, periods(datetime.datetime(2028, 3, 1), 12)))


class Upgrade(Subscriptions):
    machines = (FILES["invoice.yaml"], (HERE / "subscription@2.yaml").read_text())

    def test_version_2_keeps_its_dates(self):
        self.advance(START)
        for order in "active", "paused", "overdue":
            self.subscribe(order)
        self.advance(months_later(START, 1) + DAY)
        self.send("paused", "pause")
        path = self.cluster.directory / "subscription.yaml"
        path.write_text(FILES[path.name])
        self.ctl("machine", "put", path)
        self.ctl("machine", "migrate", "subscription", "--accept", "rules", "--limit", "2")
        self.send("paused", "resume")
        self.ctl("timeouts", "pause")
        self.advance(months_later(START, 2) + DAY)
        self.ctl("machine", "migrate", "subscription", "--accept", "rules")
        self.ctl("timeouts", "resume")
        self.advance(months_later(START, 4))
        dates = periods(START, 5)
        dates[2] += datetime.timedelta(hours=1)  # Version 2 has computed it, without summer time.
        self.assertEqual(self.billed(), dict.fromkeys(("active", "paused", "overdue"), dates))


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
