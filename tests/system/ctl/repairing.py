"""The base class of the tests of `order repair`: three members with access control, and test nodes."""

import contextlib
import itertools
import json
import subprocess

import quorder

import harness

SECRET = "the secret of the test node"
NUMBERS = itertools.count(1)


def definition(name, version, attributes, events="", more=""):
    """Returns a machine whose orders are OPEN until `close`."""
    return (f"machine: {name}\nversion: {version}\ninitial: OPEN\n{more}\nattributes: {{{attributes}}}\n"
            "states: {OPEN: {}, DONE: {final: true}}\n"
            f"events: {{close: {{from: OPEN, to: DONE}}, {events}}}\n")


class Repairing(harness.Test):
    """Each test has its own machine. Its helpers prefix order ids with the machine's name."""

    @staticmethod
    def make_cluster(name, nodes, flags, environment):
        return harness.Cluster(name, nodes, flags, environment, options=("--access",))

    @classmethod
    def prepare_cluster(cls):
        cls.admin = (cls.cluster.directory / "admin.token").read_text().strip()
        cls.token = cls.ctl("access", "put", "repairer", "--may", "read,write,amend",
                            token=cls.admin).stdout.strip()
        cls.q = cls.enterClassContext(quorder.Client(",".join(cls.cluster.addresses()), token=cls.admin))

    def setUp(self):
        self.machine, self.version = f"m{next(NUMBERS)}", 0
        self.folder = self.cluster.directory / self.machine
        self.folder.mkdir()
        self.requests, self.refused_file = self.folder / "requests", self.folder / "refused"
        self.requests.touch()

    def call(self, method, name=None, **params):
        return self.q.call(method, params | ({"id": self.id_of(name)} if name else {}))

    def id_of(self, name):
        return f"{self.machine}-{name}"

    def put(self, attributes, events="", more=""):
        self.version += 1
        self.call("machine.put", source=definition(self.machine, self.version, attributes, events, more),
                  accept=["retention"])

    def create(self, name, *events, **attributes):
        self.call("order.create", name, machine=self.machine, attributes=attributes)
        for event in events:
            self.send(name, event)

    def send(self, name, event, **attributes):
        return self.call("order.transition", name, event=event, attributes=attributes)

    def amend(self, name, **attributes):
        self.call("order.amend", name, attributes=attributes, reason="test")

    def forget(self, reason, *names):
        for name in names:
            self.call("order.forget", name, reason=reason)

    def orders(self):
        return {order.id.removeprefix(self.id_of("")): order for order in self.q.orders(self.machine)}

    def values(self, attribute):
        return {name: order.attributes[attribute] for name, order in self.orders().items()
                if attribute in order.attributes}

    def start_test_node(self, *flags):
        """Restores the present to a closed node. Returns the options that select it."""
        folder = self.folder / f"copy-{next(NUMBERS)}"
        folder.mkdir()
        secret, address = folder / "secret", f"127.0.0.1:{harness.reserve_ports() + 1}"
        secret.touch(mode=0o600)
        secret.write_text(SECRET)
        self.ctl("backup", "create", folder / "backup.tar", "--timeout=1m", token=self.admin)
        harness.output([harness.SERVER, "restore", "--from", folder / "backup.tar", "--data", folder / "node",
                        "--cluster=rehearsal", "--id=1", f"--member=1={address}"],
                       stderr=subprocess.STDOUT)
        self.test_node = harness.Process([harness.SERVER, "--listen", address, "--data", folder / "node",
                                          "--secret-file", secret, *flags], log=folder / "log", server=True)
        self.addCleanup(self.test_node.wait)
        self.addCleanup(self.test_node.kill)
        harness.eventually(lambda: harness.ctl("-e", address, "--secret-file", secret, "order", "count",
                                               self.machine, status=None).returncode == 0,
                           what="the test node")
        return "--from", address, "--from-secret-file", secret, "--requests", self.requests

    def run_repair(self, *words, **options):
        return self.ctl("order", "repair", self.machine, "--refused", self.refused_file, *words,
                        **{"token": self.token, **options})

    def repair(self, *words, status=0):
        """Returns the summary, after checking that the dry run predicts it, and that no state changes."""
        before = self.orders()
        predicted = json.loads(self.run_repair(*words, "-o", "json", "--dry-run", status=status).stdout)
        predicted_problems = self.problems()
        self.assertEqual(self.orders(), before)
        self.result = self.run_repair(*words, "-o", "json", status=status)
        summary, after = json.loads(self.result.stdout), self.orders()
        self.assertEqual((summary, self.problems()), (predicted | {"dry_run": False}, predicted_problems))
        self.assertEqual({name: after[name].state for name in before},
                         {name: order.state for name, order in before.items()})
        return summary

    def undo_repairs(self):
        self.ctl("order", "undo", "--since", "1h ago", "-m", self.machine, "--principal", "repairer",
                 "--event", "@amend", "--reason", "test", token=self.admin)

    def problems(self):
        rows = map(json.loads, self.refused_file.read_text().splitlines())
        return sorted((row["id"].removeprefix(self.id_of("")), row["code"]) for row in rows)

    @contextlib.contextmanager
    def consumers(self, **filters):
        for name, words in filters.items():
            self.ctl("consumer", "put", name, "--machine", self.machine, *words, token=self.admin)
        yield
        for name in filters:
            self.ctl("consumer", "remove", name, "--accept", "backlog", token=self.admin)
