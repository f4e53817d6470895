"""Runs the programs of the build in QUORDER_BUILD, or else build/release."""

import json
import os
import pathlib
import subprocess
from typing import Any

BUILD = pathlib.Path(os.environ.get("QUORDER_BUILD", "build/release"))
PATHS = {"quorderctl": "tools/ctl/quorderctl", "quorderd": "src/server/quorderd",
         "gate": "tools/gate/quorder-gate", "relay": "tools/relay/quorder-relay",
         "tables": "tools/generator/tables"}
EVERYWHERE = ("trace", "timeout_ms")  # The parameters of every method.


def output_of(program: str, *words: str) -> str:
    return subprocess.run([BUILD / PATHS[program], *words], stdout=subprocess.PIPE, text=True,
                          check=True).stdout


def tables() -> dict[str, Any]:
    """Returns the `methods` and the `errors` of the protocol, as tables.c prints them."""
    return dict(json.loads(output_of("tables")))


def own_options(printed: dict[str, Any], method: str) -> list[dict[str, Any]]:
    """Returns the optional parameters of a method in tables(), except those of every method."""
    params = next(one["params"] for one in printed["methods"] if one["name"] == method)
    return [one for one in params if not one["required"] and one["name"] not in EVERYWHERE]
