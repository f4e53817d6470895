"""
Goal: tests/lint-new --since omits only the C files that the changes cannot affect.
Method: run it in a small repository, with a clang-tidy that prints the name of each file.
"""

import json
import os
import re
import shutil
import sys
import unittest

import harness

FILES = {"tests/lint-old.txt": "old.h\ntests/lint-new\nbin/clang-tidy\n", ".clang-tidy": "",
         "bin/clang-tidy": '#!/bin/sh\nfor last; do :; done\necho "checked $last"\nexit 1\n',
         "inner.h": "", "old.h": '#include "inner.h"\n', "user.c": '#include "old.h"\n', "other.c": "",
         "build/compile_commands.json": json.dumps([{"file": "user.c"}, {"file": "other.c"}])}


class Since(unittest.TestCase):
    def checked(self, base, edited):
        folder = harness.directory("lint")
        for name, text in FILES.items():
            (folder / name).parent.mkdir(exist_ok=True)
            (folder / name).write_text(text)
        (folder / "bin/clang-tidy").chmod(0o755)
        shutil.copy(harness.ROOT / "tests/lint-new", folder / "tests")
        commit = "git init -q && git add . && git -c user.name=a -c user.email=a@example.org commit -qm a"
        harness.run(["sh", "-c", f"{commit} && echo >>{edited}"], cwd=folder, check=True)
        environment = {"QUORDER_BUILD": "build", "PATH": f"{folder}/bin:{os.environ['PATH']}"}
        done = harness.run([sys.executable, "tests/lint-new", "--tidy", f"--since={base}"], cwd=folder,
                           env=os.environ | environment, capture_output=True, text=True)
        return set(re.findall("^checked (.*)", done.stdout, re.M))

    def test_changed_files_and_their_includers(self):
        self.assertEqual(self.checked("HEAD", "other.c"), {"other.c"})
        self.assertEqual(self.checked("HEAD", "untracked.c"), {"untracked.c"})
        self.assertEqual(self.checked("HEAD", "inner.h"), {"user.c"})

    def test_all_files_if_in_doubt(self):
        self.assertEqual(self.checked("unknown", "other.c"), {"user.c", "other.c"})
        self.assertEqual(self.checked("HEAD", ".clang-tidy"), {"user.c", "other.c"})
