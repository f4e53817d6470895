"""
Goal: `quorder-relay out --to dir:` writes every event exactly once, keeps unarchived events from retention,
and ends with an error rather than leave a gap. Mistakes on the command line are named.
Method: compare the files with the feed of a real cluster, while the relay and the leader are killed.
"""

import contextlib
import gzip
import pathlib
import re
import shutil
import signal
import socket
import subprocess

import pytest

import harness
from harness import relay
from harness.relay import PROGRAM, TRACE, archive_files, archived_seq, eventually, read_archive

BRIEF = """
machine: brief
version: 1
keep: 1s
initial: OPEN
states: {OPEN: {}, DONE: {final: true}}
events: {end: {from: OPEN, to: DONE}}
"""


class Base(relay.Test):
    def archive(self, name, *options, seconds=1, choice=("--with-personal",), **more):
        self.path = self.cluster.directory / "archives" / name
        return self.relay("out", name, "--to", f"dir:{self.path}", "--file-seconds", seconds, *choice,
                          *options, **more)

    def hold(self, name):
        return next((hold["seq"] for hold in self.call("keep.status")["holds"] if hold["name"] == name), None)

    def wait_for(self, seq):
        eventually(lambda: archived_seq(self.path) >= seq, what=f"seq {seq} in {self.path}")


class Files(Base):
    def test_files_equal_the_feed(self):
        self.create("a-1", attributes={"note": 'say "1.5"\n\u202e', "weight": 0.1 + 0.2}, trace=TRACE)
        running = self.archive("plain")
        self.wait_for(self.create("a-2", attributes={"weight": 19.99}))
        self.archive("plain").fails("another relay uses")
        eventually(lambda: self.hold("plain") == archived_seq(self.path))
        running.stop()
        self.assertEqual(read_archive(self.path), self.feed())

        running = self.archive("plain", seconds=3600)
        running.says("archiving from")
        audit = self.as_root("audit.read")
        seq = self.create("a-3")
        running.stop()
        self.assertEqual(self.as_root("audit.read")["records"], audit["records"])
        self.assertEqual((read_archive(self.path), self.hold("plain")), (self.feed(), seq))

    def test_lines_have_the_bytes_of_quorderctl(self):
        values = [{"weight": 2}, {"weight": -19.99, "note": 'Köln "\\\n\u202e'}, {"weight": 1e100},
                  {"weight": 0.1 + 0.2}, {"due": 7}, {}]
        seqs = [self.create(f"g-{n}", attributes=one, actor="é", reason="a\tb", trace=TRACE)
                for n, one in enumerate(values)]
        running = self.archive("bytes")
        self.wait_for(seqs[-1])
        running.stop()
        printed = harness.run([relay.QUORDERCTL, "-e", self.cluster.address(1), "feed", "tail",
                               "--no-follow", "-o", "jsonl"], capture_output=True, check=True).stdout
        self.assertEqual(b"".join(gzip.decompress(file.read_bytes()) for file in archive_files(self.path)),
                         printed)

    def test_position_is_the_later_of_hold_and_files(self):
        first = self.create("b-1")
        running = self.archive("later")
        self.wait_for(first)
        running.stop()
        self.call("keep.hold", name="later", seq=first - 1)  # As after a kill before the hold was moved.
        running.start()
        second = self.create("b-2")
        self.wait_for(second)
        running.stop()
        self.assertEqual(read_archive(self.path), self.feed())

        for day in self.path.glob("2*"):
            shutil.rmtree(day)
        running.start()
        self.wait_for(self.create("b-3"))
        self.assertEqual(read_archive(self.path), self.feed()[second:])

    def test_hold_of_one_machine_is_not_replaced(self):
        self.call("keep.hold", name="legal", machine="parcel")
        self.archive("legal").fails("covers only one machine")

    def test_without_personal_equals_the_forgotten_feed(self):
        self.create("c-1", attributes={"to": "Eva", "note": "Eva's"}, actor="eva", reason="Eva", trace=TRACE)
        self.call("order.transition", id="c-1", event="send", actor="eva")
        # The later version also makes the values of earlier ones personal.
        marked = relay.PARCEL.replace("note: {type: string", "note: {personal: true, type: string")
        self.call("machine.put", source=marked.replace("version: 1", "version: 2"))
        self.archive("anonymous", choice=["--without-personal"])
        self.wait_for(self.feed()[-1]["seq"])
        self.call("order.forget", id="c-1", reason="request 7")
        self.wait_for(self.feed()[-1]["seq"])
        events = [event for event in read_archive(self.path) if event["id"] == "c-1"]
        self.assertEqual(events, self.feed(ids=["c-1"]))
        self.assertEqual(events[-1]["attributes"], {"to": None, "note": None})

    def test_a_new_archive_chooses_and_keeps_its_choice(self):
        self.archive("chosen", choice=()).fails("--without-personal to omit them, or --with-personal", 2)
        self.assertIsNone(self.hold("chosen"))
        for choice in ["--without-personal"], []:
            running = self.archive("chosen", choice=choice)
            self.wait_for(self.create(f"chosen-{len(choice)}", attributes={"to": "Ida"}))
            running.stop()
        self.assertNotIn("Ida", str(read_archive(self.path)))
        self.archive("chosen").fails("was written with --without-personal", 2)

    def test_an_archive_without_a_recorded_choice_continues(self):
        running = self.archive("unrecorded")
        self.wait_for(self.create("u-1"))
        running.stop()
        record = self.path / ".epoch"
        record.write_text(record.read_text().replace(',"personal":true', ""))
        running = self.archive("unrecorded", choice=())
        self.wait_for(self.create("u-2", attributes={"to": "Ida"}))
        running.stop()
        self.assertIn("new files have them", running.log())
        self.assertEqual(read_archive(self.path), self.feed())
        self.archive("unrecorded", choice=["--without-personal"]).fails("written with --with-personal", 2)

    def test_rights(self):
        token = self.principal("archiver", "read")
        self.turn_access_on()
        self.archive("rights", token_file=token).fails("cannot set the hold 'rights': forbidden")
        self.principal("archiver", "read", "operate")
        late = self.file("late.token", "wrong-token-0123456789abcdef")
        running = self.archive("rights", token_file=late)
        running.says("unauthorized")
        shutil.copy(token, late)
        self.wait_for(self.as_root("order.create", id="d-1", machine="parcel", request_id="c")["seq"])

    def test_unwritable_file_is_not_counted(self):
        running = self.archive("blocked", seconds=3600)
        running.says("archiving from")
        self.create("e-1")
        (self.path / subprocess.getoutput(f"date -u -d @{self.feed()[0]['at'] // 10**6} +%F")).touch()
        running.process.send_signal(signal.SIGTERM)
        running.fails("cannot write")
        self.assertEqual(self.hold("blocked"), 0)

    def test_metrics_and_health(self):
        self.create("h-1")
        running = self.archive("watched", watched=True)
        self.wait_for(self.feed()[-1]["seq"])
        running.wait_until_ready()
        self.assertEqual(running.metric("events_total"), len(self.feed()))
        seen = [running.metric("stalled_seconds")]
        eventually(lambda: seen.append(running.metric("stalled_seconds")) or seen[-1] < seen[-2],
                   what="the progress of an idle relay")
        self.assertEqual([running.get(*one)[0] for one in (["/livez", "HEAD"], ["/"], ["/metrics", "POST"])],
                         [200, 404, 405])
        metrics = running.get("/metrics")[1]
        harness.run(["promtool", "check", "metrics"], input=metrics, text=True, check=True)
        names = set(re.findall(r"^# TYPE (\w+)", metrics, re.M))
        alerts, manual = (
            set(re.findall(r"quorder_(?:relay|start)_\w+", (harness.ROOT / path).read_text()))
            for path in ("cluster/monitoring/alerts.yml", "docs/reference/relay.md"))
        self.assertEqual((alerts - names, manual), (set(), names))

        files = pathlib.Path(f"/proc/{running.process.pid}/fd")
        usual = len(list(files.iterdir()))
        with contextlib.ExitStack() as idle:
            for _ in range(100):
                idle.enter_context(socket.create_connection(("127.0.0.1", running.port)))
            eventually(lambda: len(list(files.iterdir())) >= usual + 60, what="accepted connections")
            self.wait_for(self.create("h-2"))
            self.assertLess(len(list(files.iterdir())), usual + 70)  # The limit is 64.
        self.assertEqual(running.get("/livez")[0], 200)
        self.archive("second", watched=True).fails(f"listen on 127.0.0.1:{running.port}: Address already")

        self.turn_access_on()
        eventually(lambda: running.metric("waiting", "cluster") == 1, what="a waiting relay")
        self.assertRegex("%d %s" % running.get("/readyz"), "^503 waiting for the cluster: unauthorized")
        self.assertEqual(running.get("/livez"), (200, "ok\n"))

    def test_systemd_accepts_the_unit(self):
        text = (harness.ROOT / "cluster/quorder-relay@.service").read_text()
        unit = self.file("quorder-relay@.service", text.replace("/usr/local/bin/quorder-relay", str(PROGRAM)))
        done = harness.run(["systemd-analyze", "verify", "--man=no", unit], capture_output=True, text=True,
                           check=False)
        self.assertEqual((done.returncode, done.stderr), (0, ""))

    def test_command_line(self):
        kafka, amqp = "kafka://127.0.0.1:1/t", "amqp://u:secret@127.0.0.1:1/%2F?exchange=x"
        settings = self.file("settings", "# Login\r\nsasl.password = secret\r\nsasl.jaas.conf=x\r\n")
        for status, text, *line in (
                (2, "expected `out NAME`", "out"),
                (2, "NAME must have", "out", "a b", "--to", kafka),
                (2, "out needs --to", "out", "n", "--from", kafka),
                (2, "must begin with", "out", "n", "--to", "/tmp"),
                (2, "must begin with", "in", "n", "--from", "dir:x", "--refused", "r"),
                (2, "needs a topic", "out", "n", "--to", "kafka://127.0.0.1:1"),
                (2, "needs a host and a port", "out", "n", "--to", "kafka://127.0.0.1:1,/t"),
                (2, "write '/' as %2F", "out", "n", "--to", amqp.replace("%2F", "/")),
                (2, "invalid virtual host", "out", "n", "--to", amqp.replace("%2F", "%2")),
                (2, "?queue=QUEUE", "in", "n", "--from", amqp, "--refused", "r"),
                (2, "in needs --refused", "in", "n", "--from", kafka),
                (2, "must differ", "in", "n", "--from", kafka, "--refused", "t"),
                (2, "only for dir:", "out", "n", "--to", kafka, "--without-personal"),
                (2, "choose either", "out", "n", "--to", kafka, "--with-personal", "--without-personal"),
                (2, "needs HOST:PORT", "out", "n", "--to", kafka, "--metrics-listen", "7490"),
                (2, "--refused is only for in", "out", "n", "--to", kafka, "--refused", "r"),
                (2, "only for amqps://", "out", "n", "--to", amqp, "--amqp-ca-file", "x"),
                (1, "line 3: No such configuration", "out", "n", "--to", kafka, "--kafka-config", settings),
                (1, "--password-file", "out", "n", "--to", amqp, "--password-file", f"{settings}.missing"),
                (1, "--amqp-ca-file", "out", "n", "--to", f"amqps{amqp[4:]}", "--amqp-ca-file", settings)):
            done = harness.run([PROGRAM, "-e", self.cluster.address(1), *line], capture_output=True,
                               text=True, check=False, timeout=harness.HANG)
            self.assertEqual(done.returncode, status, (line, done.stderr))
            self.assertIn(text, done.stderr)
            self.assertNotIn("secret", done.stderr)


class TakenPort(Base):
    def test_the_relay_waits_for_a_while(self):
        with socket.create_server(("127.0.0.1", self.cluster.base + 11)):
            stopped, late, lucky = (self.archive(name, watched=True, with_clock=True) for name in "abc")
            for running in stopped, late, lucky:
                running.says("retrying for")
            stopped.stop()
            late.pass_minute()
            late.fails("Address already in use\n")
        lucky.wait_until_ready()


@pytest.mark.smoke
@pytest.mark.long
class Size(Base):
    def test_file_ends_at_64_mib(self):
        running = self.archive("large", seconds=3600)
        operation = {"op": "create", "machine": "toggle", "attributes": {"note": "\n" * 16000}}
        for batch in range(35):
            self.call("order.batch", atomic=False,
                      operations=[dict(operation, id=f"{batch}-{n}") for n in range(60)])
        (file,) = eventually(lambda: archive_files(self.path))
        running.stop()
        self.assertTrue(0 <= 2**26 - len(gzip.decompress(file.read_bytes())) < 33000)
        self.assertTrue(archive_files(self.path)[1].name.startswith(f"{int(file.name[21:41]) + 1:020}"))


class Gaps(Base):
    machines = (relay.PARCEL, BRIEF)

    def first_seq(self):
        return self.call("keep.status", machine="brief")["machines"][0]["first_seq"]

    def test_retention_and_restore(self):
        running = self.archive("kept")
        running.says("archiving from")
        first = self.create("f-1", "brief")
        self.wait_for(first)
        running.stop()
        second = self.create("f-2", "brief")
        eventually(lambda: self.first_seq() > first, what="the removal of the archived event")
        self.assertEqual(self.first_seq(), second)
        self.call("keep.release", name="kept")
        eventually(lambda: self.first_seq() > second, what="the removal of the other event")
        running.start()
        running.fails(f"retention has removed events from seq {second} on")

        running = self.archive("new")
        third = self.create("f-3")
        self.wait_for(third)
        self.assertEqual([event["seq"] for event in read_archive(self.path)], [third])
        self.restore()
        running.fails("the cluster was restored")
        self.archive("new").fails("run `quorderctl keep release new`")
        shutil.rmtree(archive_files(self.path)[0].parent)
        self.archive("new").fails("the cluster was restored")


class Older(Base):
    """Each machine has another first_seq."""

    machines = (relay.PARCEL, BRIEF, BRIEF.replace("brief", "cart"))

    def wait_for_removal(self, machine, seq):
        eventually(lambda: self.call("keep.status", machine=machine)["machines"][0]["first_seq"] > seq,
                   what=f"the removal of seq {seq}")

    def test_new_archive_has_all_events_that_exist(self):
        kept = [self.create("p-1")]
        removed = self.create("b-1", "brief")
        self.call("keep.hold", name="brake", machine="brief", seq=removed)
        kept += [self.create("b-2", "brief"), self.create("p-2")]
        self.wait_for_removal("cart", self.create("c-1", "cart"))
        self.wait_for_removal("brief", removed)
        kept.append(self.create("p-3"))

        running = self.archive("whole")
        self.wait_for(kept[-1])
        running.stop()
        self.assertEqual([event["seq"] for event in read_archive(self.path)], kept)
        self.assertEqual((self.hold("whole"), (self.path / ".older").exists()), (kept[-1], False))

        # The state after a stop among the older events, with the finished files moved away.
        for name in "resumed", "released":
            (self.path.parent / name).mkdir()
            (self.path.parent / name / ".older").write_text(f"{kept[0]:020}")
        self.archive("released").fails("the hold 'released' was released")
        self.call("keep.hold", name="resumed")
        self.archive("resumed")
        self.wait_for(kept[-1])
        self.assertEqual([event["seq"] for event in read_archive(self.path)], kept[1:])


class Kills(Base):
    nodes = 3

    def test_each_event_once(self):
        running = self.archive("kills")
        walkers = [harness.Walker(self.cluster, "w", 50, self.rng.random(), window=4)]
        walkers[0].start()
        self.addCleanup(walkers[0].ending.set)
        for fault in running.restart, self.kill_leader, running.restart, running.restart:
            self.wait_for(archived_seq(self.path) + 1)
            harness.load(walkers, self.rng.randrange(100))
            fault()
        walkers[0].finish()
        events = self.feed()
        self.wait_for(events[-1]["seq"])
        self.assertEqual(read_archive(self.path), events)
