"""Generates random commands. Most are valid, and they use few different values, so that orders compete
for resources and unique values. Each command is a line for stage.c, which executes it with Quorder."""

from random import Random
from typing import Any, Optional

from calendars import CYCLE, DAY, clock_changes
from definitions import DURATIONS, MOODS, TEXTS
from expressions import duration
from machines import Entry, Machine
from model import Order, World

Line = dict[str, Any]

LIVE_MAX = 10
THINGS = ["soup", "tea", "mug"]
ODD = ["odd", 1, -1, 1.5, True, [], {}, {"soup": 0}, 3.0, "", None]
SPELLINGS = ["D 1", "(d)/2", "d\u00a03", "D\u202f-1", "--", "\u00c4"]  # Most equal one of TEXTS in a loose index.
ACTORS = [None, "a", "b", "d-1", "d-2"]


class Sender:
    def __init__(self, random: Random, world: World, hostile: float = 0.05,
                 huge: bool = True) -> None:
        self.random = random
        self.world = world
        self.hostile = hostile  # The share of commands that break a rule on purpose.
        self.huge = huge        # Whether integers use the whole range of 64 bits.
        self.count = 0
        self.sent: list[Line] = []  # The commands so far that had a request id.
        # The shortest timeout of any machine, in microseconds.
        self.pace = min((timeout.after or 10**6 for versions in world.machines.values()
                         for state in versions[-1].states.values()
                         for timeout in (state.timeout, *state.timeouts) if timeout), default=10**6)

    def chance(self, share: float) -> bool:
        return self.random.random() < share

    def some_id(self) -> str:
        ids = list(self.world.orders)
        return self.random.choice(ids) if ids and self.chance(0.95) else "nobody"

    def value(self, machine: Machine, name: str) -> Any:
        pick, chance = self.random.choice, self.chance
        kind = machine.types.get(name, "string")
        if chance(self.hostile / 3):
            return pick([*ODD, ODD])
        if kind == "string":
            # Sometimes provokes a collision: returns the id that an effect would generate for a new
            # order at the next event of an existing order.
            if self.world.orders and chance(self.hostile / 3):
                order = pick(list(self.world.orders.values()))
                return f"{order.id}.{pick(list(order.machine.attributes))}.{order.version + 1}"
            return self.linked(machine, name) or pick(SPELLINGS if chance(0.1) else TEXTS)
        if kind in ("integer", "number") and self.huge and chance(self.hostile / 3):
            return pick([2**63 - 1, -2**63, 2**53 + 1, 2**62])
        if kind == "timestamp" and machine.calendars and chance(0.7):
            return self.near_clock_change(machine)
        if kind == "timestamp":
            return self.world.now + pick([-1, 1, 1]) * (duration(pick(DURATIONS)) or 0)
        if kind == "counts":
            return {thing: self.random.randint(1, 4) for thing in THINGS if chance(0.5)}
        if kind == "amounts":
            return {thing: pick([0, 1, 3, 950, 2**53] if self.huge and chance(0.1) else [0, 1, 3, 950])
                    for thing in THINGS if chance(0.9)}
        if kind == "list" and chance(0.03):
            return [f"i-{place}" for place in range(pick([63, 64, 65]))] + pick([[], ["d-1"]])
        if kind == "list" and chance(0.3):
            return [pick(TEXTS) for _ in range(pick([1, 2, 3]))]
        if kind == "list":
            return {} if chance(0.05) else [self.linked(machine, name) or self.some_id()
                                         for _ in range(pick([0, 1, 2, 2, 3]))]
        few: dict[str, list[Any]] = {
            "enum": MOODS, "integer": [-1, 0, 1, 2, 3, 4, 5, 6], "boolean": [True, False],
            "number": [0, 1, 2, 0.5, 1.5, 3.0, 1e300],
            "map": [{}, [], {"city": "Graz"}, {"b": [1, 2.5], "a": None}]}
        return pick(few[kind])

    def near_clock_change(self, machine: Machine) -> int:
        """Returns a time from which a calendar function often crosses or hits a change of the clocks."""
        pick = self.random.choice
        year = pick([1945, 2011, 2026, 2026, 2100])
        changes = clock_changes(pick(list(machine.calendars.values())).zone, year) or [self.world.now]
        time = pick(changes) + pick([-1, 0, 1]) * DAY + pick([-2, -1, 0, 1, 2]) * DAY // 48 + pick([0, 0, -1])
        return time + (self.random.randint(-729, 729) * CYCLE if self.huge and self.chance(0.1) else 0)

    def linked(self, machine: Machine, name: str) -> Optional[str]:
        """If the machine sends events to the order whose id is in attribute `name`, returns the id of an
        order that accepts one of these events. Returns None if there is none, and sometimes at random."""
        starts = [entries for event in machine.events.values() for entries in event.values()]
        events = {effect.event for entries in [machine.creation, *starts] for entry in entries
                  for effect in entry.then if effect.order == name and effect.event}
        if not events or self.chance(0.2):
            return None
        ready = [order.id for order in self.world.orders.values()
                 if any(order.state in order.machine.events.get(event, ()) for event in events)]
        holders = [id_ for id_ in ready if self.world.orders[id_].holds()]
        ready = holders if holders and self.chance(0.5) else ready
        return self.random.choice(ready) if ready else None

    def brought(self, machine: Machine, entry: Entry, order: Optional[Order]) -> Line:
        wanted = set(entry.requires)
        if order is None:
            wanted |= {name for name, attribute in machine.attributes.items()
                       if attribute.required and name not in entry.set}
            allowed = machine.attributes if entry.accepts is None else entry.accepts
        else:
            allowed = entry.accepts or ()
        found = {}
        for name in sorted({*wanted, *allowed}):
            attribute = machine.attributes[name]
            if attribute.immutable and order is not None and order.attributes.get(name) is not None:
                if not self.chance(self.hostile):
                    continue
            if name in wanted and not self.chance(self.hostile) or self.chance(0.5):
                free = name not in wanted and not attribute.required and not attribute.immutable
                found[name] = None if free and self.chance(0.25) else self.value(machine, name)
        if self.chance(self.hostile):
            name = self.random.choice([*machine.attributes, "unknown"])
            found[name] = self.value(machine, name)
        return found

    def replacing(self, machine: Machine, entry: Entry, brought: Line) -> Line:
        """If the event has an effect on another order, copies attributes of that order, so that
        both orders need the same resources."""
        for effect in entry.then:
            other = self.world.orders.get(str(brought.get(effect.order or "")))
            if other is not None and self.chance(0.5):
                same = [name for name in other.attributes if name in brought and
                        name != effect.order and machine.types.get(name) == other.machine.types[name]]
                brought |= {name: other.attributes[name] for name in same}
        return brought

    def operation(self) -> Line:
        world, pick = self.world, self.random.choice
        orders = list(world.orders.values())
        live = [order for order in orders if not order.place.final]
        if not live or len(live) < LIVE_MAX and self.chance(0.3):
            machine = pick(pick(list(world.machines.values())))
            self.count += 1
            line: Line = {"id": f"o-{self.count}", "machine": machine.name}
            if machine is not world.machines[machine.name][-1] or self.chance(0.1):
                line["machine_version"] = machine.version
            if orders and self.chance(self.hostile):
                line["id"] = self.some_id()
            entry = pick(machine.creation)
            order = None
        else:
            order = pick(orders if self.chance(self.hostile / 2) else live)
            machine = order.machine
            known = [name for name, starts in machine.events.items() if order.state in starts]
            if len(known) > 1 and "stop" in known and self.chance(0.9):
                known.remove("stop")
            if not known or self.chance(self.hostile):
                known = [*machine.events, "unknown"]
            event = pick(known)
            line = {"id": order.id, "event": event}
            starts = machine.events.get(event, {})
            entry = pick(starts.get(order.state, machine.creation))
            if self.chance(0.03):
                line["expect_version"] = order.version + pick([0, 0, 1])
            if self.chance(0.03):
                line["expect_state"] = pick([order.state, "A"])
        if brought := self.replacing(machine, entry, self.brought(machine, entry, order)):
            line["attributes"] = brought
        counted = [name for kind, name in machine.resources.items()
                   if machine.types[name] in ("string", "counts") and name in brought]
        if counted and self.chance(0.4):
            name = pick(counted)
            del brought[name]
            line["first_of"] = {name: [
                pick(TEXTS) if machine.types[name] == "string" else {pick(THINGS): pick([1, 2, 3])}
                for _ in range(pick([1, 2, 3]))]}
        actor = order.attributes.get("driver") if order is not None and self.chance(0.3) else None
        actor = actor or pick(ACTORS)
        if actor is not None:
            line["actor"] = actor
        return line

    def repeat(self) -> Line:
        """Repeats a command, sometimes with different content."""
        line = self.random.choice(self.sent)
        if self.chance(0.2):
            operation = dict(line["operations"][0], attributes={"count": 77})
            return {**line, "operations": [operation]}
        return line

    def length(self) -> int:
        """Returns a time to wait, in microseconds. The wait ends near the deadline of a random order.
        But it never lasts much beyond the earliest deadline of all orders, so that few timeouts expire
        during one wait."""
        due = sorted(order.deadline for order in self.world.orders.values() if order.deadline)
        if not due:
            return self.random.choice([0, 500, 10**6, 10**9])
        until = min(self.random.choice(due), due[0] + 10 * self.pace)
        return max(0, until - self.world.now + self.random.choice([0, 0, -1, 1, 500]))

    def command(self) -> Line:
        pick = self.random.choice
        if self.chance(0.12):
            return {"do": "wait", "us": self.length()}
        if self.world.kinds and self.chance(0.08):
            kind = pick([*self.world.kinds] * 9 + ["nothing"])
            counts = self.world.kinds.get(kind, True)
            line: Line = {"do": "put", "kind": kind, "name": pick(THINGS if counts else TEXTS),
                          "capacity": self.random.randint(0, 12 if counts else 3)}
            if self.chance(0.1):
                line["name"] = "*"
            if self.chance(0.1):
                line["expect_capacity"] = self.random.randint(0, 3)
            return line
        if self.sent and self.chance(0.03):
            return self.repeat()
        if self.chance(0.06):
            return {"do": "group", "atomic": True,
                    "operations": [self.operation() for _ in range(self.random.randint(1, 4))]}
        line = {"do": "group", "operations": [self.operation()]}
        if self.chance(0.1):
            line["request_id"] = f"r-{self.random.randint(1, 9)}"
            self.sent.append(line)
        return line

    def ending(self) -> list[Line]:
        """Returns commands that end all orders that can be stopped."""
        return [{"do": "group", "operations": [{"id": order.id, "event": "stop"}]}
                for order in self.world.orders.values() if not order.place.final]

    def question(self) -> Line:
        """Returns a command that asks for the holders of all unique values, and searches all indexes."""
        asked = [[order.machine.name, name, value] for order in self.world.orders.values()
                 for name, value in order.attributes.items() if order.machine.attributes[name].unique]
        indexed = {(machine.name, name) for versions in self.world.machines.values() for machine in versions
                   for name, attribute in machine.attributes.items()
                   if attribute.indexed and attribute.type in ("string", "list", "counts", "amounts")}
        return {"do": "wait", "us": 0, "uniques": asked,
                "matches": [[*index, text] for index in sorted(indexed)
                            for text in [*TEXTS, *SPELLINGS[:2], "", "i-63", "i-64", "o-1", *THINGS]]}
