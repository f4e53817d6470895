"""
Goal: a directory of backups follows its cluster into a new epoch, but never back, and erased data leaves it.
Method: `backup follow` runs while its only node is restored, or follows a node whose clock is in the past.
"""

import contextlib
import os
import pathlib
import signal
import subprocess

import harness

GUEST = """
machine: guest
version: 1
initial: GONE
attributes: {name: {type: string, personal: true}}
states: {GONE: {final: true}}
events: {}
"""


class Followed(harness.Test):
    nodes = 1
    machines = (GUEST,)

    def setUp(self):
        self.backups = self.cluster.directory / "backups"

    @contextlib.contextmanager
    def follow(self, *words):
        line = [harness.CTL, "-e", self.cluster.address(1), "backup", "follow", self.backups, *words]
        with harness.Process(line, stdout=subprocess.DEVNULL) as process:
            try:
                harness.eventually(lambda: list(self.backups.glob("*.tar")), what="the first state")
                yield
            finally:
                process.terminate()


class Epochs(Followed):
    def create_and_await_hold(self, order):
        with self.cluster.at(1) as client:
            seq = client.call("order.create", id=order, machine="guest", request_id="1")["seq"]
            harness.eventually(lambda: [hold["seq"] for hold in client.call("keep.status")["holds"]] == [seq],
                               what=f"the hold at {order}")

    def test_forward_but_not_back(self):
        data, empty = self.cluster.data(1), self.cluster.directory / "empty.tar"
        self.ctl("backup", "create", empty)
        with self.follow("--hold", "backup"):
            self.create_and_await_hold("lost")
            self.cluster.kill(1)
            old = data.rename(data.with_name("old"))
            harness.output([harness.SERVER, "restore", "--open", "--from", empty, "--data", data, "--id", "1",
                            f"--member=1={self.cluster.address(1)}"])
            self.cluster.restart(1)
            self.create_and_await_hold("new")

        self.cluster.kill(1)
        data.rename(data.with_name("abandoned"))
        old.rename(data)
        self.cluster.restart(1)
        for pattern in "*.tar", "*.log":
            directory = self.cluster.directory / pattern[2:]
            directory.mkdir()
            files = {path.rename(directory / path.name) for path in list(self.backups.glob(pattern))}
            for command in "create", "follow":
                self.assertIn("would prefer", self.ctl("backup", command, directory, status=1).stderr)
                # `follow` may open an empty segment of the backup's epoch before it asks the cluster.
                added = set(directory.iterdir()) - files
                self.assertEqual([path for path in added if path.stat().st_size > 0], [])
                self.assertTrue(all(path.exists() for path in files))


class Renamed(Followed):
    def test_a_directory_of_the_old_id(self):
        self.assertEqual(self.ctl("backup", "create", f"{self.backups}/").stderr.count("warning"), 0)
        self.cluster.kill(1)
        harness.output([harness.SERVER, "recover", "--open", "--data", self.cluster.data(1),
                        "--cluster", "renamed"])
        self.cluster.run_joined(1)
        self.cluster.leader()
        for _ in range(2):
            self.assertRegex(self.ctl("backup", "create", self.backups).stderr, "warning: .* give each")


def is_creator(pid):
    with contextlib.suppress(OSError):
        return b"create" in pathlib.Path(f"/proc/{pid}/cmdline").read_bytes().split(b"\0")
    return False


class Stopped(Followed):
    def test_the_full_backup_stops_too(self):
        line = [harness.CTL, "-e", self.cluster.address(1), "backup", "follow", self.backups]
        with self.cluster.connect(1) as rival:
            rival.call("backup.begin", backup=1)  # The next full backup must wait for this one.
            with harness.Process(line, stderr=subprocess.DEVNULL) as process:
                children = pathlib.Path(f"/proc/{process.pid}/task/{process.pid}/children")
                try:
                    (creator,) = harness.eventually(
                        lambda: [int(pid) for pid in children.read_text().split() if is_creator(pid)],
                        what="`backup create`")
                    self.addCleanup(lambda: is_creator(creator) and os.kill(creator, signal.SIGKILL))
                    os.kill(creator, signal.SIGSTOP)  # It must not give up by itself.
                finally:
                    process.terminate()
            harness.eventually(lambda: not is_creator(creator), what="the exit of `backup create`")


class Quiet(Followed):
    make_cluster = harness.TemporaryNode

    def files_with(self, text):
        """Returns None if a file disappears meanwhile."""
        with contextlib.suppress(FileNotFoundError):
            return {path.suffix for path in self.backups.iterdir() if text in path.read_bytes()}
        return None

    def test_erased_data_leaves_the_backup_of_an_idle_cluster(self):
        name = b"Qz7Xv3Kw9"
        with self.follow("--keep", "14d"):
            self.ctl("order", "create", "g", "guest", "-a", b"name=" + name)
            self.ctl("backup", "create", self.cluster.directory / "flushed.tar")
            self.ctl("order", "forget", "g", "--reason", "request")
            harness.eventually(lambda: self.files_with(name) == {".tar"}, what="an unclean state")
            self.cluster.advance(13 * 3600)  # The node now cleans its files by itself.
            harness.eventually(lambda: self.files_with(name) == set(), what="a backup without the name")
        self.assertIn("intact", self.ctl("backup", "verify", self.backups).stdout)
