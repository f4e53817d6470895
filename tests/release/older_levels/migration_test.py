"""
Goal: below level 8, plans and migrations change nothing and name the remedy, and `order amend` still works.
Afterwards, orders of release 0.3.0 migrate like new ones.
Method: one node, first of release 0.3.0, then of this build before and after `cluster upgrade`.
"""

from harness import BUILD, eventually
from release import updates
from system.versions.bags import BAG, RENAMED, RENAMES

RELEASE = "67f8a2dc"

pytestmark = updates.needs(RELEASE)


class Migration(updates.Updates):
    release = RELEASE
    nodes = 1

    def test_before_and_after_the_upgrade(self):
        call, ctl = self.cluster.at(1).call, self.cluster.ctl
        files = [self.cluster.directory / f"{version}.yaml" for version in range(1, 5)]
        for file, body in zip(files, (BAG, BAG, BAG, f"{RENAMED}migrate: {{{RENAMES}}}")):
            file.write_text(f"machine: bag\nversion: {file.stem}\n{body}")
        ctl("machine", "put", *files[:2])
        for order in "old", "new":
            call("order.create", id=order, machine="bag", machine_version=1, attributes={"customer": "c"})
            call("order.transition", id=order, event="pack")
            self.assertIn("cluster upgrade", ctl("machine", "put", *files, status=4).stderr)
            self.assertEqual(call("machine.get", machine="bag")["version"], 2)
            for words in ("plan", files[2]), ("migrate", "bag"):
                self.assertIn("cluster upgrade", ctl("machine", *words, status=1).stderr)
            ctl("order", "amend", order, "--reason", "r")
            ctl("order", "amend", "--machine", "bag", "--from-version", 1, "--to-version", 2)
            self.restart_with(1, BUILD)
        eventually(self.upgrade)
        before = call("order.get", id="old")
        ctl("machine", "put", *files)
        ctl("machine", "migrate", "bag")
        after = call("order.list", machine="bag", state="READY", match={"account": "c"})["orders"]
        self.assertEqual([order["id"] for order in after], ["old", "new"])
        self.assertEqual(after[0]["deadline"], before["deadline"])
