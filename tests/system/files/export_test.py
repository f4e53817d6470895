"""
Goal: an export is complete, or it fails.
Method: export from a node with a test clock. To change the cluster during an export, stop reading its output,
whose first page does not fit into the pipe.
"""

import json
import pathlib
import subprocess
import tempfile

import harness

PAGE = 1000
DAY = 86_400


def source(name, keep="", version=1, attributes="{ref: {type: string, unique: true}}"):
    return f"""
#> o-1 create {name}@{version} -> NEW
machine: {name}
version: {version}
{keep and "keep: " + keep}
initial: NEW
attributes: {attributes}
states: {{NEW: {{}}, DONE: {{final: true}}}}
events: {{finish: {{from: NEW, to: DONE}}}}
"""


def rows(text):
    return [json.loads(line) for line in text.splitlines()]


class Exporting(harness.Test):
    make_cluster = harness.TemporaryNode
    nodes = 1

    def call(self, method, **params):
        return self.cluster.at(1).call(method, **params)

    def create(self, machine, batch, count):
        ids = [f"{machine}-{batch}-{i:040}" for i in range(count)]
        lines = (json.dumps({"op": "create", "id": one, "machine": machine}) for one in ids)
        self.ctl("order", "batch", "-", input="\n".join(lines))
        return ids

    def interrupt(self, change, *words):
        """Calls `change` during the first page. Returns the command's status, output and messages."""
        process = harness.Process([harness.CTL, "-e", self.cluster.address(1), *words],
                                  stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
        with process.stdout as out, process.stderr as err:
            first = out.readline()
            change()
            output, messages = first + out.read(), err.read()
        return process.wait(harness.HANG), output, messages


class Events(Exporting):
    machines = (source("sale"), source("cart", "5d"), source("note", "2d"))
    EXPORT = ("feed", "tail", "--no-follow", "-o", "jsonl")

    @classmethod
    def setUpClass(cls):
        cls.secret = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory())) / "secret"
        cls.secret.touch(0o600)
        cls.secret.write_text("s" * 64)
        cls.flags = ("--secret-file", str(cls.secret))
        super().setUpClass()

    def exported(self, *words, **options):
        return [event["id"] for event in rows(self.ctl(*self.EXPORT, *words, **options).stdout)]

    def test_retention_and_tokens(self):
        self.assertEqual(self.exported(), [])
        kept = []
        for day in range(8):
            for machine, first_day in (("note", 7), ("sale", 0), ("cart", 4)):
                ids = self.create(machine, day, 2)
                kept += ids if day >= first_day else []
            self.cluster.advance(DAY + 60)
        sales = [one for one in kept if one.startswith("sale")]
        self.assertEqual(self.exported(), kept)
        self.assertEqual(self.exported("--from-seq", 1, "--limit", 11), kept[:11])
        self.assertEqual(self.exported("--id", sales[0]), sales[:1])
        for machines in (("note",), ("note", "cart"), ("sale", "note", "unknown")):
            self.assertEqual(self.exported(*(f"--machine={name}" for name in machines)),
                             [one for one in kept if one.startswith(machines)])
        for position in ("--from-seq=2", "--epoch=7"):
            self.assertIn("position_lost", self.ctl(*self.EXPORT, position, status=1).stderr)

        sales += self.create("sale", "many", PAGE)
        self.cluster.advance(6 * DAY)
        self.create("note", "overtaken", 2)
        sales += self.create("sale", "after", 2)
        status, output, messages = self.interrupt(lambda: self.cluster.advance(3 * DAY), *self.EXPORT)
        self.assertEqual((status, [event["id"] for event in rows(output)]), (0, sales))
        self.assertIn("Retention removed events", messages)

        self.check_limited_token(sales)

    def check_limited_token(self, sales):
        def put(*words):
            done = self.ctl("access", "put", *words, "-o", "json", "--secret-file", self.secret)
            return json.loads(done.stdout)["token"]
        self.create("cart", "hidden", 1)
        token = put("shop", "--may", "read", "-m", "sale", "-m", "note")
        self.ctl("access", "on", token=put("admin", "--may", "admin"))
        self.assertEqual(self.exported("-m", "sale", token=token), sales)
        self.assertIn("with --machine", self.ctl(*self.EXPORT, token=token, status=7).stderr)
        self.assertIn("token is limited", self.ctl("feed", "tail", "--no-follow", token=token).stderr)
        self.assertEqual(self.ctl(*self.EXPORT, "-m", "sale", token=token).stderr, "")
        self.ctl(*self.EXPORT, "-m", "sale", "-m", "cart", token=token, status=7)
        self.ctl("order", "export", "cart", token=token, status=7)
        self.ctl("cluster", "connections", token=token, status=7)  # The manual's script relies on this.


class NoLeader(harness.Test):
    machines = (source("sale"), source("note", "1s"))

    def test_only_an_export_fails(self):
        node = self.cluster.leader()
        address = self.cluster.address(node)

        def tail(*words, status=0):
            return self.ctl("feed", "tail", "--no-follow", *words, status=status, endpoints=[address])
        self.ctl("order", "create", "early", "sale")
        self.ctl("order", "create", "removed", "note")
        harness.eventually(lambda: "position_lost" in tail("--from-seq=2", status=None).stderr)
        self.ctl("order", "create", "late", "sale")
        harness.eventually(lambda: "late" in tail("--node", address, status=None).stdout)
        self.cluster.suspend(self.cluster.others(node))
        self.addCleanup(self.cluster.resume, self.cluster.others(node))
        harness.eventually(lambda: self.cluster.call(node, "hello")["leader"] is None)

        done = tail("-t1s")
        self.assertIn("late", done.stdout)
        self.assertIn("may be missing", done.stderr)
        for words in [], ["--from-seq=3"]:
            self.assertIn(f"add --node {address}", tail("-ojsonl", "-t1s", *words, status=5).stderr)
        self.assertIn("name one --machine", tail("-ojsonl", "--node", address, "-t1s", status=5).stderr)
        events = rows(tail("-ojsonl", "--node", address, "--machine", "sale").stdout)
        self.assertEqual([event["id"] for event in events], ["early", "late"])


class Orders(Exporting):
    machines = tuple(source(name) for name in ("dated", "growing", "renamed", "full", "failing"))

    def test_adjacent_periods(self):
        self.ctl("order", "import", "-", "--machine", "dated", "--state", "DONE",
                 input="id,entered_at\na,2025-10-31T23:59:59.999999Z\nb,2025-11-01\nc,2025-11-02\n")
        for command in (["list"], ["export"], ["export", "--newest"]):
            for period, ids in (("since=1970-01-01 before=2025-11-01", "a"), ("since=2025-11-01", "bc"),
                                ("after=2025-11-01", "c"), ("since=2025-11-01 after=2025-11-01", "c"),
                                ("since=2025-11-01 after=2025-10-01", "bc")):
                done = self.ctl("order", *command, "dated", "-o", "jsonl",
                                *(f"--entered-{bound}" for bound in period.split()))
                self.assertCountEqual([order["id"] for order in rows(done.stdout)], ids, period)

    def test_a_unique_match_warns_about_ended_orders(self):
        self.assertIn("no ended orders", self.ctl("order", "export", "dated", "--match", "ref=r").stderr)

    def test_a_table_does_not_drop_a_new_attribute(self):
        def add_attribute():
            attributes = "{ref: {type: string, unique: true}, colour: {type: string}}"
            self.call("machine.put", source=source("growing", version=2, attributes=attributes))
            self.call("order.create", id="new", machine="growing", attributes={"colour": "violet"})
        self.create("growing", 1, PAGE + 1)
        status, _, messages = self.interrupt(add_attribute, "order", "export", "growing")
        self.assertEqual((status, "run it again" in messages), (1, True))
        self.assertIn("violet", self.ctl("order", "export", "growing").stdout)

    def test_newest_first_during_a_migration(self):
        def rename_state():
            renamed = source("renamed", version=2).replace("NEW", "OPEN")
            self.call("machine.put", source=renamed + "migrate: {states: {NEW: OPEN}}\n")
            self.ctl("machine", "migrate", "renamed", "--limit", 2)
        ids = self.create("renamed", 1, 2)
        self.cluster.advance(1)
        ids += self.create("renamed", 2, PAGE)
        status, output, _ = self.interrupt(rename_state, "order", "export", "renamed", "--newest", "-ojsonl")
        self.assertEqual((status, sorted(order["id"] for order in rows(output))), (0, ids))

    def test_a_full_disk(self):
        self.create("full", 1, 100)
        for command in ("order export full", "order export full -o json", "feed tail --no-follow",
                        "machine get full"):
            with open("/dev/full", "wb") as full:
                done = harness.run([harness.CTL, "-e", self.cluster.address(1), *command.split()],
                                   stdout=full, stderr=subprocess.PIPE, text=True)
            self.assertEqual((done.returncode, done.stderr),
                             (1, "quorderctl: cannot write the output: No space left on device.\n"))

    def test_all_failed_events_of_a_consumer(self):
        self.call("consumer.put", name="mail", machines=["failing"], max_failures=1000)
        ids = self.create("failing", 1, 101)
        while (taken := self.call("consumer.take", name="mail"))["events"]:
            self.call("consumer.done", name="mail", lease=taken["lease"],
                      failed=[{"seq": event["seq"], "error": "down"} for event in taken["events"]])
        failed = json.loads(self.ctl("consumer", "status", "mail", "-o", "json").stdout)["failed"]
        self.assertCountEqual([event["id"] for event in failed], ids)
        self.assertIn("More events have failed", self.ctl("consumer", "status", "mail").stdout)

    def test_many_definition_files(self):
        paths = [self.cluster.directory / f"old@{version}.yaml" for version in range(1, 71)]
        for version, path in enumerate(paths, 1):
            path.write_text(source("old", version=version))
        for command in ("check", "test", "plan", "put", "plan"):
            self.ctl("machine", command, *sorted(paths))
        self.assertEqual(self.ctl("machine", "get", "old").stdout, paths[-1].read_text())
