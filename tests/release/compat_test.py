"""
Goal: the stores and backups of every release open with all their data.
Method: run tests/compat/check-data, which does not depend on the harness.
"""

import sys

import pytest

from harness import ROOT, directory, needs

COMPAT = ROOT / "tests/compat"

pytestmark = pytest.mark.slow


def data_sets():
    """Only the first set and the last two are checked for each change."""
    names = sorted((path.name for path in (COMPAT / "data").iterdir()),
                   key=lambda name: [int(number) for number in name.partition("-")[0].split(".")])
    usual = "0.1.0-5fa66b4", *names[-2:]
    return [pytest.param(name, marks=() if name in usual else pytest.mark.long) for name in names]


# The sets use the same fixed ports. This works because one worker runs all functions of a file.
@pytest.mark.parametrize("name", data_sets())
@pytest.mark.alone  # The checks use a new token on a follower, which waits only 300 ms for it.
def test_data(name):
    needs.passes(sys.executable, COMPAT / "check-data", ROOT, name)


@pytest.mark.long
@pytest.mark.alone
def test_the_next_release_can_record_its_story():
    sets = directory("compat")
    needs.passes(sys.executable, COMPAT / "make-data", ROOT, "--to", sets, "level14")
    output = needs.passes(sys.executable, COMPAT / "check-data", ROOT, *sets.iterdir())
    assert "check-data: 5 stores" in output
