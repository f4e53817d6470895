"""
Goal: the Java client passes the tests that all clients share, also with TLS and tokens.
Method: run these tests with its player. One JVM plays all scenarios, because starting one is expensive.
"""

import atexit
import itertools
import json
import os
import ssl
import subprocess
import tempfile
import threading
import types

import pytest

import harness
from harness import jvm
from system.clients import players, scenarios_test
from system.clients.secure_test import TOKEN, Secure, issue_certificates, require_tokens, write_secret

PLAYER = "io.quorder.Player"


class Session(scenarios_test.Player):
    """A player with its own client, in a JVM that all sessions share: see Player.java."""

    shared = None
    environment = None  # Replaces the environment of this process.

    def __init__(self, line, endpoints, copy_ms, call_ms):
        if Session.shared is None:
            Session.shared = harness.Process([*line, "--sessions"], stdin=subprocess.PIPE,
                                             stdout=subprocess.PIPE, text=True, bufsize=1)
        self.jvm = Session.shared
        answers = itertools.takewhile(str.strip, iter(self.jvm.stdout.readline, ""))
        self.process = types.SimpleNamespace(stdin=self.jvm.stdin, stdout=answers, kill=self.abort)
        start = {"arguments": [",".join(endpoints), str(copy_ms), str(call_ms)],
                 "environment": dict(os.environ) if self.environment is None else self.environment}
        self.process.stdin.write(json.dumps(start) + "\n")
        self.call_ms, self.asked, self.waiting, self.lock = call_ms, 0, {}, threading.Lock()
        self.is_closed = False
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()

    def close(self):
        self.process.stdin.write("\n")
        self.reader.join(scenarios_test.SLACK_S)
        assert not self.reader.is_alive() and self.jvm.poll() is None, "the session did not end normally"
        assert not self.waiting, f"{len(self.waiting)} questions were never answered"
        self.is_closed = True

    def abort(self):
        """After a failed scenario, the next one gets a new JVM."""
        if not self.is_closed:
            self.jvm.kill()
            Session.shared = None


class Security(players.Java):
    nodes = 1
    machines = (harness.TOGGLE,)

    def ask(self, question, call_ms=30_000, **variables):
        Session.environment = {f"QUORDER_{name.upper()}": str(value) for name, value in variables.items()}
        player = Session(jvm.java(PLAYER), self.cluster.addresses(), 5000, call_ms)
        answer = player.answer(player.start(question))
        player.close()
        return answer

    def test_certificates_and_tokens(self):
        files = issue_certificates(self.cluster.directory)
        self.cluster.restart(1, *write_secret(self.cluster), "--tls-required", "true",
                             "--tls-cert-file", str(files.cert("node")),
                             "--tls-key-file", str(files.key("node")))
        harness.Connection.tls = ssl.create_default_context(cafile=files.cert("ca"))
        self.cluster.leader()
        require_tokens(self.cluster)
        token, traditional = self.cluster.directory / "token", files.key("traditional")
        token.write_text(f"{TOKEN}\r\n", encoding="utf-16")
        harness.run(["openssl", "ec", "-in", files.key("player"), "-out", traditional], check=True,
                    capture_output=True)
        right = {"ca_file": files.cert("ca"), "token_file": token}

        # Both the request and the answer are larger than the buffers of the connection.
        operations = [{"op": "create", "id": f"{i:0128}", "machine": "toggle"} for i in range(1024)]
        answer = self.ask({"do": "batch", "atomic": True, "operations": operations}, **right,
                          cert_file=files.cert("player"), key_file=traditional)
        self.assertEqual(len(answer.get("results", ())), len(operations), answer)

        count = {"do": "count", "machine": "toggle"}
        self.assertEqual(self.ask(count, **right, token="wrong")["code"], "unauthorized")
        token.write_text("")
        self.assertIn(f"{token} is empty", self.ask(count, **right)["message"])
        for variables, message in (({}, "requires TLS"), (dict(right, server_name="other"), "other"),
                                   ({"ca_file": files.cert("absent")}, "absent.pem does not exist")):
            harness.eventually(
                lambda: message in self.ask(count, 500, **variables)["message"], what=message)


def believing_player():
    """Returns the command line of a player whose client has the defect."""
    right = (jvm.PROJECT / "src/main/java/io/quorder/Verdict.java").read_text()
    wrong = right.replace("return live ? RETRY_LATE : FINAL;", "return FINAL;")
    assert wrong != right
    directory = tempfile.TemporaryDirectory()
    atexit.register(directory.cleanup)
    with open(f"{directory.name}/Verdict.java", "w", encoding="utf-8") as source:
        source.write(wrong)
    jvm.javac(directory.name, source.name)
    return ["java", *jvm.FRUGAL, "-cp", f"{directory.name}:{jvm.classpath()}", PLAYER]


class Scenarios(scenarios_test.Scenarios, players.Java):
    make_player = Session


@pytest.mark.step("java")
class SecureScenarios(Secure, players.Java):
    make_player = Session


@pytest.mark.step("java")
class Believing(scenarios_test.Believing, players.Java):
    make_player = Session

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.player_line = believing_player()
