"""Validates each response of a gateway against that gateway's /openapi.json: the status, the media type and
the body. conftest.py calls take_violations() after each test, and when the gateways have stopped."""

import functools
import json
import re
from typing import Any, Hashable, Iterator

import jsonschema

from harness.recordings import Recording, Response

VIOLATIONS_SHOWN = 20
# With only these keywords, values of the same shape are equally valid.
SHAPE_KEYWORDS = {"$ref", "type", "properties", "required", "additionalProperties", "items", "prefixItems",
                  "oneOf", "anyOf", "not", "description", "format"}


def shape(value: Any) -> Hashable:
    """Returns the keys and types of a value."""
    if isinstance(value, dict):
        return tuple(value), *map(shape, value.values())
    return (list, *map(shape, value)) if isinstance(value, list) else type(value)


def forbid_unknown_keys(schema: Any) -> None:
    """The document leaves room for the keys of later releases, but must describe all keys of this one."""
    if not isinstance(schema, dict):
        return
    assert set(schema) <= SHAPE_KEYWORDS, f"shape() ignores values, so it cannot be used for {schema}"
    if "properties" in schema:
        schema.setdefault("additionalProperties", False)
    for inner in (*schema.get("properties", {}).values(),
                  *(schema.get(key) for key in ("items", "additionalProperties", "not")),
                  *(one for key in ("oneOf", "anyOf", "prefixItems") for one in schema.get(key, ()))):
        forbid_unknown_keys(inner)


class Document:
    """An OpenAPI document."""

    def __init__(self, text: str) -> None:
        self.root = json.loads(text)
        self.paths = [(re.compile(re.sub(r"\\{\w+\\}", "[^/]+", re.escape(path))), operations)
                      for path, operations in self.root["paths"].items()]
        self.valid_shapes: set[Hashable] = set()
        self.validator = jsonschema.validators.extend(jsonschema.Draft202012Validator,
                                                      {"$ref": self.validate_reference})

    def resolve(self, reference: str) -> Any:
        return functools.reduce(dict.__getitem__, reference.split("/")[1:], self.root)

    def validate_reference(self, validator: Any, reference: str, value: Any, _: Any) -> list[Any]:
        """Validates each shape once, because jsonschema is slow and most orders look alike."""
        key = reference, shape(value)
        if key in self.valid_shapes:
            return []
        forbid_unknown_keys(schema := self.resolve(reference))
        if not (errors := list(validator.descend(value, schema))):
            self.valid_shapes.add(key)
        return errors

    def find_responses(self, response: Response) -> tuple[str, dict[str, Any]]:
        """Returns a name for the request, and the descriptions of its responses by their statuses."""
        common = self.root["components"]["responses"]
        is_from_library = not {"content-type", "x-content-type-options"} & set(response.headers)
        if is_from_library and response.status >= 400:
            return "an unreadable request", {"default": common["UnreadableRequest"]}
        if response.method == "OPTIONS":
            return "OPTIONS", {"204": common["Options"], "default": common["UnknownOperation"]}
        path = re.sub(r"(?i)^https?://[^/]*/?", "/", response.path)
        method = "get" if response.method == "HEAD" else response.method.lower()
        for pattern, operations in self.paths:
            if method in operations and pattern.fullmatch(path):
                return operations[method]["operationId"], operations[method]["responses"]
        return "an unknown operation", {"default": common["UnknownOperation"]}

    def violations(self, response: Response) -> Iterator[str]:
        name, responses = self.find_responses(response)
        place = f"{name}, status {response.status}"
        default = responses["default"] if response.status >= 400 else {}
        described = responses.get(str(response.status), default)
        content = described.get("content", {"": None})
        if not described:
            yield f"{place}: the status is not described"
        elif response.media_type not in content:
            yield f"{place}: the media type '{response.media_type}' is not described"
        elif response.media_type and response.method != "HEAD":
            for error in self.body_errors(response, content[response.media_type]["schema"]):
                yield f"{place}: {error}"

    def body_errors(self, response: Response, schema: Any) -> Iterator[str]:
        try:
            text = response.body.decode()
            body = json.loads(text) if response.media_type.endswith("json") else text
        except ValueError as error:
            yield f"cannot decode the body: {error}"
            return
        for error in self.validator(schema).iter_errors(body):
            for cause in error.context or [error]:
                yield f"{cause.json_path}: {cause.message[-200:]}"


load_document = functools.cache(Document)


def violations(recording: Recording, response: Response) -> Iterator[str]:
    text = recording.documents.get(response.times, recording.documents[""])
    return load_document(text).violations(response)


def take_violations() -> list[str]:
    """Returns a description of each distinct violation since the last call."""
    found = dict.fromkeys(one for recording in Recording.created if recording.documents
                          for response in recording.take_responses()
                          for one in violations(recording, response))
    return [f"a response violates /openapi.json: {one}" for one in found][:VIOLATIONS_SHOWN]
