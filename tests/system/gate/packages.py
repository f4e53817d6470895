"""The npm packages that the tests of the gateway share."""

import fcntl
import pathlib
import shutil
import unittest

import harness

HERE = pathlib.Path(__file__).resolve().parent
PLACE = harness.ROOT / "run" / "gate-npm"


def install():
    """Installs the packages of npm/package.json once. Test classes in other processes wait."""
    PLACE.mkdir(parents=True, exist_ok=True)
    with open(PLACE / "lock", "wb") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        update()


def update():
    wanted = (HERE / "npm" / "package.json").read_text()
    there = PLACE / "package.json"
    is_new = not there.exists() or there.read_text() != wanted or not (PLACE / "node_modules").exists()
    for file in (HERE / "npm").iterdir():
        copy = PLACE / file.name
        if not copy.exists() or copy.read_bytes() != file.read_bytes():  # Another test may be reading it.
            shutil.copy(file, copy)
    if is_new:
        done = harness.run([harness.ROOT / "tests" / "support" / "npm-install", "--no-package-lock"],
                           cwd=PLACE, check=False)
        if done.returncode != 0:
            there.unlink()  # The next run tries again.
        if done.returncode == 77:
            raise unittest.SkipTest("npm cannot download the packages")
        done.check_returncode()
