"""
Goal: the last release does not start on a directory of a higher level, even if the node was killed just
after the level was raised.
Method: single nodes. Without the file `committed`, which a power cut can lose, a node does not execute its
log before it opens its port.
"""

import harness
from harness import BUILD, eventually
from release import updates

pytestmark = updates.MARKS


def run_last_release(cluster):
    if not cluster.ended(1):
        cluster.run("kill", "1")
    (cluster.data(1) / "committed").unlink(missing_ok=True)
    server = updates.LAST_BUILD / "src/server/quorderd"
    return harness.run([server, "--data", cluster.data(1)], capture_output=True, text=True,
                       timeout=harness.HANG)


class Upgraded(updates.Updates):
    nodes = 1

    def test_after_a_kill(self):
        for build in BUILD, updates.LAST_BUILD, BUILD:
            self.restart_with(1, build)
        self.assertTrue(eventually(self.upgrade)["changed"])
        done = run_last_release(self.cluster)
        self.assertEqual(done.returncode, 17, done.stderr)
        self.assertNotIn(" started ", done.stderr)
        self.cluster.run("restart", "1", environment={"QUORDER_BUILD": str(BUILD)})
        self.assertEqual(self.cluster.call(1, "cluster.status")["level"], updates.LEVEL)


class New(harness.Test):
    nodes = 1
    machines = (harness.TOGGLE,)

    def test_after_a_kill(self):
        done = run_last_release(self.cluster)
        self.assertEqual(done.returncode, 17, done.stderr)
        self.assertRegex(done.stderr, "needs level|store has level")
