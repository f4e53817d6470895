#!/usr/bin/env python3
"""Reads the variables and the command line of a systemd unit. As a program, runs the unit in standard input,
without its user and sandbox, and finds the unit's program in PATH."""

import os
import pathlib
import re
import sys


def read_assignments(text):
    """Parses a unit or an EnvironmentFile."""
    found = re.findall(r"^(\w+)=('?)(.*)\2$", text.replace("\\\n", " "), re.M)
    return {name: value for name, _, value in found}


def read_variables(unit, locate=pathlib.Path):
    variables = dict(word.split("=", 1) for word in unit.get("Environment", "").split())
    if file := unit.get("EnvironmentFile"):
        variables |= read_assignments(locate(file.lstrip("-")).read_text())
    return variables


def command_line(unit, variables):
    """Like systemd, splits the value of $NAME into words, but not that of ${NAME}."""
    line = []
    for word in unit["ExecStart"].split():
        if re.fullmatch(r"\$\w+", word):
            line += variables[word[1:]].split()
        else:
            line.append(re.sub(r"\$\{(\w+)\}", lambda name: variables[name[1]], word))
    return line


def main():
    unit = read_assignments(sys.stdin.read())
    variables = read_variables(unit)
    line = command_line(unit, variables)
    inherited = {name: value for name, value in os.environ.items() if not name.startswith("QUORDER_")}
    os.execvpe(os.path.basename(line[0]), line, inherited | variables)


if __name__ == "__main__":
    main()
