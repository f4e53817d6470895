"""
Goal: in every language, failed jobs delay only their own orders, the breaker slows a worker down while all
its jobs fail, and migrations do not fail jobs needlessly.
Method: as in work_test.py, with a proxy that records the takes. Their `limit` shows whether the breaker is
open, so no test needs an upper bound on a time.
"""

import harness
from system.clients import work_test
from system.clients.take_proxy import TakeProxy
from system.clients.work_test import LONG, Queue, scenario

DEFAULT_SCHEDULE = [1000, 10_000, 60_000, 600_000]
HOUR_MS = 3_600_000


class Proxied:
    nodes = 1

    @classmethod
    def prepare_cluster(cls):
        cls.proxy = TakeProxy(cls.cluster)

    @classmethod
    def endpoints(cls):
        return [cls.proxy.address]

    def expect_take(self, queue, condition, what):
        """Waits for a matching take. Skips the next one, which the worker may have sent already."""
        takes = self.proxy.takes[queue.name]
        first = len(takes) + 1
        yield
        harness.eventually(lambda: any(map(condition, takes[first:])), what=what)

    def expect_breaker(self, queue, is_open):
        yield from self.expect_take(queue, lambda take: (take.get("limit", 1) == 1) == is_open,
                                    "an open breaker" if is_open else "a closed breaker")

    @staticmethod
    def fail_job(queue, number):
        """Fails a job, and waits until its order has left the working state."""
        job = queue.job(number)
        queue.finish(number, error="no gas")
        harness.eventually(lambda: queue.test.call("order.get", id=job["id"])["version"] > job["version"],
                           what=f"the failure of job {number}")

    def migrate(self, queue, steps, **renames):
        source = queue.source.replace("version: 1", "version: 2")
        for old, new in renames.items():
            source = source.replace(old, new)
        self.call("machine.put", source=f"{source}migrate: {{{steps}}}\n")
        queue.call("order.amend", machine_version=2, migration=True, reason="a new version")

    def assert_starts_apart(self, queue, first, seconds):
        for order, least in enumerate(seconds, first):
            self.assertGreater(queue.history(order + 1)[1]["at"] - queue.history(order)[1]["at"],
                               least * 0.95e6)


class Retries(Proxied):
    @scenario(orders=0)
    def test_takes_carry_the_schedule(self, queue):
        for options, schedule in (({}, DEFAULT_SCHEDULE), ({"retry_ms": [5, 70]}, [5, 70]),
                                  ({"retry_ms": []}, []), ({"failed": None, "retry_ms": [5]}, []),
                                  ({"done": "give_back"}, [])):
            queue.work(**options)
            yield
            queue.expect_end(jobs=0)
            take = self.proxy.takes[queue.name][-1]
            self.assertEqual((take.get("failed"), take["retry_ms"]),
                             (options.get("failed", "give_back"), schedule))

    @scenario()
    def test_an_open_take_delays_the_end_only_briefly(self, queue):
        queue.work(concurrency=2)
        yield
        queue.job()
        yield from self.expect_take(queue, lambda take: take["wait_ms"] == 500, "a take with a short wait")
        queue.finish()
        yield
        queue.expect_end(jobs=1)

    @scenario(orders=11)
    def test_poison_jobs_do_not_delay_a_good_order(self, queue):
        queue.work(fail_first=10, retry_ms=[HOUR_MS], wait_for_retries=False)
        yield
        queue.finish(10)
        yield
        queue.expect_end(jobs=11)
        self.assertEqual([queue.events(9), queue.events(10)], [["cook", "give_back"], ["cook", "serve"]])
        queue.work(retry_ms=[HOUR_MS])  # It does not wait for the failures of another worker.
        queue.expect_end(jobs=0)

    @scenario()
    def test_wait_covers_a_failed_event_from_the_handler(self, queue):
        queue.work(retry_ms=[700])
        yield
        queue.job()
        queue.ask("job_send", job=0, event="give_back")
        queue.finish(0)
        yield
        queue.finish(1)
        queue.expect_end(jobs=2)

    @scenario()
    def test_wait_ends_if_the_retry_went_elsewhere(self, queue):
        queue.work(retry_ms=[500])
        yield
        queue.job()
        self.proxy.scanning.add(queue.name)  # Keeps the worker from taking the order first.
        self.fail_job(queue, 0)
        queue.call("order.transition", event="cook")
        self.proxy.scanning.remove(queue.name)
        yield
        queue.expect_end(jobs=1)

    @scenario()
    def test_wait_ignores_orders_outside_the_queue(self, queue):
        queue.work(failed="expire", fail_first=1, retry_ms=[HOUR_MS])
        yield
        queue.expect_end(jobs=1)
        self.assertEqual(queue.events(), ["cook", "expire"])

    @scenario()
    def test_an_unfinished_scan_does_not_end_the_wait(self, queue):
        self.proxy.scanning.add(queue.name)
        queue.work()
        yield from self.expect_take(queue, bool, "another take")
        self.proxy.scanning.remove(queue.name)
        yield
        queue.finish()
        queue.expect_end(jobs=1)

    @scenario(orders=99)
    def test_100_first_failures_open_the_breaker(self, queue):
        queue.work(concurrency=8, fail_first=202, retry_ms=[0, HOUR_MS], wait_ms=None)
        yield
        queue.wait_for("cook", "give_back", "cook", "give_back", order=98)
        queue.job(197)
        yield from self.expect_breaker(queue, is_open=False)  # The 99 retries have not counted.
        queue.create(99)
        yield from self.expect_breaker(queue, is_open=True)
        queue.create(100)
        yield
        queue.job(201)
        queue.create(101)
        queue.create(102)
        yield
        queue.job(203)
        self.assert_starts_apart(queue, 100, [0.4, 0.2])
        queue.finish(202)
        yield from self.expect_breaker(queue, is_open=False)
        queue.finish(203)
        queue.ask("stop")
        yield
        queue.expect_end(jobs=204)

    @scenario()
    def test_retries_without_backoff_open_the_breaker(self, queue):
        queue.work(concurrency=8, fail_first=100, retry_ms=[])
        yield
        queue.job(100)
        yield from self.expect_breaker(queue, is_open=True)
        queue.finish(100)
        yield
        queue.expect_end(jobs=101)

    @scenario(orders=6)
    def test_two_terminal_failures_open_the_breaker(self, queue):
        queue.work(concurrency=8, failed="decline")
        yield
        self.fail_job(queue, 0)
        self.call("order.amend", id=queue.job(1)["id"], attributes={"note": "hot"}, reason="a call")
        queue.finish(1)
        queue.wait_until_lost(1)
        yield from self.expect_breaker(queue, is_open=False)  # The edit is no failure.
        self.fail_job(queue, 2)
        yield from self.expect_breaker(queue, is_open=True)  # Nor was it a success.
        queue.create(6)
        queue.create(7)
        yield
        queue.job(7)
        self.assert_starts_apart(queue, 5, [1, 2])
        queue.finish(3)
        yield from self.expect_breaker(queue, is_open=False)
        self.fail_job(queue, 4)
        yield from self.expect_breaker(queue, is_open=False)  # The success has reset the count.
        for number in 5, 6, 7:
            queue.finish(number)
        yield
        queue.expect_end(jobs=8)

    @scenario(orders=0)
    def test_only_some_migrations_are_edits(self, first):
        rename, names = "attributes: {note: memo, tray: plate}", {"note": "memo", "tray": "plate"}
        for number, (steps, renames, is_edit) in enumerate((
                ("default: {beats: 1}", {}, False),
                (rename, names, False),
                ("values: {size: {TINY: SMALL}}", {"TINY": "SMALL"}, False),
                ("values: {size: {TINY: HUGE}}", {"TINY, ": ""}, True),
                (rename + ", default: {beats: 1}", names, False),
                (rename + """, set: {memo: '"cold"'}""", names, True),
                ("""set: {note: '"cold"'}""", {}, True),
                ("drop: [note], default: {beats: 1}", {"note": "memo"}, True))):
            queue = Queue(self, first.client, f"migration{number}", LONG, orders=1)
            queue.work(attributes={"note": "hot", "size": "TINY"}, failed="decline")
            yield
            queue.job()
            self.migrate(queue, steps, **renames)
            queue.call("order.transition", event="remind")  # Makes the worker read the history.
            queue.finish(attributes={"tray": "t-1"})
            yield
            queue.expect_end(jobs=1)
            last = queue.history()[-1]
            expected = ("decline", {}) if is_edit else ("serve", {renames.get("tray", "tray"): "t-1"})
            self.assertEqual((last["event"], last["attributes"]), expected, steps)

    @scenario()
    def test_a_worker_retries_orders_of_a_renamed_queue(self, queue):
        self.migrate(queue, "states: {PLACED: ORDERED}", PLACED="ORDERED")
        queue.work(fail_first=1, retry_ms=[700])
        yield
        queue.finish(1)
        queue.expect_end(jobs=2)
        self.assertEqual(queue.events(), ["@amend", "cook", "give_back", "cook", "serve"])


class RetriesOfAll(Retries, work_test.AllClients):
    pass


if hasattr(work_test, "OtherClient"):
    class RetriesOfOther(Retries, work_test.OtherClient):
        pass
