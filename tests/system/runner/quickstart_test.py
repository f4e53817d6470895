"""
Goal: if the quickstart cannot build, it prints the reason and the container command before it installs
anything. A build shows its progress, and tests/run recompiles none of its files.
Method: run the scripts in a folder with links to the source. Small programs report the versions of other
systems. For the shared build, compare the commands that Ninja would run.
"""

import os
import shutil
import unittest

import harness
from harness import ROOT

ABSENT = "exit 127"
CURRENT = '[ "$1" != --version ] || exec echo cmake version 4.4.0\n'
# Replaces `python3 -m pip install --target build/cmake/package cmake`.
PIP = """bin=build/cmake/package/cmake/data/bin && mkdir -p $bin && echo pip >&2
printf '#!/bin/sh\\necho cmake version 4.4.0\\n' >$bin/cmake && chmod 755 $bin/cmake"""


class Quickstart(unittest.TestCase):
    def setUp(self):
        self.folder = harness.directory("quickstart")
        shutil.copytree(ROOT / "cluster", self.folder / "cluster", symlinks=True)
        shutil.copytree(ROOT / "tests", self.folder / "tests", copy_function=os.symlink)
        for name in (".python-version", "CMakeLists.txt", "CMakePresets.json", "LICENSE", "docs", "include",
                     "src", "tools"):
            (self.folder / name).symlink_to(ROOT / name)
        (self.folder / "cluster/packages").write_text("#!/bin/sh\necho Installing\n")

    def call(self, line, programs):
        """Runs a command. `programs` has shell code that replaces some programs."""
        path = harness.directory("programs")
        for name, code in programs.items():
            (path / name).write_text(f"#!/bin/sh\n{code}\n")
            (path / name).chmod(0o755)
        environment = {name: value for name, value in os.environ.items()
                       if name not in ("QUORDER_BUILD", "CMAKE_C_COMPILER_LAUNCHER")}
        return harness.run(line.split(), cwd=self.folder, capture_output=True, text=True, check=False,
                           env=environment | {"PATH": f"{path}:{os.environ['PATH']}"})

    def expect_failure(self, reason, programs, line="cluster/quickstart"):
        done = self.call(line, programs)
        self.assertEqual(done.returncode, 1)
        self.assertIn(reason, done.stderr)
        self.assertIn("/cluster && docker compose up -d\n", done.stderr)
        return done.stdout

    def test_unsupported_systems(self):
        systems = {"this is macOS": {"uname": "echo Darwin arm64"},
                   "this is FreeBSD": {"uname": "echo FreeBSD"},
                   "own libraft": {"uname": "echo Linux riscv64", "pkg-config": "echo 0.22.1"},
                   "has 6.11.4": {"pkg-config": ABSENT, "apt-cache": "echo Candidate: 6.11.4-3"},
                   "has 99.0.0": {"pkg-config": "echo 99.0.0"}}
        for reason, programs in systems.items():
            for line in "cluster/quickstart", "cluster/demo shop", "tests/run":
                self.assertEqual(self.expect_failure(reason, programs, line), "")

    def test_unknown_versions_do_not_prevent_the_installation(self):
        (self.folder / "cluster/packages").write_text("#!/bin/sh\nexit 1\n")
        self.expect_failure("packages are missing", {"cmake": ABSENT, "pkg-config": ABSENT, "apt-cache": ""})

    def test_an_old_cmake_is_replaced_once(self):
        old = {"cmake": "echo cmake version 3.25.1; exit 1"}
        self.expect_failure("install CMake 4.4 or later", old | {"python3": ABSENT})
        for installations in 1, 0:
            errors = self.call("cluster/quickstart", old | {"python3": PIP}).stderr
            self.assertIn("no quorderctl", errors)
            self.assertEqual(errors.splitlines().count("pip"), installations)

    def test_old_languages_are_named(self):
        programs = {"python3": '[ "$1" = --version ] && echo Python 3.11.2', "python3.15": ABSENT,
                    "go": "echo go1.19.8", "node": "echo v18.20.4"}
        lines = {"cluster/demo shop": "Python 3.15", "tests/run --only install": "Python 3.15",
                 "tests/support/with-go true": "Go 1.27", "tests/support/with-node true": "Node.js 26"}
        for line, language in lines.items():
            done = self.call(line, programs)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(f"{language} or later", done.stdout + done.stderr)

    def test_progress_and_failure_of_a_build(self):
        cmake = '[ "$1" != --build ] || { seq -f "[%g/99] Building" 45; echo no space left; exit 1; }'
        printed = self.expect_failure("no space left", {"cmake": CURRENT + cmake})
        self.assertTrue(printed.endswith(".log.\n  20 of 99 files\n  40 of 99 files\n"), printed)

    def test_at_most_ten_lines_of_progress_without_a_terminal(self):
        for total in 860, 5001:
            build = f'echo "[1/2] Re-running CMake"; seq -f "[%g/{total}] Building" {total}'
            cmake = f'{CURRENT}[ "$1" != --build ] || {{ {build}; }}'
            done = self.call("cluster/quickstart", {"cmake": cmake})
            self.assertIn("no quorderctl", done.stderr)
            lines = done.stdout.split("== Building")[1].splitlines()[1:]
            self.assertLessEqual(len(lines), 10, lines)
            self.assertEqual([10 * int(line.split()[0]) // total for line in lines[1:]], list(range(1, 10)))

    def test_the_tests_reuse_the_build(self):
        only_configures = {"cmake": f'[ "$1" = --build ] || exec "{shutil.which("cmake")}" "$@"'}
        commands = "ninja -C build/release -t commands src/all tools/all"
        self.assertIn("no quorderctl", self.call("cluster/quickstart", only_configures).stderr)
        before = self.call(commands, {}).stdout
        self.assertIn("limiter.c", before)
        done = self.call("tests/run --only build", only_configures)
        self.assertEqual(done.returncode, 0, done.stdout)
        self.assertEqual(os.listdir(self.folder / "build"), ["release"])
        self.assertTrue((self.folder / "build/release/tests").exists())
        # With the tests, building the gateway also builds the library that records its responses.
        after = {one for one in self.call(commands, {}).stdout.splitlines() if "record_responses" not in one}
        self.assertEqual(after, set(before.splitlines()))
