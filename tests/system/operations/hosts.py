"""Simulates the hosts of the runbooks, 10.0.0.1 to 10.0.0.4. Needs a network and a mount namespace.
support/machine replaces SSH, systemd and the user accounts."""

import contextlib
import os
import re
import shutil
import signal
import subprocess
import textwrap
import unittest

import harness

PAGES = harness.ROOT / "docs" / "operate" / "runbooks"
NETWORK = "10.0.0"
TOOLS = harness.ROOT / "tests" / "support" / "machine"
WORKSTATION = 0

# Prepares the network and the mount points of the hosts. All of them disappear with this process.
STAGE = """
set -e
mount --make-rprivate /
ip link set lo up
for n in 1 2 3 4; do ip address add 10.0.0.$n/24 dev lo; done
mount -t tmpfs hosts /var/lib
mkdir -p /var/lib/quorder /var/lib/quorder-backup /var/lib/etc
cp -a /etc/. /var/lib/etc 2>/dev/null || true
mount --bind /var/lib/etc /etc
mkdir -p /etc/quorder
sed -i '1a quorder:x:0:0::/var/lib/quorder:/bin/false' /etc/passwd
sed -i '1a quorder:x:0:' /etc/group
mount -t tmpfs hosts /srv
mkdir /srv/quorder
"""


def blocks_of(page):
    """Returns (hosts, commands) for each block of a page. Without hosts, the commands can run anywhere."""
    blocks = []
    for before, block in re.findall(r"(.*?)^ *```\n(.*?)^ *```$", page, re.S | re.M):
        places = re.findall(r"On ((?:10\.0\.0\.\d(?:, | and )?)+)", before) or [""]
        blocks.append(([int(n) for n in re.findall(r"10\.0\.0\.(\d)", places[-1])], textwrap.dedent(block)))
    return blocks


class Hosts(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        harness.run(["bash", "-c", STAGE], check=True)

    def setUp(self):
        self.directory = harness.directory(self.id().rsplit(".", 1)[1])
        path = [TOOLS, harness.BUILD / "src/server", harness.BUILD / "tools/ctl", os.environ["PATH"]]
        inherited = {name: value for name, value in os.environ.items()
                     if not re.match(r"AWS_|RCLONE_|.*_PROXY$", name.upper())}
        self.environment = dict(inherited, PATH=":".join(map(str, path)), MACHINES=str(self.directory),
                                HOME=str(self.directory))
        for n in WORKSTATION, 1, 2, 3, 4:
            self.create_host(n)
        self.addCleanup(self.lose_all)

    def host(self, n):
        return self.directory / f"host-{n}"

    def create_host(self, n):
        """Creates an empty host with the package installed. Only the logs of an earlier host remain."""
        for name in "data", "settings", "disk", "backup", "home":
            shutil.rmtree(self.host(n) / name, ignore_errors=True)
            (self.host(n) / name).mkdir(parents=True)
        shutil.copy(harness.ROOT / "cluster" / "quorderd.yaml", self.host(n) / "settings")

    def lose_all(self):
        for n in 4, 3, 2, 1:  # The backup host is first, so that it cannot react.
            self.lose(n)
        for log in self.directory.glob("host-*/*log"):  # The pages start these programs, not the harness.
            self.assertNotRegex(log.read_text(errors="replace"), harness.FAULTS)

    def lose(self, n):
        """Kills the services of a host with their children, and deletes its node directory."""
        for path in self.host(n).glob("*pid"):
            session = path.read_text().strip()
            for pid in session, *self.call(["ps", "-o", "pid=", "--sid", session])[1].split():
                with contextlib.suppress(ProcessLookupError):
                    os.kill(int(pid), signal.SIGKILL)
            path.unlink()
        shutil.rmtree(self.host(n) / "data" / "node", ignore_errors=True)

    def call(self, line):
        done = harness.run(line, env=self.environment, text=True, stdin=subprocess.DEVNULL,
                           stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=harness.HANG,
                           check=False)
        return done.returncode, done.stdout

    def run_on(self, n, commands):
        status, output = self.call([TOOLS / "ssh", f"root@{NETWORK}.{n}", commands])
        print(f"-- on host {n}:\n{commands}\n{output}")
        self.assertEqual(status, 0, f"on host {n}:\n{commands}\n{output}{self.logs()}")
        return output

    def logs(self):
        return "".join(f"\n-- {path}\n" + path.read_text(errors="replace")[-1500:]
                       for path in sorted(self.directory.glob("host-*/*log")))
