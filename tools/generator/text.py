"""Formats names and comments in generated code."""

import re
import textwrap

WIDTH = 110


def wrapped(text: str, first: str, other: str, width: int = WIDTH) -> str:
    return textwrap.fill(text, width, initial_indent=first, subsequent_indent=other, break_on_hyphens=False,
                         break_long_words=False) + "\n"


def doc_comment(text: str, indent: str, width: int = WIDTH) -> str:
    """Returns a comment of Java or TypeScript."""
    if len(line := f"{indent}/** {text} */") <= width:
        return line + "\n"
    return f"{indent}/**\n" + wrapped(text, f"{indent} * ", f"{indent} * ", width) + f"{indent} */\n"


def with_nil_as(word: str, text: str) -> str:
    return re.sub(r"\bnil\b", word, text)


def pascal_case(name: str) -> str:
    return name[0].upper() + camel_case(name)[1:]


def camel_case(name: str) -> str:
    return re.sub(r"(?<=[a-z])_([a-z])", lambda match: match[1].upper(), name)
