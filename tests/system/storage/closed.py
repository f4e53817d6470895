"""The base class of the tests that restore one member of a closed cluster."""

import hashlib
import hmac
import json
import shlex
import subprocess
import time

import harness

SECRET = "the secret of the closed cluster"
PARCEL = """
machine: parcel
version: 1
initial: NEW
attributes: {address: {type: string, personal: true}, phone: {type: string}, van: {type: string}}
resources: {van: van}
states: {NEW: {}, PACKING: {holds: [van], timeout: {after: 1h, event: give_back}}, SENT: {final: true}}
events:
  pack: {from: NEW, to: PACKING}
  give_back: {from: PACKING, to: NEW}
  send: {from: [NEW, PACKING], to: SENT}
"""


def digest(token):
    return hashlib.sha256(token.encode()).hexdigest()


class Restoring(harness.Test):
    nodes = 1
    machines = (PARCEL,)
    has_secret = True

    def setUp(self):
        self.backup = self.cluster.directory / "backup"
        self.report = self.cluster.data(1) / "lost.json"
        self.follower = None
        self.addCleanup(self.stop_following)
        if self.has_secret:
            secret = self.cluster.directory / "secret"
            secret.touch(mode=0o600)
            secret.write_text(SECRET)
            self.cluster.flags = ["--secret-file", str(secret)]
            self.cluster.kill(1)
            self.start()

    def connect(self, token=None, node=1):
        connection = self.cluster.connect(node)
        self.addCleanup(connection.close)
        if token is not None:
            connection.call("hello", token=token)
        return connection

    def call(self, method, node=1, **params):
        """Calls a method as root."""
        at = int(time.time())
        proof = hmac.new(SECRET.encode(), f"quorder root {at}".encode(), "sha256").hexdigest()
        with self.connect(f"root.{at}.{proof}" if self.has_secret else None, node) as connection:
            return harness.settled(connection, connection.send(method, params), method, params)

    def root(self, *words, **options):
        return self.ctl(*self.cluster.flags, "--timeout=30s", *words, **options)

    def create(self, order, *events, machine="parcel"):
        seq = self.call("order.create", id=order, machine=machine, attributes={"address": "Hill Road"})["seq"]
        for event in events:
            seq = self.call("order.transition", id=order, event=event)["seq"]
        return seq

    def forget(self, order):
        self.call("order.forget", id=order, reason="request")

    def has_address(self, order):
        return "address" in self.call("order.get", id=order)["attributes"]

    def holds(self):
        return {hold["name"]: (hold["machine"], hold["seq"]) for hold in self.call("keep.status")["holds"]}

    def await_ready(self, node=1):
        harness.eventually(lambda: self.cluster.answers(node), what="an answer")
        harness.eventually(lambda: self.cluster.ask_http(node, "/readyz")[0] == 200, what="a ready node")

    def start(self):
        self.cluster.run_joined(1)
        self.await_ready()

    def follow(self):
        before = set(self.backup.glob("*.tar"))
        self.follower = harness.Process([harness.CTL, "-e", self.cluster.address(1), *self.cluster.flags,
                                         "backup", "follow", self.backup, "--keep", "14d"],
                                        stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        harness.eventually(lambda: set(self.backup.glob("*.tar")) - before, what="a full backup")

    def stop_following(self):
        if self.follower is not None:
            self.follower.terminate()
            self.follower.wait()

    def finish_backup(self):
        point = self.call("backup.point")

        def is_complete():
            marks = [path.read_text().split()[:2] for path in self.backup.glob("*.followed")]
            return any([int(number) for number in mark] >= [point["epoch"], point["index"]] for mark in marks)

        harness.eventually(is_complete, what="a complete backup")
        self.stop_following()

    def moment(self):
        """Returns the present as a value of --until."""
        return f"@{self.call('backup.point')['index']}"

    def restore(self, *words):
        """Replaces the node, and returns the output of `quorderd restore`."""
        self.cluster.kill(1)
        output = harness.output([harness.SERVER, "restore", "--from", self.backup, "--data",
                                 self.cluster.data(1), "--id=1", f"--member=1={self.cluster.address(1)}",
                                 "--replace", *map(str, words)], text=True, stderr=subprocess.STDOUT)
        self.start()
        return output

    def read_report(self):
        return json.loads(self.report.read_text())

    def open(self, *words, status=0):
        return self.root("cluster", "open", self.report, *words, status=status)

    def plan(self, *words):
        return json.loads(self.open("--dry-run", "-o", "json", *words).stdout)

    def run_printed(self, text):
        self.ctl(*shlex.split(text.partition("quorderctl ")[2]))

    def assert_closed(self, connection, method="order.get", **params):
        details = self.refused(301, connection.call, method, **(params or {"id": "any"}))
        self.assertEqual(details.get("reason"), "closed")
