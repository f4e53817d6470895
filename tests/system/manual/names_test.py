"""
Goal: every route, option, setting and metric that the manual's prose names in backquotes exists.
Method: compare options with the programs' help, and routes and node metrics with the generated tables, which
reference_test.py compares with running programs. A setting looks like any other key, so each snake_case name
must be a string in a program, or be defined by a client, a shipped file or an example on its page.
"""

import fnmatch
import functools
import re
import unittest

import harness
from harness import BUILD, ROOT
from pages import REFERENCE
from system.manual.page import BLOCK

PROGRAMS = {"quorderd": "src/server", "quorderctl": "tools/ctl", "quorder-gate": "tools/gate",
            "quorder-relay": "tools/relay", "quorder-bench": "tools/bench", "quorder-replay": "tools/replay"}
# The options of these commands are read from their source.
SCRIPTS = {"quorder-local": "cluster/packaging/archive/quorder-local", "cluster/local": "cluster/local",
           "tests/bench/failover": "tests/bench/failover", "tests/compare-shop": "tests/bench/compare-shop",
           ".ci/run": ".ci/run", "quorder_simulation": "tests/simulation/*.c"}
OPTION = re.compile(r"(?<![\w-])--[a-z][a-z0-9-]*")
DIRECTORIES = ("/dev/", "/etc/", "/opt/", "/proc/", "/run/", "/srv/", "/tmp/", "/usr/", "/var/")
# Names that belong to other software.
FOREIGN = {"/v1/traces", "--volumes", "--immutable", "--size-only",
           "add_subdirectory", "commit_delay", "content_type", "current_date", "find_package",
           "https_proxy", "kubernetes_sd_configs", "relabel_configs", "requires_action", "user_id"}
# Options of earlier releases, which the upgrade steps name.
REMOVED = {"later_epoch", "--migration", "--run", "--to-version", "--value"}
# Names that a program derives from an example.
DERIVED = {"order_no", "order_view", "pay_2", "pay_operation", "post_orders", "work_then_serve"}


def read(*patterns):
    return "\n".join(path.read_text() for pattern in patterns for path in ROOT.glob(pattern))


def strings_in(*folders):
    """Returns the words in the string literals of C sources."""
    code = read(*(f"{folder}/**/*.[ch]" for folder in folders))
    literals = re.findall(r'''/\*.*?\*/|'\\?.'|"((?:[^"\\]|\\.)*)"''', code, re.S)
    return set(re.findall(r"\w+", " ".join(literals)))


@functools.cache
def helps():
    """Returns the help of each program, and of each command of quorderctl."""
    found = {name: harness.output([BUILD / folder / name, "--help"], text=True)
             for name, folder in PROGRAMS.items()}
    found["quorderctl"] = (REFERENCE / "quorderctl.md").read_text().partition("<!-- end -->")[0]
    common = found["quorderctl"].partition("## Shared options")[0]
    for section in found["quorderctl"].split("\n### ")[1:]:
        command = section.partition("\n")[0]
        found[command] = found[f"quorderctl {command}"] = common + section
    return found | {name: read(path) for name, path in SCRIPTS.items()}


@functools.cache
def options_of(command):
    return set(OPTION.findall(helps()[command] if command else "".join(helps().values())))


@functools.cache
def routes():
    rows = re.findall(r"^\| `(\w+) (\S+)`", (REFERENCE / "routes.md").read_text(), re.M)
    return re.compile("|".join(f"(?:{verb} )?" + re.sub(r"\{\w+\}", "[^/]+", path) for verb, path in rows))


@functools.cache
def metrics():
    generated = (REFERENCE / "metrics.md").read_text().partition("<!-- end -->")[0]
    names = set(re.findall(r"^\| `(\w+)`", generated, re.M))
    for tool in "gate", "relay":
        words = re.findall(r'"(\w+)",', read(f"tools/{tool}/metrics.c"))
        names |= {f"quorder_{tool}_{word}" for word in words}
    return names


@functools.cache
def other_names():
    code = read("src/client/python/**/*.py", "include/*.h", "cluster/definitions/**/*.yaml",
                "cluster/examples/demos/**/*.py", "cluster/examples/recipes/*/*", "cluster/nginx.conf",
                "tests/run", ".ci/run")
    handlers = re.findall(r"^def (\w+)", read("docs/recipes/*.md"), re.M)
    return strings_in("src", "tools") | set(re.findall(r"\w+", code)) | set(handlers)


def unknown_options(span):
    words, options = span.split(), set(OPTION.findall(span))
    if not options:
        return set()
    for count in 3, 2, 1:
        if " ".join(words[:count]) in helps():
            return options - options_of(" ".join(words[:count]))
    if (ROOT / words[0]).is_file():
        return options - set(OPTION.findall(read(words[0], "tests/support/*.sh")))
    # A fragment such as `restore --until` may belong to any of our programs.
    if words[0].startswith("-") or f"quorderd {words[0]}" in helps()["quorderd"]:
        return options - options_of(None)
    return set()


def unknown_in(text):
    examples = set(re.findall(r"\w+", " ".join(block for _, _, block in BLOCK.findall(text))))
    unknown = set()
    for span in re.findall(r"`([^`\n]+)`", BLOCK.sub("", text)):
        unknown |= unknown_options(span)
        route = re.match(r"(?:[A-Z]+ )?/\w[^?\s]*", span)
        if route and not f"{span}/".startswith(DIRECTORIES) and not routes().fullmatch(route[0]):
            unknown.add(route[0])
        for metric in re.findall(r"\bquorder_[a-z][\w*]*", span):
            if not fnmatch.filter(metrics(), re.sub("_seconds_(sum|count|bucket)$", "_seconds", metric)):
                unknown |= {metric} - other_names()
        key = re.fullmatch(r"(?!quorder_)([a-z]+(?:_[a-z0-9]+)+)(?: ?[:=].*)?", span)
        if key:
            unknown |= {key[1]} - other_names() - examples
    return unknown - FOREIGN - REMOVED - DERIVED


class Names(unittest.TestCase):
    maxDiff = None

    def test_the_manual_names_only_things_that_exist(self):
        self.assertEqual([f"{path.relative_to(ROOT)}: {name}"
                          for path in (ROOT / "README.md", *sorted(ROOT.glob("docs/**/*.md")))
                          for name in sorted(unknown_in(path.read_text()))], [])

    def test_wrong_names_are_found(self):
        for span in ("/healthz", "DELETE /orders/o-1", "--no-such-option", "order get o-1 --dry-run",
                     "quorderd --oidc-issuer URL", "restore --untill TIME", "election_timeout_msec: 500",
                     "quorder_disk_bytes", "rate(quorder_gate_errors_total[5m])", "quorder_relay_streams"):
            self.assertEqual(len(unknown_in(f"Use `{span}`.")), 1, span)
