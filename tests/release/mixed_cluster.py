"""Checks that two builds with different libraries form one cluster, and read each other's files.

A build is a function that takes a program's path in a build directory, and returns the command to run it."""

import json
import subprocess

from harness import ports
from isolation import BUILD, ROOT, Step, eventually, run

PORT = ports.reserve(7)


def usual(path):
    return [BUILD / path]


class MixedCluster:
    """Three members, each of which runs one of the builds."""

    ORDERS = 2000

    def __init__(self, directory):
        self.directory = directory
        self.processes, self.batches = {}, 0

    @staticmethod
    def address(member):
        return f"127.0.0.1:{PORT + member}"

    def quorderd(self, build, member, *arguments):
        return [*build("src/server/quorderd"), *arguments, "--data", self.directory / f"node-{member}"]

    def ctl(self, *arguments, members=(1, 2, 3), build=usual, **options):
        return run(*build("tools/ctl/quorderctl"), *arguments, "--timeout", "60s",
                   "--endpoints", ",".join(map(self.address, members)), **options)

    def log(self, member):
        return self.directory / f"node-{member}.log"

    def start(self, member, build):
        # The memtables are small, so that each member writes and compacts many tables.
        line = self.quorderd(build, member, "--memtable-bytes", 1024 * 1024)
        with self.log(member).open("a") as log:
            self.processes[member] = subprocess.Popen(map(str, line), stdout=log, stderr=log)

    def stop(self, member):
        process = self.processes.pop(member)
        process.terminate()
        assert process.wait(60) == 0, self.log(member).read_text()

    def create(self, builds):
        members = [f"--member={member}={self.address(member)}" for member in builds]
        for member, build in builds.items():
            run(*self.quorderd(build, member, "init", "--cluster", "mixed", "--id", member, *members))
            self.start(member, build)
        self.ctl("machine", "put", ROOT / "cluster/definitions/bench.yaml")

    def add_orders(self):
        """Adds orders, and waits until all members have the same state."""
        self.batches += 1
        rows = "".join(f"o-{self.batches}-{n},B,{n:0>500}\n" for n in range(self.ORDERS))
        self.ctl("order", "import", "-", "--machine", "bench", input="id,state,note\n" + rows)
        eventually(lambda: len(set(map(self.digest, (1, 2, 3)))) == 1, "equal digests")

    def digest(self, member):
        status = self.ctl("cluster", "status", "--node", self.address(member), "-o", "json")
        return json.dumps(json.loads(status)["digest"])

    def orders(self, member):
        """Returns all orders, as the member's own store has them."""
        orders = self.ctl("order", "export", "bench", "--consistency", "local",
                          "--node", self.address(member), "-o", "jsonl")
        assert orders.count("\n") == self.batches * self.ORDERS
        return orders

    def rebuild(self, member):
        expected = self.orders(member)
        eventually(lambda: self.ctl("member", "rebuild", member) or True, "the start of a rebuild")
        eventually(lambda: " counts_again " in self.log(member).read_text(), "the end of a rebuild")
        assert " state_fetched " in self.log(member).read_text()
        assert eventually(lambda: self.orders(member), "the rebuilt member") == expected
        self.add_orders()

    def restore_backup(self, source, build):
        """Restores a backup of the member `source` as a new cluster of one."""
        backup, member = self.directory / f"{source}.tar", 3 + source
        self.ctl("backup", "create", backup, "--consistency", "local", "--node", self.address(source))
        self.ctl("backup", "verify", backup, build=build)
        run(*self.quorderd(build, member, "restore", "--open", "--from", backup, "--id", 1,
                           "--member", f"1={self.address(member)}"))
        self.start(member, build)
        self.ctl("order", "get", "o-1-0", members=[member])
        assert self.orders(member) == self.orders(source)
        self.ctl("order", "transition", "o-1-0", "back", members=[member])
        self.stop(member)


def run_mixed_cluster(other, directory):
    cluster = MixedCluster(directory)
    try:
        with Step("A cluster with members of both builds"):
            cluster.create({1: other, 2: other, 3: usual})
            for _ in range(3):
                cluster.add_orders()
        with Step("Each build restores a backup of the other"):
            cluster.restore_backup(1, build=usual)
            cluster.restore_backup(3, build=other)
        with Step("A member of the usual build is rebuilt from one of the other build"):
            cluster.rebuild(3)
        with Step("A member of the other build is rebuilt from one of the usual build"):
            cluster.stop(2)
            cluster.start(2, build=usual)
            cluster.add_orders()
            cluster.rebuild(1)
            assert cluster.orders(1) == cluster.orders(2) == cluster.orders(3)
            for member in 1, 2, 3:
                cluster.stop(member)
    except AssertionError:
        for log in sorted(directory.glob("*.log")):
            print(f"-- {log.name}", *log.read_text().splitlines()[-15:], sep="\n")
        raise
    finally:
        for process in cluster.processes.values():
            process.kill()
            process.wait()
