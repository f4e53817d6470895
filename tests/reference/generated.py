"""Collects the sources of the reference, and makes all generated files from them."""

from __future__ import annotations

import json
import pathlib
import subprocess

import clients
import openapi
import operations
import tour
from description import RESULTS, Description
from pages import Pages


def output_of(program: str, *words: str) -> str:
    return subprocess.run([tour.quorder.BUILD / program, *words], stdout=subprocess.PIPE, text=True,
                          check=True).stdout


class Sources:
    """The description of results, the tables of the built programs, and the answers of a node."""

    def __init__(self) -> None:
        self.description = Description(RESULTS)
        self.tables = json.loads(output_of("tests/reference/tables"))
        self.answers = tour.run()
        self.pages = Pages(self.description, self.tables, self.answers,
                           output_of("tools/gate/quorder-gate", "--routes"))

    def incomplete_methods(self) -> list[str]:
        """Returns a message for each method that is missing from a place in which all must be."""
        methods = {one["name"] for one in self.tables["methods"]}
        places = {"src/wire/results.txt": set(self.description.methods),
                  "the examples of tests/reference/tour.py": {one.method for one in self.answers
                                                              if one.is_example},
                  "the sections of docs/reference/methods/": set(self.pages.homes)}
        return [f"`{method}` is missing from {place if method in methods else 'WIRE_METHOD_MAP'}"
                for place, found in places.items() for method in sorted(methods ^ found)]

    def outdated_files(self) -> dict[pathlib.Path, str]:
        """Returns the new content of each file that differs from its sources."""
        files = {openapi.GATE / "schemas.json": openapi.schemas(),
                 **clients.files(self.description, self.tables),
                 **operations.files(),
                 **{path: self.pages.filled(path) for path in self.pages.paths}}
        return {path: text for path, text in files.items() if text != path.read_text()}
