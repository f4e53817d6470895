"""
Goal: the JSON Schema for definitions has the compiler's keywords, accepts valid definitions, and rejects
common mistakes.
Method: compare it with the vocabularies in the compiler's source. Validate the shipped definitions and those
of the manual. Give the same mistakes to the schema and to `machine check`.
"""

import json
import re
import unittest

import jsonschema
import yaml

import harness
from harness import ROOT
from system.manual import page

SCHEMA = json.loads((ROOT / "cluster/definitions/schema.json").read_text())
COMPILER = "".join(path.read_text() for path in ROOT.glob("src/machine/language/*.c"))
VALID = """
machine: door
version: 1
initial: OPEN
attributes: {key: {type: string}}
states: {OPEN: {timeout: {after: 1h, event: shut}}, SHUT: {final: true}}
events: {shut: {from: OPEN, to: SHUT, accepts: [key]}}
"""
MISTAKES = {"initial: OPEN": "", "version: 1": "version: 0", "door": "a door", "string": "text",
            "1h": "1 hour", "after: 1h, ": "", "true": "'true'", "from: OPEN, ": "", "accepts": "accept",
            "[key]": "key", "events:": "calendars: {c: {zone: UTC, closed: [sunday]}}\nevents:",
            "to: SHUT": "to: SHUT, then: [{order: key}]"}


def strings(code):
    return sorted(re.findall(r'"(\w+)"', code))


class Loader(yaml.SafeLoader):
    """Keeps dates as strings, like YAML 1.2 and the editors that use the schema."""

    yaml_constructors = yaml.SafeLoader.yaml_constructors | {
        "tag:yaml.org,2002:timestamp": yaml.SafeLoader.construct_yaml_str}


def errors(source):
    return [one.message for one in jsonschema.Draft7Validator(SCHEMA).iter_errors(Loader(source).get_data())]


class Schema(unittest.TestCase):
    maxDiff = None

    def test_it_has_the_keywords_and_types_of_the_compiler(self):
        jsonschema.Draft7Validator.check_schema(SCHEMA)
        parts = {"top": SCHEMA, **SCHEMA["definitions"]}
        vocabularies = re.findall(r"struct vocabulary (\w+)_vocabulary = \{[^{]*\{([^}]*)", COMPILER)
        self.assertEqual({name: sorted(part["properties"]) for name, part in parts.items()
                          if part.get("additionalProperties") is False},
                         {name: strings(words) for name, words in vocabularies})
        self.assertEqual(sorted(parts["attribute"]["properties"]["type"]["enum"]),
                         strings(re.search(r"type_names\[\] = \{([^}]*)", COMPILER)[1]))

    def test_it_accepts_the_shipped_definitions_and_those_of_the_manual(self):
        files = {path.read_text() for path in ROOT.glob("cluster/**/*.yaml")}
        blocks = {block for path in ROOT.glob("docs/**/*.md")
                  for _, language, block in page.BLOCK.findall(path.read_text()) if language == "yaml"}
        for sources in files, blocks:
            definitions = [source for source in sources if re.search("^machine:", source, re.M)]
            self.assertTrue(definitions)
            for source in definitions:
                self.assertEqual(errors(source), [], source)

    def test_it_agrees_with_the_compiler_about_weeks_and_indexed_names(self):
        file = harness.directory("schema") / "lines.yaml"
        source = "keep: 2w" + VALID.replace("1h", "1w").replace(
            "{key:", "{goods: {type: counts, indexed: true}, prices: {type: amounts, indexed: true}, key:")
        file.write_text(source)
        harness.ctl("machine", "check", file)
        self.assertEqual(errors(source), [])

    def test_it_agrees_with_the_compiler_about_mistakes(self):
        file = harness.directory("schema") / "door.yaml"
        for source in VALID, *(VALID.replace(*mistake) for mistake in MISTAKES.items()):
            file.write_text(source)
            harness.ctl("machine", "check", file, status=0 if source == VALID else 4)
            self.assertEqual(not errors(source), source == VALID, source)
