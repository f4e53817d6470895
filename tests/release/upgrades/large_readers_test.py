"""
Goal: the programs of 0.8.0 read large orders, and the new tools respect the limits of level 12.
Method: run the old programs against a new cluster, and the new quorderctl against an old one.
"""

import json
import os

import harness
from harness import BUILD, relay
from release import updates
from system.files import large
from system.files.large import GOODS, INVOICE, SALE

RELEASE = "96caf32f"
OLD = updates.old_build(RELEASE)
pytestmark = updates.needs(RELEASE)

READ = """
import json, sys, quorder
with quorder.Client(sys.argv[1]) as client:
    json.dump({order: client.get(order).attributes for order in sys.argv[2:]}, sys.stdout)
"""


def quorderctl(build, cluster, *words, text):
    done = harness.run([build / "tools/ctl/quorderctl", "-e", cluster.address(1), "--timeout",
                        f"{int(harness.HANG)}s", *words], input=text, capture_output=True, text=True,
                       check=False)
    return done.stdout + done.stderr


class OldReaders(large.Readers, relay.Test):
    build = OLD

    def test_python(self):
        environment = dict(os.environ, PYTHONPATH=str(OLD / "source/src/client/python"),
                           PYTHONDONTWRITEBYTECODE="1")
        found = harness.output([harness.PYTHON, "-c", READ, self.cluster.address(1), *large.ORDERS],
                               env=environment)
        self.same(json.loads(found), large.ORDERS)

    def test_import_reports_its_limit(self):
        row = json.dumps({"id": "new", "machine": "sale", "state": "PAID", "attributes": INVOICE})
        self.assertIn("the limit of an order is 16384",
                      quorderctl(OLD, self.cluster, "order", "import", "-", text=row))


class OldCluster(updates.Updates):
    release = RELEASE
    nodes = 1
    machines = (SALE, (harness.ROOT / "cluster/machines/stock.yaml").read_text())

    def book(self, build):
        """The first file is split by its number of names, and the second by its size."""
        files = {"many": list(GOODS)[:300], "long": [f"{n:0100}" for n in range(150)]}
        return [quorderctl(build, self.cluster, "resource", "put", "-", "--book", "received", "--id", name,
                           text="name,capacity\n" + "".join(f"stock/{item},5\n" for item in items))
                for name, items in files.items()]

    def load(self, command, rows, status):
        text = "".join(json.dumps({"id": order, "machine": "sale", "state": "PAID", "key": order,
                                   "attributes": attributes}) + "\n" for order, attributes in rows.items())
        return [self.ctl("order", *command, "-", *words, input=text, status=status).stderr
                for words in (("--dry-run",), ())]

    def test_limits_follow_the_level(self):
        self.book(OLD)
        self.stop_and_update()
        names = list(GOODS)[:300]
        imports = {"names": {"goods": dict.fromkeys(names, 1)}, "bytes": {"goods": {}, "note": "n" * 20000},
                   "small": {"goods": dict.fromkeys(names[:200], 1)}, "empty": {"goods": {}}}
        for err in self.load(["import"], imports, 1):
            self.assertIn("at most 256, or 2048 after `quorderctl cluster upgrade`", err)
            self.assertIn("is 16384, or 65535 after `quorderctl cluster upgrade`", err)
        # In the first row, only the result is too large.
        send = ["send", "--event", "add", "--request-id-column", "key", "--assume-new"]
        sends = {"small": {"part": dict.fromkeys(names[200:], 1)}, "empty": {"part": dict.fromkeys(names, 1)}}
        for err in self.load(send, sends, 1):
            self.assertRegex(err, "line 1: .*256.*cluster upgrade")
            self.assertRegex(err, "line 2: .*cluster upgrade")
        _, err = self.ctl("order", "create", "one", "sale", "-a", "goods=" + "=1,".join(names) + "=1",
                          status=None)
        self.assertRegex(err, "256.*cluster upgrade")

        harness.eventually(self.upgrade, what="an upgrade of the level")
        self.load(["import"], imports, 0)
        self.load(send, sends, 0)
        for output, count in zip(self.book(BUILD), (300, 150)):
            self.assertIn(f" 0 booked, {count} booked before", output)
