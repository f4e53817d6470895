"""
Goal: the image's entry point accepts a user's first commands. compose.yaml creates its cluster exactly
once. quorderctl works as process 1, and through published ports.
Method: run the containers' commands as processes in a network namespace, with directories for volumes.
tests/release/docker uses a real engine.
"""

import json
import os
import pathlib
import re
import shutil
import signal
import subprocess
import unittest
import urllib.request

import pytest
import yaml

import harness
from harness import HANG, ROOT

pytestmark = pytest.mark.namespaces("net")

SERVICES = yaml.safe_load((ROOT / "cluster/compose.yaml").read_text())["services"]


def is_ready(address):
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with opener.open(f"http://{address}/readyz", timeout=HANG):
            return True
    except OSError:
        return False


class Containers(unittest.TestCase):
    endpoints = ["127.0.0.1:7401"]

    def setUp(self):
        harness.run(["ip", "link", "set", "lo", "up"], check=True)
        self.directory = harness.directory(self._testMethodName)
        self.replace_program("hostname", "echo 183146f7dce5")
        folders = [harness.BUILD / folder for folder in ("src/server", "tools/ctl", "tools/gate")]
        self.path = ":".join(map(str, [self.directory, *folders, ROOT / "cluster", os.defpath]))

    def replace_program(self, name, script):
        (self.directory / name).write_text(f"#!/bin/sh\n{script}\n")
        (self.directory / name).chmod(0o755)

    def start(self, name, *command, **variables):
        (self.directory / name).mkdir(exist_ok=True)
        environment = {**os.environ, "PATH": self.path, "QUORDER_DATA": self.directory / name / "node",
                       "TMPDIR": self.directory, **variables}
        process = harness.Process(["container-node", *command], env=environment, stdin=subprocess.PIPE,
                                  log=self.directory / f"{name}.log")
        self.addCleanup(self.stop, process)
        return process

    @staticmethod
    def stop(*processes):
        for process in processes:
            process.kill()
            process.wait()

    def log(self, name):
        return (self.directory / f"{name}.log").read_text()

    def ctl(self, *words, **options):
        return harness.ctl("--timeout", f"{HANG:.0f}s", *words, **{"endpoints": self.endpoints, **options})

    def create_order(self):
        self.ctl("machine", "put", ROOT / "cluster/definitions/bench.yaml")
        self.ctl("order", "create", "o-1", "bench")


class EntryPoint(Containers):
    BIRTH = {"QUORDER_BIRTH": "yes", "QUORDER_CLUSTER": "one"}

    def test_dev_listens_on_all_addresses(self):
        for options in [], [], ["--data", self.directory / "other"], ["--temporary"]:
            node = self.start("dev", "--dev", *options)
            harness.eventually(lambda: is_ready("127.0.0.9:7401"))
            self.stop(node)

    def test_dev_keeps_the_address_of_its_directory(self):
        for options in ["--listen", "127.0.0.1:7401"], []:
            node = self.start("dev", "--dev", *options)
            harness.eventually(lambda: is_ready("127.0.0.1:7401"))
            self.assertFalse(is_ready("127.0.0.9:7401"))
            self.stop(node)

    def test_one_of_several_members_needs_an_id(self):
        node = self.start("node", QUORDER_MEMBERS="1=127.0.0.1:7401 2=127.0.0.1:7402", **self.BIRTH)
        self.assertEqual(node.wait(HANG), 2)
        self.assertIn("set QUORDER_ID", self.log("node"))

    def test_an_only_member_with_readable_secrets(self):
        secrets = self.directory / "secret", self.directory / "secret.old"
        for path in secrets:
            path.write_text(path.name * 5)
            path.chmod(0o644)
        self.start("node", QUORDER_MEMBERS="7=127.0.0.1:7401", QUORDER_SECRET_FILE=secrets[0], **self.BIRTH)
        harness.eventually(lambda: is_ready("127.0.0.1:7401"))
        self.ctl("access", "put", "ann", "--may", "admin", "--secret-file", secrets[0])
        # A missing token must not look like a leader that cannot be found.
        harness.eventually(lambda: self.ctl("feed", "tail", "--no-follow", status=None)
                           .stderr.startswith("quorderctl: unauthorized"))

    def test_a_member_on_a_network_needs_credentials(self):
        harness.run(["ip", "address", "replace", "192.0.2.1/32", "dev", "lo"], check=True)
        self.endpoints, secret = ["192.0.2.1:7401"], self.directory / "secret"
        birth = {"QUORDER_MEMBERS": f"1={self.endpoints[0]}", **self.BIRTH}
        self.assertEqual(self.start("node", **birth).wait(HANG), 2)
        self.assertIn("set QUORDER_SECRET_FILE", self.log("node"))
        secret.write_text("a secret of the members")
        secret.chmod(0o644)
        for name, insecure, status in ("node", "", 7), ("insecure", "yes", 0):
            node = self.start(name, QUORDER_SECRET_FILE=secret, QUORDER_INSECURE=insecure, **birth)
            harness.eventually(lambda: is_ready(self.endpoints[0]))
            self.ctl("machine", "list", status=status)
            self.stop(node)

    def test_process_1_ends_on_a_signal(self):
        self.start("dev", "--dev")
        harness.eventually(lambda: is_ready("127.0.0.1:7401"))
        for command in ["feed", "tail"], ["backup", "follow", self.directory / "backups"]:
            for number in signal.SIGTERM, signal.SIGINT:
                name = f"{command[0]}-{number}"
                parent = self.start(name, "unshare", "--pid", "--kill-child", "quorderctl", *command,
                                    "-e", self.endpoints[0], "--timeout", "5m")
                os.kill(harness.eventually(lambda: self.child_with_client(parent)), number)
                self.assertEqual(parent.wait(HANG), 128 + number)

    @staticmethod
    def child_with_client(parent):
        """Returns the pid of the child once it has started the client's thread."""
        pid = harness.run(["pgrep", "-P", str(parent.pid)], capture_output=True, text=True).stdout.strip()
        return pid and len(list(pathlib.Path("/proc", pid, "task").iterdir())) > 1 and int(pid)


class Compose(Containers):
    endpoints = [f"127.0.0.{n}:7401" for n in (1, 2, 3)]

    def start_service(self, name):
        """The service node-N gets the address 127.0.0.N, and the directory N."""
        service, short = SERVICES[name], name.removeprefix("node-")

        def translate(text):
            text = text.replace("0.0.0.0:7401", f"{name}:7401").replace("node-", "127.0.0.")
            return text.replace("/var/lib/quorder", f"/mnt/{short}").replace("/mnt", str(self.directory))

        return self.start(short, *map(translate, service["command"]),
                          **{key: translate(value) for key, value in service["environment"].items()})

    def run_setup(self):
        for volume in "123":
            (self.directory / volume).mkdir(exist_ok=True)
        return self.start_service("setup").wait(HANG)

    def up(self):
        self.assertEqual(self.run_setup(), 0, self.log("setup"))
        return [self.start_service(f"node-{n}") for n in (1, 2, 3)]

    def lose(self, volumes):
        for volume in volumes:
            shutil.rmtree(self.directory / volume)

    def files(self, name):
        return sorted(self.directory.glob(f"[123]/{name}"))

    def test_the_version_and_the_ports(self):
        version = re.search(r"project\(quorder VERSION (\S+)", (ROOT / "CMakeLists.txt").read_text())[1]
        for service in SERVICES.values():
            self.assertEqual(service["image"], f"quorder:{version}")
            self.assertTrue(all(port.startswith("127.0.0.1:") for port in service.get("ports", [])))

    def test_each_service_can_write_temporary_files(self):
        for service in SERVICES.values():
            self.assertIn("/tmp", service["tmpfs"])

    def test_an_interrupted_setup_continues(self):
        steps = self.directory / "steps"
        for name, path in ("quorderd", harness.SERVER), ("mv", shutil.which("mv")):
            self.replace_program(name, f'mkdir "{steps}" && exec "{path}" "$@"')  # One step in each run.
        interruptions = 0
        while self.run_setup() != 0:
            interruptions += 1
            self.assertLessEqual(interruptions, 8, self.log("setup"))
            if self.files("secret"):  # A node can start.
                self.assertEqual(len(self.files("created")), 3)
            steps.rmdir()
        self.assertEqual(interruptions, 8)
        (self.directory / "quorderd").unlink()
        self.up()
        harness.eventually(lambda: all(map(is_ready, self.endpoints)))

    def test_the_setup_needs_no_secret_for_host_names(self):
        for volume in "123":
            (self.directory / volume).mkdir()
        setup = self.start("setup", "container-setup", self.directory, **SERVICES["setup"]["environment"])
        self.assertEqual(setup.wait(HANG), 0, self.log("setup"))

    def test_two_lost_volumes_form_no_majority(self):
        self.assertEqual(self.run_setup(), 0)
        self.lose("12")
        self.assertEqual(self.run_setup(), 0)
        self.assertEqual(self.files("node"), [self.directory / "3/node"])
        self.assertIn("volume 2 has lost its data", self.log("setup"))

    def test_a_lost_volume_returns_as_a_new_member(self):
        nodes = self.up()
        self.start_service("gate")
        harness.eventually(lambda: all(map(is_ready, [*self.endpoints, "127.0.0.1:7480"])))
        self.create_order()
        self.stop(*nodes)
        self.lose("2")
        self.assertEqual(self.up()[1].wait(HANG), 11)
        harness.eventually(lambda: self.start_service("node-2").wait(HANG) == 11
                           and "is the address of member 2" in self.log("2"))
        self.assertFalse((self.directory / "2/node").exists())

        def roles():
            rows = map(json.loads, self.ctl("member", "list", "-o", "jsonl").stdout.splitlines())
            return {row["id"]: row["role"] for row in rows}

        harness.eventually(lambda: self.ctl("member", "remove", 2, status=None) and set(roles()) == {1, 3})
        # After it has fetched the state, the node restarts, and reads its copy of the secret again.
        (self.directory / "2/secret").chmod(0o644)
        nodes = [self.start_service("node-2")]

        def has_joined():
            if nodes[-1].poll() == 11:  # An election can fail the join. The engine restarts the node.
                nodes.append(self.start_service("node-2"))
            members = roles()  # Each interrupted join uses up an id.
            return 2 not in members and list(members.values()) == ["voter"] * 3

        harness.eventually(has_joined)
        self.ctl("order", "get", "o-1")


class PublishedPort(Containers):
    endpoints = ["127.0.0.1:7402"]

    def test_commands_find_the_member(self):
        self.start("node", "--listen", self.endpoints[0], QUORDER_MEMBERS="1=127.0.0.1:7401",
                   **EntryPoint.BIRTH)
        harness.eventually(lambda: is_ready(self.endpoints[0]))
        self.create_order()
        self.ctl("keep", "clean")
        self.ctl("cluster", "upgrade")
        harness.eventually(lambda: self.ctl("feed", "tail", "--no-follow").stderr == "")

        self.start("other-cluster", "--dev")  # At the advertised address.
        harness.eventually(lambda: is_ready("127.0.0.1:7401"))
        harness.eventually(lambda: self.ctl("keep", "clean", "--timeout", "2s", status=None).returncode == 0)
        self.assertNotEqual(self.ctl("keep", "clean", "--node", "127.0.0.1:7401", "--cluster", "one",
                                     "--timeout", "1s", status=None).returncode, 0)
