"""
Goal: members of the last release outvote an updated member whose state is wrong.
Method: change the digest in the store of a stopped member, and start it with this build.
"""

import harness
from release import updates

pytestmark = updates.MARKS


class WrongUpdate(updates.Updates):
    machines = (harness.TOGGLE,)
    exit_statuses = (14,)

    def test_the_updated_member_stops(self):
        self.cluster.kill(3)
        harness.run([harness.BUILD / "tests/support/other_digest", self.cluster.data(3)], check=True,
                    capture_output=True, timeout=harness.HANG)
        done = harness.run([harness.SERVER, "--data", self.cluster.data(3)], capture_output=True, text=True,
                           timeout=harness.HANG)
        self.assertEqual(done.returncode, 14, done.stderr)
        self.assertTrue((self.cluster.data(3) / "store/wrong").exists())
        self.assertFalse(self.cluster.ended(1) or self.cluster.ended(2))
