"""
Goal: a flipped bit in a table is found without a request, ends no node, and spreads neither to backups nor
to other members. If all members are damaged, the cluster keeps its leader, its backups and its transfers.
Method: flip seeded bits in the tables of running nodes. The test finds the blocks with its own parser.
"""

import json
import pathlib
import re
import tarfile

import harness
from harness.backups import BackupTest, now

ORDERS = 1000
# Ended orders, which no background job reads.
MACHINE = """
machine: sale
version: 1
initial: SOLD
attributes: {note: {type: string, unique: true}}
states: {SOLD: {final: true}}
events: {}
"""
BLOCKS = [(family, kind) for family in ("default", "orders", "events", "index") for kind in ("data", "index")]
BLOCKS += [("orders", "filter"), ("index", "filter")]  # The other families have no filters.


def varints(data, at, count):
    """Returns `count` numbers, and the position after them."""
    numbers = []
    for _ in range(count):
        end = next(i for i in range(at, len(data)) if data[i] < 128) + 1
        numbers.append(sum((byte & 127) << 7 * i for i, byte in enumerate(data[at:end])))
        at = end
    return *numbers, at


def rows_of(data, start, size):
    end = start + size - 4 - 4 * int.from_bytes(data[start + size - 4:start + size], "little")
    rows, key, at = {}, b"", start
    while at < end:
        shared, own, value, at = varints(data, at, 3)
        key = key[:shared] + data[at:at + own]
        rows[key.decode()] = data[at + own:at + own + value]
        at += own + value
    return rows


def properties_of(data):
    *metaindex, _ = varints(data, len(data) - 52, 2)
    return rows_of(data, *varints(rows_of(data, *metaindex)["rocksdb.properties"], 0, 2)[:2])


def blocks_of(table):
    """Returns the column family of a table, and the start and size of each kind of blocks."""
    data = table.read_bytes()
    *handles, _ = varints(data, len(data) - 52, 4)
    properties = properties_of(data)
    data_size, filter_size = (varints(properties[f"rocksdb.{name}.size"], 0, 1)[0]
                              for name in ("data", "filter"))
    return properties["rocksdb.column.family.name"].decode(), {
        "data": (0, data_size), "filter": (data_size, filter_size), "index": handles[2:]}


class Damage(BackupTest):
    machines = (MACHINE,)

    @classmethod
    def prepare_cluster(cls):
        super().prepare_cluster()
        rows = "".join(f"s-{n},n{cls.rng.getrandbits(400):x}\n" for n in range(ORDERS))
        sales = cls.cluster.directory / "sales.csv"
        sales.write_text("id,note\n" + rows)
        cls.ctl("order", "import", sales, "--machine", "sale", "--state", "SOLD")
        cls.cluster.caught_up()
        for n in cls.cluster.all():  # A backup writes the tables.
            cls.ctl("--node", cls.cluster.address(n), "backup", "create", cls.cluster.directory / f"{n}.tar")
            harness.eventually(lambda n=n: cls.has_settled(n), what="the compaction of the first tables")

    @classmethod
    def has_settled(cls, n):
        """RocksDB rewrites the first table of each family after a later write and a read. That compaction
        would meet a flipped bit, and end the node."""
        cls.create_order()
        cls.cluster.status(n)
        with tarfile.open(cls.cluster.directory / f"{n}.tar") as backup:
            flushed = {pathlib.Path(one.name).name for one in backup if one.name.endswith(".sst")
                       and properties_of(backup.extractfile(one).read())["rocksdb.deleted.keys"] != b"\0"}
        return not flushed & {table.name for table in cls.tables(n)}

    @classmethod
    def tables(cls, n):
        return (cls.cluster.data(n) / "store" / "db").glob("*.sst")

    @classmethod
    def create_order(cls):
        with cls.cluster.client() as client:
            return client.call("order.create", id=f"o-{now()}", machine="sale")["seq"]

    def flip(self, n, family="orders", kind="data"):
        """Damages the largest table of a family. Returns its name, and a function that repairs it."""
        tables = sorted(self.tables(n), key=lambda one: -one.stat().st_size)
        table = next(one for one in tables if blocks_of(one)[0] == family)
        start, size = blocks_of(table)[1][kind]
        return table.name, self.flip_at(table, start + self.rng.randrange(size))

    def flip_at(self, table, at):
        """Flips a bit of one byte. Returns a function that repairs it."""
        bit = 1 << self.rng.randrange(8)

        def toggle():
            with table.open("r+b") as file:
                file.seek(at)
                byte = file.read(1)[0]
                file.seek(at)
                file.write(bytes([byte ^ bit]))

        toggle()
        return toggle

    def logged(self, n, event):
        return self.cluster.log(n).read_text().count(f" {event} ")

    def scrub(self, n):
        harness.eventually(lambda: self.logged(n, "store_scrubbed"), what="the first pass")
        before = self.logged(n, "store_scrubbed")
        (self.cluster.data(n) / "store" / "scrub").unlink()
        harness.eventually(lambda: self.logged(n, "store_scrubbed") > before, what="a pass")

    def finding(self, n):
        metrics = self.cluster.ask_http(n, "/metrics")[1]
        return re.search(r'(?m)^quorder_store_damaged(?:\{file="(.*)"\} 1| 0)$', metrics)[1]

    def await_damaged(self, *numbers):
        def agrees(n):
            return {m for m, one in self.cluster.members(n).items() if one.get("damaged")} == set(numbers)

        harness.eventually(lambda: all(map(agrees, self.cluster.all())), what=f"damage of {numbers}")

    def rebuild(self, n):
        before = self.logged(n, "counts_again")
        self.ctl("member", "rebuild", n)
        harness.eventually(lambda: self.logged(n, "counts_again") > before, what="the rebuild")


class EachBlock(Damage):
    nodes = 3

    def test_the_scrub_finds_it_and_the_cluster_continues(self):
        n = self.cluster.leader()
        for family, kind in BLOCKS:
            with self.subTest(family=family, kind=kind):
                table, repair = self.flip(n, family, kind)
                self.scrub(n)
                self.assertEqual(self.finding(n), table)
                self.assertRegex(self.cluster.log(n).read_text(), rf"error store_damaged .*/{table}")
                self.await_damaged(n)
                self.cluster.leader(self.cluster.others(n))
                last = self.create_order()
                self.ctl("backup", "create", self.place / "next.tar", "--force")
                self.assertEqual(self.restored_seq(self.place / "next.tar"), last)
                repair()
        self.scrub(n)
        self.await_damaged()


class Transfers(Damage):
    nodes = 3

    def test_damage_stays_on_its_member(self):
        leader = self.cluster.leader()
        damaged, receiver = self.cluster.others(leader)
        table, _ = self.flip(damaged)
        self.rebuild(receiver)  # It asks the follower first.
        self.assertEqual(self.finding(damaged), table)
        self.scrub(receiver)
        self.await_damaged(damaged)
        self.assertIn(f"member {damaged} has a damaged store",
                      self.ctl("cluster", "status", "--check", status=1).output)
        done = self.ctl("--node", self.cluster.address(damaged), "backup", "create", self.backups, status=1)
        self.assertIn("from an intact member", done.stderr)

        passes = self.logged(damaged, "store_scrubbed")
        self.cluster.kill(damaged)
        self.cluster.restart(damaged)
        self.cluster.outlast(damaged, 1500)  # The sweep after a start would read the damaged order.
        self.assertEqual(self.finding(damaged), table)
        self.assertGreater(self.cluster.metric(damaged, "quorder_scrub_age_seconds"),
                           self.cluster.metric(damaged, "quorder_uptime_seconds"))
        self.assertEqual(self.logged(damaged, "store_scrubbed"), passes)
        self.cluster.caught_up()
        self.rebuild(damaged)
        self.scrub(damaged)
        self.await_damaged()


class LastIntactMember(Damage):
    nodes = 3

    def test_it_alone_is_cleaned_and_it_is_not_rebuilt(self):
        for n in 1, 2:
            self.flip(n)
            self.scrub(n)
        self.await_damaged(1, 2)
        self.cluster.leader([3])
        self.ctl("order", "create", "erased", "sale")
        self.ctl("order", "forget", "erased", "--reason", "test")
        errors = self.ctl("keep", "clean", status=1).stderr
        self.assertEqual(re.findall(r"Member (\d) cannot clean .*damaged-store.md", errors), ["1", "2"])
        self.assertEqual([self.logged(n, "store_cleaned") for n in (1, 2, 3)], [0, 0, 1])

        self.assertIn("last intact store", self.ctl("member", "rebuild", 3, status=1).stderr)
        self.rebuild(1)
        self.await_damaged(2)


class Retention(Damage):
    nodes = 3

    def test_it_waits_for_the_rebuild(self):
        def exists():
            return self.ctl("order", "get", "old", status=None).returncode == 0

        self.flip(1)
        self.scrub(1)
        self.await_damaged(1)
        leader = self.cluster.leader([2, 3])
        self.cluster.call(leader, "machine.put", source=MACHINE.replace("sale", "cart") + "keep: 1s")
        self.ctl("order", "create", "old", "cart")
        self.cluster.outlast(leader, 5500)  # The period, and the time between two rounds.
        self.assertTrue(exists())
        self.rebuild(1)
        harness.eventually(lambda: not exists(), what="the removal")


class NewIndex(Damage):
    def test_it_is_filled_only_after_the_finding(self):
        def is_complete():
            return self.cluster.call(1, "order.list", machine="sale", match={"note": "none"})["complete"]

        _, repair = self.flip(1)
        self.scrub(1)
        self.cluster.call(1, "machine.put",
                          source=MACHINE.replace("version: 1", "version: 2").replace("unique", "indexed"))
        self.cluster.outlast(1, 2000)  # Indexes are filled every second.
        self.assertFalse(is_complete())
        repair()
        self.scrub(1)
        harness.eventually(is_complete, what="the index")


class RecentEvents(Damage):
    def test_the_node_survives_its_backups_and_a_restore_names_the_intact_state(self):
        intact_seq = self.create_order()
        self.ctl("backup", "create", self.backups)
        self.flip(1, "events")
        self.scrub(1)
        for _ in range(6):  # Each backup flushes, and four flushed files of events start a compaction.
            self.create_order()
            self.ctl("backup", "create", self.backups, status=8)

        failed = self.restore(self.backups, "--accept", "damage")  # Opening a store reads the recent events.
        self.assertEqual(failed.returncode, 11, failed.stderr)
        self.assertIn("cannot be restored", failed.stderr)
        self.assertNotIn("rebuild", failed.stderr)
        self.assertEqual(list(self.place.glob("restored/*")), [])
        until = re.search(r"`--until (\S+)`", failed.stderr)[1]
        self.assertEqual(self.restored_seq(self.backups, "--until", until), intact_seq)


class AllMembers(Damage):
    nodes = 3

    def test_the_cluster_keeps_its_leader_its_backups_and_its_transfers(self):
        nightly, marked = self.place / "nightly.tar", self.place / "nightly.tar.damaged"
        self.ctl("backup", "create", nightly)
        for n in self.cluster.all():
            self.flip(n)
        self.assertIn("no intact member", self.ctl("backup", "create", nightly, "--force", status=8).stderr)
        self.await_damaged(1, 2, 3)
        self.ctl("backup", "verify", nightly)
        self.assertIn("already damaged", self.ctl("backup", "verify", marked, status=1).stderr)

        def leadership_stays(_):
            leader = self.cluster.leader()
            before = self.logged(leader, "hands_over")
            self.cluster.outlast(leader, 3000)  # Longer than a leader waits for a successor.
            self.assertEqual(self.logged(leader, "hands_over"), before)

        self.cluster.repeat_after_elections(leadership_stays)
        receiver = self.cluster.others(self.cluster.leader())[0]
        self.rebuild(receiver)
        self.assertIsNotNone(self.finding(receiver))
        self.create_order()


class Backups(Damage):
    def test_the_last_intact_backup_is_kept(self):
        with self.follow("--keep", "1"):
            self.await_backup()
        (intact,) = self.backups.glob("*.tar")
        table, _ = self.flip(1)
        self.create_order()
        created = self.ctl("backup", "create", self.backups, "-o", "json", status=8)
        damaged = json.loads(created.stdout)["file"]
        with self.follow("--keep", "1"):
            last = self.create_order()
            self.await_backup()
            drill = self.ctl("backup", "drill", self.backups, self.bucket, "--wait", "1s", "-o", "json",
                             status=1, env={"PATH": str(pathlib.Path(harness.SERVER).parent)})
        self.assertEqual(json.loads(drill.stdout)["cause"], "damaged")
        self.assertIn("the last intact full backup", self.log.read_text())
        self.assertEqual({str(one) for one in self.backups.glob("*.tar")}, {str(intact), damaged})
        self.assertIn(table, self.ctl("backup", "verify", self.backups, status=1).stderr)
        for consent in (), ("--accept", "damage"):
            self.assertEqual(self.restored_seq(self.backups, *consent), last)
            self.assertEqual(list((self.place / "restored").rglob("*.damaged")), [])

        intact.unlink()
        for source in self.backups, damaged:
            refused = self.restore(source)
            self.assertEqual(refused.returncode, 4, refused.stderr)
            self.assertRegex(refused.stderr, rf"(?s){table}.*--accept damage")
            self.assertEqual(list(self.place.glob("restored/*")), [])
        self.assertEqual(self.restore(damaged, "--accept", "all").returncode, 2)
        self.start_restored(self.backups, "--accept", "damage")
        self.assertEqual(self.finding(1), table)
        self.assertEqual(self.create_order(), last + 1)
