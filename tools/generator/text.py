"""Formats names and comments in generated code."""

from __future__ import annotations

import re
import textwrap

WIDTH = 110


def wrapped(text: str, first: str, other: str, width: int = WIDTH) -> str:
    return textwrap.fill(text, width, initial_indent=first, subsequent_indent=other, break_on_hyphens=False,
                         break_long_words=False) + "\n"


def camel_case(name: str) -> str:
    return re.sub(r"(?<=[a-z])_([a-z])", lambda match: match[1].upper(), name)
