"""
Goal: acknowledged writes are synced to disk, so they survive a crash that loses all unsynced data.
Method: run crash_test with nodes that preload tests/support/lost_writes.c. When a killed node
starts again, this library reverts all writes that no sync has covered. It also delays writes. Every
second kill hits all nodes at once, so that no other node has the lost data in memory.
"""

import re

import pytest

import harness
from harness import scale
from system.storage import crash_test

LIBRARY = harness.preloaded("lost_writes.so")


@pytest.mark.step("system", "asan", "counts")  # Not `smoke` and `tsan`, which its base class has.
class CrashLostWrites(crash_test.Crash):
    kills = scale(2, 8, 50)
    all_of = 2
    # Delays each write by up to 10 ms. If a node does not wait for its disk, it then sends its
    # answers before the write is complete, even on a busy host.
    environment = f"LD_PRELOAD={LIBRARY} QO_LOST_DELAY_US=10000"

    def test_nothing_acknowledged_is_lost(self):
        super().test_nothing_acknowledged_is_lost()
        logs = "".join(self.cluster.log(n).read_text(errors="replace") for n in self.cluster.all())
        lost = [int(x) for x in re.findall(r"lost_writes: (\d+) bytes of", logs)]
        print(f"{sum(lost)} unsynced bytes were lost in {len(lost)} starts", flush=True)
        self.assertGreater(sum(lost), 0, "no unsynced data was lost, so the test proves nothing")
