"""Reads the files, commands and expected output of a page of the manual. README.md has the conventions."""

import dataclasses
import pathlib
import re

BLOCK = re.compile(r"^( *)```(\w*)\n(.*?)^\1```$", re.M | re.S)
FILE_NAME = re.compile(r"(?:#|//|<\?php //|--|<!--) ([\w@./-]+\.\w+|[\w-]+)(?: -->)?\n")
HERE_DOCUMENT = re.compile(r"<<-?\s*['\"]?(\w+)")
# A time, with the duration that follows it in a history; or a generated request id.
VARIABLE = re.compile(r"\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:\.\d+)?Z?(?: +\d[\d.]*[a-zµ]\w*\b)?|"
                      r"\b[0-9a-f]{32}\b")
ANYTHING = "…"


@dataclasses.dataclass
class File:
    name: str
    text: str


@dataclasses.dataclass
class Command:
    line: int
    text: str
    expected: list[str] = dataclasses.field(default_factory=list)

    def is_incomplete(self) -> bool:
        here = HERE_DOCUMENT.search(self.text)
        if here:
            return here.group(1) not in self.text.splitlines()[1:]
        return self.text.endswith(("\\", "|"))


def commands_of(block: str, first_line: int) -> list[Command]:
    commands: list[Command] = []
    for number, line in enumerate(block.splitlines(), first_line):
        if commands and commands[-1].is_incomplete():
            commands[-1].text += "\n" + line
        elif line.startswith("$ "):
            commands.append(Command(number, line[2:]))
        elif commands:
            commands[-1].expected.append(line)
        else:
            raise ValueError(f"line {number}: a console block must begin with `$ `")
    return commands


def steps_of(page: str) -> list[File | Command]:
    steps: list[File | Command] = []
    for found in BLOCK.finditer(page):
        indent, language, block = found.groups()
        block = re.sub(f"^{indent}", "", block, flags=re.M)
        name = FILE_NAME.match(block)
        if language == "console":
            steps += commands_of(block, page.count("\n", 0, found.start(3)) + 1)
        elif name and language != "sh":
            # CSV and JSON have no comments, so the name is not part of such a file.
            steps.append(File(name.group(1), block[name.end():] if language in ("csv", "json") else block))
    return steps


def files_of(path: pathlib.Path) -> dict[str, str]:
    """Returns the files that a recipe shows, and those in its folder."""
    folder = path.parents[2] / "cluster/examples/recipes" / path.stem
    return ({file.name: file.read_text() for file in sorted(folder.glob("*"))}
            | {step.name: step.text for step in steps_of(path.read_text()) if isinstance(step, File)})


def normalized(lines: list[str]) -> list[str]:
    """Removes the differences between two runs: times, request ids and the widths of columns."""
    return [" ".join(VARIABLE.sub("*", line).split()) for line in lines if line.strip()]


def pattern_of(line: str) -> str:
    if line == ANYTHING:
        return "(?:.*\n)*?"
    return ".*".join(map(re.escape, line.split(ANYTHING))) + "\n"


def matches(expected: list[str], output: str) -> bool:
    pattern = "".join(map(pattern_of, normalized(expected)))
    return re.fullmatch(pattern, "".join(line + "\n" for line in normalized(output.splitlines()))) is not None
