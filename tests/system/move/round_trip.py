"""Moves the shop of shop.sql into Quorder, trades there, and moves it back. Shared with tests/bench/move."""

import collections
import contextlib
import pathlib
import shlex
import time

import harness
from system.manual import page
from system.move.recipe import Recipe
from system.relay import postgres

HERE = pathlib.Path(__file__).parent
BATCH_SIZE = 500
# The timeouts that one of the systems must fire between the cutover and the horizon, which is too near for a
# second renewal. Abandoned orders have none.
DUE = """
    SELECT 'plan-' || id AS about, event
    FROM subscriptions, LATERAL (VALUES ('renew', renews_at), ('remind', CASE WHEN NOT reminded
                                 THEN renews_at - interval '3 days' END)) timeouts (event, due)
    WHERE status = 'active' AND due <= '{horizon}'
    UNION ALL SELECT 'sale-' || id, 'cancel' FROM orders o JOIN order_history ON order_id = id
    WHERE o.status = 'new' AND id % 100 <> 3 AND at + interval '7 days' <= '{horizon}' """


class Shop:
    """The service and its mail worker. Counts the messages that customers should get, and those they get."""

    def __init__(self, client, server):
        self.client, self.server = client, server
        self.horizon = server.run("TRUNCATE outbox; SELECT now() + interval '8 days'")
        self.expected = self.messages(DUE.format(horizon=self.horizon))
        self.missed = self.messages(DUE.format(horizon="now"))
        self.delivered = collections.Counter()

    def messages(self, query):
        return collections.Counter((row["about"], row["event"]) for row in self.server.rows(query))

    def sales(self, condition):
        return self.server.run(f"SELECT 'sale-' || id FROM orders WHERE {condition} ORDER BY id").split()

    def write(self, ids, **operation):
        assert ids
        for start in range(0, len(ids), BATCH_SIZE):
            self.client.call("order.batch", atomic=True,
                             operations=[dict(operation, id=one) for one in ids[start:start + BATCH_SIZE]])
        self.expected.update((one, operation.get("event", "create")) for one in ids)

    def pay(self, ids):
        for start in range(0, len(ids), BATCH_SIZE // 2):
            operations = []
            for sale in ids[start:start + BATCH_SIZE // 2]:
                cents = self.client.call("order.get", id=sale)["attributes"]["cents"]
                operations += [{"op": "create", "id": f"card-{sale}", "machine": "remittance",
                                "attributes": {"sale": sale, "cents": cents, "currency": "EUR"}},
                               {"op": "transition", "id": f"card-{sale}", "event": "apply"}]
            self.client.call("order.batch", atomic=True, operations=operations)
        self.expected.update((one, "pay") for one in ids)
        self.expected.subtract((one, "cancel") for one in ids)

    def subscribe(self):
        """Creates a subscription whose timeouts are both due."""
        plan = self.server.run("SELECT 'plan-' || nextval('subscriptions_id_seq')")
        self.write([plan], op="create", machine="plan",
                   attributes={"renews_at": time.time_ns() // 1000, "renewals": 0, "reminded": False})
        self.expected.update([(plan, "remind"), (plan, "renew")])
        return plan

    def trade(self):
        (oversold,) = self.client.call("resource.get", kind="stock", names=["oversold"])["resources"]
        assert (oversold["capacity"], oversold["held"]) == (3, 4), oversold
        numbers = self.server.run("SELECT nextval('orders_id_seq') FROM generate_series(1, 90)")
        new = [f"sale-{number}" for number in numbers.split()]
        self.write(new, op="create", machine="sale", attributes={
            "email": "n@example.com", "cents": 1900, "gift": False, "tags": ["a,b", ""], "note": "\\N\n'é\"",
            "items": [{"sku": "sku-1", "quantity": 1, "cents": 950}] * 2, "goods": {"sku-1": 2}})
        self.expected.update((one, "cancel") for one in new)
        self.pay(new[:60] + self.sales("id % 100 = 6"))
        self.write(new[:30] + self.sales("id % 100 = 2 OR id = 100"), op="transition", event="ship")
        self.client.call("order.forget", id="sale-50", reason="requested")
        self.expected["sale-50", "@forget"] += 1
        plan = self.subscribe()
        harness.eventually(lambda: self.client.call("order.get", id=plan)["attributes"]["renewals"],
                           what="a renewal")

    def deliver(self):
        """Handles the events of the consumer. Reports whether none is left."""
        while (taken := self.client.call("consumer.take", name="mail", limit=BATCH_SIZE))["events"]:
            self.delivered.update((event["id"], event["event"]) for event in taken["events"])
            self.client.call("consumer.done", name="mail", lease=taken["lease"])
        return self.client.call("consumer.list")["consumers"][0]["lag"] == 0

    def check_messages(self):
        """Runs the old cron job up to the horizon. It must not have to make up for the first move."""
        assert not (self.missed & self.expected) - self.delivered, "a missed timeout was not sent"
        self.server.run(f"CALL run_job('{self.horizon}')")
        found = self.delivered + self.messages("TABLE outbox")
        lost, extra = list(self.expected - found), list(found - self.expected)
        assert not lost and not extra, f"lost: {lost[:10]}, unexpected or repeated: {extra[:10]}"


@contextlib.contextmanager
def prepared(cluster, orders, settings=None):
    """Yields the recipe, a PostgreSQL server with the shop, and a client of the cluster."""
    with contextlib.ExitStack() as stack:
        server = postgres.Server(settings)
        stack.callback(server.end)
        server.create()
        recipe = Recipe(cluster, server)
        stack.callback(recipe.end)
        recipe.run(page.Command(0, f"{psql_command('shop.sql')} -v orders={orders}", [page.ANYTHING]))
        yield recipe, server, stack.enter_context(cluster.client())


def psql_command(name):
    return f"psql -XAtq -v ON_ERROR_STOP=1 -f {shlex.quote(str(HERE / name))}"


def move_in(recipe, shop, reruns=False):
    """Returns the seconds without writes. `reruns` repeats the commands that the page allows to rerun."""
    seconds = recipe.run_through("move.sh import", twice=reruns) + recipe.run_through("consumer put")
    shop.pay(shop.sales("id % 100 = 4"))  # These payments arrived during the stop.
    shop.client.call("order.transition", id="plan-7", event="renew")  # Replaces its missed renewal.
    return seconds + recipe.run_through("order batch", twice=reruns) + recipe.run_through("timeouts resume")


def move_back(recipe, shop, reruns=False):
    """Returns the seconds without writes."""
    seconds = recipe.run_through("timeouts pause")
    shop.subscribe()  # Its timeouts fall due while neither system fires them.
    harness.eventually(shop.deliver, what="the last message")
    return seconds + recipe.run_through("back.sql", twice=reruns) + recipe.run_through("DROP VIEW")


def check_export(recipe):
    recipe.run(page.Command(0, psql_command("check_export.sql")))
