"""Goal: an empty shell variable neither swallows the next option nor selects another cluster, and no
abbreviation selects an option.

Method: each program gets the words that such a variable leaves. QUORDER_CLUSTER is invalid, so a tool that
accepts them still exits before it connects.
"""
import os
import pathlib
import tempfile
import unittest

import harness
from harness import BUILD, CTL, ROOT, SERVER

RELAY = BUILD / "tools/relay/quorder-relay"
TOOLS = [(CTL, "ping"), (BUILD / "tools/gate/quorder-gate",), (BUILD / "tools/bench/quorder-bench",),
         (BUILD / "tools/replay/quorder-replay", "--made", "1"),
         *([(RELAY, "out", "all", "--to", "dir:all")] if RELAY.exists() else [])]
FORGET = CTL, "order", "forget", "o-1"
ACCEPTED = "must be the id of a cluster"


class EmptyValues(unittest.TestCase):
    def usage_error(self, *words: str | pathlib.Path, endpoints: str = "127.0.0.1:1") -> str:
        variables = dict(os.environ, QUORDER_CLUSTER="not an id", QUORDER_ENDPOINTS=endpoints)
        with tempfile.TemporaryDirectory() as directory:
            done = harness.run(words, env=variables, cwd=directory, capture_output=True, text=True,
                               timeout=harness.HANG)
        self.assertEqual(done.returncode, 2, (words, done.stderr))
        return str(done.stderr)

    def test_no_tool_swallows_an_option(self) -> None:
        for tool in TOOLS:
            self.assertIn("'--server-name' needs a value, but the option '--help' follows",
                          self.usage_error(*tool, "--server-name", "--help"))
            self.assertIn(ACCEPTED, self.usage_error(*tool, "--server-name=--help"))

    def test_every_spelling_counts(self) -> None:
        for words in ("--reason", "--dry-run"), ("-e", "--dry-run"):
            self.assertIn("'--dry-run' follows", self.usage_error(*FORGET, *words))
            self.assertIn("'--dry-run' follows", self.usage_error(CTL, *words, *FORGET[1:]))
        message = self.usage_error(*FORGET, "--reason", "--actor=private")
        self.assertIn("'--actor' follows", message)
        self.assertNotIn("private", message)

    def test_an_abbreviation_fails_and_names_the_option(self) -> None:
        for tool in TOOLS:
            self.assertIn("did you mean '--endpoints'?", self.usage_error(*tool, "--endp", "a:1"))
        self.assertIn("did you mean --output?", self.usage_error(*FORGET, "--cluster=a", "--out", "json"))
        self.assertIn("'--timeout' or '--token-file' or '--trace'?", self.usage_error(*FORGET, "--t", "1s"))
        self.assertIn("did you mean '--data'?", self.usage_error(SERVER, "--dat", "node"))

    def test_other_values_may_begin_with_dashes(self) -> None:
        for value in "", "-", "--", "-5", "--atomic", "--dry-run was fine":
            self.assertIn(ACCEPTED, self.usage_error(*FORGET, "--reason", value))

    def test_the_server_swallows_no_option(self) -> None:
        for words in ("--cluster", "--look"), ("--config", "--look"), ("--secret-file", "--look"):
            self.assertIn("'--look' follows", self.usage_error(SERVER, "recover", "--data", "node", *words))
        self.assertIn("unexpected argument", self.usage_error(SERVER, "recover", "--data=--look", "extra"))

    def test_no_script_swallows_an_option(self) -> None:
        for script, option in (("local", "--tls"), ("quickstart", "--help"), ("demo", "--check"),
                               ("packaging/archive/quorder-local", "--base-port=1")):
            self.assertIn("--data needs a",
                          self.usage_error(ROOT / "cluster" / script, "--data", option, "--unknown"))

    def test_empty_endpoints_are_an_error(self) -> None:
        for tool in TOOLS:
            for empty in "", " ,":
                self.assertIn("--endpoints is empty", self.usage_error(*tool, "-e", empty))
                self.assertIn("QUORDER_ENDPOINTS is empty", self.usage_error(*tool, endpoints=empty))
            self.assertIn(ACCEPTED, self.usage_error(*tool, "-e", "127.0.0.1:1", endpoints=""))
        for option in "-e", "--node":
            self.assertIn("--endpoints is empty", self.usage_error(*FORGET, option, "127.0.0.1:1", "-e", ""))
        self.assertIn("--node must be", self.usage_error(*FORGET, "--node", ""))
