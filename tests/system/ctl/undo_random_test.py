"""Goal: `order undo` restores a step completely, or skips it without a change, as its dry run predicts.

Method: sends the random definitions and commands of tests/rules to a node, undoes random selections, and
replays the feed with a stack of earlier states for each order.
"""
import json
import sys
from collections import Counter, defaultdict
from contextlib import suppress
from random import Random

import harness

sys.path.append(str(harness.ROOT / "tests" / "rules"))
from commands import Sender  # noqa: E402
from definitions import Maker  # noqa: E402
from model import Restless  # noqa: E402
from play import perform, world_of  # noqa: E402

COMMANDS = 40


class Replay:
    """Checks all undos of a feed."""

    def __init__(self, events, ends):
        self.stacks = defaultdict(list)  # For each order: (seq, state, attributes) of the events in force.
        self.steps = defaultdict(list)   # The events of each step, by its first seq.
        self.undone = set()
        self.ends = ends
        self.refusals = []               # (seq, receiver) of the refused effects whose cause is in force.
        firsts = {}
        for event in events:
            key = event["cause"]["seq"] if "cause" in event else event["request_id"] or event["seq"]
            firsts[event["seq"]] = firsts.setdefault(key, event["seq"])
            self.steps[firsts[key]].append(event)
        for step in self.steps.values():
            if "undoes" in step[0]:
                self.check_undo(step)
            else:
                for event in step:
                    self.stacks[event["id"]].append(self.after(event))
                    self.refusals += [(event["seq"], one["order"]) for one in event.get("not_done", ())]

    def after(self, event):
        stack = self.stacks[event["id"]]
        merged = {**(stack[-1][2] if stack else {}), **event["attributes"]}
        return event["seq"], event["to"], {name: value for name, value in merged.items() if value is not None}

    def check_undo(self, amendments):
        first = min(event["undoes"] for event in amendments)
        step = self.steps[first]
        assert sorted(event["id"] for event in amendments) == sorted({event["id"] for event in step})
        assert not self.has_moved_on(first)
        self.refusals = [one for one in self.refusals if not first <= one[0] <= step[-1]["seq"]]
        results = [self.after(event) for event in amendments]
        for event in reversed(step):
            assert self.stacks[event["id"]].pop()[0] == event["seq"], "a later event is still in force"
        for event, result in zip(amendments, results):
            stack = self.stacks[event["id"]]
            if not stack:
                assert event["to"] == self.ends[event["machine"]]
                stack.append(result)
            assert result[1:] == stack[-1][1:]
        balance = Counter()
        for event in step + amendments:
            for kind, names in event.get("resources", {}).items():
                balance.update({(kind, name): units for name, units in names.items()})
            assert not any(level["capacity_change"] for names in event.get("levels", {}).values()
                           for level in names.values())
        assert not any(balance.values())
        self.undone.add(first)

    def has_moved_on(self, first):
        step = self.steps[first]
        ids, last = {event["id"] for event in step}, step[-1]["seq"]
        return (any(self.stacks[name][-1][0] > last for name in ids)
                or any(seq > last and name in ids for seq, name in self.refusals))


class Scene:
    def __init__(self, node, random):
        self.node, self.random = node, random
        self.world = world_of(self.store_definitions())
        machines = [versions[-1] for versions in self.world.machines.values()]
        self.ends = {machine.name: name for machine in machines
                     for name, state in machine.states.items() if state.final}
        self.options = [*(f"--end={name}={state}" for name, state in self.ends.items()),
                        *(f"--restart={state}" for machine in machines for state in machine.states)]

    def store_definitions(self):
        names = [f"m{place}" for place in range(self.random.randint(1, 3))]
        paths = [self.node.directory / f"{name}.yaml" for name in names]
        while True:
            sources = Maker(self.random, 0.0).scene(names, True)
            for path, source in zip(paths, sources):
                path.write_text(source)
            if self.node.ctl("machine", "check", *paths, status=None).returncode == 0:
                for source in sources:
                    self.node.call(1, "machine.put", source=source, accept=["minutes", "retention", "owners"])
                return sources

    def play(self):
        sender = Sender(self.random, self.world)
        with self.node.connect(1) as connection, suppress(Restless):
            for number in range(COMMANDS):
                line = sender.command()
                perform(self.world, line)
                with suppress(harness.Refused):
                    self.send(connection, line, f"c-{number}")

    @staticmethod
    def send(connection, line, request_id):
        if line["do"] == "wait":
            connection.call("clock.advance", by_ms=min(line["us"] // 1000, 20_000))
        elif line["do"] == "put":
            connection.call("resource.put", kind=line["kind"], name=line["name"], capacity=line["capacity"])
        else:
            connection.call("order.batch", atomic=True, request_id=request_id, operations=[
                {"op": "create" if "machine" in one else "transition", **one} for one in line["operations"]])

    def undo(self, *words, options=None):
        options = self.options if options is None else options
        path = self.node.directory / "skipped"
        done = self.node.ctl("order", "undo", "--since=2020-01-01", "--reason=test", "-o", "json",
                             "--refused", path, *options, *words, status=None)
        sums = json.loads(done.stdout)
        del sums["dry_run"]
        assert done.returncode == (sums["skipped"] > 0 or "cannot determine" in done.stderr), done.stderr
        return sums, {row["seq"]: row for row in map(json.loads, path.read_text().splitlines())}

    def check_missing_options(self, words):
        """After adding the options that one dry run names, no further option is missing."""
        options = []
        for row in self.undo(*words, "--dry-run", options=[])[0]["missing_options"]:
            machine = row["value"].partition("=")[0]
            if row["option"] == "--end" and machine not in self.ends:
                return
            value = f"{machine}={self.ends[machine]}" if row["option"] == "--end" else row["value"]
            options += [row["option"], value]
        assert self.undo(*words, "--dry-run", options=options)[0]["missing_options"] == []

    def check_selection(self, share):
        """Undoes this share of the event names or of the orders. Returns the numbers of steps by outcome."""
        feed = self.node.feed(1)
        before = Replay(feed, self.ends)
        key = self.random.choice(["event", "id"])
        names = [name for name in sorted({event[key] for event in feed}) if self.random.random() < share]
        words = [f"--{key}={name}" for name in names or ["nothing"]]
        self.check_missing_options(words)
        predicted = self.undo(*words, "--dry-run")
        assert self.node.feed(1) == feed
        sums, skipped = self.undo(*words)
        assert predicted == (sums, skipped)
        path = self.node.directory / "restored"
        assert self.undo(*words, "--restored", path)[0]["undone"] == 0

        after = Replay(self.node.feed(1), self.ends)
        selected = {first for first, step in before.steps.items()
                    if any(event[key] in names and not {"cause", "undoes"} & event.keys() for event in step)}
        assert after.undone - before.undone == selected - before.undone - skipped.keys()
        assert (sums["selected"], sums["undone"]) == (len(selected), len(after.undone - before.undone))
        assert all(after.has_moved_on(seq) for seq, row in skipped.items() if row["code"] == "moved_on")
        oldest = {event["id"]: event["from"] for first in sorted(selected - skipped.keys(), reverse=True)
                  for event in reversed(before.steps[first])}
        listed = [(row["id"], row["state"]) for row in map(json.loads, path.read_text().splitlines())]
        assert sorted(listed) == sorted(item for item in oldest.items() if item[1])
        for name, stack in after.stacks.items():
            order = self.node.call(1, "order.get", id=name)
            assert (order["state"], order["attributes"]) == stack[-1][1:]
        return Counter(sums["reasons"], undone=sums["undone"])


def test_each_step_is_restored_or_unchanged():
    seeds, outcomes = harness.seed(), Counter()
    for _ in range(harness.scale(5, 40, 300)):
        node = harness.TemporaryNode("undo")
        try:
            scene = Scene(node, Random(seeds.random()))
            scene.play()
            node.advance(0)
            node.call(1, "timeouts.pause")
            for share in 0.5, 1:
                outcomes += scene.check_selection(share)
        finally:
            node.end()
    print(outcomes)
    assert outcomes["undone"] > 0
