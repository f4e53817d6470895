"""Provides the names in a marker `needs`: `go`, `java` and `node` are the clients with their compilers and
packages. Any other name is a program in PATH."""

import fcntl
import functools
import os
import re
import shutil
import subprocess

import pytest

from harness import jvm, processes
from harness.settings import CLIENTS, ROOT, SERVER

GO, NODE = ROOT / "src/client/go", ROOT / "src/client/node"
SUPPORT = ROOT / "tests/support"
SKIPPED = 77
NODE_SKIPS = re.compile(r"^[#\u2139] (?:skipped|todo) [1-9].*", re.M)


def passes(*line, **options):
    """Runs a program that is a test itself, and returns its output. It can skip the test with status 77."""
    done = processes.run(line, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                         text=True, errors="replace", **options)
    assert done.returncode in (0, SKIPPED), f"{line}: status {done.returncode}\n{done.stdout}"
    if done.returncode == SKIPPED or NODE_SKIPS.search(done.stdout):
        pytest.skip(done.stdout[-500:])
    return done.stdout


def once(build):
    """Calls `build`, unless another process of this run has done so."""
    CLIENTS.mkdir(exist_ok=True)
    with open(CLIENTS / f"{build.__name__}.stamp", "a+", encoding="ascii") as stamp:
        fcntl.flock(stamp, fcntl.LOCK_EX)
        stamp.seek(0)
        if stamp.read() != os.environ["QO_RUN"]:
            build()
            stamp.truncate(0)
            stamp.write(os.environ["QO_RUN"])


def build_go():
    passes("go", "build", "-o", f"{CLIENTS}/go/", "./internal/player", "./examples/shop", cwd=GO)


def build_node():
    passes(SUPPORT / "with-node", SUPPORT / "npm-install", cwd=NODE)


def require_java():
    """Skips the test if the JDK or Maven is missing or too old."""
    for name, program, oldest in ("Java", "javac", "25"), ("Maven", "mvn", "3.10"):
        printed = processes.run(["sh", "-c", f"{program} --version || true"], capture_output=True, text=True)
        found = re.search(r"\d+(\.\d+)*", printed.stdout)
        if not found or [*map(int, found[0].split("."))] < [*map(int, oldest.split("."))]:
            pytest.skip(f"this test needs {name} {oldest} or later")


@functools.cache
def provide(name):
    if name == "go":
        settings = passes(SUPPORT / "with-go", "env")
        os.environ.update(re.findall(r"^(PATH|GOFLAGS)=(.*)", settings, re.M), QUORDERD=str(SERVER))
    if name in ("java", "mvn"):
        require_java()
    if build := {"go": build_go, "java": jvm.build_java, "node": build_node}.get(name):
        once(build)
    elif not shutil.which(name):
        pytest.skip(f"{name} is not installed; run cluster/packages test")
