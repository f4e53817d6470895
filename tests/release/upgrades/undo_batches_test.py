"""
Goal: `order undo` guesses batches only with nodes of 0.6.0, and says so.
Method: undoes simultaneous calls on such a node, and again after its upgrade.
"""

from release import updates
from system.ctl.undo_test import TAB, UNDO, transition

RELEASE = "7cb9c5e1"


class OlderNode(updates.Updates):
    release = RELEASE
    pytestmark = updates.needs(release)
    nodes = 1
    machines = (TAB,)

    def test_batches_are_guessed_until_the_upgrade(self):
        for order in "abc":
            self.cluster.call(1, "order.create", id=order, machine="tab", request_id=order)
        self.cluster.call(1, "order.batch", atomic=False, operations=[
            *(transition(order, "add", request_id="add") for order in "ab"), *[transition("c", "add")] * 2])
        words = *UNDO, "--event=add", "--restart=OPEN", "--id=a", "--id=c"
        done = self.ctl(*words, status=1)
        self.assertRegex(done.stdout, "(?s)Undid 1 of 2 steps.*partly_selected: 1")
        self.assertIn("2 of the steps may combine separate calls", done.stderr)
        self.assertIn("already undone: 1", self.ctl(*words, status=1).stdout)

        self.stop_and_update()
        done = self.ctl(*words)
        self.assertRegex(done.stdout, "(?s)Undid 1 of 3 steps.*already undone: 2")
        self.assertNotIn("may combine", done.stderr)
