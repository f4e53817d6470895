"""
Goal: a pass of the scrub resumes after a crash, and fills neither the block cache nor the page cache.
Method: kill a node in the middle of a pass, and flip a bit on each side of its position. For the caches,
compare their contents before and after a pass.
"""

import contextlib
import ctypes
import errno
import itertools
import math
import mmap
import os

import harness
from harness.backups import now
from system.storage import damage_test

STEP_BYTES, UNSAVED_STEPS = 1 << 20, 64  # From scrubber.c.
CENSUS_EVERY = 4096  # From store/bounds.h.


@contextlib.contextmanager
def unreadable(table):
    """Replaces a table with a loop of links, at which the scrub waits. RocksDB keeps the old file open."""
    aside = table.rename(table.parents[2] / table.name)
    table.symlink_to(table.name)
    yield
    if table.is_symlink():  # Otherwise a compaction has deleted it.
        aside.replace(table)


class Restart(damage_test.Damage):
    flags = ("--memtable-bytes", str(STEP_BYTES))

    @classmethod
    def prepare_cluster(cls):
        cls.cluster.at(1).call("machine.put", source=damage_test.MACHINE.replace(", unique: true", ""))

    def create(self, count, note_bytes):
        with self.cluster.client() as client:
            for batch in itertools.batched(range(count), 1000 if note_bytes == 0 else 8):
                client.call("order.batch", atomic=True, operations=[
                    {"op": "create", "id": f"s-{now()}-{n}", "machine": "sale",
                     "attributes": {"note": self.rng.randbytes(note_bytes // 2).hex()}} for n in batch])
        self.events += count

    def settled_tables(self):
        """Returns the contents of the tables, oldest first, or None during a compaction."""
        with contextlib.suppress(FileNotFoundError):
            tables = {table: table.read_bytes() for table in sorted(self.tables(1))}
            sizes = self.cluster.status(1)["store"]
            if sizes["compaction_pending"] == 0 and sizes["sst"] == sum(map(len, tables.values())):
                return {table: data for table, data in tables.items() if data}
        return None

    def choose_tables(self):
        """Adds a table of events, and returns the oldest and the newest one. Returns None unless a pass saves
        its progress before the newest, and a start does not read its first block. A start reads the last
        block, and all events after the last census."""
        self.create(CENSUS_EVERY - self.events % CENSUS_EVERY, 0)
        self.cluster.restart(1)  # It flushes the events.
        tables = harness.eventually(self.settled_tables, what="the end of the compactions")
        early, *_, late = (table for table, data in tables.items()
                           if damage_test.properties_of(data)["rocksdb.column.family.name"] == b"events")
        steps = sum(math.ceil(len(data) / STEP_BYTES) for table, data in tables.items() if table < late)
        has_one_block = damage_test.properties_of(tables[late])["rocksdb.num.data.blocks"] == b"\1"
        return None if steps < UNSAVED_STEPS or has_one_block else (early, late)

    def kill_during_a_pass(self, record):
        """Returns the chosen tables. Returns None, without a kill, if a compaction has replaced the late one,
        because the node can seem settled between two compactions."""
        early, late = harness.eventually(self.choose_tables, what="a table late in the pass")
        passes = self.logged(1, "store_scrubbed")
        with contextlib.suppress(FileNotFoundError), unreadable(late):
            record.unlink()
            harness.eventually(lambda: self.logged(1, "scrub_failed") or
                               self.logged(1, "store_scrubbed") > passes, what="the pass at the late table")
            if self.logged(1, "scrub_failed"):
                self.cluster.kill(1)
                return early, late
        return None

    def test_the_pass_resumes_and_finds_the_damage_ahead_of_it(self):
        record = self.cluster.data(1) / "store" / "scrub"
        harness.eventually(record.exists, what="the first pass")
        self.events = 0
        self.create(UNSAVED_STEPS * 16, STEP_BYTES // 32)  # A note is stored in its order and in its event.
        early, late = harness.eventually(lambda: self.kill_during_a_pass(record), what="an interrupted pass")
        passes = self.logged(1, "store_scrubbed")
        self.flip_at(early, 0)
        self.flip_at(late, 0)

        self.cluster.restart(1)
        harness.eventually(lambda: self.logged(1, "store_scrubbed") > passes, what="the end of the pass")
        self.assertEqual(self.finding(1), late.name)  # The metric names the oldest damaged table.
        record.unlink()
        harness.eventually(lambda: self.finding(1) == early.name, what="the finding of a new pass")


def evict(table):
    with table.open("rb") as file:
        os.fsync(file.fileno())  # Dirty pages would stay.
        os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


def cached_pages(table):
    with table.open("rb") as file, mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_COPY) as mapped:
        pages = ctypes.create_string_buffer(math.ceil(len(mapped) / mmap.PAGESIZE))
        start = ctypes.c_void_p(ctypes.addressof(ctypes.c_char.from_buffer(mapped)))
        assert ctypes.CDLL(None).mincore(start, ctypes.c_size_t(len(mapped)), pages) == 0
    return sum(page & 1 for page in pages.raw)


def unavoidable_pages(table):
    """Returns the pages that are cached even after the most careful read. That is none on most file systems,
    but all of them on one that lives in memory, or that rejects or ignores O_DIRECT."""
    evict(table)
    try:
        descriptor = os.open(table, os.O_RDONLY | os.O_DIRECT)
    except OSError as error:
        if error.errno != errno.EINVAL:
            raise
        descriptor = os.open(table, os.O_RDONLY)
    with open(descriptor, "rb", buffering=0) as file, mmap.mmap(-1, STEP_BYTES) as aligned:
        while file.readinto(aligned) == len(aligned):
            pass
    return cached_pages(table)


class Caches(damage_test.Damage):
    def test_a_pass_adds_nothing_to_them(self):
        self.cluster.outlast(1, 2000)  # The background jobs run every second, and cache their own blocks.
        unavoidable = {table: unavoidable_pages(table) for table in self.tables(1)}
        for table in unavoidable:
            evict(table)
        block_cache = self.cluster.status(1)["store"]["block_cache"]
        self.scrub(1)
        self.assertIn(f" tables={len(unavoidable)}\n", self.cluster.log(1).read_text())
        self.assertEqual(self.cluster.status(1)["store"]["block_cache"], block_cache)
        for table, pages in unavoidable.items():
            self.assertLessEqual(cached_pages(table), pages, table.name)
