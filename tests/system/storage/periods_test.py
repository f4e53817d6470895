"""
Goal: cleanings and full backups follow the chosen periods, also after a restart or a change. With the
combination for large stores, an erasure is gone everywhere within 30 days, the whole window restores, and no
alert fires.
Method: the test shifts the clocks of the nodes and of `backup follow`. rclone copies to a directory, to which
the test applies the printed lifecycle rule. promtool evaluates the shipped alerts on the recorded metrics.
"""

import collections
import datetime
import itertools
import json
import os
import re
import shutil
import time

import pytest

import harness
from harness import CTL, eventually
from harness.backups import BackupTest
from harness.jumping_clock import DAY, YEAR, HostClock
from harness.units import command_line, read_assignments

HOUR = 3600
ROUND = 11  # Between two rounds of pruning.
UNCLEAN = "quorder_keep_unclean_seconds"
PERIOD, DUE = "quorder_backup_full_period_seconds", "quorder_backup_full_due"
NOTE = """
machine: note
version: 1
initial: OPEN
attributes: {name: {type: string, personal: true}}
states: {OPEN: {}, DONE: {final: true}}
events: {finish: {from: OPEN, to: DONE}}
"""


class Shifted(BackupTest):
    """The backup host's uptime passes too, so its clock guard sees no jump. Nodes would hold elections, so
    only their wall clock moves, without the guard."""

    machines = (harness.TOGGLE, NOTE)

    @classmethod
    def setUpClass(cls):
        cls.node_clock = HostClock()
        cls.addClassCleanup(cls.node_clock.close)
        cls.environment = f"{cls.node_clock.environment} QUORDER_CLOCK_GUARD=0"
        super().setUpClass()

    def setUp(self):
        super().setUp()
        self.clock = HostClock(self.node_clock.shifts[0])
        self.addCleanup(self.clock.close)
        self.program = ("env", *self.clock.environment.split(), CTL)

    def now(self):
        return time.time() + self.clock.shifts[0]

    def let_pass(self, seconds):
        self.node_clock.set_ahead(self.clock.shifts[0] + seconds)
        self.clock.let_pass(seconds)

    def go_to(self, offset, period):
        """Lets time pass until `offset` seconds after the next multiple of `period`."""
        self.let_pass(period - int(self.now()) % period + offset)
        self.write_on_time()

    def write_on_time(self):
        """Writes until the members have exchanged their new clocks. Returns the last time and seq."""
        def write():
            receipt = client.call("order.create", id=f"o-{time.time_ns()}", machine="toggle")
            return receipt["at"] / 1e6 > earliest and (receipt["at"] / 1e6, receipt["seq"])

        earliest = time.time() + self.node_clock.shifts[0] - 1
        with self.cluster.client() as client:
            return eventually(write, what="the time of the log")

    def create_note(self, name):
        order = f"n-{time.time_ns()}"
        with self.cluster.client() as client:
            client.call("order.create", id=order, machine="note", attributes={"name": name})
            client.call("order.transition", id=order, event="finish")
        return order

    def erase(self, order=None):
        with self.cluster.client() as client:
            client.call("order.forget", id=order or self.create_note("Ada"), reason="request")
        self.cluster.caught_up()

    def unclean(self):
        return [n for n in self.cluster.all() if self.cluster.metric(n, UNCLEAN) > 0]

    def await_rounds(self):
        """Waits until the decision of a whole round is reported. Each begins by removing abandoned files."""
        for _ in range(3):
            abandoned, part = self.backups / ".quorder-1.part", self.place / "part"
            part.touch()
            os.utime(part, (0, 0))
            part.rename(abandoned)
            eventually(lambda abandoned=abandoned: self.clock.let_pass(ROUND) or not abandoned.exists(),
                       what="a round of pruning")
        self.node_clock.set_ahead(self.clock.shifts[0])

    def await_backup(self):
        before = self.counted("log")
        eventually(lambda: self.counted("log") > before + 1, what="a restorable backup")

    def full_backups(self):
        return set(self.backups.glob("*.tar"))


class Starting(BackupTest):
    def start(self, *words):
        self.log.unlink(missing_ok=True)
        with self.follow(*words):
            self.await_backup()
        return self.log.read_text()


class Options(Starting):
    def rejection(self, *words):
        return self.ctl("backup", "follow", self.backups, *words, status=2).stderr

    def test_the_range(self):
        for value in "23h", "169h", "2w", "3", "0d", "weekly", "":
            self.assertIn("from 1d to 7d", self.rejection("--full-every", value))

    def test_the_period_must_fit_the_given_or_recorded_window(self):
        self.start("--keep", "2d", "--full-every", "48h")
        self.assertIn("exceeds --keep 3d;", self.rejection("--keep", "3d", "--full-every", "1w"))
        self.assertIn("exceeds --keep 2d, as recorded", self.rejection("--full-every", "49h"))
        self.assertEqual((self.backups / "keep.txt").read_text(), "2d\n")
        self.assertIn("using --full-every 48h, as recorded", self.rejection("--keep", "1d"))

    def test_a_damaged_record_gives_the_default_period(self):
        self.start("--full-every", "3d")
        record = self.backups / "full-every.txt"
        for damaged in "3", "8d\n":
            record.write_text(damaged)
            self.assertIn(record.name, self.start())
            self.assertEqual(record.read_text(), "1d\n")

    def test_the_printed_lifecycle(self):
        for keep, period, days in ("14d", "3d", 18), ("14d", "7d", 22), ("14d", "36h", 17), ("1", "7d", 15):
            messages = self.start("--keep", keep, "--full-every", period, "--copy=true")
            self.assertIn(f"for {days} days", messages)
        self.assertIn("for 16 days", self.start("--keep", "14d", "--full-every", "1d", "--copy=true"))
        self.assertNotIn("bucket", self.start())


class Unit(Starting):
    def test_the_period(self):
        unit = read_assignments((harness.ROOT / "cluster/quorder-backup-follow.service").read_text())
        defaults = dict(word.split("=") for word in unit["Environment"].split()) | {"QUORDER_CLUSTER": "c"}
        for variables, days in ({"BACKUP_KEEP": "1h"}, 1), ({"BACKUP_FULL_EVERY": "3d"}, 3):
            self.start(*command_line(unit, defaults | variables)[4:])
            self.assertEqual(self.cluster.metric(1, PERIOD), days * DAY)


class FullBackups(Shifted):
    def assert_full_backups_after(self, seconds, count):
        self.let_pass(seconds)
        self.write()
        self.await_backup()
        self.await_rounds()
        eventually(lambda: len(self.full_backups()) >= count and self.cluster.metric(1, DUE) == 0,
                   what="the full backup")
        self.assertEqual(len(self.full_backups()), count)

    def test_the_period_survives_a_restart(self):
        with self.follow("--keep", "9", "--full-every", "3d", program=self.program):
            self.assert_full_backups_after(0, 1)
            self.assert_full_backups_after(71 * HOUR, 1)
            self.assert_full_backups_after(2 * HOUR, 2)
        with self.follow("--full-every", "7d", program=self.program):
            self.assert_full_backups_after(6 * DAY, 2)
            eventually(lambda: self.cluster.metric(1, PERIOD) == 7 * DAY, what="the report")
        self.let_pass(61)
        self.assertEqual(self.cluster.metric(1, PERIOD), 0)
        with self.follow(program=self.program):
            self.assert_full_backups_after(0, 2)
            eventually(lambda: self.cluster.metric(1, PERIOD) == 7 * DAY, what="the report")
        self.let_pass(61)
        with self.follow("--full-every", "1d", program=self.program):
            self.assert_full_backups_after(0, 3)
            eventually(lambda: self.cluster.metric(1, PERIOD) == DAY, what="the report")

    def test_the_longest_recent_period_counts(self):
        def report(days):
            return node.call("backup.log", index=index, full_period_ms=days * DAY * 1000)["full_period_ms"]

        self.let_pass(61)
        self.addCleanup(self.let_pass, 61)
        with self.cluster.connect(1) as node:
            index = node.call("backup.log")["index"]
            self.assertEqual([report(days) / 1000 / DAY for days in (1, 3, 1, 2)], [1, 3, 3, 3])
            self.let_pass(61)
            self.assertEqual(report(1), DAY * 1000)

    def test_it_is_due_until_it_has_finished_but_not_during_a_clock_jump(self):
        with self.follow("--full-every", "3d", program=self.program):
            self.assert_full_backups_after(0, 1)
            ahead = self.clock.shifts[0]
            self.clock.set_ahead(ahead + YEAR)
            self.write()
            eventually(lambda: "has jumped" in self.log.read_text(), what="the guard")
            self.await_backup()
            self.assertEqual((self.cluster.metric(1, DUE), len(self.full_backups())), (0, 1))
            self.clock.set_ahead(ahead)
            with self.cluster.connect(1) as other:
                other.call("backup.begin", backup=1)  # The node serves one backup at a time.
                self.clock.let_pass(4 * DAY)
                self.node_clock.set_ahead(self.clock.shifts[0])
                self.write()
                eventually(lambda: self.cluster.metric(1, DUE) == 1, what="the report")
                other.call("backup.end", backup=1)
            self.await_rounds()
            self.assert_full_backups_after(0, 2)


class Cleanings(Shifted):
    nodes = 3
    flags = ("--cleaning-period-hours", "48")

    def assert_unclean_after(self, seconds, expected):
        self.let_pass(seconds)
        eventually(lambda: self.unclean() == expected, what=f"only {expected} are unclean")
        for n in expected:
            self.cluster.outlast(n, 500)
        self.assertEqual(self.unclean(), expected)

    def restart(self, n, hours):
        self.cluster.restart(n, "--cleaning-period-hours", str(hours))
        self.cluster.leader()

    def test_members_take_turns_and_keep_clean_starts_at_once(self):
        self.go_to(HOUR, 2 * DAY)
        self.erase()
        self.assert_unclean_after(14 * HOUR, [1, 2, 3])
        self.assert_unclean_after(2 * HOUR, [1, 3])
        self.restart(1, 48)
        self.assert_unclean_after(16 * HOUR, [1])
        self.ctl("cluster", "status", "--check")
        self.assert_unclean_after(16 * HOUR, [])
        self.erase()
        self.ctl("keep", "clean")
        self.assertEqual(self.unclean(), [])

    def test_a_changed_period_applies_to_earlier_erasures(self):
        self.go_to(HOUR, 14 * DAY)
        self.erase()
        self.assert_unclean_after(14 * HOUR, [1, 2, 3])
        self.addCleanup(lambda: [self.restart(n, 48) for n in (1, 3)])
        self.restart(1, 168)
        self.restart(3, 12)
        self.assert_unclean_after(0, [1, 2])
        self.assertEqual([self.cluster.metric(n, "quorder_keep_cleaning_period_seconds") for n in (1, 2, 3)],
                         [168 * HOUR, 48 * HOUR, 12 * HOUR])
        self.assert_unclean_after(6 * DAY, [1])
        self.assert_unclean_after(10 * HOUR, [])

    def test_keep_clean_waits_for_longer_than_12_hours(self):
        def timeouts():
            page = self.cluster.ask_http(1, "/metrics")[1]
            return sum(map(int, re.findall(r"requests_total.*keep.clean.*timeout.* (\d+)\n", page)))

        self.erase()
        address = self.cluster.address(1)
        line = [*self.program, "-e", address, "--node", address, "keep", "clean"]
        with self.cluster.connect(1) as other:
            other.call("backup.begin", backup=1)  # Keeps the old files.
            before = timeouts()
            with harness.Process(line, log=self.log) as process:
                eventually(lambda: timeouts() > before, what="the first attempt")
                self.clock.let_pass(13 * HOUR)
                eventually(lambda: timeouts() > before + 1 or process.poll() is not None, what="retries")
                other.call("backup.end", backup=1)
                self.assertEqual(process.wait(harness.HANG), 0, self.log.read_text())
        self.ctl("keep", "clean")


def files_with(text, *directories):
    return harness.run(["grep", "-rlsF", text, *directories], capture_output=True, text=True,
                       check=False).stdout.split()


@pytest.mark.long
@pytest.mark.slow
@pytest.mark.needs("rclone", "promtool")
class Month(Shifted):
    nodes = 3
    flags = ("--cleaning-period-hours", "48")
    STEP, WINDOW, FULL_EVERY = DAY // 2, 14 * DAY, 3 * DAY
    S3_DELAY = 3 * DAY  # For a versioned bucket.
    SAMPLES = 360  # For each step: one in two minutes.

    def setUp(self):
        super().setUp()
        self.uploaded, self.writes, self.samples = {}, [], []

    def test_one_erasure(self):
        """The erasure just misses a cleaning of node 1, and that node sends a full backup before the next."""
        self.go_to(13 * HOUR, 2 * DAY)
        name = os.urandom(16).hex()
        order = self.create_note(name)  # The first full backup flushes it to the store's files.
        copy = f'rclone --config /dev/null copy --immutable --size-only "$1" {self.bucket}'
        with self.follow("--keep", "14d", "--full-every", "3d", "--copy", copy, "--node",
                         self.cluster.address(1), program=self.program):
            self.await_backup()
            self.lifecycle = int(re.search(r"objects for (\d+) days", self.log.read_text())[1]) * DAY
            for _ in range(3):
                self.take_step()
            self.erase(order)
            erased, days = self.now(), {}  # The time until each place was first found clean.
            places = {"nodes": [self.cluster.data(n) for n in self.cluster.all()],
                      "directory": [self.backups], "bucket": [self.bucket]}
            while len(days) < len(places):
                self.take_step()
                self.assertLess(self.now() + self.S3_DELAY - erased, 28 * DAY, days)
                for place, directories in places.items():
                    if not files_with(name, *directories):
                        days.setdefault(place, (self.now() - erased) / DAY)
            self.take_step()
            self.assertEqual(files_with(name, *itertools.chain(*places.values())), [])
        print(days)
        self.assertGreater(days["bucket"], 19, "no full backup after the erasure has had the data")
        self.assertLess(days["nodes"], 4)
        self.assertLess(days["directory"], 21)
        self.assertEqual(self.counted("full"), 1 + len(self.samples) * self.STEP // self.FULL_EVERY)
        self.assert_alerts([])
        self.assert_alerts(["QuorderBackupMissing", "QuorderCleaningLate", "QuorderUnclean"], "_period_")

    def take_step(self):
        step = len(self.samples) + 1
        self.node_clock.set_ahead(self.clock.shifts[0] + self.STEP)
        self.writes.append(self.write_on_time())  # A full backup has the time of its last write.
        self.let_pass(self.STEP)
        count = 1 + step * self.STEP // self.FULL_EVERY
        eventually(lambda: self.clock.let_pass(1) or self.counted("full") >= count, what="the full backup")
        self.await_rounds()
        self.await_backup()
        for _ in range(2):  # The first copy may have begun earlier.
            before = self.counted("copy")
            self.write()
            self.await_backup()
            self.let_pass(60)
            eventually(lambda before=before: self.counted("copy") > before, what="a copy")
        self.expire_objects()
        self.check_window()
        if step % 2 == 1:
            self.drill()
        self.await_backup()
        self.samples.append(self.scrape())

    def expire_objects(self):
        for path in self.bucket.glob("*/*"):
            if self.now() - self.uploaded.setdefault(path, self.now()) >= self.lifecycle - HOUR:
                path.unlink()

    def check_window(self):
        """One range covers the window, and its oldest write restores."""
        start = max(self.now() - self.WINDOW, self.writes[0][0])
        moment, seq = next(write for write in self.writes if write[0] >= start)
        for source in self.backups, self.bucket:
            last = self.ranges(source)[-1]
            self.assertLessEqual(last["from"] / 1e6, start, source)
            self.assertGreaterEqual(last["until"] / 1e6, self.writes[-1][0], source)
        until = datetime.datetime.fromtimestamp(moment, datetime.timezone.utc).isoformat()
        self.assertEqual(self.restored_seq(self.bucket, "--until", until, "--skip-report"), seq)
        shutil.rmtree(self.place / "restored")

    def drill(self):
        """The drill asks the leader, which need not be the node of `backup follow`."""
        (source,) = self.bucket.iterdir()
        self.ctl("backup", "drill", source, self.place, "--wait", "20s",
                 env={"PATH": str(harness.SERVER.parent)})

    def scrape(self):
        found = {}
        for n in self.cluster.all():
            page = self.cluster.ask_http(n, "/metrics")[1]
            for name, labels, value in re.findall(r"^(\w+)(?:\{(.*)\})? (\S+)$", page, re.M):
                if re.fullmatch(r"quorder_(backup.*|keep_.*|leader|events_total)", name):
                    found[f'{name}{{job="quorder", instance="{n}", {labels}}}'] = float(value)
        return found

    def fill(self, series, value, following):
        """Returns the samples of one step. A cleaning is assumed to last until the next one."""
        if series.startswith(UNCLEAN) and value > 0:
            following = value + self.STEP
        elif "_total" not in series or 'kind="full"' in series:
            following = value
        return f"{value:f}+{(following - value) / self.SAMPLES:f}x{self.SAMPLES - 1}"

    def assert_alerts(self, expected, omitted="no such metric"):
        values = collections.defaultdict(list)
        start = self.writes[0][0]  # The time of promtool starts at 0.
        for series in {series for sample in self.samples for series in sample if omitted not in series}:
            shift = start if "timestamp" in series else 0
            for sample, following in itertools.pairwise(self.samples):
                values[series].append(self.fill(series, sample[series] - shift, following[series] - shift)
                                      if series in sample else f"_x{self.SAMPLES}")
        for name, value in ("up", 1), ("quorder_clock_offset_seconds", 0):
            values[f'{name}{{job="quorder"}}'] = [f"{value}x{self.SAMPLES * len(self.samples)}"]
        end = f"{(len(self.samples) - 1) * self.STEP - HOUR}s"
        fired = f'group by (alertname) (count_over_time(ALERTS{{alertstate="firing"}}[{end}]))'
        file = self.place / "alerts_test.json"
        file.write_text(json.dumps({
            "rule_files": [str(harness.ROOT / "cluster/monitoring/alerts.yml")], "evaluation_interval": "1h",
            "tests": [{"interval": "2m",
                       "input_series": [{"series": one, "values": " ".join(values[one])} for one in values],
                       "promql_expr_test": [{
                           "expr": fired, "eval_time": end,
                           "exp_samples": [{"labels": f'{{alertname="{name}"}}', "value": 1}
                                           for name in expected]}]}]}))
        harness.run(["promtool", "test", "rules", file], check=True)
