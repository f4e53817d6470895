"""
Goal: quorder-bench and quorder-replay work in a cluster that has other versions of their built-in machines.
Method: one node gets the version of the last release's tool, or the definitions that the quickstart stores.
"""

import json

import harness
from harness import BUILD, ROOT
from release import updates

pytestmark = updates.MARKS


class Tools(harness.Test):
    nodes = 1

    def run_tool(self, build, name, *words):
        return json.loads(harness.output([build / "tools" / name / f"quorder-{name}", "--quiet", "-o", "json",
                                          "--endpoints", self.cluster.address(1), *words]))

    def replay(self, build, prefix):
        report = self.run_tool(build, "replay", "--made", "200", "--prefix", prefix)
        return {key: report[key] for key in ("orders_by_ending", "events", "acknowledged", "refused")}


class EarlierVersions(Tools):
    def test_replay(self):
        self.assertEqual(self.replay(updates.LAST_BUILD, "old-"), self.replay(BUILD, "new-"))


class Quickstart(Tools):
    machines = [path.read_text() for path in sorted(ROOT.glob("cluster/definitions/*.yaml"))]

    def test_replay(self):
        self.assertGreater(self.replay(BUILD, "new-")["acknowledged"], 200)

    def test_bench(self):
        for options in ("--workload", "shop", "--articles", "5"), ("--orders", "20"):
            report = self.run_tool(BUILD, "bench", "-c", "2", "-n", "2", "--warmup", "0", "-s", "1", *options)
            self.assertEqual(report["errors"], 0)
            self.assertGreater(report["ops"], 0)
