#!/usr/bin/env -S sh -c 'exec "${0%/*}/../support/python" "$0" "$@"'
"""Clusters of the last release that are upgraded to this build.

As a program, builds the last release from its commit and prints the build directory. The tests do
not build it themselves, because a compiler would disturb the clusters of other tests."""

import subprocess
import sys

import pytest

import harness
from harness import ROOT

LAST = "8357125b"  # The commit of the last release, 0.9.0.
LAST_BUILD = ROOT / "build" / f"release-{LAST}"
LAST_LEVEL = 13
LEVEL = 14  # The highest feature level of this build: LEVEL_NEWEST in common/level.h.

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
    return harness.run(line, cwd=ROOT, check=True, capture_output=True, **how)


def is_built():
    return (LAST_BUILD / "complete").exists()


def make_build(commit=LAST, build=LAST_BUILD):
    """Builds all programs of a release, so that `cmake --install` works."""
    source = build / "source"
    source.mkdir(parents=True, exist_ok=True)
    run("tar", "-x", "-C", source, input=run("git", "archive", commit).stdout)
    # -O0 compiles fastest, and the speed of the release does not matter here.
    run("cmake", "-S", source, "-B", build, "-G", "Ninja", "-DBUILD_TESTING=OFF",
        "-DCMAKE_BUILD_TYPE=None", "-DCMAKE_C_FLAGS=-O0 -w")
    run("cmake", "--build", build)
    (build / "complete").touch()


# The markers of tests that run the programs of the last release.
MARKS = [pytest.mark.step("updates"),
         pytest.mark.skipif(not is_built(), reason=f"{LAST} is not built; run tests/release/updates.py")]


class Updates(harness.Test):
    """A cluster whose nodes first run the programs of the last release."""

    upgrade_is_unknown = False  # True after an upgrade without an answer, which may have raised the level.

    @classmethod
    def make_cluster(cls, *words, **more):
        return harness.Cluster(*words, build=LAST_BUILD, **more)

    def restart_with(self, n, build):
        """Restarts node n with the programs of another build."""
        self.cluster.run("kill", str(n))
        self.cluster.run("restart", str(n), environment={"QUORDER_BUILD": str(build)})
        self.cluster.caught_up()

    def upgrade(self):
        """Upgrades the cluster's level. Returns the result, or None if not all members have reported
        their highest level yet, or if there was an election."""
        leader = self.cluster.leader()
        level = self.cluster.call(leader, "cluster.status")["level"]
        try:
            result = self.cluster.call(leader, "cluster.upgrade")
        except harness.Refused as refused:
            if refused.number in harness.UNSETTLED:
                self.upgrade_is_unknown |= level < LEVEL and refused.details["applied"] is None
            else:
                self.assertEqual((refused.number, refused.details["field"]), (100, "level"))
            return None
        changed = result["changed"] or self.upgrade_is_unknown
        self.upgrade_is_unknown = False
        return dict(result, changed=changed)


def main():
    if sys.argv[1:]:
        sys.exit(f"usage: tests/release/updates.py\n\n{__doc__}")
    try:
        if not is_built():
            make_build()
    except subprocess.CalledProcessError as failed:
        sys.exit(f"cannot build the release {LAST}:\n{(failed.stdout + failed.stderr).decode()}")
    print(LAST_BUILD)


if __name__ == "__main__":
    main()
