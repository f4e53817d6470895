"""
Goal: a member that needs entries which no log has any more fetches the state of another member by
itself. This is called a rebuild. Until the rebuild is done, the member does not return stale data. A
member is also rebuilt after damage to its files, and on an operator's request.
Method: keep a member down until the others have deleted the entries that it needs. Further tests
damage the log or the store of a member, or request a rebuild.
"""

import re
import urllib.request

import pytest

import harness
from harness import SERVER, Refused
from system.members.short import LOG_BYTES, Short

CORRUPTION = 13  # An exit status of quorderd.


class MissingEntries(Short):
    def first_index(self, n):
        """Returns the first index in the log of node n after its last snapshot, or 0."""
        found = re.findall(r" snapshot .*first_index=(\d+)", self.cluster.log(n).read_text())
        return int(found[-1]) if found else 0

    def states(self):
        """Returns the set of values that the leader reports in the field `state` of the members."""
        return {member["state"] for member in self.cluster.members().values()}

    def test_rebuilds_itself(self):
        client = self.cluster.client(self.rng)
        client.call("order.create", id="b", machine="toggle", request_id="b/1")
        leader = self.cluster.leader()
        behind = self.cluster.others(leader)[0]
        index, _ = self.cluster.digests()
        self.cluster.kill(behind)
        size, version = 6 * LOG_BYTES, 0
        while version == 0 or min(map(self.first_index, self.cluster.others(behind))) <= index + 1:
            version = self.fill(client, "b", size)
            # The next attempt writes more, because a slow disk delays the snapshots that delete old
            # entries.
            size += LOG_BYTES
        self.cluster.restart(behind)
        process = self.cluster.pid(behind)

        # At any time, a linearizable read through this member must return the newest version or an
        # error.
        def installed():
            try:
                read = self.cluster.call(behind, "order.get", id="b", timeout_ms=1000)
                self.assertEqual(read["version"], version)
            except harness.Gone:
                pass
            except Refused as refused:
                self.assertIn(refused.number, (300, 301, 303))
            return " reborn " in self.cluster.log(behind).read_text()

        harness.eventually(installed, what="the installation of the state")
        self.cluster.digests()
        self.assertFalse(self.cluster.ended(behind))
        self.assertEqual(self.cluster.pid(behind), process)
        self.assertEqual(self.cluster.history(behind, "b"), self.cluster.history(leader, "b"))
        harness.eventually(lambda: self.states() == {"leader", "follower"}, what="two followers")

        # The member votes and acknowledges writes again: it and the leader alone are a majority.
        leader = self.cluster.leader()
        rest = [n for n in self.cluster.all() if n not in (leader, behind)]
        self.cluster.kill(rest[0] if rest else self.cluster.others(leader)[0])
        client.call("order.transition", id="b", event=harness.toggle_event(version + 1),
                    request_id="b/again")
        client.close()


@pytest.mark.smoke
class OnRequest(Short):
    def test_operator_requests_a_rebuild(self):
        client = self.cluster.client(self.rng)
        client.call("order.create", id="h", machine="toggle", request_id="h/1")
        self.fill(client, "h", LOG_BYTES // 8)
        leader = self.cluster.leader()
        chosen = self.cluster.others(leader)[0]
        harness.eventually(lambda: self.accepts(client, "rebuild", chosen), what="a rebuild")
        log = self.cluster.log(chosen)
        harness.eventually(lambda: " counts_again " in log.read_text(), what="the end of the rebuild")
        self.assertIn(" reborn ", log.read_text())
        self.cluster.digests()
        client.close()

    def accepts(self, client, action, n):
        """Requests a change. Returns false if it was rejected because the cluster would lose its
        majority."""
        try:
            self.assertEqual(client.call("member.change", action=action, id=n)["id"], n)
            return True
        except Refused as refused:
            self.assertIn("would have no majority", refused.text)
            return False

    def count_rebuilds(self, n):
        return self.cluster.log(n).read_text().count(" counts_again ")

    def pause_during_rebuild(self, client, n):
        """Begins a rebuild of a member and pauses its process. Returns false if that was impossible,
        or if the rebuild had already ended."""
        before = self.count_rebuilds(n)
        if not self.accepts(client, "rebuild", n):
            return False  # The leader does not know yet that the last rebuild has ended.
        self.cluster.suspend([n])
        if self.count_rebuilds(n) == before:
            return True
        self.cluster.resume([n])
        return False

    def test_votes_that_are_needed_during_a_rebuild(self):
        """A rebuilding member cannot vote, so the other voters must stay. If there are only two
        voters, neither can be rebuilt."""
        leader = self.cluster.leader()
        chosen, rest = self.cluster.others(leader)
        client = self.cluster.at(leader)
        harness.eventually(lambda: self.pause_during_rebuild(client, chosen), what="a rebuild")
        counted = self.count_rebuilds(chosen)
        try:
            for action in "demote", "remove", "rebuild":
                self.assertFalse(self.accepts(client, action, rest), action)
        finally:
            self.cluster.resume([chosen])
        harness.eventually(lambda: self.count_rebuilds(chosen) > counted, what="the end of the rebuild")
        harness.eventually(lambda: self.accepts(client, "demote", rest),
                           what="the removal of the other vote")
        self.assertFalse(self.accepts(client, "rebuild", chosen))
        self.assertTrue(self.accepts(client, "promote", rest))
        client.close()


def damage_log(data):
    """Flips a bit in one of the first entries of the log, which were synced long ago."""
    segment = min((data / "log").glob("segment-*"))
    with open(segment, "r+b") as file:
        file.seek(4096 + 40)
        byte = file.read(1)[0]
        file.seek(4096 + 40)
        file.write(bytes([byte ^ 16]))


class DamagedLog(Short):
    def test_abstains_until_the_rebuild_is_complete(self):
        client = self.cluster.client(self.rng)
        client.call("order.create", id="d", machine="toggle", request_id="d/1")
        version = self.fill(client, "d", LOG_BYTES // 4)
        leader = self.cluster.leader()
        damaged, rest = self.cluster.others(leader)
        self.cluster.kill(damaged)
        damage_log(self.cluster.data(damaged))
        # The damaged member abstains, that is, it does not vote, until a majority has confirmed the
        # leader. Killing `rest` prevents such a majority, so the member keeps abstaining.
        self.cluster.kill(rest)
        self.cluster.restart(damaged)
        log = self.cluster.log(damaged)
        harness.eventually(lambda: " reborn " in log.read_text(), what="the installation of the state")
        (damage,) = (line for line in log.read_text().splitlines() if " log_damaged " in line)
        self.assertIn("This member fetches a snapshot from another member", damage)
        self.assertNotIn("replace", damage)
        # The abstaining member does not vote, so there can be no new leader until the old one
        # returns.
        self.cluster.kill(leader)
        self.cluster.restart(rest)
        call = self.cluster.connect(rest).call
        self.cluster.outlast(rest, 2000)  # Its election timer expires at least twice.
        self.assertIsNone(call("hello")["leader"], "the abstaining member has voted")
        self.assertNotIn(" counts_again ", log.read_text())
        self.cluster.restart(leader)
        harness.eventually(lambda: " counts_again " in log.read_text(), what="the end of the rebuild")
        client.call("order.transition", id="d", event=harness.toggle_event(version + 1),
                    request_id="d/again")
        self.cluster.digests()
        self.assertEqual(self.cluster.history(damaged, "d"), self.cluster.history(leader, "d"))
        client.close()


class DamagedLogOfFirstMember(Short):
    nodes = 1

    def test_members_that_joined_later_are_counted(self):
        for n in 2, 3:
            self.cluster.join(n)
        harness.eventually(lambda: [m["role"] for m in self.cluster.members().values()] == ["voter"] * 3,
                           what="three voters")
        self.cluster.digests()
        self.cluster.kill(1)
        damage_log(self.cluster.data(1))
        self.cluster.restart(1)
        harness.eventually(lambda: " counts_again " in self.cluster.log(1).read_text(),
                           what="the end of the rebuild")
        self.cluster.digests()


class DamagedStore(Short):
    """The store of a member is damaged, but its log is not."""

    @staticmethod
    def rebuild_at(data):
        return harness.run([SERVER, "rebuild", "--data", data], capture_output=True, text=True,
                           timeout=harness.HANG, check=False)

    def rebuild(self, n):
        return self.rebuild_at(self.cluster.data(n))

    def damage(self, n):
        """Overwrites RocksDB's list of files."""
        for manifest in (self.cluster.data(n) / "store").rglob("MANIFEST-*"):
            manifest.write_bytes(b"x" * manifest.stat().st_size)

    def test_rebuild_after_the_command(self):
        client = self.cluster.client(self.rng)
        client.call("order.create", id="s", machine="toggle", request_id="s/1")
        version = self.fill(client, "s", 2 * LOG_BYTES)
        damaged = self.cluster.others(self.cluster.leader())[0]
        self.assertIn("in use", self.rebuild(damaged).stderr, "a running node must be rejected")
        self.cluster.kill(damaged)
        self.damage(damaged)
        ended = harness.run([SERVER, "--data", self.cluster.data(damaged)], capture_output=True,
                            text=True, timeout=harness.HANG, check=False)
        self.assertEqual(ended.returncode, CORRUPTION, ended.stderr)
        self.assertIn("quorderd rebuild", ended.stderr, "the remedy is missing")
        for _ in range(2):  # The command can be repeated.
            done = self.rebuild(damaged)
            self.assertEqual(done.returncode, 0, done.stderr)
        self.cluster.restart(damaged)
        log = self.cluster.log(damaged)
        harness.eventually(lambda: " counts_again " in log.read_text(), what="the end of the rebuild")
        client.call("order.transition", id="s", event=harness.toggle_event(version + 1),
                    request_id="s/again")
        self.cluster.digests()
        self.assertEqual(self.cluster.history(damaged, "s"), self.cluster.history(1, "s"))
        self.assertFalse((self.cluster.data(damaged) / "store.damaged").exists())
        client.close()

    def test_metrics_while_waiting_for_a_state(self):
        waits, *others = self.cluster.all()
        self.cluster.kill(waits)
        done = self.rebuild(waits)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.cluster.suspend(others)
        try:
            self.cluster.restart(waits)
            with urllib.request.urlopen(f"http://{self.cluster.address(waits)}/metrics") as answer:
                self.assertIn("\nquorder_term 0\n", answer.read().decode())
            self.assertTrue(self.cluster.answers(waits))
        finally:
            self.cluster.resume(others)
        self.cluster.digests()

    def test_rebuild_is_rejected_without_enough_members(self):
        for count, remedy in (1, "restore a backup"), (2, "quorderd recover"):
            few = self.cluster.directory / f"few-{count}"
            members = [f"--member={n}={self.cluster.address(8 + n)}" for n in range(1, count + 1)]
            harness.run([SERVER, "init", "--data", few, "--cluster", "few", "--id", "1", *members],
                        check=True, capture_output=True)
            done = self.rebuild_at(few)
            self.assertEqual(done.returncode, 11)
            self.assertIn(remedy, done.stderr)
