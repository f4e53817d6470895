"""
Goal: an open page drops the definitions and the selected orders that a restore has lost.
Method: a browser shows the page while the only node is restored, and a version gets another definition.
"""

import harness
from system.gate.ui import page

NOTE = """
machine: note
version: 1
description: {}
initial: A
states: {{A: {{final: true}}}}
events: {{}}
"""
CHARGE = """
machine: charge
version: 1
initial: DUE
states: {DUE: {}, DEAD: {}, PAID: {final: true}}
events: {fail: {from: DUE, to: DEAD}, retry: {from: DEAD, to: DUE}, pay: {from: DUE, to: PAID}}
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

    def back_up(self, name):
        backup = self.cluster.directory / f"{name}.tar"
        harness.ctl("backup", "create", backup, endpoints=self.cluster.addresses())
        return backup

    def restore(self, backup):
        data = self.cluster.data(1)
        self.cluster.kill(1)
        data.rename(data.with_name(f"lost-{backup.stem}"))
        harness.output([harness.SERVER, "restore", "--open", "--from", backup, "--data", data, "--id", "1",
                        f"--member=1={self.cluster.address(1)}"])
        self.cluster.restart(1)

    def test_a_version_is_read_again(self):
        backup = self.back_up("empty")
        self.browser.look_at(f"{self.url}#?show=feed")
        self.put("lost")
        self.assertEqual(self.description(), "lost")
        self.restore(backup)
        self.put("restored")
        self.assertEqual(self.description(), "restored")

    def set_hidden(self, is_hidden):
        self.browser.run(f"""Object.defineProperty(document, 'hidden',
            {{ value: {str(is_hidden).lower()}, configurable: true }});
            dispatchEvent(new Event('visibilitychange'))""")

    def check_a_reused_version(self, order, is_hidden):
        """After the restore, the order reaches the selected version and seq for another reason."""
        with self.cluster.at(1) as client:
            client.call("machine.put", source=CHARGE)
            client.call("order.create", id=order, machine="charge")
            backup = self.back_up(order)
            client.call("order.transition", id=order, event="fail", reason="unavailable")
        self.browser.look_at(f"{self.url}#charge?show=feed")
        self.see(order, "#feed tbody")
        self.go("Orders")
        self.tap("#rows input", order)
        self.tap("#selection button", "retry")
        self.see("Send to 1 order", "#ask")
        if is_hidden:
            self.set_hidden(True)
        self.restore(backup)
        with self.cluster.at(1) as client:
            client.call("order.transition", id=order, event="fail", reason=f"fraud in {order}")
        if is_hidden:
            self.set_hidden(False)
        self.see("The cluster was restored", "#missed")
        self.assertEqual(self.browser.run("[selection.size, $('#ask').open]"), [0, False])
        self.browser.click(2, 2)  # A list under the mouse does not refresh.
        self.see(f"fraud in {order}", "#rows")

    def test_dialogs_close_in_a_hidden_tab(self):
        self.check_a_reused_version("c-1", is_hidden=True)

    def test_dialogs_close_in_a_visible_tab(self):
        self.check_a_reused_version("c-2", is_hidden=False)
