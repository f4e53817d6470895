"""Generates random machine definitions as YAML. Most of them are valid.

`wild`, from 0 to 1, determines how often a definition breaks a rule that the compiler checks.
"""

import re
from dataclasses import dataclass, field
from random import Random
from typing import Any, Optional

import yaml  # type: ignore[import]

from calendars import WEEKDAYS
from expressions import WORDS

Words = dict[str, Any]

# Attributes that a machine may declare, with their types.
POOL = {"code": "string", "driver": "string", "desk": "string", "owner": "string", "link": "string",
        "next": "string", "links": "list", "mood": "enum", "count": "integer", "total": "integer",
        "cents": "integer", "due_at": "timestamp", "seen_at": "timestamp", "ratio": "number",
        "share": "number", "flag": "boolean", "basket": "counts", "parts": "counts",
        "extra": "map", "now": "timestamp", "30m": "integer", "not": "boolean", "net-total.eur": "integer",
        "actor": "string", "prices": "amounts", "fees": "amounts", "tags": "list", "sum": "integer",
        "in": "string"}
PERSONAL = ("owner", "tags", "extra", "code")
MOODS = ["CALM", "WILD", "LOST"]
TEXTS = ["d-1", "d-2", "d-3"]  # There are few values, so that orders compete for them.
KINDS = {"driver": "string", "seat": "string", "room": "list", "stock": "counts", "cash": "counts"}
DURATIONS = ["1s", "7s", "90s", "5m", "1h", "2d"]
# These zones change their clocks at midnight, by half an hour, by a whole day, or on irregular dates.
ZONES = ["UTC", "Europe/Berlin", "America/New_York", "America/Santiago", "Australia/Lord_Howe",
         "Pacific/Apia", "Africa/Casablanca"]
# Most dates are near the start of a scene, or near a change of the clocks.
HOLIDAYS = ["2011-12-30", "2025-12-30", "2025-12-31", "2026-01-01", "2026-01-02", "2026-01-05", "2026-03-09",
            "2026-03-30", "2026-04-06", "2026-10-23"]
NUMERIC = ("integer", "timestamp")
SIGNS = ["=", "!=", "<", "<=", ">", ">="]


@dataclass
class Draft:
    """An unfinished machine."""
    name: str
    new: bool
    attributes: dict[str, Words] = field(default_factory=dict)
    resources: dict[str, str] = field(default_factory=dict)
    states: dict[str, Words] = field(default_factory=dict)
    # The entries of each event, by event and start state. Entries are alternatives: the first one whose
    # condition holds applies.
    events: dict[str, dict[str, list[Words]]] = field(default_factory=dict)
    creation: list[Words] = field(default_factory=list)
    forget: Optional[str] = None
    calendars: dict[str, Words] = field(default_factory=dict)

    def of_type(self, *types: str) -> list[str]:
        return [name for name, words in self.attributes.items() if words["type"] in types]

    def entries(self) -> list[tuple[str, str, Words]]:
        return [(event, start, entry) for event, starts in self.events.items()
                for start, entries in starts.items() for entry in entries]

    def timeout_events(self, state: str) -> list[str]:
        words = self.states[state]
        return [one["event"] for one in [words.get("timeout"), *words.get("timeouts", [])] if one]

    def lasting(self) -> list[str]:
        return [name for name, words in self.states.items() if not words.get("final")]


class Maker:
    def __init__(self, random: Random, wild: float) -> None:
        self.random = random
        self.wild = wild

    def chance(self, share: float) -> bool:
        return self.random.random() < share

    def some(self, names: list[str], most: int) -> list[str]:
        return self.random.sample(names, min(len(names), self.random.randint(0, most)))

    # -- Expressions -------------------------------------------------------------------------

    def term(self, draft: Draft, kind: str) -> str:
        """Returns an operand of this type."""
        pick = self.random.choice
        own = draft.of_type(kind)
        if kind in NUMERIC and self.chance(0.05):
            own = draft.of_type(*NUMERIC)
        own = [spoken(name) for name in own]
        if own and self.chance(0.6):
            return pick(own)
        constants = {"integer": ["0", "1", "2", "5", "-3"], "string": ["id", "actor", '"d-1"', '"d-2"'],
                     "timestamp": ["now", "now + 5m", "now - 1h", "now + 3s"], "enum": MOODS,
                     "boolean": ["true", "false"], "number": ["0", "1", "3"]}.get(kind)
        return pick(constants) if constants else pick(own) if own else "nil"

    def sum(self, draft: Draft, kind: str) -> str:
        if kind == "timestamp" and draft.calendars and self.chance(0.7):
            return self.local_time(draft)
        if self.chance(0.3) and (calculated := self.calculation(draft, kind)):
            return calculated
        text = self.term(draft, kind)
        if kind not in (*NUMERIC, "counts") or text == "nil" or self.chance(0.5):
            return text
        if kind == "timestamp":
            return f"{text} {self.random.choice('+-')} {self.random.choice(DURATIONS)}"
        return f"{text} {self.random.choice('+-')} {self.term(draft, kind)}"

    def calculation(self, draft: Draft, kind: str) -> Optional[str]:
        """Returns a product, a function or a changed list, or None if the machine has no operands for it."""
        pick = self.random.choice
        counts, amounts, lists = (draft.of_type(one) for one in ("counts", "amounts", "list"))
        product = f"{pick(counts)} * {pick(amounts)}" if counts and amounts else None
        if kind == "amounts" and amounts and self.chance(0.6):
            one, number = pick([*amounts, product or amounts[0]]), self.term(draft, "integer")
            return pick([f"({one} + 5) / {pick(['10', '-1'])}", f"{one} {pick('+-*')} {pick(amounts)}",
                         f"{one} {pick('+-*' if number == '0' else '+-*/')} {number}",
                         f"{number} {pick('+-*')} {pick(amounts)}"])
        if kind == "amounts":
            return product and pick([product, " * ".join(reversed(product.split(" * ")))])
        if kind == "list" and lists:
            return pick(lists) + "".join(f" {pick('++-')} {self.term(draft, 'string')}"
                                         for _ in range(pick([1, 1, 2])))
        if kind not in NUMERIC:
            return None
        one, other = self.term(draft, kind), self.term(draft, "integer")
        choices = [f"{pick(['min', 'max'])}({self.sum(draft, kind)}, {one})"]
        if kind == "timestamp":
            time = pick([*map(spoken, draft.of_type("timestamp")), "now"])
            months = pick([*map(spoken, draft.of_type("integer")), "0", "1", "-13"])
            return pick([*choices, f"{one} + {other} * 1s", f"add_months({time}, {months})"])
        choices += [f"{one} * {other} - 1", f"7 - {one} * 5 / {pick(['2', '-3', '-1'])}"]
        choices += [f"({one} + 1) / {other}"] if other != "0" else []
        choices += [f"sum({one})" for one in [*counts, *amounts, product] if one]
        return pick(choices + [f"size({one})" for one in [*counts, *amounts, *lists]])

    def local_time(self, draft: Draft) -> str:
        """Returns a call of a function with a calendar."""
        pick = self.random.choice
        time = self.local_time(draft) if self.chance(0.2) else \
            pick([*map(spoken, draft.of_type("timestamp"))] * 3 + ["now"])
        number = pick([*map(spoken, draft.of_type("integer")), "0", "1", "-1"])
        function, n = pick([("add_days", number), ("add_months", number),
                            ("add_open_days", pick([0, 0, 1, -1, 3, -2, pick([366, -366])])),
                            ("at_time", pick(["00:00", "02:00", "02:30", "23:59", f"{number} * 1h"]))])
        by_enum = draft.attributes.get("mood", {}).get("required") and self.chance(0.6)
        return f"{function}({time}, {n}, {'mood' if by_enum else pick(MOODS)})"

    def membership(self, draft: Draft, name: str, kind: str) -> str:
        if kind == "list":
            return f"{self.term(draft, 'string')} in {name}"
        constants = {"enum": MOODS, "integer": ["0", "2", "-1"], "string": ['"d-1"', '"d-2"', '""']}[kind]
        return f"{name} in [{', '.join(self.random.sample(constants, self.random.randint(1, 3)))}]"

    def comparison(self, draft: Draft) -> str:
        pick = self.random.choice
        names = list(draft.attributes)
        if not names or self.chance(0.15):
            return pick(['actor = "a"', 'actor != "b"', 'id != "o-1"', "true"])
        name = pick(names)
        kind = draft.attributes[name]["type"]
        name = spoken(name)
        if kind in ("list", "enum", "integer", "string") and self.chance(0.6 if kind == "list" else 0.2):
            return self.membership(draft, name, kind)
        if self.chance(0.25) or kind in ("list", "map"):
            return f"{name} {pick(['=', '!='])} nil"
        if kind == "boolean" and self.chance(0.7):
            return name
        ordered = kind in (*NUMERIC, "number") or self.wild > 0 and self.chance(0.1)
        sign = pick(SIGNS if ordered else ["=", "!=", "<=", ">="] if kind == "counts" else SIGNS[:2])
        left = name if kind in ("enum", "boolean") else self.sum(draft, kind)
        if kind == "enum" or left == "nil":
            left = name
        right = self.sum(draft, "integer" if kind == "number" and self.chance(0.5) else kind)
        return f"{left if right != 'nil' else name} {sign if right != 'nil' else '='} {right}"

    def condition(self, draft: Draft, depth: int = 0) -> str:
        if depth > 2 or self.chance(0.6):
            return self.comparison(draft)
        how = self.random.choice(["not", "and", "or", "(", "not ("])
        if how in ("and", "or"):
            return f"{self.condition(draft, depth + 1)} {how} {self.condition(draft, depth + 1)}"
        if how == "not":
            return f"not {self.comparison(draft)}"
        return f"{how}{self.condition(draft, depth + 1)})"

    # -- Attributes and states ---------------------------------------------------------------

    def attribute(self, draft: Draft, kind: str) -> Words:
        words: Words = {"type": kind}
        if kind == "enum":
            words["values"] = MOODS
        if self.chance(0.25):
            words["required"] = True
        if self.chance(0.2):
            words["immutable"] = True
        if kind in ("string", "integer", "enum", "timestamp") and self.chance(0.2):
            if draft.new or words.get("required") and words.get("immutable"):
                words["unique"] = True
        if not draft.new:
            return words
        if kind in ("string", "integer", "enum", "timestamp", "boolean") and self.chance(0.1):
            words["indexed"] = True
        if kind in ("string", "list", "counts", "amounts") and self.chance(0.25):
            words["indexed"] = "loose" if kind == "string" else True
        if kind in ("integer", "number", "timestamp", "counts", "amounts") and self.chance(0.35):
            others = [name for name in draft.of_type(kind) if draft.attributes[name].get("required")]
            side = self.random.choice(["min", "max"])
            if others and self.chance(0.6):
                words[side] = self.random.choice(others)
            elif kind != "timestamp":
                words[side] = self.random.choice([0, 1, 2] if side == "min" else [3, 4, 10])
        return words

    def add_calendars(self, draft: Draft) -> None:
        """Names the calendars after the values of the enum, so that a required `mood` can select one."""
        for name in MOODS:
            draft.calendars[name] = {"zone": self.random.choice(ZONES)}
            if closed := self.some(list(WEEKDAYS), 3) + self.some(HOLIDAYS, 8):
                draft.calendars[name]["closed"] = closed
        draft.attributes["seen_at"] = {"type": "timestamp", "required": True}
        draft.attributes["due_at"] = {"type": "timestamp"}
        if self.chance(0.6):
            draft.attributes["mood"] = {"type": "enum", "values": MOODS, "required": True}

    def skeleton(self, name: str, new: bool) -> Draft:
        draft = Draft(name, new)
        pool = [item for item in POOL if new or POOL[item] not in ("counts", "amounts")]
        if new and self.chance(0.25):
            self.add_calendars(draft)
            pool = [item for item in pool if item not in draft.attributes]
        for item in self.random.sample(pool, self.random.randint(2, 11)):
            draft.attributes[item] = self.attribute(draft, POOL[item])
            if item in PERSONAL:
                draft.attributes[item]["personal"] = True
        if any(item in draft.attributes for item in PERSONAL) and self.chance(0.4):
            draft.forget = self.random.choice(DURATIONS[:4])
        if new:
            for kind, kind_type in KINDS.items():
                own = draft.of_type(kind_type)
                if own and self.chance(0.6):
                    draft.resources[kind] = self.random.choice(own)
        lasting = self.random.randint(1, 5)
        for place in range(lasting + self.random.randint(1, 2)):
            state: Words = {}
            if place >= lasting:
                state["final"] = True
            elif draft.resources and self.chance(0.6):
                state["holds"] = self.some(list(draft.resources), 3)
            draft.states["ABCDEFGH"[place]] = state
        return draft

    # -- Events ------------------------------------------------------------------------------

    def assignments(self, draft: Draft, timer: bool) -> dict[str, str]:
        found = {}
        for name in self.some(list(draft.attributes), 3):
            words = draft.attributes[name]
            bounded = "min" in words or "max" in words
            counted = name in draft.resources.values()
            bound = any(name in (other.get("min"), other.get("max"))
                        for other in draft.attributes.values())
            free = not words.get("required") and not words.get("immutable")
            if free and self.chance(0.4 if not timer else 0.6):
                found[name] = "nil"
            elif not timer or not (bounded or counted or bound or words.get("unique") or
                                   words.get("immutable")) or self.chance(self.wild):
                text = self.sum(draft, words["type"])
                if timer and (words["type"] == "list" and words.get("indexed") or may_fail(text)) and \
                        not self.chance(self.wild):
                    continue
                if text != "nil" or free:
                    found[name] = text
        if draft.calendars and self.chance(0.7):
            found["due_at"] = self.local_time(draft)
        return found

    def entry(self, draft: Draft, start: str, end: str, timer: bool) -> Words:
        words: Words = {}
        names = list(draft.attributes)
        if end != start or self.chance(0.3):
            words["to"] = end
        if not timer or self.chance(self.wild / 3):
            if self.chance(0.4) and (requires := self.some(names, 2)):
                words["requires"] = requires
        if self.chance(0.5):
            words["accepts"] = self.some(names, 4)
        if end == start and self.chance(0.5) and (not timer or self.chance(self.wild / 3)):
            words["restart"] = True
        if not draft.new:
            return words
        if self.chance(0.5) and (assigned := self.assignments(draft, timer)):
            words["set"] = assigned
        held = draft.states[start].get("holds", [])
        if held and self.chance(0.3) and (spent := self.some(held, 2)):
            words["spends"] = spent
        counts = draft.of_type("counts")
        for kind in ("stock", "cash"):
            word = self.random.choice(["supplies", "supplies", "removes", "sets"])
            numbers = counts + draft.of_type("amounts") if word == "sets" else counts
            if numbers and self.chance(0.15) and (word != "removes" or not timer or self.chance(self.wild)):
                words.setdefault(word, {})[kind] = self.random.choice(numbers)
        return words

    def less(self, draft: Draft, start: str) -> list[str]:
        """Returns the other states whose kinds of resources (`holds`) are a subset of those of
        `start`."""
        held = set(draft.states[start].get("holds", []))
        return [name for name, words in draft.states.items()
                if name != start and held.issuperset(words.get("holds", []))]

    def chain(self, draft: Draft, start: str, ends: list[str], timer: bool) -> list[Words]:
        """Returns the entries of an event in one state."""
        entries = []
        for place, end in enumerate(ends):
            entry = self.entry(draft, start, end, timer)
            last = place == len(ends) - 1
            if draft.new and (not last or not timer and self.chance(0.3) or self.chance(self.wild / 10)):
                entry["when"] = self.condition(draft)
                while timer and may_fail(entry["when"]) and not self.chance(self.wild):
                    entry["when"] = self.condition(draft)
            entries.append(entry)
        return entries

    def add_events(self, draft: Draft) -> None:
        names, lasting = list(draft.states), draft.lasting()
        pick = self.random.choice
        for place, end in enumerate(names[1:], 1):  # One event leads to each state.
            start = pick([name for name in names[:place] if name in lasting])
            self.add(draft, f"go_{end}", start, [end])
        if self.chance(0.8):                        # `stop` ends orders in every state.
            for start in lasting:
                self.add(draft, "stop", start, [names[-1]], plain=True)
        for _ in range(self.random.randint(1, 7)):  # Random events.
            start = pick(lasting)
            ends = [pick(names) for _ in range(self.random.choice([1, 1, 2, 3]) if draft.new else 1)]
            self.add(draft, pick(["fix", "move", "beat", "turn", "close"]), start, ends)
        for start in lasting:
            less = names if self.chance(self.wild / 5) else self.less(draft, start)
            if less and (self.chance(0.45) or not any(
                    entry.get("to", at) != at for _, at, entry in draft.entries() if at == start)):
                ends = [pick(less) for _ in range(pick([1, 1, 2]) if draft.new else 1)]
                self.add_timeout(draft, start, ends)

    def add(self, draft: Draft, event: str, start: str, ends: list[str], plain: bool = False) -> None:
        starts = draft.events.setdefault(event, {})
        if start not in starts:
            starts[start] = [{"to": ends[0]}] if plain else self.chain(draft, start, ends, False)

    def add_timeout(self, draft: Draft, start: str, ends: list[str]) -> None:
        event = "late" if self.chance(0.7) else "turn"
        draft.events.setdefault(event, {})[start] = self.chain(draft, start, ends, True)
        timeout = self.timeout(draft, event)
        if not draft.new or self.chance(0.5):
            draft.states[start]["timeout"] = timeout
            return
        stays = [self.random.choice([start, *ends])] * self.random.choice([0, 0, 1]) + [start]
        draft.events.setdefault("remind", {})[start] = self.chain(draft, start, stays, True)
        timeouts = [self.timeout(draft, "remind") for _ in range(self.random.randint(1, 3))]
        if self.chance(0.8):
            timeouts.insert(self.random.randint(0, len(timeouts)), timeout)
        draft.states[start]["timeouts"] = timeouts

    def timeout(self, draft: Draft, event: str) -> Words:
        timeout: Words = {"event": event}
        times = draft.of_type("timestamp")
        if draft.new and times and self.chance(0.5):
            timeout["at"] = spoken(self.random.choice(times))
            if self.chance(0.4):
                timeout["at"] += self.random.choice([" + ", " - "]) + self.random.choice(DURATIONS)
        else:
            timeout["after"] = self.random.choice(DURATIONS)
        return timeout

    # -- Effects -----------------------------------------------------------------------------

    def brings(self, draft: Draft, other: Draft, wanted: list[str], more: list[str]) -> Any:
        names = dict.fromkeys(wanted + self.some(more, 2))
        found = {name: self.sum(draft, other.attributes[name]["type"]) for name in names}
        for name, text in found.items():
            # The value is quoted as a string, because the compiler does not know the other machine's
            # enum.
            if text in MOODS:
                found[name] = f'"{text}"'
        if found and all(name in draft.attributes and
                         draft.attributes[name]["type"] == other.attributes[name]["type"]
                         for name in found) and self.chance(0.4):
            return list(found)
        return found

    def effect(self, draft: Draft, others: list[Draft]) -> Optional[Words]:
        other = self.random.choice(others)
        strings, lists = draft.of_type("string"), draft.of_type("list")
        if strings and self.chance(0.4):
            required = [name for name, words in other.attributes.items() if words.get("required")]
            free = [name for name in strings if not draft.attributes[name].get("unique") and
                    name not in draft.resources.values() or self.chance(0.1 + self.wild)]
            if not free:
                return None
            words: Words = {"create": other.name, "id": self.random.choice(free)}
            brings = self.brings(draft, other, required, list(other.attributes))
        elif strings or lists:
            event = self.random.choice(list(other.events))
            entry = self.random.choice([one for one in other.entries() if one[0] == event])[2]
            words = {"order": self.random.choice(strings + lists), "event": event}
            brings = self.brings(draft, other, entry.get("requires", []), entry.get("accepts", []))
        else:
            return None
        if brings:
            words["with"] = brings
        return words

    def add_effects(self, draft: Draft, others: list[Draft]) -> None:
        timeouts = {(event, name) for name in draft.states for event in draft.timeout_events(name)}
        for event, start, entry in [*draft.entries(), *(("create", "", one) for one in draft.creation)]:
            if not self.chance(0.25):
                continue
            effects = [self.effect(draft, others) for _ in range(self.random.choice([1, 1, 2, 4]))]
            found = [effect for effect in effects if effect is not None]
            for effect in found:
                if self.chance(0.4) or (event, start) in timeouts and not self.chance(self.wild / 10):
                    effect["optional"] = True
            if found:
                entry["then"] = found
        strings = draft.of_type("string")
        for entry in draft.creation:
            if strings and self.chance(0.2):  # The new order replaces another one.
                entry["then"] = [{"order": self.random.choice(strings), "event": "stop"}]

    # -- The whole ---------------------------------------------------------------------------

    def add_creation(self, draft: Draft) -> None:
        for place in range(self.random.choice([1, 1, 2])):
            entry = self.entry(draft, "A", "A" if place == 0 else self.random.choice(draft.lasting()),
                               False)
            entry.pop("restart", None)
            entry.pop("spends", None)
            if self.chance(0.7):
                entry.pop("accepts", None)
            draft.creation.append(entry)
        for entry in draft.creation[:-1]:
            entry["when"] = self.condition(draft)

    def add_has(self, draft: Draft) -> None:
        """Fills `has` of some states with attributes that every order in the state has."""
        always = {name for name, words in draft.attributes.items() if words.get("required")}
        for _, _, entry in draft.entries():
            if "requires" in entry:  # Avoids events that can never happen.
                entry["requires"] = [name for name in entry["requires"] if self.chance(self.wild / 10)
                                     or not draft.attributes[name].get("immutable")]
        there = {name: set(draft.attributes) for name in draft.states}
        there[""] = set()
        ways = [("", entry.get("to", "A"), entry) for entry in draft.creation or [{}]]
        ways += [(start, entry.get("to", start), entry) for _, start, entry in draft.entries()]
        for _ in range(len(there) * len(draft.attributes) + 1):
            for start, end, entry in ways:
                brought = {*always, *entry.get("requires", [])} | there[start]
                assigned = entry.get("set", {})
                brought |= {name for name, text in assigned.items() if sure(text, there[start])}
                there[end] &= {name for name in brought
                               if name not in assigned or sure(assigned[name], brought)}
        for name, words in draft.states.items():
            has = [one for one in sorted(there[name] - always) if self.chance(0.5)]
            if self.chance(self.wild / 10):
                has = self.some(list(draft.attributes), 2)
            if has:
                words["has"] = has
        # The event of a timeout carries no attributes, so its target state may require only attributes
        # that the order already has or that the entry sets.
        for name, words in draft.states.items():
            for entry in (entry for event in draft.timeout_events(name)
                          for entry in draft.events[event][name]):
                target = draft.states[entry.get("to", name)]
                if "has" in target and not self.chance(self.wild):
                    own = {*words.get("has", []), *entry.get("set", {})}
                    target["has"] = [one for one in target["has"] if one in own]

    def almanac(self) -> str:
        """Returns the source of a machine that only computes many local times in its creation."""
        draft = Draft("almanac", True, {"count": {"type": "integer"}}, states={"A": {}, "B": {"final": True}},
                      events={"stop": {"A": [{"to": "B"}]}})
        self.add_calendars(draft)
        del draft.attributes["due_at"]
        times = {f"time{place}": self.local_time(draft) for place in range(16)}
        draft.attributes |= dict.fromkeys(times, {"type": "timestamp"})
        draft.creation.append({"set": times})
        return render(draft, 1)

    def scene(self, names: list[str], new: bool, version: int = 1) -> list[str]:
        """Returns the sources of machines that send events to each other."""
        drafts = [self.skeleton(name, new) for name in names]
        for draft in drafts:
            self.add_events(draft)
            if new and self.chance(0.5):
                self.add_creation(draft)
        for draft in drafts:
            if new:
                self.add_effects(draft, drafts)
            self.add_has(draft)
        return [render(draft, version) for draft in drafts]


def spoken(name: str) -> str:
    """Returns the name of an attribute as it must be written in an expression."""
    return f"`{name}`" if name in WORDS or name[0].isdigit() else name


def may_fail(text: str) -> bool:
    """Returns whether the expression computes with amounts, or divides by an attribute."""
    return re.search(r"[-+*] (prices|fees)|(prices|fees) [-+*/]|/ [^-\d]", text) is not None


def sure(text: str, there: set[str]) -> bool:
    """Returns whether the expression certainly has a value if these attributes are present."""
    words = re.findall(r'"[^"]*"|`[^`]*`|[\w.-]+', text)
    return text != "nil" and all(
        word[1:-1] in there if word[0] == "`" else
        word != "actor" and (word[0] in '"-0123456789' or
                             word in ("now", "id", "true", "false", *MOODS, *there))
        for word in words)


class Dumper(getattr(yaml, "CSafeDumper", yaml.SafeDumper)):  # type: ignore[misc]
    """Writes no YAML anchors, because definitions must not have any."""

    def ignore_aliases(self, data: object) -> bool:
        return True


def render(draft: Draft, version: int) -> str:
    tree: Words = {"machine": draft.name, "version": version, "initial": "A"}
    if draft.forget:
        tree["forget"] = draft.forget
    if draft.calendars:
        tree["calendars"] = draft.calendars
    if draft.attributes:
        tree["attributes"] = draft.attributes
    if draft.resources:
        tree["resources"] = draft.resources
    tree["states"] = draft.states
    tree["events"] = {}
    if draft.creation:
        tree["events"]["create"] = draft.creation
    for event, starts in draft.events.items():
        tree["events"][event] = [{"from": start, **entry} for start, entries in starts.items()
                                 for entry in entries]
    return write(tree)


def write(tree: Words) -> str:
    """Writes each part on its own line, as people do."""
    lines = []
    for key, value in tree.items():
        if not isinstance(value, dict):
            lines.append(f"{key}: {value}")
            continue
        lines.append(f"{key}:" if value else f"{key}: {{}}")
        for name, words in value.items():
            text = yaml.dump({name: words}, Dumper=Dumper, default_flow_style=True, width=10**6,
                             sort_keys=False).strip()
            lines.append("  " + text[1:-1])
    return "\n".join(lines) + "\n"
