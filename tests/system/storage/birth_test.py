"""
Goal: `quorderd init` can use the mount point of a disk as the node directory. If `init` is killed, it
leaves no files next to the directory and can be repeated. A node starts again after its disk was
read-only.
Method: use small file systems in a mount namespace that ends with this test. A limit on the file
size makes the kernel kill `init` while it writes.
"""

import ctypes
import os
import re
import resource
import signal
import subprocess

import pytest

import harness
from harness import SERVER

pytestmark = pytest.mark.namespaces("mount")

STORAGE = 12  # Exit status after which systemd restarts the node.
IN_MOVED_TO = 0x80  # From inotify(7).


class Birth(harness.Test):
    nodes = 1

    def setUp(self):
        self.place = self.cluster.directory / self.id().rsplit(".", 1)[1]
        self.data = self.place / "node"
        self.data.mkdir(parents=True)
        self.address = f"127.0.0.1:{self.cluster.base + 10}"

    def mount(self):
        harness.run(["mount", "-t", "tmpfs", "tmpfs", self.data], check=True)
        self.addCleanup(subprocess.run, ["umount", "-l", self.data], check=False)

    def create_node(self, **how):
        return harness.run([SERVER, "init", "--data", self.data, "--cluster", "c", "--id", "1",
                            "--member", f"1={self.address}"], capture_output=True, text=True,
                           timeout=harness.HANG, check=False, **how)

    def check_node_runs(self):
        node = harness.Process([SERVER, "--data", self.data], stderr=subprocess.DEVNULL)
        try:
            with harness.Client([self.address]) as client:
                client.call("machine.put", source=harness.TOGGLE)
        finally:
            node.terminate()
            self.assertEqual(node.wait(harness.HANG), 0)

    def test_node_directory_is_a_mount_point(self):
        self.mount()
        (self.data / "lost+found").mkdir()
        done = self.create_node()
        self.assertEqual(done.returncode, 0, done.stderr)
        self.check_node_runs()
        self.assertEqual(self.create_node().returncode, 11)
        self.check_node_runs()

    def test_join_without_room_for_all_files(self):
        """`join` adds the member to the cluster before it writes the directory. If writing fails, it removes
        the member again, and deletes the files. If the files remained, the next `join` would start a member
        that the cluster does not know."""
        page = os.sysconf("SC_PAGESIZE")
        harness.run(["mount", "-t", "tmpfs", "-o", f"size={2 * page}", "tmpfs", self.data], check=True)
        self.addCleanup(subprocess.run, ["umount", "-l", self.data], check=False)
        done = harness.run([SERVER, "join", "--data", self.data, "--listen", self.address, "--from",
                            self.cluster.address(1)], capture_output=True, text=True,
                           timeout=harness.HANG, check=False)
        self.assertEqual(done.returncode, 11, done.stderr)
        self.assertIn("No space left on device", done.stderr)
        self.assertEqual(list(self.data.iterdir()), [])
        self.assertEqual(list(self.cluster.members(1)), [1])

    def join_as_standby(self):
        done = harness.run([SERVER, "join", "--standby", "--no-start", "--data", self.data, "--listen",
                            self.address, "--from", self.cluster.address(1)], capture_output=True,
                           text=True, timeout=harness.HANG, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)

    def test_join_stores_the_role_before_the_identity(self):
        """A directory with `identity` counts as complete. If `join` were killed before it has written
        `joins`, a standby would become a voter."""
        libc = ctypes.CDLL(None)
        with open(libc.inotify_init1(os.O_NONBLOCK), "rb", buffering=0) as renames:
            self.assertGreater(libc.inotify_add_watch(renames.fileno(), bytes(self.data), IN_MOVED_TO), 0)
            self.join_as_standby()
            self.assertEqual(re.findall(b"joins|identity", renames.read(4096)), [b"joins", b"identity"])

        # These changes leave the files of a `join` that was killed between the two.
        (self.data / "identity").unlink()
        (self.data / "being-born").touch()
        self.join_as_standby()
        self.assertEqual((self.data / "joins").read_text(), "standby\n")
        self.cluster.call(1, "member.change", action="remove", id=max(self.cluster.members(1)))

    def test_directory_with_other_files_is_rejected(self):
        for name in ("notes", "log", "boot"):
            other = self.data / name
            other.write_text("not a file of Quorder")
            self.assertEqual(self.create_node().returncode, 11)
            self.assertEqual([path.name for path in self.data.iterdir()], [name])
            other.unlink()

    def test_init_after_a_killed_one(self):
        self.data.rmdir()
        killed = 0
        for most in (0, 1, 100, 5000, 1 << 20):
            done = self.create_node(preexec_fn=lambda most=most: resource.setrlimit(
                resource.RLIMIT_FSIZE, (most, most)))
            killed += done.returncode == -signal.SIGXFSZ
            self.assertLessEqual({path.name for path in self.place.iterdir()}, {"node"})
        self.assertGreater(killed, 1)
        done = self.create_node()
        self.assertEqual(done.returncode, 0, done.stderr)
        self.check_node_runs()

    def test_disk_was_read_only(self):
        self.mount()
        self.create_node()
        self.check_node_runs()
        # The current options name the owner's uid, which is invalid in a user namespace.
        remount = ["mount", "--options-mode", "ignore", "-o"]
        harness.run([*remount, "remount,ro", self.data], check=True)
        done = harness.run([SERVER, "--data", self.data], capture_output=True, text=True,
                           timeout=harness.HANG, check=False)
        self.assertEqual(done.returncode, STORAGE, done.stderr)
        self.assertIn("Read-only file system", done.stderr)
        harness.run([*remount, "remount,rw", self.data], check=True)
        self.check_node_runs()
