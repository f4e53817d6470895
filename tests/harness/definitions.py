"""Finds the shipped definitions, and the old versions that tests need."""

import pathlib

from harness.settings import ROOT


def definition(name: str) -> pathlib.Path:
    """Returns the file of a shipped definition ("shop/refund"), or of an old version ("order@1")."""
    return ROOT / ("tests/support/definitions" if "@" in name else "cluster/definitions") / f"{name}.yaml"
