"""The bank, the carrier, the mail service, a partner and a report, each with its own records."""

import collections
import contextlib
import http.server
import json

from production import journal
from production.hosts import OUTSIDE
from production.journal import Rule


def cents(attributes):
    """Each version of the definitions has another name for the amount."""
    (amount,) = [value for name, value in attributes.items() if name.startswith("cents_")]
    return amount


class Handler(http.server.BaseHTTPRequestHandler):
    def handle(self):
        with journal.reporting("a company"), contextlib.suppress(ConnectionError):
            super().handle()

    def do_GET(self):
        if self.path == "/metrics":
            self.answer(200, f"soak_time_seconds {self.server.clock.now()}\n")
        else:
            self.answer(200, "<!doctype html><title>Shop</title>", "text/html")

    def do_POST(self):
        name, size = self.path[1:], int(self.headers["Content-Length"] or -1)
        body = self.rfile.read(size)
        if name in self.server.away or len(body) != size:
            self.server.refusals += 1
            self.answer(500, "")
        elif name == "v1/traces":
            self.server.exports += 1
            self.answer(200, "")
        else:
            self.answer(200, json.dumps(self.server.record(name, json.loads(body))))

    def answer(self, status, text, kind="text/plain"):
        self.send_response(status)
        self.send_header("Content-Type", kind)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())

    def log_message(self, *_):
        pass


class Companies(http.server.ThreadingHTTPServer):
    request_queue_size = 256

    def __init__(self, clock):
        super().__init__((OUTSIDE, 8000), Handler)
        self.clock, self.away = clock, set()
        self.refusals = self.exports = self.lost_positions = 0
        # For each company and sale, its record under each idempotency key.
        self.records = {name: collections.defaultdict(dict)
                        for name in ("billing", "packing", "mail", "webhook")}
        self.report, self.position = {}, {"from_seq": 1}
        self.on_label = None  # Receives each job of the label worker.
        journal.spawn(self.serve_forever)

    def server_bind(self):
        self.socket.bind(self.server_address)  # HTTPServer would also look up the name.

    def record(self, name, body):
        event = body.get("data", body)
        if name == "position":
            return self.position
        if name == "position_lost":
            self.report, self.position = {}, {"from_seq": body["first_seq"]}
            self.lost_positions += 1
        elif name == "report":
            self.add_to_report(event)
        elif name == "label":
            self.on_label(**body)
        elif name == "packing":
            self.records[name][body["id"]]["parcel"] = body["attributes"]["goods"]
        else:
            value = cents(event["order"]["attributes"]) if name == "billing" else event["to"]
            self.records[name][event["id"]][event["epoch"], event["seq"]] = value
        return None

    def add_to_report(self, event):
        before = self.report.get(event["id"])
        if before and event["version"] != before[0] + 1:
            journal.report(Rule.BOOKS, "the feed has skipped or repeated an event", f"{before}, then {event}")
        self.report[event["id"]] = event["version"], event["to"]
        self.position = {"from_seq": event["seq"] + 1, "epoch": event["epoch"]}
