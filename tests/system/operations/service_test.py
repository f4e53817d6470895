"""
Goal: systemd accepts cluster/quorderd.service, and a node works within the unit's limits.
Method: check the unit with systemd-analyze. Then run the commands of the unit and of
the manual (docs/operate) with the paths of this test, and with those limits of the unit that can be set
without systemd.
"""

import os
import pathlib
import re
import resource
import shutil
import signal
import subprocess
import unittest

import pytest

import harness
from harness import SERVER

UNIT = harness.ROOT / "cluster" / "quorderd.service"
# A test checks that a core file does not contain this customer data. The string is too long to fit
# in the processor's registers, whose contents are in every core file.
NOTE = "".join(f"{n} of a customer, " for n in range(20))
PAGE = harness.ROOT / "docs" / "operate" / "install.md"


def setting(name):
    """Returns the last value of a setting in the unit."""
    return re.findall(rf"^{name}=(.*)$", UNIT.read_text(), re.M)[-1]


def calls_of(*sets):
    """Returns the system calls in the given system call sets of systemd."""
    found, text = set(), ""
    for name in sets:
        text += harness.run(["systemd-analyze", "syscall-filter", name], capture_output=True,
                            text=True, timeout=harness.HANG, check=True).stdout
    for word in re.findall(r"^ +([@\w-]+)$", text, re.M):
        found |= calls_of(word) if word.startswith("@") else {word}
    return found


class Service(harness.Test):
    nodes = 1

    def setUp(self):
        self.place = self.cluster.directory / self.id().rsplit(".", 1)[1]
        self.place.mkdir()
        self.address = f"127.0.0.1:{self.cluster.base + 10}"

    def adapted(self, line):
        """Returns the words of a command from the unit or the page, with the paths and the address of
        this test."""
        line = re.sub(r"^runuser -u quorder -- ", "/usr/local/bin/", line)
        line = re.sub(r"--member .*", f"--member 1={self.address}", line.replace("\\\n", ""))
        for there, here in (("/usr/local/bin/quorderd", SERVER), ("/var/lib/quorder", self.place),
                            ("/etc/quorder", self.place)):
            line = line.replace(there, str(here))
        return line.split()

    def make_node(self):
        """Creates a node with the commands of the page. Returns the unit's command that starts the
        node."""
        shutil.copy(harness.ROOT / "cluster" / "quorderd.yaml", self.place)
        config = self.place / "quorderd.yaml"
        config.write_text(config.read_text().replace("/var/lib/quorder", str(self.place)))
        text = PAGE.with_name("first-cluster.md").read_text().replace("--id $1", "--id 1")
        for pattern in (r"runuser -u quorder -- \S+ init(?:.*\\\n)*.*",
                        r"runuser -u quorder -- \S+ check-config .*"):
            harness.run(self.adapted(re.search(pattern, text).group(0)), timeout=harness.HANG,
                        check=True)
        return self.adapted(setting("ExecStart"))

    def set_limits(self):
        """Sets the limits of the unit in the process that becomes the node."""
        os.umask(int(setting("UMask"), 8))
        self.assertEqual(setting("LimitCORE"), "infinity")
        _, most = resource.getrlimit(resource.RLIMIT_CORE)
        resource.setrlimit(resource.RLIMIT_CORE, (most, most))
        self.assertEqual(setting("CoredumpFilter"), "elf-headers")
        pathlib.Path("/proc/self/coredump_filter").write_text("0x10")

    def run_node(self, *before):
        return harness.Process([*before, *self.make_node()], cwd=self.place,
                               stderr=subprocess.DEVNULL, preexec_fn=self.set_limits)

    def use_node(self):
        with harness.Client([self.address]) as client:
            client.call("machine.put", source=harness.TOGGLE)
            client.call("order.create", id="o-1", machine="toggle", attributes={"note": NOTE})

    def test_an_upgrade_keeps_the_settings(self):
        block = PAGE.read_text().split("### The user and the service")[1].split("```")[1]
        commands = "\n".join(line for line in block.splitlines() if "quorderd.yaml" in line)
        line = ["sh", "-ec", commands.replace("/usr/local/share/quorder", '"$0"').replace("/etc/", ""),
                UNIT.parent]
        settings = self.place / "quorder/quorderd.yaml"
        harness.run(line, cwd=self.place, check=True)
        self.assertEqual(settings.read_text(), UNIT.with_name("quorderd.yaml").read_text())
        settings.write_text("tls_required: true\n")
        harness.run(line, cwd=self.place, check=True)
        self.assertEqual(settings.read_text(), "tls_required: true\n")

    @unittest.skipUnless(shutil.which("systemd-analyze"), "needs systemd-analyze")
    def test_systemd_accepts_the_unit(self):
        """The check includes the drop-in file for keeping the data on another disk."""
        unit = self.place / UNIT.name
        unit.write_text(UNIT.read_text().replace("/usr/local/bin/quorderd", str(SERVER)))
        drop_in = self.place / f"{UNIT.name}.d" / "override.conf"
        drop_in.parent.mkdir()
        elsewhere = PAGE.read_text().split("### Custom data directory")[1]
        drop_in.write_text(re.search(r"```\n(.*?)```", elsewhere, re.S).group(1))
        done = harness.run(["systemd-analyze", "verify", "--man=no", unit], capture_output=True,
                           text=True, timeout=harness.HANG, check=False)
        self.assertEqual((done.returncode, done.stderr), (0, ""))

    @unittest.skipUnless(shutil.which("systemd-analyze"), "needs systemd-analyze")
    def test_systemd_accepts_the_units_of_the_gateway_and_the_backup(self):
        for name, folder in ("quorder-gate", "gate"), ("quorder-backup-follow", "ctl"):
            unit = self.place / f"{name}.service"
            unit.write_text((UNIT.parent / unit.name).read_text().replace(
                "/usr/local/bin", str(harness.BUILD / "tools" / folder)))
            done = harness.run(["systemd-analyze", "verify", "--man=no", unit], capture_output=True,
                               text=True, timeout=harness.HANG, check=False)
            self.assertEqual((done.returncode, done.stderr), (0, ""))

    @unittest.skipUnless(shutil.which("systemd-analyze"), "needs systemd-analyze")
    def test_systemd_accepts_the_units_of_the_drill(self):
        units = [self.place / f"quorder-backup-drill.{kind}" for kind in ("service", "timer")]
        for unit in units:
            unit.write_text((UNIT.parent / unit.name).read_text().replace(
                "/usr/local/bin", str(harness.CTL.parent)))
        done = harness.run(["systemd-analyze", "verify", "--man=no", *units], capture_output=True,
                           text=True, timeout=harness.HANG, check=False)
        self.assertEqual((done.returncode, done.stderr), (0, ""))

    def test_only_the_owner_can_read_files(self):
        node = self.run_node()
        try:
            self.use_node()
            for path in (self.place / "node").rglob("*"):
                self.assertEqual(path.stat().st_mode & 0o077, 0, path)
        finally:
            node.terminate()
        self.assertEqual(node.wait(harness.HANG), 0)

    @unittest.skipUnless(pathlib.Path("/proc/sys/kernel/core_pattern").read_text() == "core\n",
                         "this host stores core files in another place")
    @pytest.mark.no_asan("the sanitizer turns core files off")
    def test_core_file_has_no_data(self):
        node = self.run_node()
        try:
            self.use_node()
        finally:
            node.expect_exit(-signal.SIGABRT)
        node.send_signal(signal.SIGABRT)
        self.assertEqual(node.wait(harness.HANG), -signal.SIGABRT)
        (core,) = self.place.glob("core*")
        data = core.read_bytes()
        self.assertTrue(data.startswith(b"\x7fELF"))
        self.assertFalse(NOTE.encode() in data)

    @unittest.skipUnless(shutil.which("strace") and shutil.which("systemd-analyze"), "needs strace")
    @pytest.mark.no_asan("the sanitizer makes system calls of its own, and fails under strace")
    def test_filter_allows_all_system_calls_of_a_node(self):
        sets = re.findall(r"^SystemCallFilter=(.*)$", UNIT.read_text(), re.M)
        allowed = calls_of(*[one for one in sets if one[0] != "~"])
        allowed -= calls_of(*[one[1:] for one in sets if one[0] == "~"])
        counts = self.place / "calls"
        tracer = self.run_node("strace", "-f", "-qq", "-c", "-U", "name", "-o", counts)
        try:
            self.use_node()
        finally:
            children = f"/proc/{tracer.pid}/task/{tracer.pid}/children"
            os.kill(int(pathlib.Path(children).read_text()), signal.SIGTERM)
            tracer.wait(harness.HANG)
        called = set(re.findall(r"^\w+$", counts.read_text(), re.M)) - {"syscall", "total"}
        self.assertIn("io_submit", called)
        self.assertEqual(called - allowed - calls_of("@default"), set())
