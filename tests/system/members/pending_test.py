"""
Goal: while a membership change waits for a member that never starts, operators can remove another
member, and can replace the pending change with a new one. They see the pending change and the client
that asked for it. A change that was cancelled does not cancel its successor in return.
Method: ask for the promotion of a standby (a member without a vote) that is down, and for a
replacement that never joins. Then remove members. Finally, move a member to the address of another
member, written differently.
"""

import json
import subprocess

import harness
from harness import CTL


class Members(harness.Test):
    machines = (harness.TOGGLE,)
    flags = harness.CALM  # An election would end the changes that wait.
    exit_statuses = (harness.REMOVED,)

    def ask(self, n, name, **change):
        """Sends node n a change that will stay pending. Returns the connection and the msgid."""
        connection = self.cluster.connect(n)
        connection.call("hello", client=name)
        return connection, connection.send("member.change", dict(change, timeout_ms=60000))

    def pending(self):
        return self.cluster.call(self.cluster.leader(self.running), "cluster.status").get("change")

    def wait_pending(self, **change):
        def found():
            seen = self.pending() or {}
            return seen if {key: seen.get(key) for key in change} == change else None
        return harness.eventually(found, what=f"the pending change {change}")

    def check_replaced(self, asked, reason):
        connection, msgid = asked
        with self.assertRaises(harness.Refused) as refused:
            connection.wait(msgid)
        self.assertEqual(refused.exception.number, 100)
        self.assertIn(reason, refused.exception.text)
        connection.close()

    def ask_running(self, status, *words):
        return self.ctl(*words, status=status, endpoints=map(self.cluster.address, self.running)).output


class Pending(Members):
    def test_gives_way(self):
        self.running = self.cluster.all()
        self.cluster.join(4, "--standby")
        harness.eventually(lambda: self.cluster.members(1).get(4, {}).get("role") == "standby",
                           what="a standby")
        self.cluster.kill(4)
        leader = self.cluster.leader(self.running)
        follower, dead = (n for n in self.running if n != leader)
        # The standby misses this write, so its promotion has to wait.
        with self.cluster.at(leader) as client:
            client.call("order.create", id="p", machine="toggle")

        first = self.ask(follower, "night shift", action="promote", id=4)
        seen = self.wait_pending(action="promote", id=4)
        self.assertRegex(seen["client"], r'^127\.0\.0\.1:\d+ name="night shift"$')
        self.assertIn("pending: promote member 4, requested by 127.0.0.1:",
                      self.ask_running(0, "member", "list"))
        self.assertEqual(json.loads(self.ask_running(0, "member", "list", "-o", "json"))["change"], seen)
        with self.cluster.connect(leader) as other:  # Only one change can be pending at a time.
            self.refused(100, other.call, "member.change", action="demote", id=dead)

        self.cluster.kill(dead)
        self.running = [leader, follower]
        self.ask_running(0, "member", "remove", str(dead))
        self.check_replaced(first, f"Member {dead} is being removed instead")
        self.assertNotIn(dead, self.cluster.members(leader))
        self.assertIsNone(self.pending())

        # A change stays pending for a while after its last client has given up.
        with self.cluster.connect(leader) as impatient:
            with self.assertRaises(harness.Refused):
                impatient.call("member.change", action="promote", id=4, timeout_ms=50)
            impatient.call("feed.read", wait_ms=200)  # Returns after the leader has released the request.
            second = self.ask(leader, "", action="replace", id=4, address=self.cluster.address(9))
            self.wait_pending(action="replace", id=4, address=self.cluster.address(9))
            # The client has missed the cancellation. Its next request cancels nothing in return.
            self.refused(100, impatient.call, "member.change", action="promote", id=4)
        self.assertEqual(self.pending()["action"], "replace")
        third = self.ask(leader, "", action="promote", id=4)
        self.check_replaced(second, "Member 4 is being promoted instead")
        self.ask_running(0, "member", "remove", "4")
        self.check_replaced(third, "Member 4 is being removed instead")

        # The follower's address, written differently.
        there = self.cluster.address(follower).replace("127.0.0.1", "localhost")
        self.assertIn(f"member {follower} of cluster",
                      self.ask_running(1, "member", "move", str(leader), there))
        # The leader rejects the address too, so the check does not depend on quorderctl.
        why = self.refused(100, self.cluster.call, leader, "member.change", action="move", id=leader,
                           address=there)
        self.assertEqual(why["field"], "id")
        self.assertEqual(self.cluster.members(leader)[leader]["address"],
                         self.cluster.address(leader))


class Cancelled(Members):
    def test_cancelled_promotion_ends(self):
        self.running = self.cluster.all()
        harness.run([harness.BUILD / "src/server/quorderd", "join", "--data", self.cluster.data(4),
                     "--listen", self.cluster.address(4), "--from", self.cluster.address(1), "--no-start"],
                    check=True, capture_output=True)
        leader = self.cluster.leader()
        followers = self.cluster.others(leader)
        with harness.Process([CTL, "-e", self.cluster.address(followers[0]), "member", "promote", "4"],
                             stderr=subprocess.PIPE, text=True) as promotion:
            try:
                # By now a request has timed out, so libquorder does not trust a rejection.
                self.assertIn("Waiting", promotion.stderr.readline())
                self.wait_pending(action="promote", id=4)
                self.ask_running(0, "member", "remove", "4")
                self.assertEqual(promotion.wait(harness.HANG), 1)
                self.assertRegex(promotion.stderr.read(), "Member 4 (is being removed instead|was removed)")
            finally:
                promotion.kill()

        # A removal that waits for a majority is not cancelled by a promotion.
        self.cluster.suspend(followers)
        with self.cluster.connect(leader) as connection:
            removal = connection.send("member.change", {"action": "remove", "id": followers[0], "force": True,
                                                        "timeout_ms": 60000})
            promotion = connection.send("member.change", {"action": "promote", "id": followers[0]})
            with self.assertRaises(harness.Refused) as refused:
                connection.wait(promotion)
            self.cluster.resume(followers)
            if refused.exception.number not in harness.UNSETTLED:  # Otherwise the leader has stepped down.
                self.assertIn("is being removed: one change at a time", refused.exception.text)
                harness.settled(connection, removal, "member.change",
                                {"action": "remove", "id": followers[0]})
