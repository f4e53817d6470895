"""Generates tools/gate/schemas.json, the schemas of the gateway's /openapi.json."""

from __future__ import annotations

import json
import re
from typing import Any

from description import NIL, ROOT, Description, Record, Type
from text import with_nil_as

GATE = ROOT / "tools" / "gate"
Schema = dict[str, Any]

INTEGER = {"type": "integer", "format": "int64"}
BASIC: dict[str, Schema] = {
    "string": {"type": "string"}, "int": INTEGER, "time": INTEGER, "bool": {"type": "boolean"},
    "attributes": {"$ref": "#/components/schemas/Attributes"},
    "map": {"type": "object", "additionalProperties": True},
    # Released clients were generated with this type, although a choice can also be a list or a map.
    "choice": {"type": "string"},
    "error": {"type": "array", "prefixItems": [INTEGER, {"type": "string"}, {"type": "object"}]}}


def of_type(description: Description, kind: Type) -> Schema:
    if kind.form == "name":
        if kind.name in BASIC:
            return BASIC[kind.name]
        if kind.name[0].isupper():
            return {"$ref": f"#/components/schemas/{kind.name}"}
        return of_record(description, description.records[kind.name])
    first = of_type(description, kind.parts[0])
    if kind.form == "list":
        return {"type": "array", "items": first}
    if kind.form == "map":
        return {"type": "object", "additionalProperties": first}
    if kind.parts[1] != NIL:
        return {"anyOf": [first, of_type(description, kind.parts[1])]}
    if first.get("type", "object") == "object":
        return {"oneOf": [{"type": "null"}, first]}
    return {**first, "type": [first["type"], "null"]}


def described(schema: Schema, about: str) -> Schema:
    return {**schema, "description": with_nil_as("null", about)} if about else schema


def of_record(description: Description, record: Record) -> Schema:
    if record.alias:
        return described(of_type(description, record.alias), record.about)
    properties = {}
    for key in record.keys:
        unit = " Microseconds since 1970, in UTC." if "time" in key.type.names() else ""
        properties[key.name] = described(of_type(description, key.type), key.about + unit)
    required = [key.name for key in record.keys if not key.optional]
    schema = {"type": "object", "required": required, "properties": properties}
    return described({**schema, "additionalProperties": True} if record.name == "Problem" else schema,
                     record.about)


def dump(value: Any, indent: str) -> str:
    """Writes JSON with one line for each property."""
    line = json.dumps(value, ensure_ascii=False)
    if not isinstance(value, dict) or (len(line) < 300 and line.count('"description"') <= 1):
        return line
    inner = indent + "  "
    pairs = ",\n".join(f'{inner}"{key}": {dump(one, inner)}' for key, one in value.items())
    return f"{{\n{pairs}\n{indent}}}"


def schemas(description: Description) -> str:
    """Returns the schemas of the routes' responses, and those to which tools/gate/http/openapi.c refers."""
    tables = "".join(path.read_text() for path in (GATE / "routes.c", GATE / "owners" / "routes.c"))
    used = set(re.findall(r'\.type = "([A-Z]\w+)"', tables))
    used |= {"Attributes", "FirstOf", "Failure", "Problem"}
    return dump({record.name: of_record(description, record) for record in description.reachable(used)
                 if record.name[0].isupper()}, "") + "\n"
