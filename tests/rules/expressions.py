"""Parses and evaluates expressions. Written from the documentation of the language only."""

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Optional, Union

import msgpack

from calendars import Calendar, add_months

INT_MIN, INT_MAX = -2**63, 2**63 - 1
NAMES_MAX = 2048  # In counts and amounts.
VALUE_MAX = 65535  # Bytes of a computed map, as MessagePack.
UNITS = {"ms": 1000, "s": 10**6, "m": 60 * 10**6, "h": 3600 * 10**6, "d": 86400 * 10**6}
WORDS = ("now", "id", "actor", "true", "false", "nil", "not", "and", "or")
CALCULATIONS = ("+", "-", "*", "/", "min", "max", "sum", "size", "add_months", "add_days", "add_open_days",
                "at_time")

TOKEN = re.compile(r'\s*(?:"(?P<text>[^"]*)"|`(?P<quoted>[^`]*)`|(?P<run>[A-Za-z0-9_.:-]+)'
                   r'|(?P<sign><=|>=|!=|[-+*/=<>(),\[\]]))')


class Unfit(Exception):
    """A result is out of range or cannot be computed, so the command is refused. `why` is the reason that the protocol
    reports."""

    def __init__(self, why: str) -> None:
        super().__init__(why)
        self.why = why


@dataclass(frozen=True)
class Value:
    """A constant: a number, a duration, a string, true, false or nil (None)."""
    value: object


@dataclass(frozen=True)
class Name:
    """An attribute."""
    name: str


@dataclass(frozen=True)
class Word:
    """One of the keywords now, id and actor."""
    word: str


@dataclass(frozen=True)
class Pair:
    """An operator with its two operands. `sign` is one of + - * / = != < <= > >= `in` `and` `or` `not`,
    or the name of a function. `not`, `sum` and `size` use only the right operand."""
    sign: str
    left: "Node"
    right: "Node"
    calendar: Optional["Node"] = None  # The third argument of a function.


Node = Union[Value, Name, Word, Pair]


def duration(text: str) -> Optional[int]:
    match = re.fullmatch(r"(\d+)(ms|s|m|h|d)", text)
    return None if match is None else int(match[1]) * UNITS[match[2]]


class Reader:
    """Parses one expression. `attributes` has the types of the declared attributes."""

    def __init__(self, text: str, attributes: Mapping[str, str]) -> None:
        self.attributes = attributes
        self.tokens: list[tuple[str, str]] = []
        at = 0
        while text[at:].strip():
            match = TOKEN.match(text, at)
            if match is None:
                raise ValueError(text[at:])
            kind = str(match.lastgroup)
            self.tokens.append(("sign", "-") if match[kind] == "-" else (kind, match[kind]))
            at = match.end()

    def taken(self, kind: str, *texts: str) -> Optional[str]:
        if self.tokens and self.tokens[0][0] == kind and self.tokens[0][1] in texts:
            return self.tokens.pop(0)[1]
        return None

    def either(self) -> Node:
        left = self.both()
        while self.taken("run", "or"):
            left = Pair("or", left, self.both())
        return left

    def both(self) -> Node:
        left = self.denial()
        while self.taken("run", "and"):
            left = Pair("and", left, self.denial())
        return left

    def denial(self) -> Node:
        if self.taken("run", "not"):
            return Pair("not", Value(None), self.denial())
        left = self.sum()
        if self.taken("run", "in"):
            return self.one_of(left) if self.taken("sign", "[") else Pair("in", left, self.sum())
        sign = self.taken("sign", "=", "!=", "<", "<=", ">", ">=")
        return left if sign is None else Pair(sign, left, self.sum())

    def one_of(self, tested: Node) -> Node:
        test = Pair("=", tested, self.operand())
        while self.taken("sign", ",", "]") == ",":
            test = Pair("or", test, Pair("=", tested, self.operand()))
        return test

    def sum(self) -> Node:
        left = self.product()
        while sign := self.taken("sign", "+", "-"):
            left = Pair(sign, left, self.product())
        return left

    def product(self) -> Node:
        left = self.operand()
        while sign := self.taken("sign", "*", "/"):
            left = Pair(sign, left, self.operand())
        return left

    def call(self, function: str) -> Node:
        arguments = [self.either()]
        while self.taken("sign", ","):
            arguments.append(self.either())
        if not self.taken("sign", ")"):
            raise ValueError("a bracket is open")
        return Pair(function, *arguments) if arguments[1:] else Pair(function, Value(None), *arguments)

    def operand(self) -> Node:
        kind, text = self.tokens.pop(0)
        if kind == "sign" and text == "(":
            inner = self.either()
            if not self.taken("sign", ")"):
                raise ValueError("a bracket is open")
            return inner
        if kind == "run" and text in CALCULATIONS and self.taken("sign", "("):
            return self.call(text)
        if kind == "text":
            return Value(text)
        if kind == "quoted" or (text in self.attributes and text not in WORDS):
            return Name(text)
        if text in ("now", "id", "actor"):
            return Word(text)
        if text in ("true", "false", "nil"):
            return Value({"true": True, "false": False, "nil": None}[text])
        if re.fullmatch(r"-?\d+", text):
            return Value(int(text))
        if (length := duration(text)) is not None:
            return Value(length)
        if clock := re.fullmatch(r"(\d\d):(\d\d)", text):
            return Value(int(clock[1]) * UNITS["h"] + int(clock[2]) * UNITS["m"])
        return Value(text)  # A value of an enum, or the name of a calendar.


def read(text: str, attributes: Mapping[str, str]) -> Node:
    reader = Reader(text, attributes)
    node = reader.either()
    if reader.tokens:
        raise ValueError(f"{text}: what is {reader.tokens[0][1]}?")
    return node


@dataclass
class Scope:
    """The values that an expression can use."""
    types: Mapping[str, str]
    attributes: Mapping[str, object]
    now: int
    id: str
    actor: Optional[str]
    calendars: Mapping[str, Calendar] = field(default_factory=dict)

    def value(self, node: Node) -> object:
        """Returns the value of an expression, or None if it has no value."""
        if isinstance(node, Value):
            return node.value
        if isinstance(node, Word):
            return {"now": self.now, "id": self.id, "actor": self.actor}[node.word]
        if isinstance(node, Name):
            found = self.attributes.get(node.name)
            if found is None:
                return {"integer": 0, "counts": {}, "amounts": {}}.get(self.types[node.name])
            return found
        if node.calendar is not None:
            return self.local_time(node)
        if self.is_amounts(node):
            left, right = self.value(node.left), self.value(node.right)
            swaps = isinstance(right, dict) and not self.is_amounts(node.right)
            return per_line(node.sign, *((right, left) if swaps else (left, right)))
        if node.sign in ("+", "-"):
            return add(self.value(node.left), self.value(node.right), 1 if node.sign == "+" else -1)
        if node.sign in CALCULATIONS:
            return calculate(node.sign, self.value(node.left), self.value(node.right))
        return self.holds(node)

    def local_time(self, node: Pair) -> Optional[int]:
        time, n, name = map(self.value, (node.left, node.right, node.calendar))
        if time is None or n is None or name is None:
            return None
        return checked_integer(self.calendars[name].call(node.sign, time, n))

    def is_amounts(self, node: Node) -> bool:
        if isinstance(node, Pair):
            return node.sign in "+-*/" and (self.is_amounts(node.left) or self.is_amounts(node.right))
        return isinstance(node, Name) and self.types[node.name] == "amounts"

    def holds(self, node: Node) -> bool:
        if not isinstance(node, Pair) or node.sign in CALCULATIONS:
            return self.value(node) is True
        if node.sign == "not":
            return not self.holds(node.right)
        # Both sides are always evaluated, because a sum that is out of range on either side refuses
        # the command.
        if node.sign in ("and", "or"):
            both = self.holds(node.left), self.holds(node.right)
            return all(both) if node.sign == "and" else any(both)
        if node.right == Value(None) or node.left == Value(None):
            asked = node.left if node.right == Value(None) else node.right
            there = self.there(asked)
            return there if node.sign == "!=" else not there
        return compare(node.sign, self.value(node.left), self.value(node.right))

    def there(self, node: Node) -> bool:
        if isinstance(node, Name):
            return self.attributes.get(node.name) is not None
        return self.value(node) is not None


def named(node: Node) -> frozenset[str]:
    """Returns the attributes in an expression."""
    if isinstance(node, Pair):
        return named(node.left) | named(node.right) | named(node.calendar or Value(None))
    return frozenset([node.name] if isinstance(node, Name) else [])


def checked_integer(result: int) -> int:
    if not INT_MIN <= result <= INT_MAX:
        raise Unfit("min" if result < 0 else "max")
    return result


def checked_map(result: dict[str, int]) -> dict[str, int]:
    if len(result) > NAMES_MAX or len(msgpack.packb(result)) > VALUE_MAX:
        raise Unfit("max")
    return result


def calculate(sign: str, left: object, right: object) -> object:
    """Returns the result of `*`, `/` or a function."""
    if sign in ("sum", "size"):
        assert right is None or isinstance(right, (dict, list))
        total = sum(right.values()) if sign == "sum" and isinstance(right, dict) else len(right or ())
        if total > INT_MAX:
            raise Unfit("max")
        return total
    if left is None or right is None:
        return None
    assert isinstance(left, int) and isinstance(right, int)
    if sign in ("min", "max"):
        return min(left, right) if sign == "min" else max(left, right)
    if sign == "/" and right == 0:
        raise Unfit("max")
    if sign == "add_months":
        return checked_integer(add_months(left, right))
    return checked_integer(left * right if sign == "*" else
                           abs(left) // abs(right) * (1 if left * right > 0 else -1))


def per_line(sign: str, left: object, right: object) -> object:
    """Returns amounts. Of counts and amounts, `right` is the amounts."""
    if left is None or right is None:
        return None
    maps = [side for side in (left, right) if isinstance(side, dict)]
    lines = {}
    for name in sorted({name for side in maps for name in side} if sign in "+-" else maps[0]):
        if sign == "*" and name not in maps[-1]:
            raise Unfit("missing")
        a, b = (side.get(name, 0) if isinstance(side, dict) else side for side in (left, right))
        line = add(a, b, 1 if sign == "+" else -1) if sign in "+-" else calculate(sign, a, b)
        assert isinstance(line, int)
        if not 0 <= line <= 2**53:
            raise Unfit("min" if line < 0 else "max")
        lines[name] = line
    return checked_map(lines)


def add(left: object, right: object, sign: int) -> object:
    if isinstance(left, list) or isinstance(right, str):
        assert left is None or isinstance(left, list)
        if right is None or left is None and sign < 0:
            return left
        return [*(left or []), right] if sign > 0 else [item for item in left or [] if item != right]
    if left is None or right is None:
        return None
    if isinstance(left, int) and isinstance(right, int):
        return checked_integer(left + sign * right)
    assert isinstance(left, dict) and isinstance(right, dict)
    counts = {name: left.get(name, 0) + sign * right.get(name, 0) for name in sorted({*left, *right})}
    if any(count < 0 for count in counts.values()):
        raise Unfit("min")
    if any(count > 2**53 for count in counts.values()):
        raise Unfit("max")
    return checked_map({name: count for name, count in counts.items() if count != 0})


def compare(sign: str, left: object, right: object) -> bool:
    if left is None or right is None:
        return False
    if sign == "in":
        assert isinstance(right, list)
        return left in right
    if sign in ("<=", ">=") and isinstance(left, dict) and isinstance(right, dict):
        return all(compare(sign, left.get(name, 0), right.get(name, 0)) for name in {*left, *right})
    if sign in ("=", "!="):
        return (left == right) is (sign == "=")
    if isinstance(left, str) and isinstance(right, str):
        order = (left > right) - (left < right)
    else:
        assert isinstance(left, (int, float)) and isinstance(right, (int, float))
        order = (left > right) - (left < right)
    return {"<": order < 0, "<=": order <= 0, ">": order > 0, ">=": order >= 0}[sign]
