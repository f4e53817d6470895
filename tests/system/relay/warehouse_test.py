"""
Goal: the queries of docs/recipes/warehouse.md work on a real archive.
Method: run the page like the other pages of the manual, with DuckDB from PyPI.
"""

import os
import sys
import sysconfig

import pytest

from harness import ROOT
from system.manual import reader
from system.relay import brokers

pytestmark = pytest.mark.step("brokers")

DUCKDB_VERSION = "2.0.1"


def install(directory):
    packages = sysconfig.get_path("purelib", "posix_user", {"userbase": directory})
    brokers.download([sys.executable, "-m", "pip", "install", "--quiet", "--only-binary", ":all:", "--target",
                      packages, f"duckdb=={DUCKDB_VERSION}"], directory)


def test_recipe():
    name = f"duckdb-{DUCKDB_VERSION}-python{sysconfig.get_python_version()}"
    os.environ["PYTHONUSERBASE"] = str(brokers.cached(name, install))
    reader.check(ROOT / "docs/recipes/warehouse.md")
