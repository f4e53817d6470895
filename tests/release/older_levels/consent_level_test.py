"""
Goal: the consent `rules` needs level 11, while `consumer update` and the keys of batches need no level.
Method: use them on nodes of 0.6.0, on a mixed cluster, and after `cluster upgrade`.
"""

import json

import harness
from harness import BUILD, eventually
from release import updates
from system.versions.linked_test import PAYMENT


class Consent(updates.Updates):
    release = "7cb9c5e1"
    pytestmark = updates.needs(release)

    def put(self, version):
        file = self.cluster.directory / "pay.yaml"
        file.write_text(f"machine: pay\nversion: {version}\n" + PAYMENT.replace("> 0", f"> {version}"))
        self.ctl("machine", "put", file)
        return file

    def migrate(self, *words, status):
        return self.ctl("machine", "migrate", "pay", "--limit", 1, *words, status=status)

    def check_level_10(self, file):
        for result in (self.migrate("--accept", "rules", status=1),
                       self.ctl("machine", "plan", file, "--accept", "rules", status=1)):
            self.assertRegex(result.stderr, "level 11.*cluster upgrade.*--accept enters")
        error = self.refused(100, self.cluster.at(self.cluster.leader()).call, "order.migrate", machine="pay",
                             machine_version=2, ids=["d"], accept=["rules"])
        self.assertIn("accept", error["field"])
        self.assertIn("add --accept enters\n", self.migrate(status=4).stdout)
        self.assertIn("1 order migrated", self.migrate("--accept", "enters", status=0).stdout)

    def test_before_and_after_the_upgrade(self):
        call = self.cluster.at(1).call
        self.put(1)
        call("order.batch", atomic=True, request_id="all",
             operations=[{"op": "create", "id": order, "machine": "pay"} for order in "abcd"])
        self.assertNotIn("operations", call("order.history", id="b")["events"][0])
        self.ctl("consumer", "put", "mail", "--machine", "pay")
        self.ctl("consumer", "update", "mail", "--concurrency", 8)
        consumer = call("consumer.list")["consumers"][0]
        self.assertEqual((consumer["machines"], consumer["concurrency"]), (["pay"], 8))
        file = self.put(2)
        self.check_level_10(file)

        for n in 1, 2:
            self.restart_with(n, BUILD)
        self.lead([1, 2])
        self.check_level_10(file)
        event = self.cluster.at(1).call("order.history", id="b", consistency="local")["events"][0]
        self.assertEqual((event["operation"], event["operations"]), (1, 4))
        self.cluster.digests()

        self.restart_with(3, BUILD)
        eventually(self.upgrade)
        self.cluster.caught_up()
        self.assertIn("add --accept rules\n", self.migrate(status=4).stdout)
        self.migrate("--accept", "rules", status=0)
        old = harness.run([updates.old_build(self.release) / "tools/ctl/quorderctl", "machine", "migrate",
                           "pay", "--accept", "enters", "-o", "json", "--endpoints", self.cluster.address(1)],
                          check=True, capture_output=True)
        result = json.loads(old.stdout)
        self.assertEqual((result["migrated"], [one["kind"] for one in result["hazards"]]), (1, ["enters"]))
