"""
Goal: the manual describes the current cluster level. Only the changelog and the protocol number levels.
Method: search all other pages for users, including their generated parts.
"""

import re
import unittest

from harness import ROOT

PAGES = ("README.md", "docs/**/*.md", "cluster/**/*.md", "src/client/README.md", "src/client/*/README.md")
CHANGELOG = ROOT / "docs/changelog.md"
NUMBERED_LEVEL = re.compile(r"\blevels?(?:\]\([^)]*\))?\s+\d+", re.I)


class Levels(unittest.TestCase):
    maxDiff = None

    def test_no_other_page_names_a_level(self):
        paths = {path for pattern in PAGES for path in ROOT.glob(pattern) if "node_modules" not in path.parts}
        paths.remove(CHANGELOG)
        self.assertEqual([f"{path.relative_to(ROOT)}: {found}" for path in sorted(paths)
                          for found in NUMBERED_LEVEL.findall(path.read_text())], [])

    def test_numbered_levels_are_found(self):
        for text in "Level 4 adds", "needs cluster level\n10.", "levels 9 and 10", "[level](a.md#level) 7":
            self.assertRegex(text, NUMBERED_LEVEL)
