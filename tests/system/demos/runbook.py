"""Follows the runbook for wrong events with its own commands, and checks `never` rules on live orders."""

import json
import re
import textwrap

import harness

PAGE = (harness.ROOT / "docs/operate/runbooks/incidents.md").read_text().partition("## A bad deployment")[2]


class Operator:
    def __init__(self, folder, environment):
        self.folder, self.environment = folder, environment
        self.consumers, self.skipped, self.restored = [], {}, set()

    def run(self, words, changes=(), status=0):
        """Runs the block or the inline command that has these words."""
        commands = re.findall(r"(?ms)^ *```\n(.*?)^ *```$", PAGE) + re.findall(r"`(quorderctl .*?)`", PAGE)
        [command] = [textwrap.dedent(one) for one in commands if words in one]
        for old, new in dict(changes).items():
            assert old in command, old
            command = command.replace(old, new)
        done = harness.run(["bash", "-ec", command], cwd=self.folder, env=self.environment,
                           capture_output=True, text=True, timeout=harness.HANG)
        print(command, done.stdout, done.stderr)
        assert done.returncode == status
        return done

    def undo(self, receipts, actor, options, status=1, refunded=()):
        """Previews and undoes the events of the receipts. Stops the consumers that the preview names."""
        changes = {"2026-01-31 18:00": str(receipts[0].at), "2026-01-31 18:40": str(receipts[-1].at),
                   "cancel": receipts[0].event, "cleanup": actor, "--end refund=VOID": options}
        assert actor in self.run("history o-17", {"o-17": receipts[0].id}).stdout
        self.consumers = re.findall(r"consumer '(.*?)'", self.run("--dry-run", changes, status).stderr)
        for name in self.consumers:
            self.run("consumer stop", {"NAME": name})
        for one in receipts:
            if one.id in refunded:
                self.run("amend ID", {"ID": one.id, "CANCELLED": one.to})
        self.run("--restored", changes, 1 if refunded else status)
        self.skipped = {row["id"]: row["code"] for row in self.rows("not-undone.jsonl")}
        self.restored = {row["id"] for row in self.rows("restored.jsonl")}

    def start_consumers(self):
        for name in self.consumers:
            self.run("consumer start", {"NAME": name})

    def rows(self, name):
        return map(json.loads, (self.folder / name).read_text().splitlines())


class Names(dict):
    """In an expression, an upper-case name is an enum value, and an absent attribute is nil."""

    def __missing__(self, name):
        return name if name.isupper() else None


def check_never(path, orders):
    """Checks all `never` rules of a definition. `orders` has a live order for each id in the rules."""
    rules = re.findall(r"(?m)^#> never (.*?)(?:(\S+) where (.*))?$", path.read_text())
    assert rules, path
    for states, subject, expression in rules:
        clauses = [orders[name].state == state for name, state in re.findall(r"(\S+) = (\w+)", states)]
        if expression:
            clauses.append(eval(expression.replace(" = ", " == "), {}, Names(orders[subject].attributes)))
        assert not all(clauses), f"never {states}{subject} {expression}: {orders}"
