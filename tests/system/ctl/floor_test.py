"""
Goal: `cluster status` names the cause and the remedy if a member waits below level 13.
Method: restore one of three members from the backup of an old release, so that no leader can raise the level.
"""

import tarfile

import harness


class BelowTheFloor(harness.Test):
    def test_status_names_the_level(self) -> None:
        cluster, folder = self.cluster, self.cluster.directory
        with tarfile.open(harness.ROOT / "tests/compat/data/0.1.0-1c09339/followed.tar.xz") as archive:
            archive.extractall(folder, filter="data")
        cluster.stop()
        cluster.data(1).rename(folder / "original")
        harness.run([harness.SERVER, "restore", "--open", "--from", folder / "followed",
                     "--data", cluster.data(1), "--id", "1",
                     *(f"--member={n}={cluster.address(n)}" for n in (1, 2, 3))],
                    check=True, capture_output=True)
        cluster.run_joined(1)
        harness.eventually(lambda: self.ctl("cluster", "status", status=None).returncode == 0,
                           what="the start")
        self.assertRegex(self.ctl("cluster", "status", "--check", status=1).stdout,
                         "no leader: .*; level too low: .* upgrade the remaining members")
