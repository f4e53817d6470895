"""
Goal: src/wire/results.txt and errors.txt describe exactly what nodes answer, and everything that is
generated from them is current.
Method: tour.py calls every method on a real node. Each answer must fit its description, and each described
key and error must occur in some answer.
"""

import difflib
import pathlib
import re
import tempfile
import unittest

import programs
import sources
from description import ERRORS, RESULTS, ROOT, Description
from manual import Manual
from pages import REFERENCE

# These keys appear only while a member fetches the state of another one, or has a different state.
RARE_KEYS = {"member.fetched", "member.fetching", "member.fetch_rate", "member.differs_at"}
# This key needs 1 MiB of consumers: see tests/system/gate/outbound/deliveries_test.py.
RARE_KEYS.add("Consumers.cursor")
# Only the notifications of a subscription have these keys: see tests/system/gate/access/owners_test.py.
RARE_KEYS |= {"Event.owners", "Event.former_owners"}
# This key needs thousands of resources: see tests/system/orders/costly_test.py.
RARE_KEYS.add("Event.shortened")
# These need a setting or a tool: see leads_last_test.py and versions_test.py in tests/system/members.
RARE_KEYS |= {"member.leads_last", "ClientConnection.version", "Status.older_tools", "tool.name",
              "tool.version", "tool.address"}
# This key needs a flipped bit: see tests/system/storage/damage_test.py.
RARE_KEYS.add("member.damaged")
# This key needs a backlog: see tests/system/orders/lag_test.py.
RARE_KEYS.add("Consumer.lag_incomplete")
# These need an expired event: see tests/system/orders/keep_waits_test.py.
RARE_KEYS |= {"kept.waits_for", "kept.waits_until"}
# This key needs a wrong migration: see tests/system/versions/replaces_test.py.
RARE_KEYS.add("Migration.replaced")
# These need zone files that change: see tests/system/versions/zones_test.py.
RARE_KEYS |= {"Machine.zones", "Plan.zone_updates", "zone_update.zone", "zone_update.stored_release",
              "zone_update.release", "zone_update.differs_at"}
# This key needs a pause: see tests/system/orders/outage_test.py.
RARE_KEYS.add("Status.timeouts_paused")
# This key needs a wrong clock: see tests/system/members/clock_jumps_test.py.
RARE_KEYS.add("Status.doubted_time")
# This key needs a restore: see tests/system/storage/closed_test.py.
RARE_KEYS.add("Status.closed")
# This key needs a network address: see tests/system/members/network_access_test.py.
RARE_KEYS.add("Status.insecure")
# This key needs an undo: see tests/system/ctl/undo_test.py.
RARE_KEYS.add("Event.undoes")
# This error needs a log that is long enough to be truncated.
RARE_ERRORS = {("backup.log", "not_found")}


class Reference(unittest.TestCase):
    maxDiff = None

    @classmethod
    def setUpClass(cls):
        cls.description = Description(RESULTS, ERRORS)
        cls.manual = Manual(cls.description, programs.tables())
        cls.results = [one for one in cls.manual.answers if not one.error]

    def test_every_method_has_a_description_a_section_and_an_example(self):
        self.assertEqual(self.manual.incomplete_methods(), [])
        for method, path in self.manual.pages.homes.items():
            self.assertIn(f"\n## {method}\n", path.read_text())

    def test_answers_fit_their_description(self):
        found = {one for answer in self.results
                 for one in self.description.check(answer.method, answer.result)}
        self.assertEqual(found, set())

    def test_every_described_key_occurs(self):
        seen = set()
        for answer in self.results:
            self.description.check(answer.method, answer.result, seen)
        described = {f"{record.name}.{key.name}" for record in self.description.records.values()
                     for key in record.keys if record.name not in ("common", "any_error")}
        self.assertEqual(described - seen - RARE_KEYS, set())

    def test_every_key_of_the_encoders_is_described(self):
        """Finds optional keys that the tour does not provoke."""
        described = {key.name for record in self.description.records.values() for key in record.keys}
        source = "".join((ROOT / "src" / name).read_text()
                         for name in ("wire/response.c", "wire/answers.c", "server/machines/migrate.c",
                                      "server/machines/plan.c"))
        written = set(re.findall(r'\b[A-Z][A-Z_0-9]*\((?:wire_\w+, )?"(\w+)"', source))
        written |= set(re.findall(r'\b(?:put_\w+\(buf|wire_put_key\(out), "(\w+)"', source))
        self.assertEqual(written - described, set())
        self.assertEqual({one.split(".")[1] for one in RARE_KEYS} - written, set())

    def test_the_listed_errors_are_those_that_occur(self):
        listed = {(method, code) for method, one in self.description.methods.items() for code in one.errors}
        self.assertEqual({(one.method, one.error) for one in self.manual.answers if one.error},
                         listed - RARE_ERRORS)

    def test_the_comparison_finds_differences(self):
        order = next(one.result for one in self.results if one.method == "order.get")
        changed = {**order, "colour": "red", "final": 0, "allowed": [1], "deadline": {"at": 1}}
        del changed["state"]
        self.assertEqual(self.description.check("order.get", changed), [
            "order.get.colour is not described", "order.get.state is missing",
            "order.get.final has the wrong type: 0", "order.get.allowed[] has the wrong type: 1",
            "order.get.deadline.event is missing"])

    def test_details_of_errors_fit_their_description(self):
        found = set()
        for answer in (one for one in self.manual.answers if one.error):
            details = {key: one for key, one in answer.details.items() if key not in ("code", "applied")}
            record = self.description.details(self.description.errors[answer.error])
            found.update(self.description.differences_of_keys(details, record, answer.error, set()))
        # A conflict on a resource has `capacity` instead.
        self.assertEqual(found, {"version_conflict.version is missing", "version_conflict.state is missing"})

    def test_errors_that_differ_from_the_encoder_are_rejected(self):
        first, *others = self.manual.tables["errors"]
        for changed in ([], [{**first, "number": 199}], [{**first, "keys": [*first["keys"], "colour"]}],
                        [{**first, "required": first["keys"]}]):
            with self.assertRaisesRegex(ValueError, "differs from the encoder in .*bad_request"):
                self.description.check_errors(changed + others)

    def test_every_limit_is_explained(self):
        rows = self.manual.pages.filled(REFERENCE / "limits.md").splitlines()
        self.assertEqual([row for row in rows if row.endswith("| |")], [])

    def test_a_new_key_can_be_binary_or_a_list_of_numbers(self):
        keys = "    sizes  [int]  New.\n    visits  [time]  New.\n    photo  bin  New.\n"
        with tempfile.TemporaryDirectory() as folder:
            path = pathlib.Path(folder, "results.txt")
            path.write_text(re.sub(r"type Order:.*\n", lambda line: line[0] + keys, RESULTS.read_text()))
            code = "".join(sources.files(Description(path, ERRORS), self.manual.tables).values())
        declarations = ("List<Long> sizes", "List<Instant> visits", "byte[] photo", "Visits []time.Time",
                        "photo: Uint8Array", "photo: bytes")
        self.assertEqual([one for one in declarations if one not in code], [])
        fields = (ROOT / "src/client/java/src/main/java/io/quorder/Fields.java").read_text()
        for method in re.findall(r'from\.(\w+)\("', code):
            self.assertIn(f" {method}(String key", fields)

    def test_generated_files_are_current(self):
        changes = []
        files = {**sources.files(self.description, self.manual.tables), **self.manual.files()}
        for path, text in sources.outdated(files).items():
            present = path.read_text() if path.exists() else ""
            changes += difflib.unified_diff(present.splitlines(True), text.splitlines(True), str(path), n=0)
        self.assertFalse(bool(changes), "run tools/generator/update:\n" + "".join(changes[:100]))
