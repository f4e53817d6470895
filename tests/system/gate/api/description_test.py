"""
Goal: /openapi.json declares the token and describes rare responses, and the harness notices violations.
Method: provoke responses, which harness/openapi.py validates as in every test; give it altered ones.
"""

import dataclasses
import json
import socket

import harness
from harness import gate, openapi
from harness.recordings import Response
from system.gate import market

# This machine and its orders have optional keys that other tests rarely produce.
SEAT = """
machine: seat
version: 1
initial: HELD
forget: 90d
attributes:
  seat: {type: string}
  rows: {type: list}
  meals: {type: counts}
  phone: {type: string, indexed: loose, personal: true}
resources: {seat: seat, row: rows, meal: meals}
states:
  HELD: {holds: [seat, row, meal], timeouts: [{after: 1d, event: remind}, {after: 2d, event: leave}]}
  FREE: {final: true}
events: {remind: {from: HELD}, leave: {from: HELD, to: FREE}}
"""


def take_responses(gateway: gate.Gate, count: int) -> list[Response]:
    """Waits for the next responses of the recording, and validates them."""
    found: list[Response] = []
    harness.eventually(lambda: found.extend(gateway.recording.take_responses()) or len(found) >= count)
    assert not [one for response in found for one in openapi.violations(gateway.recording, response)]
    return found


class Responses(gate.GateTest):
    nodes = 1

    def test_choices_and_resources_with_both_formats_of_times(self) -> None:
        self.gate.ask("PUT", "/machines", SEAT)
        self.gate.ask("PUT", "/resources/meal/tea", {"capacity": 1})
        for name, choice in ("seat", "1a"), ("rows", ["2", "3"]), ("meals", {"tea": 1}):
            order = {"id": name, "machine": "seat", "first_of": {name: [choice]}}
            self.assertEqual(self.gate.ask("POST", "/orders", order).json["chosen"], choice)
        for path in ("/orders/meals/history?", "/lookup?ids=seat&ids=none&", "/machines/seat?", "/cluster?",
                     "/resources/seat?", "/resources/seat/1a?", "/resources/meal/tea/history?"):
            for times in "us", "iso":
                self.assertEqual(self.gate.ask("GET", f"{path}times={times}").status, 200, path)

    def test_each_document_offers_the_times_that_it_describes(self) -> None:
        for query, times, kind in ("", "us", "integer"), ("?times=iso", "iso", "string"):
            document = self.gate.ask("GET", f"/openapi.json{query}").json
            offered = document["paths"]["/orders"]["post"]["parameters"][-1]
            self.assertEqual((offered["schema"]["enum"], offered["required"]), ([times], bool(query)))
            self.assertEqual(document["components"]["schemas"]["Receipt"]["properties"]["at"]["type"], kind)

    def test_the_harness_rejects_altered_responses(self) -> None:
        receipt = self.gate.ask("POST", "/orders", {"machine": "bench"}).json
        valid = Response("POST", "/orders", "", 201, {"content-type": "application/json"})

        def violations(body: object, **changes: object) -> str:
            response = dataclasses.replace(valid, body=json.dumps(body).encode(), **changes)
            return "\n".join(openapi.violations(self.gate.recording, response))

        self.assertEqual(violations(receipt), "")
        self.assertIn("not of type 'integer'", violations({**receipt, "seq": True}))
        self.assertIn("$.chosen", violations({**receipt, "chosen": 1}))
        self.assertIn("'colour' was unexpected", violations({**receipt, "colour": 1}))
        self.assertIn("required property", violations({}))
        self.assertIn("not of type 'string'", violations(receipt, times="iso"))
        self.assertIn("status is not described", violations(receipt, status=202))
        self.assertIn("status is not described", violations(receipt, path="/unknown"))
        self.assertIn("media type", violations(receipt, status=400))

    def test_the_harness_records_pipelined_and_unreadable_requests(self) -> None:
        gateway = gate.Gate(self.cluster, port=11)
        take_responses(gateway, 2)  # The documents.
        requests = "HEAD /machines", "OPTIONS /orders", "GET /none", "GET /feed"
        pipelined = "".join(f"{one} HTTP/1.1\r\nHost: [::1]\r\n\r\n" for one in requests)
        for text, statuses in (pipelined, [200, 204, 404, 200]), ("GET /" + "x" * 40000, [414]):
            with socket.create_connection(("127.0.0.1", gateway.port)) as client:
                client.sendall(text.encode())
                self.assertEqual([one.status for one in take_responses(gateway, len(statuses))], statuses)


class Security(market.MarketTest):
    def test_operations_declare_their_token(self) -> None:
        token, none = {"token": []}, {}
        for gateway, security in (self.gate, [token]), (self.other_gate(), [token, none]):
            document = gateway.ask("GET", "/openapi.json").json
            scheme = document["components"]["securitySchemes"]["token"]
            self.assertEqual((scheme["type"], scheme["scheme"]), ("http", "bearer"))
            self.assertEqual(gateway.ask("GET", "/orders/none").status, 401)
            for path, expected in ("/orders/{id}", security), ("/feed", [token, none]), ("/livez", []):
                self.assertEqual(document["paths"][path]["get"]["security"], expected, path)

    def test_the_harness_records_https(self) -> None:
        gateway = self.other_gate("--owners", tls=True)
        self.assertEqual([one.path for one in take_responses(gateway, 1)], ["/openapi.json"])
