"""
Goal: a member that has lost its node directory does not vote. If the directory was created again,
the other members reject the member. A member with a wrong state stops itself. A member that was down
catches up.
Method: empty the directory of a member, or create it again. Restart a member while the log still has
the entries that it needs. Start a member whose digest (state hash) was changed.
"""

import shutil
import time

import pytest

import harness
from harness import Gone, scale
from system.members.short import LOG_BYTES, Short


class LostDirectory(harness.Test):
    machines = (harness.TOGGLE,)

    def test_neither_starts_nor_votes(self):
        client = self.cluster.client(self.rng)
        for i in range(20):
            client.call("order.create", id=f"e-{i}", machine="toggle", request_id="1")
        victim = self.cluster.others(self.cluster.leader())[0]
        others = self.cluster.others(victim)
        self.cluster.kill(victim)
        for path in self.cluster.data(victim).iterdir():
            shutil.rmtree(path) if path.is_dir() else path.unlink()
        for emptied in (True, False):
            if not emptied:
                self.cluster.data(victim).rmdir()
                self.cluster.data(victim).mkdir()
            done = self.cluster.run("restart", str(victim), check=False)
            self.assertEqual(done.returncode, 1, done.stdout)
            found = self.cluster.log(victim).read_text()
            self.assertIn("init", found.splitlines()[-1], "the log does not name the remedy")
            with self.assertRaises(Gone):
                self.cluster.call(victim, "ping")
            self.assertEqual(list(self.cluster.data(victim).iterdir()), [], "the directory was changed")
        # `cluster/local start` does not create the directory again either, and the other members
        # continue.
        self.assertEqual(self.cluster.run("start", check=False).returncode, 1)
        self.cluster.leader(others)
        for i in range(20):
            receipt = client.call("order.transition", id=f"e-{i}", event="go", request_id="2")
            self.assertEqual(receipt["version"], 2)
        # If one of the other two members is also down, there is no majority, because the member with
        # the empty directory does not vote.
        leader = self.cluster.leader(others)
        rest = [n for n in others if n != leader][0]
        self.cluster.kill(leader)
        self.cluster.run("restart", str(victim), check=False)
        call = self.cluster.connect(rest).call
        harness.eventually(lambda: call("hello")["leader"] is None, what="the loss of the leader")
        self.refused(301, call, "order.create", id="minority", machine="toggle")
        self.cluster.restart(leader)
        self.cluster.leader(others)
        client.call("order.create", id="majority", machine="toggle", request_id="m")
        client.close()

    def test_wrong_directories_are_rejected(self):
        server = harness.BUILD / "src" / "server" / "quorderd"
        foreign = self.cluster.directory / "foreign"
        foreign.mkdir()
        (foreign / "another file").write_text("keep me")
        done = harness.run([server, "--data", str(foreign)], capture_output=True, text=True,
                           timeout=harness.HANG, check=False)
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("init", done.stderr)
        done = harness.run([server, "init", "--data", str(foreign), "--id", "1", "--cluster",
                            "x", "--member", "1=127.0.0.1:9"], capture_output=True, text=True,
                           timeout=harness.HANG, check=False)
        self.assertNotEqual(done.returncode, 0, "init accepted a directory that is not empty")
        used = next(self.cluster.data(n) for n in self.cluster.all() if self.cluster.answers(n))
        done = harness.run([server, "init", "--data", str(used), "--id", "1",
                            "--cluster", "x", "--member", "1=127.0.0.1:9"],
                           capture_output=True, text=True, timeout=harness.HANG, check=False)
        self.assertNotEqual(done.returncode, 0, "init accepted a directory that is in use")
        self.assertEqual([p.name for p in foreign.iterdir()], ["another file"])


class CreatedAgain(harness.Test):
    machines = (harness.TOGGLE,)

    def init(self, n, shards):
        """Creates the directory of a member again while the other members run. Operators must never do
        this."""
        shutil.rmtree(self.cluster.data(n))
        status = self.cluster.call(self.cluster.leader(self.cluster.others(n)), "cluster.status")
        members = [word for m in status["members"]
                   for word in ("--member", f"{m['id']}={m['address']}")]
        harness.run([harness.BUILD / "src" / "server" / "quorderd", "init", "--data",
                     str(self.cluster.data(n)), "--id", str(n), "--cluster",
                     status["cluster_id"], "--shards", str(shards or status["shards"]),
                     *members], check=True, capture_output=True, timeout=harness.HANG)

    def test_other_members_reject_it(self):
        client = self.cluster.client(self.rng)
        client.call("order.create", id="r", machine="toggle", request_id="1")
        leader = self.cluster.leader()
        victim, rest = self.cluster.others(leader)
        for shards, reason in ((3, "birth"), (None, "incarnation")):
            with self.subTest(reason=reason):
                self.cluster.kill(victim)
                self.init(victim, shards)
                self.cluster.restart(victim)
                for n in (leader, rest):
                    harness.eventually(
                        lambda n=n: f"by={n} member={victim} reason={reason} "
                        in self.cluster.log(n).read_text(), what=f"link_refused in the log of node {n}")
        # The victim must not count for the majority, because its new directory does not have the writes
        # that it once acknowledged.
        self.cluster.kill(leader)
        call = self.cluster.connect(rest).call
        harness.eventually(lambda: call("hello")["leader"] is None, what="the loss of the leader")
        self.refused(301, call, "order.create", id="minority", machine="toggle")
        self.assertIsNone(self.cluster.call(victim, "hello")["leader"])
        self.cluster.restart(leader)
        self.cluster.leader([leader, rest])
        receipt = client.call("order.transition", id="r", event="go", request_id="2")
        self.assertEqual(receipt["version"], 2)
        client.close()


class WrongState(harness.Test):
    machines = (harness.TOGGLE,)
    exit_statuses = (14,)  # A different digest.

    def test_member_with_a_wrong_state_stops(self):
        """If only two members run and their digests differ, neither knows which of them is wrong. The
        third member breaks the tie."""
        client = self.cluster.client(self.rng)
        leader = self.cluster.leader()
        wrong, away = self.cluster.others(leader)
        self.cluster.kill_at_once([wrong, away])
        harness.run([harness.BUILD / "tests" / "support" / "other_digest",
                     str(self.cluster.data(wrong))], check=True, timeout=harness.HANG,
                    capture_output=True)
        self.cluster.restart(wrong)
        orders = 0

        def reports_difference(who, of):
            lines = self.cluster.log(who).read_text().splitlines()
            return any(" digest_differs " in line and f"member={of} " in line for line in lines)

        def write_until(what):
            """Creates orders until `what()` is true."""
            nonlocal orders
            until = time.monotonic() + harness.HANG
            while not what():
                self.assertLess(time.monotonic(), until, "no member reported the difference")
                client.call("order.create", id=f"d-{orders}", machine="toggle", request_id="1")
                orders += 1

        write_until(lambda: reports_difference(leader, wrong) and reports_difference(wrong, leader))
        self.assertFalse(self.cluster.ended(leader) or self.cluster.ended(wrong))
        self.cluster.restart(away)
        write_until(lambda: self.cluster.ended(wrong))
        self.assertIn("differs from that of 2 of 3 voters", self.cluster.log(wrong).read_text())
        write_until(lambda: orders % 300 == 0)  # The other two continue and agree.
        self.assertFalse(reports_difference(away, leader) or reports_difference(leader, away))
        self.assertFalse(self.cluster.ended(leader) or self.cluster.ended(away))
        client.close()


class Away(Short):
    def unreachable(self, others, n):
        """Returns the leader's view of member n if it is `unreachable`, otherwise None."""
        found = self.member(self.cluster.leader(others), n)
        return found if found["state"] == "unreachable" else None

    def test_member_that_missed_an_election_catches_up(self):
        """The log still has all the entries that the member needs, but no longer starts with
        entry 1."""
        client = self.cluster.client(self.rng)
        client.call("order.create", id="a", machine="toggle", request_id="a/1")
        self.fill(client, "a", 3 * LOG_BYTES)
        self.cluster.digests()
        for round_ in range(scale(1, 2, 10)):
            leader = self.cluster.leader()
            away, rest = self.cluster.others(leader)
            self.cluster.kill_at_once([leader, away])
            self.cluster.restart(leader)
            # This leader has a new term, which `away` does not know.
            leading = self.cluster.leader([leader, rest])
            self.cluster.outlast(leading, 500)  # It tries to reach `away` with ten heartbeats.
            found = harness.eventually(lambda: self.unreachable([leader, rest], away))
            self.assertIsNone(found["lag"], "the lag of an unreachable member is unknown")
            client.call("order.create", id=f"a-{round_}", machine="toggle", request_id="1")
            self.cluster.restart(away)
            self.cluster.digests()
            for n in self.cluster.all():
                for member in self.cluster.call(n, "cluster.status")["members"]:
                    self.assertNotEqual(member["state"], "needs_rebuild")
                self.assertNotIn("needs_rebuild", self.cluster.log(n).read_text())
        client.close()


@pytest.mark.long
class BoundedLog(Short):
    def test_the_log_is_bounded(self):
        client = self.cluster.client(self.rng)
        client.call("order.create", id="bounded", machine="toggle", request_id="1")
        self.fill(client, "bounded", 16 * LOG_BYTES)
        client.close()
        leader = self.cluster.leader()

        size = sum(p.stat().st_blocks * 512 for p in (self.cluster.data(leader) / "log").iterdir())
        print(f"log of the leader: {size >> 20} MiB", flush=True)
        # The log can be larger than LOG_BYTES: it keeps entries from before the last snapshot, and has
        # free and prepared segments of 8 MiB each.
        self.assertLess(size, 4 * LOG_BYTES + (40 << 20))
        self.assertGreater(size, LOG_BYTES, "this directory cannot be the log")
