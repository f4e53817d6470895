"""Replaces the generated blocks of files that also have hand-written parts."""

import pathlib
import re
from collections.abc import Callable

# A block is between two comment lines, in the syntax of its file: "generated: NAME [ARGUMENT]" and "end".
BLOCK = re.compile(r"^( *(?:<!--|//|#) generated: (\w+) ?([\w.]*).*\n)"
                   r"((?:.*\n)*?)( *(?:<!--|//|#) end\b.*)$", re.M)

# Receives the argument and the present content of a block, and returns its new content.
Generator = Callable[[str, str], str]


def filled(text: str, generators: dict[str, Generator]) -> str:
    return BLOCK.sub(lambda block: block[1] + generators[block[2]](block[3], block[4]) + block[5], text)


def replaced(path: pathlib.Path, **contents: str) -> dict[pathlib.Path, str]:
    """Returns a file with new contents of its blocks, which are given by their names."""
    return {path: BLOCK.sub(lambda block: block[1] + contents[block[2]] + block[5], path.read_text())}


def arguments(text: str, name: str) -> list[str]:
    """Returns the arguments of the blocks with this name."""
    return [block[3] for block in BLOCK.finditer(text) if block[2] == name]
