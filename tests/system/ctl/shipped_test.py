"""
Goal: a newcomer is led to the latest version of each shipped definition, and released paths still work.
Method: search the help, the web page and the manual for older files. Store those without their first line,
which names the successor, and then with it. shipped.txt has the paths and checksums of release 0.4.0.
"""

import json
import re
import unittest

import yaml

import harness
from harness import ROOT


def version(path):
    return int(path.stem.partition("@")[2] or 1)


def successor(path):
    return path.with_name(f"{path.stem.partition('@')[0]}@{version(path) + 1}.yaml")


OLDER = sorted((path for path in ROOT.glob("cluster/machines/**/*.yaml") if successor(path).exists()),
               key=version)
GUIDES = ("README.md", "docs/**/*.md", "cluster/*/*.md", "src/client/*/README.md", "src/client/c/examples/*.c",
          "tools/ctl/**/*.c", "tools/gate/page/script/**/*.js", "tools/*/main.c", "include/*.md",
          "cluster/definitions/**/*.yaml", "cluster/packaging/archive/README.txt")
CLUSTER = ROOT / "cluster"
RELEASED = [line.split() for line in (ROOT / "tests/system/ctl/shipped.txt").read_text().splitlines()]


class Shipped(harness.Test):
    nodes = 1

    def test_guides_name_only_latest_versions(self):
        names = "|".join({path.stem.partition("@")[0] for path in OLDER})
        older = re.compile(rf"(?:cluster|quorder|\.\.)/machines\b|\b(?:{names})@\d+\.yaml")
        for pattern in GUIDES:
            paths = set(ROOT.glob(pattern)) - {ROOT / "docs/changelog.md"}
            self.assertTrue(paths, pattern)
            for path in paths:
                self.assertEqual(older.findall(path.read_text()), [], path)

    def test_older_files_name_their_successor_and_stay_repeats(self):
        for path in OLDER:
            first, rest = path.read_text().split("\n", 1)
            self.assertIn(f"# Superseded by {successor(path).name}.", first, path)
            stored = self.cluster.at(1).call("machine.put", source=rest)
            again = json.loads(self.ctl("machine", "put", path, "-o", "json").stdout)
            self.assertEqual((again["changed"], again["checksum"]), (False, stored["checksum"]), path)


class DeadLetters(harness.Test):
    nodes = 1

    def test_a_refund_of_version_1_migrates_and_is_redriven(self):
        self.ctl("machine", "put", CLUSTER / "machines/shop/refund.yaml")
        self.ctl("order", "create", "r-1", "refund", "-a", "payment_id=p-1", "-a", "about=o-1")
        self.ctl("machine", "put", CLUSTER / "machines/shop/refund@2.yaml")
        self.ctl("machine", "migrate", "refund", "--accept", "enters")
        node = self.cluster.at(1)
        for _ in range(2):
            for event in ["take", "give_back"] * 25:
                node.call("order.transition", id="r-1", event=event)
            self.assertIn("r-1", self.ctl("order", "list", "refund", "--state", "DEAD").stdout)
            node.call("order.transition", id="r-1", event="redrive")


class Files(unittest.TestCase):
    def check_tree(self, top):
        """The released paths have their definitions, and no file is a copy or a link that leaves `top`."""
        paths = [top / "machines" / path for _, path in RELEASED]
        rows = json.loads(harness.ctl("machine", "check", "-o", "json", *paths).stdout)
        self.assertEqual([row["checksum"] for row in rows], [checksum for checksum, _ in RELEASED])
        files = {path.resolve() for path in top.glob("*/**/*.yaml")}
        self.assertEqual([path for path in files if not path.is_relative_to(top)], [])
        self.assertEqual(len({repr(yaml.safe_load(path.read_text())) for path in files}), len(files))

    def test_released_paths_in_the_source(self):
        self.check_tree(CLUSTER)

    def test_released_paths_in_an_updated_installation(self):
        prefix = harness.directory("shipped").resolve()
        top = prefix / "share/quorder"
        (top / "machines").mkdir(parents=True)
        (top / "machines/order@4.yaml").write_text((CLUSTER / "machines/order@4.yaml").read_text())
        harness.run(["cmake", "--install", harness.BUILD, "--component", "Unspecified", "--prefix", prefix],
                    capture_output=True, check=True)
        self.check_tree(top)

    def test_the_latest_versions_have_plain_names_in_one_folder(self):
        latest = set(CLUSTER.glob("machines/**/*.yaml")) - set(OLDER)
        files = {path for path in CLUSTER.glob("definitions/**/*.yaml") if not path.is_symlink()}
        self.assertEqual({path.resolve() for path in latest}, files)
        for path in latest:
            machine = yaml.safe_load(path.read_text())
            self.assertEqual((machine["machine"], machine["version"]), (path.resolve().stem, version(path)))

    def test_the_demos_own_definitions_begin_at_version_1(self):
        paths = list(CLUSTER.glob("examples/demos/*/*.yaml"))
        self.assertTrue(paths)
        for path in paths:
            machine = yaml.safe_load(path.read_text())
            self.assertEqual(machine["machine"], path.stem.partition("@")[0])
            if not path.resolve().is_relative_to(CLUSTER / "definitions"):
                self.assertEqual(machine["version"], version(path), path)

    def test_the_readme_of_cluster_lists_each_entry(self):
        listed = re.findall(r"^\|[^|]+\| \[.*?\]\(([^/)]+)", (CLUSTER / "README.md").read_text(), re.M)
        self.assertCountEqual([*listed, "README.md"], [path.name for path in CLUSTER.glob("[!.]*")])


class Newcomer(harness.Test):
    nodes = 1

    def test_the_demos_replace_no_machine(self):
        for folder in (".", "shop", "meals"):
            self.ctl("machine", "put", *sorted((CLUSTER / "definitions" / folder).glob("*.yaml")))
        before = self.ctl("machine", "list").stdout
        for demo in ("shop", "meals", "books"):
            files = sorted((CLUSTER / "examples/demos" / demo).glob("*.yaml"))
            self.assertIn("only later versions", self.ctl("machine", "put", *files, status=4).stderr)
        self.assertEqual(self.ctl("machine", "list").stdout, before)
        self.ctl("order", "create", "o-1", "order", "-a", "customer_id=c-7", "-a", "total_cents:=1999",
                 "-a", "currency=EUR")
        self.assertIn("PAID", self.ctl("order", "transition", "o-1", "pay", "-a", "payment_id=p-1").stdout)
