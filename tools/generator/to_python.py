"""Generates the table of methods and the types of results in the client for Python."""

from __future__ import annotations

import keyword
import pathlib
import re
from dataclasses import replace
from typing import Any

import blocks
from description import NIL, ROOT, Description, Key, Type
from text import WIDTH, wrapped

PYTHON = ROOT / "src" / "client" / "python" / "quorder"

# The classes of records.py, each with the records whose keys it has. Other records are plain dictionaries.
CLASSES = {
    "Receipt": ["Receipt"], "Order": ["Order"], "Event": ["Event"], "Counts": ["Counts"],
    "Refusal": ["Refusal"], "Resource": ["Resource"], "Machine": ["Machine", "MachinePut"],
    "Status": ["Status"], "Consumer": ["Consumer"], "FailedEvent": ["ParkedEvent"], "Erasure": ["Forgot"],
    "Retention": ["KeepStatus"]}
IN_PYTHON = {"string": "str", "int": "int", "time": "int", "bool": "bool", "bin": "bytes", "choice": "Any"}


def python_type(kind: Type) -> str:
    if kind.form == "name":
        return IN_PYTHON.get(kind.name, "Dict[str, Any]")
    assert kind.form != "any" or kind.parts[1] == NIL, kind
    inner = python_type(kind.parts[0])
    return {"list": f"List[{inner}]", "map": f"Dict[str, {inner}]", "any": f"Optional[{inner}]"}[kind.form]


def python_field(description: Description, key: Key) -> str:
    kind, about = python_type(key.type), re.sub(r"\bnil\b", "None", key.about)
    if key.optional and kind != "Any" and not kind.startswith("Optional"):
        kind = f"Optional[{kind}]"
    for name in key.type.names():
        if name in description.records:
            about += " Keys: " + ", ".join(one.name for one in description.records[name].keys) + "."
    line = f"    {key.name}: {kind}"
    if len(f"{line}  # {about}") <= WIDTH:
        return f"{line}  # {about}\n"
    return wrapped(about, "    # ", "    # ") + line + "\n"


def python_class(description: Description, name: str) -> str:
    records = [description.records[one] for one in CLASSES[name]]
    methods = {one.record: method for method, one in reversed(description.methods.items())}
    keys: dict[str, Key] = {}
    for record in records:
        for key in record.keys:
            is_shared = all(key.name in [one.name for one in other.keys] for other in records)
            only = "" if is_shared else f"Only from {methods[record.name]}. "
            keys[key.name] = replace(key, about=only + key.about)
    about = records[0].about or f"The result of {' or '.join(methods[one.name] for one in records)}."
    optional = ", ".join(f'"{key.name}"' for key in keys.values() if key.optional)
    fields = [python_field(description, key) for key in keys.values() if not keyword.iskeyword(key.name)]
    return (f'class {name}(Record):\n    """{about}"""\n\n' + "".join(fields)
            + (optional and f"    may_lack = frozenset({{{optional}}})\n"))


def files(description: Description, tables: dict[str, Any]) -> dict[pathlib.Path, str]:
    rows = "".join(f'    "{one["name"]}": ("{one["kind"]}", "{one["repeat"]}"),\n'
                   for one in tables["methods"])
    generators: dict[pathlib.Path, dict[str, blocks.Generator]] = {
        PYTHON / "records.py": {
            "results": lambda *_: "\n\n".join(python_class(description, name) for name in CLASSES)},
        PYTHON / "methods.py": {"methods": lambda *_: rows}}
    return {path: blocks.filled(path.read_text(), one) for path, one in generators.items()}
