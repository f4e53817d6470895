"""
Goal: .ci/run runs each system test once. With --thorough, a test avoids AddressSanitizer only for a stated
reason.
Method: let pytest collect a file that has a test with each marker.
"""

import re
import sys
import unittest

import harness
from conftest import SANITIZED

CASES = """
import pytest
def test_usual(): pass
@pytest.mark.smoke
def test_smoke(): pass
@pytest.mark.long
def test_long(): pass
@pytest.mark.smoke
@pytest.mark.no_asan{}
def test_marked(): pass
"""


class Selection(unittest.TestCase):
    def collect(self, reason, *options):
        file = harness.directory("selection") / "cases_test.py"
        file.write_text(CASES.format(reason))
        return harness.run([sys.executable, "-m", "pytest", "-c", "pyproject.toml", "-p", "conftest", file,
                            "--collect-only", "-q", *options],
                           cwd=harness.ROOT / "tests", capture_output=True, text=True)

    def selected(self, *options):
        return re.findall(r"::test_(\w+)", self.collect('("a reason")', "--step", *options).stdout)

    def test_each_test_is_in_one_step(self):
        self.assertEqual(self.selected("asan"), ["smoke"])
        self.assertEqual(self.selected("no_asan"), ["usual", "marked"])
        self.assertEqual(self.selected("no_asan", "--thorough"), ["marked"])
        self.assertEqual(self.selected("asan", "--thorough"), ["usual", "smoke", "long"])
        self.assertEqual(self.selected("system"), ["usual", "smoke", "long", "marked"])

    def test_the_sanitized_paths_exist(self):
        self.assertEqual([path for path in SANITIZED if not (harness.ROOT / "tests" / path).exists()], [])

    def test_a_missing_reason_fails_the_collection(self):
        done = self.collect("")
        self.assertNotEqual(done.returncode, 0)
        self.assertIn("test_marked: no_asan needs a reason", done.stderr)
