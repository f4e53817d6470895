"""Generates the blocks of the manual's reference pages and of include/PROTOCOL.md."""

import os
import pathlib
import re
from collections.abc import Iterable, Iterator
from typing import Any

import blocks
import examples
from description import BASIC, ROOT, Description, Record, Type
from examples import Answer
from programs import EVERYWHERE

REFERENCE = ROOT / "docs" / "reference"
SHARED = ("Receipt", "Preview", "Order", "Event", "Resource", "Hazard")  # The records of types.md.
# methods.md describes these parameters once, for all methods that have them as `order.list` does.
OF_READS = ("limit", "cursor", "consistency", "min_seq")
# It also describes these result keys once.
SHARED_KEYS = {"`cursor`": "Requests the next page; nil on the last page.",
               "`applied_seq`": "The last event that the read could see.",
               "`changed`": "False if there was nothing to change."}
# The pages of these methods refer to another method's parameters, instead of repeating them.
PARAMS_AS_IN = {"feed.subscribe": "feed.read"}
KEYS_AS_IN = {"consumers[].": "consumer.put"}
REPEATS = {"none": "not deduplicated", "idempotent": "idempotent", "lease": "deduplicated by `lease`",
           **dict.fromkeys(("order_request", "batch_request", "consumer_request"),
                           "deduplicated by `request_id`")}
LEVELS = ROOT / "src" / "common" / "include" / "common" / "level.h"
KINDS = {"write": "Write", "read": "Read", "local": "Local"}
WORDS = {"int": "integer", "bool": "boolean", "bin": "binary", "attributes": "map of attributes",
         "choice": "string, list or map"}


def table(head: str, rows: Iterable[Iterable[object]]) -> str:
    lines = [head.split(", "), ["---"] * len(head.split(", ")), *rows]
    return "".join("|" + "".join(f" {cell} |" if cell != "" else " |" for cell in line) + "\n"
                   for line in lines)


def quoted(names: Iterable[str]) -> str:
    return ", ".join(f"`{name}`" for name in names)


def path_inside(kind: Type) -> str:
    """Returns the path from a key to the records in its value, such as `[]` or `.KIND.NAME`."""
    if kind.form == "map":
        return f".{kind.name.upper()}{path_inside(kind.parts[0])}"
    return "[]" if kind.form == "list" else ""


def type_of_param(param: dict[str, Any]) -> str:
    if param["words"]:
        return quoted(param["words"].split())
    if not param["limits"]:
        return str(param["type"])
    least, most = param["limits"]
    return f"{param['type']}, {least:,} to {most:,}" + (" bytes" if param["type"] == "string" else "")


def table_of_params(params: list[dict[str, Any]]) -> str:
    return table("parameter, type, meaning", (
        (f"`{one['name']}`" + ("" if one["required"] else "?"), type_of_param(one), one["about"])
        for one in sorted(params, key=lambda one: not one["required"])))


class Pages:
    """The pages, and the sources from which their blocks are made."""

    def __init__(self, description: Description, tables: dict[str, Any], answers: list[Answer],
                 routes: str) -> None:
        self._description = description
        self._methods = {one["name"]: one for one in tables["methods"]}
        self._errors = [one for one in description.errors.values() if one.is_from_node]
        self._examples = {one.method: one for one in answers if one.is_example}
        self._of_reads = [one for one in self._methods["order.list"]["params"] if one["name"] in OF_READS]
        self._routes = routes
        self._path = REFERENCE  # The page that is being filled.
        others = ("methods", "types", "errors", "limits", "routes")
        self.paths = [ROOT / "include" / "PROTOCOL.md", *sorted(REFERENCE.glob("methods/*.md")),
                      *(REFERENCE / f"{name}.md" for name in others)]
        self.homes = {method: path for path in self.paths
                      for method in blocks.arguments(path.read_text(), "method")}

    def filled(self, path: pathlib.Path) -> str:
        self._path = path
        return blocks.filled(path.read_text(), {
            "method": self._method, "example": self._example, "index": self._index, "type": self._type,
            "everywhere": self._everywhere, "errors": self._errors_table, "details": self._details,
            "rights": self._rights, "reads": lambda *_: table_of_params(self._of_reads),
            "levels": self._levels, "limits": self._limits, "routes": self._routes_table})

    def _link(self, text: str, page: pathlib.Path, anchor: str = "") -> str:
        target = "" if page == self._path else os.path.relpath(page, self._path.parent)
        return f"[{text}]({target}{'#' if anchor else ''}{anchor})"

    def _link_to_method(self, name: str) -> str:
        return self._link(f"`{name}`", self.homes[name], name.replace(".", ""))

    def _names_of_params(self, method: str) -> set[str]:
        params = self._methods[method]["params"] if method else []
        return {one["name"] for one in params} - set(EVERYWHERE)

    # -- Results -----------------------------------------------------------------------------------

    def _in_words(self, kind: Type) -> str:
        parts = [self._in_words(part) for part in kind.parts]
        if kind.form == "any":
            return " or ".join(parts)
        if kind.form == "list":
            one, _, other = parts[0].partition(" or ")
            return "list of " + re.sub(r"(\]|$)", r"s\1", one, count=1) + (other and f" or {other}")
        if kind.form == "map":
            return f"map of {kind.name} to {parts[0]}"
        if kind.name in SHARED:
            return self._link(kind.name.lower(), REFERENCE / "types.md", kind.name.lower())
        if kind.name == "error":
            return self._link("error", REFERENCE / "errors.md")
        return WORDS.get(kind.name, kind.name) if kind.name in BASIC else "map"

    def _rows(self, record: Record, prefix: str) -> Iterator[tuple[str, str, str]]:
        """Yields a row for each key, followed by the keys of the records inside it."""
        repeated = self._names_of_params(KEYS_AS_IN.get(prefix, ""))
        for key in (one for one in record.keys if one.name not in repeated):
            yield f"`{prefix}{key.name}`" + "?" * key.optional, self._in_words(key.type), key.about
            for name in key.type.names():
                if name not in (*BASIC, *SHARED):
                    inner = f"{prefix}{key.name}{path_inside(key.type)}."
                    yield from self._rows(self._description.records[name], inner)

    def _type(self, name: str, _: str) -> str:
        record = self._description.records[name]
        return f"{record.about}\n\n" + table("key, type, meaning", self._rows(record, ""))

    def _result(self, record: Record) -> str:
        if record.name in SHARED or record.alias:
            return f"**Result:** {self._in_words(record.alias or Type('name', record.name))}.\n"
        if not record.keys:
            return "**Result:** an empty map.\n"
        rows = list(self._rows(record, ""))
        shared = [key for key, _, about in rows if SHARED_KEYS.get(key) == about]
        own = [row for row in rows if row[0] not in shared]
        link = self._link("Shared results", REFERENCE / "methods.md", "shared-results")
        return "\n".join([table("result, type, meaning", own)] * bool(own)
                         + [f"{link}: {', '.join(shared)}.\n"] * bool(shared))

    # -- Methods -----------------------------------------------------------------------------------

    def _method(self, name: str, _: str) -> str:
        method, result = self._methods[name], self._description.methods[name]
        facts = [self._link(KINDS[method["kind"]], REFERENCE / "methods.md", "kinds-of-methods"),
                 f"permission `{method['right']}`" if method["right"] else "no permission needed",
                 *[REPEATS[method["repeat"]]] * (method["kind"] == "write"),
                 *["audited"] * method["recorded"]]
        errors = self._link("Errors", REFERENCE / "errors.md")
        return "\n".join((
            f"{result.summary}\n", "; ".join(facts) + ".\n", *self._params(method),
            self._result(self._description.records[result.record]),
            *[f"**{errors}:** {quoted(result.errors)}.\n"] * bool(result.errors)))

    def _params(self, method: dict[str, Any]) -> Iterator[str]:
        link = self._link("Shared parameters", REFERENCE / "methods.md", "shared-parameters")
        described = self._of_reads
        if other := PARAMS_AS_IN.get(method["name"]):
            link, described = f"As in {self._link_to_method(other)}", self._methods[other]["params"]
        shared = [one["name"] for one in method["params"]
                  if one in described and one["name"] not in EVERYWHERE]
        if own := [one for one in method["params"] if one["name"] not in (*EVERYWHERE, *shared)]:
            yield table_of_params(own)
        if shared:
            yield f"{link}: {quoted(shared)}.\n"

    def _example(self, name: str, present: str) -> str:
        return examples.example(self._description, self._examples[name], present)

    def _index(self, *_: str) -> str:
        paths = dict.fromkeys(self.homes[name] for name in self._methods)
        return table("subject, methods", (
            (self._link(path.read_text().splitlines()[0].removeprefix("# Methods: "), path),
             ", ".join(self._link_to_method(name) for name, home in self.homes.items() if home == path))
            for path in paths))

    def _routes_table(self, *_: str) -> str:
        """Links each route to its method, and lists its parameters only if they differ from the method's."""
        rows = []
        for line in self._routes.splitlines()[2:]:
            request, params, method, about = (cell.strip() for cell in line.split("|")[1:-1])
            names, expected = set(re.findall(r"`(\w+)`", params)), self._names_of_params(method.strip("`"))
            if not names <= expected or len(names) + request.count("{") != len(expected):
                about += f" Parameters: {params or 'none'}."
            rows.append((request, method and self._link_to_method(method.strip("`")), about))
        return table("request, method, purpose", rows)

    def _everywhere(self, *_: str) -> str:
        return table_of_params(self._methods["ping"]["params"])

    def _rights(self, *_: str) -> str:
        rights = dict.fromkeys(one["right"] for one in self._methods.values())
        return table("permission, methods", (
            (f"`{right}`" if right else "none",
             quoted(name for name, one in self._methods.items() if one["right"] == right))
            for right in rights))

    def _new_keys(self, record: Record, prefix: str, level: int) -> Iterator[str]:
        """Yields the paths of the keys that a level has added, except those inside shared records."""
        for key in record.keys:
            if key.level == level:
                yield prefix + key.name
            for name in key.type.names():
                if name not in (*BASIC, *SHARED):
                    inner = f"{prefix}{key.name}{path_inside(key.type)}."
                    yield from self._new_keys(self._description.records[name], inner, level)

    def _new_results(self, level: int) -> str:
        records, methods = self._description.records, self._description.methods
        places = {f"{name.lower()}s": name for name in SHARED}
        places |= {f"`{name}`": one.record for name, one in methods.items() if one.record not in SHARED}
        return "; ".join(f"{keys} in {place}" for place, name in places.items()
                         if (keys := quoted(self._new_keys(records[name], "", level))))

    def _additions(self, level: int) -> Iterator[str]:
        """Yields a sentence for each kind of name that a level has added to the protocol."""
        params = {name: quoted(param["name"] for param in one["params"] if param["level"] == level)
                  for name, one in self._methods.items()}
        added = {"methods": quoted(name for name, one in self._methods.items() if one["level"] == level),
                 "parameters": "; ".join(f"{keys} in `{name}`" for name, keys in params.items() if keys),
                 "keys in results": self._new_results(level)}
        yield from (f"New {kind}: {names}." for kind, names in added.items() if names)

    def _levels(self, *_: str) -> str:
        """Lists the features of each level above the floor, from their comments in level.h."""
        head, features = LEVELS.read_text().split("-- */")
        bounds = dict(re.findall(r"#define LEVEL_(FLOOR|NEWEST) LEVEL_(\d+)", head))
        comments = list(zip(re.findall(r"#define FEATURE_\w+ LEVEL_(\d+)", features),
                            re.findall(r"/\* (.*?)\s+\*/", features, re.S), strict=True))
        lines = ""
        for level in range(int(bounds["FLOOR"]) + 1, int(bounds["NEWEST"]) + 1):
            sentences = [re.sub(r"\n +\* ", " ", text) for number, text in comments if int(number) == level]
            if sentences := sentences + list(self._additions(level)):
                lines += f"- **Level {level}**: {' '.join(sentences)}\n"
        return lines

    # -- Errors and limits -------------------------------------------------------------------------

    def _errors_table(self, *_: str) -> str:
        return table("number, code, when", ((one.number, f"`{one.name}`", one.about) for one in self._errors))

    def _details(self, *_: str) -> str:
        records: dict[str, Record] = {f"`{one.name}`": one for one in self._errors}
        records["any"] = self._description.records["any_error"]
        return table("code, key, type, meaning", (
            (code, *row) for code, record in records.items() for row in self._rows(record, "")))

    def _limits(self, _: str, present: str) -> str:
        """Keeps the last column, which is written by hand."""
        meanings, rows = dict(re.findall(r"^\| `(\S+)` \|[^|]*\| (.*) \|$", present, re.M)), []
        for name, limit in self._examples["hello"].result["limits"].items():
            inner = {f"{name}.{key}": one for key, one in limit.items()} if isinstance(limit, dict) else {}
            rows += [(f"`{key}`", f"{one:,}", meanings.get(key, ""))
                     for key, one in (inner or {name: limit}).items()]
        return table("name, maximum, of", rows)
