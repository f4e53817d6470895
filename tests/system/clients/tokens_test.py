"""
Goal: all clients outlast the replacement of the token in their file.
Method: like scenarios_test.py, with access control and the `token_scenarios` of src/client/scenarios.yaml.
"""

import hashlib
import os
import secrets
import shlex
from unittest import mock

import yaml

from system.clients import java_test, players, scenarios_test, secure_test

SCENARIOS = yaml.safe_load(scenarios_test.FILE.read_text())["token_scenarios"]


@scenarios_test.with_scenarios(scenarios_test.Stage.play, scenarios=SCENARIOS)
class Tokens(scenarios_test.Stage):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        secure_test.restart_with_tokens(cls)
        cls.file = cls.cluster.directory / "shop.token"

    def start_player(self, scenario):
        self.tokens = []
        self.do_token("write", None)
        fixed = self.tokens[0] if scenario.get("fixed_token") else ""
        with mock.patch.dict(os.environ, QUORDER_TOKEN=fixed, QUORDER_TOKEN_FILE=str(self.file)):
            return super().start_player(scenario)

    def allow(self, tokens):
        self.tokens = tokens
        self.other.call("access.put", name="shop", may=["read", "write"],
                        tokens=[hashlib.sha256(one.encode()).hexdigest() for one in tokens])

    def do_token(self, verb, _):
        if self.load:
            self.load.wait_for_steps()
        if verb == "write":
            self.allow([*self.tokens, secrets.token_hex(32)])
            self.cluster.caught_up()
            self.file.write_text(self.tokens[-1])
        elif verb == "revoke":
            self.allow([one for one in self.tokens if one == self.file.read_text()])
        else:
            self.file.write_text({"empty": "", "spoil": "invalid"}[verb])

    def do_outlast(self, ms, _):
        self.cluster.outlast(self.cluster.leader(), ms)


class C(Tokens, players.C):
    pass


class Python(Tokens, players.Python):
    pass


class BlockingPython(Tokens, players.BlockingPython):
    pass


class Node(Tokens, players.Node):
    pass


class Go(Tokens, players.Go):
    pass


class Java(Tokens, players.Java):
    make_player = java_test.Session


if "QO_PLAYER" in os.environ:
    class Other(Tokens, players.Played):
        player_line = shlex.split(os.environ["QO_PLAYER"])
