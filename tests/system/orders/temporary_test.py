"""
Goal: a node for tests starts on a free port and leaves nothing behind. Its clock moves only on request, and
everything happens at the time at which it is due. Other nodes have none of this.
Method: real processes of `quorderd --dev --temporary`.
"""

import json
import os
import pathlib
import signal
import subprocess
import tempfile
import unittest

import harness
from harness import BUILD, HANG, Gone, Refused

QUORDERD = BUILD / "src" / "server" / "quorderd"
DEV = ("--dev", "--listen", "127.0.0.1:0")
SECOND = 1_000_000
MINUTE, HOUR, DAY = 60 * SECOND, 3600 * SECOND, 86400 * SECOND

CHAIN = """
machine: chain
version: 1
initial: A
states:
  A: {timeout: {after: 30m, event: remind}}
  B: {timeout: {after: 2h, event: cancel}}
  C: {final: true}
events: {remind: {from: A, to: B}, cancel: {from: B, to: C}}
"""
KEPT = CHAIN.replace("chain", "kept") + "keep: 30d\nattributes: {who: {type: string, personal: true}}\n"
REMINDED = """
machine: reminded
version: 1
initial: A
states:
  A: {timeouts: [{after: 20m, event: remind}, {after: 25m, event: remind}, {after: 30m, event: cancel}]}
  B: {final: true}
events: {remind: {from: A}, cancel: {from: A, to: B}}
"""
LOOP = """
machine: loop
version: 1
initial: A
states: {A: {timeout: {after: 1s, event: go}}, B: {timeout: {after: 1s, event: back}}, C: {final: true}}
events: {go: {from: A, to: B}, back: {from: B, to: A}, end: {from: [A, B], to: C}}
"""


class Process(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))

    def start(self, *words):
        process = harness.Process([QUORDERD, *DEV, *words], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                  stderr=subprocess.DEVNULL, text=True, cwd=self.directory,
                                  env=dict(os.environ, TMPDIR=str(self.directory)))
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        word, address = process.stdout.readline().split()
        self.assertEqual(word, "listening")
        connection = self.enterContext(harness.Connection(address, HANG))
        self.assertEqual(connection.call("hello")["leader"], address)
        return process, connection

    def assert_unknown(self, connection, method):
        with self.assertRaises(Refused) as caught:
            connection.call(method, wrong=1)
        self.assertEqual(caught.exception.code, "unknown_method")

    def test_it_ends_without_a_trace(self):
        for end in lambda process: process.stdin.close(), lambda process: process.send_signal(signal.SIGTERM):
            process, connection = self.start("--temporary")
            connection.call("machine.put", source=CHAIN)
            connection.call("order.create", id="o-1", machine="chain")
            self.assert_unknown(connection, "clock.advance")
            self.assertEqual(len(list(self.directory.iterdir())), 1)
            end(process)
            self.assertEqual((process.wait(HANG), process.stdout.read()), (0, ""))
            self.assertEqual(list(self.directory.iterdir()), [])

    def test_a_lasting_node_has_no_methods_for_tests(self):
        process, connection = self.start()
        process.stdin.close()
        self.assert_unknown(connection, "clock.advance")
        self.assert_unknown(connection, "test.fault")
        process.terminate()
        self.assertEqual(process.wait(HANG), 0)
        self.assertEqual(self.start()[1].address, connection.address)

    def test_it_gets_no_other_members(self):
        connection = self.start("--temporary")[1]
        address = f"127.0.0.1:{harness.reserve_ports()}"
        done = harness.run([QUORDERD, "join", "--data", "real", "--listen", address, "--from",
                            connection.address], capture_output=True, text=True, cwd=self.directory,
                           timeout=HANG, check=False)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("runs with --temporary", done.stderr)
        for action in "replace", "move":
            with self.assertRaisesRegex(Refused, "runs with --temporary"):
                connection.call("member.change", action=action, id=1, address=address)
        self.assertEqual(len(connection.call("cluster.status")["members"]), 1)

    def test_invalid_command_lines(self):
        for words, text in ((["--temporary"], "--temporary needs --dev"),
                            ([*DEV, "--temporary", "--data", "x"], "excludes --data"),
                            ([*DEV, "--clock", "2026-01-01T00:00:00Z"], "--clock needs --temporary"),
                            ([*DEV, "--temporary", "--clock", "soon"], "--clock must be a time"),
                            ([*DEV, "--temporary", "--election-ms", "100"], "election_ms"),
                            (["--data", "x", "--listen", "127.0.0.1:0"], "a port from 1")):
            with harness.Process([QUORDERD, *words], stdin=subprocess.PIPE, stderr=subprocess.PIPE,
                                 text=True, cwd=self.directory,
                                 env=dict(os.environ, TMPDIR=str(self.directory))) as process:
                self.assertIn(text, process.stderr.read())
                self.assertEqual(process.wait(HANG), 2)
            self.assertEqual(list(self.directory.iterdir()), [])


class Clock(harness.Test):
    make_cluster = harness.TemporaryNode
    nodes = 1
    machines = (CHAIN, KEPT, REMINDED, LOOP, harness.TOGGLE)

    def setUp(self):
        self.connection = self.enterContext(self.cluster.connect(1, HANG))
        self.begin = self.now()

    def call(self, method, **params):
        return self.connection.call(method, **{"timeout_ms": 60_000, **params})

    def now(self):
        return self.call("ping")["at"]

    def advance(self, us):
        return self.call("clock.advance", to=self.now() + us)

    def times(self, order):
        return [(event["event"], event["at"] - self.begin) for event in self.cluster.history(1, order)]

    def test_a_chain_has_the_times_of_its_deadlines(self):
        self.assertEqual(self.begin, self.cluster.START)
        self.call("order.create", id="a", machine="chain")
        self.assertEqual(self.call("clock.advance", by_ms=600_000),
                         {"at": self.begin + 10 * MINUTE, "fired": 0})
        self.call("order.create", id="b", machine="chain")
        self.assertEqual(self.advance(20 * MINUTE - 1)["fired"], 0)
        self.assertEqual(self.advance(1)["fired"], 1)
        self.assertEqual(self.advance(3650 * DAY), {"at": self.begin + 30 * MINUTE + 3650 * DAY, "fired": 3})
        self.assertEqual(self.times("a"), [("create", 0), ("remind", 30 * MINUTE), ("cancel", 150 * MINUTE)])
        self.assertEqual(self.times("b"),
                         [("create", 10 * MINUTE), ("remind", 40 * MINUTE), ("cancel", 160 * MINUTE)])
        self.assertEqual(self.cluster.status(1)["time_ahead_ms"], 0)

    def test_several_timeouts_of_one_state(self):
        self.call("order.create", id="r", machine="reminded")
        self.assertEqual(self.advance(DAY)["fired"], 3)
        self.assertEqual(self.times("r")[1:],
                         [("remind", 20 * MINUTE), ("remind", 25 * MINUTE), ("cancel", 30 * MINUTE)])

    def test_many_orders_with_one_deadline(self):
        """More orders than one scan examines (QO_DEADLINE_LOOK_MAX)."""
        for part in range(21):
            self.call("order.batch", atomic=False, operations=[
                {"op": "create", "id": f"many-{part}-{n}", "machine": "chain"} for n in range(1000)])
        self.assertEqual(self.advance(DAY)["fired"], 42_000)

    def test_invalid_advances_leave_the_time(self):
        for params in ({"to": self.begin - 1}, {"by_ms": -1}, {}, {"by_ms": 1, "to": self.begin},
                       {"by_ms": 2**64 - 1}, {"to": 2**63 - 1}):
            self.refused(100, self.call, "clock.advance", **params)
        self.assertEqual(self.call("clock.advance", by_ms=0), {"at": self.begin, "fired": 0})

    def test_concurrent_advances_add_up(self):
        ids = self.connection.send_many([("clock.advance", {"by_ms": 1000, "timeout_ms": 60_000})] * 3)
        self.assertEqual([self.connection.wait(one)["at"] - self.begin for one in ids],
                         [SECOND, 2 * SECOND, 3 * SECOND])

    def test_an_endless_chain_ends_with_the_request(self):
        self.call("order.create", id="loop", machine="loop")
        self.refused(302, self.call, "clock.advance", by_ms=10**12, timeout_ms=100)
        self.call("order.transition", id="loop", event="end")
        self.assertEqual(self.advance(DAY)["fired"], 0)

    def test_erasure_and_removal_happen_when_they_are_due(self):
        self.call("order.create", id="k", machine="kept", attributes={"who": "eva"})
        self.call("order.forget", id="k", reason="a request")
        self.advance(30 * DAY)
        self.assertEqual(self.times("k")[-2:], [("cancel", 150 * MINUTE), ("@forget", 150 * MINUTE)])
        self.advance(150 * MINUTE - 1)
        self.assertEqual(self.call("order.get", id="k")["state"], "C")
        self.advance(1)
        self.refused(200, self.call, "order.get", id="k")

    def test_leases_expire_and_retries_become_due(self):
        def take(**params):
            return self.call("consumer.take", name="mail", **params)

        seq = self.call("order.create", id="t", machine="toggle")["seq"]
        self.call("consumer.put", name="mail", from_seq=seq, lease_ms=60_000, retry_ms=[600_000, 600_000])
        self.assertEqual(take()["until"], self.begin + MINUTE)
        self.advance(MINUTE)
        self.assertEqual(self.call("consumer.parked", name="mail")["parked"][0]["retry_at"],
                         self.begin + 11 * MINUTE)
        self.advance(10 * MINUTE - 1)
        self.assertEqual(take()["events"], [])
        with self.cluster.connect(1, HANG) as worker:
            waiting = worker.send("consumer.take", {"name": "mail", "wait_ms": 60_000})
            self.advance(DAY)
            leased = worker.wait(waiting)
        self.assertEqual([(event["seq"], event["attempt"]) for event in leased["events"]], [(seq, 2)])
        self.assertEqual(leased["until"], self.now() + MINUTE)
        self.call("consumer.remove", name="mail")

    def test_faults_hit_one_write(self):
        create = {"id": "f", "machine": "toggle", "request_id": "r"}
        writes = (("order.create", create), ("order.transition", {"id": "f", "event": "go"}),
                  ("order.take", {"machine": "toggle", "state": "B", "event": "back"}),
                  ("order.batch", {"atomic": True,
                                   "operations": [{"op": "transition", "id": "f", "event": "go"}]}))
        for version, (method, params) in enumerate(writes, 1):
            self.call("test.fault", next="unavailable")
            self.call("machine.put", source=CHAIN)
            self.assertIs(self.refused(301, self.cluster.call, 1, method, **params)["applied"], False)
            self.call("test.fault", next="lost_answer")
            with self.assertRaisesRegex(Gone, "closed by the node"):
                self.cluster.call(1, method, **params)
            self.assertEqual(self.call("order.get", id="f")["version"], version)
        self.assertTrue(self.call("order.create", **create)["replayed"])
        self.refused(100, self.call, "test.fault", next="fire")

    def test_quorderctl(self):
        def run(*words):
            return harness.run([BUILD / "tools/ctl/quorderctl", "-e", self.cluster.address(1), "clock",
                                "advance", *words], capture_output=True, text=True, check=False)

        self.call("order.create", id="c", machine="chain")
        self.assertEqual(json.loads(run("3h", "-o", "json").stdout),
                         {"at": self.begin + 3 * HOUR, "fired": 2})
        self.assertEqual(run("2100-01-01T00:00:00Z").stdout,
                         "The time is 2100-01-01T00:00:00Z; 0 timeouts fired.\n")
        self.assertIn("never goes back", run("2026-01-01T00:00:00Z").stderr)
        self.assertEqual(run("soon").returncode, 2)
        self.call("order.create", id="endless", machine="loop")
        self.assertIn("did not finish", run("10000d", "--timeout", "500ms").stderr)
        self.call("order.transition", id="endless", event="end")
        self.assertIn("0 timeouts fired", run("0s").stdout)
