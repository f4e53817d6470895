"""
Goal: members that still run the last release stop after a recovery too.
Method: this build recovers one member of a cluster of the last release, while the other two are suspended.
"""

import harness
from release import updates

pytestmark = updates.MARKS


class OldMembers(updates.Updates):
    machines = (harness.TOGGLE,)
    exit_statuses = (harness.REMOVED,)

    @classmethod
    def make_cluster(cls, *words):
        return super().make_cluster(*words, options=("--secret",))

    def test_stop_for_good(self):
        self.cluster.digests()
        self.cluster.kill(3)
        recover = [harness.SERVER, "recover", "--open", "--data", self.cluster.data(3), "--cluster", "new"]
        self.assertIn(b"a recovery is a drill", harness.output([*recover, "--look"]))
        self.cluster.suspend([1, 2])
        harness.output(recover)
        self.cluster.resume([1, 2])
        self.cluster.run_joined(3, "--secret-file", self.cluster.directory / "secret")
        for n in 1, 2:
            self.assertEqual(self.cluster.processes[n].wait(harness.HANG), harness.REMOVED)
        with self.cluster.at(3) as client:
            client.call("order.create", id="o", machine="toggle", request_id="1")
        self.cluster.kill(3)
        for program in updates.LAST_BUILD / "src/server/quorderd", harness.SERVER:
            done = harness.run([program, "--data", self.cluster.data(1)], timeout=harness.HANG)
            self.assertEqual(done.returncode, harness.REMOVED)
