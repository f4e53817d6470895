"""
Goal: the commands on each page of docs/operate/runbooks, and those for encrypted backups, work exactly as printed.
Method: simulate the hosts of the pages, 10.0.0.1 to 10.0.0.4, in a network namespace and a mount
namespace. Create the situation of each page, and run all its commands on the hosts that the page
names.
"""

import json
import re
import secrets
import shlex
import shutil
import subprocess
import time

import pytest

import harness
from system.operations.disaster import AFTER_RECOVERY
from system.operations.hosts import NETWORK, PAGES, Hosts, blocks_of

pytestmark = pytest.mark.namespaces("net", "mount")

LINES = 65  # Maximum length of a page.

# The first state is final, so every order has ended as soon as it is created.
CUSTOMERS = """
machine: order
version: 1
initial: PAID
attributes: {customer_id: {type: string, indexed: true, personal: true}}
states: {PAID: {final: true}}
events: {}
"""

EXPIRING = """
machine: order
version: 1
initial: NEW
states: {NEW: {timeout: {after: 1s, event: cancel}}, CANCELLED: {final: true}}
events: {cancel: {from: NEW, to: CANCELLED}}
"""


def steps_of(page):
    """Returns the first host, or None, and the commands of each block."""
    return [(places[0] if places else None, commands) for places, commands in blocks_of(page)]


def steps_after_recovery():
    """Returns the commands from step 4 of the restore, for a cluster without TLS."""
    return [re.sub(r"(--ca-file |QUORDER_CA_FILE=)\S+", "", commands) for _, commands in AFTER_RECOVERY]


def section_of(name, title):
    """Returns a page's text from the heading `title` to the next heading."""
    page = (PAGES / name).read_text()
    assert len(page.splitlines()) <= LINES, name
    return re.search(rf"(?ms)^#+ {title}\n(.*?)(?=^#|\Z)", page)[1]


@pytest.mark.slow
class Runbooks(Hosts):
    def setUp(self):
        self.secret = secrets.token_hex(32)
        super().setUp()
        if self.id().endswith("test_fatal_entry"):
            self.environment["PATH"] = f"{harness.BUILD}/tests/support/fatal:{self.environment['PATH']}"
        ((_, self.export),) = steps_of((PAGES / "README.md").read_text())
        members = " ".join(f"--member {n}={NETWORK}.{n}:7401" for n in (1, 2, 3))
        for n in 1, 2, 3:
            self.run_on(n, f"quorderd init --config /etc/quorder/quorderd.yaml --id {n} "
                           f"--cluster orders-eu {members}; systemctl enable --now quorderd")
        token = self.directory / "operator.token"
        self.run_on(1, f"{self.export}umask 077; quorderctl --secret-file /etc/quorder/secret "
                       f"--timeout {harness.HANG:.0f}s access put ann --may read,write,amend,operate,impersonate >{token}")
        self.export = f"{self.export.rstrip()} QUORDER_TOKEN_FILE={token}\n"
        harness.eventually(self.is_healthy, what="a healthy cluster")

    def create_host(self, n):
        super().create_host(n)
        settings = self.host(n) / "settings"
        text = (harness.ROOT / "cluster" / "quorderd.yaml").read_text()
        (settings / "quorderd.yaml").write_text(
            text.replace("#secret_file:", "secret_file:"))
        (settings / "secret").touch(mode=0o600)
        (settings / "secret").write_text(self.secret)

    def pid(self, n):
        path = self.host(n) / "pid"
        return int(path.read_text()) if path.exists() else None

    def anywhere(self, commands):
        return self.call(["bash", "-e", "-c", self.export + commands])

    def is_healthy(self):
        return self.anywhere("quorderctl cluster status --check")[0] == 0

    def members(self):
        """Returns the ids of the voters, and those of the leaders."""
        status, output = self.anywhere("quorderctl member list")
        self.assertEqual(status, 0, output)
        rows = [line.split() for line in output.splitlines()[1:]]
        return [int(row[0]) for row in rows if row[2] == "voter"], [
            int(row[0]) for row in rows if row[3] == "leader"]

    def follow(self, name, replacement=("", "")):
        """Runs all commands of a page. Returns the output of each block."""
        page = (PAGES / name).read_text().replace(*replacement)
        self.assertLessEqual(len(page.splitlines()), LINES, name)
        return self.run_steps(steps_of(page))

    def follow_section(self, name, title):
        return self.run_steps(steps_of(section_of(name, title)))

    def run_steps(self, steps):
        output = []
        for n, commands in steps:
            if n is not None:
                output.append(self.run_on(n, commands))
                continue
            status, text = self.anywhere(commands)
            self.assertEqual(status, 0, f"{commands}\n{text}{self.logs()}")
            output.append(text)
        return output

    def test_replace_a_dead_machine(self):
        self.lose(3)
        harness.eventually(lambda: " unreachable" in self.anywhere("quorderctl member list")[1],
                           what="an unreachable member")
        join, _ = steps_of(section_of("add-a-member.md", "Add a member"))
        look, replace = steps_of(section_of("add-a-member.md", "Replace a dead host"))
        output = self.run_steps([look, join, replace])
        self.assertRegex(output[0], r"3 +10.0.0.3:7401 +voter +unreachable")
        self.assertEqual(self.members()[0], [1, 2, 4])

    def test_add_a_member(self):
        output = self.follow_section("add-a-member.md", "Add a member")
        self.assertRegex(output[1], "Member 4 is (now|already) a voter")
        self.follow_section("add-a-member.md", "Remove a member")
        self.assertEqual(self.members()[0], [1, 2, 3])
        self.assertFalse((self.host(4) / "data" / "node").exists())

    def test_move_the_leader(self):
        def moved():
            """Follows the page. Returns None if a member with a busy disk cannot become the leader in time.
            Then the page is followed again."""
            try:
                return self.follow_section("restart-all-in-turn.md", "Transfer leadership")
            except AssertionError as error:
                if "become the leader" not in str(error):
                    raise
                return None

        output = harness.eventually(moved, what="another leader")
        self.assertIn("Member 2 (10.0.0.2:7401) is now the leader.", output[0])
        harness.eventually(lambda: self.anywhere("quorderctl leader transfer")[0] == 0, what="any other leader")
        self.assertNotEqual(self.members()[1], [2])

    def test_restart_all_in_turn(self):
        before = [self.pid(n) for n in (1, 2, 3)]
        self.follow_section("restart-all-in-turn.md", "Rolling restart and maintenance")
        self.assertFalse(set(before) & {self.pid(n) for n in (1, 2, 3)})
        harness.eventually(self.is_healthy, what="a healthy cluster")

    def test_slow_disk(self):
        self.follow("slow-disk.md")
        self.assertTrue((self.host(2) / "disk" / "node").exists())

    def test_damaged_store(self):
        """An empty file next to a table is a finding (src/store/include/store/damage.h)."""
        self.run_on(2, "systemctl stop quorderd; cd /var/lib/quorder/node/store/db; "
                       "for table in *.sst; do touch $table.damaged; done; systemctl start quorderd")
        harness.eventually(lambda: "member 2 has a damaged" in self.anywhere("quorderctl member list")[1],
                           what="the finding")
        self.follow("damaged-store.md")
        self.assertTrue(self.is_healthy())

    def test_pause_timeouts(self):
        _, status, resumed = self.follow("pause-timeouts.md")
        self.assertIn("but all timeouts are paused", status)
        self.assertIn("have resumed", resumed)

    def test_full_disk(self):
        """The disk of member 2 is too full to compact, so the first cleaning fails."""
        def run(commands):
            status, text = self.anywhere(commands)
            self.assertEqual(status, 0, f"{commands}\n{text}{self.logs()}")
            return text

        page = (PAGES / "full-disk.md").read_text()
        self.assertLessEqual(len(page.splitlines()), LINES)
        (_, look), (_, release), (_, clean), (_, finish) = steps_of(page)
        n, move = steps_of((PAGES / "slow-disk.md").read_text())[1]
        machine = self.directory / "order.yaml"
        machine.write_text(CUSTOMERS + "keep: 1s\n")
        run(f"quorderctl keep hold lawsuit; quorderctl machine put {shlex.quote(str(machine))}; "
            "quorderctl order create o-1 order")
        self.run_on(n, "systemctl stop quorderd; mv /var/lib/quorder/node /srv/quorder/")
        data = self.host(n) / "data"
        harness.run(["mount", "-t", "tmpfs", "-o", "size=1g", "tmpfs", data], check=True)
        self.addCleanup(subprocess.run, ["umount", "-l", data], check=False)
        self.run_on(n, "mv /srv/quorder/node /var/lib/quorder/")
        small = shutil.disk_usage(data).used + (96 << 20)
        harness.run(["mount", "-o", f"remount,size={small}", data], check=True)
        self.run_on(n, "echo 'disk_reserve: 300000000' >>/etc/quorder/quorderd.yaml; systemctl start quorderd")
        harness.eventually(lambda: re.search(r"(?s)\blow\b.*lawsuit", self.anywhere(look)[1]), what="a full disk")
        run(release)
        harness.eventually(lambda: "not_found" in self.anywhere("quorderctl order get o-1")[1],
                           what="the removal")
        status, text = self.anywhere(clean)
        self.assertEqual(status, 1, text)
        self.assertRegex(text, r"Member 2 needs \d+ MiB more")
        self.run_on(n, move)
        harness.eventually(self.is_healthy, what="a healthy cluster")
        run(finish)

    def put_shipped(self, folder):
        self.run_on(4, f"{self.export} quorderctl machine put {harness.ROOT}/cluster/definitions/{folder}/*.yaml")

    def cancel_purchases(self):
        self.put_shipped("shop")
        self.run_on(4, self.export + """quorderctl resource put stock/mug 2
            for id in o-17 o-18; do
                quorderctl order create $id purchase -a customer_id=c-7 -a goods=mug=1 -a total_cents:=950
                quorderctl order transition $id pay -a payment_id=$id
                quorderctl order transition $id cancel --actor cleanup
            done""")

    def states(self, machine):
        return json.loads(self.anywhere(f"quorderctl order count {machine} -o json")[1])["states"]

    def test_incidents(self):
        self.cancel_purchases()
        self.put_shipped("meals")
        self.run_on(4, self.export + """quorderctl order create card provider
            for id in 503 fraud; do
                quorderctl order create $id charge -a provider=card -a cents:=900
                quorderctl order amend $id -a tries:=4 --reason 'skips four attempts'
                quorderctl order transition $id call
                quorderctl order transition $id failed --reason "bank: $id"
            done""")
        self.export += f"cd {self.directory}\n"  # The page writes files.
        output = self.follow("incidents.md", ("2026-01-31 18:40", str(time.time_ns() // 1000)))
        self.assertRegex(output[0], r"(?s)charge +REVIEW +2 +\S+s +2 +0\n.*1 +REVIEW +failed +bank: 503")
        self.assertEqual([self.states(machine) for machine in ("charge", "purchase", "refund")],
                         [{"DUE": 1, "REVIEW": 1}, {"PAID": 2}, {"VOID": 2}])

    def restart_ended_nodes(self):
        """Does the work of `Restart=always`."""
        for n in 1, 2, 3:
            self.run_on(n, "grep -qs '^State:.[^ZX]' /proc/$(<\"$MACHINE/pid\")/status || "
                           "systemctl restart quorderd")

    def test_fatal_entry(self):
        """The timeout of `fatal-kill` ends each node that executes it (support/fatal_entry.c)."""
        def find_entry():
            self.restart_ended_nodes()
            named = re.findall(r"log_index=(\d+) command=(\d+)", self.run_on(1, find))
            return len(named) >= 2 and named

        def run(n, commands):
            return self.run_on(n, self.export + commands.replace("@41", f"@{int(index) - 1}"))

        page = (PAGES / "fatal-entry.md").read_text().replace("o-17", "fatal-kill")
        page = page.replace("--ca-file /etc/quorder/ca.pem", "")
        self.assertLessEqual(len(page.splitlines()), LINES)
        (_, find), (_, look), *steps = steps_of(page)
        join, _, opening, resume, _ = steps_after_recovery()
        (self.host(4) / "disk" / "order.yaml").write_text(EXPIRING)
        self.run_on(4, f"{self.export} quorderctl machine put /srv/quorder/order.yaml; "
                       "quorderctl order create o-1 order --request-id first; "
                       "quorderctl order create fatal-kill order || true")
        ((index, command),) = set(harness.eventually(find_entry, what="the entry in the log"))
        for n in 2, 3:
            self.run_on(n, "systemctl stop quorderd")
        self.assertRegex(run(1, look), rf'@{index} command={command} .* timeout order="fatal-kill"')
        for n, commands in steps:
            run(n or 4, commands)
        for n in 2, 3:
            run(n, join.replace("10.0.0.2", f"10.0.0.{n}"))
        run(1, opening)
        harness.eventually(lambda: self.is_healthy() and self.members()[0] == [1, 4, 5], what="three voters")
        self.assertIn("have resumed", run(1, resume))
        self.assertRegex(run(4, "quorderctl order create o-1 order --request-id first"), r"replayed +true")
        self.assertIn("@amend", run(4, "quorderctl order history fatal-kill"))

    def test_encrypted_backups(self):
        page = (PAGES.parent / "encryption.md").read_text().split("## Encrypted disks")[0]
        (_, keys), (_, backup), (_, decrypt) = steps_of(page)
        self.run_on(4, keys)
        self.run_on(4, self.export + backup)
        (encrypted,) = (self.host(4) / "home").glob("orders*")
        self.assertNotIn(b"orders-eu", encrypted.read_bytes())
        self.assertIn("The backup is intact", self.run_on(4, decrypt))
        self.assertIn(b"orders-eu", (self.host(4) / "home" / "orders.tar").read_bytes())

        encrypted.unlink()
        self.lose_all()
        self.run_on(4, f"({self.export}{backup}) && exit 1; true")
        self.assertEqual(list((self.host(4) / "home").glob("*.age")), [], "a failed backup has its name")

    def test_a_standby_survives_all_voters(self):
        """Shows the distant copy of docs/operate/zones.md."""
        join = steps_of((PAGES / "add-a-member.md").read_text())[0][1]
        self.run_on(4, join.replace("--no-start", "--no-start --standby"))
        harness.eventually(lambda: "joined" in (self.host(4) / "log").read_text(), what="a standby")
        for n in 1, 2, 3:
            self.lose(n)
        (_, look), _, (_, recover) = steps_of((PAGES / "no-majority.md").read_text())
        for commands in look, recover, *steps_after_recovery()[1:]:
            self.run_on(4, commands.replace("10.0.0.1", "10.0.0.4"))
        status = self.run_on(4, f"{self.export}quorderctl -e 10.0.0.4:7401 cluster status --check")
        self.assertIn("healthy", status)

    def test_forget_a_person(self):
        machine = self.directory / "order.yaml"
        machine.write_text(CUSTOMERS)
        status, output = self.anywhere(f"quorderctl machine put {shlex.quote(str(machine))}; "
                                       "quorderctl order create o-1 order -a customer_id=c-7")
        self.assertEqual(status, 0, output)
        (self.host(4) / "settings/backup-follow").write_text(self.export.removeprefix("export "))
        *steps, (_, reapply) = steps_of((PAGES / "forget-a-person.md").read_text())
        self.run_steps([*steps, (4, self.export + reapply)])
        self.assertEqual(self.run_on(4, "cat /srv/quorder/forgotten.txt"), "o-1\n")

    def test_all_pages_are_tested(self):
        """Each page has a test, and README.md links to it."""
        tests = {f"{name[5:].replace('_', '-')}.md" for name in dir(self) if name.startswith("test_")}
        pages = {path.name for path in PAGES.glob("*.md")} - {"README.md"}
        tests.add("replace-a-lost-volume.md")  # packages/kubernetes_test.py
        self.assertEqual(blocks_of((PAGES / "undo-recover-or-restore.md").read_text()), [])
        tests.add("undo-recover-or-restore.md")
        # payments/lost_writes_test.py. This page has the steps for orders, payments and shipments.
        self.assertLessEqual(len((PAGES / "lost-writes.md").read_text().splitlines()), 2 * LINES)
        tests.add("lost-writes.md")
        tests.add("payments.md")  # payments/reports_test.py
        for name in ("back-up-and-restore.md", "restore-on-new-hosts.md", "no-majority.md",
                     "repair-from-a-backup.md", "reverted-cluster.md"):  # disaster_test.py
            self.assertLessEqual(len((PAGES / name).read_text().splitlines()), LINES, name)
            tests.add(name)
        self.assertLessEqual(pages, tests)
        self.assertEqual(pages,
                         set(re.findall(r"\]\(([\w-]+\.md)\)", (PAGES / "README.md").read_text())))
