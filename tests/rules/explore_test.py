#!/usr/bin/env -S sh -c 'exec "${0%/*}/../support/python" "$0" "$@"'
"""Compares `explore` with an independent search, on small random definitions.

    explore_test.py [--ctl PROGRAM] [--scenes N] [--seed N]

Goal: `quorderctl machine test` finds the situations and failures that docs/build/explore.md defines, and
shows each failure by a shortest flow, which passes.
Method: search each scene with the plain model (model.py). Then give Quorder four flows: one that only counts
situations, one that looks for traps, one with a `never` rule, and one with a low bound, which must not
invent a trap. In small scenes, also test rules on a value that `set` has copied.
"""

import argparse
import copy
import itertools
import json
import pathlib
import subprocess
import sys
import tempfile
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, field
from random import Random
from typing import Any, Callable, Optional

import machines
from definitions import write
from expressions import Node, Pair, Value, named
from model import SECOND, Operation, Order, Refused, World

Words = dict[str, Any]
BEGIN_US = 1767225600 * SECOND
SITUATIONS_MAX = 250
SMALL = 20  # A scene with at most this many situations has room for more values.
GOAL = 40  # The constant in the rules on `twin`, the copy of `m`.
INVALID = 4  # The exit status for a definition that does not compile.

# The first lines of each flow, and the same for the model.
START = ["put stock/mug 2", "p create part -> P0", "a create host {link: p, goods: {mug: 1}} -> H0",
         "b create host {link: p, goods: {mug: 1}} -> H0"]
# A flow whose only purpose is to send values and an actor.
SAMPLES_LINE = "x go {m: 7, code: k, desk: d-1, due: in 4s, note: hello, tag: t} by eva !! not_found"
SAMPLES = {"m": [7], "code": ["k"], "desk": ["d-1"], "note": ["hello"], "tag": ["t"]}
SENT = {"m": {"type": "integer"}, "mood": {"type": "enum", "values": ["CALM", "WILD"]},
        "flag": {"type": "boolean"}, "code": {"type": "string", "unique": True}, "desk": {"type": "string"},
        "due": {"type": "timestamp"}, "note": {"type": "string"}}
CONDITIONS = {"m": ["m > 1", "m = n", "m in [2, 3]"], "mood": ["mood = WILD"], "flag": ["flag = true"],
              "n": ["n < 2", "n = 1"], "note": ['actor = "eva"']}


# -- Definitions -------------------------------------------------------------------------------------

def host_entry(random: Random, start: str, end: str, sent: list[str]) -> Words:
    entry: Words = {"from": start, "to": end}
    if random.random() < 0.5:
        entry[random.choice(["requires", "accepts"])] = [random.choice(sent)]
    if random.random() < 0.3:
        entry["when"] = random.choice([text for name in [*sent, "n"] for text in CONDITIONS.get(name, [])])
    elif random.random() < 0.3:
        entry |= {"when": "n < 2", "set": {"n": "n + 1"}}
        if random.random() < 0.3:
            entry["set"]["kid"] = "nil"
            entry["then"] = [{"create": "leaf", "id": "kid"}]
    if "then" not in entry and random.random() < 0.3:
        entry["then"] = [{"order": "link", "event": random.choice(["next", "inner"]),
                          "optional": random.random() < 0.4}]
    if random.random() < 0.15:
        entry["supplies" if start == end or end != "END" else "spends"] = \
            {"stock": "goods"} if start == end or end != "END" else ["stock"]
        if "supplies" in entry:
            entry |= {"when": "n < 2", "set": entry.get("set", {}) | {"n": "n + 1"}}
    return entry


def host(random: Random) -> Words:
    sent = random.sample(sorted(SENT), random.choice([1, 1, 2]))
    names = ["H0", "H1", "H2"][:random.choice([2, 3])]
    states: Words = {name: {"holds": ["stock"]} if name == "H0" else {} for name in names}
    events: Words = {}
    for number, (start, end) in enumerate(zip(names, [*names[1:], "END"])):
        events[f"on{number}"] = host_entry(random, start, end, sent)
    for number in range(random.choice([0, 1, 2])):
        events[f"other{number}"] = host_entry(random, random.choice(names), random.choice(names), sent)
    if "desk" in sent:
        states[names[-1]].setdefault("holds", []).append("desk")
    if random.random() < 0.6:
        start = random.choice(names)
        timeout = {"at": "due"} if "due" in sent else {"after": random.choice(["2s", "3s"])}
        states[start]["timeouts"] = [timeout | {"event": "lapse"}]
        events["lapse"] = {"from": start, "to": random.choice([start, "END"]), "roles": []}
        if random.random() < 0.3:
            events["lapse"]["then"] = [{"order": "link", "event": "inner", "optional": True}]
    attributes = {name: SENT[name] for name in sent} | {
        "n": {"type": "integer"}, "link": {"type": "string"}, "kid": {"type": "string"},
        "goods": {"type": "counts"}}
    if "m" in sent and random.random() < 0.5:
        attributes["m"] = {"type": "integer", "min": 2, "max": 3}
    return {"machine": "host", "version": 1, "initial": "H0", "attributes": attributes,
            "resources": {"stock": "goods"} | ({"desk": "desk"} if "desk" in sent else {}),
            "states": states | {"END": {"final": True}}, "events": events}


def part(random: Random) -> Words:
    """Returns a machine without rules, whose timeout is refused if a client has removed `tag`."""
    events: Words = {"next": {"from": "P0", "to": "P1", "roles": random.choice([[], ["staff"]])},
                     "inner": {"from": "P1", "to": random.choice(["P0", "OVER"]), "roles": []},
                     "close": {"from": random.choice(["P0", ["P0", "P1"]]), "to": "OVER"}}
    states: Words = {"P0": {}, "P1": {}, "OVER": {"final": True}}
    if random.random() < 0.25:
        states |= {"P2": {"timeout": {"after": "5s", "event": "file"}},
                   "FILED": {"final": True, "has": ["tag"]}}
        events |= {"label": {"from": "P1", "to": "P2", "requires": ["tag"]},
                   "file": {"from": "P2", "to": "FILED"}, "edit": {"from": "P2", "accepts": ["tag"]}}
    return {"machine": "part", "version": 1, "initial": "P0", "attributes": {"tag": {"type": "string"}},
            "states": states, "events": events}


LEAF = {"machine": "leaf", "version": 1, "initial": "L0", "states": {"L0": {}, "L1": {"final": True}},
        "events": {"end": {"from": "L0", "to": "L1"}}}


# -- The model's search ------------------------------------------------------------------------------

class Unsuitable(Exception):
    """The scene is too large, or depends on the sequence of timeouts that are due together."""


def constants(node: Node) -> Iterator[int]:
    if isinstance(node, Pair):
        yield from constants(node.left)
        yield from constants(node.right)
    elif isinstance(node, Value) and type(node.value) is int:
        yield node.value


def conditions(machine: machines.Machine) -> list[Node]:
    return [entry.when for starts in machine.events.values() for entries in starts.values()
            for entry in entries if entry.when is not None]


@dataclass
class Situation:
    saved: Any
    now: int
    orders: dict[str, Order]  # By a name without versions.
    depth: int
    after: set[int] = field(default_factory=set)


class Search:
    def __init__(self, trees: list[Words]) -> None:
        self.world = World(BEGIN_US)
        self.trees = {tree["machine"]: tree for tree in trees}
        for tree in trees:
            self.world.add(machines.read(write(tree)))
        self.counted = {tree["machine"]: self.influential(tree) for tree in trees}
        self.world.put("stock", "mug", 2, None)
        self.world.group([Operation("p", "part")] + [
            Operation(id_, "host", attributes={"link": "p", "goods": {"mug": 1}}) for id_ in "ab"])
        self.situations: list[Situation] = []
        self.numbers: dict[object, int] = {}
        self.passed: list[tuple[int, dict[str, Order]]] = []  # The orders after every command and timeout.
        self.refusal: Optional[int] = None  # The least number of steps that ends with a refused timeout.
        self.has_ties = False
        self.arrive(None)
        for situation in self.situations:
            self.send_events(situation, situation.now)
            deadlines = [order.deadline for order in situation.orders.values() if order.deadline]
            if deadlines and min(deadlines) - SECOND > situation.now:
                self.send_events(situation, min(deadlines) - SECOND)
            self.wait(situation)

    def influential(self, tree: Words) -> set[str]:
        machine = self.world.machines[tree["machine"]][0]
        names = {name for node in conditions(machine) for name in named(node)}
        names |= {name for name, attribute in machine.attributes.items() if attribute.min is not None}
        names |= {timeout.at for state in machine.states.values() for timeout in state.timeouts if timeout.at}
        names |= {"m", "twin"} if "twin" in machine.attributes else set()
        return names | {"code", "desk", "goods", "link", "kid", "tag"}

    def load(self, situation: Situation) -> None:
        self.world.restore(situation.saved)
        self.world.restore(self.world.saved())  # The world now changes copies.
        self.world.now = situation.now

    def key(self) -> tuple[object, dict[str, Order]]:
        world, names = self.world, {}
        for id_ in world.orders:  # In the sequence of creation.
            stem = id_.rpartition(".")[0]
            names[id_] = f"{stem}#{sum(name.startswith(stem) for name in names)}" if stem else id_

        def value(name: str, held: Any) -> str:
            return str(max(held - world.now, -1) if name == "due" else names[held] if name == "kid" else held)

        orders = {names[id_]: order for id_, order in world.orders.items()}
        return (world.capacity_of("stock", "mug"), frozenset(
            (name, order.state, order.deadline - world.now if order.deadline else None,
             frozenset((place, max(*times, world.now) - world.now) for place, times in order.pending.items()),
             frozenset((attribute, value(attribute, held)) for attribute, held in order.attributes.items()
                       if attribute in self.counted[order.machine.name]))
            for name, order in orders.items())), orders

    def arrive(self, before: Optional[Situation]) -> None:
        key, orders = self.key()
        depth = 0 if before is None else before.depth + 1
        if key not in self.numbers:
            if len(self.situations) == SITUATIONS_MAX:
                raise Unsuitable
            self.numbers[key] = len(self.situations)
            self.situations.append(Situation(self.world.saved(), self.world.now, orders, depth))
            self.passed.append((depth, orders))
        if before is not None:
            before.after.add(self.numbers[key])

    def values(self, situation: Situation, now: int, order: Order, name: str) -> list[object]:
        attribute = order.machine.attributes[name]
        found: list[Any] = [*SAMPLES.get(name, []), *attribute.values]
        found += {"boolean": [False, True], "integer": [-1, 0, 1],
                  "timestamp": [now + 4 * SECOND, now - SECOND]}.get(attribute.type, [])
        near: list[Any] = [attribute.min, attribute.max]
        near += [GOAL] if name == "m" and "twin" in order.machine.attributes else []
        for node in conditions(order.machine):
            if name in named(node) and attribute.type == "integer":
                near += [*constants(node), *(order.attributes.get(other) for other in named(node) - {name})]
        found += [number + step for number in near if number is not None for step in (-1, 0, 1)]
        if attribute.unique:
            used = {other.attributes.get(name) for other in situation.orders.values()}
            found.append(next(f"{name}-{n}" for n in itertools.count(1) if f"{name}-{n}" not in used))
        return list(dict.fromkeys(found))

    def send_events(self, situation: Situation, now: int) -> None:
        for order in situation.orders.values():
            for event, starts in order.machine.events.items():
                if self.trees[order.machine.name]["events"][event].get("roles") == []:
                    continue
                for entry in starts.get(order.state, []):
                    choices: list[Words] = [{}] if not entry.requires else []
                    for name in [*entry.requires, *(entry.accepts or ())]:  # There is at most one.
                        choices += [{name: value}
                                    for value in [*self.values(situation, now, order, name), None]]
                    for attributes, actor in itertools.product(choices, [None, "eva"]):
                        self.load(situation)
                        self.world.now = now
                        try:
                            self.world.group([Operation(order.id, event=event, attributes=attributes,
                                                        actor=actor)])
                        except Refused:
                            continue
                        self.arrive(situation)

    def wait(self, situation: Situation) -> None:
        time = min((order.deadline for order in situation.orders.values() if order.deadline), default=None)
        due = [order.id for order in situation.orders.values() if order.deadline == time]
        self.has_ties = self.has_ties or len(due) > 1
        results = set()
        for ids in itertools.permutations(due) if time is not None else ():
            self.load(situation)
            self.world.now, self.world.refusals = time, []
            for id_ in ids:
                if self.world.orders[id_].deadline == time:
                    self.world.expire(self.world.orders[id_])
                    self.passed.append((situation.depth + 1, self.key()[1]))
            results.add("refused" if self.world.refusals else self.key()[0])
        if len(results) > 1:
            raise Unsuitable
        if "refused" in results:
            self.refusal = min(self.refusal or situation.depth + 1, situation.depth + 1)
        elif results:
            self.arrive(situation)

    def trap(self) -> Optional[int]:
        """Returns the least number of steps after which an order can no longer end."""
        depths = []
        for name in {name for situation in self.situations for name in situation.orders}:
            having = {number: situation for number, situation in enumerate(self.situations)
                      if name in situation.orders}
            ends = {number for number, situation in having.items() if situation.orders[name].place.final}
            while more := {number for number in having.keys() - ends if having[number].after & ends}:
                ends |= more
            depths += [having[number].depth for number in having.keys() - ends]
        return min(depths, default=None)

    def first(self, holds: Callable[[dict[str, Order]], bool]) -> Optional[int]:
        return min((depth for depth, orders in self.passed if holds(orders)), default=None)


# -- Comparing ---------------------------------------------------------------------------------------

def random_rule(random: Random, search: Search) -> tuple[str, Optional[int]]:
    """Returns a `never` line, and the least number of steps that breaks it."""
    state, other = (random.choice(list(search.trees["host"]["states"])) for _ in range(2))
    if "n" in search.counted["host"] and random.random() < 0.5:
        n = random.choice([1, 2, 3])
        return f"never a = {state} and a where n = {n}", search.first(
            lambda orders: orders["a"].state == state and orders["a"].attributes.get("n") == n)
    if search.has_ties:
        return f"never b = {state}", search.first(lambda orders: orders["b"].state == state)
    return f"never a = {state} and b = {other}", search.first(
        lambda orders: (orders["a"].state, orders["b"].state) == (state, other))


def play(ctl: str, folder: pathlib.Path, trees: list[Words], flows: list[list[str]]) -> Optional[Words]:
    """Returns the result for the first file, which has the flows, or None if a definition is invalid."""
    paths = [folder / f"{tree['machine']}.yaml" for tree in trees]
    head = "#\n".join("".join(f"#> {line}\n" for line in flow) for flow in flows)
    for path, tree in zip(paths, trees):
        path.write_text((head if path == paths[0] else "") + write(tree))
    done = subprocess.run([ctl, "machine", "test", "-o", "json", *paths], capture_output=True, text=True,
                          check=False)
    assert done.returncode in (0, 1, INVALID), done.stderr
    return None if done.returncode == INVALID else json.loads(done.stdout)[0]


def step_counts(found: Words) -> range:
    """Returns the numbers of steps that a printed flow may have. A slow client's step is two lines."""
    kinds = "".join("w" if line.startswith("#> wait") else "e" for line in found["flow"][len(START):])
    return range(len(kinds) - kinds.count("we"), len(kinds) + 1)


def compare(found: Words, search: Search, expected: dict[str, Optional[int]]) -> str:
    """Checks one exploration. `expected` has the steps to each kind of failure, by a word of its reason."""
    failures = {word: steps for word, steps in expected.items() if steps is not None}
    if not failures:
        assert (found.get("reason"), found["complete"], found["situations"]) == \
            (None, True, len(search.situations)), (found, len(search.situations))
        return "passed"
    steps = min(failures.values())
    words = [word for word in failures if failures[word] == steps and word in found.get("reason", "")]
    assert words and steps in step_counts(found), (found, failures)
    return words[0]


def check_traced(ctl: str, folder: pathlib.Path, trees: list[Words]) -> list[str]:
    """Makes an entry require `m`, and copy it to an attribute that only rules read. Returns the verdicts."""
    trees = copy.deepcopy(trees)
    entries = [entry for entry in trees[0]["events"].values()
               if not {"requires", "accepts", "roles"} & entry.keys()]
    if not entries:
        return []
    trees[0]["attributes"] |= {"m": SENT["m"], "twin": SENT["m"]}
    entries[0] |= {"requires": ["m"], "set": entries[0].get("set", {}) | {"twin": "m"}}
    try:
        search = Search(trees)
    except Unsuitable:
        return []
    rules = {f"twin > {GOAL} and twin < {GOAL}": None,
             f"twin = {GOAL}": search.first(lambda orders: orders["a"].attributes.get("twin") == GOAL)}
    row = play(ctl, folder, trees, [[SAMPLES_LINE], *(
        [*START, f"never a where {rule}", "explore allow-traps"] for rule in rules)])
    assert row is not None and len(row["explorations"]) == len(rules), row
    return ["traced " + compare(found, search, {"refused": search.refusal, "broken": steps})
            for found, steps in zip(row["explorations"], rules.values())]


def check_scene(ctl: str, folder: pathlib.Path, seed: int) -> list[str]:
    """Returns the verdicts of the scene's explorations."""
    random = Random(seed)
    trees = [host(random), part(random), LEAF]
    try:
        search = Search(trees)
    except Unsuitable:
        return []
    rule, broken = random_rule(random, search)
    ends = [["explore allow-traps"], ["explore"], [rule, "explore allow-traps"], ["explore 10"]]
    row = play(ctl, folder, trees, [[SAMPLES_LINE], *(START + end for end in ends)])
    if row is None:
        return []
    refused = {"refused": search.refusal}
    expected = [refused, refused if search.refusal else {"trapped": search.trap()},
                refused | {"broken": broken}]
    assert len(row.get("explorations", [])) == len(ends), row
    bounded = row["explorations"][-1]
    if "trapped" in bounded.get("reason", "") and not search.refusal:
        assert search.trap() in range(step_counts(bounded).stop), bounded
    verdicts = [compare(found, search, one) for found, one in zip(row["explorations"], expected)]
    flows = {tuple(line[3:] for line in found["flow"]) for found in row["explorations"] if "flow" in found}
    if flows:
        pasted = play(ctl, folder, trees, list(map(list, flows)))
        assert pasted is not None and pasted["passed"] == len(flows), pasted
    return verdicts + (check_traced(ctl, folder, trees) if len(search.situations) <= SMALL else [])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--ctl", default="build/dev/tools/ctl/quorderctl")
    parser.add_argument("--scenes", type=int, default=20)
    parser.add_argument("--seed", type=int, default=Random().randrange(10**9))
    options = parser.parse_args()
    verdicts: Counter[str] = Counter()
    with tempfile.TemporaryDirectory() as name:
        for seed in range(options.seed, options.seed + options.scenes):
            try:
                verdicts.update(check_scene(options.ctl, pathlib.Path(name), seed))
            except AssertionError as error:
                print(*(path.read_text() for path in sorted(pathlib.Path(name).iterdir())), sep="---\n")
                sys.exit(f"{error}\nRepeat with --seed {seed} --scenes 1")
    print(dict(verdicts))
    if options.scenes >= 20 and not {"passed", "refused", "trapped", "broken"} <= verdicts.keys():
        sys.exit("the scenes do not have every verdict")


if __name__ == "__main__":
    main()
