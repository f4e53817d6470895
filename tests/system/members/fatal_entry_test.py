"""
Goal: if an entry stops a node, its log names the entry, and `recover --until` keeps exactly the earlier ones.
Method: a node with the deliberate mistakes of support/fatal_entry.c. runbooks_test.py does the same with
three members.
"""

import itertools
import os
import shutil
import signal
import struct

import harness

FAULTY = harness.BUILD / "tests/support/fatal/quorderd"

EXPIRING = """
machine: expiring
version: 1
initial: NEW
attributes: {due: {type: timestamp}, note: {type: string}}
states: {NEW: {timeout: {at: due, event: expire}}, EXPIRED: {final: true}}
events:
  edit:   {from: NEW, accepts: [due, note]}
  expire: {from: NEW, to: EXPIRED}
"""


class OneNode(harness.Test):
    nodes = 1
    machines = (harness.TOGGLE, EXPIRING)

    def setUp(self):
        self.data = self.cluster.data(1)

    def call(self, method, **params):
        with self.cluster.at(1) as client:
            return client.call(method, **params)

    def write(self, method, **params):
        return self.call(method, request_id=str(self.rng.getrandbits(64)), **params)

    def stop(self, number=signal.SIGKILL):
        self.cluster.signal(1, number)
        self.cluster.processes[1].wait(harness.HANG)
        self.assertIsNone(self.cluster.processes[1].fault())  # Before the next process writes to the log.

    def start(self, *flags, program=harness.SERVER):
        return self.cluster.spawn(1, [program, "--data", self.data, *flags])

    def recover(self, *words, status=0, program=harness.SERVER, **options):
        done = harness.run([program, "recover", "--open", "--data", self.data, *words], capture_output=True,
                           text=True, timeout=harness.HANG, **options)
        self.assertIn(status, (None, done.returncode), done.stderr)
        return done

    def last_index(self):
        return self.cluster.status(1)["digest"]["index"]


class Named(OneNode):
    def await_end(self, status):
        """Returns the node's log. The harness must have noticed the failure."""
        process = self.cluster.processes[1]
        self.assertEqual(process.wait(harness.HANG), status)
        self.assertTrue(process.fault())
        return self.cluster.log(1).read_text()

    def end_with(self, order, status):
        """Sends an entry whose second command is fatal. Returns its index and the node's log."""
        self.stop()
        self.start(program=FAULTY)
        self.write("order.create", id=order, machine="toggle")
        index = self.last_index() + 1
        with self.assertRaises(harness.Gone):
            self.cluster.call(1, "order.batch", atomic=False, operations=[
                {"op": "create", "id": "dropped", "machine": "toggle", "request_id": "1"},
                {"op": "transition", "id": order, "event": "go", "request_id": "2"}])
        return index, self.await_end(status)

    def drop(self, order, index):
        output = self.recover("--until", f"@{index - 1}", program=FAULTY).stdout
        self.start(program=FAULTY)
        self.assertEqual(self.call("order.get", id=order)["version"], 1)
        self.refused(200, self.call, "order.get", id="dropped")
        return output

    def test_by_the_node_itself(self):
        os.environ["ASAN_OPTIONS"] += ":handle_segv=0"  # The node must handle the signal itself.
        for order, status, event in (("fatal-assertion", -signal.SIGABRT, "assert_failed"),
                                     ("fatal-error", 16, "fatal"),
                                     ("fatal-segv", -signal.SIGSEGV, "crashed")):
            index, log = self.end_with(order, status)
            self.assertRegex(log, rf" error {event} .* log_index={index} command=2\b")
            self.assertRegex(self.drop(order, index), rf'@{index} command=2 .* transition order="{order}"')

    def test_by_the_next_start(self):
        index, _ = self.end_with("fatal-kill", -signal.SIGKILL)
        for _ in range(2):  # The event loop records its position only for entries from before its start.
            self.start(program=FAULTY)
            log = self.await_end(-signal.SIGKILL)
        self.assertIn(f"entry_interrupted node=1 log_index={index} command=2 ", log)
        self.drop("fatal-kill", index)
        self.assertEqual(self.cluster.log(1).read_text().count(f" log_index={index} "),
                         log.count(f" log_index={index} "))

    def test_a_bug_in_the_decoder_does_not_stop_the_recovery(self):
        index, _ = self.end_with("fatal-decoder", -signal.SIGKILL)
        self.assertIn("This list is incomplete", self.drop("fatal-decoder", index))


class Until(OneNode):
    def prepare(self, order):
        """Stops the node with a creation in its store, and a transition only in its log. Returns the index
        before the transition."""
        self.write("order.create", id=order, machine="toggle")
        self.stop(signal.SIGTERM)
        self.start()
        self.write("order.create", id=f"{order}-2", machine="toggle")
        kept = self.last_index()
        self.call("order.transition", id=order, event="go", request_id="r", attributes={"note": "Ada's note"})
        self.stop()
        shutil.rmtree(self.data / "dropped", ignore_errors=True)
        return kept

    def assert_dropped(self, order, kept):
        (copy,) = self.data.glob("dropped/*.log")
        self.assertEqual(struct.unpack_from("<Q", copy.read_bytes()), (kept + 1,))
        self.assertIn(b"Ada's note", copy.read_bytes())
        self.assertIn(f'order="{order}" event="go" request_id="r"', copy.with_suffix(".txt").read_text())
        self.assertEqual([self.call("order.get", id=one)["version"] for one in (order, f"{order}-2")], [1, 1])

    def test_drops_and_keeps_a_copy(self):
        kept = self.prepare("a")
        output = self.recover("--until", f"@{kept}").stdout
        self.assertIn(f"Dropping the entries {kept + 1} to {kept + 1}", output)
        self.assertIn("erasure does not reach it", output)
        self.start()
        self.assert_dropped("a", kept)
        self.first(self.call("order.transition", id="a", event="go", request_id="r"))
        before, after = self.cluster.history(1, "a")
        self.assertGreater(after["epoch"], before["epoch"])

    def test_refusals_and_look_change_nothing(self):
        kept = self.prepare("b")
        identity = (self.data / "identity").read_bytes()
        for words, status, phrase in ((("--until", "@2"), 11, "the store is past @2"),
                                      (("--until", "@2", "--look"), 11, "the store is past @2"),
                                      (("--until", f"@{kept + 2}"), 11, f"ends with entry {kept + 1}"),
                                      (("--until", str(kept)), 2, "must be @"),
                                      (("--until", "1970-01-01T00:00:00Z"), 2, "must be"),
                                      (("--cluster", "No Id"), 2, "invalid cluster id")):
            self.assertIn(phrase, self.recover(*words, status=status).stderr)
        self.assertRegex(self.recover("--until", f"@{kept}", "--look").stdout, r'would drop.*\n.* order="b"')
        (self.data / "dropped").touch(exist_ok=False)  # The copy cannot be written.
        self.assertIn("nothing was dropped", self.recover("--until", f"@{kept}", status=11).stderr)
        (self.data / "dropped").unlink()
        self.assertEqual((self.data / "identity").read_bytes(), identity)
        self.start()
        self.assertEqual(self.call("order.get", id="b")["version"], 2)

    def test_interrupted_at_every_sync(self):
        kept, refusals = self.prepare("c"), 0
        for sync in itertools.count(1):
            done = self.recover("--until", f"@{kept}", "--cluster", "renamed", status=None, program=FAULTY,
                                env=dict(os.environ, QO_KILL_AT_SYNC=str(sync)))
            if done.returncode != -signal.SIGKILL:
                break
            if (self.data / "recovering").exists():
                start = harness.run([harness.SERVER, "--data", self.data], capture_output=True, text=True,
                                    timeout=harness.HANG)
                self.assertIn("`quorderd recover` was interrupted", start.stderr)
                refusals += 1
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertGreater(refusals, 3)
        self.start()
        self.assert_dropped("c", kept)
        self.assertEqual(self.call("hello")["cluster_id"], "renamed")

    def test_the_node_outlives_the_file_of_its_position(self):
        """A write to the truncated file raises SIGBUS, as it does on a disk that has failed."""
        self.write("order.create", id="d", machine="toggle")
        os.truncate(self.data / "executing", 0)
        self.assertEqual(self.write("order.create", id="e", machine="toggle")["version"], 1)


class Paused(OneNode):
    def await_expiry(self, order):
        harness.eventually(lambda: self.call("order.get", id=order)["state"] == "EXPIRED",
                           what=f"the timeout of {order}")

    def assert_paused(self, *orders):
        """Timeouts fire in the sequence of their deadlines, so a later one shows that these were skipped."""
        later = f"later-{self.rng.getrandbits(64)}"
        self.write("order.create", id=later, machine="expiring", attributes={"due": 1})
        self.await_expiry(later)
        self.assertEqual({self.call("order.get", id=order)["state"] for order in orders}, {"NEW"})

    def amend(self, order):
        self.write("order.amend", id=order, reason="a mistake", attributes={"note": str(self.rng.random())})

    def test_until_the_order_is_amended(self):
        flags = [f"--pause-timeouts={order}" for order in ("a", "b", "c", "misspelt")]
        for order in "abc":
            self.write("order.create", id=order, machine="expiring", attributes={"due": 4 * 10**15})
        self.amend("a")  # Before the recovery, so it does not count.
        self.stop()
        self.recover()
        self.start(*flags)
        for order in "ab":
            self.write("order.transition", id=order, event="edit", attributes={"due": 1})
        self.assert_paused("a", "b")
        self.assertRegex(self.cluster.log(1).read_text(), r'timeouts_paused .*"misspelt" .* does not exist')

        self.amend("a")  # The deadline stays, and the leader's scans have passed it.
        self.await_expiry("a")
        self.amend("c")
        self.write("order.transition", id="c", event="edit", attributes={"note": "after the amendment"})
        self.stop()
        self.start(*flags)
        self.write("order.transition", id="c", event="edit", attributes={"due": 1})
        self.await_expiry("c")
        self.assert_paused("b")

        self.stop()
        self.start()
        self.await_expiry("b")
