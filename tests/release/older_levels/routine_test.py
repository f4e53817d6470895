"""
Goal: consumers from the oldest event and repeated erasures keep their old results until level 9, and
`keep clean` works with members of both releases.
Method: this build leads members of 0.4.0, and the test compares their digests.
"""

import json

from harness import BUILD, CALM, eventually
from release import updates
from system.orders.repeated_erasure_test import NOTE, Audited


class Routine(Audited, updates.Updates):
    release = "ec3dee1d"
    flags = CALM
    machines = (NOTE, NOTE.replace("machine: note", "machine: brief\nkeep: 1s"))

    def run_routine(self, name: str) -> tuple[str | None, bool, int]:
        """Returns why a new consumer has stopped, whether its start has moved, and the number of audit
        records of an erasure and its repeat."""
        before = self.count_forgets()
        with self.cluster.client() as client:
            client.call("consumer.put", name=name, machines=["brief"], from_seq=1)
            for machine in "note", "brief":
                client.call("order.create", id=f"{machine}-{name}", machine=machine)
                seq = client.call("order.transition", id=f"{machine}-{name}", event="end")["seq"]
            for _ in range(2):
                client.call("order.forget", id=f"note-{name}", reason="on request")
            eventually(lambda: client.call("keep.status", machine="brief")["machines"][0]["first_seq"] > seq)
            stopped = client.call("consumer.take", name=name)["stopped"]
        status = json.loads(self.ctl("consumer", "status", name, "-o", "json").stdout)
        self.cluster.digests()
        return stopped, status.get("from_seq") == seq + 1, self.count_forgets() - before

    def test_results_change_with_the_level(self) -> None:
        self.restart_with(1, BUILD)
        eventually(lambda: self.ctl("leader", "transfer", 1, status=None).returncode == 0)
        self.assertEqual(self.run_routine("old"), ("position_lost", False, 2))
        self.ctl("keep", "clean")
        self.stop_and_update()
        eventually(self.upgrade, what="an upgrade of the level")
        self.assertEqual(self.run_routine("new"), (None, True, 1))


pytestmark = updates.needs(Routine.release)
