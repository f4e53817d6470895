#!/usr/bin/python3
"""
Goal: the tools that run tests hide nothing: no skipped test, no failed seed, and no wrong result during an
election.
Method: run them on small programs that pass, fail and skip in known ways.
"""

import contextlib
import io
import itertools
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import unittest

TESTS = pathlib.Path(__file__).resolve().parents[1]
sys.path.insert(0, str(TESTS / "integration"))
import quorder  # noqa: E402

CASES = """
import unittest
class Cases(unittest.TestCase):
    def test_orders_are_skipped(self): pass
    @unittest.skip("no such disk")
    def test_disk(self): pass
unittest.main(verbosity=2)
"""
CTEST = """
add_test(passes /usr/bin/python3 cases.py Cases.test_orders_are_skipped)
add_test(skips_a_case /usr/bin/python3 cases.py)
add_test(skips_in_cmocka echo "[  SKIPPED ] a_case")
add_test(skips sh -c "exit 77")
set_tests_properties(skips PROPERTIES SKIP_RETURN_CODE 77)
add_test(fails sh -c "echo '[  SKIPPED ] a_case'; echo wrong value; exit 1")
add_test(is_not_built ./missing)
"""
SCRIPT = """
set -uo pipefail
source tests/support/steps.sh
read_options run 'tests script' "$@"
step_tests() { run_tests small 2; }
step_script() { return 77; }
steps "${only[@]}"
summarize "${only[@]}"
"""
SIMULATOR = """#!/bin/sh
echo "seed $2 failed: two leaders"
echo "replay with: tests/simulation/run $3 --replay $2"
exit 1
"""


class InFolder(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.folder)

    def call(self, *line, **environment):
        done = subprocess.run(line, cwd=self.folder, env=dict(os.environ, **environment), text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        return done.returncode, done.stdout


class Steps(InFolder):
    def steps(self, *words, ci=""):
        build = self.folder / "build" / "small"
        if not build.exists():
            build.mkdir(parents=True)
            (build / "cases.py").write_text(CASES)
            (build / "CTestTestfile.cmake").write_text(CTEST)
            (self.folder / "tests").symlink_to(TESTS)
        status, self.output = self.call("bash", "-c", SCRIPT, "run", "--only", *words, CI=ci)
        return status, self.output.splitlines()[-1]

    def test_counts_and_explains(self):
        self.assertEqual(self.steps("tests", "script"), (1, "1 passed, 2 failed, 4 skipped"))
        for text in ("no such disk", "wrong value", "Repeat: run --only tests --test fails"):
            self.assertIn(text, self.output)

    def test_a_skip_fails_only_ci(self):
        for words in (("script",), ("tests", "--test", "skips"), ("tests", "--test", "skips_a_case")):
            self.assertEqual(self.steps(*words), (0, "0 passed, 0 failed, 1 skipped"))
            self.assertEqual(self.steps(*words, ci="true"), (1, "0 passed, 0 failed, 1 skipped"))
        self.assertEqual(self.steps("tests", "--test", "passes", ci="true"),
                         (0, "1 passed, 0 failed, 0 skipped"))

    def test_unknown_names_fail(self):
        self.assertEqual(self.steps("tests", "--test", "pass"), (1, "0 passed, 1 failed, 0 skipped"))
        self.assertEqual(self.steps("nothing")[0], 2)


class FailedSeeds(InFolder):
    def test_a_failed_seed_is_reported_until_its_line_is_removed(self):
        file, simulator = self.folder / "failed", self.folder / "simulator"
        file.write_text("# A comment.\n")
        simulator.write_text(SIMULATOR)
        simulator.chmod(0o755)

        def campaign(*words):
            return self.call(TESTS / "simulation" / "campaign", *words, QO_FAILED_SEEDS=str(file))

        self.assertEqual(campaign(simulator, "--first", "7", "--without")[0], 1)
        self.assertEqual(campaign("--report"), (0, ""))
        for _ in range(2):
            self.assertEqual(campaign(simulator, "--of-commit", "--changes")[0], 1)
        _, line = file.read_text().splitlines()
        self.assertRegex(line, rf"^[0-9a-f]{{40}}\S* .* --replay {int(line[:15], 16)} # two leaders$")
        status, output = campaign("--report")
        self.assertEqual((status, output.splitlines()[0]), (1, line))


class Elections(unittest.TestCase):
    def attempts(self, error, terms):
        """Returns how often a check runs that always raises `error`, and how many repeats are printed."""
        cluster, turns = quorder.Cluster.__new__(quorder.Cluster), []
        cluster.term = terms.__next__

        def check(turn):
            turns.append(turn)
            raise error

        with self.assertRaises(type(error)), contextlib.redirect_stdout(io.StringIO()) as printed:
            cluster.repeat_after_elections(check)
        return len(turns), printed.getvalue().count("repeating check after an election")

    def test_only_errors_of_elections_are_repeated(self):
        def refused(number):
            return quorder.Refused([number, "text", {"code": "code"}])

        for error in (AssertionError("wrong value"), quorder.Gone("closed"), refused(202)):
            self.assertEqual(self.attempts(error, itertools.count()), (1, 0))
        for error in (quorder.Unsettled("other error"), refused(301)):
            self.assertEqual(self.attempts(error, itertools.count()), (10, 9))
            self.assertEqual(self.attempts(error, itertools.repeat(1)), (1, 0))


if __name__ == "__main__":
    unittest.main(verbosity=2)
