#!/usr/bin/python3
"""
Goal: the queries of docs/recipes/warehouse.md work on a real archive.
Method: run the page like the other pages of the manual, with DuckDB from PyPI.
"""

import os
import sys
import sysconfig

import brokers
import relay

DUCKDB_VERSION = "1.1.3"


def install(directory):
    packages = sysconfig.get_path("purelib", "posix_user", {"userbase": directory})
    brokers.download([sys.executable, "-m", "pip", "install", "--quiet", "--only-binary", ":all:", "--target",
                      packages, f"duckdb=={DUCKDB_VERSION}"], directory)


if __name__ == "__main__":
    name = f"duckdb-{DUCKDB_VERSION}-python{sysconfig.get_python_version()}"
    os.environ["PYTHONUSERBASE"] = str(brokers.cached(name, install))
    sys.exit(0 if relay.check_page(relay.ROOT / "docs/recipes/warehouse.md") else 1)
