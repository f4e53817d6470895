"""Generates the methods, results and errors of the client for Python."""

import keyword
import pathlib
import textwrap
from typing import Any

import blocks
from description import NIL, ROOT, Description, Error, Key, Type
from text import WIDTH, pascal_case, with_nil_as, wrapped

PYTHON = ROOT / "src" / "client" / "python" / "quorder"

# The classes of records.py, each with the records whose keys it has. Other records are plain dictionaries.
CLASSES = {
    "Receipt": ["Receipt"], "Order": ["Order"], "Event": ["Event"], "Counts": ["Counts"],
    "Refusal": ["Refusal"], "Resource": ["Resource"], "Machine": ["Machine", "MachinePut"],
    "Status": ["Status"], "Consumer": ["Consumer"], "FailedEvent": ["ParkedEvent"], "Erasure": ["Forgot"],
    "Retention": ["KeepStatus"], "ResourceChange": ["ResourceChange"]}
IN_PYTHON = {"string": "str", "int": "int", "time": "int", "bool": "bool", "bin": "bytes", "choice": "Any"}

# The following exceptions preserve the released classes of errors; a new error or key needs none.
ERROR_NAMES = {"protocol": "ProtocolError"}
PROPERTIES = {"roles": "Sequence[str] | None", "when": "str | None"}  # None if the key is missing.


def python_type(kind: Type) -> str:
    if kind.form == "name":
        return IN_PYTHON.get(kind.name, "dict[str, Any]")
    assert kind.form != "any" or kind.parts[1] == NIL, kind
    inner = python_type(kind.parts[0])
    return {"list": f"list[{inner}]", "map": f"dict[str, {inner}]", "any": f"{inner} | None"}[kind.form]


def docstring(text: str, indent: str) -> str:
    return wrapped(f'"""{text}"""', indent, indent)


def python_field(description: Description, key: Key) -> str:
    kind, about = python_type(key.type), with_nil_as("None", key.about)
    if key.optional and kind != "Any" and not kind.endswith("| None"):
        kind += " | None"
    for name in key.type.names():
        if name in description.records:
            about += " Keys: " + ", ".join(one.name for one in description.records[name].keys) + "."
    line = f"    {key.name}: {kind}"
    if len(f"{line}  # {about}") <= WIDTH:
        return f"{line}  # {about}\n"
    return wrapped(about, "    # ", "    # ") + line + "\n"


def python_class(description: Description, name: str) -> str:
    record = description.merged(CLASSES[name])
    optional = ", ".join(f'"{key.name}"' for key in record.keys if key.optional)
    fields = [python_field(description, key) for key in record.keys if not keyword.iskeyword(key.name)]
    return (f"class {name}(Record):\n{docstring(record.about, '    ')}\n" + "".join(fields)
            + (optional and textwrap.fill(f"    may_lack = frozenset({{{optional}}})", WIDTH,
                                          subsequent_indent=" " * 26) + "\n"))


def error_field(description: Description, key: Key) -> str:
    if key.name in PROPERTIES:
        return (f"\n    @property\n    def {key.name}(self) -> {PROPERTIES[key.name]}:\n"
                f'{docstring(key.about, " " * 8)}        return self.details.get("{key.name}")\n')
    if key.optional or keyword.iskeyword(key.name):  # A missing key raises AttributeError.
        read = f'details.get("{key.name}")' if key.optional else f'details["{key.name}"]'
        return wrapped(f"{read}: {with_nil_as('None', key.about)}", "    # ", "    # ")
    return python_field(description, key)


def error_class(description: Description, error: Error) -> str:
    name = ERROR_NAMES.get(error.name, pascal_case(error.name))
    base = "Refused" if error.is_refusal else "Failed"
    return (f"class {name}({base}):\n{docstring(error.about, '    ')}\n"
            f'    number, code = {error.number}, "{error.name}"\n'
            + "".join(error_field(description, key) for key in error.keys))


def files(description: Description, tables: dict[str, Any]) -> dict[pathlib.Path, str]:
    methods = "".join('    "{name}": ("{kind}", "{repeat}"),\n'.format(**one) for one in tables["methods"])
    results = [python_class(description, name) for name in CLASSES]
    errors = [error_class(description, one) for one in description.errors.values()
              if one.name != "unknown_outcome"]
    return (blocks.replaced(PYTHON / "methods.py", methods=methods)
            | blocks.replaced(PYTHON / "records.py", results="\n\n".join(results))
            | blocks.replaced(PYTHON / "errors.py", errors="\n\n".join(errors)))
