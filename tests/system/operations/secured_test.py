"""
Goal: cluster/local starts a cluster with a secret, TLS, access control and webhooks, and the commands that
it and cluster/quickstart print work when they are pasted.
Method: run the scripts, and give their printed lines to a new shell in another directory.
"""

import http.server
import json
import os
import pathlib
import queue
import shutil
import tempfile
import threading
import unittest

import harness
from harness import collector
from harness import CTL

BENCH = harness.definition("bench")
QUICKSTART = harness.ROOT / "cluster" / "quickstart"


class Hook(http.server.BaseHTTPRequestHandler):
    bodies = queue.Queue()

    def do_POST(self):
        self.bodies.put(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
        self.send_response(204)
        self.end_headers()


class Secured(unittest.TestCase):
    def setUp(self):
        self.directory = pathlib.Path(tempfile.mkdtemp())
        self.addCleanup(shutil.rmtree, self.directory)
        self.data = self.directory / "a cluster"
        # The gateway listens at the base port plus 80.
        self.base = harness.reserve_ports(81)
        self.place = ("--data", self.data, "--base-port", str(self.base))
        self.environment = {name: value for name, value in os.environ.items() if "QUORDER_" not in name}
        self.environment["QUORDER_BUILD"] = str(harness.BUILD)
        self.environment["QUORDER_POINTER"] = str(self.directory / "last")
        self.environment["OTEL_EXPORTER_OTLP_ENDPOINT"] = collector.origin()
        self.addCleanup(self.call, harness.LOCAL, "stop")

    def call(self, *words, status=0):
        done = harness.run(words, env=self.environment, cwd=self.directory, capture_output=True, text=True,
                           timeout=harness.HANG, check=False)
        self.assertEqual(done.returncode, status, f"{words}: {done.stdout}{done.stderr}")
        return done.stdout if status == 0 else done.stderr

    def paste(self, *lines, status=0):
        return self.call("bash", "-ec", "\n".join(lines), status=status)

    def test_all_features(self):
        receiver = http.server.HTTPServer(("127.0.0.1", 0), Hook)
        threading.Thread(target=receiver.serve_forever, daemon=True).start()
        self.addCleanup(receiver.server_close)
        self.addCleanup(receiver.shutdown)
        origin = f"http://127.0.0.1:{receiver.server_port}"
        printed = self.call(harness.LOCAL, "start", *self.place, "--tls", "--access",
                            "--webhook-allow", origin)
        exports = [line for line in printed.splitlines() if line.startswith("export ")]
        self.paste(*exports, f"{CTL} machine put {BENCH}", f"{CTL} consumer put hook --url {origin}/",
                   f"{CTL} order create first bench")
        self.assertEqual(Hook.bodies.get(timeout=harness.HANG)["data"]["id"], "first")
        self.call(harness.LOCAL, "stop")
        printed = self.call(harness.LOCAL, "start", *self.place)  # The features are remembered.
        self.assertEqual(printed.splitlines()[-3:], exports)
        self.assertIn("requires TLS", self.paste(exports[0], f"{CTL} machine list", status=7))
        self.paste(*exports[:2], f"{CTL} machine list", status=7)
        self.assertIn(f"https://127.0.0.1:{self.base + 80}/", printed)
        self.paste(*exports, 'curl -fsS --noproxy "*" --cacert "$QUORDER_CA_FILE" '
                   '--oauth2-bearer "$(<"$QUORDER_TOKEN_FILE")" '
                   f"-H 'traceparent: {collector.SAMPLED}' https://localhost:{self.base + 80}/orders/first")

    def test_access_control_for_an_existing_cluster(self):
        self.call(harness.LOCAL, "start", "--nodes", "1", *self.place)
        self.assertIn("stop first", self.call(harness.LOCAL, "start", *self.place, "--access", status=1))
        self.call(harness.LOCAL, "stop")
        for _ in range(2):
            printed = self.call(harness.LOCAL, "start", *self.place, "--access").splitlines()
            self.paste(*printed[1:], f"{CTL} machine list")
            self.paste(printed[1], f"{CTL} machine list", status=7)
            self.assertIn(f"The leader is 127.0.0.1:{self.base + 1}.", printed[0])

    def test_access_control_with_the_secret_in_a_flag(self):
        (self.directory / "secret").write_text("s" * 64)
        (self.directory / "secret").chmod(0o600)
        printed = self.call(harness.LOCAL, "start", "--nodes", "1", *self.place,
                            "--", "--secret-file", "secret")
        root = f"{CTL} --secret-file secret"
        self.paste(printed.splitlines()[1], f"{root} access put admin --may admin", f"{root} access on")
        self.call(harness.LOCAL, "restart", "1")
        self.assertIn("They require a token.", self.call(harness.LOCAL, "start", *self.place))
        self.assertIn("hidden-by-access", self.call(harness.LOCAL, "status"))

    def test_restart_fails_if_another_cluster_has_the_port(self):
        other = ("--data", self.directory / "other")
        self.call(harness.LOCAL, "start", "--nodes", "1", "--tls", *other, "--base-port", str(self.base))
        self.call(harness.LOCAL, "stop")
        self.call(harness.LOCAL, "start", "--nodes", "1", "--tls", *self.place)
        self.assertIn("node 1 exited", self.call(harness.LOCAL, "restart", "1", *other, status=1))

    def test_the_commands_of_the_quickstart(self):
        printed = self.call(QUICKSTART, *self.place)
        trying, _, securing = printed.partition("Try these commands")[2].partition("To stop the cluster")
        trying, securing = ([line for line in text.splitlines()[1:] if line.startswith("  ")]
                            for text in (trying, securing))
        self.assertIn("pay", self.paste(*trying))
        self.assertEqual(len(securing), 3)
        reading = [line for line in trying if " order " not in line or " history " in line]
        self.assertIn("pay", self.paste(*securing, *reading))
        self.paste(*reading, status=7)
        self.assertIn("QUORDER_TOKEN_FILE", self.call(QUICKSTART, *self.place, status=1))

    def test_the_quickstart_names_missing_versions(self):
        self.call(harness.LOCAL, "start", "--secret", *self.place)
        put = (harness.CTL, "--endpoints", f"127.0.0.1:{self.base + 1}", "machine", "put")
        self.call(*put, harness.definition("order@1"))
        self.assertIn("0.9.0/cluster/machines/*.yaml", self.call(QUICKSTART, *self.place, status=1))
        self.call(*put, harness.definition("order@2"), harness.definition("order@3"))
        self.assertIn("The cluster is running", self.call(QUICKSTART, *self.place))
