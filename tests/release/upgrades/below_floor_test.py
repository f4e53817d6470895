"""
Goal: in a cluster of 0.9.0 that is still at level 12, an upgraded member serves no clients and says why. It
serves after `cluster upgrade` on a member with 0.9.0.
Method: 0.9.0 restores a recorded backup of 0.8.0, which keeps its level. Unlike the recorded stores, a backup
needs no fixed ports. One follower then restarts with this build.
"""

import shutil
import tarfile

import harness
from harness import BUILD, ROOT, eventually
from release import updates
from release.updates import LAST_BUILD

pytestmark = updates.MARKS

BACKUP = ROOT / "tests/compat/data/0.8.0-96caf32f/level12-followed.tar.xz"
TOKEN = "test-token-of-admin"  # Of a principal in the backup.
FLOOR = 13


class BelowFloor(updates.Updates):
    flags = harness.CALM

    @classmethod
    def make_cluster(cls, *words):
        cluster = super().make_cluster(*words, options=("--secret",))
        name = cluster.status(1)["cluster_id"]
        cluster.stop()
        with tarfile.open(BACKUP) as archive:
            archive.extractall(cluster.directory / "backup", filter="data")
        members = [f"--member={n}={cluster.address(n)}" for n in cluster.all()]
        for n in cluster.all():
            shutil.rmtree(cluster.data(n))
            harness.output([LAST_BUILD / "src/server/quorderd", "restore", "--data", cluster.data(n), "--id",
                            str(n), *members, "--cluster", name, "--from",
                            cluster.directory / "backup/followed"])
        cluster.start()
        return cluster

    def call(self, n, method, **params):
        with self.cluster.connect(n) as connection:
            connection.call("hello", token=TOKEN)
            return connection.call(method, **params)

    def is_ready(self, n):
        return self.cluster.ask_http(n, "/readyz")[0] == 200

    def check_waits(self, n):
        with self.assertRaises(harness.Refused) as caught:
            self.call(n, "machine.list")
        error = caught.exception
        self.assertEqual((error.details["code"], error.details["reason"]), ("unavailable", "upgrading"))
        self.assertIn("upgrade them", error.text)
        eventually(lambda: " level_too_low " in self.cluster.log(n).read_text(), what="a warning in the log")
        log = self.cluster.log(n).read_text()
        self.assertRegex(log, " level_too_low .*cluster_level=12 needed=13 .*`quorderctl cluster upgrade`")
        self.assertNotIn(" member_too_old ", log)
        self.assertEqual(self.cluster.ask_http(n, "/readyz"),
                         (503, "the cluster is below level 13: upgrade the other members\n"))

    def test_serves_after_cluster_upgrade(self):
        cluster = self.cluster
        leader = cluster.leader()
        self.assertEqual(cluster.status(leader)["level"], 12)
        upgraded = cluster.others(leader)[0]
        self.restart_with(upgraded, BUILD)
        self.check_waits(upgraded)
        # The waiting member must replicate this write, which is executed by the rules of level 12.
        self.call(leader, "machine.put", source=harness.TOGGLE)
        self.call(leader, "order.create", id="before", machine="toggle")

        harness.output([LAST_BUILD / "tools/ctl/quorderctl", "cluster", "upgrade", "--endpoints",
                        cluster.address(leader), "--secret-file", cluster.directory / "secret"])
        eventually(lambda: self.is_ready(upgraded), what="the upgraded member is ready")
        self.assertEqual(self.call(upgraded, "order.get", id="before")["version"], 1)
        self.call(upgraded, "order.create", id="after", machine="toggle")
        cluster.digests()
        self.assertEqual({cluster.status(n)["level"] for n in cluster.all()}, {FLOOR})
