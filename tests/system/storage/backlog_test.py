"""
Goal: a start, a slow member and a restore each need only limited work or memory.
Method: entries that write nothing; a follower whose store writes 1 MiB a second; a restore of a long log.
"""

import os
import re

import pytest

import harness
from harness import eventually

BUDGET = 256 << 20
PARCEL = """
machine: parcel
version: 1
initial: READY
attributes: {goods: {type: counts}, note: {type: string}}
resources: {stock: goods}
states: {READY: {}, PICKING: {holds: [stock]}, SENT: {final: true}}
events: {pick: {from: READY, to: PICKING}, send: {from: PICKING, to: SENT}}
"""


def create_parcels(client, batches, size, **attributes):
    for batch in range(batches):
        client.call("order.batch", atomic=True, operations=[
            {"op": "create", "id": f"p-{batch}-{n}", "machine": "parcel", "attributes": attributes}
            for n in range(size)])


class Start(harness.Test):
    nodes = 1
    machines = (PARCEL,)

    def test_work_that_writes_nothing_is_not_repeated(self):
        # The last operation of this batch is refused.
        picks = [{"op": "transition", "id": f"p-0-{n % 999}", "event": "pick"} for n in range(1000)]

        def is_flushed_after_refusals():
            for _ in range(20):
                with self.assertRaisesRegex(harness.Refused, "invalid_transition"):
                    client.call("order.batch", atomic=True, operations=picks)
            return flushed_bytes() > before

        def flushed_bytes():
            # The counter `flushes` rises before RocksDB commits the flush, so a kill could still lose it.
            return self.cluster.status(1)["store"]["sst_orders"]

        with self.cluster.client() as client:
            client.call("resource.put", kind="stock", name="mug", capacity=1000)
            create_parcels(client, 1, 1000, goods={"mug": 1})
            created, before = self.cluster.digests()[0], flushed_bytes()
            eventually(is_flushed_after_refusals, within=harness.HANG / 2, what="a flush")
        self.cluster.kill(1)
        self.cluster.restart(1)
        stored = re.findall(r"store_opened .*applied_index=(\d+)", self.cluster.log(1).read_text())[-1]
        self.assertGreater(int(stored), created)


@pytest.mark.no_asan("limits memory, which the sanitizer multiplies")
@pytest.mark.long
class SlowFollower(harness.Test):
    flags = ("--memory-bytes", str(BUDGET), *harness.CALM)
    machines = (PARCEL,)

    def test_it_stays_within_its_budget_and_catches_up(self):
        leader = self.cluster.leader()
        slow = self.cluster.others(leader)[0]
        self.cluster.restart(slow, *self.flags, "--compaction-bytes-per-s", str(1 << 20))
        with self.cluster.at(leader) as client:
            create_parcels(client, 300, 60, note="x" * 15_000)
        self.assertIn("log_full", self.cluster.log(slow).read_text())
        self.assertLess(self.cluster.peak_rss(slow), BUDGET)
        self.cluster.kill(slow)
        self.cluster.restart(slow, *self.flags, "--compaction-bytes-per-s", str(1 << 30))
        self.cluster.digests()
        self.assertLess(self.cluster.peak_rss(slow), BUDGET)


@pytest.mark.no_asan("limits memory, which the sanitizer multiplies")
@pytest.mark.long
class Restore(harness.Test):
    nodes = 1
    flags = ("--log-bytes", str(512 << 20))
    machines = (PARCEL,)

    def test_it_stays_within_its_budget(self):
        directory = self.cluster.directory
        backup = directory / "backup"
        follow = harness.Process([harness.CTL, "-e", self.cluster.address(1), "backup", "follow", backup],
                                 log=directory / "follow.log")
        eventually(lambda: any(backup.glob("*.tar")), what="the first snapshot")
        with self.cluster.client() as client:
            create_parcels(client, 300, 60, note="x" * 15_000)
        eventually(lambda: sum(file.stat().st_size for file in backup.rglob("*.log")) > BUDGET,
                   what="a log that is larger than the budget")
        follow.terminate()
        follow.wait()
        restore = harness.Process(
            [harness.SERVER, "restore", "--open", "--from", backup, "--data", directory / "restored",
             "--id", "1", "--member", f"1={self.cluster.address(2)}", "--memory-bytes", str(BUDGET)],
            log=directory / "restore.log")
        _, status, usage = os.wait4(restore.pid, 0)
        print(f"the restore needed {usage.ru_maxrss >> 10} MiB")
        self.assertEqual(status, 0)
        self.assertLess(usage.ru_maxrss << 10, BUDGET)
