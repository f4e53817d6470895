"""Runs the programs of the build in QUORDER_BUILD, or else build/release."""

from __future__ import annotations

import json
import os
import pathlib
import subprocess
from typing import Any

BUILD = pathlib.Path(os.environ.get("QUORDER_BUILD", "build/release"))
PATHS = {"quorderctl": "tools/ctl/quorderctl", "quorderd": "src/server/quorderd",
         "gate": "tools/gate/quorder-gate", "relay": "tools/relay/quorder-relay",
         "tables": "tools/generator/tables"}


def output_of(program: str, *words: str) -> str:
    return subprocess.run([BUILD / PATHS[program], *words], stdout=subprocess.PIPE, text=True,
                          check=True).stdout


def tables() -> dict[str, Any]:
    """Returns the `methods` and the `errors` of the protocol, as tables.c prints them."""
    return dict(json.loads(output_of("tables")))
