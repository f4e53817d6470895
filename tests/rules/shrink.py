"""Shortens a scene (definitions and steps, see play.py) for which Quorder and the Python model of its
rules (model.py) give different results."""

import copy
from collections.abc import Iterator
from functools import partial
from typing import Any, Callable

import yaml  # type: ignore[import]

from definitions import write
from play import Difference, Scene, difference
from stage import Stage

Tree = Any


def kind(found: Difference) -> object:
    """Returns the properties of a difference that must remain while the scene gets shorter."""

    def outline(side: object) -> object:
        if isinstance(side, dict):
            return side.get("error"), side.get("why"), sorted(side) if "error" not in side else None
        return type(side)

    if found.place < 0:
        return found.what, str(found.got)[-60:]
    what = found.what if found.what in ("result", "events", "resources", "the time") else "order"
    return what, outline(found.expected), outline(found.got)


def parts(tree: Tree) -> Iterator[tuple[Tree, Any]]:
    """Yields all items that could be removed, each as a pair of the list or dict that contains the item,
    and the item's key."""
    if isinstance(tree, dict):
        for key in list(tree):
            yield tree, key
            yield from parts(tree[key])
    elif isinstance(tree, list):
        for place in reversed(range(len(tree))):
            yield tree, place
            yield from parts(tree[place])


def without_one(tree: Tree, still: Callable[[Tree], bool]) -> Tree:
    """Tries to remove each item in turn. An item stays removed if `still` returns true for the smaller
    tree."""
    place = 0
    while True:
        smaller = copy.deepcopy(tree)
        found = next((part for count, part in enumerate(parts(smaller)) if count == place), None)
        if found is None:
            return tree
        del found[0][found[1]]
        if still(smaller):
            tree = smaller
        else:
            place += 1


def fewer(lines: list[Any], still: Callable[[list[Any]], bool]) -> list[Any]:
    size = len(lines) // 2
    while size > 0:
        at = 0
        while at < len(lines):
            less = lines[:at] + lines[at + size:]
            if still(less):
                lines = less
            else:
                at += size
        size //= 2
    return lines


def scene_of(trees: Tree, lines: list[Any]) -> Scene:
    return Scene([write(tree) for tree in trees], lines)


def shortest(scene: Scene, still: Callable[[Scene], bool]) -> Scene:
    """Removes commands, then parts of definitions, then parts of commands. A second round removes what has
    become unnecessary in the first."""

    def shown(trees: Tree, lines: Any) -> bool:
        try:
            return still(scene_of(trees, lines))
        except Exception:  # pylint: disable=broad-except  # Not a valid scene.
            return False

    trees: Tree = [yaml.safe_load(source) for source in scene.sources]
    lines: Any = scene.lines
    for _ in range(2):
        lines = fewer(lines, partial(shown, trees))
        trees = without_one(trees, partial(flip(shown), lines))
        lines = without_one(lines, partial(shown, trees))
    return scene_of(trees, lines)


def flip(function: Callable[[Any, Any], bool]) -> Callable[[Any, Any], bool]:
    return lambda one, other: function(other, one)


def shrink(stage: Stage, scene: Scene, found: Difference) -> tuple[Scene, Difference]:
    """Returns a short scene with the same kind of difference."""
    wanted = kind(found)

    def still(smaller: Scene) -> bool:
        again = difference(stage, smaller)
        return again is not None and kind(again) == wanted

    if found.place >= 0:
        scene = Scene(scene.sources, scene.lines[:found.place + 1])
    scene = shortest(scene, still)
    return scene, difference(stage, scene) or found
