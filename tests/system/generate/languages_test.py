"""
Goal: generated code compiles for all shipped definitions and for awkward ones, wrong calls do not compile,
and a service can use the code with the test node, also to read orders of other versions.
Method: for each language, create a project outside the checkout from programs/. The projects for TypeScript
and Python install their client from a git URL. (../clients has the installation tests for Go and Java.) The
compiler must reject exactly the lines that are marked `wrong`, and after a rename those marked `renamed`.
"""

import os
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

import pytest

import harness
from harness import BUILD, ROOT, jvm
from system.generate import awkward

HERE = pathlib.Path(__file__).resolve().parent
CLIENTS = ROOT / "src" / "client"
RENAMES = {"dish": "course", "tray": "plate", "note": "remark", "placed": "waiting", "cooking": "boiling",
           "mild": "gentle"}

pytestmark = pytest.mark.step("types")


class Project(unittest.TestCase):
    def setUp(self):
        self.home = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.folder = self.home / "service"
        self.folder.mkdir()
        self.environment = {key: value for key, value in os.environ.items() if not key.startswith("QUORDER")}
        self.environment["QUORDERD"] = str(BUILD / "src" / "server" / "quorderd")

    def call(self, *command, status=(0,), folder=None):
        done = harness.run([str(word) for word in command], cwd=folder or self.folder, text=True,
                           env=self.environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                           check=False)
        self.assertIn(done.returncode, status, f"{command[:3]}\n{done.stdout[:6000]}")
        return done.stdout

    def generate(self, language, *programs):
        """Fills the project. The folder `machines` gets the types for the programs and the awkward ones."""
        for path in (*HERE.glob("*.yaml"), *(HERE / "programs" / name for name in programs)):
            shutil.copy(path, self.folder)
        sources = awkward.definitions()
        for name, source in sources.items():
            (self.folder / name).write_text(source)
        packages = {"machines": ["parcel.yaml", "till.yaml", "till@2.yaml", "till@3.yaml", *sources],
                    "first": ["meal.yaml"], "second": ["meal.yaml", "meal@2.yaml"]}
        for path in sorted((ROOT / "cluster" / "definitions").rglob("*.yaml")):
            packages.setdefault(f"shipped_{path.parent.name}", []).append(path)
        for package, files in packages.items():
            self.call(BUILD / "tools" / "ctl" / "quorderctl", "machine", "generate", *files,
                      "--language", language, "--out", package, "--package", package)
        self.assert_distinct(self.folder / "machines")

    def assert_distinct(self, folder):
        names = [path.name.lower() for path in folder.iterdir()]
        self.assertEqual(len(set(names)), len(names))

    def rename(self, program, stale, fixed):
        """Writes two copies of a program that use the types of meal@2.yaml. Only `fixed` has the new names.
        It runs before version 2 is uploaded, so the lines that are marked `stored` keep the old names."""
        def fix(line):
            for old, new in RENAMES.items():
                for case in str.lower, str.title, str.upper:
                    line = line.replace(case(old), case(new))
            return line

        lines = (self.folder / program).read_text().replace("first", "second").splitlines(keepends=True)
        for name, text in ((stale, re.sub("(?m) renamed$", " wrong: renamed", "".join(lines))),
                           (fixed, "".join(one if one.endswith(" stored\n") else fix(one) for one in lines))):
            (self.folder / name).parent.mkdir(exist_ok=True)
            (self.folder / name).write_text(text.replace("Kitchen", pathlib.Path(name).stem))

    def assert_rejected(self, output, *names):
        """Checks that the compiler's errors are in the marked lines of these files, and nowhere else."""
        marked = {(pathlib.Path(name).name, str(number)) for name in names
                  for number, line in enumerate((self.folder / name).read_text().splitlines(), 1)
                  if " wrong: " in line}
        errors = set(re.findall(r"^\S*?([\w.-]+\.\w+)[:(](\d+)(?!\d|: note)", output, re.M))
        self.assertEqual(errors, marked, output[:6000])

    def repository(self, *paths):
        """Commits parts of the checkout to a new repository, and returns its URL."""
        repository = self.home / "quorder"
        for name in self.call("git", "ls-files", *paths, folder=ROOT).splitlines():
            (repository / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, repository / name)
        self.call("sh", "-ec", "git init -q && git add . && "
                  "git -c user.name=test -c user.email=test@example.com commit -qm client", folder=repository)
        return f"git+{repository.as_uri()}"


@pytest.mark.needs("go")
class Go(Project):
    def test_project(self):
        self.generate("go", "parcel_test.go", "kitchen_test.go")
        shutil.copy(CLIENTS / "go" / "go.sum", self.folder)
        module = (CLIENTS / "go" / "go.mod").read_text().replace("quorder.example/quorder", "service")
        (self.folder / "go.mod").write_text(f"{module}\nrequire quorder.example/quorder v0.0.0\n"
                                            f'replace quorder.example/quorder => "{CLIENTS / "go"}"\n')
        self.assertEqual(self.call("gofmt", "-d", "."), "")
        self.assertEqual(self.call("go", "list", "-f", "{{.IgnoredGoFiles}}{{.TestGoFiles}}", "./machines"),
                         "[][]\n")
        self.call("go", "vet", "./...")
        self.assertIn("--- PASS: TestParcel", self.call("go", "test", "-vet=off", "-v", "."))
        self.rename("kitchen_test.go", "stale/stale.go", "fixed_test.go")
        self.assert_rejected(self.call("go", "build", "./stale", status=(1,)), "stale/stale.go")
        self.assertIn("--- PASS: TestWorker", self.call("go", "test", "-vet=off", "-v", "fixed_test.go"))
        shutil.copy(HERE / "programs" / "wrong.go", self.folder)
        self.assert_rejected(self.call("go", "build", "wrong.go", status=(1,)), "wrong.go")


@pytest.mark.needs("java")
class Java(Project):
    def test_project(self):
        self.generate("java", "ParcelTest.java", "Wrong.java", "Kitchen.java")
        self.rename("Kitchen.java", "Stale.java", "Fixed.java")
        classpath = f"{jvm.classpath()}:classes"
        javac = ("javac", *(f"-J{one}" for one in jvm.FRUGAL), "--release", "25", "-encoding", "ascii",
                 "-Xlint:all,-path", "-Werror", "-cp", classpath, "-d", "classes")
        self.call(*javac, "ParcelTest.java", "Kitchen.java", "Fixed.java", *self.folder.glob("*/*.java"))
        self.assert_distinct(self.folder / "classes" / "machines")
        for program in "ParcelTest", "Fixed":
            self.call("java", *jvm.FRUGAL, "-ea", "-cp", classpath, program)
        wrong = "Wrong.java", "Stale.java"
        self.assert_rejected(self.call(*javac, *wrong, status=(1,)), *wrong)


@pytest.mark.needs("node")
class TypeScript(Project):
    def test_project(self):
        self.generate("typescript", "parcel.test.ts", "wrong.ts", "kitchen.ts")
        self.rename("kitchen.ts", "stale.ts", "fixed.ts")
        (self.folder / "package.json").write_text('{"type": "module"}')
        self.call(ROOT / "tests" / "support" / "npm-install", "--prefer-offline",
                  self.repository("package.json", "src/client/node"))
        modules = CLIENTS / "node" / "node_modules"
        # tsc writes JavaScript in spite of errors, so one run is enough for right and wrong code.
        output = self.call("node", modules / "typescript" / "bin" / "tsc", "--strict", "--noUnusedLocals",
                           "--noUncheckedIndexedAccess", "--exactOptionalPropertyTypes", "--skipLibCheck",
                           "--target", "es2022", "--lib", "es2022", "--module", "nodenext", "--types", "node",
                           "--typeRoots", modules / "@types", *self.folder.glob("*.ts"),
                           *self.folder.glob("*/*.ts"), status=(1, 2))
        self.assert_rejected(output, "wrong.ts", "stale.ts")
        self.call("node", "parcel.test.js")
        self.call("node", "fixed.js")


class Python(Project):
    def test_project(self):
        self.generate("python", "parcel_checks.py", "wrong.py", "kitchen.py")
        self.rename("kitchen.py", "stale.py", "fixed.py")
        python, installed = sys.executable, self.home / "installed"
        self.environment["PYTHONPATH"] = str(installed)
        self.call(python, "-m", "pip", "install", "--no-index", "--no-deps", "--no-build-isolation",
                  "--target", installed,
                  f"{self.repository('src/client/python')}#subdirectory=src/client/python")
        output = self.call(python, "-m", "mypy", "--strict", "--explicit-package-bases",
                           "--cache-dir", "/dev/null", ".", status=(1,))
        self.assert_rejected(output, "wrong.py", "stale.py")
        self.call(python, "-c", "\n".join(f"import {path.parent.name}.{path.stem}"
                                          for path in self.folder.glob("*/*.py")))
        (self.folder / "pytest.ini").write_text(
            "[pytest]\nquorder_machines = parcel.yaml parcel@2.yaml awkward.yaml\n"
            "  till.yaml till@2.yaml till@3.yaml meal.yaml\n")
        self.assertIn("6 passed", self.call(python, "-m", "pytest", "parcel_checks.py", "fixed.py"))
