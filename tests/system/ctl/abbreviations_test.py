"""Goal: an abbreviated option keeps the meaning that it had in any release.

Method: the abbreviations are computed from the options of the releases. Each is given to its program with a
missing or a superfluous value. The program does nothing, and its message has the full name of the option.
"""
import re
import unittest

import pytest

import harness
from harness import BUILD, ROOT

CTL = "tools/ctl/quorderctl"

# The options that each release added.
RELEASED = {
    "src/server/quorderd": {
        "5fa66b4": "help version dev config cluster id member shards data listen secret-file log-level "
                   "disk-reserve log-bytes cache-bytes block-cache-bytes memtable-bytes heartbeat-ms "
                   "election-ms",
        "1c09339": "from standby no-start look until",
        "2556c6c0": "drop-tokens old-secret-file tls-cert-file tls-key-file tls-client-ca-file "
                    "tls-required compaction-bytes-per-s transfer-bytes-per-s",
        "8028be82": "temporary clock",
    },
    "tools/ctl/quorderctl": {
        "5fa66b4": "endpoints output timeout node help version request-id attribute actor reason trace "
                   "expect-version expect-state machine-version consistency min-seq as-of from-version "
                   "descending limit state entered-before match cursor atomic format from-seq epoch "
                   "machine shard no-follow",
        "1c09339": "first-of entered-after newest map encoding refused dry-run all with force check "
                   "expect-capacity keep id code wait exec done failed to-version",
        "2556c6c0": "token-file secret-file decimal-mark events skip-imported hold event retry url may "
                    "role only key kind ca-file cert-file key-file server-name",
        "8028be82": "date-order time-zone keep-equal-rows enters include concurrency header worker "
                    "new-secret since again revoke-old language out package",
    },
    "tools/gate/quorder-gate": {
        "1c09339": "listen endpoints allow-origin threads routes version help",
        "2556c6c0": "requests-per-second streams-per-address cert-file key-file ca-file server-name "
                    "webhook-key webhook-allow",
        "8028be82": "webhook-proxy webhook-ca-file oidc-issuer oidc-audience oidc-map oidc-actor "
                    "oidc-ca-file oidc-client-id oidc-scope",
    },
    "tools/relay/quorder-relay": {
        "8028be82": "to from refused kafka-config password-file amqp-ca-file file-seconds "
                    "without-personal endpoints version help ca-file cert-file key-file server-name",
    },
    "tools/bench/quorder-bench": {
        "5fa66b4": "endpoints connections outstanding mix orders prefix rate warmup seconds runs "
                   "read-consistency spread timeout machine pids data seed output quiet help",
        "2556c6c0": "token-file ca-file cert-file key-file server-name",
        "8028be82": "workload articles batch version",
    },
    "tools/replay/quorder-replay": {
        "5fa66b4": "endpoints workers rate machine prefix made seed acknowledged timeout output quiet "
                   "help",
        "1c09339": "encoding",
        "2556c6c0": "token-file ca-file cert-file key-file server-name",
        "8028be82": "version",
    },
}
FLAGS = set("""help version dev temporary standby no-start look drop-tokens descending atomic no-follow newest
    dry-run all force check events skip-imported only keep-equal-rows new-secret again revoke-old routes
    without-personal spread quiet""".split())
# These were not unique, but getopt_long() took the first match if all matches were settings.
SETTINGS = {"l": "listen", "lo": "log-level", "log": "log-level", "log-": "log-level", "tl": "tls-cert-file",
            "tls": "tls-cert-file", "tls-": "tls-cert-file", "tls-c": "tls-cert-file"}


def released_abbreviations(program: str) -> dict[str, str]:
    """Returns each spelling that a release accepted, with its first meaning."""
    meanings = dict(SETTINGS) if program.endswith("quorderd") else {}
    names: list[str] = []
    for added in RELEASED[program].values():
        names += added.split()
        for name in names:
            for typed in (name[:size] for size in range(1, len(name) + 1)):
                is_unique = sum(other.startswith(typed) for other in names) == 1
                # No release took `--token SECRET` for the name of a file.
                if typed == name or (is_unique and not (name == "token-file" and len(typed) <= len("token"))):
                    meanings.setdefault(typed, name)
    return meanings


def output(program: str, *words: str) -> str:
    done = harness.run([BUILD / program, *words], capture_output=True, text=True, timeout=harness.HANG)
    return done.stdout + done.stderr


def meaning(program: str, *words: str) -> str:
    """Returns the option whose value the program rejects, or else the whole message."""
    message = output(program, *words)
    found = re.search(r"option '--([a-z-]+)' (needs a|takes no|requires an|doesn't allow an) ", message)
    return found[1] if found else message


def listed_options(*command: str) -> set[str]:
    return set(re.findall(r"^  (?:-\w,|   ) --([a-z-]+)", output(CTL, *command, "--help"), re.MULTILINE))


@pytest.mark.slow
@pytest.mark.no_asan("starts the programs over a thousand times")
@pytest.mark.long
class Released(unittest.TestCase):
    def test_every_released_abbreviation_keeps_its_meaning(self) -> None:
        for program in RELEASED:
            for typed, name in released_abbreviations(program).items():
                value = "=x" if name in FLAGS else ""
                self.assertEqual(meaning(program, f"--{typed}{value}"), name, f"{program} --{typed}")

    def test_no_command_takes_an_abbreviation_for_its_own_option(self) -> None:
        meanings = released_abbreviations(CTL)
        common = listed_options("all")
        self.assertIn("output", common)
        reference = (ROOT / "docs/reference/quorderctl.md").read_text()
        taken = set()
        for command in re.findall(r"^### (.+)$", reference, re.MULTILINE):
            options = common | listed_options(*command.split())
            taken |= {(command, name) for name in options if meanings.get(name) in options - {name}}
        # These commands have had their options since their first release.
        self.assertEqual(taken, {("machine generate", "out"), ("order undo", "end")})


class Rules(unittest.TestCase):
    def test_the_exact_option_of_a_command_wins(self) -> None:
        self.assertEqual(meaning(CTL, "machine", "generate", "--out"), "out")
        self.assertEqual(meaning(CTL, "machine", "list", "--out"), "output")
        self.assertIn("--output must be", output(CTL, "--out", "x", "machine", "list"))
        self.assertNotIn("--output must be", output(CTL, "--out", "x", "machine", "generate", "--help"))

    def test_values_and_arguments_are_not_options(self) -> None:
        self.assertIn("not '--time'", output(CTL, "--out=--time", "machine", "list"))
        self.assertIn("unexpected argument '--out'", output(CTL, "machine", "list", "--", "--out"))
        self.assertEqual(meaning(CTL, "-hojson", "machine", "-", "--time"), "timeout")

    def test_other_prefixes_are_rejected(self) -> None:
        for typed in ("--e", "--expect", "--token", "--outputs"):
            self.assertIn(f"unknown option '{typed}'", output(CTL, "machine", "list", typed + "=secret"))

    def test_hints_name_options_of_the_command(self) -> None:
        self.assertIn("did you mean '--waiting'?", output(CTL, "order", "forgotten", "--waiti"))
        self.assertIn("did you mean '--cluster'?", output(CTL, "machine", "list", "--clus"))
        self.assertNotIn("--match", output(CTL, "order", "import", "--mach"))
