"""A plain model of Quorder's state machine, written from the documentation of the rules only.

The model prefers plain code to speed: held resources are counted from the states of all orders whenever they
are needed, and a refused command restores the whole state.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from hashlib import sha256
from typing import Optional

import msgpack
from expressions import INT_MAX, NAMES_MAX, Scope, Unfit, Value, named
from machines import Attribute, Effect, Entry, Machine, State, Timeout

SECOND = 10**6
EFFECTS_MAX = 16
EVENTS_MAX = 1024
ATTRIBUTES_MAX = 65535  # Bytes as MessagePack.
# Limits for one call of World.wait(). Quorder's own limits are higher.
TIMEOUTS_MAX = 2000
ORDERS_MAX = 1000

Attributes = dict[str, object]
Names = dict[str, int]


class Refused(Exception):
    def __init__(self, code: str, **details: object) -> None:
        super().__init__(code)
        self.code = code
        self.details = details


class Restless(Exception):
    """Raised if timeouts cause further timeouts without end."""


@dataclass(frozen=True)
class Order:
    id: str
    machine: Machine
    state: str
    version: int
    seq: int
    created_at: int
    updated_at: int
    entered_at: int
    entered_version: int
    deadline: int  # 0 without a timeout.
    attributes: Attributes
    # For each of the state's `timeouts` that has not fired, by its place in the list: its own time, and the
    # time before which it must not fire.
    pending: dict[int, tuple[int, int]] = field(default_factory=dict)
    forgotten: bool = False

    @property
    def place(self) -> State:
        return self.machine.states[self.state]

    def holds(self) -> dict[str, Names]:
        """Returns the held resources: a dict from kind to name to the number of units."""
        return holdings(self.machine, self.place, self.attributes)


def holdings(machine: Machine, state: State, attributes: Attributes) -> dict[str, Names]:
    held: dict[str, Names] = {}
    for kind in state.holds:
        value = attributes.get(machine.resources[kind])
        if isinstance(value, str):
            held[kind] = {value: 1}
        elif isinstance(value, list):
            held[kind] = {name: 1 for name in value}
        elif isinstance(value, dict):
            held[kind] = value
    return held


@dataclass
class Operation:
    id: str
    machine: Optional[str] = None  # Set only for a creation.
    machine_version: Optional[int] = None
    event: Optional[str] = None
    attributes: Attributes = field(default_factory=dict)
    first_of: Optional[tuple[str, list[object]]] = None
    actor: Optional[str] = None
    expect_version: Optional[int] = None
    expect_state: Optional[str] = None
    cause: Optional[dict[str, object]] = None


@dataclass
class Owed:
    """Resources and unique values that an event needs for its order, but that other orders still hold. The
    effects of the event must release them, or the event is refused."""
    possible: bool  # Whether the event has effects.
    unique: list[tuple[str, object, str]] = field(default_factory=list)  # Attribute, value, id of its holder.
    resources: list[tuple[str, str, int, int]] = field(default_factory=list)  # Arguments of check_free().


@dataclass
class Done:
    """An operation that succeeded, with the data that its effects need."""
    order: Order
    entry: Entry
    event: dict[str, object]  # The event as it appears in the feed.
    scope: Scope              # The values for expressions, with the attributes as they were before `set`.
    chosen: object            # The value selected from `first_of`.
    owed: Owed


def fits(attribute: Attribute, value: object) -> Optional[str]:
    """Returns the reason for refusing a value, or None. The value must not be nil."""
    kind = attribute.type
    whole = isinstance(value, int) and not isinstance(value, bool)
    if kind == "enum":
        if not isinstance(value, str):
            return "type"
        return None if value in attribute.values else "enum"
    if kind in ("counts", "amounts"):
        good = isinstance(value, dict) and len(value) <= NAMES_MAX and all(
            1 <= len(name.encode()) <= 128 and isinstance(count, int) and
            not isinstance(count, bool) and (kind == "counts") <= count <= 2**53
            for name, count in value.items())
    elif kind == "number":
        good = isinstance(value, (int, float)) and not isinstance(value, bool) and float(value) == value
    else:
        good = {"string": isinstance(value, str), "integer": whole, "timestamp": whole,
                "boolean": isinstance(value, bool), "list": isinstance(value, list),
                "map": isinstance(value, dict)}[kind]
    return None if good else "type"


def read_empty(attributes: Attributes, machine: Machine) -> Attributes:
    """Converts empty lists and maps to the declared type, because some languages cannot distinguish them."""
    empty: dict[str, object] = {"list": [], "map": {}, "counts": {}, "amounts": {}}
    return {name: empty.get(machine.types.get(name, ""), value) if value in ([], {}) else value
            for name, value in attributes.items()}


def canonical(attributes: Attributes, machine: Machine) -> Attributes:
    """Returns the attributes as in an answer: sorted, with floats for type number."""
    return {name: float(value) if machine.types.get(name) == "number" and isinstance(value, int)
            else in_order(value) for name, value in sorted(attributes.items())}


def in_order(value: object) -> object:
    if isinstance(value, dict):
        return {name: in_order(item) for name, item in sorted(value.items())}
    return [in_order(item) for item in value] if isinstance(value, list) else value


Numbers = dict[tuple[str, str], int]  # By kind and name of a resource.
Uniques = dict[tuple[str, str, object], str]
Saved = tuple[dict[str, Order], Numbers, int, int, Numbers, Numbers, Uniques]


class World:
    """All orders and resources, and the current time."""

    def __init__(self, now: int) -> None:
        self.now = now
        self.machines: dict[str, list[Machine]] = {}
        # For each kind of resource, whether its attribute has the type `counts`.
        self.kinds: dict[str, bool] = {}
        self.orders: dict[str, Order] = {}
        self.unique: Uniques = {}  # The order that holds each unique value, by machine, attribute and value.
        self.capacity: Numbers = {}  # The capacities of the resources that have their own.
        self.usual: Names = {}       # By kind: the capacity of resources that have none of their own.
        self.seq = 0
        self.events: list[dict[str, object]] = []  # The events of the last command or wait.
        self.begun = 0  # The number of events before the last command.
        self.refusals: list[tuple[str, str, Refused]] = []  # The timeouts that were refused.
        # For each resource: the last capacity that was set with `put`, and the amounts spent and supplied
        # since. The latter include `removes` and `sets`.
        self.base: Numbers = {}
        self.spent: Numbers = {}
        self.supplied: Numbers = {}
        # For each machine that has had `forget`: the period, and a shorter one with the time of its start.
        self.periods: dict[str, tuple[int, int, int]] = {}
        self.replays: dict[tuple[str, str], tuple[dict, dict[str, object]]] = {}

    def add(self, machine: Machine) -> None:
        """Adds a definition. The first definition that uses a kind of resource decides whether that kind has
        the type `counts`."""
        self.machines.setdefault(machine.name, []).append(machine)
        if machine.forget is not None or machine.name in self.periods:
            self.change_period(machine.name, machine.forget or INT_MAX)
        for kind in machine.resources:
            self.kinds.setdefault(kind, machine.kind_type(kind) == "counts")
        starts = [entries for event in machine.events.values() for entries in event.values()]
        for entry in (entry for entries in [machine.creation, *starts] for entry in entries):
            for kind in entry.supplies:
                self.kinds.setdefault(kind, True)

    # -- Resources ---------------------------------------------------------------------------

    def capacity_of(self, kind: str, name: str) -> int:
        return self.capacity.get((kind, name), self.usual_of(kind))

    def usual_of(self, kind: str) -> int:
        return self.usual.get(kind, self.initial(kind))

    def initial(self, kind: str) -> int:
        return 0 if self.kinds[kind] else 1

    def holders(self, kind: str, name: str) -> dict[str, int]:
        found = {}
        for order in self.orders.values():
            if kind in order.place.holds:
                count = order.holds().get(kind, {}).get(name, 0)
                if count:
                    found[order.id] = count
        return found

    def resources(self) -> dict[str, tuple[int, int, frozenset[str]]]:
        """Returns capacity, number held and holders of each resource that is held or has its own capacity."""
        held: dict[tuple[str, str], dict[str, int]] = {key: {} for key in self.capacity}
        for order in self.orders.values():
            for kind, names in order.holds().items():
                for name, count in names.items():
                    held.setdefault((kind, name), {})[order.id] = count
        return {f"{kind}/{name}": (self.capacity_of(kind, name), sum(holders.values()),
                                   frozenset() if self.kinds[kind] else frozenset(holders))
                for (kind, name), holders in held.items()
                if holders or (kind, name) in self.capacity}

    def put(self, kind: str, name: str, capacity: int, expected: Optional[int]) -> dict[str, object]:
        if kind not in self.kinds:
            raise Refused("not_found", what="kind")
        before = self.usual_of(kind) if name == "*" else self.capacity_of(kind, name)
        if expected not in (None, before):
            raise Refused("version_conflict", capacity=before)
        if name == "*":
            self.usual[kind] = capacity
            for numbers in self.base, self.spent, self.supplied:
                for key in [key for key in numbers if key[0] == kind and key not in self.capacity]:
                    del numbers[key]
            return {"capacity": capacity, "held": 0}
        self.capacity[kind, name] = capacity
        self.base[kind, name] = capacity
        self.spent.pop((kind, name), None)
        self.supplied.pop((kind, name), None)
        return {"capacity": capacity, "held": sum(self.holders(kind, name).values())}

    def exchange(self, order: Optional[Order], after: Order, entry: Entry,
                 owed: Owed) -> dict[str, Names]:
        """Takes and frees resources. Returns the change in the number of free units of each resource."""
        before = {} if order is None else order.holds()
        now = after.holds()
        supplies = {kind: after.attributes.get(name) or {} for kind, (_, name) in entry.supplies.items()}
        free: dict[str, Names] = {}
        for kind in sorted({*before, *now, *supplies}):
            had, has, named = before.get(kind, {}), now.get(kind, {}), supplies.get(kind, {})
            assert isinstance(named, dict)
            for name in sorted({*had, *has, *named}):
                more = has.get(name, 0) - had.get(name, 0)
                comes = self.supply(entry.supplies[kind][0], kind, name, named[name]) if name in named else 0
                capacity = self.capacity_of(kind, name) + comes
                if more > 0:
                    try:
                        self.check_free(kind, name, had.get(name, 0), more, capacity)
                    except Refused:
                        if not owed.possible:
                            raise
                        owed.resources.append((kind, name, had.get(name, 0), more))
                gone = -more if more < 0 and kind in entry.spends else 0
                if comes - gone - more:
                    free.setdefault(kind, {})[name] = comes - gone - more
                if name in named or gone or more and (kind, name) in self.capacity:
                    gone = min(gone, capacity)  # The capacity may be lower than the number held.
                    self.base.setdefault((kind, name), self.capacity_of(kind, name))
                    self.capacity[kind, name] = capacity - gone
                    self.spent[kind, name] = self.spent.get((kind, name), 0) + gone
                    self.supplied[kind, name] = self.supplied.get((kind, name), 0) + comes
        return free

    def supply(self, word: str, kind: str, name: str, count: int) -> int:
        """Returns the change of the capacity by `supplies`, `removes` or `sets`."""
        capacity = self.capacity_of(kind, name)
        if word == "removes" and count > capacity:
            raise Refused("insufficient", resource=f"{kind}/{name}", available=capacity)
        return {"supplies": min(count, 2**53 - capacity), "removes": -count, "sets": count - capacity}[word]

    def levels_since(self, before: dict[str, tuple[int, int, frozenset[str]]]) -> dict[str, dict[str, Names]]:
        """Returns the key `levels`. `before` is the result of resources() before the event."""
        now = self.resources()
        levels: dict[str, dict[str, Names]] = {}
        for path in {*before, *now}:
            kind, _, name = path.partition("/")
            old, new = (one.get(path, (self.usual_of(kind), 0))[:2] for one in (before, now))
            if self.kinds[kind] and old != new:
                levels.setdefault(kind, {})[name] = {
                    "capacity": new[0], "held": new[1],
                    "capacity_change": new[0] - old[0], "held_change": new[1] - old[1]}
        return levels

    def check_free(self, kind: str, name: str, had: int, more: int, capacity: int,
                   but: Optional[str] = None) -> None:
        """Checks that `more` units of a resource are free. `had` is the number that the order held before. If
        the order has already taken the `more` units, `but` is the order's id, and these units still count as
        free."""
        held = self.holders(kind, name)
        free = max(0, capacity - sum(held.values()) + (more if but else 0))
        if more <= free:
            return
        if self.kinds[kind]:
            raise Refused("insufficient", resource=f"{kind}/{name}", available=free + had)
        raise Refused("resource_taken", resource=f"{kind}/{name}", held_by=frozenset({*held} - {but}))

    def claim_unique(self, order: Optional[Order], after: Order, owed: Owed) -> None:
        for name, attribute in sorted(after.machine.attributes.items()):
            before = None if order is None else order.attributes.get(name)
            value = None if after.place.final else after.attributes.get(name)
            if not attribute.unique or value == before:
                continue
            if self.unique.get((after.machine.name, name, before)) == after.id:
                del self.unique[after.machine.name, name, before]
            if value is None:
                continue
            other = self.unique.get((after.machine.name, name, value))
            if other is not None:
                if not owed.possible:
                    raise Refused("not_unique", attribute=name, held_by=other)
                owed.unique.append((name, value, other))
            self.unique[after.machine.name, name, value] = after.id

    # -- One operation -----------------------------------------------------------------------

    def operate(self, operation: Operation) -> Done:
        order = self.orders.get(operation.id)
        if operation.event is None:
            if order is not None:
                raise Refused("already_exists", version=order.version, state=order.state)
            if operation.machine not in self.machines:
                raise Refused("not_found", what="machine")
            machine = self.machines[operation.machine][(operation.machine_version or 0) - 1]
            return self.decide(None, machine, machine.creation, operation)
        if order is None:
            raise Refused("not_found", what="order")
        if operation.event not in order.machine.events:
            raise Refused("invalid_transition", state=order.state, event=operation.event, when=None)
        if operation.expect_version not in (None, order.version) or \
                operation.expect_state not in (None, order.state):
            raise Refused("version_conflict", version=order.version, state=order.state)
        entries = order.machine.events[operation.event].get(order.state)
        if entries is None:
            raise Refused("invalid_transition", state=order.state, event=operation.event, when=None)
        return self.decide(order, order.machine, entries, operation)

    def is_free(self, kind: str, value: object, order: Optional[Order]) -> bool:
        """Returns whether all resources that the value names or counts are free or held by this order."""
        wanted = {value: 1} if isinstance(value, str) else value if isinstance(value, dict) else None
        if wanted is None:
            return False
        own = ({} if order is None else order.holds()).get(kind, {})
        return all(count - own.get(name, 0) <=
                   max(0, self.capacity_of(kind, name) - sum(self.holders(kind, name).values()))
                   for name, count in wanted.items())

    def choose(self, order: Optional[Order], machine: Machine, entries: list[Entry],
               operation: Operation, brought: Attributes) -> object:
        """Chooses one of the values in `first_of`. Returns the first value that is free and that the
        conditions allow. If there is none, returns the first value that the conditions allow, or else the
        very first value."""
        assert operation.first_of is not None
        name, values = operation.first_of
        kinds = [kind for kind, attribute in machine.resources.items() if attribute == name]
        if not kinds and name in machine.attributes:  # The attribute does not name resources.
            raise Refused("bad_request", field="first_of")
        allowed = []
        for value in values:
            try:
                self.select(order, machine, entries, operation, {**brought, name: value})
            except Refused as refused:
                if refused.code == "invalid_transition":
                    continue
            if all(self.is_free(kind, value, order) for kind in kinds):
                return value
            allowed.append(value)
        return allowed[0] if allowed else values[0]

    def select(self, order: Optional[Order], machine: Machine, entries: list[Entry],
               operation: Operation, brought: Attributes) -> tuple[Attributes, Scope, Entry]:
        """Checks the attributes and selects the entry whose condition holds."""
        held = {} if order is None else order.attributes
        if machine.new and order is None:  # In a creation, nil for a declared attribute is ignored.
            brought = {name: value for name, value in brought.items()
                       if value is not None or name not in machine.attributes}
        if not machine.new:
            check_all(machine, held, brought, entries[0], order is None)
        else:
            check_brought(machine, held, brought, order is None)
        seen = {name: value for name, value in {**held, **brought}.items() if value is not None}
        scope = Scope(machine.types, seen, self.now, operation.id, operation.actor, machine.calendars)
        return brought, scope, find_entry(entries, scope, order, operation.event)

    def decide(self, order: Optional[Order], machine: Machine, entries: list[Entry],
               operation: Operation) -> Done:
        brought = read_empty(operation.attributes, machine)
        held = {} if order is None else order.attributes
        if operation.first_of is not None:
            brought[operation.first_of[0]] = self.choose(order, machine, entries, operation, brought)
        brought, scope, entry = self.select(order, machine, entries, operation, brought)
        if machine.new:
            check_wanted(machine, brought, entry, order is None)
        version = 1 if order is None else order.version + 1
        result = work_out(machine, entry, scope, held, operation.id, version)
        check_size(machine, held, result, operation.actor == "timer")
        after = self.entered(order, machine, entry, operation, result)
        owed = Owed(any(targets(effect, after) for effect in entry.then))
        self.claim_unique(order, after, owed)
        resources = self.resources() if machine.resources or entry.supplies else None
        free = self.exchange(order, after, entry, owed)
        self.orders[operation.id] = after
        done = self.record(order, entry, operation, after, scope, brought, free)
        if resources is not None and (levels := self.levels_since(resources)):
            done.event["levels"] = levels
        done.owed = owed
        return done

    def entered(self, order: Optional[Order], machine: Machine, entry: Entry, operation: Operation,
                result: Attributes) -> Order:
        self.seq += 1
        if order is None or entry.to != order.state:
            order = Order(operation.id, machine, entry.to, 1 if order is None else order.version + 1,
                          self.seq, self.now if order is None else order.created_at, self.now,
                          self.now, 1 if order is None else order.version + 1, 0, result)
            if order.place.timeouts:
                return self.scheduled(order, None, False, operation.actor == "timer")
            return self.timed(order, operation.actor == "timer")
        before = order
        order = replace(order, version=order.version + 1, seq=self.seq, updated_at=self.now,
                        attributes=result)
        if order.place.timeouts:
            return self.scheduled(order, before, entry.restart, operation.actor == "timer")
        timeout = order.place.timeout
        if timeout is None:
            return order
        if entry.restart or (timeout.at is not None and
                             due(order, self.now) != due(before, self.now)):
            return self.timed(order, operation.actor == "timer")
        return order

    def timed(self, order: Order, by_timer: bool) -> Order:
        at, timeout = due(order, self.now), order.place.timeout
        if at is None or timeout is None:
            return replace(order, deadline=0)
        least = SECOND if by_timer and timeout.at is not None else 0
        return replace(order, deadline=min(max(at, self.now + least), INT_MAX))

    def scheduled(self, order: Order, before: Optional[Order], restart: bool, by_timer: bool) -> Order:
        """Starts the `timeouts` that an event starts. `before` is None if the order enters the state."""
        pending = dict(order.pending)
        for place, timeout in enumerate(order.place.timeouts):
            at = time_of(timeout, order, self.now)
            if before is not None and timeout.at is None and not restart:
                continue
            if before is not None and timeout.at is not None:
                was = time_of(timeout, before, self.now)
                if at == was or place not in pending and at is not None and was is not None and at < was:
                    continue
            pending.pop(place, None)
            if at is not None:
                pause = SECOND if by_timer and timeout.at is not None else 0
                pending[place] = min(at, INT_MAX), self.now + pause
        return self.with_pending(order, pending)

    def with_pending(self, order: Order, pending: dict[int, tuple[int, int]]) -> Order:
        deadline = min((max(*times, self.now) for times in pending.values()), default=0)
        return replace(order, pending=pending, deadline=deadline)

    def record(self, order: Optional[Order], entry: Entry, operation: Operation, after: Order,
               scope: Scope, brought: Attributes, free: dict[str, Names]) -> Done:
        recorded = dict(brought)
        if after.machine.new:
            before = {} if order is None else order.attributes
            made = [effect.order for effect in entry.then if effect.create and effect.order]
            for name in {*entry.set, *made}:
                value = after.attributes.get(name)
                if name in recorded or value != before.get(name):
                    recorded[name] = value
        if order is None:
            recorded = {name: value for name, value in recorded.items() if value is not None}
        event: dict[str, object] = {
            "seq": after.seq, "id": after.id, "event": operation.event or "create",
            "from": None if order is None else order.state, "to": after.state,
            "version": after.version, "at": self.now, "actor": operation.actor,
            "attributes": canonical(recorded, after.machine)}
        if operation.cause is not None:
            event["cause"] = operation.cause
        if free:
            event["resources"] = free
        self.events.append(event)
        chosen = None if operation.first_of is None else recorded.get(operation.first_of[0])
        return Done(after, entry, event, scope, chosen, Owed(False))

    # -- Commands ----------------------------------------------------------------------------

    def saved(self) -> Saved:
        return (dict(self.orders), dict(self.capacity), self.seq, len(self.events),
                dict(self.spent), dict(self.supplied), dict(self.unique))

    def restore(self, saved: Saved) -> None:
        self.orders, self.capacity, self.seq, events, self.spent, self.supplied, self.unique = saved
        del self.events[events:]

    def group(self, operations: list[Operation]) -> list[Done]:
        """Executes all operations or none. If one fails, raises Refused with the `index` of that
        operation."""
        saved = self.saved()
        self.begun = len(self.events)
        done: list[Done] = []
        index = 0
        try:
            for index, operation in enumerate(operations):
                done.append(self.operate(operation))
            for index, one in enumerate(done):
                self.follow(one, [one.order.id])
        except Refused as refused:
            self.restore(saved)
            refused.details["index"] = index
            raise
        return done

    def follow(self, done: Done, met: list[str]) -> None:
        """Executes the effects of an event, each followed by its own effects. `met` has the ids of the orders
        that this chain has reached. An effect on one of them is refused."""
        for effect in done.entry.then:
            for target in targets(effect, done.order):
                saved = self.saved()
                try:
                    if not 1 <= len(target.encode()) <= 128:  # No order has such an id.
                        raise Refused("not_found", what="order")
                    if len(met) > EFFECTS_MAX or target in met or \
                            len(self.events) - self.begun >= EVENTS_MAX:
                        raise Refused("bad_request", field="then")
                    met.append(target)
                    self.follow(self.operate(self.caused(effect, target, done)), met)
                except Refused as refused:
                    if not effect.optional:
                        self.check_owed(done)
                        refused.details.setdefault("order", target)
                        raise
                    self.restore(saved)
                    not_done = done.event.setdefault("not_done", [])
                    assert isinstance(not_done, list)
                    if len(not_done) < EFFECTS_MAX:
                        not_done.append({"order": target, "event": effect.event or "create",
                                         "code": refused.code})
        self.check_owed(done)

    def check_owed(self, done: Done) -> None:
        """Refuses the event if its effects have not freed the resources that it needs."""
        for name, value, other in done.owed.unique:
            if not self.orders[other].place.final and self.orders[other].attributes.get(name) == value:
                raise Refused("not_unique", attribute=name, held_by=other)
        for kind, name, had, more in done.owed.resources:
            self.check_free(kind, name, had, more, self.capacity_of(kind, name), but=done.order.id)

    def caused(self, effect: Effect, target: str, done: Done) -> Operation:
        brings = {}
        for name, node in effect.brings.items():
            try:
                brings[name] = done.scope.value(node)
            except Unfit as unfit:
                # Quorder names only one of these attributes.
                raise Refused("invalid_attribute", attribute=named(node) | {name},
                              why=unfit.why) from unfit
        return Operation(target, effect.create, None, effect.event,
                         {name: value for name, value in brings.items()
                          if value is not None or effect.brings[name] == Value(None)},
                         actor=done.scope.actor, cause={"id": done.order.id, "seq": done.order.seq})

    # -- Time --------------------------------------------------------------------------------

    def wait(self, length: int, hints: Optional[list[str]] = None) -> None:
        """Advances the clock by `length` and executes the timeouts. No rule defines the sequence of timeouts
        with the same deadline, so `hints` has the ids of their orders in the sequence that Quorder chose."""
        until = self.now + length
        left = list(hints or ())
        for _ in range(TIMEOUTS_MAX):
            orders = [order for order in self.orders.values() if 0 < order.deadline <= until]
            if not orders:
                self.now = until
                self.forget_ended()
                return
            if len(self.orders) > ORDERS_MAX:
                break
            self.now = min(order.deadline for order in orders)
            self.forget_ended()
            ids = [order.id for order in orders if order.deadline == self.now]
            first = min(ids, key=lambda id_: left.index(id_) if id_ in left else len(left))
            if first in left:
                left.remove(first)
            self.expire(self.orders[first])
        raise Restless

    def expire(self, order: Order) -> None:
        timeout = order.place.timeout
        place = min((place for place, times in order.pending.items() if max(times) <= self.now),
                    key=lambda place: (order.pending[place][0], place), default=None)
        if place is not None:
            timeout = order.place.timeouts[place]
            self.orders[order.id] = replace(order, pending={
                other: times for other, times in order.pending.items() if other != place})
        assert timeout is not None
        try:
            self.group([Operation(order.id, event=timeout.event, actor="timer")])
        except Refused as refused:
            self.refusals.append((order.id, timeout.event, refused))
            again = 0
            if order.machine.new:
                again = self.now + min(max((self.now - order.entered_at) // 2, 60 * SECOND),
                                       3600 * SECOND)
            self.orders[order.id] = replace(order, deadline=again) if place is None else \
                self.with_pending(order, {**order.pending, place: (order.pending[place][0], again)})

    # -- Forgetting --------------------------------------------------------------------------

    def period(self, machine: str) -> int:
        period, shorter, start = self.periods.get(machine, (INT_MAX, INT_MAX, INT_MAX))
        return shorter if self.now >= start else period

    def change_period(self, machine: str, period: int) -> None:
        """A longer period applies at once, a shorter one after a day or after itself."""
        current = self.period(machine)
        if period >= current:
            self.periods[machine] = period, INT_MAX, INT_MAX
        elif machine not in self.periods or self.periods[machine][1] != period:
            self.periods[machine] = current, period, self.now + min(period, 86400 * SECOND)

    def forget_ended(self) -> None:
        for machine in self.periods:
            ended = [order for order in self.orders.values()
                     if order.machine.name == machine and order.place.final and not order.forgotten and
                     order.entered_at + self.period(machine) <= self.now]
            for order in sorted(ended, key=lambda order: order.seq):
                self.forget(order)

    def forget(self, order: Order) -> None:
        personal = sorted({name for version in self.machines[order.machine.name]
                           for name, attribute in version.attributes.items() if attribute.personal})

        def without(attributes: object) -> Attributes:
            assert isinstance(attributes, dict)
            return {name: value for name, value in attributes.items() if name not in personal}

        for event in self.events:
            if event["id"] == order.id:
                event["attributes"] = without(event["attributes"])
                event["actor"] = "timer" if event["actor"] == "timer" else None
        self.seq += 1
        self.orders[order.id] = replace(order, version=order.version + 1, seq=self.seq, forgotten=True,
                                        updated_at=self.now, attributes=without(order.attributes))
        self.events.append({"seq": self.seq, "id": order.id, "event": "@forget", "from": order.state,
                            "to": order.state, "version": order.version + 1, "at": self.now,
                            "actor": "timer", "attributes": dict.fromkeys(personal)})

    # -- Indexes -----------------------------------------------------------------------------

    def matches(self, machine: str, name: str, wanted: object) -> list[str]:
        """Returns the ids of the orders that `match` finds, sorted."""
        declared = [version.attributes[name] for version in self.machines[machine]
                    if name in version.attributes]
        loose = any(attribute.indexed == "loose" for attribute in declared)
        items = any(attribute.indexed and attribute.type == "list" for attribute in declared)
        names = any(attribute.indexed and attribute.type in ("counts", "amounts") for attribute in declared)

        def form(value: object) -> object:
            return re.sub("[-/() \u00a0\u202f]", "", value).encode().lower() \
                if loose and isinstance(value, str) else value

        def values(value: object) -> list[object]:
            if items and isinstance(value, list):
                return [form(item) for item in value if isinstance(item, str)][:64]
            return list(map(form, value)) if names and isinstance(value, dict) else [form(value)]

        return sorted(order.id for order in self.orders.values() if order.machine.name == machine and
                      form(wanted) in values(order.attributes.get(name)))


# -- Rules for a single order ------------------------------------------------------------------


def due(order: Order, now: int) -> Optional[int]:
    """Returns the time at which a timeout that starts now expires, or None."""
    return None if order.place.timeout is None else time_of(order.place.timeout, order, now)


def time_of(timeout: Timeout, order: Order, now: int) -> Optional[int]:
    if timeout.after is not None:
        return now + timeout.after
    value = order.attributes.get(timeout.at or "")
    return None if value is None else int(str(value)) + timeout.plus


def check_all(machine: Machine, held: Attributes, brought: Attributes, entry: Entry,
              creation: bool) -> None:
    """Checks all attributes, for a machine that uses only the keywords of the first release. If several
    attributes are invalid, reports the one whose name sorts first. If that attribute is invalid for several
    reasons, reports the reason that the protocol lists first."""
    has = machine.states[entry.to].has
    for name in sorted({*brought, *machine.attributes, *has}):
        attribute, value = machine.attributes.get(name), brought.get(name)
        why = None
        if attribute is None:
            why = "undeclared"
        elif name in brought:
            if not creation and name not in entry.requires + (entry.accepts or ()):
                why = "not_accepted"
            elif attribute.immutable and (held.get(name) is not None or value is None and not creation):
                why = "immutable"
            elif value is not None:
                why = fits(attribute, value)
            elif attribute.required or name in entry.requires:
                why = "missing"
        elif name in entry.requires or creation and attribute.required:
            why = "missing"
        if why is None and name in has:
            left = value if name in brought else held.get(name)
            why = "has" if left is None else None
        if why is not None:
            raise Refused("invalid_attribute", attribute=name, why=why)


def check_brought(machine: Machine, held: Attributes, brought: Attributes, creation: bool) -> None:
    """Checks each attribute of the command on its own, without regard to the others."""
    for name, value in sorted(brought.items()):
        attribute = machine.attributes.get(name)
        why = None
        if attribute is None:
            why = "undeclared"
        elif attribute.immutable and (held.get(name) is not None or value is None and not creation):
            why = "immutable"
        elif value is not None:
            why = fits(attribute, value)
        if why is not None:
            raise Refused("invalid_attribute", attribute=name, why=why)


def find_entry(entries: list[Entry], scope: Scope, order: Optional[Order],
               event: Optional[str]) -> Entry:
    for entry in entries:
        if entry.when is None:
            return entry
        try:
            if scope.holds(entry.when):
                return entry
        except Unfit as unfit:
            if scope.actor != "timer":  # For a timeout, an error makes the condition false.
                # Quorder names only one of these attributes.
                raise Refused("invalid_attribute", attribute=named(entry.when),
                              why=unfit.why) from unfit
    raise Refused("invalid_transition", state=None if order is None else order.state,
                  event=event or "create", when=entries[-1].when_text)


def check_wanted(machine: Machine, brought: Attributes, entry: Entry, creation: bool) -> None:
    """Checks `requires` and `accepts`."""
    wanted = set(entry.requires)
    allowed = {*entry.requires, *(entry.accepts or ())}
    if creation:
        wanted |= {name for name, attribute in machine.attributes.items()
                   if attribute.required and name not in entry.set}
        if entry.accepts is None:
            allowed = set(machine.attributes)
        allowed |= {name for name, attribute in machine.attributes.items() if attribute.required}
    for name in sorted({*wanted, *brought}):
        why = None
        if name in brought and name not in allowed:
            why = "not_accepted"
        elif name in wanted and brought.get(name) is None:
            why = "missing"
        if why is not None:
            raise Refused("invalid_attribute", attribute=name, why=why)


def check_size(machine: Machine, held: Attributes, result: Attributes, by_timer: bool) -> None:
    """Refuses an event that makes the order larger, if the order then exceeds the limit."""
    before, after = (len(msgpack.packb(canonical(one, machine))) for one in (held, result))
    if after > max(before, ATTRIBUTES_MAX * (2 if by_timer else 1)):
        raise Refused("bad_request", field="attributes")


def work_out(machine: Machine, entry: Entry, scope: Scope, held: Attributes, id_: str,
             version: int) -> Attributes:
    """Returns the attributes of the order after the event. Refuses the event if one is invalid."""
    result, wrong = dict(scope.attributes), {}
    for name, node in entry.set.items():
        try:
            value = scope.value(node)
        except Unfit as unfit:
            wrong[name] = unfit.why
            continue
        if machine.attributes[name].immutable and held.get(name) not in (None, value):
            wrong[name] = "immutable"
        if value is None:
            result.pop(name, None)
        else:
            result[name] = value
    if wrong:
        name = min(wrong)
        # If an amount is missing, Quorder names the attribute with the amounts.
        raise Refused("invalid_attribute", why=wrong[name],
                      attribute=named(entry.set[name]) if wrong[name] == "missing" else name)
    for effect in entry.then:
        if effect.create is not None and effect.order is not None:
            result.setdefault(effect.order, made_id(id_, f".{effect.order}.{version}"))
    if machine.new:
        for name, attribute in sorted(machine.attributes.items()):
            why = outside(attribute, result)
            if why is None and result.get(name) is None:
                if name in machine.states[entry.to].has:
                    why = "has"
                elif attribute.required:
                    why = "missing"
            if why is not None:
                raise Refused("invalid_attribute", attribute=name, why=why)
        for kind in sorted(machine.states[entry.to].holds):
            if not nameable(result.get(machine.resources[kind])):
                raise Refused("invalid_attribute", attribute=machine.resources[kind], why="type")
    return result


def nameable(value: object) -> bool:
    """Returns whether a string or a list contains valid names of resources. Other values are valid."""
    if isinstance(value, list):
        return len(value) <= 256 and all(isinstance(item, str) and nameable(item) and
                                         value.count(item) == 1 for item in value)
    return not isinstance(value, str) or 1 <= len(value.encode()) <= 128


def made_id(id_: str, rest: str) -> str:
    """Returns the id of an order that an effect creates. If the id would be too long, a hash replaces its
    first part."""
    if len((id_ + rest).encode()) <= 128:
        return id_ + rest
    return sha256(id_.encode()).hexdigest()[:32] + rest


def outside(attribute: Attribute, result: Attributes) -> Optional[str]:
    value = result.get(attribute.name)
    if value is None:
        return None
    if attribute.indexed and isinstance(value, list):
        return "max" if len(value) > 64 else None if all(isinstance(item, str) for item in value) else "type"
    for why, limit in (("min", attribute.min), ("max", attribute.max)):
        if limit is None:
            continue
        other = result.get(limit) if isinstance(limit, str) else limit
        if other is not None and any(low > high if why == "min" else low < high
                                     for low, high in bounds(value, other)):
            return why
    return None


def bounds(value: object, other: object) -> Iterator[tuple[float, float]]:
    """Yields pairs of a bound and the value that it limits."""
    if not isinstance(value, dict):
        assert isinstance(value, (int, float)) and isinstance(other, (int, float))
        yield other, value
    elif isinstance(other, dict):
        for name in {*value, *other}:
            yield other.get(name, 0), value.get(name, 0)
    else:
        assert isinstance(other, (int, float))
        for count in value.values():
            yield other, count


def holder(orders: dict[str, Order], machine: str, name: str, value: object) -> Optional[str]:
    """Returns the live order with this value of a unique attribute, or None."""
    for order in orders.values():
        attribute = order.machine.attributes.get(name)
        if order.machine.name == machine and not order.place.final and \
                attribute is not None and attribute.unique and order.attributes.get(name) == value:
            return order.id
    return None


def targets(effect: Effect, order: Order) -> list[str]:
    value = order.attributes.get(effect.order or "")
    if value is None:
        return []
    # Only strings are ids.
    return [item if isinstance(item, str) else "" for item in
            (value if isinstance(value, list) else [value])]
