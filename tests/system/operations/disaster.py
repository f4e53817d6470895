"""The secured cluster of first-cluster.md with its backup, and the steps of the runbooks that restore it."""

import itertools
import re
import shlex
import threading
import time
from concurrent import futures

import quorder

import harness
from system.manual import page
from system.operations.hosts import NETWORK, PAGES, WORKSTATION, Hosts, blocks_of

SETUP = (PAGES.parent / "first-cluster.md").read_text()
RESTORE, NEW_HOSTS, LOST_WRITES, REPAIR, FORGET, DRILLS = (
    blocks_of((PAGES / f"{name}.md").read_text())
    for name in ("back-up-and-restore", "restore-on-new-hosts", "lost-writes", "repair-from-a-backup",
                 "forget-a-person", "../drills"))
STOP, LOOK, VERIFY, RESTORE_MEMBER, SEND, JOIN, PLAN, OPEN, RESUME, DELETE = RESTORE
REHEARSE, START_TEST_NODE, LIST_LOST, DELETE_TEST_NODE, READ_OLD_MEMBER = DRILLS
AFTER_RECOVERY = JOIN, PLAN, OPEN, RESUME, DELETE
ON_NEW_HOSTS = STOP, VERIFY, RESTORE_MEMBER, SEND, *AFTER_RECOVERY
UNTIL = "--until 2026-01-31T18:00:00Z"
LOSS_SECONDS_MAX = 120
ORDERS = """
machine: order
version: 1
initial: PAID
attributes:
  address: {type: string, personal: true}
  customer_id: {type: string, personal: true, indexed: true}
states: {PAID: {final: true}}
events: {}
"""


def restore_with(options):
    """Returns the step that restores a member, with the options that the text around it names."""
    places, block = RESTORE_MEMBER
    return places, block.replace("--replace", f"{options} --replace")


class Disaster(Hosts):
    def setUp(self):
        super().setUp()
        self.folder, self.bucket = self.host(WORKSTATION) / "home", self.directory / "bucket"
        self.bucket.mkdir()
        self.create_bucket()
        commands = []
        for step in page.steps_of(re.sub(r"## \d\. (Start the gateways|Try it)\n.*?(?=\n## )", "", SETUP,
                                         flags=re.S)):
            if isinstance(step, page.File):
                (self.folder / step.name).write_text(step.text)
            else:
                commands.append(step.text)
        self.run_on(WORKSTATION, "\n".join(commands))
        (self.create_key,) = [line for line in commands if "create vault" in line]
        self.export = "".join(f"{line}\n" for line in commands if line.startswith("export "))
        (self.folder / "order.yaml").write_text(ORDERS)
        self.operate("quorderctl machine put order.yaml")

    def create_bucket(self):
        self.run_on(WORKSTATION, "rclone --config rclone.conf config create bucket alias "
                                 f"remote={shlex.quote(str(self.bucket))}")

    def operate(self, commands):
        return self.run_on(WORKSTATION, self.export + commands)

    def client(self, principal="admin", **options):
        return quorder.Client(",".join(f"{NETWORK}.{n}:7401" for n in (1, 2, 3)),
                              ca_file=str(self.folder / "certs/ca.pem"),
                              token_file=str(self.folder / f"{principal}.token"), **options)

    def order_ids(self):
        with self.client() as q:
            return {order.id for order in q.orders("order")}

    def follow(self, blocks, until=""):
        """Runs blocks on the hosts that they name, each in a new shell. Returns their output."""
        return "".join(
            self.run_on(n, block.replace(UNTIL, until).replace("--listen 10.0.0.2", f"--listen 10.0.0.{n}"))
            for places, block in blocks for n in places or [WORKSTATION])

    def follow_with_test_node(self, blocks):
        """Runs blocks between the start and the deletion of the test node, which need one shell."""
        output = self.run_on(4, "trap 'kill $(jobs -p) 2>/dev/null || :' EXIT\n" + "".join(
            block if places else f"ssh root@{NETWORK}.{WORKSTATION} {shlex.quote(self.export + block)}\n"
            for places, block in (START_TEST_NODE, *blocks, DELETE_TEST_NODE)))
        self.assertEqual(list((self.host(4) / "data").iterdir()), [])
        return output

    def create_backed_up(self, order):
        self.operate(f"quorderctl order create {order} order")
        harness.eventually(lambda: self.has_text(self.host(4) / "backup", order),
                           what=f"{order} in the backup")

    def has_text(self, directory, text):
        return self.call(["grep", "-rqsF", text, directory])[0] == 0

    def require_three_voters(self):
        harness.eventually(lambda: self.operate("quorderctl member list").count(" voter ") == 3,
                           what="three voters")
        check = "quorderctl cluster status --check || echo FAILED"
        harness.eventually(lambda: "FAILED" not in self.operate(check), what="a healthy cluster")

    def lose_all_under_load(self, seconds, per_second):
        """Returns, for each acknowledged order, its age in seconds when the hosts were lost."""
        def write():
            with self.client("shop", timeout=5) as q:
                for n in itertools.takewhile(lambda _: not is_lost.wait(1 / per_second), itertools.count()):
                    try:
                        q.create(f"order-{n}", "order", {"address": f"{n} Private Road"})
                    except (quorder.Failed, quorder.UnknownOutcome):
                        continue
                    acknowledged.append((f"order-{n}", time.monotonic()))

        acknowledged, is_lost = [], threading.Event()
        with futures.ThreadPoolExecutor() as pool:
            writer = pool.submit(write)
            try:
                harness.eventually(lambda: acknowledged and time.monotonic() - acknowledged[0][1] > seconds,
                                   within=seconds + harness.HANG, what="enough writes")
                self.lose_all()
            finally:
                lost_at = time.monotonic()
                is_lost.set()
            writer.result()
        return {order: lost_at - at for order, at in acknowledged}

    def check_the_loss_of_all_hosts(self, seconds, per_second):
        self.assertGreater(seconds, LOSS_SECONDS_MAX, "otherwise an empty cluster would pass")
        ages = self.lose_all_under_load(seconds, per_second)
        self.assertLess(min(ages.values()), 10, "the load has ended before the disaster")
        for n in 1, 2, 3, 4:
            self.create_host(n)
        for text in "Private Road", "orders-eu":
            self.assertFalse(self.has_text(self.bucket, text), "the bucket is not encrypted")

        *download, start_backup, verify = NEW_HOSTS
        self.run_on(WORKSTATION, self.create_key)  # An operator who repeats the setup must keep the key.
        self.follow(download)
        self.assertTrue(self.has_text(self.host(4) / "backup/download", "Private Road"))
        self.follow([(places, block.replace("backup/orders-eu", "backup/download"))
                     for places, block in (*ON_NEW_HOSTS, start_backup)])
        self.require_three_voters()
        with self.client("shop") as q:
            restored = {order.id: order.attributes["address"] for order in q.orders("order")}
        self.assertEqual(restored,
                         {order: f"{order.removeprefix('order-')} Private Road" for order in restored})
        lost = [order for order in ages if order not in restored]
        loss = max(map(ages.get, lost), default=0)
        print(f"lost the last {loss:.1f} s: {len(lost)} of {len(ages)} acknowledged orders")
        self.assertLessEqual(loss, LOSS_SECONDS_MAX)
        self.assertEqual(lost, list(ages)[len(ages) - len(lost):], "the restored orders have a gap")
        self.check_the_new_backup(len(restored))
        self.assertIn("The backup is intact", self.follow([verify]))

    def check_the_new_backup(self, orders):
        """The new backup host uploads to the same bucket, which then passes the rehearsal of drills.md.
        Returns the number of full backups that the rehearsal has downloaded."""
        harness.eventually(lambda: list(self.host(4).glob("backup/*/sealed/*/*.tar")), what="a new backup")
        compare = ("rclone --config /etc/quorder/rclone.conf check --one-way --size-only "
                   "/var/lib/quorder-backup/orders-eu/sealed vault:quorder || echo FAILED")
        harness.eventually(lambda: "FAILED" not in self.run_on(4, compare), what="its upload")
        self.rehearse_a_restore()
        downloaded = len(list(self.host(4).glob("data/rehearsal/backup/*/*.tar")))
        self.assertRegex(self.follow_with_test_node([]), rf"PAID +{orders}\b")
        return downloaded

    def rehearse_a_restore(self):
        """Also follows the page if the restore names further full backups."""
        _, block = REHEARSE
        output = self.run_on(4, f"{block.rstrip()} || echo FAILED")
        if names := re.findall(r"^\S+\.tar$", output, re.M):
            (fetch,) = re.findall(r"`(rclone .*? NAME .*?)`", (PAGES.parent / "drills.md").read_text())
            self.run_on(4, "\n".join(["cd /var/lib/quorder/rehearsal",
                                      *(fetch.replace("NAME", name) for name in names),
                                      block.splitlines()[-1]]))
