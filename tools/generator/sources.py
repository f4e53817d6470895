"""Makes the generated source files of the clients and the tools."""

import pathlib
from typing import Any

import feedback
import java_options
import openapi
import time_keys
import to_go
import to_java
import to_node
import to_python
from description import RESULTS, Description


def files(description: Description, tables: dict[str, Any]) -> dict[pathlib.Path, str]:
    description.check_errors(tables["errors"])
    feedback.check(description, tables["methods"])
    with_gateway = Description(RESULTS, openapi.GATE / "schemas.txt")
    found = {openapi.GATE / "schemas.json": openapi.schemas(with_gateway),
             time_keys.PATH: time_keys.source(with_gateway), **java_options.files(tables)}
    for language in (to_go.files, to_java.files, to_node.files, to_python.files):
        found.update(language(description, tables))
    return found


def outdated(generated: dict[pathlib.Path, str]) -> dict[pathlib.Path, str]:
    """Returns those of the generated files that differ from the files on disk."""
    return {path: text for path, text in generated.items() if not path.exists() or text != path.read_text()}
