"""Plays a scene (definitions and steps) on the model (model.py) and on Quorder, and compares the results. The
*stage* is the process that runs Quorder's code (stage.py)."""

from dataclasses import dataclass
from typing import Any, Optional

import machines
from model import Done, Operation, Order, Refused, World, canonical, holder
from stage import Died, Line, Stage

BEGIN = 1767225600 * 10**6  # The time at which every scene starts.

# For each error, the details that are compared.
DETAILS: dict[str, tuple[str, ...]] = {
    "not_found": ("what",), "already_exists": ("version", "state"),
    "invalid_transition": ("state", "event", "when"), "invalid_attribute": ("attribute", "why"),
    "not_unique": ("attribute", "held_by"), "resource_taken": ("resource", "held_by"),
    "insufficient": ("resource", "available"), "bad_request": ("field",),
    "request_id_reused": ("seq",)}


@dataclass
class Scene:
    sources: list[str]
    lines: list[Line]

    def script(self) -> list[Line]:
        return [{"do": "begin"}, *({"do": "machine", "source": one} for one in self.sources),
                *self.lines]


@dataclass
class Difference:
    place: int  # The index of the step, or -1 if no single step causes the difference.
    what: str
    expected: object
    got: object


def world_of(sources: list[str]) -> World:
    world = World(BEGIN)
    for source in sources:
        world.add(machines.read(source))
    return world


def whole(value: object) -> object:
    """Turns a float without a fraction into an integer, as Quorder does when it decodes attributes."""
    if isinstance(value, float) and value.is_integer() and abs(value) <= 2**53:
        return int(value)
    return value


def operation_of(words: Line) -> Operation:
    first_of = words.get("first_of")
    attributes = {name: whole(value) for name, value in words.get("attributes", {}).items()}
    return Operation(words["id"], words.get("machine"), words.get("machine_version"), words.get("event"),
                     attributes,
                     next(iter(first_of.items())) if first_of else None,
                     words.get("actor"), words.get("expect_version"), words.get("expect_state"))


def content(line: Line) -> Line:
    return {key: value for key, value in line.items() if key != "request_id"}


def receipt(done: Done) -> dict[str, object]:
    return {"id": done.order.id, "to": done.order.state, "version": done.order.version,
            "seq": done.order.seq, "replayed": False, "chosen": done.chosen}


def replay(world: World, line: Line) -> Optional[list[dict[str, object]]]:
    """If the request id was used before, returns the receipts of that first use. Otherwise returns None."""
    known = world.replays.get((line["operations"][0]["id"], line["request_id"]))
    if known is None:
        return None
    first, result = known
    order = world.orders[line["operations"][0]["id"]]
    if repr(first) != repr(content(line)) and not order.forgotten:
        raise Refused("request_id_reused", seq=result["seq"])
    # The documentation does not mention that an erasure also removes a personal value from the receipt.
    if order.forgotten and any(order.machine.attributes[name].personal
                               for name in first["operations"][0].get("first_of", ())):
        result = {**result, "chosen": None}
    return [{**result, "replayed": True}]


def group(world: World, line: Line) -> object:
    if "request_id" in line and (found := replay(world, line)) is not None:
        return found
    done = [receipt(one) for one in world.group([operation_of(one) for one in line["operations"]])]
    if "request_id" in line:
        key = line["operations"][0]["id"], line["request_id"]
        world.replays[key] = (content(line), done[0])
    return done


def perform(world: World, line: Line, answer: Optional[Line] = None) -> object:
    """Returns the expected result of a step, or Refused. `answer` is the stage's answer to the same step."""
    world.events = []
    try:
        if line["do"] == "wait":
            events = [] if answer is None else answer["events"]
            world.wait(line["us"], [event["id"] for event in events
                                    if event["actor"] == "timer" and "cause" not in event and
                                    event["event"] != "@forget"])
            return {}
        if line["do"] == "machine":
            world.add(machines.read(line["source"]))
            return {}
        if line["do"] == "put":
            return world.put(line["kind"], line["name"], line["capacity"], line.get("expect_capacity"))
        return group(world, line)
    except Refused as refused:
        return refused


def fields(order: Order) -> dict[str, Any]:
    return {"machine": order.machine.name, "machine_version": order.machine.version,
            "state": order.state, "version": order.version, "seq": order.seq,
            "created_at": order.created_at, "updated_at": order.updated_at,
            "entered_at": order.entered_at, "deadline": order.deadline,
            "attributes": canonical(order.attributes, order.machine)}


def refusal_differs(refused: Refused, got: Any, atomic: bool) -> bool:
    if not isinstance(got, dict) or got.get("error") != refused.code:
        return True
    keys: tuple[str, ...] = DETAILS.get(refused.code, ())
    if refused.code == "version_conflict":
        keys = ("capacity",) if "capacity" in refused.details else ("version", "state")
    if got["order"] != refused.details.get("order") or \
            atomic and got["index"] != refused.details["index"]:
        return True
    for key in keys:
        wanted = refused.details.get(key)
        if isinstance(wanted, frozenset):
            if got[key] not in wanted and (wanted or got[key] is not None):
                return True
        elif got.get(key) != wanted:
            return True
    return False


class Comparison:
    """Compares the model with the answers of the stage. An answer contains only the changes of its step."""

    def __init__(self, world: World) -> None:
        self.world = world
        self.orders: dict[str, dict[str, Any]] = {}
        self.resources: dict[str, tuple[int, int, frozenset[str]]] = {}
        self.seen: dict[str, Order] = {}

    def step(self, line: Line, expected: object, answer: Line) -> Optional[tuple[str, Any, Any]]:
        got = answer["result"]
        if isinstance(expected, Refused):
            if refusal_differs(expected, got, bool(line.get("atomic"))):
                return "result", {"error": expected.code, **expected.details}, got
        elif expected != got:
            return "result", expected, got
        if not same(self.world.events, answer["events"]):
            return "events", self.world.events, answer["events"]
        return self.step_orders(answer) or self.step_resources(answer)

    def step_orders(self, answer: Line) -> Optional[tuple[str, Any, Any]]:
        now = self.world.orders
        self.orders.update(answer["orders"])
        touched = {id_ for id_, order in now.items() if self.seen.get(id_) is not order}
        for id_ in sorted({*touched, *answer["orders"]}):
            wanted = fields(now[id_]) if id_ in now else None
            if not same(wanted, self.orders.get(id_)):
                return id_, wanted, self.orders.get(id_)
        self.seen = dict(now)
        return None

    def step_resources(self, answer: Line) -> Optional[tuple[str, Any, Any]]:
        for name, words in answer["resources"].items():
            if words is None:
                self.resources.pop(name, None)
            else:
                self.resources[name] = (words[0], words[1], frozenset(words[2]))
        wanted = self.world.resources()
        if wanted != self.resources:
            return "resources", wanted, self.resources
        return None


def same(one: object, other: object) -> bool:
    """Returns whether both are equal, with numbers of the same type."""
    if isinstance(one, dict) and isinstance(other, dict):
        return one.keys() == other.keys() and all(same(one[key], other[key]) for key in one)
    if isinstance(one, list) and isinstance(other, list):
        return len(one) == len(other) and all(map(same, one, other))
    return type(one) is type(other) and one == other


def difference(stage: Stage, scene: Scene) -> Optional[Difference]:
    """Plays the scene on the model and on Quorder. Returns the first difference, or None."""
    try:
        answers = stage.ask(scene.script())[1:]
    except Died as died:
        return Difference(-1, "it has crashed", None, str(died))
    for answer in answers[:len(scene.sources)]:
        if answer["result"]:
            return Difference(-1, "a definition", None, answer["result"])
    world = world_of(scene.sources)
    comparison = Comparison(world)
    for place, (line, answer) in enumerate(zip(scene.lines, answers[len(scene.sources):])):
        found = comparison.step(line, perform(world, line, answer), answer)
        if found is None and world.now != answer["now"]:
            found = "the time", world.now, answer["now"]
        if found is None and "uniques" in line:
            holders = [holder(world.orders, *asked) for asked in line["uniques"]]
            found = None if holders == answer["uniques"] else ("uniques", holders, answer["uniques"])
        if found is None and "matches" in line:
            ids = [world.matches(*asked) for asked in line["matches"]]
            got = [sorted(one) for one in answer["matches"]]
            found = None if ids == got else ("matches", ids, got)
        if found is not None:
            return Difference(place, *found)
    return not_conserved(comparison)


def not_conserved(comparison: Comparison) -> Optional[Difference]:
    """Checks the resources that Quorder has reported. If all orders have ended, no resource may be held.
    Each capacity must be the amount that was last set with `put`, minus the amount spent, plus the amount
    supplied."""
    world = comparison.world
    ended = all(world.orders[id_].place.final for id_ in comparison.orders)
    for name, (capacity, held, _) in comparison.resources.items():
        if ended and held:
            return Difference(-1, f"{name} is held after all orders have ended", 0, held)
        kind, _, thing = name.partition("/")
        put = world.base.get((kind, thing), world.usual_of(kind))
        moved = world.spent.get((kind, thing), 0) - world.supplied.get((kind, thing), 0)
        if capacity + moved != put:
            return Difference(-1, f"{name}: capacity and changes", put, capacity + moved)
    return None
