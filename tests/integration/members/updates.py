"""Clusters of an earlier release that are updated to this build. The programs of the release are built
from its commit."""

import fcntl
import subprocess
import sys

import quorder
from quorder import ROOT

LEVEL = 7  # The highest feature level of this build: LEVEL_NEWEST in common/level.h.
SINCE = 1700000000000000

# This machine needs level 4.
TABLES = """
machine: table
version: 1
initial: ASKED
attributes:
  guest: {type: string, required: true}
  table: {type: string}
  extra: {type: map}
resources:
  table: table
states:
  ASKED:  {}
  SEATED: {holds: [table], has: [table]}
  LEFT:   {final: true}
events:
  seat:  {from: ASKED, to: SEATED, requires: [table], when: actor != guest}
  leave: {from: SEATED, to: LEFT}
"""


def run(*line, **how):
    return subprocess.run(line, cwd=ROOT, check=True, capture_output=True, **how)


def old_build(release):
    return ROOT / "build" / f"release-{release}"


def make_build(release):
    """Builds a release. Returns false if this checkout does not have its commit."""
    if subprocess.run(["git", "cat-file", "-e", f"{release}^{{commit}}"], cwd=ROOT, check=False,
                      capture_output=True).returncode != 0:
        return False
    build = old_build(release)
    source = build / "source"
    source.mkdir(parents=True, exist_ok=True)
    with open(build / "lock", "w", encoding="utf-8") as lock:  # Several tests may build it at the same time.
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (build / "complete").exists():
            run("tar", "-x", "-C", str(source), input=run("git", "archive", release).stdout)
            # -O1 compiles faster, and the speed of the release does not matter here.
            run("cmake", "-S", str(source), "-B", str(build), "-G", "Ninja", "-DBUILD_TESTING=OFF",
                "-DCMAKE_BUILD_TYPE=None", "-DCMAKE_C_FLAGS=-O1 -w")
            run("cmake", "--build", str(build), "--target", "quorderd", "quorderctl")
            (build / "complete").touch()
    return True


class Updates(quorder.Test):
    """A cluster whose nodes first run the programs of `release`."""

    release = None
    upgrade_is_unknown = False  # True after an upgrade without an answer, which may have raised the level.

    @classmethod
    def make_cluster(cls, *words, **more):
        class OldCluster(quorder.Cluster):
            def run(self, *words, check=True, environment=None):
                build = {"QUORDER_BUILD": str(old_build(cls.release)), **(environment or {})}
                return super().run(*words, check=check, environment=build)

        return OldCluster(*words, **more)

    def restart_with(self, n, build):
        """Restarts node n with the programs of another build."""
        self.cluster.run("kill", str(n))
        self.cluster.run("restart", str(n), environment={"QUORDER_BUILD": str(build)})
        self.cluster.caught_up()

    def lead(self, among):
        """Waits until a node in `among` leads. If another node leads, suspends that node until there is a
        new leader."""
        while (leader := self.cluster.leader()) not in among:
            self.cluster.suspend([leader])
            self.cluster.leader(self.cluster.others(leader))
            self.cluster.resume([leader])

    def upgrade(self):
        """Upgrades the cluster's level. Returns the result, or None if not all members have reported
        their highest level yet, or if there was an election."""
        leader = self.cluster.leader()
        level = self.cluster.call(leader, "cluster.status")["level"]
        try:
            result = self.cluster.call(leader, "cluster.upgrade")
        except quorder.Refused as refused:
            if refused.number in quorder.UNSETTLED:
                self.upgrade_is_unknown |= level < LEVEL and refused.details["applied"] is None
            else:
                self.assertEqual((refused.number, refused.details["field"]), (100, "level"))
            return None
        changed = result["changed"] or self.upgrade_is_unknown
        self.upgrade_is_unknown = False
        return dict(result, changed=changed)


def main(*releases):
    for release in releases:
        if not make_build(release):
            print(f"skipped: this checkout does not have commit {release}, which the test needs")
            sys.exit(77)
    quorder.main()
