"""
Goal: a backup that is created under load has all events that were acknowledged before it began. Clusters
with one, three and five members can be restored from it, and they reject feed positions from the original
cluster. From a directory of `backup follow`, every earlier state can be restored.
Method: clients write while quorderctl fetches a backup from a follower, or while `backup follow` runs
and is killed, sometimes with a full disk. The restored clusters must have the same events.
"""

import datetime
import errno
import json
import os
import pathlib
import re
import resource
import shutil
import signal
import subprocess
import threading
import time

import pytest

import harness
from harness import CTL, Refused

pytestmark = pytest.mark.namespaces("mount")

QUORDERD = harness.BUILD / "src" / "server" / "quorderd"
UNREACHABLE = 3  # Exit status of quorderctl.
FULL_MAX = 1.5  # Longest time in seconds that the disk stays full before a kill, and again after it.
GUEST = """
machine: guest
version: 1
initial: HERE
attributes: {name: {type: string, personal: true}, nights: {type: integer}}
states: {HERE: {}, GONE: {final: true}}
events: {leave: {from: HERE, to: GONE}}
"""
FIRST_PORT = 11  # Offset of the restored clusters' ports from those of the original cluster.


class SmallDisk:
    """A small file system. This process must run in its own mount namespace."""

    def __init__(self, path):
        self.path = path
        self.rest = path / "rest"
        path.mkdir()
        harness.run(["mount", "-t", "tmpfs", "-o", "size=256m", "none", path], check=True)

    def fill(self):
        """Fills the file system to the last block, even if other processes write at the same time."""
        with open(self.rest, "wb", buffering=0) as file:
            while free := os.statvfs(self.path).f_bavail:
                try:
                    file.write(bytes(min(free, 256) * 4096))
                except OSError as error:
                    if error.errno != errno.ENOSPC:
                        raise

    def leave(self, size):
        """Fills the file system except for `size` bytes."""
        self.fill()
        os.truncate(self.rest, self.rest.stat().st_size - size)

    def free(self):
        self.rest.unlink(missing_ok=True)

    def end(self):
        harness.run(["umount", "--lazy", self.path], check=True)


class NewCluster:
    """A running cluster that was restored from a backup."""

    def __init__(self, cluster, path, size, *words, name="again"):
        self.addresses = [f"127.0.0.1:{cluster.base + FIRST_PORT + n}" for n in range(size)]
        members = [f"--member={n}={address}" for n, address in enumerate(self.addresses, 1)]
        self.processes = []
        self.outputs = []  # The output of each `quorderd restore`.
        for n in range(1, size + 1):
            data = cluster.directory / f"restored-{os.path.basename(path)}-{size}-{n}"
            result = harness.run([QUORDERD, "restore", "--open", "--from", path, "--data", data,
                                  "--id", str(n), "--cluster", name, *members, *words],
                                 capture_output=True, text=True, timeout=harness.HANG, check=False)
            assert result.returncode == 0, result.stderr
            self.outputs.append(result.stdout)
            self.processes.append(harness.Process([QUORDERD, "--data", data], log=f"{data}.log", server=True))

    def __enter__(self):
        return harness.eventually(self.client, what="a cluster that answers")

    def __exit__(self, *_):
        for process in self.processes:
            process.kill()
            process.wait()

    def client(self):
        client = harness.Client(self.addresses)
        try:
            client.connect().call("machine.list")
            return client
        except (harness.Gone, Refused):
            client.close()
            return None


def events_of(client):
    """Returns all events of the feed."""
    events, next_seq = [], 1
    while True:
        page = client.call("feed.read", from_seq=next_seq, limit=1000)
        events += page["events"]
        next_seq = page["next_seq"]
        if next_seq > page["high_seq"]:
            return events


class WithBackups(harness.Test):
    machines = (harness.TOGGLE,)

    def write(self, name, receipts, ends):
        """Creates orders and collects their receipts until `ends` is set."""
        with self.cluster.client() as client:
            while not ends.wait(0.01):  # A full load would make each restore take much longer.
                order = f"{name}-{len(receipts)}"
                receipts.append(client.call("order.create", id=order, machine="toggle",
                                            request_id="first"))
                self.acknowledged(receipts[-1])

    def acknowledged(self, receipt):
        """Called for each acknowledged write."""


class Backups(WithBackups):
    def create_under_load(self, path):
        """Returns quorderctl's result, and the receipts from before the backup was requested."""
        ends = threading.Event()
        writers = [([], n) for n in range(4)]
        threads = [threading.Thread(target=self.write, args=(f"w{n}", receipts, ends))
                   for receipts, n in writers]
        for thread in threads:
            thread.start()
        harness.eventually(lambda: min(len(receipts) for receipts, _ in writers) > 50, what="load")
        before = [receipt for receipts, _ in writers for receipt in list(receipts)]
        result = json.loads(self.ctl("backup", "create", str(path), "-o", "json").stdout)
        ends.set()
        for thread in threads:
            thread.join()
        return result, before

    def test_restored_clusters_have_all_events(self):
        path = self.cluster.directory / "orders.tar"
        result, before = self.create_under_load(path)
        self.assertEqual(result["size"], path.stat().st_size)
        self.assertGreaterEqual(result["seq"], max(receipt["seq"] for receipt in before))
        self.ctl("backup", "verify", str(path))
        self.cluster.caught_up()
        with self.cluster.client() as client:
            old = events_of(client)[:result["seq"]]
            epoch = client.call("hello")["epoch"]
        for size in 1, 3, 5:
            with self.subTest(size=size), NewCluster(self.cluster, path, size) as client:
                self.assertEqual(events_of(client), old)
                new = client.call("hello")["epoch"]
                self.assertGreater(new, epoch)
                with self.assertRaises(Refused) as refused:
                    client.call("feed.read", from_seq=5, epoch=epoch)
                self.assertEqual(refused.exception.code, "position_lost")
                self.assertEqual(refused.exception.details["high_seq"], result["seq"])
                self.assertEqual(refused.exception.details["epoch"], new)
                again = client.call("order.create", id=before[0]["id"], machine="toggle",
                                    request_id="first")
                self.assertEqual(again, dict(before[0], replayed=True))
                later = client.call("order.transition", id=before[0]["id"], event="go")
                self.assertEqual((later["seq"], later["epoch"]), (result["seq"] + 1, new))

    def test_damaged_backup_is_rejected(self):
        path = self.cluster.directory / "damaged.tar"
        self.ctl("backup", "create", str(path))
        whole = path.read_bytes()
        data = self.cluster.directory / "never"
        line = [QUORDERD, "restore", "--open", "--from", path, "--data", data, "--id", "1",
                "--member=1=127.0.0.1:7999"]
        place = whole.index(b"store/", 2000) + 700
        for damaged in whole[:place] + bytes([whole[place] ^ 1]) + whole[place + 1:], whole[:place]:
            path.write_bytes(damaged)
            for done in (self.ctl("backup", "verify", str(path), status=1),
                         harness.run(line, capture_output=True, text=True, check=False,
                                     timeout=harness.HANG)):
                self.assertNotEqual(done.returncode, 0)
                self.assertRegex(done.stderr, r"damaged\.tar: .*store/.*|damaged\.tar: .*truncated")
            self.assertFalse(data.exists() and any(data.iterdir()), "files of a failed restore are left")

    def test_each_backup_in_a_directory_is_a_new_file(self):
        directory = self.cluster.directory / "backups"
        directory.mkdir()
        killed = directory / ".quorder-1.part"
        killed.write_bytes(b"half of a backup")
        os.utime(killed, (0, 0))
        for _ in range(2):
            result = json.loads(self.ctl("backup", "create", str(directory), "-o", "json").stdout)
            self.assertTrue(os.path.exists(result["file"]))
        self.assertEqual(len(list(directory.iterdir())), 2)
        self.assertIn("is intact", self.ctl("backup", "verify", str(directory)).stdout)
        os.truncate(result["file"], 9999)
        self.assertNotIn("intact", self.ctl("backup", "verify", str(directory), status=1).stdout)

    def test_missing_directory_is_created(self):
        for name in "nightly", "with.dot/":
            path = f"{self.cluster.directory}/{name}"
            self.assertIn("created the directory", self.ctl("backup", "create", path).stderr)
            self.ctl("backup", "create", path)
            self.assertEqual(len(list(pathlib.Path(path).glob("*.tar"))), 2)
        self.ctl("backup", "create", f"{self.cluster.directory}/not/mounted", status=1)
        self.ctl("backup", "create", "--force", f"{self.cluster.directory}/plain")
        self.assertTrue((self.cluster.directory / "plain").is_file())

    def test_stopped_consumers_are_reported(self):
        path = self.cluster.directory / "consumers.tar"
        for name in "erp", "mail", "old":
            self.ctl("consumer", "put", name)
            self.addCleanup(self.ctl, "consumer", "remove", name, "--accept", "backlog")
        self.ctl("consumer", "stop", "old")
        self.ctl("backup", "create", str(path))
        restored = NewCluster(self.cluster, path, 1)
        with restored as client:
            self.assertEqual(re.findall(r"quorderctl consumer start (.*)", restored.outputs[0]), ["erp", "mail"])
            self.assertNotIn("--secret-file", restored.outputs[0])
            check = ("-e", client.addresses[0], "cluster", "status", "--check")
            harness.eventually(lambda: re.search(r"a restore has stopped.*: erp, mail\n",
                                                 self.ctl(*check).stdout))
            client.call("consumer.start", name="erp")
            harness.eventually(lambda: self.ctl(*check, "-o", "json").stderr.endswith(": mail.\n"))
            client.call("consumer.start", name="mail")
            self.assertNotIn("stopped", self.ctl(*check).stdout)

    def test_unreadable_directory_is_an_error(self):
        directory = self.cluster.directory / "closed"
        directory.mkdir(mode=0)
        result = harness.run(["setpriv", "--bounding-set=-all", "--inh-caps=-all", CTL, "backup",
                              "verify", directory], capture_output=True, text=True,
                             timeout=harness.HANG, check=False)
        self.assertEqual(result.returncode, 1)
        self.assertIn("Permission denied", result.stderr)

    def test_verify_ignores_backups_that_are_deleted_meanwhile(self):
        """`backup follow` deletes old backups at any time. The first two backups in this test are named
        pipes, which block `verify` until the test has deleted the third."""
        directory = self.cluster.directory / "going"
        directory.mkdir()
        pipes = [directory / "1.tar", directory / "2.tar"]
        for pipe in pipes:
            os.mkfifo(pipe)
        (directory / "3.tar").write_bytes(b"")
        reader = harness.Process([CTL, "backup", "verify", directory], text=True,
                                 stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)
        self.addCleanup(reader.kill)
        # open() returns when `verify` reads the first pipe. Then `verify` waits for the second one.
        with open(pipes[0], "wb"):
            pass
        (directory / "3.tar").unlink()
        with open(pipes[1], "wb"):
            pass
        result = reader.communicate(timeout=harness.HANG)[1]
        self.assertIn("2.tar", result)
        self.assertNotIn("3.tar", result)

    def test_existing_file_is_replaced_only_with_force(self):
        path = self.cluster.directory / "kept.tar"
        path.write_bytes(b"an older backup")
        refused = self.ctl("backup", "create", str(path), status=1)
        self.assertIn("kept.tar already exists", refused.stderr)
        self.assertEqual(path.read_bytes(), b"an older backup")
        self.assertFalse(pathlib.Path(f"{path}.part").exists())
        self.ctl("backup", "create", "--force", str(path))
        self.ctl("backup", "verify", str(path))

    def test_pipe_is_not_replaced(self):
        path = self.cluster.directory / "tape"
        os.mkfifo(path)
        self.assertIn("not a regular file", self.ctl("backup", "create", "--force", str(path), status=1).stderr)
        self.assertTrue(path.is_fifo())

    def test_member_that_is_cut_off_is_not_asked(self):
        """The other members have no secret, so they reject a node that has one. This node still answers
        clients."""
        cut_off = self.cluster.others(self.cluster.leader())[0]
        secret = self.cluster.directory / "secret"
        secret.touch(mode=0o600)
        secret.write_text("of another cluster")
        before = len(self.cluster.log(cut_off).read_text())
        self.cluster.restart(cut_off, "--secret-file", str(secret))
        with self.cluster.client() as client:
            client.call("order.create", id="without-one", machine="toggle")
        harness.eventually(lambda: f"{self.cluster.address(cut_off)} " in
                           re.sub(r".*\bfollower\b.*", "", self.ctl("member", "list").stdout),
                           what="a member that is not reachable")
        path = self.cluster.directory / "connected.tar"
        # On a busy host, quorderctl may also wait for another member.
        harness.eventually(lambda: self.ctl("backup", "create", "--force", str(path)).stderr == "",
                           what="a backup without waiting")
        self.assertNotIn(" backup_begun ", self.cluster.log(cut_off).read_text()[before:])
        self.cluster.restart(cut_off, *harness.CALM)  # Without flags, restart() reuses the last ones.
        self.cluster.digests()  # Waits until the node has caught up.

    def test_directory_accepts_only_one_cluster(self):
        directory = self.cluster.directory / "ours"
        directory.mkdir()
        result = json.loads(self.ctl("backup", "create", str(directory), "-o", "json").stdout)
        with NewCluster(self.cluster, result["file"], 1) as client:
            refused = self.ctl("-e", client.addresses[0], "backup", "follow", str(directory), status=1)
        self.assertIn("this is cluster again; use another directory", refused.stderr)
        self.assertEqual(len(list(directory.iterdir())), 1)


class Forgotten(WithBackups):
    """Orders whose personal data was erased by `order.forget` after a backup."""
    machines = (GUEST,)

    def setUp(self):
        self.client = self.enterContext(self.cluster.client())

    def create(self, guest, ends=True):
        self.client.call("order.create", id=guest, machine="guest", actor="eva",
                         attributes={"name": "Ada", "nights": 2})
        if ends:
            self.client.call("order.transition", id=guest, event="leave")

    def forget(self, *guests):
        for guest in guests:
            answer = self.client.call("order.forget", id=guest, reason="request of May")
            self.assertEqual(answer["forgotten"], 1)

    def attributes(self, client, guest):
        """Returns what is left of the order: its attributes, and the actor who created it."""
        order = client.call("order.get", id=guest)
        return order["attributes"], client.call("order.history", id=guest)["events"][0]["actor"]

    def test_an_older_state_has_their_data_until_they_are_forgotten_again(self):
        path = self.cluster.directory / "guests.tar"
        for guest in "ended", "live", "other":
            self.create(guest, ends=guest != "live")
        self.ctl("backup", "create", str(path))
        self.client.call("order.transition", id="live", event="leave")
        self.create("later")
        self.forget("ended", "live", "later")
        forgotten = self.ctl("order", "forgotten").stdout
        self.assertEqual(forgotten.split(), ["ended", "later", "live"])
        whole, erased = ({"name": "Ada", "nights": 2}, "eva"), ({"nights": 2}, None)
        with NewCluster(self.cluster, path, 1) as client:
            self.assertEqual(self.attributes(client, "ended"), whole)
            done = harness.run([CTL, "-e", client.addresses[0], "order", "forget", "-", "--reason",
                                "restored", "-o", "json"], input=forgotten, capture_output=True,
                               text=True, timeout=harness.HANG, check=True)
            result = json.loads(done.stdout)
            self.assertEqual((result["forgotten"], result["waiting"]), (1, 1))
            self.assertEqual(self.attributes(client, "ended"), erased)
            self.assertEqual(self.attributes(client, "other"), whole)
            client.call("order.transition", id="live", event="leave")
            harness.eventually(lambda: self.attributes(client, "live") == erased,
                               what="the end of the order that was live in the backup")

    def test_the_latest_state_of_a_followed_cluster_forgets_them(self):
        directory = self.cluster.directory / "guests"
        with harness.Process([CTL, "-e", ",".join(self.cluster.addresses()), "backup", "follow",
                              directory, "--hold", "guests"], stdout=subprocess.DEVNULL) as follow:
            try:
                self.create("followed")
                self.stored(self.client.call("order.get", id="followed")["seq"])
                self.forget("followed")
                self.stored(self.client.call("order.get", id="followed")["seq"])
            finally:
                follow.terminate()
        with NewCluster(self.cluster, directory, 1) as client:
            self.assertEqual(self.attributes(client, "followed"), ({"nights": 2}, None))

    def stored(self, seq):
        """Waits until the directory has the event, and `backup follow` has moved its hold to that event.
        A hold is a position in the feed after which the cluster keeps all events."""
        harness.eventually(lambda: any(hold["seq"] >= seq
                                       for hold in self.client.call("keep.status")["holds"]),
                           what=f"event {seq} in the backup")


@pytest.mark.slow
class Interrupted(WithBackups):
    """The node that sends a backup stops or restarts during the transfer."""

    # The transfer takes seconds, so that the test can stop quorderctl before the end.
    flags = ("--transfer-bytes-per-s", str(4 << 20))

    def setUp(self):
        self.directory = self.cluster.directory / self.id().rsplit(".", 1)[1]
        self.directory.mkdir()

    def start_backup(self, *words, timeout="10s"):
        """Starts a backup, and pauses quorderctl with SIGSTOP while it writes the file. The timeout of
        quorderctl keeps running.

        Returns the process and the number of the node that sends the backup."""
        begun = {n: self.begun(n) for n in self.cluster.all()}
        receiver = harness.Process([CTL, "-e", ",".join(self.cluster.addresses()), "-t", timeout,
                                    *words,
                                    "backup", "create", str(self.directory)], text=True,
                                   stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        self.addCleanup(receiver.kill)
        while not any(part.stat().st_size for part in self.directory.glob(".*.part")):
            self.assertIsNone(receiver.poll(), "quorderctl ended before it could be stopped")
            harness.pause(0.005)
        receiver.send_signal(signal.SIGSTOP)
        (sender,) = (n for n in self.cluster.all() if self.begun(n) > begun[n])
        return receiver, sender

    def begun(self, n):
        return self.cluster.log(n).read_text().count(" backup_begun ")

    def finish_backup(self, receiver, status):
        receiver.send_signal(signal.SIGCONT)
        result = receiver.communicate(timeout=harness.HANG)
        self.assertEqual(receiver.returncode, status, result)
        self.assertEqual(len(list(self.directory.iterdir())), 1 if status == 0 else 0)
        if status == 0:
            self.ctl("backup", "verify", str(self.directory))
        return result[1]

    def test_two_backups_cannot_write_the_same_file(self):
        path = self.cluster.directory / "same.tar"
        part = pathlib.Path(f"{path}.part")
        first = harness.Process([CTL, "-e", ",".join(self.cluster.addresses()), "backup", "create",
                                 path], stdout=subprocess.DEVNULL)
        self.addCleanup(first.kill)
        while not (part.exists() and part.stat().st_size):
            self.assertIsNone(first.poll(), "quorderctl ended before it could be stopped")
            harness.pause(0.002)
        first.send_signal(signal.SIGSTOP)
        result = self.ctl("backup", "create", str(path), status=1)
        self.assertIn("another process is writing a backup", result.stderr)
        first.send_signal(signal.SIGCONT)
        self.assertEqual(first.wait(harness.HANG), 0)
        self.ctl("backup", "verify", str(path))

    def test_sender_restarts(self):
        for words in (), ("--node", self.cluster.address(1)):
            with self.subTest(words=words):
                receiver, sender = self.start_backup(*words, timeout="1m")
                before = self.begun(sender)
                self.cluster.kill(sender)
                self.cluster.restart(sender)
                self.assertIn("starting again, attempt 2 of 3", self.finish_backup(receiver, 0))
                self.assertEqual(self.begun(sender) - before, len(words) // 2,
                                 "number of new backups from the restarted node")
                for file in self.directory.iterdir():
                    file.unlink()

    def test_sender_restarts_and_output_is_a_pipe(self):
        receiver = harness.Process([CTL, "-e", ",".join(self.cluster.addresses()), "--node",
                                    self.cluster.address(3), "backup", "create", "-"],
                                   stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        self.addCleanup(receiver.kill)
        receiver.stdout.read(1)
        receiver.send_signal(signal.SIGSTOP)
        self.cluster.kill(3)
        self.cluster.restart(3)
        receiver.send_signal(signal.SIGCONT)
        result = receiver.communicate(timeout=harness.HANG)[1].decode()
        self.assertEqual(receiver.returncode, 1, result)
        self.assertIn("has restarted, or the transfer stalled for too long. Rerun the command", result)

    def test_sender_stops(self):
        receiver, sender = self.start_backup()
        self.cluster.kill(sender)
        self.assertIn("starting again, attempt 2 of 3", self.finish_backup(receiver, 0))
        self.cluster.restart(sender)

    def test_no_majority(self):
        """quorderctl reports immediately that it waits, and continues when there is a leader."""
        for n in 2, 3:
            self.cluster.kill(n)
        receiver = harness.Process([CTL, "-e", ",".join(self.cluster.addresses()), "backup", "create",
                                    str(self.directory)], text=True, stdout=subprocess.PIPE,
                                   stderr=subprocess.PIPE)
        self.addCleanup(receiver.kill)
        self.assertRegex(receiver.stderr.readline(), "waiting for a response, up to 57 s more: No leader")
        for n in 2, 3:
            self.cluster.restart(n)
        self.finish_backup(receiver, 0)

    def test_chosen_sender_stops(self):
        receiver, sender = self.start_backup("--node", self.cluster.address(2))
        self.assertEqual(sender, 2)
        self.cluster.kill(sender)
        began = time.monotonic()
        self.assertIn(f"unreachable: {self.cluster.address(2)}",
                      self.finish_backup(receiver, UNREACHABLE))
        self.assertLess(time.monotonic() - began, 50, "the timeout is 10 s")
        self.cluster.restart(sender)


def now():
    """Returns the time in the format of the `.followed` files. There, `backup follow` records the time up
    to which the backup is complete."""
    return f"{datetime.datetime.utcnow().isoformat()}Z"


@pytest.mark.slow
class Follows(WithBackups):
    """`backup follow` is killed repeatedly. Each time, the directory has all events that it
    claims to have, and the next run continues."""

    def setUp(self):
        self.directory = self.cluster.directory / self.id().rsplit(".", 1)[1]
        self.seqs = []  # (time, seq) of each acknowledged write.

    def acknowledged(self, receipt):
        self.seqs.append((now(), receipt["seq"]))

    def follow(self, *words, prefix=()):
        with open(f"{self.directory}.log", "a", encoding="utf-8") as log:
            follower = harness.Process([*prefix, CTL, "-e", ",".join(self.cluster.addresses()), "backup",
                                        "follow", str(self.directory), *words], stdout=log, stderr=log,
                                       # The process inherits Python's setting, which ignores SIGXFSZ.
                                       restore_signals=False)
        self.addCleanup(follower.kill)
        return follower

    def restore(self, *words, directory=None):
        data = self.cluster.directory / "tried"
        result = harness.run([QUORDERD, "restore", "--open", "--from", directory or self.directory, "--data",
                              data, "--id", "1", "--member=1=127.0.0.1:7999", *words],
                             capture_output=True, text=True, timeout=harness.HANG, check=False)
        shutil.rmtree(data, ignore_errors=True)
        return result

    def restored_seq(self, *words, directory=None):
        """Restores the directory and returns the number of the last event, or 0 if that failed."""
        found = re.search(r"up to event (\d+) of", self.restore(*words, directory=directory).stdout)
        return int(found.group(1)) if found else 0

    @staticmethod
    def followed_until(directory):
        """Returns the time up to which the backup claims to be complete, or an empty string if it has no
        `.followed` file yet."""
        return max((mark.read_text().split()[2] for mark in directory.glob("*.followed")), default="")

    def check(self, found):
        """Checks and deletes a copy of the directory that was made after a kill."""
        complete = self.followed_until(found)
        must = max((seq for when, seq in list(self.seqs) if when < complete), default=0)
        self.assertGreaterEqual(self.restored_seq(directory=found), must)
        self.ctl("backup", "verify", str(found))
        shutil.rmtree(found)

    def test_killed_at_random_moments(self):
        """In half of the rounds, the disk is full at the time of the kill and of the next start."""
        disk = SmallDisk(self.cluster.directory / "disk")
        self.addCleanup(disk.end)
        self.directory = disk.path / "followed"
        receipts, ends = [], threading.Event()
        writer = threading.Thread(target=self.write, args=("f", receipts, ends))
        self.addCleanup(ends.set)
        writer.start()
        follower = self.follow()
        harness.eventually(lambda: list(self.directory.glob("*.tar")), what="the first backup file")
        for _ in range(harness.scale(3, 5, 50)):
            harness.pause(self.rng.uniform(0, 2))
            full = self.rng.random() < 0.5
            if full:
                disk.fill()
                harness.pause(self.rng.uniform(0, FULL_MAX))
            follower.kill()
            follower.wait()
            found = self.cluster.directory / "found"
            shutil.copytree(self.directory, found)
            follower = self.follow()
            self.check(found)
            if full:
                harness.pause(self.rng.uniform(0, FULL_MAX))
                disk.free()
                moment = now()
                harness.eventually(lambda moment=moment: self.followed_until(self.directory) > moment,
                                   what="a backup that is up to date")
        ends.set()
        writer.join()
        last = receipts[-1]["seq"]
        harness.eventually(lambda: self.restored_seq() == last, what="the last event")
        self.check_until(last)
        self.check_one_step()
        follower.kill()
        follower.wait()

    @pytest.mark.long
    def test_members_restored_while_the_directory_grows(self):
        self.follow()
        harness.eventually(lambda: list(self.directory.glob("*.tar")), what="the first backup file")
        receipts, ends = [], threading.Event()
        writer = threading.Thread(target=self.write, args=("g", receipts, ends))
        writer.start()
        try:
            harness.eventually(lambda: self.restored_seq() > 10, what="events in the log")
            with NewCluster(self.cluster, self.directory, 3) as client:
                restored = len(events_of(client))
                harness.eventually(lambda: self.restored_seq() > restored, what="a longer log")
                client.call("order.create", id="of-the-new-cluster", machine="toggle")
                epochs = set()
                for address in client.addresses:
                    with harness.Client([address]) as one:
                        epochs.add(one.call("hello")["epoch"])
                self.assertEqual(len(epochs), 1)
        finally:
            ends.set()
            writer.join()

    def follow_without_a_state(self, *words):
        """Runs `backup follow` until the log is up to date. A limit on the size of files makes each new
        state fail."""
        follower = self.follow(*words, prefix=(*harness.settings.NO_COVERAGE, "prlimit", "--fsize=4096"))
        for _ in range(2):  # A hold is moved after the mark is written.
            moment = now()
            harness.eventually(lambda moment=moment: self.followed_until(self.directory) > moment,
                               what="a log that is up to date")
        follower.kill()
        follower.wait()

    def test_hold_moves_only_with_a_state(self):
        with self.cluster.client() as client:
            client.call("order.create", id="held", machine="toggle")
            self.follow_without_a_state("--hold", "backup")
            self.assertEqual(client.call("keep.status")["holds"], [])
            self.follow("--hold", "backup")
            harness.eventually(lambda: client.call("keep.status")["holds"], what="the hold")
            self.assertTrue(list(self.directory.glob("*.tar")))

    @pytest.mark.long
    def test_new_epoch_without_a_state_is_reported(self):
        with self.cluster.client() as client:
            last = client.call("order.create", id="of-the-old-epoch", machine="toggle")
            name = client.call("hello")["cluster_id"]
        self.directory.mkdir()
        self.ctl("backup", "create", str(self.directory))
        with NewCluster(self.cluster, self.directory, 1, name=name) as client:
            new = client.call("order.create", id="of-the-new-epoch", machine="toggle")
            self.follow_without_a_state("-e", client.addresses[0])
        result = self.ctl("backup", "verify", str(self.directory), status=1)
        self.assertIn(f"log entries of epoch {new['epoch']}, but no full backup", result.stderr)
        self.assertEqual(self.restored_seq(), 0)
        self.assertEqual(self.restored_seq("--until", self.followed_until(self.directory)), 0)
        self.assertEqual(self.restored_seq("--until", str(last["seq"])), last["seq"])
        self.assertIn("when the cluster was restored", self.restore("--until", str(last["seq"])).stdout)

    def test_digests_of_the_cluster_confirm_the_events(self):
        follower = self.follow()
        harness.eventually(lambda: list(self.directory.glob("*.tar")), what="the first backup file")
        with self.cluster.client() as client:
            results = client.call("order.batch", atomic=False, operations=[
                {"op": "create", "id": f"confirmed-{n}", "machine": "toggle"} for n in range(3)])["results"]
        until = ("--until", str(results[1]["receipt"]["seq"]))

        def is_confirmed():
            output = self.restore(*until).stdout
            return f"up to event {until[1]} of" in output and "no digest" not in output
        harness.eventually(is_confirmed, what="a digest after the events")
        follower.kill()
        follower.wait()
        for digests in self.directory.glob("*.digests"):
            digests.write_bytes(bytes(byte ^ 1 for byte in digests.read_bytes()))
        self.assertIn("no digest", self.restore(*until).stdout)

    def restore_one_of_two(self, n):
        """Restores member n of a cluster with two members. Returns the last event and the output."""
        members = [f"--member={m}=127.0.0.1:{7990 + m}" for m in (1, 2)]
        data = self.cluster.directory / f"one-of-two-{n}"
        done = harness.run([QUORDERD, "restore", "--open", "--from", self.directory, "--data", data,
                            "--id", str(n), "--cluster", "two", *members], capture_output=True, text=True,
                           timeout=harness.HANG, check=True)
        return int(re.search(r"up to event (\d+) of", done.stdout)[1]), done.stdout

    def test_newer_entries_are_reported(self):
        self.follow()
        with self.cluster.client() as client:
            client.call("order.create", id="early", machine="toggle")
            harness.eventually(lambda: self.restored_seq() > 0, what="the first event")
            first, output = self.restore_one_of_two(1)
            self.assertNotIn("newer entries", output)
            client.call("order.create", id="late", machine="toggle")
        harness.eventually(lambda: self.restored_seq() > first, what="a longer log")
        second, output = self.restore_one_of_two(2)
        self.assertEqual(second, first)
        newer = re.search(r"newer entries, up to (@\d+)", output)
        self.assertGreater(self.restored_seq("--until", newer[1]), first)

    @pytest.mark.long
    def test_log_with_many_segments(self):
        follower = self.follow()
        harness.eventually(lambda: list(self.directory.glob("*.tar")), what="the first backup file")
        with self.cluster.client() as client:
            for batch in range(40):
                last = client.call("order.batch", atomic=False, operations=[
                    {"op": "create", "id": f"s-{batch}-{n}", "machine": "toggle",
                     "attributes": {"note": "n" * 14000}} for n in range(60)])["results"][-1]
        seq = last["receipt"]["seq"]
        harness.eventually(lambda: self.restored_seq() == seq, what="the last event")
        self.assertGreater(len(list(self.directory.glob("*.log"))), 1)
        self.ctl("backup", "verify", str(self.directory))
        follower.kill()
        follower.wait()
        self.check_full_disk()
        self.check_lost_file(seq)

    def check_full_disk(self):
        """Checks that a restore reports a full disk. The disk has room for the backed-up state, but not
        for the larger state that results from executing the backed-up log."""
        disk = SmallDisk(self.cluster.directory / "small")
        self.addCleanup(disk.end)
        disk.leave(4 << 20)
        done = harness.run([QUORDERD, "restore", "--open", "--from", self.directory, "--data",
                            disk.path / "node", "--id", "1", "--member=1=127.0.0.1:7999"],
                           capture_output=True, text=True, timeout=harness.HANG, check=False)
        self.assertNotEqual(done.returncode, 0, done.stdout)
        self.assertIn("the disk is full", done.stderr)

    def check_lost_file(self, seq):
        """A copy without the end of the log is reported as incomplete."""
        max(log for log in self.directory.glob("*.log") if log.stat().st_size).unlink()
        result = self.ctl("backup", "verify", str(self.directory), status=1)
        self.assertRegex(result.stderr, r"has no entries \d+ to \d+ of the log")
        self.assertNotIn("intact", result.stdout)
        done = harness.run([QUORDERD, "restore", "--open", "--from", self.directory, "--data",
                            self.cluster.directory / "never", "--id", "1",
                            "--member=1=127.0.0.1:7999"],
                           capture_output=True, text=True, timeout=harness.HANG, check=False)
        self.assertRegex(done.stderr, r"has no entries \d+ to \d+ of the log")
        (until,) = re.findall(r"`--until (\d+)` restores everything before that", done.stderr)
        self.assertLess(int(until), seq)
        self.assertEqual(self.restored_seq("--until", until), int(until))

    def test_disk_is_full_for_a_while(self):
        follower = self.follow()
        harness.eventually(lambda: list(self.directory.glob("*.tar")), what="the first backup file")
        (log,) = harness.eventually(lambda: list(self.directory.glob("*.log")), what="the log")
        soft, hard = resource.prlimit(follower.pid, resource.RLIMIT_FSIZE)
        resource.prlimit(follower.pid, resource.RLIMIT_FSIZE, (log.stat().st_size + 1000, hard))
        with self.cluster.client() as client:
            for n in range(50):
                last = client.call("order.create", id=f"{self.id()}-{n}", machine="toggle")["seq"]
        result = pathlib.Path(f"{self.directory}.log")
        harness.eventually(lambda: "; retrying" in result.read_text(),
                           what="a message about the full disk")
        self.assertGreater(self.restored_seq(), 0)
        resource.prlimit(follower.pid, resource.RLIMIT_FSIZE, (soft, hard))
        harness.eventually(lambda: self.restored_seq() == last, what="the last event")
        follower.kill()
        follower.wait()

    def check_until(self, last):
        self.cluster.caught_up()
        with self.cluster.client() as client:
            old = events_of(client)
        for _ in range(2):
            wanted = old[self.rng.randrange(len(old) // 2, last - 1)]
            self.assertEqual(self.restored_seq("--until", str(wanted["seq"])), wanted["seq"])
            upto = [event for event in old if event["at"] <= wanted["at"]]
            self.assertEqual(self.restored_seq("--until", str(wanted["at"])), upto[-1]["seq"])
        with NewCluster(self.cluster, self.directory, 1, "--until", str(wanted["seq"])) as client:
            self.assertEqual(events_of(client), old[:wanted["seq"]])
        self.assertEqual(self.restored_seq("--until", str(last + 1)), 0,
                         "a later event than the last one is rejected")

    def check_one_step(self):
        """An atomic batch is restored completely, whichever of its events `--until` names."""
        creations = [{"op": "create", "id": f"together-{n}", "machine": "toggle"} for n in range(4)]
        with self.cluster.client() as client:
            results = client.call("order.batch", atomic=True, operations=creations)["results"]
            client.call("order.create", id="later", machine="toggle")
        seqs = [result["receipt"]["seq"] for result in results]
        harness.eventually(lambda: self.restored_seq() > seqs[-1], what="the event after the batch")
        self.assertEqual([self.restored_seq("--until", str(seq)) for seq in (seqs[0] - 1, *seqs)],
                         [seqs[0] - 1, *[seqs[-1]] * 4])
