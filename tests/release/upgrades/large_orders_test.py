"""
Goal: until `cluster upgrade`, this build refuses large orders exactly as 0.8.0 does, and says how to allow
them. Afterwards it accepts them.
Method: members of both releases execute the same refusals, under a leader of each release.
"""

import harness
from harness import BUILD, eventually
from release import updates
from system.orders.large_test import BASKET, counts, filled

RELEASE = "96caf32f"  # The last release with 16,384 bytes and 256 names.
pytestmark = updates.needs(RELEASE)

MAPPED = BASKET.replace("basket", "mapped").replace("next:  {type: string}",
                                                    "next:  {type: string}\n  extra: {type: map}")
MORE = {"more": {"b": 1}}
# Each request with its error and details.
REQUESTS = (
    ("order.create", {"id": "names", "machine": "basket", "attributes": {"goods": counts(257)}},
     204, {"attribute": "goods", "why": "type"}),
    ("order.create", {"id": "import", "machine": "basket", "state": "FULL",
                      "attributes": {"goods": counts(257)}},
     204, {"attribute": "goods", "why": "type"}),
    ("order.create", {"id": "bytes", "machine": "basket", "attributes": filled("note", 16385)},
     100, {"field": "attributes", "limit": 16384}),
    ("order.transition", {"id": "full", "event": "pass", "attributes": MORE}, 204, {"why": "max"}),
    ("order.transition", {"id": "full", "event": "add", "attributes": MORE}, 204, {"why": "max"}),
    ("order.transition", {"id": "full", "event": "double"}, 100, {"field": "attributes", "limit": 16384}),
    ("order.amend", {"id": "full", "reason": "r", "attributes": {"more": counts(257)}},
     204, {"attribute": "more", "why": "type"}),
    ("order.amend", {"id": "mapped", "reason": "r", "machine_version": 2},
     204, {"attribute": "extra", "why": "type"}))


class LargeOrders(updates.Updates):
    release = RELEASE
    machines = (BASKET, MAPPED)

    def limit(self, n):
        return self.cluster.call(n, "hello", protocol=1)["limits"]["attributes"]

    def refusals(self, n):
        """Sends all requests to node n. Returns the messages."""
        messages = []
        with self.cluster.at(n) as client:
            for method, params, number, details in REQUESTS:
                with self.assertRaises(harness.Refused, msg=params["id"]) as caught:
                    client.call(method, **params)
                self.assertEqual(caught.exception.number, number, caught.exception)
                self.assertLessEqual(details.items(), caught.exception.details.items())
                messages.append(caught.exception.text)
        return messages

    def check_members_agree(self):
        self.cluster.digests()
        stored = [self.cluster.call(n, "order.refusals", consistency="local")["refusals"]
                  for n in self.cluster.all()]
        self.assertTrue(stored[0])
        self.assertEqual(stored, stored[:1] * len(stored))

    def test_limits_rise_only_with_the_level(self):
        client = self.enterContext(self.cluster.client())
        client.call("order.create", id="full", machine="basket",
                    attributes={"goods": counts(256), "note": "x" * 9000, "next": "next"})
        client.call("order.create", id="mapped", machine="mapped", attributes={"extra": counts(257)})
        client.call("machine.put",
                    source=MAPPED.replace("version: 1", "version: 2").replace("type: map", "type: counts"))
        new, *old = self.cluster.all()
        self.restart_with(new, BUILD)
        self.lead(old)
        self.refusals(new)
        self.check_members_agree()
        self.lead([new])
        for message in self.refusals(new):
            self.assertIn("`quorderctl cluster upgrade`", message)
        self.check_members_agree()

        for n in old:
            self.restart_with(n, BUILD)
        self.assertEqual(self.limit(new), 16384)
        eventually(self.upgrade)
        self.cluster.caught_up()
        self.assertEqual(self.limit(new), 65535)
        for method, params, _, _ in REQUESTS:
            client.call(method, **params)
        self.check_members_agree()
