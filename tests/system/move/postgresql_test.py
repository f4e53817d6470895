"""
Goal: docs/recipes/from-postgresql.md moves a live shop in and out without changing a value, notifying a past
customer, or losing or repeating a timeout.
Method: run the page's commands against a real PostgreSQL, trade in between, and count every message.
"""

import re

import pytest

import harness
from system.manual import page
from system.move import round_trip
from system.move.recipe import PAGE

pytestmark = pytest.mark.step("brokers")

REFUSED_MOVE = "bash move.sh catch_up && ! psql -q -1 -v ON_ERROR_STOP=1 -f back.sql"


class Move(harness.Test):
    nodes = 1

    def test_round_trip(self):
        with round_trip.prepared(self.cluster, orders=600) as (recipe, server, client):
            recipe.run_through("dropdb")
            recipe.run(page.Command(0, "bash move.sh import --dry-run", ["…without options…"]))
            self.assertEqual(client.call("machine.list")["machines"], [])
            recipe.run(page.Command(0, "truncate -s 0 {sale,remittance,plan}.jsonl; "
                                       "bash move.sh import && echo ok", ["…", "ok"]))
            shop = round_trip.Shop(client, server)
            server.run("INSERT INTO payments SELECT id, 'p-' || status, total FROM orders WHERE id IN (7, 8)")
            round_trip.move_in(recipe, shop, reruns=True)
            self.check_unmatched_payments(client)
            recipe.run(page.Command(0, "jq -r .id review.jsonl", ["plan-7"]))
            self.check_late_import(recipe, client)
            shop.trade()  # Waits for a renewal, so the import must not have paused the timeouts.
            self.check_late_import(recipe, client)
            client.call("order.forget", id="sale-101", reason="requested")
            client.call("order.transition", id="p-30-1", event="record_refund",
                        attributes={"refund_id": "r-1", "refund_cents": 1})
            self.add_foreign_keys(recipe, server)
            round_trip.move_back(recipe, shop, reruns=True)
            self.assertEqual(server.run("SELECT payment FROM refunds"), "p-102-1")
            self.assertFalse(server.run("SELECT order_id FROM order_history GROUP BY 1, status, at "
                                        "HAVING count(*) > 1"))
            recipe.run(page.Command(0, "psql -q -1 -v ON_ERROR_STOP=1 -f back.sql",
                                    ['…"moved.full_history" does not exist', "…"]))
            recipe.run_through("export-all.sh")
            self.assertFalse(recipe.commands)
            round_trip.check_export(recipe)
            self.check_stock_lowered_at_checkout(recipe, server)
            shop.check_messages()
            recipe.run(page.Command(0, "sort exported/forgotten.txt", ["sale-101", "sale-50"]))
            self.check_guards(recipe, server, client)

    def check_unmatched_payments(self, client):
        waiting = client.call("order.list", machine="remittance", state="DEAD")["orders"]
        self.assertCountEqual([one["id"] for one in waiting], ["p-new", "p-cancelled"])
        for payment in waiting:
            sale = payment["attributes"]["sale"]
            self.assertNotIn("payment_id", client.call("order.get", id=sale)["attributes"])
            client.call("order.transition", id=payment["id"], event="dismiss_as_booked",
                        attributes={"sale": sale})

    def check_late_import(self, recipe, client):
        def capacity():
            return client.call("resource.get", kind="stock", names=["sku-1"])["resources"][0]["capacity"]

        before = capacity()
        recipe.run(page.Command(0, "bash move.sh import; echo $?", ["…", "…would reset the stock", "1"]))
        self.assertEqual(capacity(), before)

    def add_foreign_keys(self, recipe, server):
        server.run("ALTER TABLE payments ADD UNIQUE (order_id, id); "
                   "CREATE TABLE refunds (sale bigint, payment text, FOREIGN KEY (sale, payment) "
                   "REFERENCES payments (order_id, id) ON DELETE CASCADE); "
                   "INSERT INTO refunds VALUES (102, 'p-102-1')")
        server.run("CREATE TABLE customers AS SELECT DISTINCT email FROM orders; "
                   "ALTER TABLE customers ADD UNIQUE (email); "
                   "ALTER TABLE orders ADD FOREIGN KEY (email) REFERENCES customers (email)")
        recipe.run(page.Command(0, REFUSED_MOVE, ["…", "…(n@example.com) is not present…"]))
        server.run("INSERT INTO customers VALUES ('n@example.com')")

    def check_stock_lowered_at_checkout(self, recipe, server):
        capacities = server.run("TABLE outgoing.stock ORDER BY 1")
        (views,) = re.findall(r"(?s)```sql\n(CREATE VIEW outgoing.stock.*?)```", PAGE.read_text())
        server.run("UPDATE stock SET on_hand = on_hand - capacity FROM outgoing.reserved WHERE name = sku; "
                   f"DROP VIEW outgoing.stock, moved.stock; {views}")
        self.assertEqual(server.run("TABLE outgoing.stock ORDER BY 1"), capacities)
        recipe.run(page.Command(0, "bash move.sh compare", ["…"]))
        server.run("UPDATE moved.resources SET held = 5 WHERE sku = 'oversold'")
        recipe.run(page.Command(0, "bash move.sh compare", ["…", "reserved: 1 rows differ", "…"]))

    def check_guards(self, recipe, server, client):
        client.call("order.create", id="p-waiting", machine="remittance",
                    attributes={"cents": 1, "currency": "EUR"})
        recipe.run(page.Command(0, REFUSED_MOVE, ["…", "…settle the waiting payments…", "…"]))
        source = (recipe.folder / "sale.yaml").read_text()
        client.call("machine.put", source=source.replace("version: 1", "version: 2"))
        client.call("order.create", id="sale-9999", machine="sale", attributes={"cents": 1})
        recipe.run(page.Command(0, REFUSED_MOVE, ["…", "…unmapped machine or version…", "…"]))

        # A copy from before a restore is stale, even if the feed has no later event.
        recipe.run(page.Command(0, "kill $!; wait $!; true", ["…"]))
        server.run("UPDATE live.position SET epoch = epoch + 1")
        recipe.run(page.Command(0, "(sleep() { :; }; export -f sleep; bash move.sh catch_up); echo $?",
                                ["…", "…position_lost…", "…", "…no relay is connected…", "1"]))

        server.run("ALTER TABLE job_runs ALTER cutoff TYPE timestamp")
        recipe.run(page.Command(0, "! bash move.sh missed", ["…needs a cutoff of type timestamptz"]))
