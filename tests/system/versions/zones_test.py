"""
Goal: a version keeps the rules of its zones, whatever files the members and the tools have, and only a new
version takes other rules. Method: each member gets its own zone directory, which zic compiles from invented
laws. The clocks of the zone Test/Town go forward by an hour in 200 days, but only the new law says so.
"""

import datetime
import json
import shutil

import harness
from system.storage import closed

HOUR = 3600 * 10**6
REFORM = datetime.datetime.now(datetime.UTC).date() + datetime.timedelta(days=200)
LAWS = {"2001a": "Zone Test/Town 1:00 - +01\n",
        "2001b": "Zone Test/Town 0:53 - LMT 1900\n 1:00 - +01\n",  # Corrects only history.
        "2002a": f"Zone Test/Town 1:00 - +01 {REFORM:%Y %b %d}\n 2:00 - +02\n"}
MIDNIGHT = ((REFORM - datetime.date(1970, 1, 1)).days + 10) * 24 * HOUR
BY_OLD_LAW, BY_NEW_LAW = MIDNIGHT + 19 * HOUR, MIDNIGHT + 18 * HOUR
MACHINE = """machine: slot
version: 1
initial: OPEN
calendars:
  town: {zone: Test/Town, closed: [sun]}
attributes:
  starts_at: {type: timestamp, required: true}
  cutoff_at: {type: timestamp}
states: {OPEN: {}, DONE: {final: true}}
events:
  create: {accepts: [], set: {cutoff_at: 'at_time(starts_at, 20:00, town)'}}
  end: {from: OPEN, to: DONE, when: 'cutoff_at = at_time(starts_at, 20:00, town)'}
"""
SECOND = MACHINE.replace("version: 1", "version: 2")


class Zones(harness.Test):
    laws = ()  # By member; None for no files.

    @classmethod
    def prepare_cluster(cls):
        for n, law in enumerate(cls.laws, 1):
            cls.install(n, law)
            cls.cluster.kill(n)
            cls.start(n)

    @classmethod
    def zones(cls, host):
        return cls.cluster.directory / f"zones-{host}"

    @classmethod
    def install(cls, host, law):
        shutil.rmtree(cls.zones(host), ignore_errors=True)
        cls.zones(host).mkdir()
        if law is not None:
            source = cls.zones(host) / "tzdata.zi"
            source.write_text(f"# version {law}\n{LAWS[law]}")
            harness.output(["/usr/sbin/zic", "-d", cls.zones(host), source])

    @classmethod
    def start(cls, n):
        cls.cluster.run("restart", str(n), environment={"QUORDER_NODE_ENV": f"TZDIR={cls.zones(n)}"})

    def setUp(self):
        self.call = self.enterContext(self.cluster.client(self.rng)).call

    def run_ctl(self, *words, law="2001a", **options):
        self.install("ctl", law)
        return self.ctl(*words, env={"TZDIR": str(self.zones("ctl"))}, **options)

    def file(self, source, name="slot.yaml"):
        (self.cluster.directory / name).write_text(source)
        return self.cluster.directory / name

    def cutoff(self, order):
        self.call("order.create", id=order, machine="slot", attributes={"starts_at": MIDNIGHT})
        return self.call("order.get", id=order)["attributes"]["cutoff_at"]


class DifferentMembers(Zones):
    laws = ("2001a",) * 3

    def work_on_each_member(self, prefix):
        for n in self.cluster.all():
            self.ctl("leader", "transfer", n)
            self.assertFalse(self.call("machine.put", source=MACHINE)["changed"])
            self.assertEqual(self.cutoff(f"{prefix}-{n}"), BY_OLD_LAW)
        self.cluster.digests()

    def restore(self, backup):
        members = [f"--member={n}={self.cluster.address(n)}" for n in self.cluster.all()]
        self.cluster.kill_at_once(self.cluster.all())
        for n in self.cluster.all():
            shutil.rmtree(self.cluster.data(n))
            harness.output([harness.SERVER, "restore", "--open", "--from", backup, "--id", str(n), *members,
                            "--data", self.cluster.data(n)], env={"TZDIR": str(self.zones(n))})
        for n in self.cluster.all():
            self.start(n)

    def test_they_agree_also_after_a_restart_and_a_restore(self):
        self.call("machine.put", source=MACHINE)
        self.install(2, "2002a")
        self.install(3, None)
        self.work_on_each_member("first")
        self.cluster.kill(3)
        self.start(3)
        self.work_on_each_member("restarted")
        self.ctl("backup", "create", backup := self.cluster.directory / "backup.tar")
        self.restore(backup)
        self.work_on_each_member("restored")


class NewLaw(Zones):
    nodes, laws = 1, ("2001a",)

    def test_only_a_new_version_takes_it(self):
        first = self.file(MACHINE)
        self.run_ctl("machine", "put", first, law="2002a")
        self.assertEqual(self.cutoff("old"), BY_OLD_LAW)
        self.assertEqual(self.call("machine.get", machine="slot")["zones"], "Test/Town 2001a <+01>-1 3600\n")

        self.install(1, "2001b")
        second = self.file(SECOND, "second.yaml")
        self.assertNotIn("Test/Town", self.run_ctl("machine", "plan", second, law="2002a").stdout)

        self.install(1, "2002a")
        self.assertRegex(self.run_ctl("machine", "plan", first, law=None).stdout,
                         r"zone Test/Town: from \S+ on, .* 2001a .* 2002a, which only a new version")
        repeated = self.run_ctl("machine", "put", first, "-o", "json", law=None)
        self.assertFalse(json.loads(repeated.stdout)["changed"])
        plan = json.loads(self.run_ctl("machine", "plan", second, "-o", "json", status=4).stdout)
        self.assertEqual([one["consent"] for one in plan["hazards"]], ["rules"])
        self.assertEqual(plan["machines"][0]["zone_updates"][0]["release"], "2002a")

        self.file(SECOND + "migrate: {set: {cutoff_at: 'at_time(starts_at, 20:00, town)'}}\n", second.name)
        self.run_ctl("machine", "put", second)
        self.assertEqual(self.cutoff("new"), BY_NEW_LAW)
        self.call("order.transition", id="old", event="end", dry_run=True)
        self.assertIn("calendar `town` has other rules",
                      self.run_ctl("machine", "migrate", "slot", status=4).output)
        self.run_ctl("machine", "migrate", "slot", "--accept", "rules,values")
        self.assertEqual(self.call("order.get", id="old")["attributes"]["cutoff_at"], BY_NEW_LAW)


class Tools(Zones):
    nodes, laws = 1, ("2002a",)

    def test_a_dry_run_uses_the_stored_rules(self):
        self.call("machine.put", source=MACHINE)
        self.cutoff("o-1")
        for law in "2001a", None:
            self.run_ctl("order", "send", "-", "--machine", "slot", "--dry-run", law=law,
                         input="id,state\no-1,DONE\n")

    def test_flows_use_the_local_files(self):
        flow = f"#> o create slot {{starts_at: {MIDNIGHT}}} -> OPEN {{cutoff_at: {BY_OLD_LAW}}}\n"
        self.run_ctl("machine", "test", self.file(flow + MACHINE))
        self.run_ctl("machine", "test", self.file(flow + MACHINE), law="2002a", status=1)

    def test_an_unknown_zone_stores_nothing(self):
        other = self.file(harness.TOGGLE, "toggle.yaml")
        for zone in "Test/Twon", "Test/Town/Hall":
            source = MACHINE.replace("Test/Town", zone).replace("slot", "wrong")
            for command in "check", "test", "plan", "put":
                self.assertIn(f"slot.yaml:5:16: unknown zone `{zone}`",
                              self.run_ctl("machine", command, other, self.file(source), status=4).stderr)
            details = self.refused(209, self.call, "machine.put", source=source)
            self.assertEqual((details["line"], details["column"]), (5, 16))
        self.assertLessEqual({one["machine"] for one in self.call("machine.list")["machines"]}, {"slot"})

    def test_a_cut_or_foreign_file_is_an_error(self):
        whole = (self.zones(1) / "Test/Town").read_bytes()
        with open("/usr/share/zoneinfo/tzdata.zi", "rb") as text:
            contents = [text.read(), *(whole[:size] for size in range(len(whole)))]
        for content in contents:
            (self.zones(1) / "Test/Cut").write_bytes(content)
            details = self.refused(209, self.call, "machine.put", source=SECOND.replace("/Town", "/Cut"))
            self.assertIn("is no zone file", details["why"])

    def test_check_and_plan_warn_when_the_holidays_run_out(self):
        for days, warns in (-1, True), (80, True), (100, False):
            last = datetime.date.today() + datetime.timedelta(days=days)
            path = self.file(MACHINE.replace("slot", "shop").replace("[sun]", f"[{last}, 2020-01-01]"))
            for command in "check", "plan":
                warning = f"slot.yaml:5:35: warning: the holidays of `town` end on {last}"
                self.assertEqual(warning in self.run_ctl("machine", command, path).stderr, warns)


class Limit(Zones):
    nodes, laws = 1, ("2001a",)

    def test_the_size_of_the_rules_is_limited(self):
        """Each zone lists two changes a year for five centuries."""
        law = self.file("Rule R 1971 2470 - Mar lastSun 2:00 1:00 -\n"
                        "Rule R 1971 2470 - Oct lastSun 3:00 0 -\n"
                        + "".join(f"Zone Busy/Z{n} 1:00 R +01/+02\n" for n in range(64)), "busy.zi")
        harness.output(["/usr/sbin/zic", "-d", self.zones(1), law])

        def put(count):
            calendars = "".join(f"  c{n}: {{zone: Busy/Z{n}}}\n" for n in range(count))
            self.call("machine.put", source=MACHINE.replace("  town:", calendars + "  town:"))

        self.assertIn("the rules of the zones are too large", self.refused(209, put, 64)["why"])
        put(24)
        self.assertGreater(len(self.call("machine.get", machine="slot")["zones"]), 256 * 1024)


class Production(closed.Restoring):
    machines = (MACHINE.replace("Test/Town", "Asia/Tokyo") + "keep: 1s\n",)

    def test_the_rules_outlive_retention_and_serve_a_limited_token(self):
        self.call("access.put", name="slot", may=["read", "write"], machines=["slot"],
                  tokens=[closed.digest("slot")])
        self.call("access.set", enabled=True)
        call = self.connect("slot").call
        zones = call("machine.get", machine="slot")["zones"]
        self.assertRegex(zones, "^Asia/Tokyo ")

        call("order.create", id="old", machine="slot", attributes={"starts_at": MIDNIGHT})
        call("order.transition", id="old", event="end")
        harness.eventually(lambda: call("order.get_many", ids=["old"])["orders"] == [None], what="removal")
        self.call("keep.clean", timeout_ms=60_000)
        self.cluster.kill(1)
        self.start()
        call = self.connect("slot").call
        call("order.create", id="new", machine="slot", attributes={"starts_at": MIDNIGHT})
        self.assertEqual(call("order.get", id="new")["attributes"]["cutoff_at"], MIDNIGHT + 11 * HOUR)
        self.assertEqual(call("machine.get", machine="slot")["zones"], zones)
