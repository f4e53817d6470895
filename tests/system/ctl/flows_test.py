"""
Goal: `quorderctl machine test` accepts correct flows, which are steps with expected results in the comments
of a definition. For a wrong flow, it prints the line, the expected and the actual result.
Method: test all definitions in cluster/definitions, then small definitions with one wrong line in each
flow. No node is needed.
"""

import json
import os
import pathlib
import re
import signal
import subprocess
import tempfile
import unittest

import pytest
import yaml

import harness
from harness import CTL

PARCEL = """
machine: parcel
version: 1
initial: SENT
attributes:
  key:   {type: string, required: true, immutable: true, unique: true}
  count: {type: integer}
  due:   {type: timestamp}
states:
  SENT: {timeout: {after: 10s, event: lose}}
  HERE: {}
  LOST: {final: true}
events:
  bring: {from: SENT, to: HERE, accepts: [count, due]}
  lose:  {from: [SENT, HERE], to: LOST}
"""
RESTLESS = """
machine: restless
version: 1
initial: A
states:
  A: {timeout: {after: 1ms, event: go}}
  B: {timeout: {after: 1ms, event: back}}
events:
  go:   {from: A, to: B}
  back: {from: B, to: A}
"""
SALE = """
machine: sale
version: 1
initial: OPEN
attributes:
  items:  {type: counts, required: true}
  seller: {type: string}
resources:
  stock:  items
  seller: seller
states:
  OPEN: {holds: [stock]}
  SOLD: {holds: [stock, seller], has: [seller]}
  GONE: {final: true}
events:
  sell: {from: OPEN, to: SOLD, requires: [seller]}
  send: {from: SOLD, to: GONE, spends: [stock]}
"""
CREATE = "p-1 create parcel {key: a} -> SENT"


class Files(unittest.TestCase):
    def setUp(self):
        held = tempfile.TemporaryDirectory()
        self.addCleanup(held.cleanup)
        self.directory = pathlib.Path(held.name)

    def file(self, *lines, name="parcel.yaml", machine=PARCEL):
        path = self.directory / name
        path.write_text("".join(f"#> {line}\n" if line else "#\n" for line in lines) + machine)
        return str(path)

    def play(self, status, *words):
        """Runs `machine test`, which must exit with `status`. Returns its standard output and
        error."""
        done = harness.run([CTL, "machine", "test", *words], capture_output=True, text=True,
                           timeout=harness.HANG, check=False)
        self.assertEqual(done.returncode, status, f"{words}: {done.stdout}{done.stderr}")
        return done.stdout, done.stderr


@pytest.mark.slow
class Flows(Files):
    @pytest.mark.long
    def test_shipped_definitions(self):
        """Each folder has all definitions that its machines refer to."""
        folders = {path.parent for path in harness.ROOT.glob("cluster/definitions/**/*.yaml")}
        self.assertGreater(len(folders), 1)
        for folder in sorted(folders):
            files = sorted(map(str, folder.glob("*.yaml")))
            out, err = self.play(0, "-o", "json", *files)
            self.assertEqual(err, "")
            self.assertNotIn("depends_on_date", out)
            for row in json.loads(out):
                self.assertGreater(row["flows"], 0, row)
            checked = harness.run([CTL, "machine", "check", *files], capture_output=True, text=True,
                                  timeout=harness.HANG, check=True)
            self.assertEqual([line for line in checked.stderr.splitlines() if "access control" not in line],
                             [], "warnings")

    def test_shipped_definitions_can_be_forgotten(self):
        """Personal data is marked, and an order to which nothing unusual happens reaches a final state."""
        machines = [yaml.safe_load(path.read_text())
                    for path in harness.ROOT.glob("cluster/definitions/**/*.yaml")]
        # Orders of `bench` never end, and the other two stand for a person and a company.
        endless = {"bench", "guest", "provider"}
        personal = re.compile("address|name|street|email|phone|location|received_by|cancel_reason")
        for machine in machines:
            name = machine["machine"]
            for attribute, body in machine["attributes"].items():
                if personal.search(attribute) and body["type"] != "enum":
                    self.assertTrue(body.get("personal"), f"{name}: {attribute}")
            states = machine["states"]
            ends = {state for state, body in states.items() if body.get("final")}
            ways = [(way["from"] if isinstance(way["from"], list) else [way["from"]], way["to"])
                    for event, body in machine["events"].items()
                    if event not in ("create", "cancel", "return")
                    for way in (body if isinstance(body, list) else [body]) if "to" in way]
            if name == "purchase":  # After a refund, a cancellation is the usual end.
                ways += [(["SUSPENDED"], way["to"]) for way in machine["events"]["cancel"]
                         if way["from"] == "SUSPENDED"]
            for _ in states:
                ends.update(state for sources, to in ways if to in ends for state in sources)
            if name not in endless:
                self.assertEqual(ends, set(states), name)

    def test_examples_of_the_language(self):
        """The examples can refer to each other, so all of them are tested together."""
        text = "".join((harness.ROOT / "docs/reference" / page).read_text()
                       for page in ("language.md", "rules.md", "expressions.md"))
        examples = re.findall(r"```yaml\n(.*?)```", text, re.S)
        self.assertGreater(len(examples), 1)
        _, err = self.play(0, *(self.file(name=f"{count}.yaml", machine=example)
                                for count, example in enumerate(examples)))
        self.assertEqual(err, "")

    def test_wrong_lines(self):
        """In each flow, the second line is wrong and must be reported. Lines after it are ignored."""
        wrong = (
            ("p-1 bring -> SENT", "expected SENT, got HERE"),
            ("p-1 bring {count: 2} -> HERE {count: 3, key: a, due: nil}",
             "expected HERE {count: 3}, got HERE {count: 2}"),
            ("p-1 bring {due: in 1d} -> HERE {due: in 2d}",
             'expected HERE {due: "2026-01-03T00:00:00Z"}, got HERE {due: "2026-01-02T00:00:00Z"}'),
            ("p-1 bring -> HERE {cuont: nil}", "machine parcel has no attribute `cuont`"),
            ("p-1 bring {count: two} -> HERE", '`count` must be a whole number, not "two"'),
            ("p-1 bring {key: b} -> HERE",
             "expected HERE, got !! invalid_attribute {attribute: key, why: "),
            ("p-1 bring !! not_found", "expected !! not_found, got HERE"),
            ("p-1 create parcel {key: b} !! already_exists {state: HERE}",
             "expected !! already_exists {state: HERE}, got !! already_exists {state: SENT}"),
            ("p-1 = HERE", "expected HERE, got SENT"),
            ("p-1 = nil", "expected nil, got SENT"),
            ("p-2 = SENT", "expected SENT, got nil"),
            # Invalid lines.
            ("p-1 bring", "the result is missing; example: "),
            ("p-1 bring by -> HERE", "the actor is missing"),
            ("p-1 bring by eva {count: 1} -> HERE", "unexpected '{...}'"),
            ("p-1 bring {count: 1 -> HERE", "invalid map: "),
            ("p-1 bring -> HERE LOST", "unexpected 'LOST'"),
            ("wait", "the time is missing; example: wait 30m"),
            ("wait 3651d", "a duration must be at most 3650d, not '3651d'"),
            ("wait 4d12h", "`wait` needs a date, or a whole number with one unit (ms, s, m, h, d or w)"),
            ("wait 1mo", "`wait` needs a date, or a whole number with one unit"),
            ("wait 2025-12-31", "the date must be at or after the flow's current time, 2026-01-01T00:00:00Z"),
            ("wait 2036-01-01", "the date must be at most 3650d after the flow's current time"),
            ("wait 2026-02-30", "`wait` needs a date"),
            ("wait 2026-03-01T25:00:00Z", "`wait` needs a date"),
            ("put mug 5", "a resource must be KIND/NAME, not 'mug'"),
            ("stock/mug = 3", "the word `free` is missing"))
        path = self.file(*(text for line, _ in wrong for text in (CREATE, line, "p-1 = NEVER", "")))
        out, err = self.play(1, path)
        for count, (printed, (_, expected)) in enumerate(zip(err.splitlines(), wrong, strict=True)):
            self.assertTrue(printed.startswith(f"{path}:{4 * count + 2}: {expected}"), printed)
        self.assertTrue(out.endswith(f"0 of {len(wrong)} flows passed, {len(wrong)} lines\n"), out)

    def test_expected_errors(self):
        self.play(0, self.file(
            CREATE + "    # a comment",
            "p-2 create parcel {key: a} !! not_unique {attribute: key, held_by: p-1}",
            "p-1 bring {count: two} !! invalid_attribute {attribute: count, why: type}",
            "p-1 bring {count: 1} by eva -> HERE {count: 1, due: nil}",
            "wait 1h", "p-1 = HERE", "", "p-1 = nil", CREATE, "wait 10s", "p-1 = LOST"))

    def test_wait_for_a_date(self):
        self.play(0, self.file(
            "wait 2026-01-01", "wait 2026-03-01", CREATE, "wait 2026-03-01T01:00:09+01:00", "p-1 = SENT",
            "wait 2026-03-01T00:00:10Z", "p-1 = LOST"))

    def test_resources(self):
        begin = ("put stock/mug 3", "s-1 create sale {items: {mug: 2}} -> OPEN")
        self.play(0, self.file(
            *begin, "stock/mug = 1 free", "seller/eva = 1 free",
            "s-1 sell first_of {seller: [eva, max]} -> SOLD {seller: eva}",
            "s-2 create sale {items: {mug: 1}} -> OPEN",
            "s-2 sell first_of {seller: [eva, max]} -> SOLD {seller: max}",
            "s-1 send -> GONE", "stock/mug = 0 free", "seller/eva = 1 free", machine=SALE))
        wrong = (
            ("stock/mug = 3 free", "expected 3 free, got 1"),
            ("stok/mug = 3 free", "no machine uses resources of the kind `stok`"),
            ("put stok/mug 1", "got !! not_found {what: kind}"),
            ("put stock/mug -1", "got !! bad_request {field: capacity"),
            ("s-1 create sale {items: {mug: 1}} !! insufficient {available: 0}",
             "expected !! insufficient, got !! already_exists"),
            ("s-2 create sale {items: {mug: 2}} !! insufficient {available: 2}",
             "expected !! insufficient {available: 2}, got !! insufficient {available: 1}"),
            ("s-1 sell first_of {seller: eva} -> SOLD", "expected SOLD, got !! bad_request"))
        lines = [text for line, _ in wrong for text in (*begin, line, "")]
        _, err = self.play(1, self.file(*lines, machine=SALE))
        for printed, (_, expected) in zip(err.splitlines(), wrong, strict=True):
            self.assertIn(f": {expected}", printed)

    def test_files_together(self):
        """A flow can use the machines of all files, each in its latest version. The files of earlier
        versions can be omitted."""
        second = PARCEL.replace("version: 1", "version: 2").replace("HERE", "THERE")
        letter = PARCEL.replace("machine: parcel", "machine: letter")
        first = self.file()
        third = self.file("p-1 create parcel {key: a} -> SENT", "p-1 bring -> THERE",
                          "l-1 create letter {key: a} -> SENT", name="2.yaml", machine=second)
        other = self.file(name="letter.yaml", machine=letter)
        for files in ((third, other), (third, first, other)):
            out, _ = self.play(0, "-o", "json", *files)
            self.assertEqual([row["lines"] for row in json.loads(out)], [3] + [0] * len(files[1:]))

    def test_failures_as_json(self):
        path = self.file(CREATE, "p-1 = HERE")
        out, _ = self.play(1, "-o", "json", path)
        self.assertEqual(json.loads(out), [{
            "file": path, "machine": "parcel", "flows": 1, "passed": 0, "lines": 1,
            "failures": [{"line": 2, "why": "expected HERE, got SENT"}]}])

    def test_files_without_a_result(self):
        self.assertIn("contain no flows", self.play(1, self.file())[1])
        self.assertIn("cannot be read", self.play(1, str(self.directory / "none"))[1])
        wrong = self.file(CREATE, machine=PARCEL.replace("to: HERE", "to: HER"))
        self.assertIn(f"{wrong}:15:", self.play(4, wrong)[1])
        twice = self.file(name="twice.yaml", machine=PARCEL.replace("10s", "20s"))
        self.assertIn(f"{twice}:3:10: This version exists", self.play(4, self.file(CREATE), twice)[1])

    def test_temporary_files_are_removed(self):
        """`machine test` also removes its temporary files if it is interrupted."""
        path = self.file("r-1 create restless -> A", "wait 1d", machine=RESTLESS)
        place = self.directory / "place"
        place.mkdir()
        with harness.Process([CTL, "machine", "test", path], stderr=subprocess.DEVNULL,
                             env=dict(os.environ, TMPDIR=str(place))) as test:
            harness.eventually(lambda: list(place.glob("*/db/CURRENT")))
            test.send_signal(signal.SIGINT)
        self.assertEqual(test.returncode, -signal.SIGINT)
        harness.eventually(lambda: not list(place.iterdir()))


class Versions(Files):
    """Version 2 has a `migrate` section."""

    RENAMED = (PARCEL.replace("HERE", "THERE").replace("count", "pieces").replace("bring", "deliver")
               + "migrate: {states: {HERE: THERE}, attributes: {count: pieces}}\n")
    PINNED = CREATE.replace("parcel", "parcel@1")

    def second(self, *lines, machine=RENAMED):
        return self.file(*lines, name="2.yaml", machine=machine.replace("version: 1", "version: 2"))

    def test_earlier_rules_apply(self):
        bounded = PARCEL.replace("{type: integer}", "{type: integer, max: 9}")
        lines = "never p-1 where count > 9", "explore"
        second = self.second(machine=PARCEL + "migrate: {default: {count: 0}}\n")
        _, err = self.play(1, self.file(CREATE, *lines, machine=bounded), second)
        self.assertIn("broken rule", err)
        self.assertNotIn("pin", err)
        self.play(0, self.file(self.PINNED, *lines, machine=bounded), second)

    def test_a_pinned_order_is_searched(self):
        _, err = self.play(1, self.file(self.PINNED, "never p-1 where count = 7", "explore"), self.second())
        self.assertIn("p-1 bring {count: 7}", err)

    def test_former_names(self):
        sized = PARCEL.replace("attributes:\n", "attributes:\n  size: {type: enum, values: [S, M]}\n")
        second = self.second(machine=self.RENAMED.replace(
            "attributes:\n", "attributes:\n  size: {type: enum, values: [SMALL, M]}\n"))
        flows = [("bring", [CREATE, "p-1 bring -> HERE"]), ("count", [CREATE, "p-1 = SENT {count: nil}"]),
                 ("count", ["p-1 create parcel {key: a, count: 1} -> SENT"]),
                 ("S", ["p-1 create parcel {key: a, size: S} -> SENT"]),
                 ("HERE", [CREATE, "never p-1 = HERE"]), ("count", ["never p-1 where count > 1", CREATE])]
        lines = [line for _, flow in flows for line in (*flow, "")]
        _, err = self.play(1, self.file(*lines, machine=sized), second)
        self.assertEqual(re.findall(r"no longer has `(\w+)`: .* pin it with `create parcel@1`\n", err),
                         [name for name, _ in flows])
        self.play(0, self.file(*(line.replace("parcel", "parcel@1") for line in lines), machine=sized), second)

    def test_warning_about_the_latest_version(self):
        first, second = self.file(self.PINNED), self.second()
        out, err = self.play(0, "-o", "json", first, second)
        self.assertEqual(err, f"{second}:3:10: warning: no flow ran on version 2; add a flow with "
                              "`create parcel`\n")
        self.assertIn("no flow ran", str(json.loads(out)[1]["warnings"]))
        for lines in [CREATE], [self.PINNED, "p-1 @migrate -> SENT"], [CREATE, "wait 9d", "p-1 = nil"]:
            self.assertEqual(self.play(0, first, self.second(*lines, machine=self.RENAMED + "keep: 1d\n"))[1], "")

    def test_a_search_reaches_the_latest_version_through_an_effect(self):
        shop = self.file("s-1 create shop {key: a} -> OPEN", "explore", name="shop.yaml", machine="""
machine: shop
version: 1
initial: OPEN
attributes: {key: {type: string, required: true}, parcel: {type: string}}
states: {OPEN: {}, DONE: {final: true}}
events: {send: {from: OPEN, to: DONE, then: [{create: parcel, id: parcel, with: [key]}]}}
""")
        self.assertEqual(self.play(0, shop, self.file(), self.second())[1], "")
