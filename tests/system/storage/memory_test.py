"""
Goal: the leader uses only a limited amount of extra memory while a member is unresponsive or down.
Method: run quorder-bench at full speed on nodes with small limits, and measure the leader's resident
memory three times: with all members, with one stopped by SIGSTOP (its socket stays open but is not
read), and with one killed. Prints the figures.
The class LargeItems checks that large orders and answers do not multiply a node's memory.
"""

import os
import signal
import subprocess

import pytest

import harness
from harness import scale

pytestmark = [pytest.mark.alone, pytest.mark.no_asan("limits memory, which the sanitizer multiplies")]

BENCH = harness.BUILD / "tools" / "bench" / "quorder-bench"
SECONDS = scale(3, 8, 60)
# How much more memory the leader may use while a member is missing. This allows for entries that the
# member has not acknowledged, for unused memory of the allocator, and for random variation.
MORE_AT_MOST = 96 << 20


@pytest.mark.long
class Memory(harness.Test):
    flags = ("--log-bytes", "16777216", "--memtable-bytes", "4194304", "--cache-bytes", "16777216",
             "--block-cache-bytes", "16777216", *harness.CALM)

    def peak(self, orders):
        """Runs the load. Returns the leader's highest resident memory in bytes."""
        leader = self.cluster.leader([n for n in self.cluster.all() if n not in self.away])
        bench = harness.Process(
            [BENCH, "--endpoints", self.cluster.address(leader), "--quiet", "--warmup", "1",
             "--seconds", str(SECONDS), "--orders", str(orders), "--connections", "16",
             "--output", "json"],
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        most = 0
        while bench.poll() is None:
            most = max(most, self.cluster.rss(leader))
            harness.pause(0.05)
        output = bench.stdout.read()
        self.assertEqual(bench.returncode, 0, output)
        return most

    def test_memory_for_an_unresponsive_member_is_limited(self):
        self.away = set()
        self.peak(5000)  # A first run warms up the caches and allocators.
        whole = self.peak(5000)
        victim = self.cluster.others(self.cluster.leader())[0]
        pid = self.cluster.pid(victim)
        self.away = {victim}
        os.kill(pid, signal.SIGSTOP)
        stopped = self.peak(5000)
        os.kill(pid, signal.SIGCONT)
        os.kill(pid, signal.SIGKILL)
        self.cluster.kill(victim)
        gone = self.peak(5000)
        for name, bytes_ in (("all members", whole), ("one stopped", stopped), ("one killed", gone)):
            print(f"leader with {name}: {bytes_ >> 20} MiB at most", flush=True)
        self.assertLess(stopped, whole + MORE_AT_MOST)
        self.assertLess(gone, whole + MORE_AT_MOST)


class LargeItems(harness.Test):
    nodes = 1
    flags = Memory.flags
    LISTS = [f"box_{n}" for n in range(100)]
    machines = ("machine: pallet\nversion: 1\ninitial: NEW\nstates: {NEW: {}, SENT: {final: true}}\n"
                "events: {send: {from: NEW, to: SENT}}\nattributes:\n  note: {type: string}\n"
                + "".join(f"  {name}: {{type: list, indexed: true}}\n" for name in LISTS),)

    def peak(self):
        with open(f"/proc/{self.cluster.pid(1)}/status", encoding="ascii") as status:
            return next(int(line.split()[1]) << 10 for line in status if line.startswith("VmHWM"))

    def test_one_batch_with_many_index_rows(self):
        boxes = dict.fromkeys(self.LISTS, [chr(48 + n) for n in range(64)])
        operations = [{"op": "create", "id": f"{n:0128}", "machine": "pallet", "attributes": boxes}
                      for n in range(60)]
        before = self.peak()
        with self.cluster.connect(1, harness.HANG) as connection:
            connection.call("order.batch", operations=operations, atomic=False, timeout_ms=60_000)
            count = connection.call("order.count", machine="pallet", match={"box_99": "o"})
        self.assertEqual(count["total"], len(operations))
        self.assertLess(self.peak() - before, 200 << 20)

    def test_long_polls_keep_no_buffers_of_earlier_answers(self):
        ids = [f"noted-{n}" for n in range(12)]
        with self.cluster.connect(1, harness.HANG) as connection:
            for name in ids:
                receipt = connection.call("order.create", id=name, machine="pallet",
                                          attributes={"note": "x" * 15_000})
            before = self.cluster.rss(1)
            for _ in range(500):
                connection.call("order.get_many", ids=ids)
                connection.send("feed.read", {"from_seq": receipt["seq"] + 1, "wait_ms": 60_000})
                connection.call("ping")
            self.assertLess(self.cluster.rss(1) - before, 40 << 20)
