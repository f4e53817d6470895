"""
Goal: the shipped alerts are quiet in an idle cluster and under healthy traffic, and restarts in turn do not
page. Each harm that leaves the programs running and answering fires its alert.
Method: Prometheus scrapes three nodes, two gateways and a relay, and evaluates the shipped rules with shorter
periods. The harms whose alerts take longest begin first, and last during the others.
"""

import contextlib
import http.server
import itertools
import json
import os
import pathlib
import socket
import threading
import time
import urllib.parse
import urllib.request

import pytest

import harness
from harness import eventually, namespaces, relay
from harness.alerts import PERIOD_MIN, shorten
from harness.gate import Gate

pytestmark = [pytest.mark.namespaces("net"), pytest.mark.needs("prometheus"), pytest.mark.slow]

OLD_CERTIFICATE = harness.BUILD / "tests" / "support" / "old_certificate"
# These alerts measure the host of the test, or report that its cluster has no access control.
OF_THE_HOST = "QuorderDiskFills|QuorderDiskSlow.*|QuorderSlow|QuorderInsecure"
GATEWAY_FILES = 192


class Receiver(http.server.BaseHTTPRequestHandler):
    status = 200

    def do_POST(self):
        self.rfile.read(int(self.headers["Content-Length"]))
        self.send_response_only(self.status)
        self.end_headers()


class Prometheus:
    def __init__(self, directory, jobs):
        self.address, self.targets = f"127.0.0.1:{harness.reserve_ports(1)}", sum(map(len, jobs.values()))
        rules = directory / "alerts.yml"
        rules.write_text(shorten((harness.ROOT / "cluster/monitoring/alerts.yml").read_text()))
        settings = directory / "prometheus.yml"
        settings.write_text(json.dumps({
            "global": {"scrape_interval": "1s", "evaluation_interval": "1s"}, "rule_files": [str(rules)],
            "scrape_configs": [{"job_name": job, "static_configs": [{"targets": targets}]}
                               for job, targets in jobs.items()]}))
        self.process = harness.Process(
            ["prometheus", f"--config.file={settings}", f"--storage.tsdb.path={directory}/series",
             f"--web.listen-address={self.address}"], log=directory / "prometheus.log")

    def stop(self):
        self.process.kill()
        self.process.wait()

    def query(self, expression):
        """Returns the labels of the results."""
        url = f"http://{self.address}/api/v1/query?{urllib.parse.urlencode({'query': expression})}"
        with urllib.request.urlopen(url, timeout=harness.HANG) as answer:
            return [one["metric"] for one in json.load(answer)["data"]["result"]]

    def is_quiet(self):
        """Reports whether all targets answer, and no alert is even pending."""
        try:
            return (len(self.query("up == 1")) == self.targets
                    and not self.query(f'ALERTS{{alertname!~"{OF_THE_HOST}"}}'))
        except OSError:
            return False

    def has_scraped_all_since(self, since):
        return len(self.query(f"timestamp(up) > {since} and up == 1")) == self.targets

    def fired_since(self, since, severity=".*"):
        selector = f'ALERTS{{alertstate="firing", severity=~"{severity}", alertname!~"{OF_THE_HOST}"}}'
        return self.query(f"count_over_time({selector}[{int((time.time() - since) * 1000)}ms])")

    def expect(self, name, **labels):
        matchers = "".join(f', {label}="{value}"' for label, value in labels.items())
        selector = f'ALERTS{{alertstate="firing", alertname="{name}"{matchers}}}'
        eventually(lambda: self.query(f"count_over_time({selector}[5m])"), what=selector)


@pytest.mark.long
class Alerts(harness.Test):
    machines = (harness.TOGGLE,)
    environment = f"LD_PRELOAD={harness.preloaded('failing_writes.so')}"

    @classmethod
    def make_cluster(cls, name, nodes, _, environment):
        cls.certs = harness.directory(f"{name}-certs")
        harness.ctl("cert", "ca", cls.certs)
        harness.ctl("cert", "make", cls.certs, "node", *(f"{namespaces.NETWORK}.{n}" for n in (1, 2, 3)))
        flags = (*harness.CALM, "--tls-cert-file", cls.certs / "node.pem", "--tls-key-file",
                 cls.certs / "node.key", "--tls-client-ca-file", cls.certs / "ca.pem",
                 "--tls-required", "false")
        cluster = namespaces.NamespaceCluster(name, nodes, flags, environment)
        cluster.base = harness.reserve_ports(16)
        return cluster

    def setUp(self):
        directory = self.cluster.directory
        self.ids = itertools.count()
        self.start_webhooks()
        self.small = Gate(self.cluster, "--threads", "1", port=12,
                          launcher=("prlimit", f"--nofile={GATEWAY_FILES}"))
        self.relay = relay.Relay(self.cluster, "out", "archive", "--to", f"dir:{directory}/archive",
                                 "--with-personal",
                                 watched=True)
        self.addCleanup(self.kill_relay)
        self.backup = harness.Process(
            [harness.CTL, "-e", ",".join(self.cluster.addresses()), "backup", "follow", directory / "backup"],
            log=directory / "backup.log")
        self.addCleanup(self.kill_backup)
        self.prometheus = Prometheus(directory, {
            "quorder": self.cluster.addresses(), "quorder-gate": [self.gate.monitor, self.small.monitor],
            "quorder-relay": [f"127.0.0.1:{self.relay.port}"]})
        self.addCleanup(self.prometheus.stop)

    def start_webhooks(self):
        receiver = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Receiver)
        threading.Thread(target=receiver.serve_forever, daemon=True).start()
        self.addCleanup(receiver.server_close)
        self.addCleanup(receiver.shutdown)
        origin, key = f"http://127.0.0.1:{receiver.server_port}", self.cluster.directory / "webhook.key"
        key.touch(mode=0o600)
        key.write_text(os.urandom(16).hex())
        self.ctl("consumer", "put", "erp", "--url", origin)
        self.gate = Gate(self.cluster, "--webhook-key", key, "--webhook-allow", origin)

    def kill_relay(self):
        relay.Relay.running.discard(self.relay)
        self.relay.process.kill()
        self.relay.process.wait()

    def kill_backup(self):
        self.backup.kill()
        self.backup.wait()

    def write(self):
        answer = self.gate.ask("POST", "/orders", {"id": f"o-{next(self.ids)}", "machine": "toggle"})
        self.assertIn(answer.status, (200, 201), answer)

    def await_scrapes(self, seconds=0, meanwhile=lambda: None):
        since = time.time() + seconds
        eventually(lambda: meanwhile() or self.prometheus.has_scraped_all_since(since), what="scrapes")

    def test_alerts(self):
        eventually(self.prometheus.is_quiet, what="no alert after the start")
        self.check_health()
        self.check_restarts_in_turn()

        Receiver.status = 500
        self.write()
        self.kill_backup()
        self.use_expired_certificate()
        self.check_crash_loops()
        with self.full_gateway():
            self.check_cut_link()
            self.prometheus.expect("QuorderGatewayFull", instance=self.small.monitor)
        self.check_stalled_disks()
        self.prometheus.expect("QuorderInsecure")
        self.prometheus.expect("QuorderClientRejected")
        self.prometheus.expect("QuorderBackupStalled")
        self.prometheus.expect("QuorderConsumerBlocked", consumer="erp")
        self.assertFalse(self.prometheus.query("quorder_consumer_blocked == 1"), "too many failures")

    def check_health(self):
        since = time.time()
        for traffic in (lambda: None, self.write):
            self.await_scrapes(PERIOD_MIN / 2, traffic)
            eventually(lambda traffic=traffic: traffic() or self.prometheus.is_quiet(), what="no alert")
        self.assertEqual(self.prometheus.fired_since(since), [])
        for kind in ("full", "log"):
            eventually(lambda kind=kind: self.prometheus.query(f'quorder_backups_total{{kind="{kind}"}} > 0'),
                       what=f"a backup of the kind {kind}")

    def check_restarts_in_turn(self):
        since = time.time()
        for n in self.cluster.all():
            self.cluster.processes[n].terminate()
            eventually(lambda n=n: self.write() or self.cluster.processes[n].poll() is not None)
            self.cluster.unplug(n)
            self.cluster.start_host(n)
            eventually(lambda n=n: self.write() or self.is_ready(n), what=f"node {n} is ready")
        self.await_scrapes(meanwhile=self.write)
        eventually(lambda: self.write() or self.prometheus.is_quiet(), what="no alert after the restarts")
        self.assertEqual(self.prometheus.fired_since(since, "page"), [])

    def is_ready(self, n):
        return self.cluster.answers(n) and self.cluster.ask_http(n, "/readyz")[0] == 200

    def use_expired_certificate(self):
        harness.run([OLD_CERTIFICATE, self.certs, "shop", "127.0.0.1", "500"], check=True)
        done = self.ctl("--ca-file", self.certs / "ca.pem", "--cert-file", self.certs / "shop.pem",
                        "--key-file", self.certs / "shop.key", "order", "create", "late", "toggle",
                        status=None)
        self.assertIn("expired", done.stderr)

    def check_crash_loops(self):
        follower = self.cluster.others(self.cluster.leader())[0]
        for _ in range(4):
            self.cluster.kill(follower)
            self.small.kill()
            self.kill_relay()
            self.cluster.start_host(follower)
            self.relay.start()
            self.small.start()
            self.await_scrapes()
        for instance in self.cluster.address(follower), self.small.monitor, f"127.0.0.1:{self.relay.port}":
            self.prometheus.expect("QuorderRestarts", instance=instance)

    @contextlib.contextmanager
    def full_gateway(self):
        with contextlib.ExitStack() as connections:
            for _ in range(GATEWAY_FILES):
                connections.enter_context(socket.create_connection(("127.0.0.1", self.small.port)))
            yield

    def route(self, source, target, place):
        """Sends the packets from node `source` to node `target` to the hardware address of `place`."""
        namespaces.run("nsenter", "--target", str(self.cluster.pid(source)), "--net", "ip", "neighbour",
                       "replace", f"{namespaces.NETWORK}.{target}", "lladdr", namespaces.hardware(place),
                       "dev", "eth0")

    def check_cut_link(self):
        leader = self.cluster.leader()
        follower = self.cluster.others(leader)[1]  # The other one has just restarted.
        directions = ((leader, follower), (follower, leader))
        for source, target in directions:
            self.route(source, target, namespaces.PLACES)
        self.prometheus.expect("QuorderMemberCutOff", instance=self.cluster.address(follower))
        for source, target in directions:
            self.route(source, target, target)

    def check_stalled_disks(self):
        eventually(lambda: self.ctl("cluster", "status", "--check", status=None).returncode == 0)
        leader = self.cluster.leader()
        controls = [pathlib.Path(f"{self.cluster.data(n)}.fails") for n in self.cluster.others(leader)]
        for control in controls:
            control.write_text("STALL")
            self.addCleanup(control.unlink, missing_ok=True)
        with self.assertRaises(harness.Refused):
            self.cluster.call(leader, "order.create", id="stalled", machine="toggle", timeout_ms=500)
        self.assertIn("stalled: ", self.ctl("cluster", "status", "--check", status=1).stdout)
        self.prometheus.expect("QuorderWritesStall", severity="page")
        for n in self.cluster.all():
            self.assertEqual(self.cluster.ask_http(n, "/readyz"),
                             (503, "writes are stalled: no majority stores new entries\n"))
        for control in controls:
            control.unlink()
        eventually(lambda: all(map(self.is_ready, self.cluster.all())), what="the end of the stall")
