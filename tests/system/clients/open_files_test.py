"""
Goal: the C client works in a process that may open only a few files.
Method: quorderctl, which uses the client, runs with a limit below the client's maximum number of nodes.
"""

import harness


class OpenFiles(harness.Test):
    nodes = 1

    def test_a_call_succeeds(self):
        line = ["prlimit", "--nofile=12", harness.CTL, "-e", *self.cluster.addresses(), "machine", "list"]
        done = harness.run(line, capture_output=True, text=True, timeout=harness.HANG, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
