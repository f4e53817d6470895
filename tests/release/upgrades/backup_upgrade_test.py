"""
Goal: backups work across releases 0.5.0 and later: the old release reads the new backups of its clusters,
its directories reject an empty cluster, and --copy and the drill work against its nodes.
Method: both releases of quorderctl follow one node, which is then upgraded, and finally replaced.
"""

import harness
from harness.backups import BackupTest
from release import updates

RELEASE = "c886e4b0"  # The last release without lineage and off-site copies.
OLD_CTL = updates.old_build(RELEASE) / "tools/ctl/quorderctl"
OLD_SERVER = updates.old_build(RELEASE) / "src/server/quorderd"

pytestmark = updates.needs(RELEASE)


class BackupUpgrade(BackupTest, updates.Updates):
    release = RELEASE

    def test_a_directory_survives_the_upgrade(self):
        with self.follow(program=(OLD_CTL,)):
            harness.eventually(lambda: list(self.backups.glob("*.tar")), what="the first full backup")
            self.write()
            self.await_mark()
        self.ctl("backup", "create", self.backups)
        last, done = self.write(), self.place / "copied"
        with self.follow("--keep", "14d", "--copy", f'cp -r "$1"/. {self.bucket} && touch {done}'):
            harness.eventually(done.exists, what="a copy")
            self.assertNotIn("cannot", self.log.read_text())
            self.assertEqual(self.restored_seq(self.bucket), last)
            self.assertIn(f"up to event {last} of", harness.output(
                [OLD_SERVER, "restore", "--from", self.backups, "--data", self.place / "old", "--id", "1",
                 f"--member=1={self.cluster.address(1)}"], text=True))
            drill = self.ctl("backup", "drill", self.backups, self.place,
                             env={"PATH": str(harness.SERVER.parent)})
            self.assertIn("no metric or alert has this result", drill.stderr)
            old = self.ctl("backup", "drill", self.backups, self.place, status=1,
                           env={"PATH": str(OLD_SERVER.parent)})
            self.assertIn("needs quorderd of this release", old.stderr)
            self.stop_and_update()
            harness.eventually(lambda: self.counted("copy"), what="the metric on the upgraded node")
            self.start_restored(self.backups)
            self.ctl("cluster", "upgrade")
            self.ctl("backup", "create", self.backups)
            self.await_backup()
        harness.output([OLD_CTL, "backup", "verify", self.backups])
        self.start_empty()
        self.assert_rejected()
