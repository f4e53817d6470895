"""
Goal: the pages for operators explain every alert, setting and log event, and the installed manual has
no dead link. reference_test.py checks that their generated parts are current.
Method: compare the pages with the alerting rules, the programs and the source. Install the build into a
temporary directory, and follow each link there.
"""

import pathlib
import re
import subprocess
import tempfile
import unittest

import yaml

import harness
import operations
from description import ROOT
from pages import REFERENCE
from programs import BUILD


def prose(page):
    return re.sub(r"^ *```.*?^ *```", "", page.read_text(), flags=re.S | re.M)


def anchors(page):
    return {re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-")
            for title in re.findall(r"^#+ (.*)", prose(page), re.M)}


def dead_links(top):
    found = []
    for page in sorted(top.rglob("*.md")):
        for path, anchor in re.findall(r"\]\(([^)#:\s]*)(?:#([^)]*))?\)", re.sub(r"`.*?`", "", prose(page))):
            target = (page.parent / path).resolve() if path else page
            if not (target.is_relative_to(top) and target.exists()) or (
                    anchor and target.suffix == ".md" and anchor not in anchors(target)):
                found.append(f"{page.relative_to(top)}: {path}#{anchor}")
    return found


class Pages(unittest.TestCase):
    maxDiff = None

    def test_each_alert_has_its_severity_and_an_action(self):
        groups = yaml.safe_load((ROOT / "cluster/monitoring/alerts.yml").read_text())["groups"]
        rows = re.findall(r"^\| `(Quorder\w+)` \| (\w+) \| [^|]+ \| [^|]+ \|$",
                          (ROOT / "docs/operate/monitoring.md").read_text(), re.M)
        self.assertEqual(sorted(rows), sorted((rule["alert"], rule["labels"]["severity"])
                                              for group in groups for rule in group["rules"]))

    def test_each_setting_is_described(self):
        flags = operations.help_of("quorderd").split("Settings, in a file")[1].split("--help")[0]
        described = {line.split(":")[0] for lines, _ in operations.described_settings() for line in lines}
        self.assertEqual(described, {flag.replace("-", "_") for flag in re.findall(r"--([\w-]+)", flags)})

    def test_each_log_event_has_a_meaning(self):
        explained = re.findall(r"^\| `(\w+)` \|[^|]*\|[^|]*\| \S.* \|$",
                               (REFERENCE / "log-events.md").read_text(), re.M)
        self.assertEqual(explained, sorted(operations.logged_events()))


class Installed(unittest.TestCase):
    maxDiff = None

    def install(self, component):
        top = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="quorder manual "))).resolve()
        harness.run(["cmake", "--install", BUILD, "--component", component, "--prefix", top],
                    stdout=subprocess.DEVNULL, check=True)
        return top

    def test_the_whole_manual_is_installed_with_working_links(self):
        top = self.install("Unspecified")
        for source in (ROOT / "docs").rglob("*.md"):
            installed = top / "share/quorder" / source.relative_to(ROOT)
            code = [re.findall(r"```.*?```", one.read_text(), re.S) for one in (source, installed)]
            self.assertEqual(*code)
        self.assertTrue((top / "share/quorder/definitions/schema.json").exists())
        self.assertIn("](../../monitoring/alerts.yml)",
                      (top / "share/quorder/docs/operate/monitoring.md").read_text())
        self.assertEqual(dead_links(top), [])

    def test_the_protocol_of_the_client_library_has_working_links(self):
        top = self.install("client")
        self.assertIn("reference/errors.md", (top / "share/doc/quorder/PROTOCOL.md").read_text())
        self.assertEqual(dead_links(top), [])
