"""
Goal: an operator can follow the page about security, replace tokens without a gap, and read the result of
each command as JSON. Messages about files with secrets and tokens name their cause.
Method: quorderctl and the Python client use one node with a secret and access control.
"""

import json
import os
import re
import secrets
import shlex
import sys

import harness
from harness import CTL

QUORDERD = harness.BUILD / "src" / "server" / "quorderd"
FILES = {
    "parcel.yaml": """
machine: parcel
version: 1
initial: NEW
attributes: {to: {type: string, personal: true}, seat: {type: string}}
resources: {seat: seat}
states: {NEW: {}, PACKED: {holds: [seat]}, SENT: {final: true}}
events: {pack: {from: NEW, to: PACKED}, send: {from: PACKED, to: SENT}}
""",
    "parcel.mmd": "stateDiagram-v2\n [*] --> A\n A --> B: go\n B --> [*]\n",
    "batch.jsonl": '{"op": "create", "id": "p-3", "machine": "parcel"}\n',
    "import.csv": "id,state\np-4,NEW\n",
    "send.csv": "id,state\np-4,PACKED\n",
}
# Each line is one run of quorderctl. It omits commands that need several members or never end, and
# `completion`, whose output is for a shell.
COMMANDS = """
machine check parcel.yaml
machine put parcel.yaml
machine list
machine get parcel
machine graph parcel
machine import parcel.mmd
consumer put mail
order create p-1 parcel
order create p-2 parcel
order transition p-1 pack
order get p-1
order history p-1
order list parcel
order count parcel
order take parcel NEW pack --exec date --done send --limit 1
order take parcel PACKED send
order amend p-1 --reason test
order refusals
order forget p-1 --reason test
order forgotten
order batch batch.jsonl
order import import.csv --machine parcel
order send send.csv --machine parcel
order export parcel
consumer list
consumer status mail
consumer stop mail
consumer retry mail
consumer skip mail 1
consumer replay mail --from-seq 1
consumer reset mail --from-seq 1
consumer start mail
consumer remove mail --accept backlog
resource put seat/a 2
resource get seat/a
resource list seat
feed tail --from-seq 1 --limit 1
keep hold law
keep status
keep release law
access put json --may read
access put json --may read,write
access token json
access token json --revoke-old
access list
access remove json
access on
audit list
member list
cluster status
cluster upgrade
leader transfer 1
backup create backup.tar
backup verify backup.tar
cert ca certs
cert make certs db1
ping
"""


class Operator(harness.Test):
    nodes = 1

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.secret = secrets.token_hex(32)
        cls.cluster.stop()
        cls.cluster.run("start", "--", "--secret-file", str(cls.write("secret", cls.secret + "\n")))
        cls.cluster.leader()
        cls.administrator = ""
        cls.administrator = cls.enter("--secret-file secret access put ann --may "
                                      "read,write,amend,operate,admin").stdout.strip()
        cls.enter("access on")

    @classmethod
    def write(cls, name, text):
        path = cls.cluster.directory / name
        path.touch(mode=0o600)
        path.write_bytes(text.encode())
        return path

    @classmethod
    def run_program(cls, words, status, **variables):
        environment = dict(os.environ, QUORDER_ENDPOINTS=cls.cluster.address(1), **variables)
        done = harness.run(words, env=environment, cwd=cls.cluster.directory, capture_output=True,
                           text=True, check=False)
        assert done.returncode == status, f"{words}: {done.returncode} {done.stdout}{done.stderr}"
        return done

    @classmethod
    def enter(cls, line, token=None, status=0):
        """Runs quorderctl, by default as the administrator."""
        words = [CTL, "--timeout", f"{int(harness.HANG)}s", *shlex.split(line, comments=True)]
        return cls.run_program(words, status, QUORDER_TOKEN=token or cls.administrator)

    def test_the_example_role_can_send_its_event(self):
        pages = "".join(path.read_text() for folder in ("cluster", "docs")
                        for path in sorted((harness.ROOT / folder).rglob("*.md")))
        token = self.enter(re.search(r"quorderctl (access put billing .*--role .*)", pages)[1]).stdout.strip()
        self.enter(f"machine put '{harness.definition('order')}'")
        self.enter("order create o-1 order -a customer_id=c -a total_cents:=1 -a currency=EUR")
        self.enter("order transition o-1 pay -a payment_id=p", token)

    def test_the_example_erp_can_book_but_not_amend(self):
        page = (harness.ROOT / "docs/operate/security.md").read_text()
        token = self.enter(re.search(r"`quorderctl (access put erp [^`]*)`", page)[1]).stdout.strip()
        self.enter(f"machine put '{harness.definition('stock')}'")
        self.write("count.csv", "name,capacity\nmug,7\n")
        self.enter("resource put count.csv --kind stock --book counted --id march", token)
        self.assertIn("march-1", self.enter("resource history stock/mug").stdout)
        self.enter("order amend march-1 --reason hide", token, status=7)
        # Without the right to read, only the cluster checks expected capacities and losses.
        self.write("count.csv", "name,capacity,expect_capacity\nstock/mug,9,10\n")
        self.assertRegex(self.enter("resource put count.csv --book counted --id may", token, status=4).stderr,
                         "Not checking for new names.*\n.*The capacity of `stock/mug` is 7, not as expected")
        self.write("goods.csv", rows := "name,capacity\n" + "".join(f"a-{i},1\n" for i in range(300)))
        self.enter("resource put goods.csv --kind stock --book received --id note", token)
        lose = "resource put goods.csv --kind stock --book lost --id fire"
        self.write("goods.csv", rows.replace("a-299,1", "a-299,11"))
        self.assertRegex(self.enter(lose, token, status=4).stderr,
                         "capacity of `stock/a-299` is only 1.*\n256 of 300 .* line 258.\n.*the same --id")
        self.write("goods.csv", rows.replace("a-0,1\n", ""))
        self.assertIn("has booked nothing", self.enter(lose, token, status=4).stderr)
        self.write("goods.csv", rows)
        self.enter(lose + " --dry-run", token, status=7)
        self.assertIn("44 booked, 256 booked before", self.enter(lose, token).stdout)

    def test_revoke_old_keeps_the_newest_token(self):
        newest = json.loads(self.enter("access put till -o json").stdout)["token"]
        self.enter("access token till --revoke-old")
        for _ in range(4):  # The digests are random, so their order is no hint.
            old = [newest, *(self.enter("access token till").stdout.strip() for _ in range(3))]
            newest = old.pop()
            self.assertNotIn(newest, self.enter("access token till --revoke-old").stdout)
            self.enter("cluster status", newest)
            [till] = [one for one in json.loads(self.enter("access list -o json").stdout)["principals"]
                      if one["name"] == "till"]
            self.assertEqual(len(till["tokens"]), 1)
        self.enter("cluster status", old[-1], status=7)
        self.enter("access token till --revoke-old --only", status=2)

    def test_revoke_old_does_not_guess(self):
        with self.cluster.connect(1) as connection:
            connection.call("hello", token=self.administrator)
            connection.call("access.put", name="twins", tokens=["11" * 32, "22" * 32])
        self.assertIn("none was revoked", self.enter("access token twins --revoke-old", status=1).stderr)

    def test_each_command_prints_json(self):
        for name, text in FILES.items():
            self.write(name, text)
        for line in COMMANDS.strip().splitlines():
            printed = self.enter(f"{line} -o json").stdout
            try:
                json.loads(printed)
            except ValueError:
                self.fail(f"{line}: {printed!r}")

    def test_too_many_holds_are_named(self):
        for n in range(16):
            self.enter(f"keep hold case-{n}")
            self.addCleanup(self.enter, f"keep release case-{n}")
        self.assertIn("at most 16 holds", self.enter("keep hold one-more", status=1).stderr)

    def test_an_empty_token_file_is_named(self):
        empty = self.write("empty.token", "\n")
        done = self.enter("--token-file empty.token --timeout 1s machine list", status=7)
        self.assertRegex(done.stderr, "unauthorized: .* token file is empty")
        program = "import quorder; quorder.Client().get('o-1')"
        done = self.run_program([sys.executable, "-c", program], 1, QUORDER_TOKEN_FILE=str(empty),
                                PYTHONPATH=str(harness.ROOT / "src" / "client" / "python"))
        self.assertRegex(done.stderr, "Unauthorized: The token file .* is empty")

    def test_a_secret_with_crlf_is_named(self):
        self.write("windows", self.secret + "\r\n")
        self.assertIn("has a Windows line ending (CRLF)",
                      self.enter("--secret-file windows access list", status=7).stderr)
        done = harness.run(
            [QUORDERD, "join", "--data", "joined", "--listen", f"127.0.0.1:{self.cluster.base + 4}", "--from",
             self.cluster.address(1), "--secret-file", "windows"], cwd=self.cluster.directory,
            capture_output=True, text=True, timeout=harness.HANG, check=False)
        self.assertRegex(done.stderr, "(?s)secret_has_crlf.*is not this cluster's")
