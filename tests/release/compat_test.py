"""
Goal: released data opens, and programs that were written for a release keep working.
Method: run the checks of tests/compat, which does not depend on the harness.
"""

import sys
import unittest

import pytest

from harness import ROOT, jvm, needs

COMPAT = ROOT / "tests/compat"

pytestmark = pytest.mark.slow


def data_sets():
    """Only the first format and the releases from 0.5.0 on are checked for each change."""
    names = sorted(path.name for path in (COMPAT / "data").iterdir())
    return [pytest.param(name, marks=() if name == "0.1.0-5fa66b4" or name >= "0.5.0" else pytest.mark.long)
            for name in names]


# The sets use the same fixed ports. This works because one worker runs all functions of a file.
@pytest.mark.parametrize("name", data_sets())
@pytest.mark.alone  # The checks use a new token on a follower, which waits only 300 ms for it.
def test_data(name):
    needs.passes(sys.executable, COMPAT / "check-data", ROOT, name)


def check_programs(part):
    needs.passes(sys.executable, COMPAT / "check-programs", ROOT, part)


@pytest.mark.alone  # These parts run each command once, with time limits that other load would exceed.
class Levels(unittest.TestCase):
    @pytest.mark.needs("node")
    @pytest.mark.no_asan("links released programs, which have no sanitizer, with libquorder")
    @pytest.mark.long
    def test_level5(self):
        check_programs("level5")

    @pytest.mark.long
    def test_level6(self):
        check_programs("level6")

    def test_level7(self):
        check_programs("level7")

    def test_level8(self):
        check_programs("level8")

    @pytest.mark.needs("node")
    def test_level9(self):
        check_programs("level9")

    def test_level10(self):
        check_programs("level10")

    def test_level11(self):
        check_programs("level11")

    def test_level12(self):
        check_programs("level12")


class Programs(unittest.TestCase):
    @pytest.mark.needs("node")
    def test_scripts(self):
        check_programs("scripts")

    @pytest.mark.step("types")
    @pytest.mark.needs("go")
    def test_go(self):
        check_programs("go")

    @pytest.mark.step("java")
    def test_java(self):
        with jvm.repository_lock():
            check_programs("java")
