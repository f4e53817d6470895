"""
Goal: the release's archive for arm64 has the same parts as the one for amd64, and its nodes compute the
same state from the same log.
Method: run the arm64 programs with QEMU's user emulation, in one cluster with those for amd64. The orders
have values that processors treat differently: bytes above 127, negative numbers, decimals, and the limits
of 64 bits. QEMU does not emulate the weaker memory order of arm64, its larger pages, or Linux AIO.
"""

import functools
import itertools
import shlex
import shutil
import unittest

import pytest

import harness
from harness import needs
from release.isolation import RELEASE

QEMU = "qemu-aarch64"
PROGRAMS = {"quorderd": "src/server", "quorderctl": "tools/ctl", "quorder-gate": "tools/gate",
            "quorder-relay": "tools/relay", "quorder-bench": "tools/bench", "quorder-replay": "tools/replay"}
ELF_MACHINES = {"amd64": 62, "arm64": 183}
STORAGE = 12  # An exit status of quorderd.

SALE = """
machine: sale
version: 1
initial: OPEN
attributes:
  code:     {type: string, required: true, unique: true}
  buyer:    {type: string, required: true, indexed: loose, personal: true}
  goods:    {type: counts, required: true}
  prices:   {type: amounts, required: true, money: EUR}
  credit:   {type: integer, required: true, indexed: true, money: EUR}
  weight:   {type: number, required: true}
  due:      {type: timestamp, required: true, indexed: true}
  tags:     {type: list, indexed: true}
  extra:    {type: map}
  total:    {type: integer, money: EUR}
  heavy:    {type: boolean}
  ship_by:  {type: timestamp}
resources: {stock: goods}
states:
  OPEN: {holds: [stock], timeout: {after: 3650d, event: cancel}}
  PAID: {holds: [stock], timeout: {after: 1ms, event: send}}
  SENT: {final: true}
  GONE: {final: true}
events:
  create: {set: {total: (sum(goods * prices) + credit) * 119 / 100}}
  pay:
    - {from: OPEN, to: PAID, when: weight > credit or weight >= 0.1, set: {heavy: true, ship_by: due + 36h}}
    - {from: OPEN, to: PAID, set: {heavy: false, ship_by: now - 45m}}
  send:   {from: PAID, to: SENT, spends: [stock]}
  cancel: {from: OPEN, to: GONE}
"""
WORDS = ("mug", "Käse", "ключ", "注文", "🫖", "A\u00a0b")
CREDITS = (0, -1, 127, -129, -99_999, 2**31, -2**31 - 1, 2**53 + 1, -2**53 - 1, 2**63 - 1, -2**63)
WEIGHTS = (0.0, -0.0, 0.1, 0.09999999999999999, 5e-324, -1e308, 2.0**63, -2.0**53 - 2, 7)
TIMES = (0, 1, 2**31 * 10**6, 1_767_225_600_123_456, 253_402_000_000_000_000)


def write_script(path, *command):
    """Replaces `path` by a script that runs `command` with the script's arguments."""
    path.parent.mkdir(parents=True, exist_ok=True)
    path.unlink(missing_ok=True)
    path.write_text(f'#!/bin/sh\nexec {shlex.join(map(str, command))} "$@"\n')
    path.chmod(0o755)


@functools.cache
def unpacked(architecture):
    archives = list(RELEASE.glob(f"quorder-*-linux-{architecture}.tar.gz"))
    assert len(archives) == 1, f"{RELEASE} must have one archive for {architecture}; run cluster/release"
    top = harness.directory(f"archive-{architecture}")
    harness.run(["tar", "-xzf", archives[0], "-C", top, "--strip-components=1"], check=True)
    return top


@functools.cache
def build_of(architecture):
    """Returns a directory that starts the programs of an archive from the paths that a build has."""
    top, build = unpacked(architecture), harness.directory(f"build-{architecture}")
    # cluster/local recognises a node by the name of its executable.
    emulator = [shutil.copy(shutil.which(QEMU), build / "quorderd")] if architecture == "arm64" else []
    libraries = top / "lib/quorder"
    for program, folder in PROGRAMS.items():
        command = [top / "bin" / program]
        if (libraries / program).exists():  # QEMU cannot run the launcher, which is a shell script.
            command = [libraries / "ld.so", "--library-path", libraries, libraries / f"{program}.elf"]
        write_script(build / folder / program, *emulator, *command)
    return build


def run(architecture, program, *words):
    return needs.passes(build_of(architecture) / PROGRAMS[program] / program, *map(str, words))


pytestmark = [pytest.mark.step("arm64"), pytest.mark.needs(QEMU)]


class Contents(unittest.TestCase):
    def test_both_archives_have_the_same_files(self):
        amd64, arm64 = ({path.relative_to(top) for path in top.rglob("*")}
                        for top in map(unpacked, ELF_MACHINES))
        self.assertEqual(amd64, arm64)

    def test_no_file_is_for_the_other_processor(self):
        for architecture, machine in ELF_MACHINES.items():
            headers = [path.read_bytes()[:20] for path in unpacked(architecture).rglob("*") if path.is_file()]
            self.assertEqual({header[18] for header in headers if header[:4] == b"\x7fELF"}, {machine})

    def test_each_program_starts(self):
        for program in PROGRAMS:
            self.assertRegex(run("arm64", program, "--version"), rf"^{program} \d")


class MixedCluster(harness.Test):
    flags = harness.CALM
    machines = (SALE,)
    numbers = itertools.count()

    @classmethod
    def make_cluster(cls, *words):
        return harness.Cluster(*words, build=build_of("amd64"))

    def restart(self, n, architecture):
        self.cluster.kill(n)
        self.cluster.run("restart", str(n), environment={"QUORDER_BUILD": str(build_of(architecture))})

    def lead(self, n):
        harness.eventually(lambda: self.ctl("leader", "transfer", n, status=None).returncode == 0
                           or self.cluster.leader() == n, what=f"node {n} leads")

    def sell(self, client, credit, weight):
        """Creates an order and pays it. Its timeout then spends the stock."""
        order = f"{self.rng.choice(WORDS)}-{next(self.numbers)}"
        goods = {word: self.rng.randint(1, 9) for word in self.rng.sample(WORDS, 3)}
        prices = {word: self.rng.choice((0, 999, 2**32 + 1)) for word in WORDS}
        attributes = {"code": order, "buyer": self.rng.choice(WORDS), "goods": goods, "prices": prices,
                      "credit": credit, "weight": weight, "due": self.rng.choice(TIMES),
                      "tags": self.rng.sample(WORDS, 2), "extra": {word: [weight, credit] for word in goods}}
        create = functools.partial(client.call, "order.create", id=order, machine="sale",
                                   attributes=attributes)
        product = (sum(goods[word] * prices[word] for word in goods) + credit) * 119
        if abs(product) >= 2**63:
            with self.assertRaises(harness.Refused) as refusal:
                create()
            self.assertEqual(refusal.exception.details["why"], "max" if product > 0 else "min")
            return
        create()
        client.call("order.transition", id=order, event="pay")
        stored = client.call("order.get", id=order)["attributes"]
        self.assertEqual((stored["total"], stored["heavy"]),
                         (abs(product) // 100 * (1 if product > 0 else -1), weight > credit or weight >= 0.1))

    def trade(self, n):
        """Sends orders to node n, and waits for their timeouts."""
        with self.cluster.at(n) as client:
            for word in WORDS:
                client.call("resource.put", kind="stock", name=word, capacity=2**40 + next(self.numbers))
            for credit, weight in itertools.product(CREDITS, WEIGHTS):
                self.sell(client, credit, weight)
            harness.eventually(lambda: not client.call("order.list", machine="sale", state="PAID")["orders"])

    @staticmethod
    def view(client):
        """Returns the events, index searches and stock of the client's node. repr() distinguishes -0.0
        from 0.0, and 7 from 7.0."""
        def read(method, key, **params):
            found = client.call(method, consistency="local", limit=1000, **params)[key]
            assert found, (method, params)
            return repr(found)

        client.call("order.count", machine="sale")  # Waits until the node has all writes.
        matches = [*({"buyer": word} for word in WORDS), *({"tags": word} for word in WORDS),
                   *({"credit": credit} for credit in CREDITS[:-2]), *({"due": time} for time in TIMES)]
        return [read("resource.list", "resources", kind="stock"),
                *(read("resource.history", "changes", kind="stock", name=word) for word in WORDS),
                *(read("order.list", "orders", machine="sale", match=match) for match in matches)]

    def agreed_view(self):
        self.cluster.digests()
        views = []
        for n in self.cluster.all():
            with self.cluster.at(n) as client:
                views.append([*self.view(client), repr(self.cluster.feed(n))])
        self.assertTrue(views[0] == views[1] == views[2], "the nodes give different answers")
        return views[0][:-1]

    def rebuild(self, n, architecture):
        """Makes node n fetch the state of another node."""
        log, offset = self.cluster.log(n), self.cluster.log(n).stat().st_size

        def wait_for(event):
            harness.eventually(lambda: f" {event} ".encode() in log.read_bytes()[offset:], what=event)

        if architecture == "arm64":
            # The node then executes its own program again, which needs binfmt_misc under QEMU.
            self.cluster.processes[n].expect_exit(STORAGE)
        harness.eventually(lambda: self.ctl("member", "rebuild", n, status=None).returncode == 0)
        wait_for("state_fetched")
        if architecture == "arm64":
            wait_for("starts_anew")
            self.restart(n, architecture)
        wait_for("counts_again")

    def restored_view(self, source, creator, restorer):
        """Restores a backup of the node `source` as a new cluster, and returns the view of that."""
        data, address = self.cluster.directory / restorer, f"127.0.0.1:{harness.reserve_ports()}"
        backup = data.with_suffix(".tar")
        run(creator, "quorderctl", "backup", "create", backup, "--consistency", "local",
            "--node", self.cluster.address(source), "--timeout", "120s")
        run(restorer, "quorderctl", "backup", "verify", backup)
        run(restorer, "quorderd", "restore", "--open", "--from", backup, "--data", data, "--id", 1,
            "--member", f"1={address}")
        node = harness.Process([build_of(restorer) / "src/server/quorderd", "--data", data],
                               log=data.with_suffix(".log"), server=True)
        self.addCleanup(node.wait, harness.HANG)
        self.addCleanup(node.terminate)
        with harness.Client([address]) as client:
            return self.view(client)

    def check(self, first, others):
        """Runs node 1 with one architecture, and the other nodes with another."""
        for n, architecture in enumerate((first, others, others), 1):
            self.restart(n, architecture)
        self.lead(1)
        self.trade(1)
        before = self.agreed_view()
        self.assertTrue(self.restored_view(2, others, first) == before, "the restored node differs")
        self.lead(2)
        self.rebuild(1, first)
        self.assertTrue(self.agreed_view() == before, "the rebuild has changed the answers")
        self.trade(1)  # Node 1 forwards these orders to a leader of the other architecture.
        self.agreed_view()

    def test_an_arm64_member_among_amd64_members(self):
        self.check("arm64", "amd64")

    def test_an_amd64_member_among_arm64_members(self):
        self.check("amd64", "arm64")
