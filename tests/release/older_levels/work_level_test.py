"""
Goal: below level 10, workers omit the retry schedule and use the cautious breaker. After the upgrade, they
send the schedule without a restart.
Method: the players of system/clients/work_test.py work on a node of 0.5.0, which is then updated.
"""

import pytest

import harness
from release import updates
from system.clients import work_test
from system.clients.work_retries_test import Proxied
from system.clients.work_test import scenario

RELEASE = "c886e4b0"

pytestmark = updates.needs(RELEASE)


class Fallback(Proxied):
    @scenario()
    def test_both_releases_reject_the_schedule(self, queue):
        yield from self.fall_back(queue)
        yield self.stop_and_update
        yield from self.fall_back(work_test.Queue(self, queue.client, "updated", work_test.LONG, orders=1))

    def fall_back(self, queue):
        queue.work(concurrency=8, fail_first=2, retry_ms=[3_600_000])
        yield
        self.assertEqual(queue.job(2)["attempt"], 1)
        yield from self.expect_breaker(queue, is_open=True)
        self.migrate(queue, "default: {beats: 1}")
        self.assertNotIn("keeps_values", queue.history()[-1])
        queue.finish(2)
        yield
        queue.finish(3)  # Without the key, the migration is an edit.
        yield
        queue.expect_end(jobs=4)
        self.assertEqual(["retry_ms" in one for one in self.proxy.takes[queue.name][:3]],
                         [True, False, False])


class Probe(Proxied):
    def update_and_upgrade(self):
        self.stop_and_update()
        harness.eventually(self.upgrade)

    @pytest.mark.long
    @scenario()
    def test_a_worker_notices_the_upgrade(self, queue):
        queue.work(wait_ms=None)
        yield
        queue.finish(0)
        queue.wait_for("cook", "serve")
        yield self.update_and_upgrade
        yield from self.expect_take(queue, lambda take: "retry_ms" in take, "a probe")
        queue.create(1)
        self.fail_job(queue, 1)
        yield
        self.assertEqual(queue.job(2)["attempt"], 2)
        queue.finish(2)
        queue.ask("stop")
        queue.expect_end(jobs=3)


class OldNode(updates.Updates):
    release = RELEASE


class FallbackOfAll(Fallback, work_test.AllClients, OldNode):
    pass


class ProbeOfAll(Probe, work_test.AllClients, OldNode):
    pass


if hasattr(work_test, "OtherClient"):
    class FallbackOfOther(Fallback, work_test.OtherClient, OldNode):
        pass

    class ProbeOfOther(Probe, work_test.OtherClient, OldNode):
        pass
