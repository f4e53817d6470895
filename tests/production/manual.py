"""Reads commands and shipped files from an installation."""

import re
import textwrap

ENDPOINTS = "10.0.0.1:7401,10.0.0.2:7401,10.0.0.3:7401"
MEMBERS = "--member 1=10.0.0.1:7401 --member 2=10.0.0.2:7401 --member 3=10.0.0.3:7401"


def adapt(text, changes):
    """Replaces the example's values, all at once. Each must occur, so that no change of a page is missed."""
    for old in changes:
        assert old in text, f"{old!r} is no longer in:\n{text}"
    pattern = "|".join(map(re.escape, sorted(changes, key=len, reverse=True)))
    return re.sub(pattern, lambda match: str(changes[match[0]]), text) if changes else text


class Manual:
    def __init__(self, prefix):
        self.directory = prefix / "share/quorder"

    def file(self, name):
        return (self.directory / name).read_text()

    def block(self, page, words, changes=()):
        """Returns the first block of code with these words. `page` is relative to docs/operate."""
        blocks = re.findall(r"^ *```\w*\n(.*?)^ *```$", self.file(f"docs/operate/{page}.md"), re.S | re.M)
        found = [block for block in blocks if words in block]
        assert found, f"{page}.md has no block with {words!r}"
        return adapt(textwrap.dedent(found[0]), changes)

    def line(self, page, words, changes=()):
        lines = self.block(page, words).replace("\\\n", "").splitlines()
        return adapt(next(line for line in lines if words in line), changes)
