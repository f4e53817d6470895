"""Reads the description of results and errors (src/wire/*.txt), and compares values with it."""

import pathlib
import re
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from typing import Any

ROOT = pathlib.Path(__file__).resolve().parents[2]
RESULTS = ROOT / "src" / "wire" / "results.txt"
ERRORS = ROOT / "src" / "wire" / "errors.txt"

# The Python types that each basic type of the description has after decoding.
BASIC: dict[str, tuple[type, ...]] = {
    "string": (str,), "int": (int,), "time": (int,), "bool": (bool,), "bin": (bytes,), "nil": (type(None),),
    "attributes": (dict,), "map": (dict,), "choice": (str, list, dict), "error": (list,)}

METHOD = re.compile(r"method (\S+) -> (\w+)(?:, ([\w ]+))?: (.+)")
TYPE = re.compile(r"type (\w+)(?: = (\S+))?: (.+)")
ERROR = re.compile(r"error (\d+) (\w+): (.+)")
KEY = re.compile(r"    (\w+)(\??)  +([^\s@]+)(?:@(\d+))?  +(.+)")
COMMON_KEYS = re.compile(r"    \w+( \w+)*")


@dataclass(frozen=True)
class Type:
    """`form` is "name" (a basic type or a record), "list", "map" or "any" (alternatives). A map has the name
    of its keys in `name`."""

    form: str
    name: str = ""
    parts: tuple[Type, ...] = ()

    def names(self) -> Iterator[str]:
        """Yields the basic types and records that occur in this type."""
        if self.form == "name":
            yield self.name
        for part in self.parts:
            yield from part.names()


NIL = Type("name", "nil")


@dataclass(frozen=True)
class Key:
    name: str
    optional: bool
    type: Type
    level: int
    about: str


@dataclass
class Record:
    """A map with known keys, or another name for the type `alias`."""

    name: str
    about: str = ""
    keys: list[Key] = field(default_factory=list)
    alias: Type | None = None


@dataclass
class Error(Record):
    """An error with the keys of its details. Its name is its code."""

    number: int = 0

    @property
    def is_refusal(self) -> bool:
        return self.number < 300

    @property
    def is_from_node(self) -> bool:
        return self.number < 600


@dataclass(frozen=True)
class Result:
    """The description of one method."""

    record: str
    errors: list[str]
    summary: str


def parse_type(text: str) -> Type:
    depth = 0
    for place, letter in enumerate(text):
        depth += (letter in "[{") - (letter in "]}")
        if letter == "|" and depth == 0:
            return Type("any", parts=(parse_type(text[:place]), parse_type(text[place + 1:])))
    if text[0] + text[-1] == "[]":
        return Type("list", parts=(parse_type(text[1:-1]),))
    if text[0] + text[-1] == "{}":
        name, value = text[1:-1].split(":", 1)
        return Type("map", name, (parse_type(value),))
    return Type("name", text)


class Description:
    """The records, methods and errors of one or more files. A later file may add keys to a record."""

    def __init__(self, *paths: pathlib.Path) -> None:
        self.records: dict[str, Record] = {}
        self.methods: dict[str, Result] = {}
        self.errors: dict[str, Error] = {}
        for path in paths:
            record = Record("")
            for number, line in enumerate(path.read_text(encoding="utf-8").splitlines(), 1):
                if line and not line.startswith("#"):
                    try:
                        record = self.read_line(line, record)
                    except (KeyError, ValueError) as fault:
                        raise ValueError(f"{path}:{number}: invalid line: {fault}") from None
        for record in (*self.records.values(), *self.errors.values()):
            if unknown := self.names_in(record) - {*BASIC, *self.records}:
                raise ValueError(f"the type {record.name} uses unknown types: {sorted(unknown)}")

    def read_line(self, line: str, record: Record) -> Record:
        """Returns the record to which the following keys belong."""
        if match := METHOD.fullmatch(line):
            self.methods[match[1]] = Result(match[2], (match[3] or "").split(), match[4])
            return self.records.setdefault(match[2], Record(match[2]))
        if match := ERROR.fullmatch(line):
            return self.errors.setdefault(match[2], Error(match[2], match[3], number=int(match[1])))
        if match := TYPE.fullmatch(line):
            record = self.records.setdefault(match[1], Record(match[1]))
            record.alias, record.about = parse_type(match[2]) if match[2] else None, match[3]
        elif match := KEY.fullmatch(line):
            record.keys.append(Key(match[1], bool(match[2]), parse_type(match[3]), int(match[4] or 1),
                                   match[5]))
        elif COMMON_KEYS.fullmatch(line):
            common = {key.name: key for key in self.records["common"].keys}
            record.keys += [common[name] for name in line.split()]
        else:
            raise ValueError("expected `method`, `type`, `error`, or a key with two spaces between columns")
        return record

    @staticmethod
    def names_in(record: Record) -> set[str]:
        types = [record.alias] if record.alias else [key.type for key in record.keys]
        return {name for one in types for name in one.names()}

    def reachable(self, names: set[str]) -> list[Record]:
        """Returns the records with these names and all records inside them, in the sequence of the files."""
        inside = {name for one in names for name in self.names_in(self.records[one]) if name not in BASIC}
        if inside <= names:
            return [record for record in self.records.values() if record.name in names]
        return self.reachable(names | inside)

    def merged(self, names: list[str], optional: bool = False) -> Record:
        """Returns one record with the keys of several. With `optional`, unshared keys become optional."""
        methods = {one.record: f"`{method}`" for method, one in reversed(self.methods.items())}
        records = [self.records[name] for name in names]
        keys: dict[str, Key] = {}
        for record in records:
            for key in record.keys:
                if not all(key.name in [one.name for one in other.keys] for other in records):
                    key = replace(key, optional=optional or key.optional,
                                  about=f"Only from {methods[record.name]}. {key.about}")
                keys.setdefault(key.name, key)
        about = records[0].about or f"The result of {' or '.join(methods[name] for name in names)}."
        return Record(names[0], about, list(keys.values()))

    def check_errors(self, encoded: list[dict[str, Any]]) -> None:
        """Raises ValueError if the errors differ from those that the encoder writes (see tables.c)."""
        written = {(one["number"], one["code"], key + "?" * (key not in one["required"]))
                   for one in encoded for key in one["keys"] if key != "applied"}
        described = {(one.number, one.name, key) for one in self.errors.values() if one.is_from_node
                     for key in ("code", *(key.name + "?" * key.optional for key in self.details(one).keys))}
        if written != described:
            raise ValueError(f"{ERRORS} differs from the encoder in {sorted(written ^ described)}")

    def details(self, error: Error) -> Record:
        """Returns the keys of an error, with those of any error."""
        return Record(error.name, error.about, error.keys + self.records["any_error"].keys)

    def differences(self, value: Any, kind: Type, place: str, seen: set[str]) -> list[str]:
        """Returns how `value` differs from a type. Adds the keys that it has to `seen`, as "Record.key"."""
        if kind.form == "any":
            tries = [self.differences(value, part, place, set()) for part in kind.parts]
            best = min(range(len(tries)), key=lambda one: (len(tries[one]), kind.parts[one] == NIL))
            return self.differences(value, kind.parts[best], place, seen)
        record = self.records.get(kind.name) if kind.form == "name" else None
        if record and record.alias:
            return self.differences(value, record.alias, place, seen)
        expected = (dict,) if record or kind.form == "map" else BASIC.get(kind.name, (list,))
        if type(value) not in expected:
            return [f"{place} has the wrong type: {value!r}"]
        if record:
            return self.differences_of_keys(value, record, place, seen)
        items = () if kind.form == "name" else value if kind.form == "list" else value.values()
        return [one for item in items for one in self.differences(item, kind.parts[0], f"{place}[]", seen)]

    def differences_of_keys(self, value: Any, record: Record, place: str, seen: set[str]) -> list[str]:
        known = {key.name for key in record.keys}
        found = [f"{place}.{name} is not described" for name in value if name not in known]
        for key in record.keys:
            if key.name in value:
                seen.add(f"{record.name}.{key.name}")
                found += self.differences(value[key.name], key.type, f"{place}.{key.name}", seen)
            elif not key.optional:
                found.append(f"{place}.{key.name} is missing")
        return found

    def check(self, method: str, result: Any, seen: set[str] | None = None) -> list[str]:
        """Returns how the result of a method differs from its description."""
        kind = Type("name", self.methods[method].record)
        return self.differences(result, kind, method, set() if seen is None else seen)
