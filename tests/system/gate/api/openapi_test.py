"""
Goal: /openapi.json is sufficient to use the gateway.
Method: run a validator, openapi-typescript and the TypeScript compiler from npm. A client with the
generated types moves an order through its states.
"""

import json
import shutil
import unittest

import pytest

import harness
from harness import gate
from system.gate.packages import PLACE, install


def run(*words):
    done = harness.run(words, cwd=PLACE, capture_output=True, text=True, check=False)
    assert done.returncode == 0, f"{' '.join(words)}: {done.stdout}{done.stderr}"
    return done.stdout


@unittest.skipUnless(shutil.which("npm"), "npm is not installed")
@pytest.mark.slow
class OpenApi(gate.GateTest):
    @classmethod
    def setUpClass(cls):
        install()
        super().setUpClass()
        cls.document = cls.gate.ask("GET", "/openapi.json").json
        (PLACE / "openapi.json").write_text(json.dumps(cls.document))

    @pytest.mark.long
    def test_is_valid(self):
        run("node", "validate.js", "openapi.json")
        (PLACE / "iso.json").write_text(self.gate.ask("GET", "/openapi.json?times=iso").text)
        run("node", "validate.js", "iso.json")

    @pytest.mark.long
    def test_a_typed_client_moves_an_order(self):
        run("npx", "openapi-typescript", "openapi.json", "-o", "api.d.ts")
        run("npx", "tsc", "--strict", "--noUncheckedIndexedAccess", "--target", "es2022", "--module",
            "nodenext", "--skipLibCheck", "--types", "node", "typed.ts")
        self.assertIn("is PAID", run("node", "typed.js", f"http://{self.gate.listen}"))
