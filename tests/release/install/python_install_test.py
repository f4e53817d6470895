"""
Goal: the Python client can be installed and used as its README describes.
Method: pip installs the client into empty directories, from a copy of its folder and from a git URL. Only the
README's commands use a package index. The first program of the README runs twice with each installation, and
must print the output that the README shows.
"""

import os
import pathlib
import re
import shutil
import sys
import unittest

import pytest

import harness
from harness import ROOT

pytestmark = pytest.mark.step("packages")

PACKAGE = ROOT / "src" / "client" / "python"
PAGE = (PACKAGE / "README.md").read_text()
INSTALLATION = re.search(r"## Install.*?```\n(.*?)```", PAGE, re.S).group(1)
PROGRAMS = re.findall(r"```python\n(.*?)```", PAGE, re.S)
ENDPOINTS = "127.0.0.1:7401,127.0.0.1:7402,127.0.0.1:7403"


def run(*line, **more):
    done = harness.run([str(word) for word in line], capture_output=True, text=True, check=False, **more)
    if done.returncode != 0:
        raise AssertionError(f"{line}: status {done.returncode}\n{done.stdout}{done.stderr}")
    return done.stdout


class Checks(unittest.TestCase):
    """Checks without a cluster."""

    def test_readme_contains_the_example(self):
        self.assertIn(PROGRAMS[1], (PACKAGE / "examples" / "consumer.py").read_text())


class Installed(harness.Test):
    machines = (harness.definition("order").read_text(),)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.source = cls.cluster.directory / "source"
        files = run("git", "ls-files", "--cached", "--others", "--exclude-standard", cwd=PACKAGE).split()
        for name in files:
            target = cls.source / "src" / "client" / "python" / name
            target.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(PACKAGE / name, target)

    def install(self, what, name):
        """Installs the package and returns the directory for PYTHONPATH."""
        prefix = self.cluster.directory / name
        run(sys.executable, "-m", "pip", "install", "--no-index", "--no-build-isolation",
            "--no-warn-script-location", "--prefix", prefix, what, cwd="/")
        found = list(prefix.rglob("quorder/py.typed"))
        self.assertEqual(len(found), 1)
        (metadata,) = prefix.rglob("quorder-*.dist-info/METADATA")
        self.assertIn("License-Expression: Apache-2.0", metadata.read_text())
        return found[0].parent.parent

    def check(self, path, order):
        """Runs the first program of the README twice, with `order` as the order's id, and checks its
        output."""
        program = PROGRAMS[0].replace(ENDPOINTS, ",".join(self.cluster.addresses())).replace("o-7", order)
        self.assertNotEqual(program, PROGRAMS[0])
        for _ in range(2):
            told = run(sys.executable, "-c", program, cwd=path,
                       env={"PATH": os.environ["PATH"], "PYTHONPATH": str(path)})
            for line in told.splitlines():
                self.assertIn(f"`{line}`", PAGE)
            self.assertEqual(len(told.splitlines()), 3)

    def test_from_the_folder(self):
        self.check(self.install(self.source / "src" / "client" / "python", "folder"), "o-folder")

    def test_with_the_commands_of_the_readme(self):
        run("sh", "-ec", INSTALLATION, cwd=self.source)
        [found] = (self.source / "build" / "env").rglob("quorder/py.typed")
        self.check(found.parent.parent, "o-venv")

    def test_from_a_git_url(self):
        as_author = ("-c", "user.name=test", "-c", "user.email=test@localhost")
        run("git", "init", "--quiet", cwd=self.source)
        run("git", "add", ".", cwd=self.source)
        run("git", *as_author, "commit", "--quiet", "-m", "The client", cwd=self.source)
        url = f"git+{pathlib.Path(self.source).as_uri()}#subdirectory=src/client/python"
        self.check(self.install(url, "git"), "o-git")
