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
import re
import shutil
import subprocess
import tempfile
import unittest

import harness

TESTS = harness.ROOT / "tests"

CASES = """
import unittest
class Cases(unittest.TestCase):
    def test_orders_are_skipped(self): pass
    @unittest.skip("no such disk")
    def test_disk(self): pass
unittest.main(verbosity=2)
"""
CONFTEST = """
def pytest_addoption(parser):
    parser.addoption("--step")
    parser.addoption("--match")
    parser.addoption("--cpu-file")
def pytest_collection_modifyitems(config, items):
    items[:] = [item for item in items if config.getoption("match") in item.nodeid]
"""
CTEST = """
add_test(passes python3 cases.py Cases.test_orders_are_skipped)
add_test(skips_a_case python3 cases.py)
add_test(skips_in_cmocka echo "[  SKIPPED ] a_case")
add_test(skips sh -c "exit 77")
set_tests_properties(skips PROPERTIES SKIP_RETURN_CODE 77)
add_test(fails sh -c "echo '[  SKIPPED ] a_case'; echo wrong value; exit 1")
add_test(is_not_built ./missing)
"""
SCRIPT = """
set -uo pipefail
source tests/support/steps.sh
read_options run 'tests script both' "$@"
step_tests() { run_tests small 2; }
step_script() { return 77; }
step_both() { run_tests small 1 & also_pytest small 0; }
run_steps 'tests script both' "${only[@]}"
"""
INTERRUPTED = """
source tests/support/steps.sh
read_options run first
step_first() { mkdir run/test-own-$$ && touch run/test-own-$$/cluster && kill -INT 0; }
run_steps 'first second' first second
"""
# `endless` keeps the script's output open, so the test hangs unless its process is ended. The
# logger `cat` must survive.
ENDED = """
set -uo pipefail
source tests/support/steps.sh
background=$1 decisive=linter
read_options run "$*"
mkfifo started && exec > >(cat) 3>&1
step_linter() { cat started && false; }
step_endless() { sh -c ': >started; tail -f /dev/null'; }
step_later() { :; }
run_steps "$* later" "$* later"
"""
# Replaces the steps of tests/run and .ci/run with steps that only pass, or fail if $BROKEN names them.
EMPTY_STEPS = """
step() {
    echo "ran $1"
    declare -F "step_$1" >/dev/null && [[ $1 != "$BROKEN" ]]
    echo "1 $? 0 0" >"$logs/$1.result"
}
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
        done = harness.run(line, cwd=self.folder, env=dict(os.environ, **environment), text=True,
                           stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        return done.returncode, done.stdout


class Steps(InFolder):
    def steps(self, *words, ci=""):
        build = self.folder / "build" / "small"
        if not build.exists():
            build.mkdir(parents=True)
            (build / "cases.py").write_text(CASES)
            (build / "CTestTestfile.cmake").write_text(CTEST)
            tests = self.folder / "tests"
            tests.mkdir()
            (tests / "support").symlink_to(TESTS / "support")
            (tests / "conftest.py").write_text(CONFTEST)
            (tests / "a_test.py").write_text(CASES.replace("unittest.main(verbosity=2)",
                                                           "def test_sum(): assert 1 + 1 == 3"))
        status, self.output = self.call("bash", "-c", SCRIPT, "run", "--only", *words, CI=ci)
        return status, self.output.splitlines()[-1]

    def test_counts_and_explains(self):
        self.assertEqual(self.steps("tests", "script"), (1, "1 passed, 2 failed, 4 skipped"))
        for text in ("no such disk", "wrong value", "Repeat: run --only tests --test fails"):
            self.assertIn(text, self.output)
        self.assertRegex(self.output, r"The slowest tests:\n( +\d+ s  tests: \w+\n){6}\n")

    def test_a_skip_fails_only_ci(self):
        for words in (("script",), ("tests", "--test", "skips"), ("tests", "--test", "skips_a_case")):
            self.assertEqual(self.steps(*words), (0, "0 passed, 0 failed, 1 skipped"))
            self.assertEqual(self.steps(*words, ci="true"), (1, "0 passed, 0 failed, 1 skipped"))
        self.assertEqual(self.steps("tests", "--test", "passes", ci="true"),
                         (0, "1 passed, 0 failed, 0 skipped"))

    def test_a_step_with_ctest_and_pytest(self):
        self.assertEqual(self.steps("both"), (1, "2 passed, 3 failed, 4 skipped"))
        self.assertIn("Repeat: run --only both --test tests/a_test.py::test_sum", self.output)
        self.assertEqual(self.steps("both", "--test", "passes"), (0, "1 passed, 0 failed, 0 skipped"))
        self.assertEqual(self.steps("both", "--test", "test_disk", ci="true"),
                         (1, "0 passed, 0 failed, 1 skipped"))
        self.assertEqual(self.steps("both", "--test", "nothing"), (1, "0 passed, 1 failed, 0 skipped"))

    def test_unknown_names_fail(self):
        self.assertEqual(self.steps("tests", "--test", "pass"), (1, "0 passed, 1 failed, 0 skipped"))
        self.assertIn("it has:\npasses skips_a_case", self.output)
        self.assertEqual(self.steps("nothing")[0], 2)
        self.assertEqual(self.steps("tests", "--quik"), (2, "run: no option --quik; see run --help"))

    def test_a_decisive_failure_ends_the_running_steps(self):
        (self.folder / "tests").mkdir()
        (self.folder / "tests/support").symlink_to(TESTS / "support")
        (self.folder / "tests/pyproject.toml").touch()
        for steps in ("linter", "endless"), ("endless", "linter"):
            (self.folder / "started").unlink(missing_ok=True)
            status, output = self.call("bash", "-c", ENDED, "run", *steps)
            self.assertEqual((status, output.splitlines()[-1]), (1, "0 passed, 1 failed, 2 skipped"), output)
            self.assertIn("The failure of linter has ended the run", output)

    def test_ctrl_c_stops_only_the_clusters_of_this_run(self):
        (self.folder / "tests").symlink_to(TESTS)
        others = self.folder / "run" / f"test-other-{os.getpid()}"
        others.mkdir(parents=True)
        (others / "cluster").touch()
        local = self.folder / "cluster" / "local"
        local.parent.mkdir()
        local.write_text('#!/bin/sh\necho "$@" >&2\n')
        local.chmod(0o755)
        status, output = self.call("setsid", "-w", "env", "--default-signal=INT", "bash", "-c", INTERRUPTED)
        self.assertEqual(status, 130)
        self.assertRegex(output, r"\A== first\nrun: interrupted\nstop --data run/test-own-\d+\n\Z")


class Commands(InFolder):
    def setUp(self):
        super().setUp()
        for name in (".ci/run", "tests/run", "tests/support/steps.sh", "tests/pyproject.toml",
                     "cluster/build.sh", "CMakeLists.txt", "src/rocksdb.cmake"):
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(TESTS.parent / name, self.folder / name)
        with open(self.folder / "tests/support/steps.sh", "a", encoding="utf-8") as file:
            file.write(EMPTY_STEPS)

    def steps(self, line, status=0, broken=""):
        found, output = self.call(*line.split(), BROKEN=broken)
        self.assertEqual(found, status, output)
        return re.findall(r"^ran (.*)", output, re.M)

    def test_each_command_adds_steps_and_a_release_has_all(self):
        tests, ci, release = map(self.steps, ("tests/run --all", ".ci/run", ".ci/run --release"))
        self.assertEqual(set(tests) - set(ci), {"unit", "system"})
        self.assertTrue({"asan", "no_asan"} < set(ci) < set(release))
        self.assertIn("soak", set(self.steps(".ci/run --thorough")) - set(ci))
        scripts = (self.folder / "tests/run").read_text() + (self.folder / ".ci/run").read_text()
        self.assertCountEqual({*release, *tests, "counts", *self.steps("tests/run")},
                              re.findall(r"^step_(\w+)\(\)", scripts, re.M))
        self.assertCountEqual(self.steps(".ci/run --full"), [*release, "counts"])
        self.assertEqual(self.steps("tests/run --thorough"), tests + ["build_mutants", "mutants"])
        self.assertEqual(self.steps("tests/run --release", status=2), [])

    def test_the_first_result_names_the_full_run(self):
        self.assertCountEqual(self.steps("tests/run"),
                              ["install", "configure", "build", "build_tests", "unit", "short_simulation",
                               "smoke"])
        self.assertIn("tests/run --all", self.call("tests/run", BROKEN="")[1].splitlines()[-2])

    def test_a_step_follows_the_builds_that_it_needs(self):
        self.assertEqual(self.steps("tests/run --quick"),
                         ["install", "configure", "build", "build_tests", "unit"])
        self.assertEqual(self.steps(".ci/run --only brokers lint"), ["configure", "lint", "build", "brokers"])
        self.assertEqual(self.steps(".ci/run --thorough --only brokers"),
                         ["configure", "build", "build_asan", "brokers"])

    def test_a_step_in_the_background_can_fail_the_run(self):
        self.assertCountEqual(self.steps(".ci/run", status=1, broken="random"), self.steps(".ci/run"))

    def test_a_step_can_need_one_in_the_background(self):
        ran = self.steps(".ci/run --keep-going", status=1, broken="build_asan")
        self.assertEqual(set(self.steps(".ci/run")) - set(ran), {"asan"})

    def test_a_failure_skips_only_the_steps_that_need_the_step(self):
        self.assertEqual(self.steps(".ci/run --keep-going --only mutants tsan", status=1, broken="build"),
                         ["configure", "build", "build_tsan", "tsan"])
        self.assertCountEqual(self.steps("tests/run", status=1, broken="unit"), self.steps("tests/run"))

    def test_a_linter_ends_the_run_before_the_builds(self):
        for linter in "format", "lint", "lint_new":
            self.assertNotIn("build", " ".join(self.steps(".ci/run", status=1, broken=linter)))
        self.assertCountEqual(self.steps(".ci/run --keep-going", status=1, broken="lint"),
                              self.steps(".ci/run"))

    def test_a_release_resumes_only_at_the_same_clean_commit(self):
        commit = "git add . && git -c user.name=a -c user.email=a@example.org commit -qm a"
        resume = ".ci/run --release --resume"
        self.assertEqual(self.call("sh", "-c", "git init -q && echo /run >.gitignore && " + commit)[0], 0)
        (self.folder / "build/dist").mkdir(parents=True)
        self.steps(".ci/run", status=1, broken="jepsen")
        self.steps("tests/run --only jepsen")
        self.assertIn("jepsen", self.steps(".ci/run --resume"))
        self.steps(resume, status=2)
        count = len(self.steps(".ci/run --release", status=1, broken="php"))
        self.steps(".ci/run --release --only php --test one")
        self.assertEqual(self.steps(resume), ["configure", "build", "php"])
        self.assertEqual(self.call(*resume.split())[1].splitlines()[-1],
                         f"{count} passed, 0 failed, 0 skipped")
        self.steps(".ci/run --release --only workflows", status=1, broken="workflows")
        self.assertEqual(self.steps(resume), ["workflows"])
        (self.folder / "build/dist").rmdir()
        (self.folder / "build/dist").mkdir()
        self.assertIn("build_dist", self.steps(resume))
        (self.folder / "build/dist").rmdir()
        self.assertLess({"build_dist", "packages"}, set(self.steps(resume)))
        (self.folder / "new").touch()
        self.steps(resume, status=2)
        self.assertEqual(self.call("sh", "-c", commit)[0], 0)
        self.steps(resume, status=2)


class Coverage(InFolder):
    def test_each_folder_needs_its_own_percentage(self):
        (self.folder / "report").write_text(
            f"SF:{self.folder}/src/a.c\nDA:1,5\nDA:2,1\nSF:{self.folder}/tools/src/b.c\nDA:1,0\nDA:2,9\n")
        for required, status in ("tools=50", 0), ("tools=51", 1), ("missing=1", 1):
            self.assertEqual(self.call(TESTS / "support/coverage", "report", required, "src=100")[0], status)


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
            self.assertEqual(campaign(simulator, "--first", "7", "--changes")[0], 1)
        _, line = file.read_text().splitlines()
        self.assertRegex(line, r"^[0-9a-f]{40}\S* .* --replay 7 # two leaders$")
        status, output = campaign("--report")
        self.assertEqual((status, output.splitlines()[0]), (1, line))

    def test_seeds_change_only_with_the_simulated_sources(self):
        shutil.copy(harness.BUILD / "tests/simulation/sources.txt", self.folder)
        for name in (self.folder / "sources.txt").read_text().split():
            self.assertTrue((harness.ROOT / name).exists(), name)
            path = self.folder / (name if name.endswith(".c") else name + "/a.c")
            path.parent.mkdir(parents=True, exist_ok=True)
            path.touch()
        shutil.copy(TESTS / "simulation/campaign", self.folder / "tests/simulation")
        (self.folder / "echo").symlink_to(shutil.which("echo"))

        def seed(edited, new=""):
            (self.folder / edited).write_text("edited")
            output = self.call("tests/simulation/campaign", "./echo", "--of-sources", QO_NEW_SEEDS=new)[1]
            return int(output.split("--first ")[1])

        self.assertEqual(seed("src/apply/README.md"), seed("src/server/arguments.c"))
        self.assertEqual(len({seed("README.md"), seed("src/apply/a.c"), seed("src/server/node.c"),
                              seed("README.md", "1"), seed("README.md", "1")}), 5)


class Elections(unittest.TestCase):
    def attempts(self, error, terms):
        """Returns how often a check runs that always raises `error`, and how many repeats are printed."""
        cluster, turns = harness.Cluster.__new__(harness.Cluster), []
        cluster.term = terms.__next__

        def check(turn):
            turns.append(turn)
            raise error

        with self.assertRaises(type(error)), contextlib.redirect_stdout(io.StringIO()) as printed:
            cluster.repeat_after_elections(check)
        return len(turns), printed.getvalue().count("repeating check after an election")

    def test_only_errors_of_elections_are_repeated(self):
        def refused(number):
            return harness.Refused([number, "text", {"code": "code"}])

        for error in (AssertionError("wrong value"), harness.Gone("closed"), refused(202)):
            self.assertEqual(self.attempts(error, itertools.count()), (1, 0))
        for error in (harness.Unsettled("other error"), refused(301)):
            self.assertEqual(self.attempts(error, itertools.count()), (10, 9))
            self.assertEqual(self.attempts(error, itertools.repeat(1)), (1, 0))
