"""
Goal: the clients in Go, Java and Node.js build, and pass their own tests and linters.
Method: run the usual commands of each language.
"""

import os
import unittest

import pytest

from harness import CLIENTS, ROOT, jvm
from harness.needs import GO, NODE, passes

pytestmark = pytest.mark.slow


@pytest.mark.needs("go")
class Go(unittest.TestCase):
    @pytest.mark.step("build_clients")
    def test_build(self):
        self.assertTrue((CLIENTS / "go/player").exists())

    def test_own(self):
        passes("go", "test", "-count=1", "-vet=off", ".", "./internal/codec", cwd=GO)

    @pytest.mark.step("packages")
    def test_own_with_race_detector(self):
        passes("go", "test", "-count=1", "-vet=off", "-race", ".", "./internal/codec", cwd=GO)

    @pytest.mark.step("lint_clients")
    def test_lint(self):
        drivers = ROOT / "tests/bench/drivers"
        self.assertEqual(passes("gofmt", "-l", ".", drivers, ROOT / "tests/system", cwd=GO), "")
        passes("go", "vet", "./...", cwd=drivers)
        passes("go", "mod", "tidy", "-diff", cwd=GO)
        # Also reports any use of a library that is newer than the version in go.mod.
        passes("go", "vet", "./...", cwd=GO)

    @pytest.mark.step("packages")
    def test_staticcheck(self):
        passes("go", "install", "-gcflags=honnef.co/...=-N -l",
               "honnef.co/go/tools/cmd/staticcheck@v0.8.2", env=dict(os.environ, GOBIN=f"{CLIENTS}/go"))
        passes(CLIENTS / "go/staticcheck", "./...", cwd=GO)


@pytest.mark.needs("java")
class Java(unittest.TestCase):
    @pytest.mark.step("build_clients")
    def test_build(self):
        self.assertTrue((jvm.OUTPUT / "examples/Shop.class").exists())

    def test_own(self):
        jvm.maven("surefire:test")

    @pytest.mark.step("lint_clients")
    def test_lint(self):
        jvm.maven("fmt:check", "checkstyle:check")


@pytest.mark.needs("node")
class Node(unittest.TestCase):
    @pytest.mark.step("build_clients")
    def test_build(self):
        self.assertTrue((NODE / "node_modules").is_dir())

    def test_own(self):
        passes("npm", "test", cwd=NODE)

    @pytest.mark.step("lint_clients")
    def test_lint(self):
        passes("npm", "run", "check", cwd=NODE)
