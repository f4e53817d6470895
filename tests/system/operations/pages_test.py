"""
Goal: a newcomer can run the commands of the introductory pages in cluster/ exactly as printed.
Method: run all commands of a page in one shell, in a directory that looks like the repository after
cluster/quickstart. Only the addresses of the nodes are replaced.
"""

import os
import pathlib
import re
import subprocess
import tempfile

import harness
from harness import BUILD, ROOT

QUICKSTART = "127.0.0.1:7401,127.0.0.1:7402,127.0.0.1:7403"


class Pages(harness.Test):
    machines = [path.read_text() for path in sorted(ROOT.glob("cluster/definitions/*.yaml"))]

    def setUp(self):
        held = tempfile.TemporaryDirectory()
        self.addCleanup(held.cleanup)
        self.directory = pathlib.Path(held.name)
        (self.directory / "cluster").symlink_to(ROOT / "cluster")
        (self.directory / "build").mkdir()
        (self.directory / "build" / "release").symlink_to(BUILD)

    def run_page(self, name):
        """Runs the commands of a page. Returns their output."""
        text = (ROOT / "cluster" / name).read_text()
        blocks = re.findall(r"^```(\w*)\n(.*?)^```$", text, re.M | re.S)
        commands = "".join(block for language, block in blocks if not language)
        self.assertIn(QUICKSTART, commands)
        commands = commands.replace(QUICKSTART, ",".join(self.cluster.addresses()))
        environment = {name: value for name, value in os.environ.items() if not name.startswith("QUORDER_")}
        done = harness.run(["bash", "-exc", commands], cwd=self.directory, env=environment, text=True,
                           stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=harness.HANG,
                           check=False)
        self.assertEqual(done.returncode, 0, done.stdout)
        return done.stdout

    def test_notifications(self):
        output = self.run_page("examples/notifications.md")
        self.assertIn("s-1.notice.4 sent SENT", output)
        self.assertIn('"text":"shipped"', (self.directory / "sent-notices.txt").read_text())
