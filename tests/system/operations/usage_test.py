"""
Goal: if an argument is invalid, quorderd reports which one, and leaves no files.
Method: run quorderd with wrong arguments and configurations, and with ports that are in use.
"""

import os
import pathlib
import signal
import socket
import subprocess
import unittest

import harness

SERVER = pathlib.Path(harness.BUILD) / "src" / "server" / "quorderd"
MEMBERS = ("--member", "1=127.0.0.1:26401", "--member", "2=127.0.0.1:26402")


class Usage(harness.Test):
    nodes = 1

    def setUp(self):
        super().setUp()
        self.data = self.cluster.directory / self.id().rsplit(".", 1)[1]

    def run_rejected(self, status, *words):
        """Runs quorderd, which must exit with `status` and create no files. Returns its standard
        error."""
        done = harness.run([SERVER, *words], capture_output=True, text=True, timeout=harness.HANG,
                           check=False)
        self.assertEqual(done.returncode, status, f"{words}: {done.stdout}{done.stderr}")
        self.assertFalse(self.data.exists())
        self.assertNotIn("fatal", done.stderr)
        return done.stderr

    def test_wrong_arguments_of_init(self):
        for words, message in (
                (("--id", "3"), "id 3 is not among the members"),
                (("--id", "0"), "--id: must be from 1 to 4294967295, not 0"),
                (("--id", "1", "--member", "2=127.0.0.1:26403"), "two members have the id 2"),
                (("--id", "1", "--member", "3=127.0.0.1:26402"), "same address 127.0.0.1:26402"),
                (("--id", "1", "--member", "3=127.0.0.1:65536"), "port from 1 to 65535"),
                (("--id", "1", "--shards", "300"), "--shards: must be from 1 to 256, not 300"),
                (("--id", "1", "--cluster", "Shop"), 'cluster id "Shop"')):
            with self.subTest(words=words):
                line = ("init", "--data", self.data, "--cluster", "c", *MEMBERS, *words)
                self.assertIn(message, self.run_rejected(2, *line))
        line = ("init", "--data", self.data / "deep", "--cluster", "c", "--id", "1", *MEMBERS)
        self.assertIn(f"no such directory: {self.data}", self.run_rejected(2, *line))

    def test_init_rejects_settings(self):
        line = ("init", "--data", self.data, "--cluster", "c", "--id", "1", *MEMBERS)
        self.assertIn("log-bytes", self.run_rejected(2, *line, "--log-bytes", "33554432"))

    def test_missing_configuration_file(self):
        for words in (("--config", "/nowhere.yaml"), ("--config=/nowhere.yaml",)):
            self.assertIn("/nowhere.yaml: No such file", self.run_rejected(2, *words))

    def test_all_errors_of_a_configuration_are_reported(self):
        bad = self.cluster.directory / "bad.yaml"
        bad.write_text("data: /x\nlisten: here\nheartbeat_ms: 1\n")
        message = self.run_rejected(10, "check-config", bad)
        self.assertIn(':2:1: listen: "here" is not host:port', message)
        self.assertIn(":3:1: heartbeat_ms: must be from 5 to 10000, not 1", message)
        done = harness.run([SERVER, "check-config", "--help"], capture_output=True, text=True,
                           timeout=harness.HANG, check=True)
        self.assertIn("check-config FILE", done.stdout)

    def test_dev_accepts_an_empty_directory(self):
        self.data.mkdir()
        address = f"127.0.0.1:{self.cluster.base + 14}"
        node = harness.Process([SERVER, "--dev", "--data", self.data, "--listen", address],
                               stderr=subprocess.DEVNULL)
        try:
            with harness.Client([address]) as client:
                client.call("ping")
        finally:
            node.kill()
            node.wait(harness.HANG)

    def test_dev_leaves_no_files_if_its_port_is_in_use(self):
        port = self.cluster.base + 15
        with socket.socket() as other:
            other.bind(("127.0.0.1", port))
            other.listen()
            message = self.run_rejected(18, "--dev", "--data", self.data, "--listen",
                                        f"127.0.0.1:{port}")
        self.assertIn(f"cannot listen on 127.0.0.1:{port}: Address already in use", message)
        self.assertFalse(self.data.exists())

    @unittest.skipIf(os.geteuid() != 0, "only root can be another user")
    def test_directory_of_another_user_is_rejected(self):
        """If root started the node, the node would create files that its usual user cannot open."""
        made = harness.run([SERVER, "init", "--data", self.data, "--cluster", "c", "--id", "1",
                            *MEMBERS], capture_output=True, timeout=harness.HANG, check=False)
        self.assertEqual(made.returncode, 0, made.stderr)
        for path in (self.data, *self.data.rglob("*")):
            os.chown(path, 65534, 65534)
        boot = (self.data / "boot").read_bytes()
        done = harness.run([SERVER, "--data", self.data], capture_output=True, text=True,
                           timeout=harness.HANG, check=False)
        self.assertEqual(done.returncode, 11, done.stderr)
        self.assertIn("belongs to uid 65534", done.stderr)
        self.assertEqual((self.data / "boot").read_bytes(), boot, "the directory was changed")

    def test_dev_reports_the_address_of_its_directory(self):
        made_for = f"127.0.0.1:{self.cluster.base + 15}"
        node = harness.Process([SERVER, "--dev", "--data", self.data, "--listen", made_for],
                               stderr=subprocess.DEVNULL)
        try:
            client = harness.Client([made_for])
            client.call("ping")
            client.close()
        finally:
            node.send_signal(signal.SIGTERM)
            node.wait(harness.HANG)
        done = harness.run([SERVER, "--dev", "--data", self.data, "--listen",
                            f"127.0.0.1:{self.cluster.base + 16}"], capture_output=True, text=True,
                           timeout=harness.HANG, check=False)
        self.assertEqual(done.returncode, 2, done.stderr)
        self.assertIn(f"was created for {made_for}", done.stderr)
