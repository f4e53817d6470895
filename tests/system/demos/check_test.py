"""
Goal: the records of each demo agree after crashes, and `--check` notices a payment that is made twice.
No state of a demo waits forever.
Method: run cluster/demo. The deliberate mistake is a new idempotency key for each attempt.
"""

import socket
import unittest

import pytest
import yaml

import harness
from system.demos.demo import DEMOS, Demo


@pytest.mark.long
class Agreement(unittest.TestCase):
    def check(self, name, sums):
        status, output = Demo(name).run("--check")
        self.assertEqual(status, 0, output)
        self.assertRegex(output, "Killed the backend.*\nKilled the leader")
        self.assertRegex(output.splitlines()[-1], sums)

    def test_shop(self):
        self.check("shop", "orders 12 = 12, money 33000 = 33000, refunds 5200 = 5200, stock 23 = 23, mess")

    def test_meals(self):
        # On a slow host, offers expire, so that more payments are voided.
        self.check("meals", r"orders 11 = 11, authorised 12250 = 12250, money [1-9].*stock.*messages")

    def test_books(self):
        self.check("books", "money 50600 = 50600, stock 39 = 39, messages 10 = 10")


@pytest.mark.long
class Mistakes(unittest.TestCase):
    def test_paying_twice_fails_the_check(self):
        mistake = "app.py", 'f"{order}.{kind}"', '__import__("uuid").uuid4().hex'
        status, output = Demo("shop", mistake).run("--check")
        self.assertEqual(status, 1, output)
        self.assertRegex(output.splitlines()[-1], r"FAILED: .* money 33000 != \d+, refunds 5200 = 5200")

    def test_other_directories_stay_untouched(self):
        demo = Demo("shop")
        (demo.data / "node-1").mkdir(parents=True)
        status, output = demo.run()
        self.assertEqual((status, [path.name for path in demo.data.iterdir()]), (1, ["node-1"]))
        self.assertIn("has other files", output)

    def test_a_port_in_use_leaves_no_files(self):
        demo = Demo("shop")
        with socket.create_server(("127.0.0.1", demo.port + 2)):
            demo.start("--check")
            self.assertEqual(demo.process.wait(harness.HANG), 1)
        self.assertIn(f"port {demo.port + 2} is not available", demo.log.read_text())
        self.assertFalse(demo.data.exists())

    def test_wrong_arguments(self):
        for words in (["books"], ["--base-port=65500"], ["--data"], ["--chek"]):
            self.assertEqual(Demo("shop").run(*words)[0], 2, words)

    def test_each_state_that_waits_has_a_timeout(self):
        ended_by_another_order = {  # The flows of the definitions show this.
            "order-tracking": {"CREATED", "CONFIRMED", "PACKED", "SHIPPED", "OUT_FOR_DELIVERY"},
            "meal": {"READY"}, "trip": {"CARRYING"}, "charge": {"USED"}}
        at_rest = {"cart": {"EMPTY"}, "guest": {"ACTIVE", "BLOCKED"}, "provider": {"UP", "PROBE"}}
        never_given_up = {"transfer": {"DUE"}}
        expected = ended_by_another_order | at_rest | never_given_up
        for path in (harness.ROOT / DEMOS).glob("*/*.yaml"):
            states = yaml.safe_load(path.read_text())["states"]
            unlimited = {name for name, state in states.items() if not {"final", "timeout"} & set(state)}
            self.assertEqual(unlimited, expected.get(path.stem, set()), path)

    def test_definitions_are_explored_and_have_no_warnings(self):
        for name in ("shop", "meals", "books"):
            files = sorted((harness.ROOT / DEMOS / name).glob("*.yaml"))
            for path in files:
                self.assertRegex(path.read_text(), "(?s)^# Superseded|#> never.*#> explore", path)
            for command in ("check", "test"):
                done = harness.run([harness.CTL, "machine", command, *files], capture_output=True, text=True)
                self.assertEqual(done.returncode, 0, done.stderr)
                self.assertNotRegex(done.stderr, "warning(?!.*access control)")
