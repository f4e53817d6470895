"""Helpers for the tests that run Quorder in another root file system."""

import os
import pathlib
import subprocess
import sys
import threading
import time

ROOT = pathlib.Path(__file__).resolve().parents[2]
BUILD = ROOT / os.environ.get("QUORDER_BUILD", "build/release")
RELEASE = ROOT / os.environ.get("QUORDER_RELEASE", "build/dist")  # Written by cluster/release.
CACHE = pathlib.Path(os.environ.get("XDG_CACHE_HOME") or pathlib.Path.home() / ".cache") / "quorder"
WAIT_SECONDS = 120
POLL_SECONDS = 0.1
SKIPPED = 77


class Step:
    """Prints the name of a step, and its duration."""

    count = 0

    def __init__(self, name):
        self.name, self.begin = name, time.monotonic()

    def __enter__(self):
        print(f"== {self.name}")

    def __exit__(self, kind, *_):
        print(f"   {'FAILED' if kind else 'ok'} after {time.monotonic() - self.begin:.0f} s")
        Step.count += 1


def skip(reason):
    print(f"cannot run here: {reason}")
    sys.exit(SKIPPED)


def require_namespaces():
    if os.geteuid() != 0:
        skip("only root can enter another root file system")
    if subprocess.run(["unshare", "--mount", "--net", "--pid", "--fork", "--mount-proc", "true"],
                      check=False).returncode != 0:
        skip("the kernel does not allow new namespaces")


def run_isolated(arguments, *namespaces):
    """Runs this program again in new namespaces, so that its mounts and processes end with it.
    Returns its exit status, 0 or 1."""
    line = ["setpriv", "--pdeathsig", "KILL", "unshare", "--mount", "--pid", "--fork", "--kill-child",
            "--mount-proc", *namespaces, sys.executable, "-B", "-u", sys.argv[0], *arguments]
    return int(subprocess.run(line, check=False).returncode != 0)


def run(*line, **options):
    """Runs a command that must succeed. Returns its output."""
    done = subprocess.run([str(word) for word in line], capture_output=True, text=True, check=False,
                          **options)
    if done.returncode != 0:
        raise AssertionError(f"{done.args}: status {done.returncode}\n"
                             f"{done.stdout[-6000:]}{done.stderr[-6000:]}")
    return done.stdout


def eventually(attempt, what):
    """Repeats `attempt` until it returns a true value without failing, and returns that value."""
    deadline, problem = time.monotonic() + WAIT_SECONDS, ""
    while time.monotonic() < deadline:
        try:
            if result := attempt():
                return result
        except (AssertionError, OSError) as error:
            problem = str(error)
        threading.Event().wait(POLL_SECONDS)
    raise AssertionError(f"timed out waiting for {what}\n{problem}")
