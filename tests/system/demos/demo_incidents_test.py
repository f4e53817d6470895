"""
Goal: the books and the `never` rules of each demo hold after wrong events and the incident runbook.
Method: run a demo's backend, providers and people with one node. The first order gets the wrong event while
the backend runs, which acts on it. The second gets it after the backend has stopped, and the third gets
the same event rightfully. The people then finish all orders, and the demo audits itself.
"""

import asyncio
import os
import sys
import unittest
from importlib import import_module
from unittest import mock

import harness
from harness import ROOT
from system.demos.demo import DEMOS
from system.demos.runbook import Operator, check_never
from system.manual import reader


CUSTOMERS = 3


class Incident(unittest.IsolatedAsyncioTestCase):
    name = None

    async def asyncSetUp(self):
        asyncio.get_running_loop().set_debug(False)
        cluster = harness.Cluster(f"incident-{self.name}", nodes=1, options=["--access"])
        self.addCleanup(cluster.end)
        folder, variables = reader.prepare(cluster)
        self.operator = Operator(folder, dict(variables, QUORDER_TOKEN_FILE="../admin.token"))
        self.enterContext(mock.patch.object(sys, "path", [str(ROOT / "cluster/examples"), *sys.path]))
        self.enterContext(mock.patch.dict(os.environ, QUORDER_BUILD=str(harness.BUILD),
                                          PYTHONPATH=f"{sys.path[0]}:{variables['PYTHONPATH']}"))
        await self.start_stage(cluster)
        await self.start("owners", "/readyz")
        self.backend = await self.start("backend")
        for number in range(CUSTOMERS):
            await self.people.arrive(self.world, number)

    async def start_stage(self, cluster):
        import uvicorn
        from demos.stage import hosts, outside, play, world  # These read QUORDER_BUILD.

        self.play, self.people = play, import_module(f"demos.{self.name}.people")
        self.enterContext(mock.patch.dict(self.people.HABITS, clear=True))
        offsets = {program: offset for offset, program in enumerate(hosts.OFFSETS, 10)}
        self.enterContext(mock.patch.multiple(hosts, NODES=(1,), OFFSETS=offsets))
        self.hosts = hosts.Hosts(self.name, cluster.directory, cluster.base)
        self.hosts.local = mock.AsyncMock()  # The harness has started the node.
        await self.hosts.start_cluster()
        self.world, self.q = world.World(self.hosts), self.hosts.q
        self.addAsyncCleanup(self.q.close)
        self.addAsyncCleanup(self.world.http.aclose)
        api = outside.Outside(self.world, self.people.SHOWN, is_check=False).api
        server = uvicorn.Server(uvicorn.Config(api, port=self.hosts.ports["outside"], log_config=None))
        self.addAsyncCleanup(asyncio.wait_for, asyncio.create_task(server.serve()), harness.HANG)
        self.addCleanup(setattr, server, "should_exit", True)

    async def start(self, name, path="/"):
        process = self.enterContext(harness.Process(self.hosts.programs()[name], cwd=self.hosts.data,
                                                    log=self.hosts.data / f"{name}.log", server=True))
        self.addCleanup(process.kill)
        await self.world.request("GET", self.hosts.urls[name] + path)
        return process

    async def finish(self, **unfinished):
        """Lets the people and the backend work until they are done. `unfinished` narrows their states."""
        with mock.patch.dict(self.people.UNFINISHED, unfinished):
            self.assertEqual(await self.play.finish(self.world, self.people), [])

    async def orders(self):
        return [order async for order in self.q.orders(self.people.SHOWN)]

    async def go_wrong(self, event, unfinished):
        """Returns the receipts of the two wrong events and the rightful one. The backend is then stopped."""
        await self.finish(**unfinished)
        first, second, third = await self.orders()
        receipt = await self.q.send(first.id, event)
        await self.finish(**unfinished)
        self.backend.kill()
        self.backend.wait()
        return [receipt, await self.q.send(second.id, event), await self.q.send(third.id, event)]

    async def resume(self):
        """Returns the audit after all orders have ended."""
        await self.check_rules()
        self.operator.start_consumers()
        await self.start("backend")
        await self.finish()
        await self.check_rules()
        return await self.people.audit(self.world, CUSTOMERS)

    async def check_rules(self):
        for order in await self.orders():
            linked = {alias: await self.q.get(order.attributes[name]) if name else order
                      for alias, name in self.aliases.items()}
            for file in self.rules:
                check_never(ROOT / DEMOS / self.name / file, linked)

    async def check_books(self, audit, receipts, states):
        for name, (ours, theirs) in audit.items():
            self.assertEqual(ours, theirs, name)
        self.assertEqual([(await self.q.get(receipt.id)).state for receipt in receipts], states)


class Shop(Incident):
    name, rules = "shop", ("order@2.yaml", "order-tracking.yaml", "transfer.yaml")
    aliases = {"o-1": None, "o-1.tracking.1": "tracking", "o-1.capture.1": "capture"}

    async def test_wrong_cancellations(self):
        receipts = await self.go_wrong("cancel", {"order": ["CREATED"], "order-tracking": ["CONFIRMED"]})
        self.operator.undo(receipts[:2], "staff", "--end transfer=VOID --restart PAID")
        self.assertEqual(self.operator.skipped, {receipts[0].id: "moved_on"})
        self.assertEqual(self.operator.consumers, ["mail"])
        audit = await self.resume()
        audit["messages"][0][receipts[1].id] -= 1  # The undone cancellation gets no mail.
        await self.check_books(audit, receipts, ["CANCELLED", "COMPLETED", "CANCELLED"])


class Meals(Incident):
    name, rules = "meals", ("meal.yaml",)
    aliases = {"m-1": None, "p-1": "charge", "m-1.trip.2": "trip"}

    async def test_wrong_cancellations_on_the_way(self):
        receipts = await self.go_wrong("cancel", {"meal": ["PLACED", "COOKING", "READY"],
                                                  "trip": ["OFFERED", "ACCEPTED"]})
        self.operator.undo(receipts[:2], "staff", "--end notice=DROPPED --leave notice=SENT "
                                                  "--restart ON_THE_WAY --restart CAPTURED")
        self.assertEqual(self.operator.skipped, {receipts[0].id: "moved_on"})
        self.assertEqual(self.operator.consumers, ["dispatch"])
        audit = await self.resume()
        audit["messages"][0][receipts[1].id] -= 1  # The undo has dropped the notice of the cancellation.
        await self.check_books(audit, receipts, ["CANCELLED", "DELIVERED", "CANCELLED"])


class Books(Incident):
    """This demo moves no money itself, but a consumer asks order management for refunds."""

    name, rules, aliases = "books", ("delivery.yaml",), {"d-1": None}

    async def test_deliveries_are_given_up(self):
        self.people.HABITS.update(dict.fromkeys(range(CUSTOMERS), "DAMAGED"))
        receipts = await self.go_wrong("give_up", {"delivery": ["CREATED", "PICKED_UP", "DELIVERY_FAILED"]})
        self.operator.undo(receipts[:2], "staff", "--restart PENDING_BY_OPERATOR", status=0,
                           refunded=[f"delivery-{purchase}" for purchase in self.refunded()])
        self.assertEqual(self.operator.consumers, ["order-management"])
        audit = await self.resume()
        self.assertEqual(len(self.refunded()), 2)
        for purchase in self.refunded():  # The audit expects that every purchase is delivered.
            del audit["money"][1][purchase], audit["messages"][1][purchase]
        await self.check_books(audit, receipts, ["GIVEN_UP", "REPLACED", "GIVEN_UP"])

    async def test_the_partner_repeats_an_undone_report(self):
        await self.finish(delivery=["CREATED", "PICKED_UP"])
        events = [event async for event in self.q.history("delivery-000000")]
        self.operator.undo(events[-1:], "backend", "--restart PICKED_UP --id delivery-000000", status=0)
        self.assertEqual(self.operator.restored, {"delivery-000000"})
        await self.people.act(self.world, await self.q.get("delivery-000000"))
        self.assertEqual((await self.q.get("delivery-000000")).state, "DELIVERED")

    async def test_steps_that_recur_after_an_undo_reach_the_partner(self):
        async def send(event, **attributes):
            receipt = await self.q.send("delivery-000000", event, **attributes)
            await self.finish(delivery=["DELIVERY_FAILED"])
            return receipt

        async def undo(receipt, options):
            await asyncio.to_thread(self.operator.undo, [receipt], "staff", options, status=0)
            self.operator.start_consumers()

        await undo(await send("correct_address", address="Wrong Road 1"), "--restart CREATED")
        await send("correct_address", address="Mill Road 1")
        self.assertEqual(self.world.sums("redirect"), {"delivery-000000": 2})
        self.people.HABITS[0] = "DAMAGED"
        await self.finish(delivery=["CREATED", "PICKED_UP", "DELIVERY_FAILED"])
        await undo(await send("try_again"), "--restart PENDING_BY_OPERATOR --end delivery=REPLACED")
        await send("try_again")
        self.assertEqual(len(self.world.sums("parcel")), CUSTOMERS + 2)

    def refunded(self):
        rows = self.world.db.execute("SELECT about FROM records WHERE text LIKE '%Refund%'")
        return [purchase for purchase, in rows]
