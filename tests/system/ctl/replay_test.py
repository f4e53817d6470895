"""
Goal: `consumer replay` never skips an unprocessed event, and `consumer reset` reports those that it skips.
Method: make backlogs on a node whose clock the test moves, and run the commands that the messages advise.
A seeded worker compares `pending_seq` with the events that it has not finished.
"""

import shlex

import harness
from harness.quorderctl import ctl
from system.orders import notifications_test


class Replay(notifications_test.Base):
    make_cluster = harness.TemporaryNode
    nodes = 1

    def follow_advice(self, output):
        [line] = [line for line in output.splitlines() if line.startswith(f"  {harness.CTL}")]
        self.ctl(*shlex.split(line)[1:])

    def refuses(self, *words):
        before = self.listed()
        output = self.manage("replay", *words, status=4)
        self.assertEqual(self.listed(), before)
        return output

    def make_backlog(self):
        """Returns a finished event, a dead letter and two undelivered events."""
        self.act("put", machines=["parcel"])
        done = self.create("done")
        self.drain()
        dead = self.create("dead")
        self.fail_next(final=True)
        return done, dead, self.create("first"), self.create("second")

    def test_a_replay_keeps_the_backlog(self):
        done, dead, first, second = self.make_backlog()
        self.refuses("--since", "2030-01-01")
        self.follow_advice(self.refuses("--from-seq", first))
        self.assertEqual(self.seqs(), [dead, first, second])
        self.assertIn("future events", self.refuses("--from-seq", second + 2))
        for start in second + 1, second, done:
            self.assertEqual(self.manage("replay", "--from-seq", start), "")
            self.assertEqual(self.seqs(), list(range(start, second + 1)))

    def test_a_reset_can_be_reverted(self):
        _, dead, first, second = self.make_backlog()
        out, err = ctl("-e", self.cluster.address(1), "consumer", "--since=2030-01-01", "reset", self.name)
        self.assertEqual((out, self.seqs()), ("", []))
        self.assertIn(f"-e {self.cluster.address(1)} ", err)
        self.follow_advice(err)
        self.assertEqual(self.seqs(), [dead, first, second])
        self.assertEqual(self.manage("reset", "--from-seq", second + 1), "")

        muted = self.manage("reset", "--from-seq", second + 2)
        self.assertIn("skips all new events", muted)
        missed = self.create("missed")
        self.assertEqual(self.seqs(), [])
        self.follow_advice(muted)
        self.assertEqual(self.seqs(), [missed])

    def test_retention_leaves_other_machines(self):
        self.act("put")
        parcel = self.create("parcel")
        self.create("letter", "letter")
        self.cluster.advance(7200)
        self.assertEqual(self.listed("stopped", "pending_seq"), ["position_lost", parcel])
        for position in ("--from-seq", 1), ("--since", "2020-01-01"):
            self.assertIn("retention.md", self.refuses(*position))
        self.assertRegex(self.manage("reset", "--from-seq", 1), r"(?s)skipped.*oldest: 2026.*retention.md")

    def test_retention_leaves_nothing_to_skip(self):
        for machines in ["letter"], ["letter", "parcel"]:
            self.act("put", machines=machines)
            self.create(f"old-{len(machines)}", "letter")
            self.cluster.advance(7200)
            new = self.create(f"new-{len(machines)}", "letter")
            self.assertRegex(self.manage("replay", "--from-seq", 1), f"(?s)at seq {new}.*consumer start")
            self.manage("start")
            self.assertEqual(self.seqs(), [new])

        self.manage("replay", "--from-seq", 1)  # After a reset, retention would move this start.
        parcel = self.create("parcel")
        self.create("last", "letter")
        self.cluster.advance(7200)
        self.assertEqual(self.listed("stopped", "pending_seq"), ["position_lost", parcel])

    def test_the_advice_after_a_lost_position_outlasts_retention(self):
        self.act("put", machines=["letter", "parcel"])
        self.create("expired", "letter")
        self.cluster.advance(7200)
        remaining = self.create("remaining", "letter")
        self.assertRegex(self.manage("status"), r"(?s)keep\s+hold.*--since\s+now")
        self.ctl("keep", "hold", "catch-up")
        self.addCleanup(self.ctl, "keep", "release", "catch-up")
        self.follow_advice(self.refuses("--since", "2100-01-01"))  # The node's clock is not the real one.
        self.cluster.advance(7200)
        self.manage("start")
        self.assertEqual(self.seqs(), [remaining])

    def test_pending_seq_follows_a_worker(self):
        for order in "abcd":
            self.create(order)
        for skip_dead in False, True:
            self.act("put", events=["edit"], retry_ms=[60_000], skip_dead=skip_dead)
            pending = set()
            for _ in range(200):
                self.random_step(pending)
                self.assertEqual(self.listed("pending_seq"), [min(pending, default=None)])
            self.act("remove")

    def random_step(self, pending):
        step = self.rng.choice(("edit", "amend", "retry", "take", "take", "take"))
        if step == "edit":
            pending.add(self.send(self.rng.choice("abcd"), "edit", cents=1))
        elif step == "amend":
            self.amend(self.rng.choice("abcd"))
        elif step == "retry":
            self.act("retry")
        elif (taken := self.act("take", limit=1))["lease"]:
            self.assertEqual(self.listed("pending_seq"), [min(pending)])
            seq = taken["events"][0]["seq"]
            failed = self.rng.choice(([], [], [{"seq": seq}], [{"seq": seq, "final": True}]))
            self.act("done", lease=taken["lease"], failed=failed)
            if not failed:
                pending.remove(seq)
