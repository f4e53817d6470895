"""Makes the generated parts of the manual's reference. Its examples are the answers of a real node."""

import pathlib
from typing import Any

import operations
from description import Description
from pages import Pages
from programs import output_of
from system.manual import tour


class Manual:
    def __init__(self, description: Description, tables: dict[str, Any]) -> None:
        self.description = description
        self.tables = tables
        self.answers = tour.run()
        self.pages = Pages(description, tables, self.answers, output_of("gate", "--routes"))

    def incomplete_methods(self) -> list[str]:
        """Returns a message for each method that is missing from a place in which all must be."""
        methods = {one["name"] for one in self.tables["methods"]}
        places = {"src/wire/results.txt": set(self.description.methods),
                  "the examples of tests/system/manual/tour.py": {one.method for one in self.answers
                                                                  if one.is_example},
                  "the sections of docs/reference/methods/": set(self.pages.homes)}
        return [f"`{method}` is missing from {place if method in methods else 'WIRE_METHOD_MAP'}"
                for place, found in places.items() for method in sorted(methods ^ found)]

    def files(self) -> dict[pathlib.Path, str]:
        return {**operations.files(tour.metrics_page()),
                **{path: self.pages.filled(path) for path in self.pages.paths}}
