"""A base class for each client. A test that all clients share is a mixin, with one subclass for each client.
It makes its calls through the program `player_line`: see src/client/scenarios.md."""

import os

import pytest

import harness
from harness import BUILD, CLIENTS, ROOT, jvm, needs


class Played(harness.Test):
    player_line = ()


class C(Played):
    player_line = (BUILD / "tests/system/clients/player",)


class Python(Played):
    player_line = (ROOT / "tests/system/clients/player.py",)


class BlockingPython(Played):
    player_line = (*Python.player_line, "--blocking")


@pytest.mark.needs("node")
class Node(Played):
    player_line = ("node", needs.NODE / "test/player.js")


@pytest.mark.needs("go")
class Go(Played):
    player_line = (CLIENTS / "go/player",)


@pytest.mark.step("packages")
class GoWithRaceDetector(Go):
    player_line = (CLIENTS / "go/race/player",)

    @classmethod
    def setUpClass(cls):
        os.environ["GORACE"] = "halt_on_error=1 atexit_sleep_ms=0"
        needs.once(cls.build_go_race)
        super().setUpClass()

    @classmethod
    def build_go_race(cls):
        needs.passes("go", "build", "-race", "-o", *cls.player_line, "./internal/player", cwd=needs.GO)


@pytest.mark.needs("java")
class Java(Played):
    @classmethod
    def setUpClass(cls):
        cls.player_line = jvm.java("io.quorder.Player")
        super().setUpClass()
