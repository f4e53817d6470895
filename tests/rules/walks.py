"""Random walks with the plain model (model.py), from the end of a flow with `explore`.

The walks judge the explorer, so they do not read conditions, bounds or deadlines to choose a value or a time.
"""

import itertools
import re
from collections.abc import Iterator
from random import Random
from typing import Any, Optional

import yaml  # type: ignore[import]

import expressions
import machines
from definitions import write
from model import SECOND, Operation, Order, Refused, Restless, World

Words = dict[str, Any]
BEGIN_US = 1767225600 * SECOND
STEPS = 150
RESCUE_STEPS = 15000  # An order counts as trapped if this many further steps do not end it.


class Exposed(Exception):
    """A walk has met a failure that `explore` should report."""


def entries_of(event: Any) -> list[Words]:
    return event if isinstance(event, list) else [event]


def conditions_of(order: Order) -> Iterator[str]:
    """Yields simple conditions that are true of the order."""
    types, held = order.machine.types, order.attributes
    numbers = {name: held[name] for name in held if types[name] == "integer"}
    yield from (f"{name} {'!=' if name in held else '='} nil" for name in types)
    yield from (f"{name} = {held[name]}" for name in held if types[name] == "enum")
    yield from (f"{name} < 0" for name in numbers if numbers[name] < 0)
    yield from (f"{a} > {b}" for a, b in itertools.permutations(numbers, 2) if numbers[a] > numbers[b])


class Walker(World):
    def __init__(self, trees: list[Words], flow: list[str], seed: int) -> None:
        super().__init__(BEGIN_US)
        self.seed, self.random = seed, Random()
        self.closed: set[int] = set()  # The entries with `roles: []`, by id().
        for tree in trees:
            self.add_tree(tree)
        self.rules = [re.findall(r"(\S+) (?:= (\S+)|where (.*))", line)
                      for line in flow if line.startswith("never ")]
        self.parsed: dict[str, expressions.Node] = {}
        self.allows_traps = flow[-1].endswith("allow-traps")
        self.ids = [word for word in flow[-1].split()[1:] if not word.isdigit() and word != "allow-traps"]
        self.words = sorted({"other", *re.findall(r"(?<=: )[a-z][\w-]*", " ".join(flow))})
        self.articles = ["other", *re.findall(r"put \w+/(\S+)", " ".join(flow))]
        for line in flow:
            self.prepare(line)
        self.subjects = list(self.orders)
        self.facts: set[str] = set()  # The situations that walks have met, as after `never`.

    def add_tree(self, tree: Words) -> None:
        machine = machines.read(write(tree))
        machine.forget = None  # It does not apply in a search.
        self.add(machine)
        for event, starts in machine.events.items():
            for start, entries in starts.items():
                sources = [words for words in entries_of(tree["events"][event])
                           if start in machines.listed(words["from"])]
                self.closed |= {id(entry) for entry, words in zip(entries, sources)
                                if words.get("roles") == []}

    def prepare(self, line: str) -> None:
        if match := re.fullmatch(r"put (\w+)/(\S+) (\d+)", line):
            self.put(match[1], match[2], int(match[3]), None)
        elif match := re.match(r"(\S+) (?:create (\S+)|(\S+)) ({.*} )?->", line):
            self.group([Operation(match[1], match[2], event=match[3],
                                  attributes=yaml.safe_load(match[4] or "{}"))])

    # -- Judging -----------------------------------------------------------------------------------

    def named(self, id_: str) -> list[Order]:
        stem = re.sub(r"\.\d+$", ".", id_)
        return [order for order in self.orders.values()
                if order.id == id_ or stem != id_ and order.id.startswith(stem)]

    def live(self) -> list[Order]:
        chosen = [order for id_ in self.ids for order in self.named(id_)] or self.orders.values()
        return [order for order in chosen if not order.place.final]

    def holds(self, order: Order, state: str, where: str) -> bool:
        if state:
            return order.state == state
        scope = expressions.Scope(order.machine.types, order.attributes, self.now, order.id, None,
                                  order.machine.calendars)
        if where not in self.parsed:
            self.parsed[where] = expressions.read(where, order.machine.types)
        try:
            return scope.value(self.parsed[where]) is True
        except expressions.Unfit:
            return False

    def check(self) -> None:
        for id_ in self.subjects:
            head = f"{id_} = {self.orders[id_].state} and "
            self.facts.update(f"{head}{id_} where {text}" for text in conditions_of(self.orders[id_]))
            self.facts.update(f"{head}{other} = {self.orders[other].state}"
                              for other in self.subjects if other > id_)
        if self.refusals:
            raise Exposed("refused timeout")
        for rule in self.rules:
            if all(any(self.holds(order, *part) for order in self.named(id_)) for id_, *part in rule):
                raise Exposed("broken rule")

    def expire(self, order: Order) -> None:
        super().expire(order)
        self.check()

    # -- Walking -----------------------------------------------------------------------------------

    def duration(self) -> int:
        """Returns 0.1 seconds to a year."""
        return int(10 ** self.random.uniform(2, 10.5)) * 1000

    def value(self, attribute: machines.Attribute) -> object:
        choice = self.random.choice
        size, sign = self.random.randint(0, choice([3, 3, 30, 3000, 10**6])), choice([1, 1, 1, -1])
        items = {choice(self.articles): size for _ in range(choice([0, 1, 1, 1, 2]))}
        return {"integer": sign * size, "number": sign * size / 4, "boolean": choice([False, True]),
                "timestamp": self.now + sign * self.duration(), "enum": choice(attribute.values or [None]),
                "string": choice(self.words), "list": list(items)}.get(attribute.type, items)

    def step(self, weights: Optional[dict[str, float]]) -> None:
        """Sends an event or waits. Without `weights`, all are equally likely."""
        moves = [(event, order, entry) for order in self.live()
                 for event, starts in order.machine.events.items() for entry in starts.get(order.state, [])
                 if id(entry) not in self.closed] + [("", None, None)]
        odds = [1 if weights is None else weights.setdefault(move[0], self.random.random() ** 4)
                for move in moves]
        [(event, order, entry)] = self.random.choices(moves, odds)
        self.events.clear()
        if order is None:
            self.wait(self.duration())
            return
        sent = {name: self.value(order.machine.attributes[name]) for name in entry.requires}
        sent |= {name: self.random.choice([None, self.value(order.machine.attributes[name])])
                 for name in entry.accepts or () if self.random.random() < 0.7}
        saved = self.saved()
        try:
            [done] = self.group([Operation(order.id, event=event, attributes=sent,
                                           actor=self.random.choice([None, *self.words]))])
        except Refused:
            return
        if id(done.entry) in self.closed:
            self.restore(saved)
        self.check()

    def walk(self) -> None:
        """Each walk favours other events, because most would otherwise end with an early `cancel`."""
        weights: dict[str, float] = {}
        for _ in range(STEPS):
            if self.live() or any(order.deadline for order in self.orders.values()):
                self.step(weights)
        ids = [order.id for order in self.live() if not self.allows_traps
               and any(state.final for state in order.machine.states.values())]
        for _ in range(RESCUE_STEPS):
            if all(self.orders[id_].place.final for id_ in ids):
                return
            self.step(None)
        raise Exposed("trap")

    def judge(self, walks: int) -> Optional[str]:
        """Returns the kind of the first failure that a walk exposes."""
        start = self.saved()
        for number in range(walks):
            self.random.seed(f"{self.seed} {number}")
            self.restore(start)
            self.restore(self.saved())  # The world now changes copies.
            self.now = BEGIN_US
            try:
                self.walk()
            except Restless:
                continue
            except Exposed as exposed:
                return str(exposed)
        return None
