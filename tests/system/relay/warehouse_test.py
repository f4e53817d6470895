"""
Goal: the queries of docs/recipes/warehouse.md work on a real archive.
Method: run the page like the other pages of the manual, with DuckDB from PyPI.
"""

import pytest

from harness import ROOT
from system.manual import reader

pytestmark = pytest.mark.step("brokers")


def test_recipe():
    reader.check(ROOT / "docs/recipes/warehouse.md")
