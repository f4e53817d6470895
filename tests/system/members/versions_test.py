"""
Goal: `cluster upgrade` and `cluster status` name older gateways and relays on any member, and `restore`
refuses the backup of a later release.
Method: connections send the hello of older tools, next to a real gateway. A backup's manifest is changed.
"""

import hashlib
import re

import harness
from harness import eventually, gate

LISTED_MAX, OLDER_TOOLS_MAX = 100, 32  # See common/limits.h.


class Versions(harness.Test):
    machines = (harness.TOGGLE,)

    def connect_as(self, n, name):
        self.enterContext(self.cluster.connect(n)).call("hello", client=name)

    def setUp(self):
        eventually(lambda: not any("older_tools" in self.cluster.status(n) for n in self.cluster.all()),
                   what="the end of earlier connections")

    def test_older_tools_are_named(self):
        for n, name in ((1, "quorder-gate"), (1, "quorder-gate feed"), (2, "quorder-relay/0.3.9"),
                        (3, "quorder-relay"), (3, "quorder-gate/10.0.0"), (3, "quorder-gatekeeper")):
            self.connect_as(n, name)
        for _ in range(LISTED_MAX):  # These displace the idle relay from cluster.connections.
            self.connect_as(3, "shop")
        for words in ("upgrade",), ("upgrade", "-o", "json"), ("status", "--node", self.cluster.address(2)):
            warnings = self.ctl("cluster", *words).stderr
            found = sorted(re.findall(r"warning: (.*) is connected to member (.) from 127", warnings))
            expected = [("quorder-gate 0.3.0 or older", "1"), ("quorder-relay 0.3.0 or older", "3"),
                        ("quorder-relay 0.3.9", "2")]
            self.assertEqual(found, expected[2:] if "--node" in words else expected, warnings)

    def test_the_list_has_a_limit(self):
        for patch in range(OLDER_TOOLS_MAX + 1):
            self.connect_as(2, f"quorder-relay/0.3.{patch}")
        self.assertEqual(len(self.cluster.status(2)["older_tools"]), OLDER_TOOLS_MAX)
        self.assertIn("member 2 may have more", self.ctl("cluster", "upgrade").stderr)

    def test_a_current_gateway_keeps_its_name(self):
        self.assertEqual(gate.Gate(self.cluster).ask("GET", "/machines").status, 200)
        unchanged = "shop/1.2.3", "quorder-x/1.2", "quorder-x/1..3", "quorder-x/1.2.65536"
        for name in unchanged:
            self.connect_as(2, name)
        version = self.ctl("--version").stdout.split()[1]
        expected = {("quorder-gate", version), *((name, None) for name in unchanged)}
        eventually(lambda: expected <= {(one["name"], one.get("version")) for one
                                        in self.cluster.call(1, "cluster.connections")["connections"]},
                   what="the reports of all members")
        self.assertNotIn("quorder-gate", self.ctl("cluster", "upgrade").stderr)

    def test_restore_refuses_a_higher_level(self):
        backup, copy = self.cluster.directory / "backup.tar", self.cluster.directory / "copy"
        self.ctl("backup", "create", backup)

        def raise_level(manifest):
            # The epoch loses a digit for each one that the level gains, so the archive stays valid.
            text = re.sub(rb"(?<=\nlevel )\d+", b"99", manifest[1])
            text = re.sub(rb"(?<=\nepoch \d)\d{%d}" % (len(text) - len(manifest[1])), b"", text)
            return text + b"checksum " + hashlib.sha256(text).hexdigest().encode()

        backup.write_bytes(re.sub(rb"(?s)(quorder-backup \d\n.*?)checksum \w{64}", raise_level,
                                  backup.read_bytes()))
        done = harness.run([harness.SERVER, "restore", "--from", backup, "--data", copy, "--id", "1",
                            "--member", f"1={self.cluster.address(4)}"], capture_output=True, text=True)
        self.assertIn("the backup has level 99", done.stderr)
        self.assertNotEqual(done.returncode, 0)
        self.assertFalse(copy.exists())
