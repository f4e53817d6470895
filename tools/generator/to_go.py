"""Generates the table of methods and the types of results in the client for Go."""

from __future__ import annotations

import pathlib
from typing import Any

import blocks
from description import ROOT, Description

GO = ROOT / "src" / "client" / "go"


def files(description: Description, tables: dict[str, Any]) -> dict[pathlib.Path, str]:
    def go_names(kind: str, _: str) -> str:
        found = [f'"{one["name"]}":' for one in tables["methods"] if one["kind"] == kind]
        rows = [f"\t{name.ljust(max(map(len, found)))} true,\n" for name in found]
        return f"var {kind}Methods = map[string]bool{{\n{''.join(rows)}}}\n\n"

    return {GO / "methods.go": blocks.filled((GO / "methods.go").read_text(), {"methods": go_names})}
