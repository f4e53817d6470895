"""
Goal: the flows in cluster/definitions have the same results in a real cluster as in `machine test`.
A flow is a list of steps with expected results, in the comments of a definition.
Method: run each flow on three new nodes with simulated wall clocks (tests/support/simulated_clock.c).
The clocks advance only when the flow waits, from one timeout to the next. QO_MACHINES=DIRECTORY
selects other definitions.
"""

import json
import os
import pathlib
import re
import subprocess

import pytest
import yaml

import harness
from harness import BUILD, ROOT, Refused
from harness.simulated_clock import Clock

FLOW_STEPS = BUILD / "tests/support/flow_steps"
MACHINES = pathlib.Path(os.environ.get("QO_MACHINES", ROOT / "cluster/definitions"))
BEGIN_US = 1767225600_000000  # 2026-01-01, as in `machine test`.
UNITS_US = {"ms": 10**3, "s": 10**6, "m": 60 * 10**6, "h": 3600 * 10**6, "d": 86400 * 10**6}


@pytest.mark.long
class Played(harness.Test):
    """Runs one flow. flows() creates a subclass for each flow."""
    steps = ()

    @classmethod
    def setUpClass(cls):
        cls.clock = Clock(BEGIN_US)
        cls.addClassCleanup(cls.clock.path.unlink)
        cls.environment = cls.clock.environment
        super().setUpClass()
        cls.definitions = {}
        for source in cls.machines:
            definition = yaml.safe_load(source)
            cls.definitions[definition["machine"], definition["version"]] = definition
            cls.definitions[definition["machine"], None] = definition  # The latest version.

    def flow(self):
        self.client = self.cluster.client(self.rng)
        self.addCleanup(self.client.close)
        self.move(self.log_time() + UNITS_US["s"])
        self.late = 0
        for step in self.steps:
            # If the test fails, the last printed number is the line of the failed step.
            print(f"line {step['line']}", flush=True)
            getattr(self, step["kind"])(step)
        self.cluster.digests()

    # -- Steps -------------------------------------------------------------------------------------

    def event(self, step):
        params = dict(step["params"])
        machine = (params["machine"], None) if "machine" in params else self.machine_of(params["id"])
        if "attributes" in params:
            params["attributes"] = self.fitted(machine, params["attributes"])
        try:
            self.client.call(step["method"], **params)
        except Refused as refused:
            self.assertEqual(("!!", refused.code), ("!!" if step["refused"] else "->", step["word"]),
                             refused)
            self.compare(step["map"], refused.details)
            return
        self.assertFalse(step["refused"], "the event was accepted")
        self.order(step)

    def put(self, step):
        self.client.call("resource.put", **step["params"])

    def order(self, step):
        order = self.get(step["params"]["id"])
        self.assertEqual(order and order["state"], step["word"])
        if order is not None:
            machine = order["machine"], order["machine_version"]
            self.compare(self.fitted(machine, step["map"]), order["attributes"])

    def resource(self, step):
        kind, name = step["params"]["kind"], step["params"]["name"]
        found = self.client.call("resource.get", kind=kind, names=[name])["resources"]
        self.assertEqual(found[0]["available"], step["number"])

    def wait(self, step):
        """Advances the clock from one timeout to the next, including those that start meanwhile."""
        until = self.clock.now + step["number"]
        self.late += self.ahead()
        while (due := self.next_deadline()) <= until + self.late:
            self.clock.move(max(due, self.clock.now))
            harness.eventually(lambda due=due: self.next_deadline() != due, what="a timeout")
            self.late += self.ahead()
        self.move(until)

    # -- Time --------------------------------------------------------------------------------------

    def move(self, now):
        """Sets the clocks, and waits until new log entries have this time. This takes a moment, because
        the leader must first learn the new time of the other members' clocks."""
        self.clock.move(now)
        harness.eventually(lambda: self.log_time() >= now, what="the log's time")

    def ahead(self):
        """Returns by how much the log's time is ahead of the clocks. The log's time is the time that
        the leader puts into entries. It advances slowly even while all clocks stand still. So deadlines can
        be later than in the flow. wait() adds up the results of this function in `self.late`, which is the
        upper limit of that delay."""
        return max(0, self.log_time() - self.clock.now)

    def log_time(self):
        """Returns the time of a new log entry."""
        self.refused(200, self.client.call, "order.transition", id="absent", event="none")
        return max(self.cluster.call(n, "ping")["at"] for n in self.cluster.all())

    # -- Orders and definitions --------------------------------------------------------------------

    def get(self, order):
        return self.client.call("order.get_many", ids=[order])["orders"][0]

    def machine_of(self, order):
        found = self.get(order)
        return found and (found["machine"], found["machine_version"])

    def next_deadline(self):
        orders = [order for name in {name for name, _ in self.definitions}
                  for order in self.client.call("order.list", machine=name, limit=1000)["orders"]]
        return min((order["deadline"]["at"] for order in orders if order["deadline"]),
                   default=float("inf"))

    def fitted(self, machine, values):
        """Converts `now` and `in 30m` to times if the attribute is a timestamp."""
        declared = self.definitions[machine].get("attributes", {}) if machine else {}
        times = {name for name, body in declared.items() if body["type"] == "timestamp"}
        return {name: self.time_of(value) if name in times else value
                for name, value in values.items()}

    def time_of(self, value):
        span = re.fullmatch(r"now|in (\d+)([a-z]+)", str(value))
        if span is None:
            return value
        return self.clock.now + (int(span[1]) * UNITS_US[span[2]] if span[1] else 0)

    def compare(self, expected, got):
        self.assertEqual(expected, {name: got.get(name) for name in expected})


def only_prepares(steps):
    """Such a flow sets the scene for `explore`, and shows nothing that the other flows do not."""
    return all(step["kind"] == "put" or (step["method"] == "order.create" and not step["refused"])
               for step in steps)


def flows():
    """Yields a test class for each flow of each file."""
    files = sorted(MACHINES.glob("*.yaml"),
                   key=lambda path: (yaml.safe_load(path.read_text())["version"], path))
    sources = [path.read_text() for path in files]
    for path in files:
        output = harness.run([FLOW_STEPS, path],
                             stdout=subprocess.PIPE, check=True).stdout
        steps = [json.loads(line) for line in output.splitlines()]
        for flow in sorted({step["flow"] for step in steps}):
            name = re.sub(r"\W", "_", f"{path.stem}_{flow}")
            own = [step for step in steps if step["flow"] == flow]
            if harness.SCALE != "full" and only_prepares(own):
                continue
            yield name, type(name, (Played,), {"machines": sources, "steps": own, "test": Played.flow})


if FLOW_STEPS.exists():
    globals().update(flows())
else:
    def test_flows():
        pytest.fail(f"{FLOW_STEPS} is not built")
