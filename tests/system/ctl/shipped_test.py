"""
Goal: the shipped definitions are installed once each, and a newcomer cannot mix them up with the demos'.
Method: read the files in the source tree and in an installation, and store them in a node.
"""

import re
import unittest

import yaml

import harness
from harness import ROOT

CLUSTER = ROOT / "cluster"


class Files(unittest.TestCase):
    def test_no_file_is_a_copy_or_a_link_that_leaves_its_tree(self):
        prefix = harness.directory("shipped").resolve()
        harness.run(["cmake", "--install", harness.BUILD, "--component", "Unspecified", "--prefix", prefix],
                    capture_output=True, check=True)
        for top in CLUSTER, prefix / "share/quorder":
            files = {path.resolve() for path in top.glob("*/**/*.yaml")}
            self.assertIn(top / "definitions/order.yaml", files)
            self.assertEqual([path for path in files if not path.is_relative_to(top)], [])
            self.assertEqual(len({repr(yaml.safe_load(path.read_text())) for path in files}), len(files))

    def test_each_file_has_the_name_of_its_machine(self):
        for path in CLUSTER.glob("definitions/**/*.yaml"):
            self.assertEqual(yaml.safe_load(path.read_text())["machine"], path.stem)

    def test_the_demos_own_definitions_begin_at_version_1(self):
        paths = list(CLUSTER.glob("examples/demos/*/*.yaml"))
        self.assertTrue(paths)
        for path in paths:
            machine = yaml.safe_load(path.read_text())
            self.assertEqual(machine["machine"], path.stem.partition("@")[0])
            if not path.resolve().is_relative_to(CLUSTER / "definitions"):
                self.assertEqual(machine["version"], int(path.stem.partition("@")[2] or 1), path)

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
