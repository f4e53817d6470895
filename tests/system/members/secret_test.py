"""
Goal: the members reject a node that does not know the cluster's secret. Such a node does not receive
entries and does not vote. With the right secret, the node is accepted again.
Method: in a cluster with a secret, restart one node with a wrong secret, without one, and with the right
one. Do this while the other members have a majority, and while they would need the node for a majority.
"""

import os
import secrets
import urllib.request

import harness


class Secret(harness.Test):
    machines = (harness.TOGGLE,)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        # Members with and without the secret would not connect to each other, so all stop first.
        cls.cluster.stop()
        cls.right = cls.secret_file("right", secrets.token_hex(32) + "\n")
        cls.wrong = cls.secret_file("wrong", secrets.token_hex(32) + "\n")
        cls.cluster.run("start", "--", "--secret-file", cls.right, *harness.CALM)

    @classmethod
    def secret_file(cls, name, text):
        path = cls.cluster.directory / name
        path.touch(mode=0o600)
        path.write_text(text)
        return str(path)

    def follows(self, n):
        return self.cluster.call(n, "hello")["leader"] is not None

    def is_connected_to_majority(self, n):
        """Returns whether node n has the metric that the alert QuorderMemberCutOff watches. A node has it
        only while it is connected to a majority."""
        with urllib.request.urlopen(f"http://{self.cluster.address(n)}/metrics") as answer:
            return b"\nquorder_clock_offset_seconds " in answer.read()

    def log(self, n):
        return self.cluster.log(n).read_text(errors="replace")

    def loses_outcome(self, leader, other, write):
        """Sends a write to the leader while the other member is stopped. Returns whether its outcome is
        unknown. On a slow host, the leader may reject it before it is in the log."""
        with self.cluster.connect(leader) as connection:
            connection.call("ping")
            self.cluster.suspend([other])
            try:
                with self.assertRaises(harness.Refused) as refused:
                    connection.call("order.transition", **write, timeout_ms=700)
            finally:
                self.cluster.resume([other])
        self.assertIn(refused.exception.number, harness.UNSETTLED)
        return refused.exception.number == 302

    def test_node_without_the_secret_is_rejected(self):
        client = self.cluster.client(self.rng)
        client.call("order.create", id="s", machine="toggle", request_id="0")
        leader = self.cluster.leader()
        stranger, other = self.cluster.others(leader)
        version = 1
        # The first flags set a wrong secret, and the second ones set no secret.
        for flags in (("--secret-file", self.wrong), ("--log-level", "info")):
            with self.subTest(flags=flags):
                before = len(self.log(leader))
                self.cluster.restart(stranger, *flags)
                harness.eventually(lambda: "cluster secret" in self.log(leader)[before:],
                                   what="the reason in the leader's log")
                for n in (leader, other):
                    with self.cluster.at(n) as client_there:
                        event = harness.toggle_event(version + 1)
                        receipt = client_there.call("order.transition", id="s", event=event)
                    version += 1
                    self.assertEqual(receipt["version"], version)
                self.assertFalse(self.follows(stranger))
                self.assertFalse(self.is_connected_to_majority(stranger))
                harness.eventually(lambda n=leader: self.is_connected_to_majority(n),
                                   what="the clocks of a majority")
                held = self.cluster.call(stranger, "cluster.status")["digest"]["index"]
                # The node does not count for a majority either.
                write = {"id": "s", "event": harness.toggle_event(version + 1),
                         "request_id": f"s-{version}"}
                harness.eventually(lambda n=leader, m=other, write=write: self.loses_outcome(n, m, write),
                                   what="a write that no majority stores")
                self.assertEqual(
                    self.cluster.call(stranger, "cluster.status")["digest"]["index"], held)
                receipt = client.call("order.transition", **write)
                version += 1
                self.assertEqual(receipt["version"], version)
                leader = self.cluster.leader((leader, other))
                other = next(n for n in self.cluster.others(leader) if n != stranger)
        self.cluster.restart(stranger, "--secret-file", self.right)
        self.cluster.leader()
        self.cluster.digests()
        harness.eventually(lambda: self.is_connected_to_majority(stranger), what="the end of the alert")
        client.close()

    def test_secret_is_not_in_logs_or_arguments(self):
        right = open(self.right, encoding="ascii").read().strip()
        for n in self.cluster.all():
            self.assertNotIn(right, self.log(n))
            arguments = open(f"/proc/{self.cluster.pid(n)}/cmdline", "rb").read()
            self.assertNotIn(right.encode(), arguments)
        self.assertEqual(os.stat(self.right).st_mode & 0o777, 0o600)
