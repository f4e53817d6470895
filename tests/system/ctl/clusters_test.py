"""Goal: no tool divides its requests between two clusters, and each obeys --cluster and QUORDER_CLUSTER.

Method: two clusters of one node each. The tools get the addresses of both, or the id of the wrong one.
"""
import os

import harness

TOOLS = harness.BUILD / "tools"
CTL = TOOLS / "ctl" / "quorderctl"
BENCH = (TOOLS / "bench" / "quorder-bench", "--orders", "20", "--warmup", "0", "--seconds", "1", "-c", "4",
         "-n", "1")


class Clusters(harness.Test):
    nodes = 1
    machines = (harness.TOGGLE,)

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.second = harness.TemporaryNode("Clusters-second")
        cls.addClassCleanup(cls.second.end)
        with cls.cluster.connect(1) as own, cls.second.connect(1) as second:
            cls.own_id, cls.second_id = (one.call("hello")["cluster_id"] for one in (own, second))
        cls.both = f"{cls.second.address(1)},{cls.cluster.address(1)}"

    def run_tool(self, *words, **variables):
        return harness.run(words, env=dict(os.environ, **variables), capture_output=True, text=True,
                           timeout=harness.HANG, check=False)

    def commands(self):
        yield CTL, "machine", "list"
        yield CTL, "ping"
        yield CTL, "backup", "follow", self.cluster.directory / "followed"
        yield CTL, "feed", "tail"
        yield CTL, "consumer", "run", "mail", "--exec", "true"
        yield BENCH
        yield TOOLS / "replay" / "quorder-replay", "--made", "1"
        yield TOOLS / "gate" / "quorder-gate", "--listen", f"127.0.0.1:{self.cluster.base + 9}"
        if (TOOLS / "relay" / "quorder-relay").exists():
            yield (TOOLS / "relay" / "quorder-relay", "out", "all", "--with-personal",
                   "--to", f"dir:{self.cluster.directory}/all")

    def test_two_clusters_are_noticed(self):
        # On a busy host, a node can answer so late that the client takes it for hanging.
        harness.eventually(lambda: "two clusters" in self.run_tool(
            CTL, "-e", self.both, "machine", "list").stderr, what="the error")

    def test_the_wrong_cluster_ends_every_tool(self):
        for command in self.commands():
            with self.subTest(command):
                # The option wins over the variable.
                done = self.run_tool(*command, "-e", self.second.address(1), "--cluster", self.own_id,
                                     QUORDER_CLUSTER=self.second_id)
                self.assertEqual(done.returncode, 1, done.stderr)
                self.assertIn(f"{self.second.address(1)} belongs to cluster '{self.second_id}', "
                              f"not to '{self.own_id}'", done.stderr)

    def test_an_invalid_id_is_explained(self):
        for command in self.commands():
            done = self.run_tool(*command, "-e", self.both, QUORDER_CLUSTER="Orders EU")
            self.assertEqual(done.returncode, 2, command)
            self.assertIn("must be the id of a cluster, not 'Orders EU'", done.stderr)
        done = self.run_tool(CTL, "-e", self.cluster.address(1), "--cluster", "", "cluster", "status",
                             QUORDER_CLUSTER="Orders EU")
        self.assertIn(self.own_id, done.stdout)

    def test_the_id_selects_the_nodes(self):
        for command in (CTL, "order", "create", "o-1", "toggle"), (*BENCH, "--spread"):
            done = self.run_tool(*command, "-e", self.both, QUORDER_CLUSTER=f"{self.own_id}\r")
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def test_programs_inherit_the_id(self):
        ctl = (CTL, "-e", self.both, "--cluster", self.own_id)
        with self.cluster.client() as client:
            client.call("consumer.put", name="inherit", machines=["toggle"])
            client.call("order.create", id="o-2", machine="toggle")
        program = self.cluster.directory / "handler"
        program.write_text('#!/bin/sh\necho "$QUORDER_CLUSTER" >"$0.seen"\n')
        program.chmod(0o755)
        done = self.run_tool(*ctl, "consumer", "run", "inherit", "--limit", "1", "--exec", program)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(program.with_suffix(".seen").read_text(), f"{self.own_id}\n")
