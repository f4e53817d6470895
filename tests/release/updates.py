#!/usr/bin/env -S sh -c 'exec "${0%/*}/../support/python" "$0" "$@"'
"""Clusters of an earlier release that are updated to this build.

As a program, builds the last release from its commit and prints the build directory. The tests do
not build releases themselves, because a compiler would disturb the clusters of other tests."""

import argparse
import subprocess
import sys

import pytest

import harness
from harness import ROOT

LAST = "8357125b"  # The commit of the last release. Only its tests run for each change.
# The releases before it, oldest first.
OLDER = ("5fa66b4", "1c09339", "2556c6c0", "8028be82", "67f8a2dc", "ec3dee1d", "c886e4b0", "7cb9c5e1",
         "290362cf", "96caf32f")
LAST_LEVEL = 13
LEVEL = 14  # The highest feature level of this build: LEVEL_NEWEST in common/level.h.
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
    return harness.run(line, cwd=ROOT, check=True, capture_output=True, **how)


def old_build(release):
    return ROOT / "build" / f"release-{release}"


def is_built(release):
    return (old_build(release) / "complete").exists()


def make_build(release):
    build = old_build(release)
    source = build / "source"
    source.mkdir(parents=True, exist_ok=True)
    run("tar", "-x", "-C", source, input=run("git", "archive", release).stdout)
    # -O0 compiles fastest, and the speed of the release does not matter here.
    run("cmake", "-S", source, "-B", build, "-G", "Ninja", "-DBUILD_TESTING=OFF", "-DCMAKE_BUILD_TYPE=None",
        "-DCMAKE_C_FLAGS=-O0 -w")
    # The last release is built completely, so that `cmake --install` works.
    run("cmake", "--build", build, "--target", *(["all"] if release == LAST else ["quorderd", "quorderctl"]))
    (build / "complete").touch()


def make_builds():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--all", action="store_true", help="also build the older releases")
    for release in (*OLDER, LAST) if parser.parse_args().all else (LAST,):
        try:
            if not is_built(release):
                make_build(release)
        except subprocess.CalledProcessError as failed:
            sys.exit(f"cannot build the release {release}:\n{(failed.stdout + failed.stderr).decode()}")
        print(old_build(release))


class Updates(harness.Test):
    """A cluster whose nodes first run the programs of `release`."""

    release = None
    upgrade_is_unknown = False  # True after an upgrade without an answer, which may have raised the level.

    @classmethod
    def make_cluster(cls, *words, **more):
        return harness.Cluster(*words, build=old_build(cls.release), **more)

    def restart_with(self, n, build):
        """Restarts node n with the programs of another build."""
        self.cluster.run("kill", str(n))
        self.cluster.run("restart", str(n), environment={"QUORDER_BUILD": str(build)})
        self.cluster.caught_up()

    def stop_and_update(self):
        """Stops all nodes, and starts them with the programs of this build."""
        self.cluster.stop()
        for n in self.cluster.all():
            self.cluster.run("restart", str(n), environment={"QUORDER_BUILD": str(harness.BUILD)})
        self.cluster.leader()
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
        except harness.Refused as refused:
            if refused.number in harness.UNSETTLED:
                self.upgrade_is_unknown |= level < LEVEL and refused.details["applied"] is None
            else:
                self.assertEqual((refused.number, refused.details["field"]), (100, "level"))
            return None
        changed = result["changed"] or self.upgrade_is_unknown
        self.upgrade_is_unknown = False
        return dict(result, changed=changed)


def needs(*releases):
    """Returns the markers of tests that run the programs of these releases."""
    step, option = ("updates", "") if set(releases) == {LAST} else ("older_releases", " --all")
    return [pytest.mark.step(step),
            pytest.mark.skipif(not all(map(is_built, releases)),
                               reason=f"a release is not built; run tests/release/updates.py{option}")]


if __name__ == "__main__":
    make_builds()
