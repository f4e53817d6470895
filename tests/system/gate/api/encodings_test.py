"""
Goal: the gateway accepts the default encodings of PHP and Ruby where they are unambiguous.
Method: compare the responses with those to the usual encodings.
"""

import uuid

from harness import gate


class Encodings(gate.GateTest):
    nodes = 1
    machines = ("bench", "order")

    @classmethod
    def prepare_cluster(cls) -> None:
        super().prepare_cluster()
        for order in "a", "b":
            cls.gate.ask("POST", "/orders", {"id": order, "machine": "order", "attributes": gate.SHOP})

    def ids(self, path: str) -> list[str | None]:
        answer = self.gate.ask("GET", path)
        self.assertEqual(answer.status, 200, answer)
        return [order and order["id"] for order in answer.json["orders"]]

    def test_booleans(self) -> None:
        path = "/orders?machine=order&match=customer_id=c-7&descending="
        self.assertEqual((self.ids(f"{path}0"), self.ids(f"{path}1")), (["a", "b"], ["b", "a"]))
        for value in "2", "01", "", "1&descending=false":
            self.assertEqual(self.gate.ask("GET", path + value).json["field"], "descending")

    def test_lists(self) -> None:
        for query in "ids[0]=b&ids[1]=a", "ids%5B7%5D=b&ids%5B2%5D=a", "ids[]=b&ids[]=a":
            self.assertEqual(self.ids(f"/lookup?{query}"), ["b", "a"])
        for name in "ids[", "ids[x]", "ids[0][0]", "ids[-1]", "[0]", "min_seq[0]", "x" * 100 + "[]":
            self.assertEqual(self.gate.ask("GET", f"/lookup?ids=a&{name}=1").json["field"], name)

    def test_the_longest_list(self) -> None:
        query = "&".join(f"ids%5B{n}%5D={uuid.UUID(int=n)}" for n in range(256))
        self.assertEqual(self.ids(f"/lookup?{query}"), [None] * 256)

    def test_the_next_page_of_a_list(self) -> None:
        link = self.gate.ask("GET", "/orders?machine=order&match[0]=customer_id=c-7&limit=1").headers["Link"]
        self.assertEqual(self.ids(link[1:link.index(">")]), ["b"])

    def test_empty_attributes(self) -> None:
        for attributes, replayed in ([], False), ({}, True):
            order = {"machine": "bench", "attributes": attributes}
            answer = self.gate.ask("POST", "/orders", order, Idempotency_Key="k")
            self.assertIs(answer.json["replayed"], replayed)
        self.gate.ask("PUT", "/consumers/mail", {"from_seq": 1})
        lease = self.gate.ask("POST", "/consumers/mail/take", []).json["lease"]
        for path, body in ("/batch", {"atomic": True}), ("/consumers/mail/done", {"lease": lease}):
            operation = {"op": "create", "id": path, "machine": "bench", "attributes": []}
            answer = self.gate.ask("POST", path, {**body, "operations": [operation]})
            self.assertEqual(answer.json["results"][0]["receipt"]["id"], path)

    def test_an_empty_value_stays_a_list(self) -> None:
        attributes = {**gate.SHOP, "customer_id": "c-8", "items": []}
        self.gate.ask("POST", "/orders", {"id": "c", "machine": "order", "attributes": attributes})
        self.assertEqual(self.gate.ask("GET", "/orders/c").json["attributes"], attributes)

    def test_an_empty_match_erases_nothing(self) -> None:
        answer = self.gate.ask("POST", "/forget", {"machine": "order", "match": []})
        self.assertEqual(answer.status, 400, answer)
