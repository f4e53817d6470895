"""
Goal: quorderctl lists and counts orders, and `order take` is a reliable worker. `order take` runs a
program once for each order, the exit status of the program determines the next event, and no order is
lost.
Method: run the commands like a user, with small shell scripts as programs.
"""

import functools
import json
import os
import pathlib
import signal
import subprocess
import tempfile

import pytest

import harness
from harness import CTL, SERVER, eventually

ORDER = """
machine: meal
version: 1
initial: PLACED
attributes:
  guest: {type: string, required: true, indexed: true}
  table: {type: integer, indexed: true}
  tray:  {type: string}
  bill:  {type: integer}
states:
  PLACED: {}
  COOKED: {timeout: {after: 1h, event: forget}}
  SERVED: {final: true}
events:
  cook:   {from: PLACED, to: COOKED}
  serve:  {from: COOKED, to: SERVED, accepts: [tray]}
  pay:    {from: COOKED, to: SERVED, requires: [bill]}
  forget: {from: COOKED, to: PLACED}
"""
SALE = """
machine: sale
version: 1
initial: NEW
states: {NEW: {}, PAID: {}, CANCELLED: {final: true}}
events: {pay: {from: NEW, to: PAID}, cancel: {from: PAID, to: CANCELLED}}
"""
COOK = """#!/bin/sh
read -r order
echo "$order" >> "$KITCHEN"
case $order in
    *burnt*) exit 3 ;;
    *slow*) touch "$KITCHEN.slow"; read -r _ < "$KITCHEN.go" ;;
esac
echo '{"tray": "t-1"}'
"""


class Worker(harness.Test):
    nodes = 1
    machines = (ORDER, SALE)

    def setUp(self):
        held = tempfile.TemporaryDirectory()
        self.addCleanup(held.cleanup)
        self.kitchen = pathlib.Path(held.name) / "log"
        os.mkfifo(f"{self.kitchen}.go")
        self.cook = pathlib.Path(held.name) / "cook"
        self.cook.write_text(COOK)
        self.cook.chmod(0o755)
        self.environment = dict(os.environ, KITCHEN=str(self.kitchen))
        self.ctl = functools.partial(self.ctl, env=self.environment)

    def start(self, *words):
        return harness.Process([CTL, "-e", self.cluster.address(1), *words], text=True,
                               env=self.environment, stdout=subprocess.PIPE,
                               stderr=subprocess.PIPE)

    def order(self, name, guest="eva", table=1):
        self.ctl("order", "create", name, "meal", "-a", f"guest={guest}", "-a",
                 f"table:={table}")

    def state(self, name):
        return self.cluster.call(1, "order.get", id=name)

    def test_lists_and_counts(self):
        self.order("l-1", "leo", 7)
        self.order("l-2", "leo", 8)

        def ids(*words):
            page = json.loads(self.ctl("order", "list", "meal", "-o", "json", *words).output)
            return [order["id"] for order in page["orders"]]

        self.assertEqual(ids("--match", "guest=leo", "--newest"), ["l-2", "l-1"])
        self.assertEqual(ids("--match", "guest=leo", "--match", "table=7"), ["l-1"])
        self.assertEqual(ids("--match", "guest=leo", "--state", "COOKED", "--state", "SERVED"), [])
        self.assertIn("whole number",
                      self.ctl("order", "list", "meal", "--match", "table=x", status=2).output)
        self.assertIn("indexed or unique attribute of `meal`: `guest`, `table`.",
                      self.ctl("order", "list", "meal", "--match", "tray=x", status=1).output)
        self.assertIn("not_unique", self.ctl("order", "refusals", "--code", "not_uniqe", status=1).output)
        counts = json.loads(self.ctl("order", "count", "meal", "--match", "guest=leo", "-o",
                                     "json").output)
        self.assertEqual(counts, {"states": {"PLACED": 2}, "total": 2, "complete": True})
        self.assertIn("PLACED", self.ctl("order", "count", "meal").output)

    def test_runs_the_program_for_each_order(self):
        self.order("w-1", "work")
        self.order("burnt-1", "work")
        out = self.ctl("order", "take", "meal", "PLACED", "cook", "--match", "guest=work",
                       "--exec", str(self.cook), "--done", "serve", "--failed", "forget", "-n", "2",
                       status=1).output
        self.assertIn("w-1 serve SERVED", out)
        self.assertIn("ended with status 3", out)
        self.assertEqual(self.state("w-1")["attributes"]["tray"], "t-1")
        self.assertEqual(self.state("burnt-1")["state"], "PLACED")
        given = [json.loads(line) for line in self.kitchen.read_text().splitlines()]
        self.assertEqual([order["id"] for order in given], ["w-1", "burnt-1"])
        self.assertEqual(given[0]["state"], "COOKED")

    def test_escapes_control_characters_of_ids(self):
        self.order("odd\u009b\u202e", guest="odd")
        out = self.ctl("order", "take", "meal", "PLACED", "cook", "--match", "guest=odd", "--limit", "1",
                       "--exec", "true", "--done", "serve").output
        self.assertEqual(out, "odd\\u009b\\u202e serve SERVED\n")

    def test_finds_the_result_in_the_output(self):
        self.order("out-1", "chatty")
        self.order("out-2", "chatty")
        self.order("out-3", "chatty")

        def take(output, status=0):
            self.cook.write_text(f"#!/bin/sh\ncat <<'END'\n{output}\nEND\nexit {status}\n")
            return self.ctl("order", "take", "meal", "PLACED", "cook", "--match",
                            "guest=chatty", "--exec", str(self.cook), "--done", "serve", "-n", "1",
                            status=status).output

        out = take('hello\n{"tray": "t-3"}')
        self.assertEqual(self.state("out-1")["attributes"]["tray"], "t-3")
        self.assertIn("hello", out)
        self.assertNotIn("t-3", out)
        self.assertIn("resembles a result", take("{'tray': 't-4'}"))
        self.assertNotIn("tray", self.state("out-2")["attributes"])
        self.assertIn("no heat", take("no heat", status=1))

    def test_continues_after_a_rejected_event(self):
        for name in "cold-1", "cold-2":
            self.order(name, "cold")
        out = self.ctl("order", "take", "meal", "PLACED", "cook", "--match", "guest=cold",
                       "--exec", str(self.cook), "--done", "pay", "-n", "2", status=4).output
        self.assertIn("order 'cold-1' did not receive its event; 1 of 1 so far", out)
        self.assertIn("order 'cold-2' did not receive its event; 2 of 2 so far", out)

    def test_returns_an_order_if_its_event_is_rejected(self):
        """The event requires an attribute that the program does not return."""
        self.order("raw-1", "raw")
        out = self.ctl("order", "take", "meal", "PLACED", "cook", "--match", "guest=raw",
                       "--exec", "true", "--done", "pay", "--failed", "forget", "-n", "1", status=4).output
        self.assertIn("`bill` is required", out)
        self.assertIn("order 'raw-1': pay was refused; sending forget", out)
        self.assertIn("raw-1 forget PLACED", out)
        last = self.cluster.call(1, "order.history", id="raw-1")["events"][-1]
        self.assertEqual(last["reason"], "pay was refused: invalid_attribute")

    def test_cleans_and_shortens_the_reason(self):
        self.order("r-1", "reason")
        for line, reason in ((r"\033[1moven\tbro\377ke\r\n", "[1moven\tbroke"),
                             ("x" + "ü" * 200, "x" + "ü" * 117)):
            self.cook.write_text(f"#!/bin/sh\nprintf '{line}'\nexit 1\n", encoding="utf-8")
            harness.run([CTL, "-e", self.cluster.address(1), "order", "take", "meal", "PLACED", "cook",
                         "--match", "guest=reason", "--exec", self.cook, "--failed", "forget", "-n", "1"],
                        check=False, capture_output=True)
            last = self.cluster.call(1, "order.history", id="r-1")["events"][-1]
            self.assertEqual(last["reason"], f"ended with status 1: {reason}")

    def test_ignores_an_order_that_another_worker_has_taken(self):
        self.order("slow-2", "slow")
        worker = self.start("order", "take", "meal", "PLACED", "cook", "--match", "guest=slow",
                            "--exec", str(self.cook), "--done", "serve", "--failed", "forget",
                            "-n", "1")
        eventually(pathlib.Path(f"{self.kitchen}.slow").exists, what="the start of the program")
        self.ctl("order", "transition", "slow-2", "forget")
        self.ctl("order", "transition", "slow-2", "cook")
        pathlib.Path(f"{self.kitchen}.go").write_text("\n", encoding="utf-8")
        out, err = worker.communicate(timeout=harness.HANG)
        self.assertEqual(worker.returncode, 4, out + err)
        self.assertIn("did not receive its event", err)
        self.assertEqual(self.state("slow-2")["state"], "COOKED")

    def work(self, guest, *words):
        return self.ctl("order", "take", "meal", "PLACED", "cook", "--match", f"guest={guest}",
                        "--exec", str(self.cook), *words, status=1).output

    def jobs(self):
        return [(order["id"], order["attempt"])
                for order in map(json.loads, self.kitchen.read_text().splitlines())]

    def test_backoff_delays_only_the_failed_order(self):
        names = ["burnt-a", "burnt-b", "burnt-c", "fresh"]
        for name in names:
            self.order(name, "backoff")
        options = "--done", "serve", "--failed", "forget", "--retry", "1h"
        self.assertNotIn("slowing down", self.work("backoff", *options, "-n", "4"))
        self.assertEqual(self.jobs(), [(name, 1) for name in names])
        take = "order", "take", "meal", "PLACED", "cook", "--match", "guest=backoff"
        self.assertIn("skipped order 'burnt-a' in PLACED: it may be in backoff",
                      self.ctl(*take, "--exec", "false", *options, "--wait", "1ms").output)
        self.assertEqual(json.loads(self.ctl(*take, "-o", "jsonl").output)["attempt"], 2)

    def test_wait_includes_retries(self):
        self.order("flaky", "flaky")
        self.cook.write_text(COOK.replace("*burnt*", """*'"attempt":'[12]*"""))
        self.work("flaky", "--done", "serve", "--failed", "forget", "--retry", "200ms", "--wait", "1ms")
        self.assertEqual(self.jobs(), [("flaky", 1), ("flaky", 2), ("flaky", 3)])

    def test_retries_open_the_breaker_only_without_backoff(self):
        self.order("burnt-poison", "poison")
        self.assertNotIn("slowing down", self.work("poison", "--failed", "forget", "--retry", "1ms", "-n", "100"))
        self.assertIn("slowing down", self.work("poison", "--failed", "forget", "--retry", "none", "-n", "100"))

    def test_terminal_failures_open_the_breaker(self):
        for name in "burnt-t1", "fine-t2", "burnt-t3", "burnt-t4", "burnt-t5":
            self.ctl("order", "create", name, "sale")
        out = self.ctl("order", "take", "sale", "NEW", "pay", "--exec", str(self.cook), "--failed", "cancel",
                       "--wait", "1ms", "-n", "5", status=1).stderr
        self.assertRegex(out, "burnt-t4.*\n.*slowing down")
        fourth, fifth = (self.cluster.history(1, name)[1]["at"] for name in ("burnt-t4", "burnt-t5"))
        self.assertGreater(fifth - fourth, 900_000)

    def test_rejects_invalid_schedules(self):
        take = "order", "take", "meal", "PLACED", "cook", "--retry"
        for schedule in "", "1s,", "8d", ",".join(["1s"] * 21):
            self.assertIn("--retry",
                          self.ctl(*take, schedule, "--exec", "true", "--failed", "forget", status=2).output)
        self.assertIn("require --exec", self.ctl(*take, "1s", status=2).output)
        self.assertIn("requires --failed", self.ctl(*take, "1s", "--exec", "true", status=2).output)

    def test_finishes_the_current_order_after_sigterm(self):
        self.order("slow-1", "slow")
        worker = self.start("order", "take", "meal", "PLACED", "cook", "--match", "guest=slow",
                            "--exec", str(self.cook), "--done", "serve")
        eventually(pathlib.Path(f"{self.kitchen}.slow").exists, what="the start of the program")
        worker.send_signal(signal.SIGTERM)
        pathlib.Path(f"{self.kitchen}.go").write_text("\n", encoding="utf-8")
        out, err = worker.communicate(timeout=harness.HANG)
        self.assertEqual(worker.returncode, 0, out + err)
        self.assertEqual(self.state("slow-1")["state"], "SERVED")

    def test_sigterm_while_taking_the_next_order(self):
        """The worker has printed a finished order, so it is taking the next one or waiting for it."""
        names = [f"end-{number}" for number in range(15)]
        for first, second, name in zip(names[0::3], names[1::3], names[2::3]):
            self.order(first, "end")  # The previous worker may have served all earlier orders.
            self.order(second, "end")
            worker = self.start("order", "take", "meal", "PLACED", "cook", "--match", "guest=end",
                                "--exec", "true", "--done", "serve")
            self.assertIn("SERVED", worker.stdout.readline())
            worker.send_signal(signal.SIGTERM)
            self.order(name, "end")
            out, err = worker.communicate(timeout=harness.HANG)
            self.assertEqual(worker.returncode, 0, out + err)
        self.assertLessEqual({self.state(name)["state"] for name in names}, {"PLACED", "SERVED"})

    def test_program_is_killed_by_a_signal(self):
        for name in "TERM", "PIPE":  # quorderctl itself ignores SIGPIPE.
            self.order(f"k-{name}", "killed")
            self.cook.write_text(f"#!/bin/sh\nkill -{name} $$\n")
            self.assertIn(f"ended by signal {signal.Signals['SIG' + name]}",
                          self.ctl("order", "take", "meal", "PLACED", "cook", "--match",
                                   "guest=killed", "--exec", str(self.cook), "-n", "1", status=1).output)

    def test_ends_without_orders(self):
        self.assertEqual(self.ctl("order", "take", "meal", "PLACED", "cook", "--match",
                                  "guest=absent", "--exec", str(self.cook), "--wait", "300ms").output, "")
        self.assertIn("from 1 ms",
                      self.ctl("order", "take", "meal", "PLACED", "cook", "--wait", "0", status=2).output)
        self.ctl("order", "take", "meal", "PLACED", "cook", "--done", "serve", status=2)
        self.ctl("order", "take", "meal", "PLACED", "cook", "--heartbeat", "serve", status=2)

    def test_takes_no_order_with_wrong_arguments(self):
        self.order("m-1", "mistyped")

        def take(state, event, *words):
            return self.ctl("order", "take", "meal", state, event, "--match", "guest=mistyped",
                            *words, status=1).output

        self.assertIn("did you mean `cook`", take("PLACED", "cok"))
        self.assertIn("did you mean `PLACED`", take("PLACD", "cook"))
        work = ("PLACED", "cook", "--exec")
        self.assertIn("did you mean `serve`", take(*work, str(self.cook), "--done", "serv"))
        self.assertIn("did you mean `forget`", take(*work, str(self.cook), "--failed", "forgt"))
        self.assertIn("did you mean `forget`", take(*work, str(self.cook), "--heartbeat", "forgt"))
        self.assertIn("cannot run", take(*work, "/nowhere/cook"))
        self.assertIn("cannot run", take(*work, "no-such-cook"))
        self.assertEqual(self.state("m-1")["state"], "PLACED")

    def test_returns_an_order_if_the_program_cannot_run(self):
        self.order("n-1", "unreadable")
        self.cook.write_text("#!/nowhere/sh\n")
        out = self.ctl("order", "take", "meal", "PLACED", "cook", "--match", "guest=unreadable",
                       "--exec", str(self.cook), "--failed", "forget", status=1).output
        self.assertIn("n-1 forget PLACED", out)

    def test_reports_why_orders_are_skipped(self):
        self.order("p-1", "picky")

        def take(state, event, *words):
            return self.ctl("order", "take", "meal", state, event, "--match", "guest=picky",
                            *words).output

        self.assertIn("does not accept", take("PLACED", "serve"))
        self.assertIn("does not accept `tray`", take("PLACED", "cook", "-a", "tray=t-1"))
        self.assertIn("p-1", take("PLACED", "cook"))
        self.assertIn("requires `bill`", take("COOKED", "pay"))
        self.assertNotIn("skipped", take("SERVED", "pay"))


JOB = """
machine: NAME
version: 3
initial: NEW
attributes: {note: {type: string}, beats: {type: integer}, size: {type: enum, values: [TINY]}}
states: {NEW: {}, TAKEN: {TIMEOUT}, LATE: {}, DONE: {final: true}}
events:
  take:      {from: NEW, to: TAKEN}
  alive:     {from: TAKEN, restart: true, set: {beats: beats + 1}}
  remind:    {from: TAKEN}
  edit:      {from: TAKEN, accepts: [note]}
  expire:    {from: TAKEN, to: LATE}
  finish:    {from: [TAKEN, LATE], to: DONE}
  give_back: {from: [TAKEN, LATE], to: NEW}
"""
# Exits with the status that the test writes to its pipe.
OBEDIENT = '#!/bin/sh\necho started >&2\nread -r status < "$0.go"\nexit "$status"\n'
LONG = "timeout: {after: 1h, event: expire}"


class Leases(harness.Test):
    """Each test has a machine with one order, and a worker that takes only this order."""
    make_cluster = staticmethod(functools.partial(harness.Cluster, options=("--secret",)))
    nodes = 1

    def root(self, *words, **options):
        return self.ctl("--secret-file", self.cluster.directory / "secret", "--timeout", "1m", *words, **options)

    def create(self, name, timeout=LONG):
        self.name, self.program = name, self.cluster.directory / name
        self.program.write_text(OBEDIENT)
        self.program.chmod(0o700)
        os.mkfifo(f"{self.program}.go")
        source = self.program.with_suffix(".yaml")
        source.write_text(JOB.replace("NAME", name).replace("TIMEOUT", timeout))
        self.root("machine", "put", source)
        self.root("order", "create", name, name, "-a", "note=old", "-a", "size=TINY")

    def start(self, *words):
        line = [CTL, "order", "take", self.name, "NEW", "take", "--exec", self.program, "--done", "finish",
                "--failed", "give_back", "-n", "1", "-e", self.cluster.address(1), *words]
        self.worker = harness.Process(line, log=self.program.with_suffix(".out"))
        self.addCleanup(self.worker.kill)
        self.wait_for("started")

    def wait_for(self, text):
        eventually(lambda: text in self.program.with_suffix(".out").read_text(), what=f"`{text}` in the output")

    def send(self, event, *words):
        self.root("order", "transition", self.name, event, *words)

    def events(self):
        lines = self.root("order", "history", self.name, "-o", "jsonl").stdout.splitlines()
        return [json.loads(line)["event"] for line in lines[1:]]

    def end_program(self, status=0):
        pathlib.Path(f"{self.program}.go").write_text(f"{status}\n", encoding="utf-8")

    def expect(self, status, *events):
        self.assertEqual(self.worker.wait(harness.HANG), status, self.program.with_suffix(".out").read_text())
        self.assertEqual([event for event in self.events() if event != "alive"], list(events))

    def test_heartbeats_keep_the_lease(self):
        self.create("beating", "timeout: {after: 6s, event: expire}")
        self.start("--heartbeat", "alive")
        self.send("remind")
        eventually(lambda: self.events().count("alive") >= 2, what="two heartbeats")
        self.end_program()
        self.expect(0, "take", "remind", "finish")

    def test_a_reminder_keeps_the_lease(self):
        self.create("reminded", "timeouts: [{after: 300ms, event: remind}, {after: 1h, event: expire}]")
        self.start("--heartbeat", "take")  # The state does not accept it.
        self.wait_for("the heartbeat take was refused")
        eventually(lambda: "remind" in self.events(), what="the reminder")
        self.send("remind")
        self.end_program()
        self.expect(0, "take", "remind", "remind", "finish")

    def test_an_edit_ends_the_lease(self):
        self.create("edited")
        self.start()
        self.send("edit", "-a", "note=new")
        self.end_program()
        self.expect(4, "take", "edit")
        self.wait_for("The result of the program is ignored")

    def migrate(self, rules, attribute, size="TINY"):
        source = self.program.with_suffix(".yaml")
        source.write_text(source.read_text().replace("note", attribute).replace("TINY", size)
                          .replace("version: 3", f"version: 4\nmigrate: {{{rules}}}"))
        self.root("machine", "put", source)
        self.root("machine", "migrate", self.name, "--accept", "enters,values")

    def test_a_migration_that_adds_and_renames_keeps_the_lease(self):
        self.create("extended")
        self.start()
        self.migrate("attributes: {note: remark}, default: {beats: 1}, values: {size: {TINY: S}}",
                     "remark", size="S")
        self.end_program()
        self.expect(0, "take", "@amend", "finish")

    def test_a_migration_that_replaces_or_drops_ends_the_lease(self):
        for name, rules, attribute in (("replaced", "set: {note: '\"new\"'}", "note"),
                                       ("dropped", "drop: [note], default: {beats: 1}", "remark")):
            self.create(name)
            self.start()
            self.migrate(rules, attribute)
            self.end_program()
            self.expect(4, "take", "@amend")

    @pytest.mark.long
    def test_a_finished_result_outlasts_the_deadline(self):
        """The second worker starts later. When it gives up, the first is therefore past its own deadline."""
        timeout = "timeouts: [{after: 5s, event: remind}]"
        self.create("finished", timeout)
        self.start()
        first = self.name, self.program, self.worker
        self.create("impatient", timeout.replace("5s", "6s"))
        self.start("--wait", "1ms")
        self.cluster.kill(1)
        pathlib.Path(f"{first[1]}.go").write_text("0\n", encoding="utf-8")
        self.end_program()
        self.wait_for("the lease is lost")
        self.cluster.start()
        self.name, self.program, self.worker = first
        self.assertEqual(self.worker.wait(harness.HANG), 0)
        self.assertIn("finish", self.events())

    def test_the_loss_is_noticed_at_the_deadline(self):
        self.create("late", "timeout: {after: 200ms, event: expire}")
        self.start()
        self.wait_for("the lease is lost")
        self.end_program(status=1)
        self.expect(4, "take", "expire")

    def test_a_misspelt_event_is_found_although_version_1_is_missing(self):
        self.create("misspelt")
        self.root("order", "take", "misspelt", "NEW", "take", "--exec", "true", "--done", "finnish", "-n", "1",
                  status=1)
        self.assertEqual(self.events(), [])

    def test_an_outage_sigterm_and_wait_do_not_disturb_a_job(self):
        self.create("patient")
        self.start("--timeout", "2s", "--wait", "1ms")
        self.worker.terminate()
        self.cluster.kill(1)
        self.end_program()
        self.wait_for("waiting for the cluster")
        self.cluster.start()
        self.expect(0, "take", "finish")

    def test_a_restore_ends_the_lease(self):
        """After the restore, the take of another worker has the version that this worker expects."""
        folder = self.cluster.directory
        self.create("restored")
        self.root("backup", "create", folder / "backup.tar")
        self.start("--timeout", "1m")
        self.cluster.stop()
        self.end_program()
        self.worker.send_signal(signal.SIGSTOP)
        self.cluster.data(1).rename(folder / "original")
        harness.run([SERVER, "restore", "--open", "--from", folder / "backup.tar",
                     "--data", self.cluster.data(1), "--id", "1", f"--member=1={self.cluster.address(1)}"],
                    check=True, capture_output=True)
        self.cluster.start()
        self.send("take")
        self.worker.send_signal(signal.SIGCONT)
        self.expect(4, "take")

    def require_token(self, principal, rights):
        """Turns access control on for one test. Returns the file with the token of a new principal."""
        token = self.cluster.directory / f"{principal}.token"
        token.write_text(self.root("access", "put", principal, "--may", rights).stdout)
        self.root("access", "put", "ann", "--may", "admin")
        self.root("access", "on")
        self.addCleanup(self.root, "access", "off")
        return token

    def test_without_the_right_read(self):
        token = self.require_token("cook", "write")
        self.create("blind", "timeout: {after: 6s, event: expire}")
        self.start("--heartbeat", "alive", "--token-file", token)
        eventually(lambda: "alive" in self.events(), what="a heartbeat")
        self.end_program()
        self.expect(0, "take", "finish")

        self.create("disturbed")
        self.start("--token-file", token)
        self.send("remind")
        self.end_program()
        self.expect(4, "take", "remind")

    def test_a_revoked_token_is_an_outage(self):
        token = self.require_token("waiter", "read,write")
        self.create("revoked")
        self.start("--token-file", token)
        replaced = self.root("access", "token", "waiter", "--only").stdout
        self.end_program()
        self.wait_for("waiting for the cluster: unauthorized")
        token.write_text(replaced)
        self.expect(0, "take", "finish")
