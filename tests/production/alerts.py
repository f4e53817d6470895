"""Prometheus with the shipped rules, whose periods are shortened, and rule 4."""

import json
import urllib.request

import yaml

from harness.alerts import shorten
from production import journal
from production.deployment import COMPANIES, address, unit
from production.journal import Rule
from production.manual import adapt

FIRE_SECONDS = 75  # Nearly 20 minutes of the shipped rules.
# These report a past period, so they can outlast their step, and are no evidence for the next one.
RETROSPECTIVE = {"QuorderLeaderChanges", "QuorderSlow", "QuorderDiskSlow", "QuorderTimersLate",
                 "QuorderOverdue", "QuorderCleaningLate", "QuorderUnclean"}
# The shortened period of the first does not exceed the real minute between two copies. The second expects a
# drill on each day.
UNWATCHED = {"QuorderBackupCopyStalled", "QuorderBackupUnproven"}


class Alerts:
    def __init__(self, site):
        self.site, self.host, self.firing, self.targets = site, site.add_host(), set(), {}
        self.about_labels = set()  # The alerts that poison jobs and the backlog have raised so far.
        self.host.write("alerts.yml", adapt(shorten(site.manual.file("monitoring/alerts.yml")),
                                            {"time()": "scalar(soak_time_seconds)", "14 * 86400": "3600"}))
        settings = yaml.safe_load(site.manual.file("monitoring/prometheus.yml"))
        jobs = settings["scrape_configs"]
        jobs[0] |= yaml.safe_load(site.manual.block("monitoring", "credentials_file", {
            "/etc/prometheus/prometheus.token": site.give_token(self.host, "prometheus")}))
        jobs.append({"job_name": "clock"})
        for job in jobs:
            job.update(scrape_interval="2s", static_configs=[],
                       file_sd_configs=[{"files": [f"{job['job_name']}.json"]}])
        settings["global"] = {"evaluation_interval": "2s"}
        self.write_targets()
        file = self.host.write("prometheus.yml", yaml.dump(settings))
        self.host.add_service("prometheus", unit(
            f"prometheus --config.file={file} --storage.tsdb.path=/srv/quorder", "always")).start()

    def write_targets(self):
        site = self.site
        targets = {"quorder": list(map(address, site.members)), "clock": [COMPANIES.removeprefix("http://")],
                   "quorder-gate": [f"{one.host.ip}:7481" for one in site.gateways],
                   "quorder-relay": [f"{site.relay.host.ip}:7490"]}
        if targets != self.targets:
            self.targets = targets
            for job, places in targets.items():
                self.host.write(f"{job}.json", json.dumps([{"targets": places}]))

    def ask(self, path):
        with urllib.request.urlopen(f"http://{self.host.ip}:9090/api/v1/{path}", timeout=30) as answer:
            return json.load(answer)["data"]

    def sees_all(self):
        try:
            up = {one["labels"]["instance"] for one in self.ask("targets")["activeTargets"]
                  if one["health"] == "up"}
        except OSError:
            return False
        return up == {place for places in self.targets.values() for place in places}

    def active(self, *states):
        """Omits the alerts about shipping labels, whose causes are permanent."""
        found = {}
        for one in self.ask("alerts")["alerts"]:
            name = one["labels"]["alertname"]
            if one["labels"].get("machine") == "label":
                self.about_labels.add(name)
            elif one["state"] in states and name not in UNWATCHED:
                found[name] = one["labels"]
        return found

    def start_watching(self):
        journal.wait_until(lambda: self.sees_all() and not self.active("pending", "firing"), "Prometheus")
        journal.repeat(self.watch, 1)

    def watch(self):
        self.write_targets()
        has_fault, firing = journal.has_fault(), self.active("firing")
        for name in firing.keys() - self.firing:
            journal.note(f"  {name} fires")
            if firing[name]["severity"] == "page" and not has_fault:
                journal.report(Rule.ROUTINE, f"{name} pages without a fault", firing[name])
        self.firing = set(firing)

    def require_one(self, harm, meanwhile=lambda: None):
        """Lets the harm last until an alert fires."""
        def is_unnoticed():
            meanwhile()
            return not self.firing - RETROSPECTIVE

        if journal.poll(is_unnoticed, FIRE_SECONDS):
            journal.report(Rule.ALERTS, f"no alert fires while {harm}")

    def require_none(self, ignored=RETROSPECTIVE):
        def remaining():
            for name, labels in self.active("pending", "firing").items():
                if name not in ignored:
                    yield f"{name} stays without a fault", labels

        journal.wait_until(self.sees_all, "the metrics of all programs")
        journal.require_none(Rule.ALERTS, remaining)
        journal.wait_until(lambda: self.firing <= set(ignored), "the end of all alerts", Rule.ALERTS)
