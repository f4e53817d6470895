"""
Goal: members of an earlier release outvote an updated member whose state is wrong.
Method: change the digest in the store of a stopped member, and start it with this build.
"""

import itertools

import harness
from release import updates


class WrongUpdate(updates.Updates):
    machines = (harness.TOGGLE,)
    exit_statuses = (14,)

    def change_digest(self):
        self.cluster.kill(3)
        harness.run([harness.BUILD / "tests/support/other_digest", self.cluster.data(3)], check=True,
                    capture_output=True, timeout=harness.HANG)

    def check_outvoted(self):
        self.assertTrue((self.cluster.data(3) / "store/wrong").exists())
        self.assertFalse(self.cluster.ended(1) or self.cluster.ended(2))


class AtOnce(WrongUpdate):
    release = updates.LAST
    pytestmark = updates.needs(release)

    def test_the_updated_member_stops(self):
        self.change_digest()
        done = harness.run([harness.SERVER, "--data", self.cluster.data(3)], capture_output=True, text=True,
                           timeout=harness.HANG)
        self.assertEqual(done.returncode, 14, done.stderr)
        self.check_outvoted()


class AtMark(WrongUpdate):
    """Releases before 0.4.0 compare digests only at marks in the log."""

    release = "67f8a2dc"
    pytestmark = updates.needs(release)

    def test_the_updated_member_stops(self):
        self.change_digest()
        self.cluster.run("restart", "3", environment={"QUORDER_BUILD": str(harness.BUILD)})
        self.cluster.caught_up()
        self.assertIn("members 1 and 3 differ", self.ctl("cluster", "status", "--check", status=1).output)
        numbers = itertools.count()
        with self.cluster.client() as client:
            def has_ended():
                for n in itertools.islice(numbers, 64):
                    client.call("order.create", id=f"o-{n}", machine="toggle", request_id="1")
                return self.cluster.ended(3)
            harness.eventually(has_ended, what="the end of the wrong member")
        self.check_outvoted()
