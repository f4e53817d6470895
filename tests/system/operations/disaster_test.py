"""
Goal: the runbooks for a restore and a recovery are short, and work as printed in a secured cluster.
Method: set up simulated hosts with the commands of first-cluster.md, with a directory as the bucket. Cause
each disaster, and run only the pages' commands. release/s3_test.py uses an S3 server instead.
"""

import contextlib
import datetime
import json
import os
import re
import unittest

import pytest

import quorder

import harness
from system.operations.disaster import (AFTER_RECOVERY, DELETE, FORGET, JOIN, LIST_LOST, LOOK, LOST_WRITES,
                                        NEW_HOSTS, OPEN, PLAN, READ_OLD_MEMBER, RESTORE,
                                        RESUME, SEND, STOP, VERIFY, Disaster, restore_with)
from system.operations.hosts import PAGES, WORKSTATION, blocks_of

pytestmark = [pytest.mark.namespaces("net", "mount"), pytest.mark.needs("rclone", "jq"),
              pytest.mark.slow]

RECOVERY_PAGES = ("undo-recover-or-restore", "back-up-and-restore", "restore-on-new-hosts", "no-majority",
                  "fatal-entry", "reverted-cluster", "lost-writes", "repair-from-a-backup", "../undo",
                  "../drills", "../backups")
LOOK_AT_SURVIVOR, VERIFY_BACKUP, RECOVER = blocks_of((PAGES / "no-majority.md").read_text())
REVERTED = blocks_of((PAGES / "reverted-cluster.md").read_text())
(_, SAVE_ERASURES), (_, REAPPLY_ERASURES) = FORGET[-2:]


def reapply_erasures(test):
    command = REAPPLY_ERASURES.replace("quorderctl", "quorderctl --secret-file secret")
    test.run_on(4, f"cd {test.folder}\n{test.export}{command}")


def until(receipt):
    return f"--until {datetime.datetime.fromtimestamp(receipt.at / 1e6, datetime.UTC):%Y-%m-%dT%H:%M:%S.%fZ}"


def positions(output):
    return [(int(epoch), int(term), int(entry))
            for entry, term, epoch in re.findall(r"(?s)entry (\d+) of term (\d+).*?in epoch (\d+)", output)]


def adapt(block, old, new):
    assert old in block[1], block
    return block[0], block[1].replace(old, new)


class Length(unittest.TestCase):
    def test_a_restore_has_few_commands_and_decisions(self):
        """A block is one command line, and counts once for each host that runs it."""
        self.assertLessEqual(sum(len(places) or 1 for places, _ in RESTORE), 18)
        self.assertIn((PAGES / "back-up-and-restore.md").read_text().count("*Decide:*"), range(1, 6))

    def test_recovery_needs_few_jq_programs(self):
        recipe = (PAGES.parents[1] / "recipes/subscriptions.md").read_text()
        text = "".join([recipe.partition("## After a restore")[2],
                        *((PAGES / f"{name}.md").read_text() for name in RECOVERY_PAGES)])
        calls = re.findall(r"\bjq .*", text)
        self.assertLessEqual(len(calls), 3, calls)
        for call in calls:
            self.assertRegex(call, r"^jq -\w+ '[^']*'( >\|\w+\.jsonl)?$", "one line, and no pipe to a shell")
            self.assertNotRegex(call, "@sh|quorderctl")


class PointInTime(Disaster):
    def buy(self, q, order, item="mug"):
        return q.create(order, "purchase", {"customer_id": "c-7", "goods": {item: 1}, "total_cents": 900},
                        request_id="checkout")

    def pay(self, q, n):
        receipt = q.create(f"p-{n}", "remittance", {"sale": f"o-{n}", "cents": 900, "currency": "EUR"},
                           request_id="webhook")
        return receipt if receipt.replayed else q.send(f"p-{n}", "apply")

    def ship(self, q, n):
        self.pay(q, n)
        q.send(f"o-{n}", "pack")
        q.send(f"o-{n}", "ship", {"tracking_id": "t-1"})

    def write_past_the_backup(self):
        """Returns the receipt of the restore point. After it, o-1 takes the last mug, four more arrive,
        and the lost order o-2 takes one of those. The paid o-8 and o-9 are cancelled, and o-9 is refunded."""
        self.operate(f"""quorderctl machine put {harness.ROOT}/cluster/definitions/shop/*.yaml
            quorderctl resource put stock/mug 1; quorderctl resource put stock/cup 3
            quorderctl access put intern --may read >intern.token""")
        with self.client("shop") as q:
            q.create("early", "order", {"address": "1 Private Road"})
            self.buy(q, "o-3", "cup")
            for n in 8, 9:
                self.buy(q, f"o-{n}", "cup")
                self.pay(q, n)
            self.operate("quorderctl order amend o-3 -a total_cents:=800 --reason 'a wrong total'")
            point = self.buy(q, "o-1")
            self.operate("quorderctl order amend o-3 -a total_cents:=900 --reason 'a lost correction'")
            for n in 8, 9:
                q.send(f"o-{n}", "cancel")
            self.ship(q, 1)
            self.pay(q, 3)
            self.operate("quorderctl order forget early --reason request; quorderctl keep hold lawsuit; "
                         "quorderctl access token intern --only; quorderctl resource put stock/mug 4")
            self.create_backed_up("the-mistake")
            self.run_on(4, "systemctl stop quorder-backup-follow")
            self.buy(q, "o-2")
            self.ship(q, 2)
            q.create("late", "order", {"address": "2 Private Road"})
            self.operate("quorderctl keep hold missed-hold; quorderctl order forget late --reason request")
        self.run_on(4, SAVE_ERASURES)
        return point

    def read_old_member(self, point, member):
        oldest = min(self.host(member).glob("data/node.old-*")).name
        with contextlib.suppress(OSError):  # Without root, the namespace has only one user.
            os.chown(self.host(member) / "data" / oldest, 7401, 7401)
        self.follow([adapt(adapt(READ_OLD_MEMBER, "10.0.0.2", f"10.0.0.{member}"), "node.old-1", oldest)])
        output = self.follow_with_test_node([adapt(LIST_LOST, "70013", str(point.seq + 1))])
        for lost in "the-mistake", "o-2", "checkout", "missed-hold":
            self.assertIn(lost, output)

    def reconcile(self):
        """payments/lost_writes_test.py covers reports, and sales that refuse."""
        payments = "".join(f"p-{n},o-{n},900,EUR,Paid\n" for n in (1, 2, 3, 9))
        for name, text in {"payments": f"id,sale,cents,currency,Status\n{payments}",
                           "refunds": "id,RefundId,refund_cents,Status\np-9,r-1,900,Succeeded\n",
                           "shipped": "id,tracking_id\no-1,t-1\no-2,t-1\n",
                           "cancelled": "id\no-8\no-9\n"}.items():
            (self.folder / f"{name}.csv").write_text(text)
        create, payments, refunds, _, _, apply, escalate, ship, cancel, capacity, _ = LOST_WRITES
        reapply_erasures(self)
        self.assertIn("insufficient", self.refuse(create))
        for _, block in adapt(capacity, "mug 3", "mug 99"), create:
            self.operate(block)
        ctl = "quorderctl --secret-file secret order"
        self.operate(f"""{ctl} create late order -a address='2 Private Road'
            {ctl} amend o-3 -a total_cents:=900 --reason restored""")
        self.assertIn("3 sent, 1 already sent, 0 refused", self.operate(payments[1]))
        for _, block in refunds, apply, escalate, ship, cancel, capacity:
            self.operate(block)
        reapply_erasures(self)

    def refuse(self, block):
        return self.operate(f"({block[1]}) && exit 1; true")

    def check_the_books(self):
        with self.client("shop") as q:
            for n in 1, 2:
                self.assertTrue(self.buy(q, f"o-{n}").replayed)
                self.assertTrue(self.pay(q, n).replayed)
                for event in "cancel", "pack":
                    self.assertRaises(quorder.InvalidTransition, q.send, f"o-{n}", event)
            for n in 8, 9:
                self.assertRaises(quorder.InvalidTransition, q.send, f"o-{n}", "pack")
            self.assertEqual([refund.id for refund in q.orders("refund")], ["p-8.refund.3"])
            self.assertTrue(self.pay(q, 3).replayed)
            self.assertEqual((q.get("p-3").state, q.get("o-3").state), ("APPLIED", "PAID"))
            for n in range(3):
                self.buy(q, f"new-{n}")
            self.assertRaises(quorder.Insufficient, self.buy, q, "oversold")

    def check_a_repeated_send(self, point):
        self.assertFalse((self.host(4) / "backup/restored").exists())
        before = set(self.host(1).glob("data/*"))
        self.follow([restore_with(until(point))])
        self.assertIn("quorderd is running", self.refuse(SEND))
        self.assertEqual(set(self.host(1).glob("data/*")), before)
        self.require_three_voters()

    def test_back_up_and_restore(self):
        point = self.write_past_the_backup()
        self.follow([STOP])
        self.run_on(4, "systemctl start quorder-backup-follow")
        *members, backup = positions(self.follow([LOOK, VERIFY]))
        self.assertGreater(max(members), backup)
        self.refuse(SEND)
        self.assertTrue((self.host(1) / "data/node").exists(), "a failed transfer has moved the old data")

        # The operator forgets --until, notices it in the plan, and begins again.
        for option in "", until(point):
            output = self.follow([STOP, restore_with(option), SEND, JOIN, PLAN])
        self.assertRegex(output, r"(?s)stock/mug 4.*Set capacities last")
        self.assertNotIn("cluster upgrade", output)
        self.assertEqual(list(self.directory.glob("host-[123]/*/**/*.tar")), [], "backups on a node")
        self.read_old_member(point, members.index(max(members)) + 1)
        self.reconcile()
        self.assertIn("have resumed", self.follow([adapt(OPEN, "-loss", "-loss --recreated"), RESUME]))
        self.check_a_repeated_send(point)
        self.assertEqual(self.order_ids(), {"early", "late"})
        self.assertNotIn("Private Road", self.operate("quorderctl order get early late"))
        self.assertIn("lawsuit", self.operate("quorderctl keep status"))
        with self.client("intern") as q, self.assertRaises(quorder.Unauthorized):
            q.get("early")
        self.check_the_books()
        self.create_backed_up("after-the-restore")
        self.follow([DELETE])
        self.assertEqual([path.name for path in self.directory.glob("host-*/data/*")], ["node"] * 3)
        self.assertEqual([path.name for path in self.host(4).glob("backup/*")], ["orders-eu"])


class Reverted(Disaster):
    def write_two_histories(self):
        """Reverts all members. The lost writes and the new ones each have an order `next-id`."""
        self.operate("""quorderctl order create early order -a address='1 Private Road'
            quorderctl order create kept order -a address='2 Hill Road'
            quorderctl access put intern --may read >intern.token""")
        self.follow([STOP])
        for n in 1, 2, 3:
            self.run_on(n, "cp -a /var/lib/quorder/node /srv/quorder/snapshot; systemctl start quorderd")
        self.operate("""quorderctl --timeout 1m order create next-id order -a address='3 Private Road'
            quorderctl order forget early --reason request; quorderctl order forget next-id --reason request
            quorderctl access token intern --only; quorderctl keep hold lawsuit""")
        self.create_backed_up("lost-order")
        self.follow([STOP])
        for n in 1, 2, 3:
            self.run_on(n, "rm -r /var/lib/quorder/node; mv /srv/quorder/snapshot /var/lib/quorder/node\n"
                           "systemctl start quorderd")
        self.operate("""quorderctl --timeout 1m order create next-id order -a address='4 Hill Road'
            quorderctl order create new-order order""")
        self.assertIn("Private Road", self.operate("quorderctl --token-file intern.token order get early"))
        log = self.host(4) / "quorder-backup-follow.log"
        harness.eventually(lambda: self.has_text(log, "reverted-cluster.md"), what="the backup's message")

    def test_repair_a_reverted_cluster(self):
        stop, look, recover, restore_all, plan, restore_shared, open_cluster, list_new = (
            (places, block if places else self.export + block) for places, block in REVERTED)
        self.write_two_histories()
        members = positions(self.follow([stop, look]))
        if max(members) != members[0]:  # The page assumes that 10.0.0.1 is the most recent member.
            self.run_on(1, "systemctl start quorderd")
            self.run_on(members.index(max(members)) + 1, "systemctl start quorderd")
            self.operate("quorderctl --timeout 1m -e 10.0.0.1:7401 order get new-order")
            self.follow([stop])
        output = self.follow([recover, JOIN, restore_all, plan])
        (option,) = re.findall(r"`(--until \S+)`", output)
        output = self.follow([restore_shared, plan], option)
        ((first, last),) = re.findall(r"written the events (\d+) to (\d+)", output)
        self.assertIn(f"up to event {int(first) - 1} of", output)
        self.assertIn("The lost order next-id was erased", output)
        self.assertIn("lost-order", self.follow_with_test_node([adapt(LIST_LOST, "70013", first)]))
        self.operate("""quorderctl --secret-file secret order create lost-order order
            jq 'del(.erasures[] | select(.id == "next-id"))' lost.json >edited && mv edited lost.json""")
        self.follow([open_cluster])
        output = self.follow([adapt(adapt(list_new, "70013", first), "70052", last)])
        self.assertEqual([json.loads(line)["id"] for line in output.splitlines()], ["next-id", "new-order"])
        self.follow([RESUME, adapt(open_cluster, "-loss", "-loss --recreated")])

        self.require_three_voters()
        with self.client() as q:
            self.assertEqual({order.id: order.attributes.get("address") for order in q.orders("order")},
                             {"early": None, "kept": "2 Hill Road", "next-id": "4 Hill Road",
                              "new-order": None, "lost-order": None})
        with self.client("intern") as q, self.assertRaises(quorder.Unauthorized):
            q.get("kept")
        self.assertIn("lawsuit", self.operate("quorderctl keep status"))
        self.run_on(4, "systemctl restart quorder-backup-follow")  # Takes the place of Restart=always.
        self.create_backed_up("after-the-repair")
        harness.eventually(lambda: self.run_on(4, f"{VERIFY[1].rstrip()} || true").count("Restorable:") == 2,
                           what="both histories")
        self.assertNotIn("warning", self.follow([VERIFY, DELETE, restore_all]))


class EmptiedBucket(Disaster):
    def test_a_restart_copies_everything(self):
        self.create_backed_up("o-1")
        self.run_on(4, "set -a; . /etc/quorder/backup-follow; test $QUORDER_COPY_CONCURRENT = 1\n"
                       "quorderctl backup create /var/lib/quorder-backup/orders-eu")
        self.bucket.rename(self.directory / "old-bucket")
        self.bucket.mkdir()
        self.run_on(4, "systemctl restart quorder-backup-follow")
        self.assertEqual(self.check_the_new_backup(1), 1, "the drill needs only one full backup")
        self.check_the_daily_drill()

    def check_the_daily_drill(self):
        self.operate("quorderctl order amend o-1 -a address=Somewhere --reason correction\n"
                     "quorderctl order forget o-1 --reason request\n"
                     "quorderctl leader transfer")
        self.run_on(4, "systemctl restart quorder-backup-follow")  # It then copies at once.
        drill = "systemctl start quorder-backup-drill"
        self.assertIn("The drill has passed", self.run_on(4, drill))
        self.run_on(4, "echo \"DRILL_ARGUMENTS='--wait 1ms'\" >>/etc/quorder/backup-follow")
        self.run_on(4, "systemctl stop quorder-backup-follow")
        self.bucket.rename(self.directory / "lost-bucket")
        self.assertRegex(self.run_on(4, f"! {drill}"), r"failed: vault:quorder has no full backup.*\n$")
        self.operate("quorderctl access put backup --may read")
        self.assertRegex(self.run_on(4, f"{drill} || test $? = 7"), r"failed: .* forbidden: .*operate.*\n$")


class AllHostsLost(Disaster):
    def test_restore_on_new_hosts(self):
        self.check_the_loss_of_all_hosts(seconds=125, per_second=5)


class NoMajority(Disaster):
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
        self.assertGreater(*positions(self.follow([LOOK_AT_SURVIVOR, VERIFY_BACKUP])))
        self.assertIn("have resumed", self.follow([RECOVER, *AFTER_RECOVERY]))
        self.check_under_the_new_id()

    def test_the_backup_is_ahead(self):
        self.run_on(1, "systemctl stop quorderd")
        self.create_backed_up("the-last-order")
        self.replace_hosts()
        self.assertLess(*positions(self.follow([LOOK_AT_SURVIVOR, VERIFY_BACKUP])))
        self.follow([STOP, VERIFY, restore_with("--cluster orders-eu-2"), SEND, *AFTER_RECOVERY])
        self.check_under_the_new_id()
