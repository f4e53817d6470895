"""
Goal: an open cluster of the last release keeps serving its clients after an upgrade, also with a certificate
but no `tls_required`. It reports both, and `cluster upgrade` needs consent until access control is on.
Method: create members on a network address with the last release, and restart them with this build.
"""

import json

import pytest

from harness import eventually
from harness.network_host import NetworkHost
from release import updates
from release.updates import LAST_BUILD, LAST_LEVEL, LEVEL

pytestmark = [*updates.MARKS, pytest.mark.namespaces("net")]

LAST_SERVER = LAST_BUILD / "src/server/quorderd"
MEMBERS = (1, 2, 3)


class OpenUpdate(NetworkHost):
    def setUp(self):
        super().setUp()
        settings, nodes = (*self.secret, *self.certificate()), {}
        for n in MEMBERS:
            self.init(n, count=len(MEMBERS), program=LAST_SERVER)
            nodes[n] = self.start(n, *settings, program=LAST_SERVER)
        self.wait_until_ready(*MEMBERS)
        self.ctl(1, "keep", "hold", "first")
        for n in MEMBERS:
            self.stop(nodes[n])
            self.start(n, *settings)
            self.wait_until_ready(n)
            self.assertIn("first", self.ctl(n, "keep", "status").stdout)
            eventually(lambda n=n: " insecure " in self.log(n), what="a warning")
            self.assertIn(" tls_optional ", self.log(n))

    def level(self):
        return json.loads(self.ctl(1, *self.secret, "cluster", "status", "-o", "json").stdout)["level"]

    def upgrade(self, *words):
        eventually(lambda: self.ctl(1, "cluster", "upgrade", *words, status=None).returncode == 0,
                   what="all members have reported their level")
        eventually(lambda: self.level() == LEVEL, what="the new level")

    def test_the_upgrade_needs_consent_once(self):
        for output in "table", "json":
            done = self.ctl(1, "cluster", "upgrade", "-o", output, status=4)
            self.assertRegex(done.stderr, r"(?s)^open +access control is off.*add --accept open")
        self.ctl(1, "cluster", "upgrade", "--accept", "stock", status=2)
        self.assertEqual(self.level(), LAST_LEVEL)
        self.upgrade("--accept", "open")
        self.ctl(1, "cluster", "upgrade")

    def test_access_control_replaces_the_consent(self):
        self.ctl(1, *self.secret, "access", "on")
        self.upgrade(*self.secret)
