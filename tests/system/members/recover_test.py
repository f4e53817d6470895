"""
Goal: a cluster that has permanently lost its majority can be recovered from a surviving member. The
recovered cluster keeps the data of this member, has a new epoch (id of the feed), and rejects the
old members.
Method: kill all three nodes, recover one of them, and let a new node join it.
"""

import contextlib
import time

import harness
from harness import Refused

QUORDERD = harness.BUILD / "src" / "server" / "quorderd"


class Survivor(harness.Test):
    machines = (harness.TOGGLE,)

    def recover(self, n, *words):
        return harness.run([QUORDERD, "recover", "--open", "--data", self.cluster.data(n), *words],
                           capture_output=True, text=True, timeout=harness.HANG, check=False)


class Recover(Survivor):
    def test_one_survivor(self):
        client = self.cluster.client(self.rng)
        for i in range(100):
            client.call("order.create", id=f"r-{i}", machine="toggle", request_id="1")
        client.close()
        self.cluster.digests()
        before = self.cluster.call(3, "cluster.status")
        self.assertIn("in use", self.recover(3).stderr, "a running node must be rejected")
        self.cluster.kill_at_once([1, 2, 3])
        self.assertIn("ends with entry", self.recover(3, "--look").stdout)
        done = self.recover(3)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn("NEVER START THE OTHER MEMBERS", done.stdout)
        self.assertIn(f"join --from {self.cluster.address(3)} ", done.stdout)

        self.cluster.restart(3)
        one = self.cluster.at(3)
        one.call("order.transition", id="r-7", event="go", request_id="2")
        after = self.cluster.call(3, "cluster.status")
        self.assertGreater(after["epoch"], before["epoch"])
        self.assertEqual([m["id"] for m in after["members"]], [3])
        self.assertIn("in use", self.recover(3, "--look").stderr, "a running node must be rejected")
        with self.assertRaises(Refused) as refused:
            self.cluster.call(3, "feed.read", from_seq=5, epoch=before["epoch"])
        self.assertEqual(refused.exception.number, 210)

        # An old member stops, even in a cluster without a secret.
        old = harness.run([harness.SERVER, "--data", self.cluster.data(2)], capture_output=True, text=True,
                          timeout=harness.HANG)
        self.assertEqual(old.returncode, harness.REMOVED, old.stderr)

        self.cluster.run_joined(4, "join", "--listen", self.cluster.address(4), "--from",
                                self.cluster.address(3))
        harness.eventually(lambda: len(self.cluster.call(3, "cluster.status")["members"]) == 2,
                           what="a new member")
        harness.eventually(lambda: " joined node=4 " in self.cluster.log(4).read_text(),
                           what="the state on the new member")
        self.assertEqual(self.cluster.history(4, "r-7"), self.cluster.history(3, "r-7"))
        self.assertEqual([m["id"] for m in self.cluster.call(3, "cluster.status")["members"]],
                         [3, 4], "the id of a lost member was reused")
        one.close()


class EarlyReader(Survivor):
    def subscribe_at_once(self, **position):
        """Does not pause, because the new epoch begins milliseconds after the port opens."""
        end = time.monotonic() + harness.HANG
        while time.monotonic() < end:
            with contextlib.suppress(harness.Gone):
                return self.cluster.call(3, "feed.subscribe", credit=1, **position)
        return self.fail("the port stays closed")

    def test_the_old_epoch_is_never_served(self):
        self.cluster.digests()
        self.cluster.kill_at_once([1, 2])
        for attempt in range(5):
            epoch = self.cluster.call(3, "hello")["epoch"]
            self.cluster.kill(3)
            self.assertEqual(self.recover(3).returncode, 0)
            self.cluster.run_joined(3)
            with self.assertRaises(Refused) as refused:
                self.subscribe_at_once(from_seq=9, epoch=epoch)
            self.assertRegex(str(refused.exception), "unavailable|position_lost")
            with self.cluster.at(3) as client:
                client.call("order.create", id=f"o-{attempt}", machine="toggle", request_id="1")


class Abstaining(Survivor):
    def test_survivor_votes_again(self):
        """The survivor was rebuilt and still abstains. If it continued to abstain, it could not elect a
        leader together with the first new member."""
        self.cluster.digests()
        self.cluster.kill_at_once([1, 2, 3])
        (self.cluster.data(3) / "silent").touch()
        self.assertEqual(self.recover(3).returncode, 0)
        self.cluster.restart(3)
        join = ("join", "--listen", self.cluster.address(4), "--from", self.cluster.address(3))
        self.cluster.run_joined(4, *join)
        harness.eventually(lambda: " joined node=4 " in self.cluster.log(4).read_text(),
                           what="the vote of the new member")
        self.cluster.kill(3)
        self.cluster.restart(3)
        self.cluster.leader([3, 4])


class Failed(Survivor):
    def test_member_stays_in_its_cluster(self):
        self.cluster.kill(3)
        log = self.cluster.data(3) / "log"
        log.rename(log.with_name("elsewhere"))
        self.assertIn("cannot open", self.recover(3).stderr)
        log.with_name("elsewhere").rename(log)
        self.cluster.restart(3)
        self.cluster.leader()


class Incomplete(Survivor):
    """The survivor was being rebuilt from the state of another member."""

    def assert_rejected(self, n, *phrases):
        identity = self.cluster.data(n) / "identity"
        before = identity.read_bytes()
        for words in (("--look",), ()):
            done = self.recover(n, *words)
            self.assertEqual(done.returncode, 11, done.stdout)
            for phrase in phrases:
                self.assertIn(phrase, done.stderr)
        self.assertEqual(identity.read_bytes(), before)

    def test_discarded_store(self):
        self.cluster.kill(3)
        harness.run([QUORDERD, "rebuild", "--data", self.cluster.data(3)], check=True,
                    capture_output=True, timeout=harness.HANG)
        self.assert_rejected(3, "store.damaged", "recover another member")

    def test_fetched_state(self):
        """The directory is empty, as after a crash in the last step of an installation."""
        self.cluster.kill(2)
        (self.cluster.data(2) / "reborn").mkdir()
        self.assert_rejected(2, "reborn", "start the node")
        self.cluster.restart(2)
        self.cluster.kill_at_once([n for n in self.cluster.all() if not self.cluster.ended(n)])
        self.assertEqual(self.recover(2).returncode, 0)
