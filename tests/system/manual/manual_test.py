"""
Goal: the commands and programs of the manual work as printed, and print what the pages show.
Method: run each page in one shell, in an empty folder, with a new node.
"""

import re

import pytest

from harness import ROOT
from system.manual import reader

PAGES = ("README.md", "docs/start.md", "docs/build/*.md", "docs/recipes/*.md",
         "docs/operate/first-cluster.md", "docs/operate/zones.md")


def pages():
    for path in sorted(path for pattern in PAGES for path in ROOT.glob(pattern)):
        text = path.read_text()
        needs = ["node"] if re.search(r"^ *\$ (.*\$\()?node ", text, re.M) else []
        needs += ["rclone"] if "\n$ rclone " in text else []
        if "\n$ quorder-relay " not in text:  # The tests of the relay run the other pages.
            yield pytest.param(path, id=str(path.relative_to(ROOT)), marks=pytest.mark.needs(*needs))


@pytest.mark.slow
@pytest.mark.parametrize("path", pages())
def test_page(path):
    reader.check(path)
