"""
Goal: the lines `never` and `explore` of `quorderctl machine test` behave as docs/build/explore.md says.
Method: small definitions with known situations and faults. The flow of every failure is pasted into the
file, where it must pass. No node is needed. tests/rules/explore_test.py compares random definitions.
"""

import json
import os
import pathlib
import pty
import re
import select
import tempfile
import unittest

import pytest

import harness
from harness import CTL


def machine(states, events, attributes="", name="m", more=""):
    """Returns a definition that starts in the state A. It has the final state Z if an event leads there."""
    final = ", Z: {final: true}" if "to: Z" in events else ""
    return (f"machine: {name}\nversion: 1\ninitial: A\nattributes: {{{attributes}}}\n{more}\n"
            f"states: {{{states}{final}}}\nevents: {{{events}}}\n")


NEW = "o create m -> A"
END = "end: {from: A, to: Z}"
LINE = machine("A: {timeout: {after: 5m, event: go}}, B: {timeout: {after: 1m, event: end}}",
               "go: {from: A, to: B, roles: []}, end: {from: B, to: Z, roles: []}", "n: {type: integer}")
COUNTER = machine("A: {}", f"up: {{from: A, when: n >= 0, set: {{n: n + 1}}}}, {END}", "n: {type: integer}")
TRAP = machine("A: {}, B: {}", f"go: {{from: A, to: B}}, {END}, out: {{from: B, to: Z, when: n > 0}}",
               "n: {type: integer}")
CHILD = machine("A: {}", END, name="child")


@pytest.mark.slow
class Explore(unittest.TestCase):
    def setUp(self):
        held = tempfile.TemporaryDirectory()
        self.addCleanup(held.cleanup)
        self.directory = pathlib.Path(held.name)

    def files(self, lines, sources):
        """Writes the definitions. The first gets the lines, of which an empty one begins a new flow."""
        head = "".join(f"#> {line}\n" if line else "#\n" for line in lines)
        for number, source in enumerate(sources):
            (self.directory / f"{number}.yaml").write_text((head if number == 0 else "") + source)
        return [f"{number}.yaml" for number in range(len(sources))]

    def play(self, status, lines, *sources, output="json", options=()):
        done = harness.run([CTL, "machine", "test", "-o", output, *options, *self.files(lines, sources)],
                           text=True, cwd=self.directory, capture_output=True, timeout=harness.HANG,
                           check=False)
        self.assertEqual(done.returncode, status, done.stdout + done.stderr)
        err = re.sub(r"(?m)^\S+ warning: .*\n", "", done.stderr)  # Many definitions are odd on purpose.
        return json.loads(done.stdout)[0] if output == "json" else done.stdout, err

    def passes(self, lines, *sources):
        """Returns the number of situations, and whether the search was complete."""
        row, err = self.play(0, lines, *sources)
        [self.found] = row["explorations"]
        self.assertEqual((err, self.found["line"]), ("", len(lines)))
        self.assertFalse({"reason", "flow"} & self.found.keys())
        return self.found["situations"], self.found["complete"]

    def fails(self, lines, *sources, reason, then=()):
        """Returns the printed flow, after checking that it passes with the lines `then` at its end."""
        row, err = self.play(1, lines, *sources)
        failure = row["failures"][-1]
        self.assertIn(reason, failure["why"])
        head = [f"0.yaml:{failure['line']}: {failure['why']}", *failure["flow"]]
        self.assertEqual(err.splitlines()[:len(head)], head)
        self.advice = err.splitlines()[len(head):]
        self.assertTrue("trapped" in failure["why"] or not self.advice)
        for found in row.get("explorations", []):
            self.assertEqual((found["reason"], found["flow"]), (failure["why"], failure["flow"]))
        flow = [line.removeprefix("#> ") for line in failure["flow"]]
        self.play(0, [*flow, *then], *sources)
        return flow

    # -- Lines -------------------------------------------------------------------------------------

    def test_rule_without_a_search(self):
        """A rule applies to later lines only, and to each timeout within a wait."""
        self.play(0, [NEW, "wait 5m", "never o = B", "wait 1m", "never o = A"], LINE)
        flow = self.fails(["never o = B", NEW, "wait 1h", "o = Z"], LINE, reason="never o = B",
                          then=["o = B"])
        self.assertEqual(flow, [NEW, "wait 5m"])
        flow = self.fails(["never o = A and p where n = 2 and id != \"a # -> b\"  # comment", NEW,
                           "p create m {n: 1} -> A", "p up -> A", "p up -> A"], COUNTER, reason='-> b"')
        self.assertEqual(flow, [NEW, "p create m {n: 1} -> A", "p up -> A"])

    def test_part_about_an_absent_order_is_false(self):
        self.play(0, ["never o = A and p where n = nil", NEW, "o end -> Z", "p create m -> A"], COUNTER)

    def test_invalid_lines(self):
        wrong = ((["never o = C"], "machine m has no state `C`"),
                 (["never p = A"], "order `p` never appears"),
                 (["never p = A", "explore"], "order `p` never appears"),
                 (["never o where nn > 1"], "`nn`"),
                 (["never o where n + 1"], "must be true or false"),
                 (["never o where"], "the expression is missing"),
                 (["never o = A or o = B"], "unexpected 'or'"),
                 (["never o"], "`=` or `where` is missing"),
                 (["never o=B"], "with spaces around it"),
                 (["never o =B"], "with spaces around it"),
                 (["never o where n > 0 and o = B"], "`where` must be the last part"),
                 (["never o -> B"], "a rule has the form `never ID = STATE`"),
                 (["never o -> B and p -> B"], "example: never o-1 = "),
                 (["never o = B and p = A and o = Z"], "cannot be in B and Z at once"),
                 (["never p = A", "explore 2"], "`p` had not appeared when the search stopped at its bound"),
                 (["explore 2 p"], "`p` had not appeared when the search stopped at its bound"),
                 (["explore 100,000"], "only digits"),
                 (["explore allow_traps"], "did you mean `allow-traps`?"),
                 (["", "explore"], "this flow has no order"),
                 (["x" * 200 + " = A"], "expected A, got nil"),
                 (['{id: ""} = nil'], "the order is missing"),
                 (["explore p"], "order `p` never appears"),
                 (["explore 0"], "the bound must be from 1 to"),
                 (["explore allow-traps o"], "must be the last word"),
                 (["p create other -> A"], "add the file of the machine `other`"),
                 (["explore", "o = A"], "must be the last line"))
        row, _ = self.play(1, [line for lines, _ in wrong for line in (NEW, *lines, "")], LINE)
        self.assertEqual((row["passed"], len(row["failures"])), (1, len(wrong)))  # NEW before `""`.
        for failure, (_, why) in zip(row["failures"], wrong):
            self.assertIn(why, failure["why"])
            self.assertNotIn("flow", failure)

    def test_orders_may_have_the_names_of_keywords(self):
        source = machine("A: {}", f"where: {{from: A}}, {END}")
        row, _ = self.play(0, ["never create m -> A", "explore create m -> A", "never where -> A",
                               "never = A", "explore = A", "explore end -> Z", "never never = Z",
                               "explore end !! invalid_transition", "explore explore"], source)
        self.assertEqual(row["explorations"][0]["situations"], 1)

    def test_bound(self):
        self.assertEqual(self.passes([NEW, "explore 50"], COUNTER), (50, False))
        self.assertEqual(self.passes([NEW, "explore 3"], LINE), (3, True))
        out, _ = self.play(0, [NEW, "explore 50", "", NEW, "o end -> Z", "explore"], COUNTER, output="table")
        self.assertIn("0.yaml:2: explored 50 situations, stopped at its bound\n", out)
        self.assertIn("0.yaml:6: explored 1 situation, complete for the tried values\n", out)

    def test_ids_limit_events_and_traps(self):
        start = ["o create m {n: 1} -> A", "p create m -> A", "p go -> B"]
        self.assertEqual(self.passes([*start, "explore o"], TRAP), (3, True))
        self.assertEqual(self.passes([*start, "explore 10 o p allow-traps"], TRAP), (3, True))
        self.assertEqual(self.fails([*start, "explore o p"], TRAP, reason="order p is trapped"), start)

    # -- What is tried -----------------------------------------------------------------------------

    def test_roles(self):
        """An entry with `roles: []` is not sent, even if a condition selects it."""
        source = machine("A: {}, B: {}", "go: [{from: A, to: B, when: n = 1, accepts: [n], roles: []}, "
                         "{from: A, accepts: [n], roles: [clerk]}], "
                         "end: {from: [A, B], to: Z, roles: [boss]}", "n: {type: integer}")
        self.assertEqual(self.passes([NEW, "never o = B", "explore"], source), (8, True))
        self.assertEqual(self.found["never_accepted"],
                         [{"machine": "m", "event": "go", "from": ["A"], "when": "n = 1"}])

    @pytest.mark.long
    def test_values(self):
        """Each case has an attribute, a condition, a rule, and the value that breaks the rule."""
        cases = (("{type: enum, values: [P, Q]}", "true", "x != P", "Q"),
                 ("{type: boolean}", "true", "x = true", "true"),
                 ("{type: integer}", "x > 41", "x != nil", "42"),
                 ("{type: integer}", "x < limit", "x != nil", "89"),
                 ("{type: integer, min: 12}", "true", "x != nil", "12"),
                 ("{type: integer, max: limit}", "true", "x != nil", "90"),
                 ("{type: integer}", "true", "x < -5", "-6"),
                 ("{type: number}", "x > 2.5", "x != nil", "3.5"),
                 ("{type: string}", 'x = "a: b"', "x != nil", '"a: b"'),
                 ("{type: string}", 'x = "nil"', "x != nil", '"nil"'),
                 ("{type: string}", 'x = "~"', "x != nil", '"~"'),
                 ("{type: string}", 'x = "1e3"', "x != nil", '"1e3"'),
                 ("{type: string}", "x = id", "x != nil", "o"),
                 ("{type: string}", "x in tags", "x != nil", "t"),
                 ("{type: string}", "true", "x != nil", "x-1"),
                 ("{type: list}", "true", "size(x) = 1", "[x-1]"),
                 ("{type: list}", "true", '"vip" in x', "[vip]"),
                 ("{type: list}", 'not "vip" in x', "x != nil", "[x-1]"),
                 ("{type: counts}", "true", "x != nil", "{x-1: 1}"),
                 ("{type: counts}", "true", "sum(x) > 3", "{x: 4}"),
                 ("{type: counts, min: 6}", "true", "x != nil", "{x: 6}"),
                 ("{type: counts}", "true", "not x <= goods", "{mug: 3}"),
                 ("{type: timestamp}", "x > start + 1h", "x != nil", "in 7201s"),
                 ("{type: timestamp}", "x > now + 2h", "x != nil", "in 7201s"),
                 ("{type: timestamp}", "x < now", "x != nil", '"2025-12-31T23:59:59Z"'))
        sources, lines = [], []
        for number, (attribute, when, rule, _) in enumerate(cases):
            sources.append(machine("A: {}", f"put: {{from: A, when: '{when}', requires: [x]}}, {END}",
                                   f"x: {attribute}, limit: {{type: integer, required: true}}, "
                                   "tags: {type: list}, goods: {type: counts}, start: {type: timestamp}",
                                   name=f"m{number}"))
            lines += [f"o create m{number} {{limit: 90, tags: [t], goods: {{mug: 2}}, start: in 1h}} -> A",
                      f"never o where {rule}", "explore", ""]
        row, _ = self.play(1, lines, *sources)
        self.assertEqual([found["flow"][1:] for found in row["explorations"]],
                         [[f"#> o put {{x: {value}}} -> A"] for *_, value in cases])
        self.play(0, [line[3:] for found in row["explorations"] for line in (*found["flow"], "")], *sources)

    def test_values_and_actors_from_the_flows_of_all_files(self):
        source = machine("A: {}", "end: {from: A, to: Z, when: actor != id, requires: [x, at]}",
                         "x: {type: integer}, at: {type: timestamp}")
        other = "#> c end {x: 77, at: in 3d} by eva !! not_found\n" + CHILD
        flow = self.fails([NEW, "wait 1h", "never o where x * x > x + x + x", "explore"], source, other,
                          reason="never")
        self.assertEqual(flow[2:], ["o end {at: in 3d, x: 77} by eva -> Z"])

    def test_a_compared_attribute_has_two_values(self):
        cases = (("string", "{x: p-1}", 'x != "p-1"'), ("integer", "", "x > y"), ("timestamp", "", "x > y"))
        for type_, first, rule in cases:
            source = machine("A: {}", "end: {from: A, to: Z, requires: [x, y]}",
                             f"x: {{type: {type_}}}, y: {{type: {type_}}}")
            self.fails([f"o create m {first} -> A", f"never o where {rule}", "explore"], source, reason=rule)

    def test_an_integer_gets_the_result_of_a_formula(self):
        for when in "x = net + 490", "net * 149 / 100 = x and x > 0":
            source = machine("A: {}", f"end: {{from: A, to: Z, requires: [x], when: {when}}}",
                             "x: {type: integer}, net: {type: integer}")
            flow = self.fails(["o create m {net: 1000} -> A", "never o = Z", "explore"], source,
                              reason="never")
            self.assertEqual(flow[1:], ["o end {x: 1490} -> Z"])

    def test_values_are_traced_through_set(self):
        """Each case has the assignments of two events, a rule, and the amount that breaks the rule."""
        cases = (("sum: sum + x", "", "sum > total", 901), ("sum: x", "", "sum > 100", 101),
                 ("total: total - x", "", "total < 0", 901), ("copy: x", "sum: copy", "sum = 77", 77))
        names = "x", "sum", "total", "copy"
        for first, second, rule, amount in cases:
            source = machine("A: {}, B: {}", f"go: {{from: A, to: B, requires: [x], set: {{{first}}}}}, "
                             f"end: {{from: B, to: Z, set: {{{second or 'copy: 0'}}}}}",
                             ", ".join(f"{name}: {{type: integer}}" for name in names))
            flow = self.fails(["o create m {total: 900} -> A", f"never o where {rule}", "explore"], source,
                              reason=rule)
            self.assertEqual(flow[1], f"o go {{x: {amount}}} -> B")

    def test_traced_values_are_added_to_the_small_ones(self):
        source = machine("A: {}", "end: {from: A, to: Z, requires: [x], set: {sum: x}}",
                         "x: {type: integer}, sum: {type: integer, max: 5}")
        self.passes([NEW, "never o where sum > 100", "explore"], source)
        [tried] = self.found["tried"]
        self.assertEqual(sorted(tried["values"]), [-1, 0, 1, 4, 5, 6, 99, 100, 101])

    def test_values_are_traced_through_effects(self):
        source = machine("A: {}", "end: {from: A, to: Z, requires: [x], "
                         "then: [{order: other, event: end, with: {fee: x}}]}",
                         "x: {type: integer}, other: {type: string}")
        deposit = machine("A: {}", "end: {from: A, to: Z, requires: [fee], set: {kept: fee}, roles: []}",
                          "fee: {type: integer}, kept: {type: integer}, cents: {type: integer}", name="d")
        flow = self.fails(["p create d {cents: 500} -> A", "o create m {other: p} -> A",
                           "never p where kept > cents", "explore"], source, deposit, reason="never")
        self.assertEqual(flow[2:], ["o end {x: 501} -> Z"])

    def test_single_units(self):
        source = machine("A: {}", "back: {from: A, requires: [x], when: x <= goods, "
                         "set: {goods: goods - x, paid: paid + sum(goods * prices)}}, " + END,
                         "x: {type: counts}, goods: {type: counts}, prices: {type: amounts}, "
                         "paid: {type: integer}")
        flow = self.fails(["o create m {goods: {cup: 2, tea: 3}, prices: {cup: 950, tea: 10}} -> A",
                           "never o where paid = 1930 + 1920", "explore"], source, reason="never")
        self.assertEqual(flow[1], "o back {x: {tea: 1}} -> A")

    def test_rounding_per_line(self):
        """Only the full weight of both lines costs more than the rounded total: 498 + 449 > 946."""
        per_line = "sum((goods * prices + 500) / 1000)"
        source = machine("A: {}", f"create: {{accepts: [goods, prices], set: {{held: {per_line}}}}}, "
                         "end: {from: A, to: Z, requires: [picked], when: picked <= goods, "
                         "set: {lines: (picked * prices + 500) / 1000}}",
                         "goods: {type: counts, indexed: true}, picked: {type: counts}, "
                         "prices: {type: amounts}, lines: {type: amounts}, held: {type: integer}")
        lines = ["o create m {goods: {brie: 150, ham: 250}, prices: {brie: 2990, ham: 1990}} -> A",
                 "never o where sum(lines) > held", "explore"]
        self.assertTrue(self.passes(lines, source)[1])
        flow = self.fails(lines, source.replace(per_line, "(sum(goods * prices) + 500) / 1000"),
                          reason="never", then=["o = Z {held: 946, lines: {brie: 449, ham: 498}}"])
        self.assertEqual(flow[1:], ["o end {picked: {brie: 150, ham: 250}} -> Z"])

    def test_negative_numbers(self):
        source = machine("A: {}", "end: {from: A, to: Z, requires: [x], set: {sum: price + x}}",
                         "x: {type: integer}, sum: {type: integer}, price: {type: integer}")
        flow = self.fails(["o create m {price: 900} -> A", "never o = Z and o where sum < price", "explore"],
                          source, reason="never")
        self.assertEqual(flow[1:], ["o end {x: -1} -> Z"])

    def test_limits_in_another_machine(self):
        source = machine("A: {}, B: {}", "go: {from: A, to: B, requires: [x], set: {y: x}}, end: {from: B, "
                         "to: Z, then: [{order: other, event: end, with: {fee: y}, optional: true}]}",
                         "x: {type: integer}, y: {type: integer}, other: {type: string}")
        for bound, when, x in (", max: cents", "true", 501), (", max: 70", "true", 71), ("", "fee < 33", 33):
            bill = machine("A: {}", f"end: {{from: A, to: Z, requires: [fee], when: '{when}', "
                           "set: {kept: fee}}", f"fee: {{type: integer}}, kept: {{type: integer{bound}}}, "
                           "cents: {type: integer, required: true}", name="d")
            flow = self.fails(["p create d {cents: 500} -> A", "o create m {other: p} -> A",
                               "never o = Z and p = A", "explore o"], source, bill, reason="never")
            self.assertEqual(flow[2], f"o go {{x: {x}}} -> B")

    def test_slow_clients(self):
        source = machine("A: {timeout: {after: 3d, event: end}}, B: {timeout: {after: 5d, event: end}}",
                         "go: {from: A, to: B}, end: {from: [A, B], to: Z}")
        card = machine("A: {timeout: {after: 7d, event: end}}", END, name="card")
        flow = self.fails(["p create card -> A", NEW, "never o = B and p = Z", "explore o"], source, card,
                          reason="never", then=["o = B", "p = Z"])
        self.assertEqual(flow[2:4], ["wait 259199s", "o go -> B"])

    def test_both_sides_of_compared_times(self):
        """The order may also have to wait before it enters the state that has the condition."""
        start = ["o create m {at: now, days: 3} -> A", "wait 1h"]
        for when in ("now = at + 2d", "now - at > days * 1d", "(now - at) / 1d = 9",
                     "now > at + 1d and now < at + 1d + 5ms"):
            source = machine("A: {}, B: {timeout: {after: 1m, event: end}}, C: {}",
                             f"go: {{from: A, to: B}}, hit: {{from: B, to: C, when: {when}}}, "
                             "end: {from: [B, C], to: Z}", "at: {type: timestamp}, days: {type: integer}")
            self.fails([*start, "never o = C", "explore"], source, reason="never", then=["o = C"])
        self.fails([*start, "never o = A and o where now > at + 30d", "explore"], source, reason="never")

    def test_only_the_present_owner_sends(self):
        source = machine("A: {}", "drop: {from: A, set: {driver: nil}}, "
                         "end: {from: A, to: Z, roles: [driver]}", "driver: {type: string, indexed: true}",
                         more="owners: {driver: {is: driver}}")
        start = "o create m {driver: eva} -> A"
        self.assertEqual(self.fails([start, "explore"], source, reason="trapped")[1:], ["o drop -> A"])
        self.assertEqual(self.fails([start, "never o = Z", "explore"], source, reason="never")[1:],
                         ["o end by eva -> Z"])
        self.passes([start, "explore"], source.replace("[driver]", "[driver, support]"))

    def test_names_of_resources_are_values(self):
        source = machine("A: {}, B: {holds: [stock]}", "go: {from: A, to: B, requires: [goods]}, "
                         "end: {from: B, to: Z}", "goods: {type: counts}", more="resources: {stock: goods}")
        flow = self.fails(["put stock/mug 5", NEW, "never o = B", "explore"], source, reason="never")
        self.assertEqual(flow[2:], ["o go {goods: {mug: 1}} -> B"])

    def test_values_of_the_order_are_actors(self):
        source = machine("A: {}", "end: {from: A, to: Z, when: actor = owner}", "owner: {type: string}")
        for owner, written in ("eva", "eva"), ("Eva M", "{actor: Eva M}"), ("->", '{actor: "->"}'):
            flow = self.fails([f'o create m {{owner: "{owner}"}} -> A', "never o = Z", "explore"], source,
                              reason="never")
            self.assertEqual(flow[1:], [f"o end by {written} -> Z"])

    def test_actor_of_an_earlier_step(self):
        for other, actor in ("owner", "eva"), ('"boss"', "boss"):
            source = machine("A: {}, B: {}", f"go: {{from: A, to: B, when: actor = {other}}}, "
                             "end: {from: B, to: Z}", "owner: {type: string}")
            flow = self.fails(["o create m {owner: eva} -> A", "never o = Z", "explore"], source,
                              reason="never")
            self.assertEqual(flow[1:], [f"o go by {actor} -> B", "o end -> Z"])

    def test_a_stranger_is_an_actor(self):
        source = machine("A: {}", "end: {from: A, to: Z, when: actor != owner}", "owner: {type: string}")
        flow = self.fails(["o create m {owner: eva} -> A", "never o = Z", "explore"], source, reason="never")
        self.assertEqual(flow[1:], ["o end by actor-1 -> Z"])

    def test_no_client_is_the_timer(self):
        source = machine("A: {}", 'end: {from: A, to: Z, when: actor = "timer"}')
        self.assertEqual(self.passes([NEW, "explore allow-traps"], source), (1, True))

    def test_ids_that_are_not_words(self):
        source = machine("A: {}", "end: {from: A, to: Z, then: [{create: child, id: kid}]}",
                         "kid: {type: string}")
        child = TRAP.replace("machine: m", "machine: child")
        for id_ in "wait", "a/b", "a b", "#1":
            flow = self.fails([f'o create m {{kid: "{id_}"}} -> A', "explore"], source, child,
                              reason="trapped", then=[f'{{id: "{id_}"}} = B'])
            self.assertRegex(flow[-1], r"^\{id: .*\} go -> B$")

    def test_sequence_of_the_files_does_not_matter(self):
        source = machine("A: {}", "end: {from: A, to: Z, requires: [x]}", "x: {type: string}")
        others = [f"#> c end {{x: {name}}} !! not_found\n" + machine("A: {}", END, name=name)
                  for name in "vw"]
        for files in others, others[::-1]:
            flow = self.fails([NEW, "never o = Z", "explore"], source, *files, reason="never")
            self.assertEqual(flow[1:], ["o end {x: v} -> Z"])

    def test_unique_attribute_gets_an_unused_value(self):
        source = machine("A: {}, B: {}", "go: {from: A, to: B, requires: [key]}, end: {from: B, to: Z}",
                         "key: {type: string, unique: true}")
        flow = self.fails([NEW, "o go {key: key-1} -> B", "p create m -> A", "never o = B and p = B",
                           "explore"], source, reason="never")
        self.assertEqual(flow[3:], ["p go {key: key-2} -> B"])

    def test_created_orders_get_events_and_versions_do_not_count(self):
        source = machine("A: {}", "touch: {from: A}, end: {from: A, to: Z, then: [{create: child, id: kid}]}",
                         "kid: {type: string}")
        self.assertEqual(self.passes([NEW, "explore"], source, CHILD), (3, True))
        flow = self.fails([NEW, "never o.kid.7 = Z", "explore o o.kid.7"], source, CHILD, reason="never")
        self.assertEqual(flow[1:], ["o end -> Z", "o.kid.2 end -> Z"])

    def test_generated_id_may_mean_orders_in_two_states(self):
        source = machine("A: {}", "go: {from: A, set: {kid: nil}, then: [{create: child, id: kid}]}, " + END,
                         "kid: {type: string}")
        self.fails([NEW, "never o.kid.2 = A and o.kid.2 = Z", "explore"], source, CHILD, reason="broken")

    def test_resources_are_shared_and_part_of_a_situation(self):
        source = machine("A: {}, B: {holds: [stock]}",
                         f"take: {{from: A, to: B}}, use: {{from: B, to: A, spends: [stock]}}, {END}",
                         "goods: {type: counts}", more="resources: {stock: goods}")
        start = [f"{id_} create m {{goods: {{mug: 1}}}} -> A" for id_ in "op"]
        self.assertEqual(self.passes(["put stock/mug 2", start[0], "explore"], source), (8, True))
        self.passes(["put stock/mug 1", *start, "never o = B and p = B", "explore"], source)

    def test_times_count_from_now_and_counters_are_ignored(self):
        source = machine("A: {timeout: {at: due, event: go}}, B: {timeout: {after: 1h, event: back}}",
                         "go: {from: A, to: B, roles: [], set: {n: n + 1}}, "
                         "back: {from: B, to: A, roles: [], set: {due: now + 1d}}",
                         "due: {type: timestamp}, n: {type: integer}")
        self.assertEqual(self.passes(["o create m {due: in 1d} -> A", "explore"], source), (2, True))

    def test_timeouts_that_are_due_together(self):
        """They fire in the sequence in which they were set, and a rule is checked between them."""
        start = ["p create m -> A", NEW]
        self.passes([*start, "never o = B and p = A", "explore"], LINE)
        flow = self.fails([*start, "never o = A and p = B", "explore"], LINE, reason="never")
        self.assertEqual(flow, [*start, "wait 5m"])

    def test_wait_that_needs_several_lines(self):
        source = machine("A: {timeout: {at: due, event: end}}", "end: {from: A, to: Z, roles: []}",
                         "due: {type: timestamp}")
        flow = self.fails(["o create m {due: 2040-01-01T01:02:03.0045Z} -> A", "never o = Z", "explore"],
                          source, reason="never", then=["o = Z"])
        self.assertEqual(flow[1:], ["wait 3650d", "wait 1463d", "wait 3723s", "wait 5ms"])

    # -- What fails --------------------------------------------------------------------------------

    def test_shortest_sequence(self):
        source = COUNTER.replace("up:", "zoom: {from: A, set: {n: n + 5}}, up:")
        flow = self.fails([NEW, "never o where n = 11", "explore"], source,
                          reason="broken rule: never o where n = 11", then=["o = A {n: 11}"])
        self.assertEqual(len(flow), 4)

    def test_trap(self):
        flow = self.fails([NEW, "explore"], TRAP, reason="order o is trapped: from B")
        self.assertEqual(flow, [NEW, "o go -> B"])
        self.assertEqual(self.advice[0], "  never accepted: m out from B when n > 0")
        self.assertIn("send it in any flow", self.advice[1])
        self.assertEqual(self.play(1, [NEW, "explore"], TRAP)[0]["explorations"][0]["never_accepted"],
                         [{"machine": "m", "event": "out", "from": ["B"], "when": "n > 0"}])
        # A rule is reported first, and a trap is found even if the search is not complete.
        self.fails([NEW, "never o = Z", "explore"], TRAP, reason="never o = Z")
        endless = TRAP.replace("go:", "up: {from: A, set: {n: n - 1}}, go:")
        self.fails([NEW, "explore 20"], endless, reason="trapped")

    def test_condition_on_now_is_no_exit(self):
        source = machine("A: {}", "end: {from: A, to: Z, when: now <= due}", "due: {type: timestamp}")
        self.fails(["o create m {due: in 1d} -> A", "explore"], source, reason="trapped",
                   then=["o end !! invalid_transition"])

    def test_trap_next_to_an_unbounded_sum(self):
        """Each case has the words of an event that blocks `end`, and those of `end`."""
        cases = (("set: {locked: true}", "when: locked = nil and sum >= 0"),
                 ("set: {sum: sum + 1000}", "when: sum < 1000"),
                 ("set: {driver: nil}", "when: sum >= 0, roles: [driver]"),
                 ("then: [{order: kid, event: end}]", "when: sum >= 0, then: [{order: kid, event: end}]"),
                 ("removes: {stock: goods}", "removes: {stock: goods}"))
        start = ["put stock/mug 1", "c create child -> A",
                 "o create m {driver: eva, kid: c, goods: {mug: 1}} -> A"]
        for block, end in cases:
            source = machine("A: {}", f"block: {{from: A, {block}}}, end: {{from: A, to: Z, {end}}}, "
                             "tip: {from: A, requires: [x], when: x > 0, set: {sum: sum + x}}, "
                             "lose: {from: A, removes: {stock: goods}}",
                             "x: {type: integer}, sum: {type: integer}, locked: {type: boolean}, "
                             "driver: {type: string, indexed: true}, kid: {type: string}, "
                             "goods: {type: counts}", more="owners: {driver: {is: driver}}")
            flow = self.fails([*start, "explore 200 o"], source, CHILD, reason="order o is trapped")
            self.assertEqual(flow[3:], ["o block -> A"])

    def test_time_reaches_a_rule_through_set(self):
        for formula, rule in ("at: now", "at > due"), ("fee: (now - due) / 1d * 500", "fee > 5000"):
            source = machine("A: {}", f"end: {{from: A, to: Z, set: {{{formula}}}}}",
                             "due: {type: timestamp}, at: {type: timestamp}, fee: {type: integer}")
            self.fails(["o create m {due: in 7d} -> A", f"never o where {rule}", "explore"], source,
                       reason=rule)

    def test_undecided_trap_is_not_complete(self):
        """The search cannot find the time of a condition on the hour of the day, or on a sent value."""
        for words in "when: now - now / 1d * 1d > 8h", "requires: [x], when: x <= now and x > due + 1d":
            source = machine("A: {}", f"end: {{from: A, to: Z, {words}}}",
                             "due: {type: timestamp}, x: {type: timestamp}")
            lines = ["o create m {due: now} -> A", "explore"]
            self.assertEqual(self.passes(lines, source), (1, False))
            self.assertEqual(self.found["undecided"], {"order": "o", "state": "A"})
        self.assertIn("not complete\n  not reached: some times that a condition compares with `now`; the 1 "
                      "entry below; so it is unknown whether order o can always end from A",
                      self.play(0, lines, source, output="table")[0])

    def test_no_trap_without_certainty(self):
        """The search stops before the end, the end depends on the clock, or there is no final state."""
        far = COUNTER.replace("to: Z", "to: Z, when: n > 100")
        self.assertEqual(self.passes([NEW, "explore 20"], far), (20, False))
        late = machine("A: {}", "end: {from: A, to: Z, when: now > due}", "due: {type: timestamp}")
        self.passes(["o create m {due: in 1d} -> A", "explore"], late)
        waiting = machine("A: {}", "end: {from: A, to: Z, then: [{order: other, event: end}]}",
                          "other: {type: string}", name="w")
        self.passes(["o create m {due: in 1d} -> A", "p create w {other: o} -> A", "explore p"], late,
                    waiting)
        self.passes([NEW, "explore"], machine("A: {}, B: {}", "go: {from: A, to: B}, back: {from: B, to: A}"))

    def test_refused_timeout(self):
        source = machine("A: {}, B: {timeout: {after: 1h, event: end}}, Y: {final: true, has: [x]}",
                         "go: {from: A, to: B, requires: [x]}, edit: {from: B, accepts: [x]}, "
                         "end: {from: B, to: Y}", "x: {type: string}")
        flow = self.fails([NEW, "explore"], source, then=["o = B"],
                          reason="order o in B is refused: end !! invalid_attribute {attribute: x, why: has}")
        self.assertEqual(flow[1:], ["o go {x: x-1} -> B", "o edit {x: nil} -> B", "wait 1h"])
        doubling = machine("A: {timeouts: [{after: 1s, event: tick}]}",
                           "tick: {from: A, set: {n: n + n}}, " + END, "n: {type: integer}")
        flow = self.fails([f"o create m {{n: {2**60}}} -> A", "explore"], doubling, reason="why: max")
        self.assertEqual(len(flow), 4)

    # -- Output and limits -------------------------------------------------------------------------

    def test_values_come_from_the_conditions_of_a_created_order(self):
        """Only the created order knows which amounts lead to the forbidden state."""
        for when, sent, amount in (("cents >= 700 and cents <= 710", "", r"7[01]\d"),
                                   ("cents > least", ", least: 800", "801"),
                                   ("cents = least", ", least: fee", "930")):
            refund = machine("A: {}", f"create: {{when: {when}}}, {END}",
                             "cents: {type: integer}, least: {type: integer}", name="refund")
            effect = f"then: [{{create: refund, id: slip, with: {{cents: paid{sent}}}}}]"
            for ask in "requires: [paid]", "requires: [asked], set: {paid: asked}":
                source = machine("A: {}, B: {}, C: {}", f"ask: {{from: A, to: B, {ask}}}, "
                                 f"repay: {{from: B, to: C, {effect}}}, end: {{from: [A, B, C], to: Z}}",
                                 "asked: {type: integer}, paid: {type: integer}, fee: {type: integer}, "
                                 "slip: {type: string}")
                flow = self.fails(["o create m {fee: 930, slip: r} -> A", "never o = C", "explore"],
                                  source, refund, reason="broken rule")
                self.assertRegex(flow[-2], rf"ask \{{\w+: {amount}\}}")

    def test_lists_of_a_search_that_passes(self):
        source = machine("A: {}, B: {}", "go: {from: A, to: B, when: n > 0}, end: {from: [A, B], to: Z, "
                         "then: [{order: other, event: end, optional: true}]}",
                         "n: {type: integer}, other: {type: string}")
        lines = ["o create m {other: p} -> A", "explore"]
        out, _ = self.play(0, lines, source, output="table")
        self.assertEqual(out.splitlines()[:3], [
            "0.yaml:2: explored 2 situations, complete for the tried values",
            "  never accepted: m go from A when n > 0",
            "  optional effect refused: end, sent by m end: not_found"])
        self.assertEqual(self.play(0, lines, source, output="table")[0], out)

    def test_values_and_gaps_are_listed(self):
        source = machine("A: {}", "up: {from: A, requires: [x, at], when: x = n + 1, set: {n: x}}, "
                         "end: {from: A, to: Z, when: n * n = 10000}",
                         "n: {type: integer}, x: {type: integer}, at: {type: timestamp}")
        flow = [NEW, "explore 30"]
        self.assertNotIn("tried: ", self.play(0, flow, source, output="table")[0])
        lines = self.play(0, flow, source, output="table", options=["--show-tried"])[0].splitlines()
        self.assertEqual(lines[1], "  not reached: some sequences of 30 or more steps; the 1 entry below; "
                                   "so it is unknown whether order o can always end from A")
        self.assertEqual(lines[3], '  tried: m at ["now + 1h"]')
        self.assertRegex(lines[4], r"^  tried: m x \[1, 0, 2, .*\] and more$")

    def test_rules_that_read_now_are_listed(self):
        source = machine("A: {}", END, "due: {type: timestamp}")
        lines = ["o create m {due: in 1h} -> A", "never o where due = nil", "never o where now < due - 2h",
                 "explore"]
        self.passes(lines, source)
        self.assertEqual(self.found["rules_on_now"], [lines[2]])
        self.assertIn(f"only at the times that the search visited: {lines[2]}\n",
                      self.play(0, lines, source, output="table")[0])

    def test_keep_applies_to_the_pasted_flow_but_not_to_the_search(self):
        source = machine("A: {timeout: {after: 60d, event: go}}, B: {}",
                         "go: {from: A, to: B, roles: []}, end: {from: [A, B], to: Z}", more="keep: 7d")
        self.fails([NEW, "p create m -> A", "o end -> Z", "never o = Z and p = B", "explore"], source,
                   reason="never", then=["o = nil"])

    def limit(self, lines, *sources):
        self.assertFalse(self.passes(lines, *sources)[1])
        return self.found["limit"]

    def test_limits(self):
        chain = machine("A: {}", "end: {from: A, to: Z, then: [{create: m, id: k}]}", "k: {type: string}")
        self.assertEqual(self.limit([NEW, "explore"], chain), "orders")
        names = [f"a{number}" for number in range(7)]
        wide = machine("A: {}", f"end: {{from: A, to: Z, accepts: [{', '.join(names)}], "
                       f"when: {' and '.join(f'{name} = true' for name in names)}}}",
                       ", ".join(f"{name}: {{type: boolean}}" for name in names))
        self.assertEqual(self.limit([NEW, "explore"], wide), "values")
        distant = machine("A: {timeout: {at: due, event: end}}", "end: {from: A, to: Z, roles: []}, "
                          "create: {set: {due: now + 3650d * 1000}}", "due: {type: timestamp}")
        self.assertEqual(self.limit([NEW, "explore"], distant), "time")

    def test_progress_on_a_terminal(self):
        reader, terminal = pty.openpty()
        self.addCleanup(os.close, reader)
        files = self.files([NEW, "explore 3000000"], [COUNTER])
        with harness.Process([CTL, "machine", "test", *files], cwd=self.directory, stderr=terminal) as ctl:
            os.close(terminal)
            try:
                shown = b""
                while b"found" not in shown:  # The compiler's warnings come first.
                    self.assertTrue(select.select([reader], [], [], harness.HANG)[0])
                    shown += os.read(reader, 100)
                self.assertRegex(shown, rb"(?m)^\rexplore: \d+ situations found")
            finally:
                ctl.kill()

    # -- The shipped definitions -------------------------------------------------------------------

    def test_a_meal_is_cancelled_on_its_way(self):
        names = "meal", "charge", "trip", "guest", "provider", "notice"
        row, _ = self.play(0, [], *(harness.definition(f"meals/{name}").read_text() for name in names))
        self.assertNotIn({"machine": "meal", "event": "cancel", "from": ["ON_THE_WAY"]},
                         row["explorations"][0]["never_accepted"])

    def test_rules_of_the_latest_order_fail_for_version_3(self):
        flow = harness.definition("order").read_text().partition("\nmachine:")[0].rpartition("\n#\n")[2]
        lines = [line[3:] for line in flow.splitlines() if line.startswith("#> ") and "!!" not in line]
        old = "machine:" + harness.definition("order@3").read_text().partition("\nmachine:")[2]
        self.fails(lines, old, reason="refund_cents")
