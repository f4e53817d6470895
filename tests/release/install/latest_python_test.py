"""
Goal: the Python client works with the latest releases of Python and of the libraries that it meets.
Method: install them, and repeat the client's tests, which otherwise run with Debian's Python.
"""

import os

import pytest

from harness import ROOT
from harness.needs import passes

pytestmark = [pytest.mark.step("packages"), pytest.mark.needs("micromamba")]

PYTHON = "3.15"
PACKAGES = ("msgpack", "pytest", "pytest-timeout", "pytest-xdist", "pyyaml", "jsonschema", "websockets",
            "cryptography", "freezegun", "gevent", "gunicorn", "celery")
TESTS = ("blocking_test.py", "core_test.py", "dial_test.py", "python_work_test.py", "servers_test.py",
         "testing_test.py", "threads_test.py", "consume_test.py::Python", "scenarios_test.py::Python",
         "scenarios_test.py::BlockingPython", "tls_test.py::Python", "tls_test.py::AuthorityPython")


def test_the_client(tmp_path):
    python = tmp_path / "env/bin/python"
    passes("micromamba", "create", "--yes", "--quiet", "--prefix", tmp_path / "env", "--channel",
           "conda-forge", f"python={PYTHON}", "pip")
    passes(python, "-m", "pip", "install", "--quiet", *PACKAGES)
    # With xdist, pytest 9 cannot report the subtests of a class that harness/forking.py runs.
    output = passes(python, "-m", "pytest", "-q", *TESTS, cwd=ROOT / "tests/system/clients",
                    env=dict(os.environ, QO_PYTHON=str(python), QO_SCALE="short"))
    assert "skipped" not in output, output
