"""
Goal: a closed restore rolls back `cluster upgrade`. Release 0.5.0, which would serve clients, can neither
run nor join the closed cluster. It can do both once the cluster is open, which needs no upgrade.
Method: this build follows a cluster of 0.5.0 through its upgrade, and restores a state from before it.
"""

import json
import shutil

import harness
from harness import eventually
from release import updates

RELEASE, LEVEL = "c886e4b0", 9
OLD_SERVER = updates.old_build(RELEASE) / "src/server/quorderd"

pytestmark = updates.needs(RELEASE)


class ClosedRestore(updates.Updates):
    release = RELEASE
    nodes = 1
    machines = (harness.TOGGLE,)

    @classmethod
    def make_cluster(cls, *words):
        return super().make_cluster(*words, options=("--secret",))

    def setUp(self):
        self.secret = ("--secret-file", self.cluster.directory / "secret")
        self.backup = self.cluster.directory / "backup"

    def as_root(self, *words):
        return self.ctl(*self.secret, *words).stdout

    def status(self):
        return json.loads(self.as_root("cluster", "status", "-o", "json"))

    def wait_for_backup(self):
        def is_current():
            index = self.status()["members"][0]["committed_index"]
            report = self.ctl("backup", "verify", self.backup, status=None).stdout
            return f"ends with entry {index} " in report

        eventually(is_current, what="the last entry in the backup")

    def back_up_an_upgrade(self):
        """Returns the seq of the last event before the upgrade, and a token that was revoked after it."""
        token = self.as_root("access", "put", "leaked", "--may", "read").strip()
        self.as_root("access", "put", "ann", "--may", "admin")
        follow = harness.Process([harness.CTL, "-e", self.cluster.address(1), *self.secret,
                                  "backup", "follow", self.backup])
        self.addCleanup(follow.kill)
        self.wait_for_backup()
        seq = self.cluster.at(1).call("order.create", id="before", machine="toggle")["seq"]
        self.stop_and_update()
        self.assertTrue(eventually(self.upgrade)["changed"])
        self.as_root("order", "create", "after", "toggle")
        self.as_root("access", "on")
        self.as_root("access", "remove", "leaked")
        self.wait_for_backup()
        follow.terminate()
        follow.wait()
        return seq, token

    def run_old(self, n, *words):
        return harness.run([OLD_SERVER, *words, "--data", self.cluster.data(n), *self.secret], text=True,
                           capture_output=True, timeout=harness.HANG)

    def start(self, n, server):
        def is_ready():
            try:
                return self.cluster.answers(n) and self.cluster.ask_http(n, "/readyz")[0] == 200
            except OSError:  # A joiner restarts once it has fetched the state.
                return False

        self.cluster.joined[n] = self.cluster.spawn(n, [server, "--data", self.cluster.data(n), *self.secret])
        eventually(is_ready, what=f"node {n} is ready")

    def join_old(self):
        return self.run_old(2, "join", "--listen", self.cluster.address(2), "--from", self.cluster.address(1),
                            "--no-start")

    def test_the_last_release_returns_after_the_opening(self):
        seq, token = self.back_up_an_upgrade()
        self.cluster.stop()
        data = self.cluster.data(1)
        shutil.rmtree(data)
        harness.output([harness.SERVER, "restore", "--from", self.backup, "--until", str(seq), "--closed",
                        "--data", data, "--id", "1", "--member", f"1={self.cluster.address(1)}"])
        refused = self.run_old(1)
        self.assertEqual(refused.returncode, 17, refused.stderr)
        self.assertNotIn(" started ", refused.stderr)

        self.start(1, harness.SERVER)
        self.assertIn("closed", self.status())
        rejected = self.join_old()
        self.assertNotEqual(rejected.returncode, 0)
        self.assertIn("0.6.0", rejected.stderr)
        self.assertEqual(len(self.status()["members"]), 1)

        plan = self.as_root("cluster", "open", data / "lost.json", "--accept-loss")
        self.assertRegex(plan, r"(?s)cluster upgrade\n.*Omit `cluster upgrade` if you are rolling back")
        self.as_root("timeouts", "resume")
        self.cluster.kill(1)
        self.start(1, OLD_SERVER)
        self.as_root("order", "create", "again", "toggle")
        joined = self.join_old()
        self.assertEqual(joined.returncode, 0, joined.stderr)
        self.start(2, OLD_SERVER)
        orders = self.as_root("--node", self.cluster.address(2), "order", "list", "toggle", "-o", "jsonl")
        self.assertCountEqual([json.loads(line)["id"] for line in orders.splitlines()], ["before", "again"])
        self.assertEqual(self.status()["level"], LEVEL)
        self.assertIn("unauthorized", self.ctl("order", "get", "before", token=token, status=None).stderr)
