"""
Goal: a newcomer is led to the latest version of each shipped definition.
Method: search the help, the web page and the manual for older files. Store those without their first line,
which names the successor, and then with it.
"""

import json
import re

import pytest

import harness
from harness import ROOT


def version(path):
    return int(path.stem.partition("@")[2] or 1)


def successor(path):
    return path.with_name(f"{path.stem.partition('@')[0]}@{version(path) + 1}.yaml")


OLDER = sorted((path for path in ROOT.glob("cluster/machines/**/*.yaml") if successor(path).exists()),
               key=version)
GUIDES = ("README.md", "docs/**/*.md", "cluster/*/*.md", "src/client/*/README.md", "src/client/examples/*.c",
          "tools/ctl/**/*.c", "tools/gate/page/script/*.js")


@pytest.mark.no_asan
class Shipped(harness.Test):
    nodes = 1

    def test_guides_name_only_latest_versions(self):
        older = re.compile("|".join(re.escape(str(path.relative_to(ROOT))) for path in OLDER))
        for pattern in GUIDES:
            paths = list(ROOT.glob(pattern))
            self.assertTrue(paths, pattern)
            for path in paths:
                self.assertEqual(older.findall(path.read_text()), [], path)

    def test_older_files_name_their_successor_and_stay_repeats(self):
        for path in OLDER:
            first, rest = path.read_text().split("\n", 1)
            self.assertIn(f"# Superseded by {successor(path).name}.", first, path)
            stored = self.cluster.at(1).call("machine.put", source=rest)
            again = json.loads(self.ctl("machine", "put", path, "-o", "json").stdout)
            self.assertEqual((again["changed"], again["checksum"]), (False, stored["checksum"]), path)
