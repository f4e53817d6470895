"""
Goal: with tests/support/lost_writes.c, a killed process loses exactly the writes that it has not
synced.
Method: small programs write to a directory and kill themselves. The next program that runs with the
library reverts the unsynced writes, and the files are compared with the expected contents.
"""

import os
import pathlib
import sys
import tempfile
import unittest

import harness

LIBRARY = harness.preloaded("lost_writes.so")

TABLE = [
    ("a synced write stays",
     "f = os.open(d + '/a', os.O_WRONLY | os.O_CREAT); os.write(f, b'one'); os.fsync(f)",
     {"a": b"one"}),
    ("an unsynced write is lost",
     "f = os.open(d + '/a', os.O_WRONLY | os.O_CREAT); os.write(f, b'one')",
     {"a": b""}),
    ("only writes after the sync are lost",
     "f = os.open(d + '/a', os.O_WRONLY | os.O_CREAT); os.write(f, b'one'); os.fdatasync(f);"
     "os.write(f, b'two'); os.write(f, b'three')",
     {"a": b"one"}),
    ("overwritten bytes are restored",
     "f = os.open(d + '/a', os.O_RDWR | os.O_CREAT); os.write(f, b'0123456789'); os.fsync(f);"
     "os.pwrite(f, b'xxx', 2); os.pwrite(f, b'yyyy', 3); os.pwrite(f, b'zzzz', 8)",
     {"a": b"0123456789"}),
    ("a sync covers only one file",
     "f = os.open(d + '/a', os.O_WRONLY | os.O_CREAT); g = os.open(d + '/b', os.O_WRONLY |"
     " os.O_CREAT); os.write(f, b'one'); os.write(g, b'two'); os.fsync(g)",
     {"a": b"", "b": b"two"}),
    ("O_DSYNC needs no sync",
     "f = os.open(d + '/a', os.O_WRONLY | os.O_CREAT | os.O_DSYNC); os.pwrite(f, b'one', 0)",
     {"a": b"one"}),
    ("closing does not sync",
     "f = os.open(d + '/a', os.O_WRONLY | os.O_CREAT); os.write(f, b'one'); os.close(f)",
     {"a": b""}),
    ("renaming does not sync",
     "f = os.open(d + '/a.new', os.O_WRONLY | os.O_CREAT); os.write(f, b'one'); os.close(f);"
     "os.rename(d + '/a.new', d + '/a')",
     {"a": b""}),
    ("a sync after renaming covers earlier writes",
     "f = os.open(d + '/a.new', os.O_WRONLY | os.O_CREAT); os.write(f, b'one');"
     "os.rename(d + '/a.new', d + '/a'); os.fsync(f)",
     {"a": b"one"}),
    ("writev, appending",
     "f = os.open(d + '/a', os.O_WRONLY | os.O_CREAT | os.O_APPEND); os.writev(f, [b'on', b'e']);"
     "os.fsync(f); os.writev(f, [b'tw', b'o']); os.pwritev(f, [b'th', b'ree'], 6)",
     {"a": b"one"}),
    ("allocated space remains, but unsynced writes to it are lost",
     "f = os.open(d + '/a', os.O_RDWR | os.O_CREAT); os.posix_fallocate(f, 0, 4);"
     "os.pwrite(f, b'abcd', 0); os.fsync(f); os.pwrite(f, b'x', 1); os.ftruncate(f, 4)",
     {"a": b"abcd"}),
    ("paths relative to an open directory",
     "o = os.open(d, os.O_RDONLY | os.O_DIRECTORY); w = os.O_WRONLY | os.O_CREAT;"
     "f = os.open('a', w, dir_fd=o); os.write(f, b'one'); os.fsync(f); os.write(f, b'two');"
     "g = os.open('b', w | os.O_DSYNC, dir_fd=o); os.pwrite(g, b'three', 0);"
     "h = os.open('c', w, dir_fd=o); os.write(h, b'four'); os.unlink('c', dir_fd=o)",
     {"a": b"one", "b": b"three"}),
    ("a removed file stays removed",
     "f = os.open(d + '/a', os.O_WRONLY | os.O_CREAT); os.write(f, b'one'); os.unlink(d + '/a')",
     {}),
    ("other directories are not affected",
     "f = os.open(d + '-other', os.O_WRONLY | os.O_CREAT); os.write(f, b'one')",
     {"../data-other": b"one"}),
    ("unsynced writes can be read until the kill",
     "f = os.open(d + '/a', os.O_RDWR | os.O_CREAT); os.write(f, b'one');"
     "assert os.pread(f, 9, 0) == b'one' and os.stat(d + '/a').st_size == 3; os.fsync(f)",
     {"a": b"one"}),
]


class LostWrites(unittest.TestCase):
    def run_program(self, directory, text, **environment):
        program = f"import os, signal; d = {str(directory)!r}; {text}; os.kill(os.getpid(), 9)"
        done = harness.run([sys.executable, "-c", program, "--data", str(directory)],
                           env=dict(os.environ, LD_PRELOAD=str(LIBRARY), **environment),
                           capture_output=True, text=True, timeout=harness.HANG, check=False)
        self.assertEqual(done.returncode, -9, done.stderr)
        return done.stderr

    def test_table(self):
        for name, text, want in TABLE:
            with self.subTest(name), tempfile.TemporaryDirectory() as top:
                directory = pathlib.Path(top) / "data"
                directory.mkdir()
                self.run_program(directory, text)
                output = self.run_program(directory, "pass")
                self.assertIn("were not synced and are lost", output)
                left = {p.name: p.read_bytes() for p in directory.iterdir()}
                other = pathlib.Path(top) / "data-other"
                if other.exists():
                    left["../data-other"] = other.read_bytes()
                self.assertEqual(left, want)

    def test_reports_delayed_writes_that_never_began(self):
        with tempfile.TemporaryDirectory() as top:
            directory = pathlib.Path(top) / "data"
            directory.mkdir()
            # The write is delayed for minutes. The process kills itself once the library has recorded the
            # write in its journal, the file `.unsynced`.
            life = ("import threading; j = d + '.unsynced';"
                    "f = os.open(d + '/a', os.O_WRONLY | os.O_CREAT | os.O_DSYNC);"
                    "size = os.stat(j).st_size;"
                    "threading.Thread(target=os.write, args=(f, b'one'), daemon=True).start();"
                    "exec('while os.stat(j).st_size == size: pass')")
            self.run_program(directory, life, QO_LOST_DELAY_US="1000000000")
            output = self.run_program(directory, "pass")
            self.assertIn("lost_writes: 3 bytes were about to be written to the log", output)
            self.assertEqual((directory / "a").read_bytes(), b"")
            self.assertNotIn("about to be written", self.run_program(directory, "pass"))

    def test_several_crashes(self):
        with tempfile.TemporaryDirectory() as top:
            directory = pathlib.Path(top) / "data"
            directory.mkdir()
            life = ("f = os.open(d + '/a', os.O_WRONLY | os.O_CREAT | os.O_APPEND);"
                    "os.write(f, b'kept '); os.fsync(f); os.write(f, b'lost')")
            for lives in range(1, 6):
                self.run_program(directory, life)
                self.run_program(directory, "pass")
                self.assertEqual((directory / "a").read_bytes(), b"kept " * lives)
