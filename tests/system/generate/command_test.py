"""
Goal: `quorderctl machine generate` writes the same files on every run, touches no other files, reports every
difference with --check, and explains wrong input.
Method: run it in a temporary folder, without a node. languages_test.py compiles the output.
"""

import json
import pathlib
import re
import tempfile
import unittest

import harness
from harness import BUILD
from system.generate import awkward

HERE = pathlib.Path(__file__).resolve().parent
PARCEL, LATER = HERE / "parcel.yaml", HERE / "parcel@2.yaml"


class Command(unittest.TestCase):
    def setUp(self):
        self.folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.out = self.folder / "new" / "out"

    def call(self, *words, status=0):
        done = harness.run([BUILD / "tools" / "ctl" / "quorderctl", "machine", "generate", *words],
                           cwd=self.folder, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, status, done.stderr)
        return done

    def generate(self, *words, language="python", status=0):
        """Returns the status of each file."""
        done = self.call(*words, "--language", language, "--out", self.out, "-o", "jsonl", status=status)
        return {pathlib.Path(row["file"]).name: row["status"]
                for row in map(json.loads, done.stdout.splitlines())}

    def write(self, name, text):
        (self.folder / name).write_text(text)
        return name

    def test_the_sequence_of_files_does_not_matter(self):
        files = [PARCEL, LATER, *(self.write(*one) for one in awkward.definitions().items())]
        for language in "go", "java", "typescript", "python":
            created = self.generate(*files, language=language)
            self.assertEqual(set(created.values()), {"created"})
            self.assertEqual(len({name.lower() for name in created}), len(files) - 1 + (language == "go"))
            self.assertEqual(self.generate(*reversed(files), LATER, "--check", language=language),
                             dict.fromkeys(created, "current"))
        self.assertIn("// Create creates an order.", (self.out / "awkward.go").read_text())
        self.assertIn("VERSION: Final = 2\n", (self.out / "parcel.py").read_text())

    def test_names_of_the_definition_win_over_those_of_workers(self):
        files = [self.write(*one) for one in awkward.definitions().items()]
        for language, name, wanted in (
                ("go", "awkward-job.go", "type AwkwardJob struct {\n\tID "),
                ("go", "awkward.go", "// WorkThenNext sends the event work_then_next "),
                ("java", "AwkwardMachine.java", "record TypedJob(\n      io.quorder.Order raw"),
                ("typescript", "awkward.ts", "interface Job extends Base"),
                ("typescript", "awkward.ts", "function forOwner(\n  client"),
                ("python", "enums.py", "\nGoResult = Literal[")):
            self.generate(*(one for one in files if one not in ("name-0.yaml", "name-1.yaml")),
                          language=language)
            self.assertIn(wanted, (self.out / name).read_text())

    def test_renames_without_all_versions(self):
        for names, rows, is_noted in ((["till@2.yaml"], ['(1, 1, "cents", "amount"'], False),
                                      (["till@3.yaml", "till.yaml"], ['(2, 2, "amount", "total"'], True),
                                      (["till@3.yaml", "till@2.yaml"],
                                       ['(2, 2, "amount", "total"', '(1, 1, "cents", "total"'], False)):
            done = self.call(*(HERE / name for name in names), "--language", "python", "--out", self.out)
            self.assertEqual("version 2 of 'till' is missing" in done.stderr, is_noted)
            text = (self.out / "till.py").read_text()
            self.assertEqual(re.findall(r'\(\d, \d, "(?!size)\w+", "\w+"', text), rows * 2)  # Read and sent.

    def test_check(self):
        self.assertEqual(self.generate(PARCEL, "--check", status=1), {"parcel.py": "missing"})
        self.assertEqual(list(self.folder.iterdir()), [])
        self.generate(PARCEL)
        file = self.out / "parcel.py"
        text, inode = file.read_text(), file.stat().st_ino
        self.assertEqual(self.generate(PARCEL), {"parcel.py": "current"})
        self.assertEqual(self.generate(LATER, "--check", status=1), {"parcel.py": "outdated"})
        self.assertEqual((file.read_text(), file.stat().st_ino), (text, inode))
        for edited in text + "\n", text[:-1]:
            file.write_text(edited)
            self.assertEqual(self.generate(PARCEL, "--check", status=1), {"parcel.py": "outdated"})
        self.assertEqual(self.generate(PARCEL), {"parcel.py": "updated"})
        self.assertEqual(file.read_text(), text)

    def test_line_ends_of_windows_do_not_matter(self):
        definition = self.write("parcel.yaml", PARCEL.read_text().replace("\n", "\r\n"))
        for language in "go", "java", "typescript", "python":
            files = self.generate(PARCEL, language=language)
            for file in (self.out / name for name in files):
                file.write_bytes(file.read_bytes().replace(b"\n", b"\r\n"))
            self.assertEqual(self.generate(definition, "--check", language=language),
                             dict.fromkeys(files, "current"))
        self.assertEqual(self.generate(LATER), {"parcel.py": "updated"})

    def test_only_generated_files_are_removed(self):
        self.generate(PARCEL, self.write("closed.yaml", awkward.definitions()["closed.yaml"]))
        self.generate(PARCEL, language="typescript")
        (self.out / "__init__.py").touch()
        (self.out / "mine.py").write_text("mine = 1\n")
        (self.out / "folder.py").mkdir()
        self.assertEqual(self.generate(PARCEL, "--check", status=1),
                         {"closed.py": "obsolete", "parcel.py": "current"})
        self.assertEqual(self.generate(PARCEL), {"closed.py": "removed", "parcel.py": "current"})
        self.assertEqual(sorted(path.name for path in self.out.iterdir()),
                         ["__init__.py", "folder.py", "mine.py", "parcel.py", "parcel.ts"])

    def test_other_files_are_not_replaced(self):
        self.out.mkdir(parents=True)
        (self.out / "quorder.go").write_text("package mine\n")
        self.assertIn("is not a generated file",
                      self.call(PARCEL, "--language", "go", "--out", self.out, status=1).stderr)
        self.assertEqual([path.read_text() for path in self.out.iterdir()], ["package mine\n"])

    def test_events_for_timeouts_get_no_function(self):
        self.generate(self.write("closed.yaml", awkward.definitions()["closed.yaml"]))
        self.assertNotRegex((self.out / "closed.py").read_text(), "\ndef (create|go)")

    def test_wrong_input(self):
        self.write("broken.yaml", PARCEL.read_text().replace("to: SENT", "to: SNET"))
        self.write("other.yaml", PARCEL.read_text().replace("30m", "31m"))
        go = ("--language", "go", "--out", "out")
        for words, status, message in (
                (("--out", "out"), 2, "needs --language"),
                (("--language", "rust", "--out", "out"), 2, "not 'rust'"),
                (("--language", "go"), 2, "needs --out"),
                ((*go, "--package", "my-shop"), 2, "such as shop"),
                (("--language", "java", "--out", "out", "--package", "a.class"), 2, "com.example.shop"),
                (("--language", "go", "--out", "other.yaml"), 1, "Not a directory"),
                (("missing.yaml", *go), 1, "missing.yaml"),
                (("broken.yaml", *go), 4, "SNET"),
                (("other.yaml", *go), 4, "different definitions of version 1")):
            self.assertIn(message, self.call(PARCEL, *words, status=status).stderr)
        self.assertFalse((self.folder / "out").exists())
