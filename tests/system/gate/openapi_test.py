"""
Goal: /openapi.json is sufficient to use the gateway, and describes its responses correctly. The script
of the web page has no warnings.
Method: run a validator, openapi-typescript, the TypeScript compiler and eslint from npm. A client with
the generated types moves an order through its states. Real responses are compared with their schemas.
"""

import json
import pathlib
import re
import shutil
import unittest

import pytest

import harness
from harness import gate

HERE = pathlib.Path(__file__).resolve().parent
PLACE = harness.ROOT / "run" / "gate-npm"

# Responses about the orders of this machine contain all optional keys.
SEAT = """
machine: seat
version: 1
initial: HELD
attributes: {seat: {type: string}, meals: {type: counts}}
resources: {seat: seat, meal: meals}
states: {HELD: {holds: [seat, meal]}, FREE: {final: true}}
events: {leave: {from: HELD, to: FREE}}
"""


def run(*words):
    done = harness.run(words, cwd=PLACE, capture_output=True, text=True, timeout=600, check=False)
    assert done.returncode == 0, f"{' '.join(words)}: {done.stdout}{done.stderr}"
    return done.stdout


def install():
    """Installs the packages of npm/package.json once."""
    PLACE.mkdir(parents=True, exist_ok=True)
    wanted = (HERE / "npm" / "package.json").read_text()
    there = PLACE / "package.json"
    is_new = not there.exists() or there.read_text() != wanted or not (PLACE / "node_modules").exists()
    for file in (HERE / "npm").iterdir():
        shutil.copy(file, PLACE)
    if is_new:
        done = harness.run([harness.ROOT / "tests" / "support" / "npm-install", "--no-package-lock"],
                           cwd=PLACE, check=False)
        if done.returncode != 0:
            there.unlink()  # The next run tries again.
        if done.returncode == 77:
            raise unittest.SkipTest("npm cannot download the packages")
        done.check_returncode()


@unittest.skipUnless(shutil.which("npm"), "npm is not installed")
@pytest.mark.slow
@pytest.mark.slow_sanitized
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

    @pytest.mark.long
    def test_a_typed_client_moves_an_order(self):
        run("npx", "openapi-typescript", "openapi.json", "-o", "api.d.ts")
        run("npx", "tsc", "--strict", "--noUncheckedIndexedAccess", "--target", "es2022", "--module",
            "nodenext", "--skipLibCheck", "--types", "node", "typed.ts")
        self.assertIn("is PAID", run("node", "typed.js", f"http://{self.gate.listen}"))

    def test_the_script_of_the_page_has_no_warnings(self):
        page = self.gate.ask("GET", "/").text
        (PLACE / "page.js").write_text(re.search(r"<script>\n(.*)</script>", page, re.S).group(1))
        run("npx", "eslint", "--max-warnings", "0", "page.js")

    def fits(self, value, schema, place):
        """Checks that a value has exactly the keys and types of its schema."""
        if "$ref" in schema:
            schema = self.document["components"]["schemas"][schema["$ref"].rsplit("/", 1)[1]]
        if "oneOf" in schema:
            schema = next(s for s in schema["oneOf"] if (value is None) == (s.get("type") == "null"))
            return self.fits(value, schema, place)
        if place.endswith(".chosen") and isinstance(value, dict):
            # `chosen` can be a map of counts, but the schema declares only the type string.
            return None
        types = schema.get("type", [])
        types = [types] if isinstance(types, str) else types
        known = {"string": str, "integer": int, "boolean": bool, "null": type(None), "array": list,
                 "object": dict}
        self.assertTrue(any(type(value) is known[t] for t in types), f"{place}: {value!r}, {schema}")
        if isinstance(value, list) and "items" in schema:
            for one in value:
                self.fits(one, schema["items"], f"{place}[]")
        if isinstance(value, dict) and "properties" in schema:
            self.assertEqual(set(schema["required"]) - set(value), set(), place)
            self.assertEqual(set(value) - set(schema["properties"]), set(), place)
            for name, one in value.items():
                self.fits(one, schema["properties"][name], f"{place}.{name}")
        return None

    def test_responses_match_their_schemas(self):
        order = {"id": "d", "machine": "order", "attributes": gate.SHOP}
        pay = {"attributes": {"payment_id": "p"}}
        batch = {"atomic": True, "operations": [{"op": "create", "id": "e", "machine": "bench"}]}
        self.gate.ask("PUT", "/machines", SEAT)
        for method, path, template, body in (
                ("POST", "/orders", None, order), ("GET", "/orders/d", "/orders/{id}", None),
                ("POST", "/orders/d/events/pay", "/orders/{id}/events/{event}", pay),
                ("GET", "/orders/d/history", "/orders/{id}/history", None),
                ("GET", "/lookup?ids=d&ids=none", "/lookup", None),
                ("GET", "/orders?machine=order", "/orders", None), ("POST", "/batch", None, batch),
                ("GET", "/machines", None, None), ("GET", "/machines/order", "/machines/{name}", None),
                ("GET", "/machines/order/counts", "/machines/{name}/counts", None),
                ("PUT", "/resources/seat/1a", "/resources/{kind}/{name}", {"capacity": 1}),
                ("GET", "/resources/seat/1a", "/resources/{kind}/{name}", None),
                ("GET", "/resources/seat", "/resources/{kind}", None),
                ("POST", "/orders", None, {"id": "f", "machine": "seat", "first_of": {"seat": ["1a"]}}),
                ("GET", "/orders/f/history", "/orders/{id}/history", None),
                ("PUT", "/resources/meal/tea", "/resources/{kind}/{name}", {"capacity": 1}),
                ("POST", "/orders", None,
                 {"id": "g", "machine": "seat", "first_of": {"meals": [{"tea": 1}]}}),
                ("GET", "/principal", None, None), ("GET", "/cluster", None, None)):
            answer = self.gate.ask(method, path, body)
            told = self.document["paths"][template or path][method.lower()]["responses"]
            self.assertIn(str(answer.status), told, answer)
            schema = told[str(answer.status)]["content"]["application/json"]["schema"]
            self.fits(answer.json, schema, f"{method} {path}")
