"""
Goal: the runbooks for a restore and a recovery are short, and work as printed in a secured cluster.
Method: set up simulated hosts with the commands of first-cluster.md, with a directory as the bucket. Cause
each disaster, and run only the pages' commands. release/s3_test.py uses an S3 server instead.
"""

import datetime
import re
import unittest

import pytest

import quorder

import harness
from system.operations.disaster import NEW_HOSTS, RESTORE, Disaster
from system.operations.hosts import PAGES, WORKSTATION, blocks_of

pytestmark = [pytest.mark.namespaces("net", "mount"), pytest.mark.needs("rclone", "rsync"),
              pytest.mark.slow, pytest.mark.slow_sanitized]

LOOK, VERIFY, RECOVER = blocks_of((PAGES / "no-majority.md").read_text())


class Length(unittest.TestCase):
    def test_a_restore_has_few_commands_and_decisions(self):
        """A command counts once for each host that runs it."""
        lines = [line for places, block in RESTORE for _ in places or [None]
                 for line in block.replace("\\\n", "").replace("&&\n", "\n").splitlines()]
        for line in lines:
            self.assertNotRegex(line, r"[;&|`]|\$\(", "this line has several commands")
        self.assertLessEqual(len(lines), 16)
        self.assertIn((PAGES / "back-up-and-restore.md").read_text().count("*Decide:*"), range(1, 7))


class PointInTime(Disaster):
    def test_back_up_and_restore(self):
        with self.client() as q:
            at = q.create("early", "order", {"address": "1 Private Road"}, request_id="first").at
        moment = datetime.datetime.fromtimestamp(at / 1e6, datetime.UTC)
        self.operate("quorderctl order forget early --reason request; quorderctl keep hold lawsuit; "
                     "quorderctl access token shop --only")
        self.create_backed_up("the-mistake")

        self.follow(RESTORE[:5])  # The operator forgets --until, notices it in the plan, and begins again.
        self.assertIn("have resumed", self.follow(RESTORE, f"--until {moment:%Y-%m-%dT%H:%M:%S.%fZ}"))
        self.require_three_voters()
        self.assertEqual(self.order_ids(), {"early"})
        self.assertNotIn("Private Road", self.operate("quorderctl order get early"))
        self.assertIn("lawsuit", self.operate("quorderctl keep status"))
        with self.client("shop") as q, self.assertRaises(quorder.Unauthorized):
            q.get("early")
        self.create_backed_up("after-the-restore")
        self.assertEqual([path.name for path in self.directory.glob("host-*/data/*")], ["node"] * 3)


class AllHostsLost(Disaster):
    def test_restore_on_new_hosts(self):
        self.check_the_loss_of_all_hosts(seconds=125, per_second=5)


class NoMajority(Disaster):
    def position(self, block):
        entry, term, epoch = re.search(r"(?s)entry (\d+) of term (\d+).*?in epoch (\d+)",
                                       self.follow([block])).groups()
        return int(epoch), int(term), int(entry)

    def replace_hosts(self):
        for n in 2, 3:
            self.lose(n)
            self.create_host(n)
        self.follow(NEW_HOSTS[:1])  # This includes the survivor.

    def check_under_the_new_id(self):
        self.export = self.export.replace("orders-eu", "orders-eu-2")
        self.run_on(4, "systemctl stop quorder-backup-follow")
        self.run_on(WORKSTATION, NEW_HOSTS[-2][1].replace("orders-eu", "orders-eu-2"))
        self.require_three_voters()
        self.assertEqual(self.order_ids(), {"the-last-order"})
        harness.eventually(lambda: list(self.host(4).glob("backup/orders-eu-2/*.tar")), what="a new backup")
        self.assertIn("cluster orders-eu-2 ends", self.follow(NEW_HOSTS[-1:]))
        self.assertTrue(list(self.host(4).glob("backup/orders-eu/*.tar")))

    def test_the_survivor_is_ahead(self):
        self.run_on(4, "systemctl stop quorder-backup-follow")
        self.operate("quorderctl order create the-last-order order")
        harness.eventually(lambda: self.has_text(self.host(1) / "data", "the-last-order"), what="replication")
        self.replace_hosts()
        self.assertGreater(self.position(LOOK), self.position(VERIFY))
        self.assertIn("have resumed", self.follow([RECOVER, *RESTORE[3:]]))
        self.check_under_the_new_id()

    def test_the_backup_is_ahead(self):
        self.run_on(1, "systemctl stop quorderd")
        self.create_backed_up("the-last-order")
        self.replace_hosts()
        self.assertLess(self.position(LOOK), self.position(VERIFY))
        self.follow(RESTORE, "--cluster orders-eu-2")
        self.check_under_the_new_id()
