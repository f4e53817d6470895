"""Helpers that the stories of this folder share."""

import contextlib

import kit
from kit import Failed, Refused
from level5 import check as level_5
from level5 import story


@contextlib.contextmanager
def new_cluster(build, directory, addresses):
    """Yields running members that have the principal `admin`, and kills them at the end."""
    nodes = kit.Guarded(build, directory, addresses)
    try:
        nodes.init()
        nodes.start(*story.FLAGS)
        with kit.Callers(addresses[0]) as callers:
            story.prepare(callers)
        yield nodes
    finally:
        nodes.end()


def restart(nodes, build):
    """Stops all members with SIGTERM, and starts them with `build`."""
    nodes.stop()
    nodes.build = build
    nodes.start(*story.FLAGS)


def require_other(other, release):
    if other is None:
        raise Failed(f"this story needs --with, and a built checkout of {release}")


@contextlib.contextmanager
def checking(build, archive, place, results, addresses, expected):
    """Yields a Store whose members are in `place`, and have not started. Appends its faults to `results`."""
    place.mkdir(parents=True)
    store = level_5.Store(build, kit.Guarded(build, place / "nodes", addresses), expected, "killed")
    try:
        with store.callers:
            yield store
    except (Failed, Refused, OSError, KeyError, TypeError, IndexError) as error:
        store.faults += [f"{type(error).__name__}: {error}", *kit.last_words(store.nodes.directory)]
    finally:
        store.nodes.end()
    results.append((archive, [f"{place.name}: {fault}" for fault in store.faults], store.counts))


def check_archives(build, directory, scratch, results, unpack, level, runs):
    """Runs each (name, addresses, check) of `runs` whose archive is in the set `directory`."""
    for name, addresses, check in runs:
        if (archive := directory / f"{name}.tar.xz").exists():
            with checking(build, archive, scratch / name, results, addresses, {"level": level}) as store:
                unpack(archive, store.nodes.directory)
                check(store)
