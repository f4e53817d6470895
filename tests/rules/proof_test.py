#!/usr/bin/env -S sh -c 'exec "${0%/*}/../support/python" "$0" "$@"'
"""Tests with random definitions that no order gets stuck because its timeout is always refused.

    proof_test.py [--stage PROGRAM] [--definitions N | --full] [--seed N] [--keep-going]

Goal: if the compiler accepts a definition, the event of a timeout is never refused forever.
Method: generate definitions that sometimes break the rules for timeouts. For each accepted definition,
send random commands to orders, including invalid ones. Then let hours pass without a command.
"""

import argparse
import json
import sys
import time
from collections import Counter
from random import Random
from typing import Optional

from commands import Sender
from definitions import Maker
from model import Restless, World
from play import Scene, perform, world_of
from shrink import shortest
from stage import Died, Line, Stage

COMMANDS = 60
HOUR = 3600 * 10**6
# The wait at the end of each scene. A scene is a set of definitions with commands (play.py).
MINUTE = {"do": "wait", "us": HOUR // 60 + 1}


def refused(answer: Line) -> list[str]:
    """Returns orders that changed without an event: their timeout was refused, and will be tried again."""
    events = {event["id"] for event in answer["events"]}
    return [id_ for id_ in answer["orders"] if id_ not in events]


def stuck(stage: Stage, scene: Scene) -> Optional[str]:
    """Returns the machine and state of an order whose timeout is still refused after hours, or None."""
    script = [*scene.script(), MINUTE]
    answers = stage.ask(script)
    if any(answer["result"] for answer in answers[1:len(scene.sources) + 1]):
        return None
    if not any(refused(answer) for line, answer in zip(script, answers) if line["do"] == "wait"):
        return None
    try:
        answers = stage.ask(script + 4 * [{"do": "wait", "us": HOUR + 1}])
    except Died as died:
        if "too many names" in str(died):  # Each timeout creates another order, forever.
            return None
        raise
    for id_ in refused(answers[-1]):
        order = answers[-1]["orders"][id_]
        return f"{order['machine']}, state {order['state']}"
    return None


def why(scene: Scene) -> str:
    """Returns the reason for which the model refuses the timeout."""
    world = world_of(scene.sources)
    try:
        for line in [*scene.lines, {"do": "wait", "us": 4 * HOUR}]:
            perform(world, line)
    except Restless:
        return "other orders never rest"
    if not world.refusals:
        return "the model refuses nothing here"
    refused = world.refusals[-1][2]
    return f"{refused.code} {refused.details}"


def play(random: Random, sources: list[str]) -> tuple[Scene, World]:
    world = world_of(sources)
    sender = Sender(random, world, hostile=0.15, huge=False)
    scene = Scene(sources, [])
    for _ in range(COMMANDS):
        line = sender.command()
        scene.lines.append(line)
        perform(world, line)
    perform(world, MINUTE)
    return scene, world


def main() -> int:
    parser = argparse.ArgumentParser()
    parser.add_argument("--stage", default="build/dev/tests/rules/stage")
    parser.add_argument("--definitions", type=int, default=600)
    parser.add_argument("--full", action="store_true", help="a hundred thousand definitions")
    parser.add_argument("--seed", type=int, help="the first seed (default: from the clock)")
    parser.add_argument("--keep-going", action="store_true", help="continue after a finding")
    options = parser.parse_args()
    first = options.seed if options.seed is not None else time.time_ns() // 10**6
    stage = Stage(options.stage)
    counts: Counter[str] = Counter()
    findings: Counter[str] = Counter()
    for seed in range(first, first + (100_000 if options.full else options.definitions)):
        random = Random(seed)
        names = ["m0", "m1"][:random.choice([1, 1, 2])]
        sources = Maker(random, random.choice([0.1, 0.4, 1.0])).scene(names, True)
        counts["made"] += len(sources)
        sources = [source for source in sources if stage.first_error(source) is None]
        if not sources:
            continue
        try:
            scene, world = play(random, sources)
        except Restless:
            counts["without rest"] += len(sources)
            continue
        counts["taken"] += len(sources)
        counts["states"] += sum(len(machines[-1].states) for machines in world.machines.values())
        counts["timeouts refused once"] += len(world.refusals)
        if stuck(stage, scene) is None:
            continue
        reason = why(scene).split(" 'order'")[0]
        findings[reason[:60]] += 1
        if findings[reason[:60]] == 1:
            scene = shortest(scene, lambda smaller: stuck(stage, smaller) is not None)
            print(f"\nseed {seed}: an order is stuck in {stuck(stage, scene)}: {why(scene)}\n")
            print("\n".join(scene.sources) + "\n".join(json.dumps(line) for line in scene.lines), flush=True)
        if not options.keep_going:
            break
    stage.close()
    print(f"seeds from {first}: " + ", ".join(f"{name} {count}" for name, count in counts.items()))
    for reason, count in findings.most_common():
        print(f"{count} times stuck: {reason}")
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
