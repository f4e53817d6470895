"""Generates the table of methods and the types of results in the client for Java."""

from __future__ import annotations

import pathlib
from typing import Any

import blocks
from description import ROOT, Description

JAVA = ROOT / "src" / "client" / "java" / "src" / "main" / "java" / "io" / "quorder"


def files(description: Description, tables: dict[str, Any]) -> dict[pathlib.Path, str]:
    def java_names(kind: str, _: str) -> str:
        found = [f'          "{one["name"]}"' for one in tables["methods"] if one["kind"] == kind]
        return f"  static final Set<String> {kind.upper()} =\n      Set.of(\n" + ",\n".join(found) + ");\n\n"

    path = JAVA / "Methods.java"
    return {path: blocks.filled(path.read_text(), {"methods": java_names})}
