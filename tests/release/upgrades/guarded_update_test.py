"""
Goal: a cluster of the last release with access control, a consumer and `keep` can be updated one node at
a time, and can return to that release until `cluster.upgrade`. Both builds get the same results meanwhile.
Method: a client writes during all restarts. After each restart the node leads, and the test uses every
feature and compares the digests of the members.
"""

import hashlib
import hmac
import pathlib
import signal
import tempfile
import time

import harness
from harness import BUILD, eventually
from release import updates
from release.updates import LAST_BUILD, LAST_LEVEL, LEVEL, TABLES

SECRET, TOKEN = "a secret of the cluster", "the token of the shop"
LETTERS = """
machine: letter
version: 1
initial: WRITTEN
keep: 1s
attributes: {name: {type: string, personal: true, indexed: true}}
states: {WRITTEN: {}, SENT: {final: true}}
events:
  send: {from: WRITTEN, to: SENT}
"""


def root_token():
    at = str(int(time.time()))
    return f"root.{at}." + hmac.new(SECRET.encode(), f"quorder root {at}".encode(), "sha256").hexdigest()


class TokenClient(harness.Client):
    """Sends a token on each new connection."""

    def __init__(self, addresses, make_token):
        super().__init__(addresses)
        self.make_token = make_token

    def connect(self):
        if self.connection is None:
            super().connect().call("hello", token=self.make_token())
        return self.connection


class GuardedUpdate(updates.Updates):
    machines = (harness.TOGGLE, TABLES, LETTERS)

    @classmethod
    def setUpClass(cls):
        secret = pathlib.Path(cls.enterClassContext(tempfile.TemporaryDirectory())) / "secret"
        secret.touch(mode=0o600)
        secret.write_text(SECRET + "\n")
        cls.flags = (*harness.CALM, "--secret-file", str(secret))
        super().setUpClass()

    def setUp(self):
        cluster = self.cluster

        def connect_as_root(n, timeout=15.0):
            connection = harness.Connection(cluster.address(n), timeout)
            connection.call("hello", token=root_token())
            return connection

        cluster.connect = connect_as_root
        cluster.at = lambda n: TokenClient([cluster.address(n)], root_token)
        self.root = self.enterContext(TokenClient(cluster.addresses(), root_token))
        self.shop = self.enterContext(TokenClient(cluster.addresses(), lambda: TOKEN))
        self.root.call("access.put", name="shop", may=["read", "write"],
                       tokens=[hashlib.sha256(TOKEN.encode()).hexdigest()])
        self.root.call("access.set", enabled=True)
        self.root.call("consumer.put", name="mail", machines=["letter"])
        self.root.call("keep.hold", name="archive", machine="letter")
        self.letters = []  # Each has a resource of the same name.
        self.delivered = set()

    def replace(self, n, build):
        """Restarts node n with the programs of another build, and makes it the leader."""
        def leads():
            try:
                return self.root.call("leader.transfer", to=n)["id"] == n
            except harness.Refused as refused:
                self.assertEqual(refused.number, 100)
                return False

        self.cluster.signal(n, signal.SIGTERM)
        eventually(lambda: self.cluster.ended(n), what=f"the end of node {n}")
        self.cluster.run("restart", str(n), environment={"QUORDER_BUILD": str(build)})
        eventually(lambda: self.cluster.ask_http(n, "/readyz")[0] == 200, what=f"node {n} is ready")
        eventually(leads, what=f"node {n} leads")

    def use_features(self):
        letter = f"letter-{len(self.letters)}"
        self.letters.append(letter)
        self.shop.call("order.create", id=letter, machine="letter", attributes={"name": f"Ann {letter}"})
        self.shop.call("order.transition", id=letter, event="send")
        self.root.call("order.amend", id=letter, reason="a typo", attributes={"name": f"Anne {letter}"})
        self.root.call("resource.put", kind="table", name=letter, capacity=1)
        eventually(lambda: self.consume() >= {(letter, 1), (letter, 2), (letter, 3)}, what="new events")
        if len(self.letters) % 2 == 0:
            self.root.call("order.forget", id=letter, reason="on request")
            self.assertNotIn("name", self.shop.call("order.get", id=letter)["attributes"])
        self.refused(103, self.shop.call, "keep.release", name="archive")
        with self.cluster.client() as stranger:
            self.refused(102, stranger.call, "order.get", id=letter)

    def consume(self):
        """Finishes one lease. Returns the order and version of all events that were ever delivered."""
        taken = self.root.call("consumer.take", name="mail")
        if taken["events"]:
            self.delivered |= {(event["id"], event["version"]) for event in taken["events"]}
            self.root.call("consumer.done", name="mail", lease=taken["lease"])
        return self.delivered

    def check_members(self, level):
        """Checks that all members have the same state, with this level and the expected resources."""
        self.cluster.digests()
        for n in self.cluster.all():
            self.assertEqual(self.cluster.call(n, "cluster.status")["level"], level)
            stored = self.cluster.call(n, "resource.list", kind="table", consistency="local")["resources"]
            self.assertEqual([resource["name"] for resource in stored], sorted(self.letters))

    def is_removed(self, order):
        try:
            self.shop.call("order.get", id=order)
        except harness.Refused as refused:
            self.assertEqual(refused.number, 200)
            return True
        return False

    def release_letters(self):
        """Checks that the hold has kept the letters, and that they are removed without it."""
        self.assertEqual([letter for letter in self.letters if self.is_removed(letter)], [])
        self.root.call("keep.release", name="archive")
        eventually(lambda: all(map(self.is_removed, self.letters)), what="the removal of the letters")

    def hold_letters(self):
        """Stops the removal. The consumer may have missed the `@forget` events that retention has added."""
        held = self.root.call("keep.hold", name="archive", machine="letter")
        self.root.call("consumer.reset", name="mail", from_seq=held["seq"] + 1)
        self.root.call("consumer.start", name="mail")

    def test_there_and_back_and_there_again(self):
        old = LAST_BUILD
        self.use_features()
        for n, build in (1, BUILD), (2, BUILD), (3, BUILD), (1, old), (2, old), (3, old), (3, BUILD):
            walker = harness.Walker(self.cluster, f"w{len(self.letters)}", 4, self.rng.random(), window=4)
            walker.client = TokenClient(self.cluster.addresses(), lambda: TOKEN)
            walker.start()
            try:
                self.replace(n, build)
                self.use_features()
                harness.load([walker], 20)
            finally:
                walker.finish()
            self.check_members(LAST_LEVEL)
            walker.check(self.cluster, n)
        self.assertEqual(self.refused(100, self.cluster.call, 3, "cluster.upgrade")["field"], "level")
        self.release_letters()  # Members of both builds execute the removal.
        self.check_members(LAST_LEVEL)
        self.hold_letters()
        for n in 2, 1:
            self.replace(n, BUILD)
        self.raise_level()
        self.use_features()
        self.check_members(LEVEL)
        self.check_that_only_operators_see_older_tools()

    def check_that_only_operators_see_older_tools(self):
        with harness.Connection(self.cluster.address(1), 15.0) as relay:
            relay.call("hello", client="quorder-relay", token=TOKEN)
            self.assertNotIn("older_tools", relay.call("cluster.status"))
            self.assertEqual(len(self.cluster.call(1, "cluster.status")["older_tools"]), 1)

    def raise_level(self):
        self.assertEqual(eventually(self.upgrade), {"level": LEVEL, "changed": True})
        self.cluster.caught_up()


pytestmark = updates.MARKS
