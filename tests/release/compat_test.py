"""
Goal: released data opens, and programs that were written for a release keep working.
Method: run the checks of tests/compat, which does not depend on the harness.
"""

import os
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness import ROOT, jvm, needs

COMPAT = ROOT / "tests/compat"

pytestmark = [pytest.mark.slow, pytest.mark.slow_sanitized]

DATA_SETS = sorted((path.name for path in (COMPAT / "data").iterdir()), reverse=True)
# Only the first format and the releases from 0.5.0 on are checked for each change.
MAIN_SETS = [name for name in DATA_SETS if name == "0.1.0-5fa66b4" or name >= "0.5.0"]
OTHER_SETS = [name for name in DATA_SETS if name not in MAIN_SETS]


def check_data(name):
    """The sets use the same fixed ports, so each gets its own network."""
    needs.passes("unshare", "--net", "sh", "-c", 'ip link set lo up && exec "$@"', "sh",
                 sys.executable, COMPAT / "check-data", ROOT, name)


@pytest.mark.parametrize("names", [pytest.param(MAIN_SETS, id="main"),
                                   pytest.param(OTHER_SETS, id="other", marks=pytest.mark.long)])
@pytest.mark.namespaces("net")
@pytest.mark.alone  # The checks use a new token on a follower, which waits only 300 ms for it.
def test_data(names):
    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        list(pool.map(check_data, names))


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
