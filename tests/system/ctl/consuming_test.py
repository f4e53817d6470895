"""
Goal: with quorderctl alone, a user creates a consumer, runs a program for each event, and handles
events that fail.
Method: run the commands like a user, with a small shell script as the program.
"""

import json
import pathlib
import tempfile

import harness
from harness import eventually

SEND = """#!/bin/sh
read -r event
echo "$event" >> "$0.log"
case $event in
    *'"id":"bad"'*) echo starting >&2; printf '\\ano such address\\r\\n' >&2; exit 1 ;;
esac
"""


class Consuming(harness.Test):
    nodes = 1
    machines = (harness.TOGGLE,)

    def setUp(self):
        held = tempfile.TemporaryDirectory()
        self.addCleanup(held.cleanup)
        self.send = pathlib.Path(held.name) / "send"
        self.send.write_text(SEND)
        self.send.chmod(0o755)

    def run_program(self, status, *words):
        return self.ctl("consumer", "run", "mail", "--exec", str(self.send), *words, status=status).output

    def test_a_program_processes_events(self):
        self.assertIn("created", self.ctl("consumer", "put", "mail", "--machine", "toggle",
                                          "--event", "create", "--retry", "1h").output)
        for order in ("good", "bad"):
            self.ctl("order", "create", order, "toggle")
        output = self.run_program(1, "--limit", "2")
        self.assertIn("no such address", output)
        events = [json.loads(line) for line in
                  pathlib.Path(f"{self.send}.log").read_text().splitlines()]
        self.assertEqual([event["id"] for event in events], ["good", "bad"])
        self.assertEqual(events[0]["attempt"], 1)
        status = json.loads(self.ctl("consumer", "status", "mail", "-o", "json").output)
        self.assertEqual([failed["error"] for failed in status["failed"]], ["no such address"])
        self.assertIn("no such address", self.ctl("consumer", "status", "mail").output)
        self.assertIn("running", self.ctl("consumer", "list").output)
        eventually(lambda: self.cluster.metric(1, 'quorder_consumer_parked_orders{consumer="mail"}')
                   == 1, what="the parked order in the metrics")
        self.assertIn("1", self.ctl("consumer", "skip", "mail", str(events[1]["seq"])).output)
        self.ctl("consumer", "stop", "mail", "--reason", "holiday")
        self.assertIn("holiday", self.run_program(1))
        self.ctl("consumer", "start", "mail")
        self.ctl("consumer", "reset", "mail", "--from-seq", "1")
        self.run_program(0, "--limit", "1", "--actor", "eva")
        self.run_program(1, "--wait", "1s")
        self.ctl("consumer", "remove", "mail", "--accept", "backlog")
        self.assertIn("consumer", self.ctl("consumer", "start", "mail", status=1).output)

    def test_the_length_of_a_lease(self):
        self.ctl("consumer", "put", "leased", "--lease", "5s")
        self.addCleanup(self.ctl, "consumer", "remove", "leased", "--accept", "backlog")
        for wrong in ("999ms", "61m", "soon"):
            output = self.ctl("consumer", "put", "leased", "--lease", wrong, status=2).output
            self.assertIn("--lease must be", output)
        self.assertRegex(self.ctl("consumer", "list", "leased", "-o", "json").output, r'"lease_ms": ?5000\b')

    def test_failure_is_reported_if_the_last_line_is_unprintable(self):
        self.ctl("consumer", "put", "post", "--event", "create", "--retry", "1h")
        self.ctl("order", "create", "refused", "toggle")
        self.send.write_text("#!/bin/sh\nprintf 'HTTP/1.1 503\\r\\n\\r\\n' >&2\nexit 1\n")
        self.ctl("consumer", "run", "post", "--exec", str(self.send), "--limit", "1", status=1)
        status = json.loads(self.ctl("consumer", "status", "post", "-o", "json").output)
        self.assertEqual([failed["error"] for failed in status["failed"]], ["HTTP/1.1 503"])
