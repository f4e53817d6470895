"""
Goal: cluster/release builds only what is committed, overwrites nothing, and leaves nothing after a failure.
Method: run it in a clone whose last commit cannot be built.
"""

import os
import pathlib
import shutil
import tempfile
import unittest

import pytest

import harness
from harness import ROOT

pytestmark = pytest.mark.step("packages")


@unittest.skipUnless(os.geteuid() == 0, "only root can build a release")
class Rejections(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.source = self.folder / "source"
        harness.output(["git", "clone", "--quiet", ROOT, self.source])
        shutil.copy(ROOT / "cluster/release", self.source / "cluster")

    def git(self, *words):
        harness.output(["git", "-c", "user.name=test", "-c", "user.email=test@localhost", *words],
                       cwd=self.source)

    def expect_failure(self, message):
        before = sorted(os.listdir(self.folder))
        done = harness.run([self.source / "cluster/release", "out"], cwd=self.folder, capture_output=True,
                           text=True, check=False, env=dict(os.environ, TMPDIR=str(self.folder)))
        self.assertEqual(done.returncode, 1)
        self.assertIn(message, done.stderr)
        self.assertEqual(sorted(os.listdir(self.folder)), before)

    def test_failures(self):
        (self.source / "src/CMakeLists.txt").write_text('message(FATAL_ERROR "cannot be built")\n')
        self.expect_failure(" M src/CMakeLists.txt")
        self.git("commit", "--all", "--message=broken")

        (self.source / "docs/new.md").touch()
        self.expect_failure("?? docs/new.md")
        self.git("clean", "--force")

        (self.folder / "out/earlier").mkdir(parents=True)
        self.expect_failure("out exists")
        (self.folder / "out/earlier").rmdir()

        self.git("tag", "v98.7.6")
        self.expect_failure("has the tag v98.7.6")
        self.git("tag", "--delete", "v98.7.6")

        self.expect_failure("cannot be built")
        self.assertEqual(os.listdir(self.folder / "out"), [])
