"""Generates the types of results and the tables of methods in the clients."""

from __future__ import annotations

import keyword
import pathlib
import re
import textwrap
from dataclasses import replace
from typing import Any

import blocks
from description import NIL, ROOT, Description, Key, Type

PYTHON = ROOT / "src" / "client" / "python" / "quorder"
NODE = ROOT / "src" / "client" / "node"
GO = ROOT / "src" / "client" / "go"
JAVA = ROOT / "src" / "client" / "java" / "src" / "main" / "java" / "io" / "quorder"
WIDTH = 110

# The classes of records.py, each with the records whose keys it has. Other records are plain dictionaries.
CLASSES = {
    "Receipt": ["Receipt"], "Order": ["Order"], "Event": ["Event"], "Counts": ["Counts"],
    "Refusal": ["Refusal"], "Resource": ["Resource"], "Machine": ["Machine", "MachinePut"],
    "Status": ["Status"], "Consumer": ["Consumer"], "FailedEvent": ["ParkedEvent"], "Erasure": ["Forgot"],
    "Retention": ["KeepStatus"]}
IN_PYTHON = {"string": "str", "int": "int", "time": "int", "bool": "bool", "bin": "bytes", "choice": "Any"}

# The interfaces of index.d.ts whose names differ from those of their records. The other records with a
# capital letter keep their names, and the rest have none.
INTERFACES = {
    "Event": "OrderEvent", "Orders": "OrderPage", "Resources": "ResourcePage", "Refusals": "RefusalPage",
    "History": "HistoryPage", "Status": "ClusterStatus", "Machine": "MachineSource", "warning": "Warning",
    "member": "Member", "Parked": "FailedEventPage", "ParkedEvent": "FailedEvent", "Forgot": "Erasure",
    "Forgotten": "ForgottenPage", "KeepStatus": "Retention", "hold": "Hold", "kept": "MachineRetention",
    "principal": "Principal", "record": "AuditRecord", "Results": "BatchResults",
    "versions": "MachineVersions"}
IN_TYPESCRIPT = {
    "string": "string", "int": "number", "time": "number", "bool": "boolean", "bin": "Uint8Array",
    "nil": "null", "attributes": "{ [name: string]: Stored }", "map": "{ [key: string]: unknown }",
    "outcome": "OperationResult", "Nothing": "Record<string, never>",
    "choice": "string"}  # Released programs were compiled with this type; the value can be a list or a map.


def wrapped(text: str, first: str, other: str) -> str:
    return textwrap.fill(text, WIDTH, initial_indent=first, subsequent_indent=other, break_on_hyphens=False,
                         break_long_words=False) + "\n"


# -- Python ----------------------------------------------------------------------------------------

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


# -- TypeScript ------------------------------------------------------------------------------------

def camel_case(name: str) -> str:
    return re.sub(r"(?<=[a-z])_([a-z])", lambda match: match[1].upper(), name)


def interface_of(name: str) -> str | None:
    return None if name in IN_TYPESCRIPT else INTERFACES.get(name, name if name[0].isupper() else None)


def typescript_key(description: Description, key: Key) -> str:
    kind = typescript_type(description, key.type)
    if key.name == "limits":
        kind = kind.replace("[key:", "[name:")  # The spelling of the released declaration.
    return f"{camel_case(key.name)}{'?' * key.optional}: {kind}"


def typescript_type(description: Description, kind: Type) -> str:
    parts = [typescript_type(description, part) for part in kind.parts]
    if kind.form == "any":
        return " | ".join(parts)
    if kind.form == "list":
        return f"({parts[0]})[]" if kind.parts[0].form == "any" else f"{parts[0]}[]"
    if kind.form == "map":
        return f"{{ [{kind.name}: string]: {parts[0]} }}"
    return IN_TYPESCRIPT.get(kind.name) or interface_of(kind.name) or "{ %s }" % "; ".join(
        typescript_key(description, key) for key in description.records[kind.name].keys)


def typescript_comment(about: str, indent: str) -> str:
    about = re.sub(r"`\w+`", lambda match: camel_case(match[0]), re.sub(r"\bnil\b", "null", about))
    if len(f"{indent}/** {about} */") <= WIDTH:
        return f"{indent}/** {about} */\n"
    return f"{indent}/**\n" + wrapped(about, f"{indent} * ", f"{indent} * ") + f"{indent} */\n"


def typescript_results(description: Description, methods: list[str]) -> str:
    texts = []
    for record in description.reachable({description.methods[one].record for one in methods}):
        if name := interface_of(record.name):
            head = record.about and typescript_comment(record.about, "")
            body = "".join(f"{typescript_comment(key.about, '  ')}  {typescript_key(description, key)};\n"
                           for key in record.keys)
            texts.append(f"{head}export type {name} = {typescript_type(description, record.alias)};\n"
                         if record.alias else f"{head}export interface {name} {{\n{body}}}\n")
    rows = [f"  '{one}': {typescript_type(description, Type('name', description.methods[one].record))};\n"
            for one in methods]
    return "\n".join([*texts, "/** The result of each method of the protocol. */\n"
                              f"export interface MethodResults {{\n{''.join(rows)}}}\n"])


# -- Both ------------------------------------------------------------------------------------------

def files(description: Description, tables: dict[str, Any]) -> dict[pathlib.Path, str]:
    """Returns the files of the clients with their generated blocks."""
    def names(kind: str, quote: str, indent: int) -> str:
        found = [f"{quote}{one['name']}{quote}," for one in tables["methods"] if one["kind"] == kind]
        return wrapped(" ".join(found), " " * indent, " " * indent)

    def java_names(kind: str, _: str) -> str:
        found = [f'          "{one["name"]}"' for one in tables["methods"] if one["kind"] == kind]
        return f"  static final Set<String> {kind.upper()} =\n      Set.of(\n" + ",\n".join(found) + ");\n\n"

    def go_names(kind: str, _: str) -> str:
        found = [f'"{one["name"]}":' for one in tables["methods"] if one["kind"] == kind]
        rows = [f"\t{name.ljust(max(map(len, found)))} true,\n" for name in found]
        return f"var {kind}Methods = map[string]bool{{\n{''.join(rows)}}}\n\n"

    subscriptions = ("feed.subscribe", "feed.credit", "feed.unsubscribe")
    callable_methods = [one for one in description.methods if one not in subscriptions]
    generators: dict[pathlib.Path, dict[str, blocks.Generator]] = {
        PYTHON / "records.py": {
            "results": lambda *_: "\n\n".join(python_class(description, name) for name in CLASSES)},
        PYTHON / "methods.py": {
            "methods": lambda kind, _: f"{kind.upper()} = frozenset({{\n" + names(kind, '"', 4) + "})\n"},
        GO / "methods.go": {"methods": go_names},
        JAVA / "Methods.java": {"methods": java_names},
        NODE / "index.d.ts": {"results": lambda *_: typescript_results(description, callable_methods)},
        NODE / "lib" / "methods.js": {
            "methods": lambda kind, _: f"const {kind.upper()} = new Set([\n" + names(kind, "'", 2) + "]);\n"},
    }
    return {path: blocks.filled(path.read_text(), one) for path, one in generators.items()}
