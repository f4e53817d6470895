"""
Goal: a transfer of the leadership and an orderly stop of the leader disturb no client: no call of
libquorder fails, and the feed continues without a gap.
Method: a steady load (steady.c) on a real cluster. The test sends leader.transfer to random nodes, then
stops each leader with SIGTERM and restarts it. It prints the longest time without an answer.
"""

import signal

import harness
from system.clients.steady import Steady

EVENTS = 400  # The number of events between two changes of the leader.


class Transfer(harness.Test):
    machines = (harness.TOGGLE,)

    def transfer(self, asked, **params):
        """Repeats leader.transfer until it succeeds, since the target may be too slow on a busy host."""

        def done():
            try:
                return self.cluster.call(asked, "leader.transfer", **params)
            except harness.Refused as refused:
                assert refused.number in {100, *harness.TRY_AGAIN}, refused
                return None

        return harness.eventually(done, what="a transfer")

    def wait_for_events(self):
        def high_seq():
            return self.cluster.call(self.cluster.leader(), "feed.read", limit=1)["high_seq"]

        want = high_seq() + EVENTS
        harness.eventually(lambda: high_seq() >= want, what="the load")

    def test_repeated_transfers(self):
        count = harness.scale(6, 20, 50)
        steady = Steady(self.cluster, "round")
        leader = self.cluster.leader()
        for _ in range(count):
            self.wait_for_events()
            to = self.rng.choice(self.cluster.others(leader))
            answer = self.transfer(self.rng.choice(self.cluster.all()), to=to)
            self.assertEqual(answer, {"leader": self.cluster.address(to), "id": to})
            leader = self.cluster.leader()
        steady.finish(f"{count} transfers")

    def test_transfer_to_any_member(self):
        leader = self.cluster.leader()
        self.assertNotEqual(self.transfer(leader)["id"], leader)

    def test_refusals(self):
        leader = self.cluster.leader()
        with self.cluster.connect(leader) as connection:
            for to in 0, 9, 2**40:
                details = self.refused(100, connection.call, "leader.transfer", to=to)
                self.assertEqual(details["field"], "to")
        answer = self.transfer(leader, to=leader)  # The target is already the leader.
        self.assertEqual(answer["id"], leader)

    def command(self, *words):
        line = [str(harness.BUILD / "tools" / "ctl" / "quorderctl"), "leader", "transfer",
                *words, "-e", ",".join(self.cluster.addresses())]
        return harness.run(line, capture_output=True, text=True, timeout=harness.HANG, check=False)

    def test_command(self):
        to = self.cluster.others(self.cluster.leader())[0]

        def transfer():
            done = self.command(str(to))
            return done.stdout if done.returncode == 0 else None

        for _ in range(2):  # The second time, the member already leads.
            self.assertEqual(harness.eventually(transfer, what="a transfer"),
                             f"Member {to} ({self.cluster.address(to)}) is now the leader.\n")
        refused = self.command("9")
        self.assertEqual(refused.returncode, 1)
        self.assertIn("Member 9 cannot become the leader: it has no vote", refused.stderr)

    def test_orderly_stops_of_leaders(self):
        count = harness.scale(2, 6, 12)
        steady = Steady(self.cluster, "ended")
        # A stopping leader has one second to transfer its leadership. That may be too short on a busy
        # host, so the test requires only one successful transfer.
        handed_over = 0
        for _ in range(count):
            self.wait_for_events()
            leader = self.cluster.leader()
            self.cluster.signal(leader, signal.SIGTERM)
            harness.eventually(lambda: self.cluster.ended(leader), what="its end")
            text = self.cluster.log(leader).read_text(errors="replace")
            handed_over += "handed_over " in text.rpartition("hands_over ")[2]
            self.cluster.start()
            self.cluster.caught_up()
        steady.finish(f"{count} leaders ended")
        self.assertGreater(handed_over, 0, "no leader transferred its leadership")
