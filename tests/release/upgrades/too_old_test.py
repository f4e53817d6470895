"""
Goal: an earlier release does not start on a directory of a higher level, even if the node was killed just
after the level was raised.
Method: single nodes. Without the file `committed`, which a power cut can lose, a node does not execute its
log before it opens its port.
"""

import harness
from harness import BUILD, eventually
from release import updates


def run_release(release, cluster):
    if not cluster.ended(1):
        cluster.run("kill", "1")
    (cluster.data(1) / "committed").unlink(missing_ok=True)
    server = updates.old_build(release) / "src/server/quorderd"
    return harness.run([server, "--data", cluster.data(1)], capture_output=True, text=True,
                       timeout=harness.HANG)


class Upgraded(updates.Updates):
    release = updates.LAST
    pytestmark = updates.needs(release)
    nodes = 1

    def test_after_a_kill(self):
        for build in BUILD, updates.old_build(self.release), BUILD:
            self.restart_with(1, build)
        self.assertTrue(eventually(self.upgrade)["changed"])
        done = run_release(self.release, self.cluster)
        self.assertEqual(done.returncode, 17, done.stderr)
        self.assertNotIn(" started ", done.stderr)
        self.cluster.run("restart", "1", environment={"QUORDER_BUILD": str(BUILD)})
        self.assertEqual(self.cluster.call(1, "cluster.status")["level"], updates.LEVEL)


class Unchecked(harness.Test):
    """Releases before 0.4.0 do not check the level of a store, so they must be unable to decode it."""

    release = "67f8a2dc"
    pytestmark = updates.needs(release)
    nodes = 1
    machines = (harness.TOGGLE,)

    def test_after_a_stop(self):
        self.cluster.stop()
        done = run_release(self.release, self.cluster)
        self.assertEqual(done.returncode, 13, done.stderr)
        self.assertNotIn(" started ", done.stderr)


class New(harness.Test):
    release = updates.LAST
    pytestmark = updates.needs(release)
    nodes = 1
    machines = (harness.TOGGLE,)

    def test_after_a_kill(self):
        done = run_release(self.release, self.cluster)
        self.assertEqual(done.returncode, 17, done.stderr)
        self.assertRegex(done.stderr, "needs level|store has level")
