"""
Goal: the commands of cluster/local work as its help describes, and return 0 only if they have
succeeded.
Method: run each command on a cluster and check the processes and ports afterwards. Also use invalid
arguments and wrong directories.
"""

import os
import pathlib
import signal
import socket

import harness
from harness import Gone


def state(pid):
    """Returns the state of a process (R, S, D, T ...), or None if it has ended."""
    try:
        text = (pathlib.Path("/proc") / str(pid) / "stat").read_text()
    except FileNotFoundError:
        return None
    letter = text.rsplit(")", 1)[1].split()[0]
    return None if letter in "ZX" else letter


class Local(harness.Test):
    exit_statuses = (0, -signal.SIGKILL)  # These tests stop nodes without the harness.

    def local(self, status, *words, pointer=None):
        environment = dict(self.cluster.environment)
        if pointer:
            environment["QUORDER_POINTER"] = str(pointer)
        done = harness.run([harness.LOCAL, *words], env=environment, capture_output=True,
                           text=True, timeout=harness.HANG, check=False, cwd=self.cluster.directory)
        self.assertEqual(done.returncode, status, f"{words}: {done.stdout}{done.stderr}")
        return done.stdout + done.stderr

    def test_wrong_arguments(self):
        data = ("--data", str(self.cluster.directory))
        for words in ((), ("begin",), ("kill",), ("kill", "x"), ("kill", "0"), ("kill", "1", "2"),
                      ("stop", "1"), ("start", "--nodes", "0"), ("start", "--nodes"),
                      ("start", "--base-port", "99999"), ("status", "--nodes", "3"),
                      ("status", "--verbose"), ("kill", "4", *data)):
            with self.subTest(words=words):
                self.assertIn("usage:", self.local(2, *words))
        self.assertIn("usage:", self.local(0, "--help"))
        output = self.local(2, "kill", "x").splitlines()[-1]
        self.assertEqual(output, "cluster/local: node must be a number from 1 to 9, not 'x'")

    def test_wrong_directories(self):
        self.local(1, "status", "--data", "/nowhere")
        self.local(1, "status", pointer=self.cluster.directory / "no pointer")
        self.local(1, "start", "--nodes", "5", "--data", str(self.cluster.directory))
        self.local(1, "start", "--base-port", "30000", "--data", str(self.cluster.directory))
        self.assertIn("directory of one node",
                      self.local(1, "start", "--data", str(self.cluster.data(1))))
        self.assertFalse((self.cluster.data(1) / "lock").exists())
        half = self.cluster.directory / "half"
        (half / "node-1").mkdir(parents=True)
        self.assertIn("no file 'cluster'", self.local(1, "start", "--data", str(half)))
        self.assertEqual([p.name for p in half.iterdir() if p.name != "lock"], ["node-1"])

    def test_port_in_use(self):
        base = self.cluster.base + 10
        with socket.socket() as taken:
            taken.bind(("127.0.0.1", base + 2))
            taken.listen()
            other = self.cluster.directory / "other"
            output = self.local(1, "start", "--base-port", str(base), "--data", str(other))
            self.assertIn(f"port {base + 2} is taken", output)

    def test_default_is_the_last_cluster(self):
        output = self.local(0, "status")
        self.assertIn(str(self.cluster.directory), output)
        self.assertIn(str(self.cluster.directory), self.local(0, "--data", ".", "status"))

    def test_kill_and_restart(self):
        for words in (("kill", "2"), ("kill", "2", "--data", str(self.cluster.directory))):
            pid = self.cluster.pid(2)
            self.local(0, *words)
            self.assertIsNone(state(pid))
            with self.assertRaises(Gone):
                self.cluster.call(2, "ping")
            self.assertIn("stopped", self.local(0, "status"))
            self.local(0, "restart", "--data", str(self.cluster.directory), "2")
            self.assertNotEqual(self.cluster.pid(2), pid)
            self.cluster.call(2, "ping")
        self.local(0, "kill", "2")
        self.local(0, "kill", "2")  # A second kill does nothing.
        self.local(1, "pause", "2")
        self.local(0, "restart", "2")
        pid = self.cluster.pid(2)
        self.local(0, "restart", "2")  # A running node is stopped first.
        self.assertIsNone(state(pid))
        self.cluster.call(2, "ping")

    def test_pause_and_resume(self):
        pid = self.cluster.pid(3)
        self.local(0, "pause", "3")
        self.assertEqual(state(pid), "T")
        self.assertIn("paused", self.local(0, "status"))
        self.local(0, "resume", "3")
        self.assertNotEqual(state(pid), "T")
        self.cluster.call(3, "ping")
        self.local(0, "pause", "3")
        self.local(0, "kill", "3")
        self.assertIsNone(state(pid))
        self.local(0, "restart", "3")

    def test_start_keeps_data_and_running_nodes(self):
        self.cluster.leader()
        client = self.cluster.client(self.rng)
        client.call("machine.put", source=harness.TOGGLE)
        client.call("order.create", id="kept", machine="toggle", request_id="1")
        pids = [self.cluster.pid(n) for n in self.cluster.all()]
        output = self.local(0, "start", "--data", str(self.cluster.directory))
        self.assertIn(f"export QUORDER_ENDPOINTS={','.join(self.cluster.addresses())}\n", output)
        self.assertEqual([self.cluster.pid(n) for n in self.cluster.all()], pids,
                         "a running node was restarted")
        self.local(0, "kill", "1")
        self.local(0, "pause", "2")
        self.local(0, "start", "--data", str(self.cluster.directory))
        self.local(0, "pause", "3")
        self.local(0, "stop")
        for pid in pids:
            self.assertIsNone(state(pid))
        self.local(0, "stop")
        self.local(0, "start", "--data", str(self.cluster.directory))
        self.assertEqual(client.call("order.get", id="kept")["version"], 1)
        client.close()

    def test_stop_reports_the_end_of_the_gateway(self):
        self.local(0, "gate")
        self.assertIn("The gateway has stopped too", self.local(0, "stop"))
        self.local(0, "start", "--data", str(self.cluster.directory))
        self.assertNotIn("gateway", self.local(0, "stop"))
        self.local(0, "start", "--data", str(self.cluster.directory))

    def test_process_of_another_program_is_not_killed(self):
        """After the end of a node, the pid in its file can belong to another program."""
        self.local(0, "kill", "1")
        other = harness.Process(["sleep", "600"])
        try:
            (self.cluster.directory / "node-1.pid").write_text(f"{other.pid}\n")
            self.assertIn("stopped", self.local(0, "status"))
            self.local(0, "kill", "1")
            self.assertIsNone(other.poll())
        finally:
            other.send_signal(signal.SIGKILL)
            other.wait()
        self.local(0, "restart", "1")

    def test_restart_reuses_the_flags(self):
        self.local(0, "restart", "1", "--", "--log-level", "debug")
        self.local(0, "kill", "1")
        self.local(0, "restart", "1")
        line = (pathlib.Path("/proc") / str(self.cluster.pid(1)) / "cmdline").read_bytes()
        self.assertIn(b"\0--log-level\0debug\0", line)
        self.assertIn("node 2 runs with other flags",
                      self.local(1, "start", "--data", str(self.cluster.directory), "--",
                                 "--log-level", "debug"))
        output = self.local(1, "restart", "1", "--", "--log-level", "loud")
        self.assertIn("loud", output)
        self.local(0, "restart", "1")  # Uses the last flags that worked.
        line = (pathlib.Path("/proc") / str(self.cluster.pid(1)) / "cmdline").read_bytes()
        self.assertIn(b"\0--log-level\0debug\0", line)
        self.assertFalse(os.path.exists(self.cluster.directory / "node-2.flags")
                         and (self.cluster.directory / "node-2.flags").read_text().strip())
