"""quorder-gate as programs use it: every route with every parameter, header, status and key."""

import http.client
import json
import pathlib
import urllib.parse

import kit

HERE = pathlib.Path(__file__).parent
RECEIPT = "id machine machine_version event from to version seq at epoch replayed"
ORDER = ("id machine machine_version state version attributes created_at updated_at entered_at seq "
         "final allowed deadline")
EVENT = ("seq kind epoch id machine machine_version shard version event from to at actor reason "
         "request_id trace attributes")
SINCE = 1767225600000000
DAY = "2026-01-01T00:00:00.000000Z"  # SINCE as a string.


class Gateway:
    """Checks the gateway at `address`. `faults` describes differences; `checks` is the number of checks."""

    def __init__(self, address):
        self.address = address
        self.checks = 0
        self.faults = []
        self.headers = {}  # Of the last answer.
        self.always = {}  # Headers of every request.

    def connect(self, timeout):
        return http.client.HTTPConnection(self.address, timeout=timeout)

    def hold(self, is_so, what):
        self.checks += 1
        if not is_so:
            self.faults.append(f"gate: {what}")

    def has(self, what, found, keys):
        missing = [key for key in keys.split() if key not in found]
        self.hold(not missing, f"{what} has no {', '.join(missing)}: {str(found)[:200]}")

    def ask(self, status, keys, line, body=None, headers=None, **query):
        """Sends a request; `line` is, for example, "GET /path". If the answer is JSON, it must have `keys`
        and is returned as a map, otherwise as bytes."""
        method, path = line.split()
        if query:
            path += "?" + urllib.parse.urlencode(query, doseq=True)
        body = json.dumps(body).encode() if isinstance(body, dict) else body
        asked = self.connect(20)
        asked.request(method, path, body, {**self.always, **(headers or {})})
        answer = asked.getresponse()
        self.headers = answer.headers
        found = answer.read()
        asked.close()
        self.hold(answer.status == status, f"{method} {path}: {answer.status}, not {status}: {found[:300]}")
        if not found or "json" not in answer.headers.get("Content-Type", ""):
            return found
        found = json.loads(found)
        self.has(line, found, keys)
        return found

    def refused(self, status, code, keys, line, body=None, headers=None, **query):
        found = self.ask(status, f"title status detail code applied {keys}", line, body, headers, **query)
        self.hold(found.get("code") == code and found.get("applied") is False, f"{line}: {found}")
        self.hold(self.headers["Content-Type"] == "application/problem+json", "the type of a problem")

    # -- Routes ------------------------------------------------------------------------------------

    def test_machines(self):
        meal = (HERE / "meal.yaml").read_text()
        put = self.ask(200, "machine version checksum changed warnings", "PUT /machines", meal.encode())
        self.has("a warning", put["warnings"][0], "line column why")
        self.ask(200, "changed", "PUT /machines", (HERE / "ride.yaml").read_bytes(),
                 {"traceparent": "t", "Prefer": "wait=5"})
        self.refused(400, "invalid_machine", "line column why", "PUT /machines", b"machine: x\n")
        found = self.ask(200, "machine version checksum source outline", "GET /machines/kit.meal", version=1)
        self.hold(found["source"] == meal, "another source")
        self.has("an outline", found["outline"], "description initial states ways attributes")
        self.has("a state", found["outline"]["states"][0], "name final")
        self.has("a way", found["outline"]["ways"][0], "from event to requires accepts after")
        self.has("an attribute", found["outline"]["attributes"][0], "name type")
        found = self.ask(200, "machines", "GET /machines", times="iso")["machines"][0]
        self.has("a machine", found, "machine versions")
        self.has("a version", found["versions"][0], "version checksum at")
        for more in ({}, {"version": 1, "direction": "down", "conditions": "false"}):
            found = self.ask(200, "", "GET /machines/kit.meal/graph.svg", **more)
            self.hold(b"<svg" in found and b"ORDERED" in found, "no picture")
        self.refused(404, "not_found", "what", "GET /machines/none")

    def test_orders(self):
        body = {"id": "g-1", "machine": "kit.meal", "machine_version": 1, "since": DAY, "reason": "r",
                "attributes": {"customer": "c-7", "table": 1}}
        headers = {"Idempotency-Key": "k-1", "Quorder-Actor": "eva", "traceparent": "t-1", "Prefer": "wait=5"}
        first = self.ask(201, RECEIPT, "POST /orders", body, headers)
        self.hold((self.headers["ETag"], self.headers["Location"]) == ('"1"', "/orders/g-1"), self.headers)
        again = self.ask(201, RECEIPT, "POST /orders", dict(body, request_id="k-1", actor="eva", trace="t-1"))
        self.hold(again == dict(first, replayed=True), f"a repeat: {again}")
        made = self.ask(201, RECEIPT, "POST /orders", {"machine": "kit.meal", "attributes": {"customer": "c-8"}},
                        {"Idempotency-Key": "k-2"})
        same = self.ask(201, RECEIPT, "POST /orders", {"machine": "kit.meal", "attributes": {"customer": "c-8"}},
                        {"Idempotency-Key": "k-2"})
        self.hold(made["id"] == same["id"] and same["replayed"], f"an order without an id: {same}")
        order = self.ask(200, f"{ORDER} applied_seq", "GET /orders/g-1", times="iso", min_seq=first["seq"])
        self.hold(order["created_at"] == DAY and self.headers["ETag"] == '"1"', f"times=iso: {order}")
        order = self.ask(200, ORDER, "GET /orders/g-1", consistency="local", as_of=first["at"],
                         timeout_ms=4000, trace="t")
        self.hold(order["created_at"] == SINCE, f"since: {order}")
        self.hold(self.ask(200, "", "HEAD /orders/g-1") == b"", "HEAD with a body")
        self.ask(204, "", "OPTIONS /orders/g-1")
        moved = self.ask(200, RECEIPT, "POST /orders/g-1/events/seat", {"attributes": {"table": 2}},
                         {"If-Match": '"1"'})
        self.hold(moved["version"] == 2, f"an event: {moved}")
        self.ask(200, RECEIPT, "POST /orders/g-1/events/seat", None, {"If-Match": "*"})
        self.refused(412, "version_conflict", "version state", "POST /orders/g-1/events/seat",
                     headers={"If-Match": '"1"'})
        self.refused(409, "version_conflict", "version state", "POST /orders/g-1/events/seat",
                     {"expect_state": "SERVED"})
        self.refused(409, "invalid_transition", "from event allowed", "POST /orders/g-1/events/serve")
        page = self.ask(200, "events more applied_seq", "GET /orders/g-1/history", from_version=2,
                        descending="true", limit=1)
        self.has("an event", page["events"][0], EVENT)
        event = self.ask(200, "events", "GET /orders/g-1/history")["events"][0]
        self.hold((event["actor"], event["trace"], event["request_id"]) == ("eva", "t-1", "k-1"), f"{event}")
        amend = {"reason": "by hand", "state": "COOKING", "machine_version": 1, "attributes": {"table": 3}}
        self.ask(200, ORDER, "POST /orders/g-1/amend", dict(amend, dry_run=True))
        amended = self.ask(200, RECEIPT, "POST /orders/g-1/amend",
                           dict(amend, expect_version=3, actor="op", request_id="a"))
        self.hold(amended["to"] == "COOKING", f"an amendment: {amended}")

    def test_lists(self):
        operations = [{"op": "create", "id": f"g-{n}", "machine": "kit.meal",
                       "attributes": {"customer": f"c-{n}"}} for n in (2, 3, 4)]
        done = self.ask(200, "results", "POST /batch", {"atomic": True, "operations": operations,
                                                        "request_id": "b"})
        self.has("a result", done["results"][0]["receipt"], RECEIPT)
        done = self.ask(200, "results", "POST /batch", {"atomic": False, "operations": [
            {"op": "transition", "id": "g-2", "event": "serve"}]})
        self.has("a refused operation", done["results"][0], "error")
        page = self.ask(200, "orders cursor applied_seq", "GET /orders", machine="kit.meal", state="ORDERED",
                        limit=1, entered_after=SINCE, entered_before="2999-01-01T00:00:00Z")
        self.has("an order of a list", page["orders"][0], ORDER)
        following = self.headers.get("Link", "")
        self.hold(following.endswith('; rel="next"') and page["cursor"], f"Link: {following}")
        page = self.ask(200, "orders", f"GET {following[1:following.index('>')]}")
        self.hold(len(page["orders"]) == 1, f"the next page: {page}")
        for wanted, more in ((["g-3"], {"match": ["customer=c-3"]}), (["g-1"], {"states": "COOKING,SERVED"}),
                             (["g-4", "g-3"], {"state": "ORDERED", "descending": "true", "limit": 2})):
            page = self.ask(200, "orders cursor", "GET /orders", machine="kit.meal", **more)
            self.hold([one["id"] for one in page["orders"]] == wanted, f"GET /orders {more}: {page}")
        self.ask(200, "", "POST /orders/g-4/events/seat", {"attributes": {"code": "x"}})
        page = self.ask(200, "orders", "GET /orders", machine="kit.meal", attribute="code", value="x")
        self.hold([one["id"] for one in page["orders"]] == ["g-4"], f"by a unique value: {page}")
        found = self.ask(200, "machine states total complete applied_seq", "GET /machines/kit.meal/counts",
                         match="customer=c-3")
        self.hold((found["states"]["ORDERED"], found["total"]) == (1, 1), f"counts: {found}")
        take = {"machine": "kit.meal", "state": "ORDERED", "event": "cook", "match": {"customer": "c-3"},
                "attributes": {"cook": "eva"}, "actor": "eva", "limit": 1, "wait_ms": 10}
        taken = self.ask(200, "orders", "POST /take", take)["orders"]
        self.hold([one["id"] for one in taken] == ["g-3"], f"POST /take: {taken}")
        page = self.ask(200, "refusals cursor applied_seq", "GET /refusals", machine="kit.meal", id="g-1",
                        codes="invalid_transition,version_conflict", limit=1)
        self.has("a refusal", page["refusals"][0], "at id event code details actor request_id")

    def test_resources(self):
        found = self.ask(200, "capacity held", "PUT /resources/seat/door", {"capacity": 2, "expect_capacity": 0})
        self.hold(found["capacity"] == 2, f"a capacity: {found}")
        self.refused(409, "version_conflict", "capacity", "PUT /resources/seat/door",
                     {"capacity": 3, "expect_capacity": 9})
        self.ask(201, "", "POST /orders", {"id": "g-ride", "machine": "kit.ride"})
        moved = self.ask(200, f"{RECEIPT} chosen", "POST /orders/g-ride/events/go", {
            "first_of": {"driver": ["zoe", "max"]}, "attributes": {"seats": {"door": 1}}})
        self.hold(moved["chosen"] == "zoe", f"first_of: {moved}")
        found = self.ask(200, "name capacity held available held_by", "GET /resources/driver/zoe")
        self.hold(found["held_by"] == "g-ride", f"a resource: {found}")
        found = self.ask(200, "resources cursor applied_seq", "GET /resources/seat", limit=5, consistency="local")
        self.has("a resource of a list", found["resources"][0], "name capacity held available")

    def test_cluster(self):
        found = self.ask(200, "cluster_id node_id leader term epoch shards members digest store uptime_s "
                         "transitions_per_s", "GET /cluster")
        self.has("a member", found["members"][0], "id address role state applied_index committed_index lag "
                 "disk_free disk_reserve")
        self.has("a digest", found["digest"], "index value")
        self.hold(b"<html" in self.ask(200, "", "GET /").lower(), "no page for people")

    def test_errors(self):
        self.refused(400, "bad_request", "field", "POST /orders", {"machine": "kit.meal", "no": 1})
        self.refused(400, "bad_request", "", "POST /orders", b"{")
        self.refused(400, "bad_request", "", "POST /orders/g-1/events/seat", {"request_id": "a"},
                     {"Idempotency-Key": "b"})
        self.refused(404, "not_found", "what", "GET /orders/none")
        self.ask(404, "status detail", "GET /none")
        self.ask(405, "status detail", "DELETE /orders")
        self.hold("GET" in self.headers.get("Allow", ""), "Allow")
        self.refused(409, "already_exists", "version state", "POST /orders", {
            "id": "g-1", "machine": "kit.meal", "attributes": {"customer": "c"}})
        self.refused(422, "invalid_attribute", "attribute why", "POST /orders", {"machine": "kit.meal"})
        self.ask(403, "status detail", "GET /cluster", headers={"Origin": "http://other.example"})
        self.ask(200, "", "GET /cluster", headers={"Origin": "https://shop.example"})
        self.hold(self.headers.get("Access-Control-Allow-Origin") == "https://shop.example", "--allow-origin")

    def test_feed(self):
        """Reads the first event, then the second one on a new connection with `Last-Event-ID`."""
        seen = []
        for last in (None, "of the first"):
            asked = http.client.HTTPConnection(self.address, timeout=5)
            headers = {"Last-Event-ID": seen[0][0]} if last else {}
            asked.request("GET", "/feed?from_seq=1&id=g-1&machine=kit.meal&state=ORDERED,COOKING&times=iso",
                          headers=headers)
            answer = asked.getresponse()
            self.hold(answer.headers["Content-Type"].startswith("text/event-stream"), "the type of the feed")
            found = {}
            for line in answer:  # The feed is endless. Stop after an event, or without one after 50 lines.
                key, _, value = line.decode().rstrip("\n").partition(": ")
                found[key] = value
                if key == "data" or len(found) > 50:
                    break
            self.hold(found["event"] == "order", f"feed: {found}")
            event = json.loads(found["data"])
            self.has("an event of the feed", event, EVENT)
            self.hold(found["id"] == f"{event['epoch']}-{event['seq']}", f"an id of the feed: {found}")
            seen.append((found["id"], event["version"]))
            asked.close()
        self.hold([version for _, version in seen] == [1, 2], f"the feed after Last-Event-ID: {seen}")

    def check(self):
        self.run(self.test_machines, self.test_orders, self.test_lists, self.test_resources, self.test_cluster,
                 self.test_errors, self.test_feed)

    def run(self, *tests):
        for test in tests:
            try:
                test()
            except (kit.Failed, KeyError, TypeError, IndexError, ValueError, OSError, StopIteration,
                    http.client.HTTPException) as error:
                self.hold(False, f"{test.__name__}: {type(error).__name__}: {error}")
