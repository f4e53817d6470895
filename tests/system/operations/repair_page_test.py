"""
Goal: repair-from-a-backup.md works as printed in a secured cluster, and a later restore keeps the repair.
Method: make all its mistakes on the simulated hosts of disaster.py, and run only the page's commands.
"""

import datetime
import shlex

import pytest

import harness
from system.operations.disaster import FORGET, OPEN, PLAN, REPAIR, RESTORE_MEMBER, SEND, STOP, Disaster

pytestmark = [pytest.mark.namespaces("net", "mount"), pytest.mark.needs("rclone", "jq"),
              pytest.mark.slow]

RESTORE_COPY, TOKEN, PREPARE, COMMANDS, CLEAN_UP = REPAIR
(_, SAVE_ERASURES), (_, REAPPLY_ERASURES) = FORGET[-2:]
ODD_ID, ODD_ADDRESS = "-it's odd", "O'Neil's \"Caf\u00e9\"\n$HOME \\ 2"
ORDER = """
machine: order
version: {version}
{more}
initial: OPEN
attributes:
  address: {{type: string, personal: true}}
  customer_id: {{type: string, personal: true, indexed: true}}
states: {{OPEN: {{}}, PAID: {{final: true}}}}
events: {{pay: {{from: OPEN, to: PAID}}}}
"""


class RepairPage(Disaster):
    def put(self, q, more=""):
        self.version += 1
        source = ORDER.format(version=self.version, more=more)
        q.call("machine.put", {"source": source, "accept": ["retention"]})

    def values(self, attribute):
        with self.client() as q:
            return {order.id: order.attributes[attribute] for order in q.orders("order")
                    if attribute in order.attributes}

    def create_paid(self, q, order, address):
        q.create(order, "order", {"address": address, "customer_id": order.replace("o-", "c-")})
        return q.send(order, "pay")

    def lose_data(self, q):
        """Returns a receipt from before the first loss."""
        self.create_paid(q, "o-1", "1 Hill Road")
        self.create_paid(q, "o-2", "2 Hill Road")
        hold = self.create_paid(q, "o-3", "3 Hill Road")
        for n in 4, 5, 6:
            self.create_paid(q, f"o-{n}", f"{n} Hill Road")
        point = self.create_paid(q, ODD_ID, ODD_ADDRESS)
        for order in "o-5", "o-6", ODD_ID:
            q.call("order.forget", {"id": order, "reason": "nightly cleanup"})
        q.call("keep.hold", {"name": "later-orders", "seq": hold.seq})
        self.put(q, "keep: 1s")
        harness.eventually(lambda: "o-3" not in self.order_ids(), what="the removal")
        self.put(q, "forget: 1s")
        q.call("keep.release", {"name": "later-orders"})
        harness.eventually(lambda: not self.values("address"), what="the erasure")
        self.put(q)
        return point

    def test_repair_from_a_backup(self):
        self.version = 1
        with self.client() as q:
            self.put(q)
            point = self.lose_data(q)
        self.create_backed_up("after-the-loss")
        time = datetime.datetime.fromtimestamp(point.at / 1e6, datetime.UTC)
        self.follow([RESTORE_COPY], f"--until {time:%Y-%m-%dT%H:%M:%S.%fZ}")
        self.operate(TOKEN[1])
        self.run_on(4, "printf 'o-2\\ncustomer_id=c-6\\n' >/srv/quorder/repair/requests.txt")
        self.follow_with_test_node([([4], f"bash -ec {shlex.quote(PREPARE[1] + COMMANDS[1])}\n")])
        self.operate(CLEAN_UP[1])
        expected = {f"o-{n}": f"{n} Hill Road" for n in (1, 3, 4, 5)} | {ODD_ID: ODD_ADDRESS}
        self.assertEqual(self.values("address"), expected)
        self.assertIn("o-2", self.order_ids())

        self.create_backed_up("after-the-repair")
        self.run_on(4, "systemctl stop quorder-backup-follow")
        # Only the operator's list has this erasure.
        self.operate("quorderctl order forget --machine order --match customer_id=c-5 --reason request")
        del expected["o-5"]
        self.run_on(4, f"{SAVE_ERASURES}sed -i '/^o-5$/d' /srv/quorder/repaired.txt")
        self.follow([STOP, RESTORE_MEMBER, SEND, PLAN])
        reapply = REAPPLY_ERASURES.replace("quorderctl", "quorderctl --secret-file secret")
        self.run_on(4, f"cd {self.folder}\n{self.export}{reapply}")
        self.follow([OPEN])
        self.assertEqual(self.values("address"), expected)
