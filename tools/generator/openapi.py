"""Generates tools/gate/schemas.json, the schemas of the gateway's /openapi.json."""

import json
import re
from typing import Any

from description import NIL, ROOT, Description, Key, Record, Type
from text import with_nil_as

GATE = ROOT / "tools" / "gate"
Schema = dict[str, Any]

INTEGER = {"type": "integer", "format": "int64"}
BASIC: dict[str, Schema] = {
    "string": {"type": "string"}, "int": INTEGER, "time": INTEGER, "bool": {"type": "boolean"},
    "attributes": {"$ref": "#/components/schemas/Attributes"},
    "map": {"type": "object", "additionalProperties": True},
    # A string, a list or a map. For a union, openapi-generator makes a PHP class that drops the value.
    "choice": {"not": {"type": ["null", "boolean", "number"]}},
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
        if NIL in kind.parts[0].parts:  # Unless such items have a name, generated PHP uses a missing class.
            first = {"$ref": f"#/components/schemas/{kind.parts[0].parts[0].name}OrNull"}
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


def of_key(description: Description, key: Key) -> Schema:
    """For a time, `x-iso` has the keywords that differ with `times=iso`. The gateway removes it."""
    schema = of_type(description, key.type)
    if "time" not in key.type.names():
        return described(schema, key.about)
    text = {"type": ["string", "null"] if NIL in key.type.parts else "string", "format": "date-time"}
    return {**described(schema, f"{key.about} Microseconds since 1970, in UTC."),
            "x-iso": described(text, key.about)}


def of_record(description: Description, record: Record) -> Schema:
    if record.alias:
        return described(of_type(description, record.alias), record.about)
    properties = {key.name: of_key(description, key) for key in record.keys}
    # A key that came with a later level is missing until the cluster is upgraded.
    required = [key.name for key in record.keys if not key.optional and key.level == 1]
    schema = {"type": "object", "required": required, "properties": properties}
    has_other_keys = record.name in ("Problem", "Nothing")
    return described({**schema, "additionalProperties": True} if has_other_keys else schema, record.about)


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
    used |= {"Attributes", "FirstOf", "Failure", "OrderOrNull", "Problem"}
    return dump({record.name: of_record(description, record) for record in description.reachable(used)
                 if record.name[0].isupper()}, "") + "\n"
