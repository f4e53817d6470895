"""
Goal: with the files in cluster/monitoring, every query of the dashboard has a result and Prometheus
accepts the rules.
Method: run Prometheus with a working cluster and a gateway, and send it the queries of the dashboard.
"""

import json
import re
import shutil
import unittest
import urllib.parse
import urllib.request

import pytest

import harness
from harness import eventually
from harness.gate import Gate

MONITORING = harness.ROOT / "cluster" / "monitoring"
CONFIGURATION = """
global: {scrape_interval: 1s, evaluation_interval: 1s}
scrape_configs:
  - {job_name: quorder, static_configs: [{targets: %s}]}
  - {job_name: quorder-gate, static_configs: [{targets: ['%s']}]}
rule_files: ['%s']
"""
SEAT = """
machine: seat
version: 1
initial: TAKEN
attributes: {seat: {type: string}}
resources: {seat: seat}
states: {TAKEN: {holds: [seat]}, LEFT: {final: true}}
events: {leave: {from: TAKEN, to: LEFT}}
"""
REFUND = (harness.ROOT / "cluster/definitions/shop/refund.yaml").read_text()


@unittest.skipUnless(shutil.which("prometheus"), "prometheus is not installed")
class Monitoring(harness.Test):
    machines = (harness.TOGGLE, SEAT, REFUND)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        place = cls.cluster.directory / "prometheus"
        place.mkdir()
        key = place / "webhook.key"
        key.touch(mode=0o600)
        key.write_text("0123456789abcdef" * 2)
        cls.gate = Gate(cls.cluster, "--webhook-key", key,
                        "--webhook-allow", f"http://127.0.0.1:{cls.cluster.base + 11}", port=11)
        cls.addClassCleanup(cls.gate.stop)
        (place / "prometheus.yml").write_text(CONFIGURATION % (
            json.dumps(cls.cluster.addresses()), cls.gate.monitor, MONITORING / "alerts.yml"))
        cls.address = f"127.0.0.1:{cls.cluster.base + 10}"
        with open(place / "log", "wb") as log:
            process = harness.Process(
                ["prometheus", f"--config.file={place}/prometheus.yml",
                 f"--storage.tsdb.path={place}/data",
                 f"--web.listen-address={cls.address}"], stdout=log, stderr=log)
        cls.addClassCleanup(process.wait)
        cls.addClassCleanup(process.terminate)

    def ask(self, path, **query):
        """Returns the answer of Prometheus, or None while it does not answer."""
        try:
            with urllib.request.urlopen(f"http://{self.address}/api/v1/{path}?"
                                        + urllib.parse.urlencode(query), timeout=10) as answer:
                return json.load(answer)["data"]
        except OSError:
            return None

    def test_each_query_of_the_dashboard_has_a_result(self):
        panels = json.loads((MONITORING / "dashboard.json").read_text())["panels"]
        left = [target["expr"].replace("$job", "quorder").replace("$__rate_interval", "30s")
                .replace("$cluster", "")  # Grafana's value if no target has this label.
                for panel in panels for target in panel["targets"]]
        self.assertGreater(len(left), 20)
        client = self.cluster.client(self.rng)
        client.call("consumer.put", name="mail", url=f"http://{self.gate.listen}/absent")
        client.call("order.create", id="r-1", machine="refund",
                    attributes={"payment_id": "p-1", "about": "o-1", "failures": 24})
        client.call("order.take", machine="refund", state="DUE", event="take")
        client.call("order.transition", id="r-1", event="give_back")
        client.call("backup.log", drill_passed=True)
        made = iter(range(10**6))

        def answered():
            client.call("order.create", id=f"o-{next(made)}", machine="toggle")
            client.call("order.get", id="o-0")
            self.gate.ask("GET", "/orders/o-0")
            self.refused(200, client.call, "order.get", id="absent")
            left[:] = [query for query in left if not (self.ask("query",
                                                                query=query) or {}).get("result")]
            return not left

        eventually(answered, what=left)
        client.close()

    def test_the_gateway_has_the_metrics_of_the_rules(self):
        wanted = set(re.findall(r"quorder_gate_\w+", (MONITORING / "alerts.yml").read_text()))
        self.assertTrue(wanted)
        for name in wanted:
            eventually(lambda name=name: (self.ask("query", query=name) or {}).get("result"), what=name)

    def test_rules_are_accepted(self):
        def rules():
            answer = self.ask("rules")
            return answer and answer["groups"][0]["rules"]

        self.assertGreater(len(eventually(rules, what="Prometheus")), 10)
        eventually(lambda: all(rule["health"] == "ok" for rule in rules() or [{"health": "unknown"}]),
                   what="the evaluation of each rule")


@pytest.mark.needs("promtool")
@pytest.mark.parametrize("name", ["alerts_test.yml", "alerts_days_test.yml", "alerts_clusters_test.yml",
                                  "alerts_weeks_test.yml"])
def test_alerts(name):
    harness.run(["promtool", "test", "rules", harness.ROOT / "tests/system/operations" / name], check=True)


def test_no_rule_or_panel_mixes_clusters():
    rules = re.sub("#.*", "", (MONITORING / "alerts.yml").read_text())
    rules = rules.replace('cluster=""} and on ()', "")  # A gateway without the label belongs to any cluster.
    groupings = re.findall(r"\b(?:by|on) \((?!cluster\b).*?\) \w*|\b(?:sum|min|max|count)\(", rules)
    assert groupings == ["on (job) ", "on (instance) count_over_time", "on (job) absent"]  # All in QuorderNoLeader.
    for panel in json.loads((MONITORING / "dashboard.json").read_text())["panels"]:
        for target in panel["targets"]:
            assert not re.findall(r'quorder_\w+\b(?!{cluster="\$cluster")', target["expr"])
