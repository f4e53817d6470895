"""
Goal: if the disk of a member is full or fails, the member rejects writes or exits cleanly. The other
members continue, and no acknowledged write is lost. Once the disk works again, the member works again
after a restart, which systemd attempts repeatedly.
Method: under load, fill the small file system of a node, or make its writes and syncs fail with
tests/support/failing_writes.c. Test a leader and a follower.
"""

import base64
import os
import pathlib
import shutil
import subprocess

import pytest

import harness
from harness import scale

pytestmark = pytest.mark.namespaces("mount")

LIBRARY = harness.preloaded("failing_writes.so")
BETWEEN = scale(100, 250, 3000)   # Minimum number of acknowledged writes between two faults.
STORAGE = 12                      # Exit status after a failure of the disk.
SMALL = 640 << 20                 # Bytes of the small file systems. The load alone never fills them.
NOTE_BYTES = 16000


class Storage(harness.Test):
    """Base class with the load and the final checks."""

    machines = (harness.TOGGLE,)
    exit_statuses = (12,)  # A failure of the storage.

    def start_walkers(self):
        self.walkers = [harness.Walker(self.cluster, f"storage-{i}", 40, self.rng.random(), 20, rest=0.2)
                        for i in range(4)]
        for walker in self.walkers:
            walker.daemon = True
            walker.start()

    def load(self, count=BETWEEN):
        harness.load(self.walkers, count)

    def victim(self, leads):
        leader = self.cluster.leader()
        return leader if leads else self.rng.choice(self.cluster.others(leader))

    def wait_for_storage_error(self, n):
        """Waits until node n exits because of its disk. Returns the last line of its log.

        Debian's RocksDB has its assertions enabled. After a failed write in one of RocksDB's threads, an
        assertion fails when the file is closed. It may end the process before the node logs its reason.
        """
        harness.eventually(lambda: self.cluster.ended(n), what=f"the end of node {n}")
        last = self.cluster.log(n).read_text(errors="replace").splitlines()[-1]
        if "AssertFalseAndGetStatusForPrevError" not in last:
            self.assertIn(f"status={STORAGE}", last)
            self.assertIn(" error fatal ", last)
        return last

    def check_all_events(self):
        for walker in self.walkers:
            walker.finish()
        self.cluster.digests()
        for n in self.cluster.all():
            for walker in self.walkers:
                walker.check(self.cluster, n)
            harness.check_feed(self.cluster.feed(n))


class FailingDisk(Storage):
    environment = f"LD_PRELOAD={LIBRARY}"

    def control(self, n):
        return pathlib.Path(f"{self.cluster.data(n)}.fails")

    def test_node_exits_before_it_acknowledges_lost_writes(self):
        self.start_walkers()
        for how in ("EIO", "EIO-sync", "ENOSPC"):
            for leads in (False, True):
                with self.subTest(how=how, leads=leads):
                    self.load()
                    n = self.victim(leads)
                    self.control(n).write_text(how)
                    if how == "EIO-sync":
                        self.restart_for_sync(n)
                    else:
                        print(how, leads, self.wait_for_storage_error(n)[-200:], flush=True)
                    self.load()  # The other members continue.
                    # The node does not start while the disk fails, but starts when it works again.
                    self.cluster.kill(n)
                    if how == "EIO":
                        done = self.cluster.run("restart", str(n), check=False)
                        self.assertNotEqual(done.returncode, 0, done.stdout)
                    self.control(n).unlink()
                    self.cluster.restart(n)
        self.check_all_events()

    def restart_for_sync(self, n):
        """Restarts node n, and checks that it exits because syncs fail. Writes of the log use O_DSYNC,
        so the log calls sync only when the node starts and when it creates a file."""
        self.cluster.kill(n)
        done = self.cluster.run("restart", str(n), check=False)
        self.assertNotEqual(done.returncode, 0, done.stdout)
        print("EIO-sync", self.wait_for_storage_error(n)[-200:], flush=True)


class SmallDisks(Storage):
    """Each node directory is on a small tmpfs, in a mount namespace that ends with this test."""

    flags = ("--disk-reserve", "1", "--log-bytes", "8388608", "--memtable-bytes", "1048576",
             "--cache-bytes", "16777216")

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        for n in cls.cluster.all():
            cls.move_to_small_disk(n)

    @classmethod
    def move_to_small_disk(cls, n):
        cls.cluster.kill(n)
        data, aside = cls.cluster.data(n), cls.cluster.directory / f"aside-{n}"
        data.rename(aside)
        data.mkdir()
        harness.run(["mount", "-t", "tmpfs", "-o", f"size={SMALL}", "tmpfs", data], check=True)
        cls.addClassCleanup(subprocess.run, ["umount", "-l", data], check=False)
        for path in aside.iterdir():
            (shutil.copytree if path.is_dir() else shutil.copy2)(path, data / path.name)
        shutil.rmtree(aside)
        cls.cluster.restart(n)

    def fill(self, n, leave):
        """Fills the disk of node n except for `leave` bytes, while the node writes to it too."""
        self.occupy(n, SMALL // 10)  # Faster than writing, so that the load adds fewer events meanwhile.
        with open(self.cluster.data(n) / "filler", "ab", buffering=0) as file:
            try:
                while file.write(bytes(1 << 20)) > 0:
                    pass
            except OSError:
                file.truncate(file.tell() - leave)

    def leave_only(self, free_bytes):
        """Grows the filler, because compactions may have freed some space."""
        disk = os.statvfs(self.cluster.data(1))
        excess = disk.f_bavail * disk.f_frsize - free_bytes
        with open(self.cluster.data(1) / "filler", "ab") as file:
            if excess > 0:
                os.posix_fallocate(file.fileno(), file.tell(), excess)
        return True

    def occupy(self, n, leave):
        """Leaves only `leave` bytes free, like fill(). Unlike fill(), it never takes the last bytes even
        briefly, because the node may need them."""
        disk = os.statvfs(self.cluster.data(n))
        with open(self.cluster.data(n) / "filler", "wb") as file:
            os.posix_fallocate(file.fileno(), 0, disk.f_bavail * disk.f_frsize - leave)

    def free(self, n):
        (self.cluster.data(n) / "filler").unlink()

    def started(self, n):
        """Restarts the node if it has exited, as systemd does. Returns whether it runs."""
        if self.cluster.ended(n):
            self.cluster.kill(n)
            self.cluster.run("restart", str(n), check=False)
        return not self.cluster.ended(n)


@pytest.mark.long
class RoomForCompaction(SmallDisks):
    nodes = 1

    def create(self):
        name = f"large-{self.rng.getrandbits(64)}"
        note = base64.b64encode(self.rng.randbytes(NOTE_BYTES * 3 // 4)).decode()
        self.cluster.at(1).call("order.create", id=name, machine="toggle", request_id=name,
                                attributes={"note": note})

    def logged(self, event):
        return self.cluster.log(1).read_text().count(f" {event} ")

    def test_writes_continue_without_room_for_a_compaction_of_orders(self):
        margin = SMALL // 20
        for _ in range(3 * margin // 2 // NOTE_BYTES):
            self.create()
        self.cluster.kill(1)
        # A compaction of 32 memtables would fit, but would leave less than the margin.
        short = margin * 15 // 8
        self.leave_only(short)
        self.cluster.restart(1)
        harness.eventually(lambda: self.leave_only(short) and self.logged("compaction_waits"),
                           what="a warning")
        self.create()
        self.free(1)
        harness.eventually(lambda: self.logged("compaction_resumes"), what="room for compactions")


class ForgottenHold(SmallDisks):
    nodes = 1
    machines = ("{machine: cart, version: 1, keep: 1s, initial: CLOSED, states: {CLOSED: {final: true}},"
                " attributes: {note: {type: string}}, events: {}}",)

    def test_removal_and_cleaning_make_room_below_the_reserve(self):
        def is_low():
            return self.cluster.metric(1, "quorder_disk_low")

        self.ctl("keep", "hold", "lawsuit")
        with self.cluster.at(1) as client:
            for batch in range(30):
                client.call("order.batch", atomic=True, operations=[
                    {"op": "create", "id": f"c-{batch}-{i}", "machine": "cart",
                     "attributes": {"note": base64.b64encode(self.rng.randbytes(NOTE_BYTES * 3 // 4)).decode()}}
                    for i in range(50)])
        self.cluster.stop()
        reserve = SMALL // 2
        self.cluster.restart(1, "--disk-reserve", str(reserve))
        self.cluster.leader()
        harness.eventually(lambda: self.leave_only(reserve - (20 << 20)) and is_low(), what="too little room")
        self.ctl("keep", "release", "lawsuit")
        harness.eventually(lambda: not self.cluster.at(1).call("order.count", machine="cart")["states"],
                           what="the removal")
        self.ctl("keep", "clean")
        harness.eventually(lambda: not is_low(), what="room")
        self.ctl("order", "create", "new", "cart")


@pytest.mark.slow
class FullDisk(SmallDisks):
    def test_node_runs_again_when_there_is_room(self):
        self.start_walkers()
        for leads in (False, True):
            with self.subTest(leads=leads):
                self.load()
                n = self.victim(leads)
                self.fill(n, 4096)
                print(leads, self.wait_for_storage_error(n)[-200:], flush=True)
                self.load()  # The other members continue.
                self.started(n)  # The disk is still full, so the node exits again without harm.
                self.wait_for_storage_error(n)
                self.free(n)
                harness.eventually(lambda: self.started(n), what=f"a successful start of node {n}")
                self.cluster.caught_up()
        self.check_all_events()

    def test_writes_are_rejected_below_the_reserve_and_resume(self):
        for n in self.cluster.all():
            self.cluster.restart(n, "--disk-reserve", str(SMALL // 4))
        leader = self.cluster.leader()
        call = self.cluster.connect(leader).call
        names = iter(range(1 << 30))

        def refused():
            """Returns true if a write is rejected because of the disk, false if it succeeds, and
            None after a temporary error."""
            try:
                call("order.create", id=f"full-{next(names)}", machine="toggle")
                return False
            except harness.Refused as refused:
                disk = refused.number == 400 and refused.details["reason"] == "disk"
                return True if disk else None

        self.occupy(leader, SMALL // 5)
        harness.eventually(lambda: self.cluster.leader() != leader, what="another leader")
        harness.eventually(lambda: refused() is False, what="a write while other members have room")
        for n in self.cluster.others(leader):
            self.occupy(n, SMALL // 5)
        harness.eventually(refused, what="a write that is rejected because of the disk")
        for n in self.cluster.all():
            self.assertFalse(self.cluster.ended(n))
            self.free(n)
        harness.eventually(lambda: refused() is False, what="a write after there is room again")
