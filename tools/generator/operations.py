"""Generates the references for operators: quorderctl, settings, metrics and log events."""

import collections
import pathlib
import re

import blocks
from description import ROOT
from pages import REFERENCE, quoted
from programs import output_of

COMMON_OPTIONS = re.compile(r"^Options of every command:\n((?:.+\n)+)\n?", re.M)
OPTION = re.compile(r"^  (?:-\w,|   ) (--[\w-]+).*\n(?: {7,}.*\n)*", re.M)
SHARED_FROM = 3  # An option with the same help in this many commands is described only once.
SETTING_FLAGS = re.compile(r"^Settings, in a file.*?--help, --version\n\n", re.M | re.S)
# Matches the arguments before the event, the event or a choice of two, and the format.
LOG_CALL = re.compile(r'\blog_(?:line|limited)\(([^";]*)"(\w+)"(?:\s*:\s*"(\w+)")?,'
                      r'((?:\s*(?:"(?:[^"\\]|\\.)*"|PRI\w+))+)')


def help_of(program: str, *words: str) -> str:
    return output_of(program, *words, "--help")


def fenced(text: str) -> str:
    return f"```text\n{text.strip(chr(10))}\n```\n"


def shared_options(helps: list[str]) -> dict[str, str]:
    """Returns the most frequent help of each option that enough commands share."""
    counts = collections.Counter((one[1], one[0]) for text in helps for one in OPTION.finditer(text))
    return dict(option for option, count in reversed(counts.most_common()) if count >= SHARED_FROM)


def command_section(name: str, text: str, shared: dict[str, str]) -> str:
    names = [one[1] for one in OPTION.finditer(text) if shared.get(one[1]) == one[0]]
    text = OPTION.sub(lambda one: "" if one[1] in names else one[0], text).replace("Options:\n\n", "")
    # This example would only repeat the usage.
    text = re.sub(rf"\nExamples:\n  quorderctl {name}\n(?! )", "", text)
    summary, details = text.split("\n\n", 1)
    also = f"[Shared options](#shared-options): {quoted(names)}.\n" if names else ""
    return f"\n### {name}\n{summary}\n{fenced(details)}{also}"


def commands(_argument: str, _present: str) -> str:
    overview = help_of("quorderctl", "all")
    listing = overview.split("Options of every command")[0]
    names = re.findall(r"^  ([a-z]+(?: [a-z]+(?= ))?)", listing, re.M)
    nouns: dict[str, list[str]] = {}
    for name in names:
        noun, _, verb = name.partition(" ")
        nouns.setdefault(noun, []).append(f"[{verb or noun}](#{name.replace(' ', '-')})")
    text = "| noun | commands |\n| --- | --- |\n"
    text += "".join(f"| `{noun}` | {', '.join(links)} |\n" for noun, links in nouns.items())
    text += "\n## Options of every command\n" + fenced(COMMON_OPTIONS.findall(overview)[0])
    helps = {name: COMMON_OPTIONS.sub("", help_of("quorderctl", *name.split())) for name in names}
    shared = shared_options(list(helps.values()))
    text += "\n## Shared options\nEach command lists those that it accepts.\n"
    text += fenced("".join(shared[name] for name in sorted(shared)))
    text += "\n## Exit status\n" + overview.split("Exit status: ")[1] + "\n## Commands\n"
    return text + "".join(command_section(name, helps[name], shared) for name in names)


def described_settings() -> list[tuple[list[str], str]]:
    """Returns the lines `key: value` and the comment of each paragraph of the example configuration."""
    found = []
    for paragraph in (ROOT / "cluster" / "quorderd.yaml").read_text().split("\n\n"):
        if lines := re.findall(r"^#?(\w+: .*)", paragraph, re.M):
            found.append((lines, " ".join(re.findall(r"^# (.*)", paragraph, re.M))))
    return found


def settings(_argument: str, _present: str) -> str:
    text = ""
    for lines, comment in described_settings():
        keys = ", ".join(f"`{line.split(':')[0]}`" for line in lines)
        text += f"### {keys}\n{comment}\n```yaml\n" + "\n".join(lines) + "\n```\n\n"
    return text[:-1]


def metrics(page: str) -> str:
    rows = sorted(re.findall(r"^# HELP (\w+) (.*)\n# TYPE \w+ (\w+)", page, re.M))
    return "| metric | type | meaning |\n| --- | --- | --- |\n" + "".join(
        f"| `{name}` | {kind} | {meaning} |\n" for name, meaning, kind in rows)


def logged_events() -> dict[str, tuple[set[str], list[str]]]:
    """Returns the levels and the keys of each event in the source of a node."""
    found: dict[str, tuple[set[str], list[str]]] = {}
    for path in sorted((ROOT / "src").rglob("*.c")):
        if path.is_relative_to(ROOT / "src" / "client"):
            continue
        for before, first, second, form in LOG_CALL.findall(path.read_text()):
            # The level of a request's events depends on its method.
            levels = [one.lower() for one in re.findall(r"\bLOG_([A-Z]+)\b", before)] or ["debug", "info"]
            for place, event in enumerate(one for one in (first, second) if one):
                known_levels, keys = found.setdefault(event, (set(), []))
                known_levels.update([levels[place]] if second and len(levels) == 2 else levels)
                keys += [key for key in re.findall(r"\b([a-z_]+)=", form) if key not in keys]
    return found


def events(_argument: str, present: str) -> str:
    """Keeps the last column, which is written by hand."""
    meanings = dict(re.findall(r"^\| `(\w+)` \|[^|]*\|[^|]*\| (.*) \|$", present, re.M))
    return "| event | level | keys | meaning |\n| --- | --- | --- | --- |\n" + "".join(
        f"| `{event}` | {', '.join(sorted(levels))} | {', '.join(f'`{key}`' for key in keys)} "
        f"| {meanings.get(event, '')} |\n" for event, (levels, keys) in sorted(logged_events().items()))


def files(metrics_page: str) -> dict[pathlib.Path, str]:
    generators: dict[str, blocks.Generator] = {
        "commands": commands, "settings": settings, "events": events,
        "metrics": lambda *_: metrics(metrics_page),
        "help": lambda program, _present: fenced(SETTING_FLAGS.sub("", help_of(program)))}
    paths = [REFERENCE / f"{name}.md"
             for name in ("quorderctl", "settings", "relay", "metrics", "log-events")]
    return {path: blocks.filled(path.read_text(), generators) for path in paths}
