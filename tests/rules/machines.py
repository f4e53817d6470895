"""Reads definitions into plain tables. Written from the documentation of the language only."""

import re
from dataclasses import dataclass, field
from typing import Any, Optional, Union

import yaml  # type: ignore[import]

import expressions
from calendars import Calendar
from expressions import Node

NEW_TOP = {"resources"}
NEW_ATTRIBUTE = {"indexed", "min", "max"}
NEW_STATE = {"holds", "timeouts"}
NEW_EVENT = {"when", "set", "spends", "supplies", "removes", "sets", "then"}


@dataclass
class Attribute:
    name: str
    type: str
    required: bool = False
    immutable: bool = False
    unique: bool = False
    personal: bool = False
    indexed: Optional[str] = None  # `true` or `loose`.
    values: tuple[str, ...] = ()
    min: Union[None, int, float, str] = None  # A string names another attribute.
    max: Union[None, int, float, str] = None


@dataclass
class Timeout:
    event: str
    after: Optional[int] = None
    at: Optional[str] = None  # The attribute that has the time of the timeout.
    plus: int = 0             # Added to the time in `at`, in microseconds.


@dataclass
class State:
    name: str
    final: bool = False
    has: tuple[str, ...] = ()
    holds: tuple[str, ...] = ()
    timeout: Optional[Timeout] = None
    timeouts: tuple[Timeout, ...] = ()


@dataclass
class Effect:
    order: Optional[str]   # The attribute that has the id of the target order.
    event: Optional[str]
    # The machine of the order to create. The id of the new order is read from the attribute named by `order`,
    # or is generated and stored there.
    create: Optional[str]
    optional: bool
    brings: dict[str, Node]


@dataclass
class Entry:
    """One alternative of an event, for one of the states in its `from`. For a creation, `start` is
    the initial state."""
    start: str
    to: str
    requires: tuple[str, ...]
    accepts: Optional[tuple[str, ...]]  # None if not given.
    restart: bool
    when: Optional[Node]
    when_text: Optional[str]
    set: dict[str, Node]
    spends: tuple[str, ...]
    supplies: dict[str, tuple[str, str]]  # By kind: `supplies`, `removes` or `sets`, and the attribute.
    then: list[Effect]


@dataclass
class Machine:
    name: str
    version: int
    initial: str
    attributes: dict[str, Attribute]
    resources: dict[str, str]
    states: dict[str, State]
    # The machine uses a keyword that the first release of the language did not have.
    new: bool = False
    events: dict[str, dict[str, list[Entry]]] = field(default_factory=dict)
    creation: list[Entry] = field(default_factory=list)
    types: dict[str, str] = field(default_factory=dict)
    forget: Optional[int] = None
    calendars: dict[str, Calendar] = field(default_factory=dict)

    def kind_type(self, kind: str) -> str:
        return self.types[self.resources[kind]]


def listed(value: Any) -> tuple[str, ...]:
    if value is None:
        return ()
    return (value,) if isinstance(value, str) else tuple(value)


def bound(value: Optional[str]) -> Union[None, int, float, str]:
    if value is None:
        return None
    if re.fullmatch(r"-?\d+", value):
        return int(value)
    return float(value) if re.fullmatch(r"-?\d+\.\d+", value) else value


def read_attribute(name: str, words: dict[str, Any]) -> Attribute:
    flags = {flag: words.get(flag) == "true" for flag in ("required", "immutable", "unique", "personal")}
    return Attribute(name, words["type"], values=listed(words.get("values")), indexed=words.get("indexed"),
                     min=bound(words.get("min")), max=bound(words.get("max")), **flags)


def read_timeout(words: dict[str, str]) -> Timeout:
    if "after" in words:
        return Timeout(words["event"], after=expressions.duration(words["after"]))
    name, sign, rest = re.fullmatch(r"(\S+)(?: ([+-]) (\S+))?", words["at"]).groups()
    plus = expressions.duration(rest or "") or 0
    return Timeout(words["event"], at=name.strip("`"), plus=-plus if sign == "-" else plus)


def read_effect(words: dict[str, Any], types: dict[str, str]) -> Effect:
    brings = words.get("with", {})
    if isinstance(brings, list):
        brings = {name: f"`{name}`" for name in brings}
    return Effect(words.get("order") or words.get("id"), words.get("event"), words.get("create"),
                  words.get("optional") == "true",
                  {name: expressions.read(text, types) for name, text in brings.items()})


def read_entry(start: str, words: dict[str, Any], types: dict[str, str]) -> Entry:
    when = words.get("when")
    return Entry(start, words.get("to", start), listed(words.get("requires")),
                 listed(words["accepts"]) if "accepts" in words else None,
                 words.get("restart") == "true",
                 None if when is None else expressions.read(when, types), when,
                 {name: expressions.read(text, types) for name, text in words.get("set", {}).items()},
                 listed(words.get("spends")),
                 {kind: (word, name) for word in ("supplies", "removes", "sets")
                  for kind, name in words.get(word, {}).items()},
                 [read_effect(effect, types) for effect in words.get("then", [])])


def uses_new_words(tree: dict[str, Any]) -> bool:
    if NEW_TOP & tree.keys() or "create" in tree["events"]:
        return True
    for words in tree.get("attributes", {}).values():
        loose = words.get("unique") == "true" and not (words.get("required") == "true" and
                                                       words.get("immutable") == "true")
        if NEW_ATTRIBUTE & words.keys() or words["type"] in ("counts", "amounts") or loose:
            return True
    for words in tree["states"].values():
        if NEW_STATE & words.keys() or "at" in words.get("timeout", {}):
            return True
    return any(NEW_EVENT & words.keys() for event in tree["events"].values()
               for words in (event if isinstance(event, list) else [event]))


def read(source: str) -> Machine:
    tree: dict[str, Any] = yaml.load(source, getattr(yaml, "CBaseLoader", yaml.BaseLoader))
    attributes = {name: read_attribute(name, words)
                  for name, words in tree.get("attributes", {}).items()}
    types = {name: attribute.type for name, attribute in attributes.items()}
    states = {name: State(name, words.get("final") == "true", listed(words.get("has")),
                          listed(words.get("holds")),
                          read_timeout(words["timeout"]) if "timeout" in words else None,
                          tuple(map(read_timeout, words.get("timeouts", []))))
              for name, words in tree["states"].items()}
    machine = Machine(tree["machine"], int(tree["version"]), tree["initial"], attributes,
                      tree.get("resources", {}), states, uses_new_words(tree), types=types,
                      forget=expressions.duration(tree.get("forget", "")),
                      calendars={name: Calendar(words["zone"], listed(words.get("closed")))
                                 for name, words in tree.get("calendars", {}).items()})
    for name, event in tree["events"].items():
        for words in event if isinstance(event, list) else [event]:
            if name == "create":
                machine.creation.append(read_entry(machine.initial, words, types))
                continue
            for start in listed(words["from"]):
                entries = machine.events.setdefault(name, {}).setdefault(start, [])
                entries.append(read_entry(start, words, types))
    if not machine.creation:
        machine.creation.append(read_entry(machine.initial, {}, types))
    return machine
