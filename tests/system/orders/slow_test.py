"""
Goal: a node logs a slow request with its method, order, trace and longest wait, at a bounded rate.
Method: requests wait for a missing event, or for suspended members. Other slow requests can use up the
rate, so each test repeats its request until the line appears.
"""

import re
import time

import harness
from harness import eventually

NEVER = {"consistency": "local", "min_seq": 2**50}


class Slow(harness.Test):
    flags = ("--slow-request-ms", "50")
    machines = (harness.TOGGLE,)

    def lines(self, n, pattern=""):
        return re.findall(f" slow_request .*{pattern}.*", self.cluster.log(n).read_text())

    def ask(self, n, method, count=1, **params):
        with self.cluster.connect(n, harness.HANG) as connection:
            for msgid in connection.send_many([(method, {"timeout_ms": 150, **params})] * count):
                connection.wait_any([msgid])

    def test_line_and_rate(self):
        def logged():
            self.ask(1, "order.get", 200, id='o "1"', trace="t=1", **NEVER)
            return self.lines(1, r'method=order.get took_ms=\d+ waited_for=execution waited_ms=\d+ '
                                 r'outcome=timeout id="o \\"1\\"" trace="t=1" client=127')

        began = time.monotonic()
        eventually(logged, what="a line")
        self.assertLessEqual(len(self.lines(1, 'trace="t=1"')), time.monotonic() - began + 1)

    def test_suspended_members(self):
        def logged(stage, method, params):
            n = self.cluster.leader()
            n = self.cluster.others(n)[0] if stage == "leader" else n
            self.cluster.suspend(self.cluster.others(n))
            try:
                self.ask(n, method, id="held", **params)
            finally:
                self.cluster.resume(self.cluster.others(n))
            return self.lines(n, f'method={method} .* waited_for={stage} .* id="held"')

        create = {"machine": "toggle", "request_id": "r"}
        for case in (("majority", "order.create", create), ("majority", "order.get", {}),
                     ("leader", "order.create", create)):
            eventually(lambda case=case: logged(*case), what=f"a line about {case}")

    def test_client_that_gives_up(self):
        def logged():
            with self.cluster.connect(2, harness.HANG) as connection:
                next_seq = connection.call("feed.read", from_seq=1)["next_seq"]
                connection.send("order.get", {"id": "abandoned", "timeout_ms": 60000, **NEVER})
                # A long poll passes the time without a line of its own.
                connection.call("feed.read", from_seq=next_seq, wait_ms=100)
                connection.reset()
            return self.lines(2, 'outcome=client_gone id="abandoned"')

        self.cluster.caught_up()  # A node rejects feed.read until it has executed an entry.
        eventually(logged, what="a line")


class FalseLines(harness.Test):
    flags = ("--slow-request-ms", "1")
    machines = (harness.TOGGLE,)

    def test_long_poll_does_not_wait_for_execution(self):
        """It ends at the tick after its `wait_ms`, by when the rate allows another line."""
        with self.cluster.at(1) as client:
            client.call("feed.read", wait_ms=1001)
        self.assertNotRegex(self.cluster.log(1).read_text(), "method=feed.read .* waited_for=execution")

    def test_audit_record_of_a_follower_is_not_a_request(self):
        leader = self.cluster.leader()
        follower = self.cluster.others(leader)[0]
        self.cluster.caught_up()
        self.cluster.outlast(follower, 1000)  # The leader's rate then allows a line.
        with self.cluster.at(follower) as client:
            client.call("backup.begin", backup=1)
        self.assertNotIn("method=access.set", self.cluster.log(leader).read_text())
