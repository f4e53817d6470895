#!/usr/bin/env -S sh -c 'exec "${0%/*}/../support/python" "$0" "$@"'
"""Compares Quorder with a plain model of the rules, using random definitions and commands.

    rules_test.py [--stage PROGRAM] [--commands N | --full] [--seed N [--scenes N]] [--shrink]

Goal: every command, timeout and effect has the documented result: answers, refusals with their
details, events, states, attributes, deadlines, resources. README.md describes the method.
"""

import argparse
import json
import sys
import time
from collections import Counter
from random import Random

from commands import Sender
from definitions import Maker
from model import Refused, Restless, World
from play import Difference, Scene, difference, perform, world_of
from shrink import shrink
from stage import Line, Stage

SCENE_COMMANDS = 150
# Random orders are small. In this scene, reminders take a full order over the limit of its size.
FULL_ORDER = Scene(["""
machine: full
version: 1
initial: A
attributes: {text: {type: string}, at: {type: timestamp}}
states: {A: {timeouts: [{after: 1s, event: remind}]}, B: {final: true}}
events:
  remind: {from: A, set: {at: now}}
  edit:   {from: A, accepts: [text]}
  stop:   {from: A, to: B}
"""], [
    {"do": "group", "operations": [{"id": "o", "machine": "full", "attributes": {"text": "x" * 65526}}]},
    {"do": "group", "operations": [{"id": "o", "event": "remind"}]},
    {"do": "wait", "us": 10**6},
    *({"do": "group", "operations": [{"id": "o", "event": "edit", "attributes": {"text": "y" * size}}]}
      for size in (65526, 65525, 65526)),
    {"do": "group", "operations": [{"id": "o", "event": "stop"}]}])


def large_order(id_: str, names: int, width: int, count: int) -> list[Line]:
    def goods(letter: str, size: int) -> dict[str, int]:
        return {f"{letter}{n:0{width}}": count for n in range(size)}

    events = [("total", {}), ("price", {"prices": dict.fromkeys(goods("a", names), 1)}),
              *(("add", {"more": goods("b", size)}) for size in (names, 1)), ("total", {}), ("stop", {})]
    operations = [{"machine": "large", "attributes": {"goods": goods("a", names)}},
                  *({"event": event, "attributes": attributes} for event, attributes in events)]
    return [{"do": "group", "operations": [{"id": id_, **operation}]} for operation in operations]


# These orders reach the limits of names, of a computed map and of sum().
LARGE_ORDERS = Scene(["""
machine: large
version: 1
initial: A
attributes: {goods: {type: counts}, more: {type: counts}, prices: {type: amounts}, total: {type: integer}}
resources: {stock: goods}
states: {A: {}, HELD: {holds: [stock]}, B: {final: true}}
events:
  add:   {from: [A, HELD], requires: [more], set: {goods: goods + more, more: nil}}
  total: {from: [A, HELD], set: {total: sum(goods)}}
  price: {from: A, to: HELD, requires: [prices], set: {total: sum(goods * prices), prices: nil}}
  stop:  {from: [A, HELD], to: B, spends: [stock]}
"""], [{"do": "put", "kind": "stock", "name": "*", "capacity": 9},
       *(line for place, shape in enumerate([(2048, 7, 2), (2049, 7, 2), (1024, 7, 1), (400, 99, 1),
                                             (1023, 7, 2**53)])
         for line in large_order(f"o-{place}", *shape))])


def almanac(random: Random) -> Scene:
    """Returns a scene with hundreds of local times, because other scenes rarely hit a skipped hour."""
    scene = Scene([Maker(random, 0.0).almanac()], [])
    sender = Sender(random, world_of(scene.sources), hostile=0)
    [machine] = sender.world.machines["almanac"]
    for place in range(SCENE_COMMANDS // 3):
        attributes = {name: sender.value(machine, name) for name in ("seen_at", "count", "mood")
                      if name in machine.attributes}
        scene.lines.append({"do": "group", "operations": [
            {"id": f"o-{place}", "machine": "almanac", "attributes": attributes}]})
    return scene


class Run:
    def __init__(self, stage: Stage) -> None:
        self.stage = stage
        self.counts: Counter[str] = Counter()

    def sources(self, random: Random) -> list[str]:
        """Returns valid definitions of machines that send events to each other."""
        names = [f"m{place}" for place in range(random.choice([1, 1, 2, 3]))]
        while True:
            sources = Maker(random, 0.0).scene(names, random.random() < 0.85)
            if not any(self.stage.first_error(source) for source in sources):
                return sources
            self.counts["definitions rejected"] += 1

    def successor(self, random: Random, world: World) -> str:
        """Returns the next version of one of the machines. Existing orders keep their version."""
        name = random.choice(list(world.machines))
        while True:
            source = Maker(random, 0.0).scene([name], True, len(world.machines[name]) + 1)[0]
            if self.stage.first_error(source) is None:
                return source

    def scene(self, seed: int) -> Scene:
        random = Random(seed)
        if seed % 10 == 0:
            return almanac(random)
        sources = self.sources(random)
        world = world_of(sources)
        sender = Sender(random, world)
        scene = Scene(sources, [])
        try:
            self.fill(scene, world, sender, random)
        # Restless means that timeouts cause each other without end. The scene (the generated test case)
        # then ends before the command that started them.
        except Restless:
            self.counts["scenes with endless timeouts"] += 1
        self.count(world)
        return scene

    def fill(self, scene: Scene, world: World, sender: Sender, random: Random) -> None:
        for _ in range(SCENE_COMMANDS):
            self.add(scene, world, sender.command())
            if random.random() < 0.004:
                self.add(scene, world, {"do": "machine", "source": self.successor(random, world)})
        self.add(scene, world, {**sender.question(), "uniques": []})
        for _ in range(2):  # Some orders can end only after others have ended.
            for line in sender.ending():
                self.add(scene, world, line)
        self.add(scene, world, sender.question())

    def add(self, scene: Scene, world: World, line: Line) -> None:
        result = perform(world, line)
        self.counts[result.code if isinstance(result, Refused) else "done"] += 1
        scene.lines.append(line)
        for event in world.events:
            self.counts["events"] += 1
            self.counts["orders forgotten"] += event["event"] == "@forget"
            self.counts["reminders"] += event["event"] == "remind" and event["actor"] == "timer"
            for what, name in (("cause", "effects"), ("not_done", "effects not done"),
                               ("resources", "resources moved"), ("levels", "levels changed")):
                self.counts[name] += what in event

    def count(self, world: World) -> None:
        self.counts["scenes"] += 1
        if all(order.place.final for order in world.orders.values()):
            self.counts["scenes in which all orders ended"] += 1
        for machines in world.machines.values():
            self.counts["definitions"] += 1
            self.counts["states"] += len(machines[-1].states)

    def commands(self) -> int:
        return sum(count for name, count in self.counts.items()
                   if name == "done" or "_" in name)


def show(seed: int, scene: Scene, found: Difference) -> None:
    print(f"\nseed {seed}: Quorder and the model differ in {found.what}\n")
    print("\n".join(scene.sources))
    for place, line in enumerate(scene.lines[:found.place + 1]):
        print(f"{'->' if place == found.place else '  '} {json.dumps(line)}")
    print(f"\nexpected: {found.expected}\ngot:      {found.got}")


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("--stage", default="build/dev/tests/rules/stage")
    parser.add_argument("--commands", type=int, default=20_000)
    parser.add_argument("--full", action="store_true", help="a million commands")
    parser.add_argument("--seed", type=int, help="the first seed (default: from the clock)")
    parser.add_argument("--scenes", type=int, help="number of scenes, instead of commands")
    parser.add_argument("--shrink", action="store_true", help="shorten a scene with a difference")
    options = parser.parse_args()
    first = options.seed if options.seed is not None else time.time_ns() // 10**6
    commands = 1_000_000 if options.full else options.commands
    run = Run(Stage(options.stage))
    seed = first
    for scene in FULL_ORDER, LARGE_ORDERS:
        if (found := difference(run.stage, scene)) is not None:
            show(seed, scene, found)
            return 1
    while seed - first < options.scenes if options.scenes else run.commands() < commands:
        scene = run.scene(seed)
        found = difference(run.stage, scene)
        if found is not None:
            if options.shrink:
                scene, found = shrink(run.stage, scene, found)
            show(seed, scene, found)
            print(f"\nAgain: {sys.argv[0]} --stage {options.stage} --seed {seed} --scenes 1 --shrink")
            return 1
        seed += 1
    run.stage.close()
    print(f"seeds {first} to {seed - 1}: {run.commands()} commands, no difference")
    print(", ".join(f"{name} {count}" for name, count in run.counts.most_common()))
    return 0


if __name__ == "__main__":
    sys.exit(main())
