"""
Goal: the functions with a calendar agree with Python's zoneinfo, in every zone and around each change of its
clocks. Method: a node computes them for seeded times near each change, and for random ones. The node reads
half of the zones from slim files, in which the final rule replaces the recent transitions.
"""

import calendar
import datetime
import io
import itertools
import pathlib
import re
import shutil
import zoneinfo

import harness

SYSTEM = pathlib.Path("/usr/share/zoneinfo")
EPOCH = datetime.datetime(1970, 1, 1, tzinfo=datetime.UTC)
MICROSECOND, MINUTE, DAY = (datetime.timedelta(**{unit: 1}) for unit in ("microseconds", "minutes", "days"))
CYCLE = 146097 * DAY  # The calendar repeats, so this moves a change to where the final rule applies.
WEEKS = [datetime.datetime(2000, 1, 1) + 7 * week * DAY for week in range(40 * 52)]
GROUP = 100  # Zones in one definition.
MACHINE = """
machine: {name}
version: 1
initial: DONE
calendars: {calendars}
attributes:
  zone:    {{type: enum, values: {values}, required: true}}
  n:       {{type: integer}}
  minutes: {{type: integer}}
  t:       {{type: timestamp}}
  days:    {{type: timestamp}}
  months:  {{type: timestamp}}
  clock:   {{type: timestamp}}
  next:    {{type: timestamp}}
  same:    {{type: timestamp}}
  back:    {{type: timestamp}}
states: {{DONE: {{final: true}}}}
events:
  create:
    set:
      days: add_days(t, n, zone)
      months: add_months(t, n, zone)
      clock: at_time(t, minutes * 1m, zone)
      next: add_open_days(t, 1, zone)
      same: add_open_days(t, 0, zone)
      back: add_open_days(t, -3, zone)
"""


def add_months(local, months):
    year, month = divmod(12 * local.year + local.month - 1 + months, 12)
    return local.replace(year, month + 1, min(local.day, calendar.monthrange(year, month + 1)[1]))


def add_open_days(local, count, holidays):
    days = (local + step * DAY for step in itertools.count(min(max(count, -1), 1), -1 if count < 0 else 1))
    open_days = (day for day in days if day.weekday() < 5 and day.date() not in holidays)
    return next(itertools.islice(open_days, max(abs(count) - 1, 0), None))


def timestamp(time):
    return (time - EPOCH) // MICROSECOND


class EveryZone(harness.Test):
    nodes = 1

    @classmethod
    def setUpClass(cls):
        cls.zones = harness.directory("zoneinfo")
        cls.addClassCleanup(shutil.rmtree, cls.zones)
        harness.output(["/usr/sbin/zic", "-b", "slim", "-d", cls.zones, SYSTEM / "tzdata.zi"])
        cls.environment = f"TZDIR={cls.zones}"
        super().setUpClass()

    def read_zone(self, name):
        """Chooses the node's file, and returns the system's zone. Debian 12's zic writes a few slim files
        that contradict their own final rule."""
        slim, fat = (zoneinfo.ZoneInfo.from_file(io.BytesIO((directory / name).read_bytes()))
                     for directory in (self.zones, SYSTEM))
        if self.rng.random() < 0.5 or any(slim.utcoffset(one) != fat.utcoffset(one) for one in WEEKS):
            (self.zones / name).unlink()  # Its aliases are hard links.
            shutil.copy(SYSTEM / name, self.zones / name)
        return fat

    def probes(self, zone, changes):
        """Yields a start, a number and a time of day. Either the start or a result is near a change."""
        rng = self.rng
        for change in changes * harness.scale(1, 1, 10):
            distance = rng.randrange(-8, 9) * 15 * MINUTE - rng.randrange(2) * MICROSECOND
            wall = (change - MICROSECOND).astimezone(zone) + MICROSECOND + distance
            n = rng.choice((-7, -1, 1, 2))
            start = rng.choice((change + distance, wall - n * DAY, add_months(wall, -n)))
            yield start.astimezone(datetime.UTC), n, 60 * wall.hour + wall.minute
        for _ in range(5):
            yield EPOCH + rng.uniform(-50_000, 100_000) * DAY, rng.randrange(-400, 400), rng.randrange(1440)

    def cases(self, zones, stored, holidays):
        for line in stored.splitlines():
            name, _, _, _, *transitions = line.split()
            value = f"z{list(zones).index(name)}"
            changes = [EPOCH + int(one.partition("=")[0]) * 10**6 * MICROSECOND for one in transitions]
            changes += [change + CYCLE for change in changes[-4:]]
            for start, n, minutes in self.probes(zones[name], changes):
                local = start.astimezone(zones[name]).replace(fold=0)
                midnight = local.replace(hour=0, minute=0, second=0, microsecond=0)
                results = {"days": local + n * DAY, "months": add_months(local, n),
                           "clock": midnight + minutes * MINUTE,
                           **{key: add_open_days(local, count, holidays)
                              for key, count in (("next", 1), ("same", 0), ("back", -3))}}
                yield ({"zone": value, "t": timestamp(start), "n": n, "minutes": minutes},
                       {key: timestamp(time) for key, time in results.items()}, name)

    def compare_group(self, call, machine, names):
        zones = {name: self.read_zone(name) for name in names}
        holidays = {EPOCH.date() + self.rng.randrange(25_000) * DAY for _ in range(150)}
        closed = ", ".join(["sat", "sun", *map(str, holidays)])
        calendars = "".join(f"\n  z{i}: {{zone: {name}, closed: [{closed}]}}" for i, name in enumerate(names))
        values = f"[{', '.join(f'z{i}' for i in range(len(names)))}]"
        call("machine.put", source=MACHINE.format(name=machine, calendars=calendars, values=values))
        cases = enumerate(self.cases(zones, call("machine.get", machine=machine)["zones"], holidays))
        count = 0
        for batch in itertools.batched(cases, 100, strict=False):
            call("order.batch", atomic=True, operations=[
                {"op": "create", "id": f"{machine}-{i}", "machine": machine, "attributes": given}
                for i, (given, _, _) in batch])
            orders = call("order.get_many", ids=[f"{machine}-{i}" for i, _ in batch])["orders"]
            for order, (_, (given, expected, name)) in zip(orders, batch, strict=True):
                self.assertEqual(order["attributes"], given | expected, name)
            count += len(batch)
        return count

    def test_around_each_change(self):
        names = ["UTC", *re.findall(r"(?m)^Z (\S+/\S+)", (SYSTEM / "tzdata.zi").read_text())]
        with self.cluster.client(self.rng) as client:
            counts = [self.compare_group(client.call, f"m{i}", group)
                      for i, group in enumerate(itertools.batched(names, GROUP, strict=False))]
        self.assertGreater(sum(counts), 15_000)
