"""Generates the methods, results and errors of the client for Node.js."""

import pathlib
import re
from typing import Any

import blocks
from description import ROOT, Description, Key, Record, Type
from programs import own_options
from text import camel_case, doc_comment, pascal_case, with_nil_as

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
    "choice": "string | string[] | { [name: string]: number }"}
# These types are narrower than their description.
KEY_TYPES = {
    "invalid_attribute.why": "'missing' | 'type' | 'enum' | 'immutable' | 'not_accepted' | 'undeclared' | "
                             "'has' | 'min' | 'max'"}
# The types of the parameters in the table of methods.
PARAM_TYPES = {
    "string": "string", "boolean": "boolean", "integer": "number", "unsigned integer": "number",
    "list of names": "readonly string[]", "list of integers": "readonly number[]",
    "list of strings": "readonly string[]", "map of strings": "{ readonly [name: string]: string }",
    "map of attributes without nil": "{ readonly [name: string]: string | number | boolean }"}


def interface_of(name: str) -> str | None:
    return None if name in IN_TYPESCRIPT else INTERFACES.get(name, name if name[0].isupper() else None)


def typescript_key(description: Description, record: str, key: Key) -> str:
    kind = KEY_TYPES.get(f"{record}.{key.name}") or typescript_type(description, key.type)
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
        typescript_key(description, kind.name, key) for key in description.records[kind.name].keys)


def comment(about: str, indent: str = "") -> str:
    about = re.sub(r"`\w+`", lambda match: camel_case(match[0]), with_nil_as("null", about))
    return about and doc_comment(about, indent)


def declaration(description: Description, record: Record, head: str) -> str:
    """Declares an interface or a class with the keys of a record."""
    body = "".join(f"{comment(key.about, '  ')}  {typescript_key(description, record.name, key)};\n"
                   for key in record.keys)
    return comment(record.about) + (f"export {head} {{\n{body}}}\n" if body else f"export {head} {{}}\n")


def typescript_results(description: Description, methods: list[str]) -> str:
    texts = []
    for record in description.reachable({description.methods[one].record for one in methods}):
        if (name := interface_of(record.name)) and record.alias:
            alias = typescript_type(description, record.alias)
            texts.append(f"{comment(record.about)}export type {name} = {alias};\n")
        elif name:
            texts.append(declaration(description, record, f"interface {name}"))
    rows = [f"  '{one}': {typescript_type(description, Type('name', description.methods[one].record))};\n"
            for one in methods]
    return "\n".join([*texts, "/** The result of each method of the protocol. */\n"
                              f"export interface MethodResults {{\n{''.join(rows)}}}\n"])


def options(tables: dict[str, Any], method: str) -> str:
    return "".join(comment(one["about"], "  ")
                   + f"  {camel_case(one['name'])}?: {PARAM_TYPES[one['type']]};\n"
                   for one in own_options(tables, method))


def files(description: Description, tables: dict[str, Any]) -> dict[pathlib.Path, str]:
    rows = "".join("  ['{name}', ['{kind}', '{repeat}']],\n".format(**one) for one in tables["methods"])
    subscriptions = ("feed.subscribe", "feed.credit", "feed.unsubscribe")
    callable_methods = [one for one in description.methods if one not in subscriptions]
    # This client treats an invalid message as a lost connection.
    errors = {pascal_case(code): one for code, one in description.errors.items() if code != "protocol"}
    kinds = "".join(f"exports.{name} = kind('{name}', {one.number}, '{one.name}');\n"
                    for name, one in errors.items())
    classes = "".join(declaration(description, one, f"class {name} extends QuorderError")
                      for name, one in errors.items() if name != "UnknownOutcome")
    results = typescript_results(description, callable_methods)
    return (blocks.replaced(NODE / "index.d.ts", results=results, errors=classes,
                            consumer=options(tables, "consumer.put"))
            | blocks.replaced(NODE / "lib" / "methods.js", methods=rows)
            | blocks.replaced(NODE / "lib" / "errors.js", errors=kinds))
