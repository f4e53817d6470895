"""
Goal: a loop over orders waits for a new index. If its timeout is too short, it warns; an export fails.
Method: add an index to a machine with orders, and search at once. A node fills indexes once a second, so an
attempt that comes too late is repeated with another machine.
"""

import itertools
import json

import harness
from system.clients import players
from system.clients.scenarios_test import Player

BAG = """
machine: %s
version: %d
initial: NEW
attributes: {store: {type: string, indexed: %s}, name: {type: string, personal: true}}
states: {NEW: {}, DONE: {final: true}}
events: {finish: {from: NEW, to: DONE}}
"""
ORDERS = 3
WARNING = "orders may be missing"


class NewIndex:
    nodes = 1
    numbers = itertools.count()

    def add_index(self):
        """Returns the name of a machine that has just got an index."""
        name, node = f"bag{next(self.numbers)}", self.cluster.at(1)
        node.call("machine.put", source=BAG % (name, 1, "false"))
        for i in range(ORDERS):
            node.call("order.create", id=f"{name}-{i}", machine=name, attributes={"store": "s"})
        node.call("machine.put", source=BAG % (name, 2, "true"))
        return name


class Loop(NewIndex):
    warns = True

    def start_player(self, call_ms):
        self.log = self.cluster.directory / f"player-{call_ms}.txt"
        with self.log.open("w") as log:
            self.player = Player(self.player_line, self.cluster.addresses(), 5000, call_ms, stderr=log)
        self.addCleanup(self.player.close)
        self.ask(do="get", id="none")  # The player's start must not delay the search.

    def ask(self, **question):
        return self.player.answer(self.player.start(question))

    def search(self):
        return self.ask(do="orders", machine=self.add_index(), match={"store": "s"})

    def test_waits(self):
        self.start_player(30_000)
        found = self.search()
        self.assertEqual((len(found["orders"]), found["complete"]), (ORDERS, True))
        self.assertNotIn(WARNING, self.log.read_text())

    def test_continues_after_the_timeout(self):
        self.start_player(250)
        harness.eventually(lambda: self.search().get("complete") is False, what="an incomplete list")
        if self.warns:
            harness.eventually(lambda: WARNING in self.log.read_text(), what="the warning")


class Python(Loop, players.Python):
    pass


class Node(Loop, players.Node):
    pass


class Go(Loop, players.Go):
    warns = False  # The loop ends with ErrIncomplete.


class Java(Loop, players.Java):
    pass


class Quorderctl(NewIndex, harness.Test):
    def search(self, *words, **options):
        return self.ctl("order", *words, self.add_index(), "--match", "store=s", "-o", "json", **options)

    def test_waits(self):
        self.assertEqual(len(json.loads(self.search("list").stdout)["orders"]), ORDERS)
        self.assertEqual(self.search("export").stderr, f"{ORDERS} orders\n")

    def test_continues_after_the_timeout(self):
        def warns():
            done = self.search("list", "--all", "--timeout", "250ms", status=None)
            return done.returncode == 0 and done.stderr.count(WARNING) == 1
        harness.eventually(warns, what="the warning")

    def test_an_export_is_complete_or_fails(self):
        def fails():
            done = self.ctl("order", "export", self.add_index(), "--match", "store=s", "-o", "jsonl",
                            "--timeout", "250ms", status=None)
            self.assertTrue(done.returncode != 0 or done.stdout.count("\n") == ORDERS, done)
            return done.returncode == 1 and WARNING in done.stderr
        harness.eventually(fails, what="the failure")

    def test_by_waits_or_warns_as_match_does(self):
        def search(command, timeout):
            return self.ctl("order", command, self.add_index(), "--by", "store", "--prefix", "s",
                            "-o", "jsonl", "--timeout", timeout, status=None)

        def warns(command, status):
            done = search(command, "250ms")
            return done.returncode == status and WARNING in done.stderr
        self.assertEqual(search("list", "30s").stdout.count("\n"), ORDERS)
        harness.eventually(lambda: warns("list", 0), what="the warning")
        harness.eventually(lambda: warns("export", 1), what="the failure")

    def test_forget_advises_to_wait_for_the_index(self):
        def fails():
            words = ("order", "forget", "-m", self.add_index(), "--match", "store=s", "--dry-run")
            done = self.ctl(*words, "--timeout", "250ms", status=None)
            return "still being built" in done.stderr and (words, done.stderr)
        words, message = harness.eventually(fails, what="an incomplete index")
        self.assertNotIn("majority", message)
        self.assertIn("--timeout 10m", message)
        self.ctl(*words, "--timeout", "10m")

    def test_status_and_log_show_the_build(self):
        def shown():
            name = self.add_index()
            return self.ctl("cluster", "status").stdout.count("Member 1 is building 1 index") == 1 and name
        harness.eventually(lambda: self.cluster.status(1)["store"]["index_builds"] == 0)
        name = harness.eventually(shown, what="a build in the status")
        line = f"index_built node=1 machine={name} attribute=store"
        harness.eventually(lambda: line in self.cluster.logs())
        self.assertNotIn("building", self.ctl("cluster", "status").stdout)
