"""
Goal: all clients behave as src/client/scenarios.yaml describes while leaders are killed, paused and
disconnected.
Method: see src/client/scenarios.md. A player is a small program that makes calls with one of the clients.
The test sends it questions, each of which describes one call. The player is connected to a real cluster
through a network that can delay messages.
"""

import json
import os
import queue
import re
import shlex
import subprocess
import threading
from unittest import mock

import pytest
import yaml

import harness
from harness import BUILD, ROOT, needs
from system.clients import players
from system.clients.network import OTHER, Network

FILE = ROOT / "src" / "client" / "scenarios.yaml"
SCENARIOS = yaml.safe_load(FILE.read_text())["scenarios"]
ORDERS = 20  # The number of orders that the class Load sends events to.
STEPS = 100  # The number of commands that Load sends before, and again after, a change of the leader.
FEED_PIECE = 100  # Number of events that one question asks for.
SLACK_S = 60.0  # Added to the time limit of a call, because the host may be busy.
METHODS = {"create": "order.create", "send": "order.transition", "get": "order.get"}


class Player:
    """Runs a player, sends it questions and receives the answers."""

    def __init__(self, line, endpoints, copy_ms, call_ms, **options):
        self.call_ms = call_ms
        self.process = harness.Process(
            [*line, ",".join(endpoints), str(copy_ms), str(call_ms)],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1, **options)
        self.asked = 0
        self.waiting = {}  # The queue for the answer to each question.
        self.lock = threading.Lock()
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()

    def read(self):
        for line in self.process.stdout:
            answer = json.loads(line)
            with self.lock:
                into = self.waiting.pop(answer["n"])
            into.put(answer)

    def start(self, question, into=None):
        """Sends a question. Returns the queue that will receive the answer."""
        into = into or queue.Queue()
        with self.lock:
            self.asked += 1
            self.waiting[self.asked] = into
            number = self.asked
        self.process.stdin.write(json.dumps(dict(question, n=number)) + "\n")
        return into

    def answer(self, into):
        try:
            return into.get(timeout=self.call_ms / 1000 + SLACK_S)
        except queue.Empty:
            raise AssertionError("a call does not end") from None

    def close(self):
        """Ends the player, which must have answered all questions."""
        self.process.stdin.close()
        status = self.process.wait(SLACK_S)
        self.reader.join(SLACK_S)
        assert status == 0, f"the player ended with status {status}"
        assert not self.waiting, f"{len(self.waiting)} questions were never answered"


class Load(threading.Thread):
    """A thread that sends events to orders and follows the feed through the player, until finish() is
    called."""

    def __init__(self, player, name, from_seq):
        super().__init__()
        self.player = player
        self.receipts = {f"{name}-{i}": [] for i in range(ORDERS)}
        self.events = []
        self.from_seq = from_seq
        self.steps = 0
        self.ending = False
        self.fault = None
        self.answers = queue.Queue()  # Answers to commands, and to questions for events of the feed.

    def move(self, order):
        version = len(self.receipts[order])
        if version == 0:
            question = {"do": "create", "machine": "switch"}
        else:
            question = {"do": "send", "event": "go" if version % 2 else "back",
                        "expect_version": version}
        self.player.start(dict(question, id=order), self.answers)

    def request_events(self, count=FEED_PIECE):
        begin = self.from_seq + len(self.events)
        self.player.start({"do": "feed", "from_seq": begin, "count": count}, self.answers)

    def take_events(self, events):
        self.events += events
        seqs = [event["seq"] for event in self.events]
        want = list(range(self.from_seq, self.from_seq + len(seqs)))
        assert seqs == want, "the feed has a gap or a repeat"

    def take_receipt(self, receipt):
        known = self.receipts[receipt["id"]]
        assert receipt["version"] == len(known) + 1, f"after {known[-1:]} came {receipt}"
        known.append(receipt)
        self.steps += 1

    def run(self):
        try:
            self.request_events()
            for order in self.receipts:
                self.move(order)
            reading, moving = True, len(self.receipts)
            while reading or moving:
                answer = self.player.answer(self.answers)
                assert answer["outcome"] == "ok", f"not done: {answer}"
                if "events" in answer:
                    self.take_events(answer["events"])
                    reading = not self.ending
                    if reading:
                        self.request_events()
                    continue
                self.take_receipt(answer)
                # A request for events is still pending, and only a new event ends it. So the load continues.
                if reading:
                    self.move(answer["id"])
                else:
                    moving -= 1
        except BaseException as fault:  # pylint: disable=broad-except
            self.fault = fault

    def wait_for_steps(self):
        want = self.steps + STEPS
        harness.eventually(lambda: self.steps >= want or self.fault, what=f"{STEPS} more steps")
        if self.fault:
            raise self.fault

    def finish(self):
        """Ends the load and returns its events in order."""
        self.ending = True
        self.join(harness.HANG)
        assert not self.is_alive(), "the load does not end"
        if self.fault:
            raise self.fault
        high = max(steps[-1]["seq"] for steps in self.receipts.values())
        left = high + 1 - self.from_seq - len(self.events)
        if left > 0:
            self.request_events(left)
            self.take_events(self.player.answer(self.answers)["events"])
        return self.events


def matches(told, want):
    if isinstance(want, dict) and list(want) == ["contains"]:
        return isinstance(told, str) and all(one in told for one in want["contains"])
    if isinstance(want, dict):
        return isinstance(told, dict) and all(k in told and matches(told[k], want[k]) for k in want)
    if isinstance(want, list):
        return (isinstance(told, list) and len(told) == len(want)
                and all(matches(*pair) for pair in zip(told, want)))
    return told == want and isinstance(told, bool) == isinstance(want, bool)


class Stage:
    """Plays scenarios."""

    flags = harness.CALM  # Only the scenarios change the leader.
    make_player = Player
    runs = 0

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.network = Network(cls.cluster, cls.flags)
        cls.addClassCleanup(cls.network.close)
        cls.other = harness.Client(cls.network.real_addresses(), cls.rng)
        cls.addClassCleanup(cls.other.close)
        for source in yaml.safe_load(FILE.read_text())["machines"]:
            cls.other.call("machine.put", source=source)
        second = harness.TemporaryNode(f"{cls.__name__}-second")
        cls.addClassCleanup(second.end)
        cls.names = {"$own_id": cls.other.call("hello")["cluster_id"],
                     "$second_id": re.search("dev-[0-9a-f]+", second.logs())[0],
                     "$second": cls.network.add_other(second.address(1))}

    def start_player(self, scenario):
        own, second = self.cluster.addresses(), [self.names["$second"]]
        kinds = scenario.get("endpoints", ["own"])
        if "hanging" in kinds:
            self.network.cut_off(OTHER)
        endpoints = [address for kind in kinds for address in (own if kind == "own" else second)]
        with mock.patch.dict(os.environ, QUORDER_CLUSTER=self.filled(scenario.get("cluster", ""))):
            return self.make_player(self.player_line, endpoints, scenario.get("copy_ms", 5000),
                                    scenario.get("call_ms", 30000))

    def play(self, scenario):
        for _ in range(scenario.get("tries", 1) - 1):
            try:
                self.play_once(scenario)
                return
            except AssertionError as fault:
                print(f"trying again after: {fault}", flush=True)
                self.player.close()
        self.play_once(scenario)

    def play_once(self, scenario):
        Stage.runs += 1
        self.last_seq = 0
        self.started = {}
        self.load = None
        self.killed = self.halted = None
        self.player = self.start_player(scenario)
        self.addCleanup(self.player.process.kill)
        self.addCleanup(self.mend)
        for step in scenario["steps"]:
            verb = next(iter(step))
            try:
                getattr(self, f"do_{verb}")(self.filled(step[verb]), self.filled(step))
            except AssertionError as fault:
                raise AssertionError(f"{fault}\nin the step {self.filled(step)}") from fault
        self.network.heal()
        self.player.close()

    def filled(self, value):
        if isinstance(value, dict):
            return {self.filled(key): self.filled(one) for key, one in value.items()}
        if isinstance(value, list):
            return [self.filled(one) for one in value]
        if value == "$seq":
            return self.last_seq
        if value in self.names:
            return self.names[value]
        return value.replace("$", str(self.runs)) if isinstance(value, str) else value

    def check(self, answer, step):
        want = step.get("gives", {"outcome": "ok"})
        self.assertTrue(matches(answer, want), f"{answer}\nwas answered, but expected {want}")
        self.last_seq = answer.get("seq", self.last_seq)

    # -- Steps -------------------------------------------------------------------------------------

    def do_ask(self, question, step):
        self.network.forget_told()
        self.check(self.player.answer(self.player.start(question)), step)

    def do_start(self, question, step):
        self.network.forget_told()
        self.started[step["as"]] = self.player.start(question)

    def do_end(self, name, step):
        self.check(self.player.answer(self.started.pop(name)), step)

    def do_other(self, question, step):
        params = dict(question)
        answer = self.other.call(METHODS[params.pop("do")], **params)
        self.check(dict(answer, outcome="ok"), step)

    def do_network(self, verb, _):
        {"hold": self.network.hold, "lose": self.network.lose, "deliver": self.network.deliver}[verb]()

    def do_held(self, text, _):
        self.network.wait_held(text)

    def do_told(self, text, _):
        self.network.wait_told(text)

    def do_unsent(self, text, _):
        self.assertNotIn(text.encode(), self.network.sent_to(OTHER))

    def do_leader(self, verb, _):
        if verb == "mend":
            self.mend()
            return
        if self.load:
            self.load.wait_for_steps()
        leader = self.cluster.leader()
        if verb == "kill":
            self.killed = leader
            self.cluster.kill(leader)
        elif verb == "halt":
            self.halted = leader
            self.cluster.suspend([leader])
        elif verb == "cut":
            self.network.cut_off(leader)
        elif verb == "part":
            self.network.part(leader)
        else:
            self.fail(f"unknown action on a leader: {verb}")
        self.cluster.leader(self.cluster.others(leader))
        if self.load:
            self.load.wait_for_steps()

    def mend(self):
        self.network.heal()
        if self.halted:
            self.cluster.resume([self.halted])
        if self.killed:
            self.cluster.restart(self.killed)
        self.killed = self.halted = None
        self.cluster.leader()

    def do_load(self, verb, _):
        if verb == "begin":
            high = self.other.call("feed.read", from_seq=1, limit=1)["high_seq"]
            self.load = Load(self.player, f"load-{self.runs}", high + 1)
            self.load.start()
            return
        load, self.load = self.load, None
        events = load.finish()
        for order, receipts in load.receipts.items():
            told = [(e["seq"], e["version"], e["event"]) for e in events if e["id"] == order]
            self.assertEqual(told, [(r["seq"], r["version"], r["event"]) for r in receipts])
            with harness.Client(self.network.real_addresses()) as client:
                kept = client.call("order.get", id=order)
            self.assertEqual((kept["version"], kept["seq"]), told[-1][1::-1])
        print(f"{load.steps} steps", flush=True)

    def notice(self, scenario):
        """Plays a scenario with a faulty client. The scenario must fail, because this
        client reports a refusal too early."""
        with self.assertRaisesRegex(AssertionError, "'outcome': 'refused'.*\n.*but expected"):
            self.play(scenario)


def with_scenarios(play, wanted="", scenarios=SCENARIOS):
    """Returns a decorator that gives a class one test for each scenario whose name contains `wanted`."""
    def decorate(cls):
        for place, scenario in enumerate(scenarios):
            if wanted in scenario["name"]:
                name = f"test_{place:02}_{re.sub('[^a-z]+', '_', scenario['name'])}"
                setattr(cls, name, lambda self, one=scenario: play(self, one))
        return cls
    return decorate


@pytest.mark.slow
@with_scenarios(Stage.play)
class Scenarios(Stage):
    pass


@with_scenarios(Stage.notice, "late copy")
class Believing(Stage):
    """The client has a deliberate fault: it treats every refusal as final."""


class C(Scenarios, players.C):
    pass


class Python(Scenarios, players.Python):
    pass


@with_scenarios(Stage.play, "leader is halted")
@with_scenarios(Stage.play, "two clusters")
@with_scenarios(Stage.play, "late copy of an earlier call")
class BlockingPython(Stage, players.BlockingPython):
    """It has the same core, so only scenarios that depend on sockets and timers are repeated."""


class Node(Scenarios, players.Node):
    pass


class Go(Scenarios, players.Go):
    pass


@pytest.mark.step("mutants")
class BelievingC(Believing, players.C):
    mistake = "QO_MUTANT_BELIEVE_REFUSALS"
    player_line = (BUILD / "tests/system/clients/believing_player",)


@pytest.mark.step("mutants")
class BelievingPython(Believing, players.Python):
    player_line = (*players.Python.player_line, "--believe-refusals")


@pytest.mark.step("mutants")
class BelievingNode(Believing, players.Node):
    player_line = ("node", "--import", needs.NODE / "test/believing.js", needs.NODE / "test/player.js")


@pytest.mark.step("packages")
class BelievingGo(Believing, players.Go):
    @classmethod
    def setUpClass(cls):
        folder = harness.directory("believing-go")
        source, overlay = folder / "judge.go", folder / "overlay.json"
        source.write_text((needs.GO / "judge.go").read_text().replace("case h.live:", "case false:"))
        overlay.write_text(json.dumps({"Replace": {"judge.go": str(source)}}))
        cls.player_line = (folder / "player",)
        needs.passes("go", "build", "-overlay", overlay, "-o", *cls.player_line, "./internal/player",
                     cwd=needs.GO)
        super().setUpClass()


if "QO_PLAYER" in os.environ:
    class Other(Scenarios, players.Played):
        player_line = shlex.split(os.environ["QO_PLAYER"])
