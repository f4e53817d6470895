"""Generates the table of methods and the types of results in the client for Node.js."""

from __future__ import annotations

import pathlib
import re
from typing import Any

import blocks
from description import ROOT, Description, Key, Type
from text import WIDTH, camel_case, wrapped

NODE = ROOT / "src" / "client" / "node"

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


def files(description: Description, tables: dict[str, Any]) -> dict[pathlib.Path, str]:
    rows = "".join("  ['{name}', ['{kind}', '{repeat}']],\n".format(**one) for one in tables["methods"])
    subscriptions = ("feed.subscribe", "feed.credit", "feed.unsubscribe")
    callable_methods = [one for one in description.methods if one not in subscriptions]
    generators: dict[pathlib.Path, dict[str, blocks.Generator]] = {
        NODE / "index.d.ts": {"results": lambda *_: typescript_results(description, callable_methods)},
        NODE / "lib" / "methods.js": {"methods": lambda *_: rows}}
    return {path: blocks.filled(path.read_text(), one) for path, one in generators.items()}
