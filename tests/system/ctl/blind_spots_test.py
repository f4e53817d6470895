"""
Goal: `quorderctl machine test` reports lost effects, and does not call a search complete if it depends on the
date. Neither changes the exit status, and no shipped definition causes these or the compiler's warnings about
minutes and running totals.
Method: small definitions, then every definition under cluster/ and in the manual. No node is needed.
"""

import json
import re
import unittest

import harness
from harness import ROOT


def machine(events, attributes="", states="A: {}", name="m", more=""):
    return (f"machine: {name}\nversion: 1\ninitial: A\n{more}\nattributes: {{{attributes}}}\n"
            f"states: {{{states}, Z: {{final: true}}}}\n"
            f"events: {{end: {{from: A, to: Z}}, {events}}}\n")


class Files(unittest.TestCase):
    def setUp(self):
        self.directory = harness.directory("definitions")

    def play(self, lines, *sources, output="json", status=0):
        """Tests the definitions, of which the first gets the lines."""
        head = "".join(f"#> {line}\n" if line else "#\n" for line in lines)
        for number, source in enumerate(sources):
            (self.directory / f"{number}.yaml").write_text((head if number == 0 else "") + source)
        return harness.ctl("machine", "test", "-o", output, *(f"{n}.yaml" for n in range(len(sources))),
                           cwd=self.directory, status=status)


def plan(reset=""):
    return machine(f"create: {{set: {{due: now + 30d}}}}, renew: {{from: A, set: {{due: due + 30d{reset}}}, "
                   "then: [{create: bill, id: bill, optional: true}]}",
                   "due: {type: timestamp}, bill: {type: string}",
                   "A: {timeouts: [{at: due, event: renew}]}")


BILL = machine("pay: {from: A, requires: [cents]}", "cents: {type: integer, min: 1}", name="bill")


class LostEffects(Files):
    def test_timeouts_of_each_line_are_summed_up(self):
        done = self.play(["p create m -> A", "wait 365d", "wait 30d", "p = A"], plan(), BILL)
        advice = ("p.bill.2 create, sent by p renew: already_exists; "
                  "to generate a new id each time, `set` the id's attribute to nil")
        self.assertEqual(done.stderr.splitlines(), [f"0.yaml:2: warning: 11 lost effects, such as: {advice}",
                                                    f"0.yaml:3: warning: 1 lost effect: {advice}"])
        row = json.loads(done.stdout)[0]
        loss = {"machine": "m", "event": "renew", "id": "p", "effect": "create", "order": "p.bill.2",
                "code": "already_exists"}
        self.assertEqual(row["lost_effects"],
                         [{"line": 2, "count": 11, **loss}, {"line": 3, "count": 1, **loss}])
        self.assertEqual((row["passed"], {"warnings", "failures"} & row.keys()), (1, set()))

    def test_the_remedy_loses_nothing(self):
        done = self.play(["p create m -> A", "wait 365d", "p.bill.13 = A"], plan(", bill: nil"), BILL)
        self.assertEqual(done.stderr, "")
        self.assertNotIn("lost_effects", json.loads(done.stdout)[0])

    def test_a_failed_line_shows_its_losses(self):
        lines = ["p create m -> A", "wait 30d", "p = Z"]
        self.assertIn("p renew: not_found\n0.yaml:3: expected", self.play(lines, plan(), status=1).stderr)

    def test_commands_lose_only_effects_that_do_not_fit(self):
        source = machine("go: {from: A, accepts: [n], then: [{order: other, event: pay, optional: true, "
                         "with: {cents: n}}]}", "other: {type: string}, n: {type: integer}")
        lines = ["b create bill -> A", "o create m {other: b} -> A", "o go {n: 0} -> A", "o go as clerk -> A",
                 "b end -> Z", "o go {n: 1} -> A"]
        self.assertEqual(re.findall(r"0.yaml:(\d): warning: (.*)", self.play(lines, source, BILL).stderr),
                         [(line, "1 lost effect: b pay, sent by o go: invalid_attribute cents")
                          for line in "34"])


TIMES = ("t: {type: timestamp}, u: {type: timestamp}, a: {type: integer}, b: {type: integer}, "
         "c: {type: integer}, kid: {type: string}")
START = ["o create m {t: now, u: in 1h} -> A", "explore 30"]
COMPARES, DIVIDES = "compares a time with a number", "divides a time"
STORES = "stores a number as a time"


def go(words):
    return f"go: {{from: A, {words}}}"


class Dates(Files):
    def reason(self, *sources, lines=START):
        [self.found] = json.loads(self.play(lines, *sources).stdout)[0]["explorations"]
        reason = self.found.get("depends_on_date")
        self.assertEqual(self.found["complete"], not reason and "limit" not in self.found)
        return reason

    def test_a_rule_that_breaks_on_a_date(self):
        source = machine("create: {set: {t: now + 7d}}, leave: {from: B, to: Z}, renew: ["
                         "{from: A, to: B, roles: [], when: t / 1d >= 20485}, "
                         "{from: A, roles: [], set: {t: t + 7d}}]",
                         TIMES, "A: {timeouts: [{at: t, event: renew}]}, B: {}")
        self.play(["o create m -> A", "wait 40d", "o = B"], source)
        out = self.play(["o create m -> A", "never o = B", "explore"], source, output="table").stdout
        self.assertIn(", not complete\n  not reached: some dates, because event `renew` of machine `m` "
                      "divides a time; test the dates that matter in flows\n  never accepted: ", out)

    def test_a_violation_with_a_calendar(self):
        # Flows begin on a Thursday, so the second open day is four days later.
        source = machine(go("set: {u: 'add_open_days(now, 2, BER)'}"), TIMES,
                         more="calendars: {BER: {zone: Europe/Berlin, closed: [sat, sun]}}")
        create = "o create m {t: now} -> A"
        self.assertEqual(self.reason(source, lines=[create, "never o where u > now + 5d", "explore 30"]),
                         "event `go` of machine `m` uses a calendar")
        done = self.play([create, "never o where u = t + 4d", "explore 30"], source, status=1)
        self.assertRegex(done.stderr, "(?s)broken rule: never o where u = t .*#> o go -> A")

    def test_expressions(self):
        for words, why in (
                ("when: now > 1800000000000000", COMPARES), ("when: t + 1d = a", COMPARES),
                ("when: t + u > now", COMPARES), ("when: 't in [5, 6]'", COMPARES),
                ("when: 'max(t, 1800000000000000) > now'", COMPARES),
                ("when: now - now / 1d * 1d > 8h", DIVIDES), ("set: {a: t / 1d}", DIVIDES),
                ("when: 2 * t > 5", "multiplies a time"), ("set: {t: 1800000000000000}", STORES),
                ("set: {t: u - now}", STORES), ("set: {a: t + u}", "computes a number from a time"),
                ("set: {a: b + 1h, b: c, c: now}, when: a / 1d > 5", DIVIDES),
                ("set: {u: 'add_months(t, 1)'}", "adds calendar months"),
                ("when: 'now < add_months(t, 0)'", "adds calendar months"),
                ("when: now > t + 3d and t != nil and t <= u", None), ("when: (u - t) / 1h * 2 > a", None),
                ("when: 'min(t, now) + a * 1d < max(u, now) - 1h'", None), ("when: t + u > now + now", None),
                ("set: {t: now + (u - t), u: nil}", None), ("set: {a: now}, when: now - a > 1h", None),
                ("set: {a: a + c - b, b: t, c: u}, when: a < 2h", None),
                ("set: {a: 'max(a, t)'}, when: a < u", None)):
            with self.subTest(words):
                self.assertEqual(self.reason(machine(go(words), TIMES)),
                                 why and f"event `go` of machine `m` {why}")

    def test_an_integer_with_a_time_may_be_reset(self):
        for value, why in ("0", None), ("nil", None), ("5", f"event `undo` of machine `m` {STORES}"):
            source = machine(f"{go('set: {a: t}')}, undo: {{from: A, set: {{a: {value}}}}}", TIMES)
            self.assertEqual(self.reason(source), why)

    def test_bounds(self):
        fixed = f"a bound of attribute `u` of machine `m` {COMPARES}"
        for bound, why in ("t", None), ("1800000000000000", fixed):
            source = machine("", "t: {type: timestamp, required: true}, "
                             f"u: {{type: timestamp, max: {bound}}}")
            self.assertEqual(self.reason(source, lines=["o create m {t: now} -> A", "explore"]), why)

    def test_never_rules(self):
        for rule, why in ("t > u", None), ("t / 1d = 5", f"a `never` rule {DIVIDES}"):
            for end in [], ["o end -> Z"]:
                lines = [START[0], *end, f"never o where {rule}", "explore"]
                self.assertEqual(self.reason(machine("", TIMES), lines=lines), why)

    def test_times_are_followed_into_other_machines(self):
        child = machine("take: {from: A, accepts: [t, a], when: a / 1d > 5}", TIMES, name="child")
        in_child = f"event `take` of machine `child` {DIVIDES}"
        for effect in "create: child, id: kid", "order: kid, event: take":
            for values, why in (("a: u - t", None), ("t: u", None), ("a: t", in_child),
                                ("t: 5", f"event `go` of machine `m` {STORES}"),
                                ("a: t / 1d", f"event `go` of machine `m` {DIVIDES}")):
                with self.subTest(effect=effect, values=values):
                    source = machine(go(f"then: [{{{effect}, with: {{{values}}}}}]"), TIMES)
                    first = [] if "create" in effect else ["k create child -> A"]
                    self.assertEqual(self.reason(source, child, lines=first + START), why)

    def test_only_machines_in_the_search_count(self):
        dated = machine("create: {when: now / 1d > 5}", name="dated")
        why = f"event `create` of machine `dated` {DIVIDES}"
        create = "d create dated -> A"
        for first, wanted in ([], None), ([create], why), ([create, "d end -> Z"], None):
            self.assertEqual(self.reason(machine("", TIMES), dated, lines=first + START), wanted)
        # No order of `dated` appears, because its creation is refused until a later date.
        self.assertEqual(self.reason(machine(go("then: [{create: dated, id: kid}]"), TIMES),
                                     dated.replace("> 5", "> 30000")), why)

    def test_a_trap_still_fails_and_names_the_date(self):
        source = machine("go: {from: A, to: B}, out: {from: B, to: Z, when: t / 1d > 30000}", TIMES,
                         "A: {}, B: {}")
        self.assertRegex(self.play(START, source, status=1).stderr,
                         "(?s)is trapped.*not reached: some dates, because event `out`")


WARNINGS = "lost effect|is in minutes|is counted again"


class Shipped(Files):
    def check(self, sources):
        """Tests definitions together. The searches are cut short, which may fail their flows."""
        short = [re.sub(r"(?m)^(#> explore)( \d+)?", r"\1 1", source) for source in sources]
        done = self.play([], *short, status=None)
        self.assertNotRegex(done.stderr, WARNINGS)
        self.assertEqual(len(json.loads(done.stdout)), len(sources), done.stderr)
        if not any("add_months" in source for source in sources):
            self.assertNotIn("depends_on_date", done.stdout)

    def test_files(self):
        paths = [path for path in ROOT.glob("cluster/**/*.yaml") if "\nmachine: " in f"\n{path.read_text()}"]
        self.assertNotRegex(harness.ctl("machine", "check", *paths).stderr, WARNINGS)
        folders = {path.parent for path in paths}
        self.assertGreater(len(folders), 6)
        for folder in sorted(folders):
            with self.subTest(folder):
                self.check([path.read_text() for path in sorted(paths) if path.parent == folder])

    def test_manual(self):
        checked = 0
        for page in [ROOT / "README.md", *sorted(ROOT.glob("docs/**/*.md"))]:
            blocks = re.findall(r"(?ms)^```yaml\n(.*?)^```$", page.read_text())
            blocks += [path.read_text() for path in ROOT.glob(f"cluster/examples/recipes/{page.stem}/*.yaml")]
            sources = [block for block in blocks if re.search("(?ms)^machine: .*^states:", block)]
            if sources:
                with self.subTest(page):
                    self.check(sources)
                checked += len(sources)
        self.assertGreater(checked, 30)
