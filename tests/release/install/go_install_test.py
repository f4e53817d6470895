"""
Goal: a new project outside the checkout can install the Go client as its README describes, run the first
program, generate types, and test a timeout against the test node.
Method: commit the client to a git repository in a temporary folder, and install it from that URL.
"""

import os
import pathlib
import re
import shutil
import subprocess
import tempfile
import unittest

import pytest

import harness
from harness import ROOT, SERVER
from system.generate import awkward

pytestmark = [pytest.mark.step("packages"), pytest.mark.needs("go")]

CLIENT = ROOT / "src" / "client" / "go"
README = (CLIENT / "README.md").read_text()
MACHINE = harness.definition("order")
TYPES = ROOT / "tests/system/generate"
ENUMS = awkward.definitions()["enums.yaml"]


def block(language, text):
    """Returns the README's block of code that contains `text`."""
    [found] = [one for one in re.findall(rf"^```{language}\n(.*?)^```$", README, re.M | re.S) if text in one]
    return found


class Install(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        directory = tempfile.TemporaryDirectory()
        cls.addClassCleanup(directory.cleanup)
        cls.home = pathlib.Path(directory.name)
        cls.repository = cls.home / "quorder"
        cls.environment = {key: value for key, value in os.environ.items() if not key.startswith("QUORDER")}
        # The module cache is private, but the dependencies come from the one that with-go has filled.
        cache = harness.output(["go", "env", "GOMODCACHE"], text=True).strip()
        proxy = harness.output(["go", "env", "GOPROXY"], text=True).strip()
        cls.environment.update(
            QUORDERD=str(SERVER), GIT_CONFIG_GLOBAL=str(cls.home / "gitconfig"),
            GOMODCACHE=str(cls.home / "modules"), GOPROXY=f"file://{cache}/cache/download,{proxy}",
            GOENV=str(cls.home / "goenv"), GOFLAGS="-buildvcs=false -modcacherw")
        shutil.copytree(CLIENT, cls.repository / "src" / "client" / "go")
        cls.shell(cls.repository, "git init -q -b main && git add . && "
                  "git -c user.name=test -c user.email=test@example.com commit -qm client")

    @classmethod
    def shell(cls, folder, script, **variables):
        done = harness.run(["bash", "-ec", script], cwd=folder, env=dict(cls.environment, **variables),
                           stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
        assert done.returncode == 0, f"{script}\n{done.stdout}"
        return done.stdout

    def project(self, name, installation):
        """Creates a project with the first program and the README's test. Returns its folder."""
        folder = self.home / name
        (folder / "machines").mkdir(parents=True)
        shutil.copy(MACHINE, folder / "machines" / "order.yaml")
        shutil.copy(CLIENT / "examples" / "first" / "main.go", folder)
        (folder / "order_test.go").write_text(block("go", "quordertest.Start"))
        installation = installation.replace("/path/to/quorder", str(self.repository))
        self.shell(folder, f"go mod init {name}\n{installation}")
        return folder

    def test_from_a_git_url(self):
        folder = self.project("shop", block("sh", "insteadOf"))
        self.assertIn("--- PASS: TestUnpaidOrderExpires", self.shell(folder, "go test -vet=off -v"))

        typed = folder / "typed"
        shutil.copytree(TYPES, typed, ignore=lambda _, names: [one for one in names if ".yaml" not in one])
        (typed / "enums.yaml").write_text(ENUMS)
        program = (TYPES / "programs" / "parcel_test.go").read_text()
        (typed / "parcel_test.go").write_text(program.replace("service/machines", "shop/machines"))
        self.assertIn("--- PASS: TestParcel", self.shell(
            typed, f"'{harness.BUILD}/tools/ctl/quorderctl' machine generate parcel.yaml enums.yaml "
            "till*.yaml --language go --out ../machines; go test -vet=off -v"))

    def test_from_a_checkout(self):
        folder = self.project("first", block("sh", "=/path/to/quorder"))
        with harness.Process([SERVER, "--dev", "--temporary", "--listen", "127.0.0.1:0"], text=True,
                             stdin=subprocess.PIPE, stdout=subprocess.PIPE) as node:
            output = self.shell(folder, f"'{harness.BUILD}/tools/ctl/quorderctl' machine put "
                                "machines/order.yaml >/dev/null; go build; ./first; ./first",
                                QUORDER_ENDPOINTS=node.stdout.readline().split()[1])
        self.assertTrue(output.endswith(2 * block("text", "not yet")), output)
