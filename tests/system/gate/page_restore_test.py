"""
Goal: an open page drops the definitions that a restore has lost.
Method: a browser shows the page while the only node is restored, and a version gets another definition.
"""

import harness
from system.gate import page

NOTE = """
machine: note
version: 1
description: {}
initial: A
states: {{A: {{final: true}}}}
events: {{}}
"""


class Restored(page.PageTest):
    nodes = 1

    def tearDown(self):
        """Requests fail during the restore."""
        self.assertEqual([one for one in self.browser.complaints() if one.get("source") != "network"], [])

    def put(self, description):
        with self.cluster.at(1) as client:
            client.call("machine.put", source=NOTE.format(description))
            client.call("order.create", id=description, machine="note", request_id="1")
        self.see(description, "#feed tbody")

    def description(self):
        return self.browser.run("readOutline('note', 1).then((outline) => outline.description)")

    def test_a_version_is_read_again(self):
        data, backup = self.cluster.data(1), self.cluster.directory / "backup.tar"
        harness.ctl("backup", "create", backup, endpoints=self.cluster.addresses())
        self.browser.look_at(f"{self.url}#?show=feed")
        self.put("lost")
        self.assertEqual(self.description(), "lost")
        self.cluster.kill(1)
        data.rename(data.with_name("lost"))
        harness.output([harness.SERVER, "restore", "--from", backup, "--data", data, "--id", "1",
                        f"--member=1={self.cluster.address(1)}"])
        self.cluster.restart(1)
        self.put("restored")
        self.assertEqual(self.description(), "restored")
