#!/usr/bin/env -S sh -c 'exec "${0%/*}/../support/python" "$0" "$@"'
"""Measures how many small mistakes in the shipped definitions `explore` finds.

    mistakes_test.py [--ctl PROGRAM] [--mistakes N] [--seed N]

Goal: of the mistakes that a random walk exposes, `explore` finds at least 95 %.
Method: take a shipped flow with `explore`, or that of the README, and change one word of a definition that
it uses. If the flow still gets to its search, let random walks judge the change (walks.py). The shipped rules
notice few mistakes. So if the walks meet a situation that the original does not reach, add a rule against it.
To save time, every search gets a tenth of the default bound. Only a miss is searched again with the default.
"""

import argparse
import copy
import json
import pathlib
import re
import subprocess
import sys
import tempfile
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from random import Random
from typing import Any, Optional

import yaml  # type: ignore[import]

from definitions import write
from machines import listed
from walks import Walker, Words

ROOT = pathlib.Path(__file__).resolve().parents[2]
SHARE_MIN = 0.95
BOUND, DEFAULT_BOUND = 10000, 100000
WALKS, ORIGINAL_WALKS, RECHECK_WALKS = 40, 100, 1000
INVALID = 4  # The exit status for a definition that does not compile.
OPTIONAL_WORDS = {"min", "max", "immutable", "when", "roles", "optional", "timeout", "has", "requires",
                  "then", "restart", "spends", "holds"}
OPERATORS = [["<", "<=", ">", ">=", "=", "!="], ["+", "-"], ["and", "or"]]


@dataclass
class Scene:
    trees: list[Words]
    flow: list[str]
    examples: list[str]  # The other lines of the file, from which the search takes values.
    facts: set[str] = field(default_factory=set)  # Of the walks without a mistake; filled on demand.


def scenes_of(sources: list[str]) -> Iterator[Scene]:
    versions = sorted(((yaml.safe_load(source), source) for source in sources), key=lambda v: v[0]["version"])
    latest = {tree["machine"]: (tree, source) for tree, source in versions}
    for _, source in latest.values():
        flows = [re.findall("#> (.*)", text) for text in re.findall(r"(?:#> .*\n)+", source)]
        examples = [line for flow in flows for line in flow if not line.startswith(("never", "explore"))]
        for flow in (flow for flow in flows if flow[-1].startswith("explore")):
            names = re.findall(r" create (\S+)", " ".join(flow)) + re.findall(r"create: ([\w-]+)", source)
            yield Scene([latest[name][0] for name in dict.fromkeys(names)], flow, examples)


def shipped_scenes() -> list[Scene]:
    paths = sorted((ROOT / "cluster" / "definitions").rglob("*.yaml"))
    readme = re.findall(r"```yaml\n(.*?)```", (ROOT / "README.md").read_text(), re.DOTALL)
    return list(scenes_of([path.read_text() for path in paths] + readme[:1]))


def misspell(random: Random, tree: Words, text: str) -> str:
    """Replaces one word or operator by another of its kind."""
    attributes = tree.get("attributes", {})
    token = random.choice(list(re.finditer(r"\w+|[<>!=]+|[+-]", text)))
    if number := re.fullmatch(r"(\d+)([a-z]*)", token[0]):
        others = [f"{n}{number[2]}" for n in (int(number[1]) - 1, int(number[1]) + 1, int(number[1]) * 10)]
    elif token[0] in attributes:
        others = [name for name in attributes if attributes[name]["type"] == attributes[token[0]]["type"]]
    else:
        kinds = [*OPERATORS, list(tree["states"]), list(tree["events"]),
                 *(words.get("values", []) for words in attributes.values())]
        others = next((kind for kind in kinds if token[0] in kind), [token[0]])
    return text[:token.start()] + random.choice(others) + text[token.end():]


def places(parent: Any, path: str) -> Iterator[tuple[Any, Any, str]]:
    for key, value in parent.items() if isinstance(parent, dict) else enumerate(parent):
        yield parent, key, f"{path}.{key}"
        if isinstance(value, (dict, list)):
            yield from places(value, f"{path}.{key}")


def make_mistake(random: Random, tree: Words) -> str:
    """Omits, adds or replaces one word, and returns a description."""
    while True:
        parent, key, path = random.choice([place for part in ("attributes", "states", "events")
                                           for place in places(tree.get(part, {}), tree["machine"])])
        old = parent[key]
        if (key in OPTIONAL_WORDS or isinstance(key, int) or ".set." in path) and random.random() < 0.4:
            del parent[key]
            return f"{path}: omitted"
        if key == "from" and random.random() < 0.5:
            parent[key] = [*listed(old), random.choice(list(tree["states"]))]
        elif type(old) in (str, int):
            parent[key] = type(old)(misspell(random, tree, str(old)))
        if parent[key] != old:
            return f"{path}: {old} -> {parent[key]}"


def explore(ctl: str, scene: Scene) -> Optional[Words]:
    """Returns None if the compiler or an earlier line of the flow finds a mistake."""
    head = "#\n".join("".join(f"#> {line}\n" for line in flow) for flow in (scene.flow, scene.examples))
    with tempfile.TemporaryDirectory() as folder:
        paths = [pathlib.Path(folder) / f"{tree['machine']}.yaml" for tree in scene.trees]
        for path, tree in zip(paths, scene.trees):
            path.write_text((head if path == paths[0] else "") + write(tree))
        done = subprocess.run([ctl, "machine", "test", "-o", "json", *paths], capture_output=True, text=True,
                              check=False)
    assert done.returncode in (0, 1, INVALID), done.stderr
    return None if done.returncode == INVALID else json.loads(done.stdout)[0].get("explorations", [None])[0]


def finds(ctl: str, scene: Scene, rules: list[str], bound: int = BOUND) -> bool:
    last = re.sub(r"explore( \d+)?", f"explore {bound}", scene.flow[-1])
    search = explore(ctl, replace(scene, flow=[*scene.flow[:-1], *rules, last]))
    assert search is not None, rules
    return "flow" in search


def walk_original(original: Scene, seed: int, walks: int) -> set[str]:
    walker = Walker(original.trees, original.flow, seed)
    exposed = walker.judge(walks)
    assert exposed is None, f"a walk exposes a {exposed} without a mistake: {original.flow}"
    return walker.facts


def new_facts(original: Scene, facts: set[str], seed: int) -> list[str]:
    """Returns the facts that neither the same walks nor many others meet in the original."""
    original.facts = original.facts or walk_original(original, -1, ORIGINAL_WALKS)
    facts = facts - original.facts
    return sorted(facts and facts - walk_original(original, seed, WALKS))


def judge(ctl: str, scenes: list[Scene], seed: int) -> str:
    random = Random(seed)
    original = random.choice(scenes)
    scene = replace(original, trees=copy.deepcopy(original.trees))
    mistake = make_mistake(random, random.choice(scene.trees))
    if explore(ctl, replace(scene, flow=[*scene.flow[:-1], "explore 1"], examples=[])) is None:
        return "invalid"
    walker = Walker(scene.trees, scene.flow, seed)
    exposed, rules = walker.judge(WALKS), []
    if not exposed:
        facts = new_facts(original, walker.facts, seed)
        rules = [f"never {random.choice(facts)}"] if facts else []
        if not rules or finds(ctl, original, rules):
            return "not exposed"
    if finds(ctl, scene, rules):
        return "found"
    if rules and rules[0].removeprefix("never ") in walk_original(original, seed, RECHECK_WALKS):
        return "not exposed"  # The situation is rare, but the original reaches it too.
    if finds(ctl, scene, rules, DEFAULT_BOUND):
        return "not exposed" if rules and finds(ctl, original, rules, DEFAULT_BOUND) else "found late"
    print(f"seed {seed}: {mistake}: the search misses: {exposed or rules[0]}", flush=True)
    return "missed"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--ctl", default="build/dev/tools/ctl/quorderctl")
    parser.add_argument("--mistakes", type=int, default=100)
    parser.add_argument("--seed", type=int, default=Random().randrange(10**9))
    options = parser.parse_args()
    scenes = shipped_scenes()
    verdicts = Counter(judge(options.ctl, scenes, options.seed + n) for n in range(options.mistakes))
    print(dict(verdicts))
    found = verdicts["found"] + verdicts["found late"]
    if found < SHARE_MIN * max(found + verdicts["missed"], 1):
        sys.exit(f"the search finds too few mistakes; repeat with --seed {options.seed}")


if __name__ == "__main__":
    main()
