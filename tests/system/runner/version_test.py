"""
Goal: all files have the same version, and one command changes it in all of them.
Method: run cluster/version in the checkout, and in a copy of the files that it reads.
"""

import shutil
import unittest

import harness
from harness import ROOT


def version(root, *arguments):
    return harness.run([root / "cluster/version", *arguments], capture_output=True, text=True, check=False)


class Version(unittest.TestCase):
    def test_all_files_have_the_version_of_the_programs(self):
        done = version(ROOT)
        self.assertEqual(done.stderr, "")
        self.assertIn(done.stdout.strip(), harness.output([harness.SERVER, "--version"], text=True))

    def test_a_new_version(self):
        copy, old = harness.directory("version"), version(ROOT).stdout.strip()
        names = harness.output(["git", "grep", "-lF", old, "--", ":!tests"], cwd=ROOT, text=True).splitlines()
        for name in "cluster/version", *names:
            (copy / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, copy / name)
        self.assertEqual(version(copy, "98.7").returncode, 2)
        self.assertEqual(version(copy, "98.7.6").returncode, 0)
        self.assertEqual(version(copy).stdout, "98.7.6\n")
        for name in names:
            text, before = (copy / name).read_text(), (ROOT / name).read_text()
            self.assertEqual(text.replace("98.7.6", old), before, name)
            if name != "docs/operate/updates.md":
                self.assertNotRegex(text, rf"quorder[\w.-]*[-_:]{old}", name)

        shutil.copy(ROOT / "src/client/java/pom.xml", copy / "src/client/java")
        done = version(copy)
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stderr, rf"has 98.7.6, but src/client/java/pom.xml:\d+ has {old};")
