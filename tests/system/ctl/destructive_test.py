"""
Goal: a command destroys only what its command line names, and prints what was there.
Method: every command in quorderctl's table needs an entry here. For those that discard something of which
no record remains, compare the state before and after: the output must name each value that has disappeared.
"""

import functools
import json
import re
import shlex
import unittest

import harness
from harness.backups import BackupTest
from system.ctl import settings_test

READS = """order get, order history, order list, order count, order refusals, order forgotten, order export,
    machine check, machine test, machine plan, machine list, machine get, machine graph, machine import,
    consumer list, consumer status, consumer secret, resource get, resource list, resource history, feed tail,
    keep status, access list, audit list, member list, cluster status, cluster connections, backup verify,
    ping, completion"""
# Commands that write, by the reason why they need no comparison.
EXEMPT = {
    "a history has the old values": """order create, order transition, order take, order amend, order undo,
        order batch, order import, order send, order repair, machine put, machine migrate, resource put""",
    "erased data must not be printed": "order forget, keep clean, cluster open",
    "it only handles the events that it is asked to": "consumer run, consumer retry, consumer skip",
    "the opposite command reverts it": """consumer stop, consumer start, access on, access off,
        member promote, member demote, timeouts pause, timeouts resume, leader transfer""",
    "it writes a copy to the named place": "machine generate, backup create, backup download, member rebuild",
    "it deletes only a directory that it has created": "backup drill",
    "it only advances a level or the time": "cluster upgrade, clock accept, clock advance",
}
SECRET = "hidden"  # In the URL and a header of settings_test.FULL.


def values(tree, path=()):
    """Returns each string and number with its keys."""
    if isinstance(tree, dict):
        return set().union(*(values(value, (*path, key)) for key, value in tree.items()))
    if isinstance(tree, list):
        return set().union(*(values(value, path) for value in tree))
    return set() if tree is None else {(path, tree if isinstance(tree, str) else json.dumps(tree))}


class Comparison(harness.Test):
    def assert_named(self, before, after, messages):
        gone = values(before) - values(after)
        self.assertTrue(gone, "the example discards nothing")
        for path, value in gone:
            self.assertRegex(messages, rf"(?<![\w.-]){re.escape(value)}(?![\w-])", path)

    def check(self, read, line):
        before = read()
        messages = self.run_line(line).stderr
        self.assert_named(before, read(), messages)
        self.assertNotRegex(messages, SECRET + "|[0-9a-f]{64}")

    def run_line(self, line):
        return self.ctl(*shlex.split(line), cwd=self.cluster.directory)

    def read(self, line):
        return json.loads(self.run_line(f"{line} -o json").stdout)


class Objects(Comparison):
    make_cluster = staticmethod(functools.partial(harness.Cluster, options=("--secret",)))
    nodes = 1
    machines = (settings_test.SALE,)

    def setUp(self):
        self.call = self.cluster.at(1).call
        self.call("consumer.put", name="hook", **settings_test.FULL)

    def settings(self):
        """Reduces the URL and the headers to their public parts."""
        return [{key: one[key] for key in settings_test.FULL}
                | {"headers": list(one["headers"] or ()), "url": re.findall(r"[\d.]+:\d+", one["url"] or "")}
                for one in self.call("consumer.list")["consumers"] if one["name"] == "hook"]

    def check_backlog(self, verb, options):
        """Runs the command on a consumer with a dead letter and a lag."""
        def backlog():
            return [[one["pending_seq"], one["lag"], one["dead"],
                     [event["id"] for event in self.call("consumer.parked", name=verb)["parked"]]]
                    for one in self.call("consumer.list")["consumers"] if one["name"] == verb]

        self.call("consumer.put", name=verb, retry_ms=[])
        for n in range(8):
            self.call("order.create", id=f"{verb}-{n}", machine="sale")
        self.ctl("consumer", "run", verb, "--exec", "false", "--limit", 1, status=1)
        self.check(backlog, f"consumer {verb} {verb} {options}")

    def test_consumer_put(self):
        self.check(self.settings, "consumer put hook --url http://127.0.0.2:1/ --accept filter")

    def test_consumer_update(self):
        self.check(self.settings, "consumer update hook --enters NEW --worker '' --header '' --url ''")

    def test_consumer_remove(self):
        self.check(self.settings, "consumer remove hook --accept backlog")
        self.check_backlog("remove", "--accept backlog")

    def test_consumer_reset(self):
        self.check_backlog("reset", "--since 2100-01-01")

    def test_consumer_replay(self):
        self.check_backlog("replay", "--from-seq 1")

    def check_hold(self, line):
        self.run_line("keep hold law 4711 --machine sale --accept hold")
        self.check(lambda: self.read("keep status")["holds"], line)

    def test_keep_hold(self):
        self.check_hold("keep hold law 5000")

    def test_keep_release(self):
        self.check_hold("keep release law")

    def check_principal(self, verb, options):
        root = "--secret-file secret access"
        self.run_line(f"{root} put {verb} --may read,write --role clerk --machine sale")
        self.run_line(f"{root} token {verb}")
        self.check(lambda: [one | {"tokens": len(one["tokens"]), "newest_token": None}
                            for one in self.read(f"{root} list")["principals"] if one["name"] == verb],
                   f"{root} {verb} {verb} {options}")

    def test_access_put(self):
        self.check_principal("put", "--may '' --role guest --machine cart")

    def test_access_token(self):
        self.check_principal("token", "--only")

    def test_access_remove(self):
        self.check_principal("remove", "")

    def test_cert_make(self):
        def hosts():
            return re.findall(r"(?:DNS|Address):([\w.]+)", harness.output(
                ["openssl", "x509", "-text", "-in", self.cluster.directory / "made/db1.pem"], text=True))

        self.run_line("cert ca made")
        self.run_line("cert make made db1 db1.example 10.0.0.1")
        self.run_line("cert make made db1")
        self.check(hosts, "cert make made db1 10.0.0.2")

    def test_cert_ca(self):
        trusted = self.cluster.directory / "ca.pem"
        trusted.write_text("trusted")
        self.assertIn("ca.pem", self.ctl("cert", "ca", trusted.parent, status=1).stderr)
        self.assertEqual(trusted.read_text(), "trusted")


class Members(Comparison):
    nodes = 1
    exit_statuses = (harness.REMOVED,)

    def addresses(self):
        return [member["address"] for member in self.cluster.members(1).values()]

    def join(self, n):
        """Returns the id of the new member."""
        self.cluster.join(n)
        return harness.eventually(lambda: next(
            (one["id"] for one in self.cluster.members(1).values()
             if one["address"] == self.cluster.address(n) and one["role"] == "voter"), None))

    def test_member_move(self):
        alias = self.cluster.address(1).replace("127.0.0.1", "localhost")
        self.check(self.addresses, f"member move 1 {alias}")
        self.run_line(f"member move 1 {self.cluster.address(1)}")

    def test_member_remove(self):
        self.check(self.addresses, f"member remove {self.join(2)}")
        self.cluster.left.add(2)

    def test_member_replace(self):
        old, _ = self.join(3), self.join(4)
        self.check(self.addresses, f"member replace {old} --with {self.cluster.address(4)}")
        self.cluster.left.add(3)


class Backups(Comparison, BackupTest):
    def files(self):
        return [path.name for path in self.backups.glob("*.tar")]

    def test_backup_follow(self):
        for _ in range(3):
            self.write()
            self.ctl("backup", "create", self.backups)
        before = self.files()
        self.ctl("keep", "hold", "law", 1)
        with self.follow("--keep", "1", "--hold", "law"):
            self.await_backup()
            harness.eventually(lambda: "hold 'law' had:\n  SEQ: 1 " in self.log.read_text(), what="the hold")
        self.assert_named(before, self.files(), self.log.read_text())


class Table(unittest.TestCase):
    def test_every_command_has_an_entry(self):
        source = (harness.ROOT / "tools/ctl/commands.c").read_text()
        commands = [" ".join(row).strip() for row in re.findall(r'(?m)^    \{"(\S+)",\s+"(\S*)",', source)]
        listed = [name.strip() for names in (READS, *EXEMPT.values()) for name in names.split(",")]
        compared = [name.removeprefix("test_").replace("_", " ") for tests in Comparison.__subclasses__()
                    for name in vars(tests) if name.startswith("test_")]
        self.assertCountEqual(commands, listed + compared, "add test_NOUN_VERB, or list the command above")
