"""Names and signatures of the Python client: python_names.py [FILE]

Without FILE prints them as JSON. With the file of a release prints each difference that breaks a program:
a missing name, a parameter that was removed, moved, or got another default, a new required one.
"""

import inspect
import json
import sys
import typing

import quorder


def described():
    found = {}
    for name in quorder.__all__:
        thing = getattr(quorder, name)
        one = found[name] = {"bases": [base.__name__ for base in thing.__mro__[1:]
                                       if base not in (object, typing.Generic)],
                             "methods": {}, "fields": []}
        for base in thing.__mro__:
            one["fields"] += [key for key in getattr(base, "__annotations__", {}) if base.__module__ != "typing"
                              and not key.startswith("_")]
        one["fields"] = sorted(set(one["fields"]))
        if issubclass(thing, quorder.QuorderError):
            one["number"], one["code"], one["applied"] = thing.number, thing.code, thing.applied
        for key in dir(thing) if name in ("Client", "AsyncClient", "Job", "AsyncJob") else ():
            method = getattr(thing, key)
            if callable(method) and (not key.startswith("_") or key in ("__init__", "__enter__", "__aenter__")):
                one["methods"][key] = [[param.name, param.kind.name,
                                        None if param.default is param.empty else repr(param.default)]
                                       for param in inspect.signature(method).parameters.values()]
    return found


def broken(then, now):
    """Yields the differences between two signatures that break a program."""
    known = {param[0]: param for param in now}
    for param in then:
        if known.get(param[0]) != param and param[1] != "POSITIONAL_ONLY":
            yield f"{param} is {known.get(param[0])}"
    places = [[param for param in params if param[1].startswith("POSITIONAL")] for params in (then, now)]
    if len(places[1]) < len(places[0]) or any(old[1:] != new[1:] for old, new in zip(*places)):
        yield f"{places[0]} are {places[1]}"
    old = {param[0] for param in then}
    for param in now[len(places[0]):]:
        if param[0] not in old and param[2] is None and not param[1].startswith("VAR"):
            yield f"{param} is new and required"


def print_names():
    print("{", ",\n".join(f'"{name}": {json.dumps(one)}' for name, one in described().items()), "}", sep="\n")


def main(path):
    now, count = described(), 0
    for name, then in json.load(open(path, encoding="utf-8")).items():
        found = now.get(name, {"bases": [], "methods": {}, "fields": []})
        for key in ("bases", "fields"):
            count += len(then[key])
            for one in then[key]:
                if one not in found[key]:
                    print(f"quorder.{name} has no {key} {one}")
        for key in ("number", "code", "applied"):
            if key in then and found.get(key, "none") != then[key]:
                print(f"quorder.{name}.{key} is {found.get(key)}, was {then[key]}")
        for method, params in then["methods"].items():
            count += len(params)
            if method not in found["methods"]:
                print(f"quorder.{name} has no {method}()")
                continue
            for why in broken(params, found["methods"][method]):
                print(f"quorder.{name}.{method}(): {why}")
    print(f"{count} checks")


if __name__ == "__main__":
    main(sys.argv[1]) if len(sys.argv) > 1 else print_names()
