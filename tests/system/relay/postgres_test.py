"""
Goal: `quorder-relay out --to postgres://` keeps the promises of docs/operate/postgres.md, and the queries of
docs/recipes/reports.md are right.
Method: compare the tables in a real PostgreSQL with a real cluster, also while processes are killed.
"""

import contextlib
import hashlib
import itertools
import os
import random
import re
import shlex
import shutil
import signal
import sys
import threading
import time
import unittest
from unittest import mock

import pytest

import harness
from harness import BUILD, ROOT, pki, relay
from harness.relay import PROGRAM, eventually
from system.files import large
from system.manual import page, reader
from system.relay import postgres
from system.relay.postgres import check_agreement, read_cluster

pytestmark = pytest.mark.step("brokers")

SALE = """
machine: sale
version: 1
initial: OPEN
attributes:
  address: {type: string, personal: true}
  note:    {type: string}
  extra:   {type: map}
  goods:   {type: counts, immutable: true}
  slip:    {type: string}
resources: {stock: goods}
states: {OPEN: {holds: [stock]}, PAID: {holds: [stock]}, SENT: {final: true}}
events:
  edit: {from: [OPEN, PAID], accepts: [address, note, extra]}
  pay:  {from: OPEN, to: PAID, accepts: [note]}
  send: {from: PAID, to: SENT, then: [{create: slip, id: slip, with: {about: id}}]}
"""
# PAID is final, so an amendment to this version ends an order without changing its state.
SALE_2 = """
machine: sale
version: 2
initial: OPEN
attributes:
  address: {type: string, personal: true}
  note:    {type: string}
  goods:   {type: counts, immutable: true}
states: {OPEN: {}, PAID: {final: true}}
events:
  edit: {from: OPEN, accepts: [address, note]}
  pay:  {from: OPEN, to: PAID, accepts: [note]}
"""
SLIP = """
machine: slip
version: 1
initial: DUE
attributes: {about: {type: string}}
states: {DUE: {timeout: {after: 1ms, event: print}}, PRINTED: {final: true}}
events: {print: {from: DUE, to: PRINTED}}
"""
RECIPE = ROOT / "docs/recipes/reports.md"
MANUAL = (ROOT / "docs/operate/postgres.md").read_text()
LONG_AGO = 1_500_000_000_000_000

server = None


def setUpModule():
    global server
    server = postgres.Server()
    unittest.addModuleCleanup(server.end)
    server.create()


def simple(name, version=1, more="", **attributes):
    """Returns a definition. Each attribute is given as its type."""
    declared = ", ".join(f'"{key}": {{type: {kind}}}' for key, kind in attributes.items())
    return (f'machine: "{name}"\nversion: {version}\n{more}\ninitial: OPEN\nattributes: {{{declared}}}\n'
            "states: {OPEN: {}, DONE: {final: true}}\nevents: {end: {from: OPEN, to: DONE}}\n")


class Base(relay.Test):
    machines = (SLIP, SALE, SALE_2)
    numbers = itertools.count(1)
    maxDiff = None

    def setUp(self):
        self.name = f"copy{next(self.numbers)}"  # The schema and the hold.
        self.addCleanup(self.release)

    def release(self):
        with contextlib.suppress(harness.Refused):
            self.call("keep.release", name=self.name)

    def copy(self, *options, uri=None, **more):
        return self.relay("out", self.name, "--to", uri or server.uri(), *options, **more)

    def sql(self, text):
        return server.run(text.replace("@.", f'"{self.name}".'))

    def rows(self, text):
        return server.rows(text.replace("@.", f'"{self.name}".'))

    def sale(self, order, *events, **params):
        self.create(order, "sale", machine_version=1, **params)
        for event in events:
            self.send(order, event)

    def send(self, order, event, **params):
        return self.call("order.transition", id=order, event=event, **params)["seq"]

    def batch(self, operations, atomic=False):
        return self.call("order.batch", atomic=atomic, operations=operations)

    def hold(self):
        return {hold["name"]: hold["seq"] for hold in self.call("keep.status")["holds"]}.get(self.name)

    def last_seq(self):
        """Returns the last seq, once no timeout is pending."""
        def settled():
            counted = self.call("order.count", machine="slip")
            return "DUE" not in counted["states"] and counted
        return eventually(settled)["applied_seq"]

    def caught_up(self, database="shop"):
        def check():
            row = server.position(self.name, database)
            end = (self.call("hello")["epoch"], self.last_seq())
            return row and (row["epoch"], row["seq"]) == end and row
        return eventually(check, what="the end of the feed in `position`")

    def check_equal(self, database="shop"):
        self.caught_up(database)
        _, orders, events = server.tables(self.name, database)
        wanted_orders, wanted_events = read_cluster(self.client)
        self.assertEqual(sorted(orders), sorted(wanted_orders))
        for order, wanted in wanted_orders.items():
            self.assertEqual(orders[order], wanted)
        for found, wanted in itertools.zip_longest(events, wanted_events):
            self.assertEqual(found, wanted)

    def columns(self, table):
        return [(row["attname"], row["type"]) for row in self.rows(
            f"""SELECT attname, format_type(atttypid, NULL) AS type FROM pg_attribute
                WHERE attrelid = '@."{table}"'::regclass AND attnum > 0 ORDER BY attnum""")]

    def trigger(self, when, body):
        name = f"test{next(self.numbers)}"
        self.sql(f"""CREATE FUNCTION @.{name}() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER
                     SET lock_timeout = 0 AS $$BEGIN {body}; RETURN NULL; END$$;
                     CREATE TRIGGER {name} {when} EXECUTE FUNCTION @.{name}()""")

    def record_positions(self):
        """Returns a function that lists the seq of each later commit."""
        self.sql("CREATE TABLE @.commits (seq bigint)")
        self.trigger("AFTER INSERT OR UPDATE ON @.position FOR EACH ROW",
                     "INSERT INTO @.commits VALUES (NEW.seq)")
        return lambda: {row["seq"] for row in self.rows("TABLE @.commits")}

    def blocked_orders(self):
        """Lets each insert into `orders` wait, without the relay's timeout."""
        self.trigger("BEFORE INSERT ON @.orders", "PERFORM pg_advisory_xact_lock(1)")
        return server.transaction("SELECT pg_advisory_xact_lock(1)")

    def wait_until_blocked(self):
        eventually(lambda: self.sql("SELECT 1 FROM pg_locks WHERE NOT granted"))

    def empty_tables(self):
        """Creates the tables, so that a test can add a trigger before the first copy."""
        running = self.copy()
        self.caught_up()
        running.stop()
        self.sql("TRUNCATE @.position, @.orders, @.events")
        return running


class LargeOrders(Base):
    machines = (SLIP,)

    def test_first_copy_and_events(self):
        """The orders of the first copy do not fit into one message."""
        large.create_orders(self.client)
        for n in range(30):
            self.create(f"invoice-{n}", "sale", attributes=large.INVOICE)
        self.copy()
        self.caught_up()
        self.send("twin", "take")
        self.send("invoice", "ship")
        self.caught_up()
        self.assertTrue(server.tables(self.name)[1:] == read_cluster(self.client))


class Tables(Base):
    def test_a_first_copy_outlasts_the_timeouts_of_the_database(self):
        self.sale("slow-1")
        self.empty_tables()
        self.trigger("BEFORE INSERT ON @.orders", "PERFORM pg_sleep(0.6)")
        # Only PostgreSQL 17 and later have the second one.
        for row in self.rows("SELECT name FROM pg_settings WHERE name ~ '^(statement|transaction)_timeout'"):
            self.sql(f"ALTER USER relay SET {row['name']} = 500")
            self.addCleanup(self.sql, f"ALTER USER relay RESET {row['name']}")
        self.copy()
        self.check_equal()

    def test_columns_and_position(self):
        self.copy()
        row = self.caught_up()
        self.assertEqual(row["cluster"], self.call("hello")["cluster_id"])
        self.sale("a-1", "pay")
        self.assertGreater(self.caught_up()["written_at"], row["written_at"])
        text, bigint, moment, jsonb = "text", "bigint", "timestamp with time zone", "jsonb"
        self.assertEqual(self.columns("position"),
                         [("cluster", text), ("epoch", bigint), ("seq", bigint), ("written_at", moment)])
        self.assertEqual(self.columns("orders"), list(zip(
            postgres.ORDER_KEYS, (text, text, bigint, text, "boolean", bigint, *[moment] * 3, jsonb))))
        self.assertEqual(self.columns("events"), [
            ("epoch", bigint), ("seq", bigint), ("id", text), ("machine", text), ("version", bigint),
            ("event", text), ("from_state", text), ("to_state", text), ("at", moment), ("actor", text),
            ("reason", text), ("attributes", jsonb), ("levels", jsonb)])
        keys = self.sql("""SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE contype = 'p'
                           AND conrelid IN ('@.orders'::regclass, '@.events'::regclass) ORDER BY 1""")
        self.assertEqual(keys, "PRIMARY KEY (epoch, seq)\nPRIMARY KEY (id)")

    def test_events_have_the_levels_of_stock(self):
        self.call("resource.put", kind="stock", name="cup", capacity=5)
        self.copy()
        self.sale("l-1", "pay", "send", attributes={"goods": {"cup": 2}})
        self.caught_up()
        rows = self.rows("SELECT levels FROM @.events WHERE id = 'l-1' ORDER BY seq")
        cups = [{"stock": {"cup": {"capacity": 5, "held": held, "capacity_change": 0, "held_change": change}}}
                for held, change in ((2, 2), (0, -2))]
        self.assertEqual([row["levels"] for row in rows], [cups[0], None, cups[1]])

    def test_orders_follow_from_events(self):
        """The relay gets the events one by one, and a second relay all in one page."""
        self.call("resource.put", kind="stock", name="mug", capacity=5)
        one_by_one = self.name
        self.copy()
        self.caught_up()
        self.setUp()
        at_once = self.copy()
        self.caught_up()
        at_once.stop()
        values = {"note": "n", "extra": {"kept": None, "list": [None]}, "goods": {"mug": 1}}
        steps = [
            ("order.create", {"id": "b-1", "attributes": values}),
            ("order.transition", {"id": "b-1", "event": "pay", "actor": "eva", "reason": "a\tb\n"}),
            ("order.transition", {"id": "b-1", "event": "edit", "attributes": {"note": None}}),
            ("order.create", {"id": "b-2", "state": "PAID", "since": LONG_AGO + 5, "created_at": 1}),
            ("order.transition", {"id": "b-2", "event": "edit", "attributes": {"note": "imported"}}),
            ("order.create", {"id": "b-3", "since": LONG_AGO}),
            ("order.transition", {"id": "b-3", "event": "pay", "since": LONG_AGO + 7}),
            ("order.amend", {"id": "b-3", "machine_version": 2, "reason": "ends it"}),
            ("order.amend", {"id": "b-3", "attributes": {"note": "late"}, "reason": "stays"}),
            ("order.amend", {"id": "b-3", "state": "OPEN", "reason": "revives it"}),
            ("order.transition", {"id": "b-1", "event": "send"})]
        at_once_name, self.name = self.name, one_by_one
        for method, params in steps:
            machine = {"machine": "sale", "machine_version": 1} if method == "order.create" else {}
            self.call(method, **params, **machine)
            self.check_equal()
        self.name = at_once_name
        at_once.start()
        self.check_equal()

    def test_any_value_in_any_usable_encoding(self):
        server.run("CREATE DATABASE ascii OWNER relay ENCODING 'SQL_ASCII' TEMPLATE template0;"
                   "CREATE DATABASE latin OWNER relay ENCODING 'LATIN1' TEMPLATE template0")
        self.copy(uri=server.uri("latin")).fails("ENCODING 'UTF8'")
        self.copy(uri=server.uri("ascii") + "?client_encoding=LATIN1")
        self.caught_up("ascii")
        odd = "'); DROP TABLE x; -- \"\\u0000\\ @. $1 {,} NULL \n\t\x7f\u202e\U0001f4e6"
        deep = []
        for _ in range(12):
            deep = [deep]
        extra = {odd.replace("\n\t", ""): odd, "": [{}, [], True, False], "deep": deep, "bytes": b"as text",
                 "numbers": [2**63 - 1, -2**63, 0.1 + 0.2, 0.1 + 0.7, 19.99, 2.0, 5e-324, 1e15]}
        self.sale("NULL", attributes={"note": "\n" * 16000})
        self.sale("'\\\"{,} é", attributes={"note": odd, "extra": extra}, actor="", reason=odd)
        for value in "\0", b"\xff", float("inf"), float("nan"), 2**63:  # jsonb would reject most of these.
            self.refused(100, self.sale, "c-1", attributes={"extra": {"x": [value]}})
        self.check_equal("ascii")
        self.assertIn("0.7999999999999999, 19.99, 2.0,",
                      server.run(f"SELECT attributes FROM {self.name}.orders WHERE id LIKE '%é'", "ascii"))

    def test_transactions_end_with_steps(self):
        running = self.copy()
        self.caught_up()
        running.stop()
        positions = self.record_positions()
        ends = set()
        for first in range(0, 1530, 510):  # Steps of 510 and 1,020 events, in pages of 1,000.
            ids = [f"d-{n}" for n in range(first, first + 510)]
            for step in ({"op": "create", "machine": "sale", "machine_version": 1},
                         {"op": "transition", "event": "pay"}, {"op": "transition", "event": "send"}):
                last = self.batch([dict(step, id=order) for order in ids], atomic=True)["results"][-1]
                ends.add(last["receipt"]["seq"] + (step.get("event") == "send"))
        self.last_seq()
        ends.update(event["seq"] for event in self.feed() if event["event"] == "print")
        running.start()
        self.check_equal()
        self.assertGreater(len(positions()), 1)
        self.assertLessEqual(positions(), ends)


class Views(Base):
    def test_types_and_versions(self):
        kinds = {"s": "string", "i": "integer", "n": "number", "b": "boolean", "t": "timestamp", "l": "list",
                 "m": "map", "c": "counts", "a": "amounts", "e": "enum, values: [X]"}
        self.call("machine.put", source=simple("typed", **kinds))
        values = {"s": "x", "i": -2**63, "n": 0.1, "b": True, "t": 2**62 + 1, "l": [1], "m": {"k": None},
                  "c": {"mug": 1}, "a": {"mug": 0}, "e": "X"}
        self.create("t-1", "typed", attributes=values)
        self.create("t-2", "typed", attributes={"t": -2**63, "n": sys.float_info.max})
        self.sale("other")
        self.copy()
        self.caught_up()
        first = self.columns("typed_view")
        self.assertEqual(first, self.columns("orders") + [
            ("a", "jsonb"), ("b", "boolean"), ("c", "jsonb"), ("e", "text"), ("i", "bigint"), ("l", "jsonb"),
            ("m", "jsonb"), ("n", "double precision"), ("s", "text"), ("t", "timestamp with time zone")])
        self.sql(f"CREATE ROLE reader; GRANT USAGE ON SCHEMA {self.name} TO reader")
        self.sql("""GRANT SELECT ON @.typed_view TO reader;
                    CREATE VIEW @.mine AS SELECT * FROM @.typed_view;
                    ALTER VIEW @.typed_view SET (security_barrier = true);
                    CREATE INDEX by_s ON @.orders (@.as_text(attributes -> 's'))""")

        changed = {"s": "integer", "i": "number", "n": "string", "b": "map", "t": "number", "l": "string"}
        self.call("machine.put", source=simple("typed", 2, "", A="string", **changed))
        eventually(lambda: self.columns("typed_view") == first + [("A", "text")])  # Without an event.
        self.create("t-3", "typed", attributes={"s": 1, "i": 2.5, "n": "1", "b": {}, "t": 1e300, "l": "x"})
        self.create("t-4", "typed", attributes={"i": 2.0, "t": -1.0})
        self.create("t-5", "typed", attributes={"i": 2.0**63, "t": 0.5})
        self.caught_up()
        rows = self.rows("""SELECT s, i, n, b, (t AT TIME ZONE 'UTC')::text AS t, l, m, c, a, e
                             FROM @.mine ORDER BY id""")
        rows = [{name: value for name, value in row.items() if value is not None} for row in rows]
        self.assertEqual(rows, [
            dict(values, t="148108-07-06 14:00:27.387905"), {"n": sys.float_info.max}, {"l": "x"},
            {"i": 2, "t": "1969-12-31 23:59:59.999999"}, {}])
        self.assertEqual(self.sql("SELECT attributes -> 't' FROM @.mine WHERE id = 't-2'"), str(-2**63))
        self.assertEqual(self.sql("""SELECT reloptions FROM pg_class WHERE oid = '@.typed_view'::regclass;
                                     SET ROLE reader; SELECT id FROM @.typed_view WHERE s = 'x'"""),
                         "{security_barrier=true}\nt-1")
        self.assertIn("by_s", self.sql("""ALTER VIEW @.typed_view RESET (security_barrier);
                                          SET enable_seqscan = off;
                                          EXPLAIN SELECT id FROM @.typed_view WHERE s = 'x'"""))

    def test_columns_follow_renames(self):
        def put(version, migrate, **attributes):
            self.call("machine.put", source=simple("till", version, migrate and f"migrate: {migrate}",
                                                   **attributes))

        def end(order, **attributes):
            self.create(order, "till", attributes=attributes)
            self.send(order, "end")

        def expect(**columns):
            self.caught_up()
            query = ", ".join(f"array_agg({name} ORDER BY id) AS {name}" for name in columns)
            eventually(lambda: columns.keys() <= dict(self.columns("till_view")).keys()
                       and self.rows(f"SELECT {query} FROM @.till_view") == [columns], what=str(columns))

        secret = "string, personal: true"
        put(1, "", cents="integer", kg="integer", size="enum, values: [S, L]", who=secret, fee="integer",
            town="string")
        end("till-1", cents=1, kg=1, size="S", who="ann", fee=1, town="Graz")
        running = self.copy()
        rest = {"grams": "integer", "cut": "enum, values: [SMALL, L]", "buyer": secret, "tip": "integer",
                "city": secret}
        put(2, "{attributes: {cents: total, kg: grams, size: cut, who: buyer}, values: {cut: {S: SMALL}}, "
               "set: {grams: grams * 1000}}", total="integer", **rest)
        end("till-2", total=2, grams=2000, tip=2)
        expect(cents=[1, None], total=[1, 2], kg=[1, None], grams=[None, 2000], size=["S", None],
               cut=["SMALL", None], buyer=["ann", None], tip=[None, 2])
        self.sql("CREATE VIEW @.mine AS SELECT total FROM @.till_view")

        # No column is added. Erasure would miss `town`, so `city` must not show it.
        put(3, "{attributes: {fee: tip, town: city}}", total="integer", **rest)
        expect(tip=[1, 2], city=[None, None])
        put(4, "{attributes: {total: amount}}", amount="number", **rest)
        end("till-4", amount=4.5)
        self.call("order.forget", id="till-1", reason="asked")
        expect(total=[1, 2, None], amount=[1, 2, 4.5], who=[None] * 3, buyer=[None] * 3)
        put(5, "{set: {amount: 0.5}}", amount="number", **rest)
        expect(total=[1, 2, None], amount=[None, None, 4.5])

        # The relay leaves a current view alone, and replaces that of an earlier release.
        version = "SELECT xmin FROM pg_rewrite WHERE ev_class = '@.till_view'::regclass"
        before = self.sql(version)
        running.stop()
        running = self.copy()
        end("till-5")
        self.caught_up()
        self.assertEqual(self.sql(version), before)
        running.stop()
        query = self.sql("SELECT pg_get_viewdef('@.till_view')")
        query = re.sub(r"CASE\s+WHEN.*?ELSE (\S+ -> \S+)\s+END\) AS", r"\1) AS", query, flags=re.S)
        self.sql("CREATE OR REPLACE VIEW @.till_view AS " + re.sub(r"renames_\w+\.?", "", query))
        self.assertEqual(self.sql("SELECT sum(total) FROM @.mine"), "2")
        self.copy()
        eventually(lambda: self.sql("SELECT sum(total) FROM @.mine") == "3")

    def test_names(self):
        def cut(name, kept):
            return f"{name[:kept]}${hashlib.sha256(name.encode()).hexdigest()[:8]}"

        long = "x" * 63
        columns = {"state": "state$", "State": "State", "select": "select", "a.b:c-d": "a.b:c-d",
                   "ctid": "ctid", long: long, long + "1": cut(long + "1", 54),
                   long + "2": cut(long + "2", 54)}
        views = {"Case": "Case_view", "case": "case_view", long[:58]: long[:58] + "_view",
                 long + "1": cut(long + "1", 49) + "_view", long + "2": cut(long + "2", 49) + "_view"}
        for machine in views:
            self.call("machine.put", source=simple(machine, **dict.fromkeys(columns, "string")))
            self.create(f"of-{machine}", machine, attributes={name: name for name in columns})
        self.name = "Shop.1:" + long[:57]
        self.copy()
        self.addCleanup(self.call, "keep.release", name=self.name)
        self.name = cut(self.name, 54)
        self.caught_up()
        for machine, view in views.items():
            (row,) = self.rows(f'SELECT * FROM @."{view}"')
            self.assertEqual((row["id"], row["state"]), (f"of-{machine}", "OPEN"))
            self.assertEqual([row[column] for column in columns.values()], list(columns))

    def test_blocked_view_does_not_stop_the_copy(self):
        self.call("machine.put", source=simple("busy", a="string"))
        running = self.copy()
        self.caught_up()
        self.sql("CREATE TABLE @.taken_view (x int)")
        with server.transaction(f"SELECT FROM {self.name}.busy_view"):
            self.call("machine.put", source=simple("busy", 2, a="string", b="string"))
            self.call("machine.put", source=simple("taken", a="string"))
            self.create("busy-1", "busy", attributes={"b": "new"})
            self.caught_up()
            running.says("'busy_view' yet, but the copy continues: another session holds a lock")
            running.says("'taken_view' yet")
        eventually(lambda: ("b", "text") in self.columns("busy_view"))

    def test_objects_of_others_are_reported(self):
        self.call("keep.hold", name=self.name)
        running = self.copy()
        running.says("and the relay will move it")
        self.sale("kept")
        self.caught_up()
        self.sql("CREATE VIEW @.own_view AS SELECT * FROM @.orders WHERE machine = 'sale'")
        self.call("machine.put", source=simple("own", a="string"))
        running.says("another object has this name")
        self.assertEqual(self.sql("SELECT count(*) FROM @.own_view WHERE id = 'kept'"), "1")
        self.sql("ALTER VIEW @.own_view RENAME TO mine")
        eventually(lambda: self.sql("SELECT to_regclass('@.own_view') IS NOT NULL") == "t")
        self.assertIn(("a", "text"), self.columns("own_view"))

    def test_too_many_attributes(self):
        for version in range(1, 14):
            self.call("machine.put",
                      source=simple("wide", version, **{f"v{version}_{n:03}": "integer" for n in range(128)}))
        self.create("wide-1", "wide", attributes={"v13_000": 1, "v13_127": 2})
        self.copy().says("`v13_054` and later attributes are only in the column `attributes`")
        self.caught_up()
        self.assertEqual(len(self.columns("wide_view")), 1600)
        self.assertEqual(self.sql("SELECT v13_000, attributes -> 'v13_127' FROM @.wide_view"), "1|2")


class Outages(Base):
    def test_login(self):
        hidden = server.uri().replace(f":{server.password}", "")
        passwords = self.file("pgpass", "*:*:*:relay:wrong-secret\n")
        passwords.chmod(0o600)
        with mock.patch.dict(os.environ, PGPASSFILE=str(passwords), PGDATABASE="shop"):
            running = self.copy(uri=hidden.replace("postgres:", "postgresql:").removesuffix("/shop") +
                                "?sslmode=disable&application_name=mine")
        running.says("password authentication failed")
        passwords.write_text(f"*:*:*:relay:{server.password}\n")
        self.caught_up()
        self.assertIn("mine", self.sql("SELECT application_name FROM pg_stat_activity"))
        strict = self.copy(uri=server.uri() + "?sslmode=require")
        strict.says("SSL was required")
        self.assertNotRegex(running.log() + strict.log(), f"secret|{server.password}")

    def test_another_host_needs_tls_by_default(self):
        remote = server.uri().replace("127.0.0.1", "127.1")  # The relay does not take this for loopback.
        running = self.copy(uri=remote)
        running.says("SSL was required; turn on TLS in the server, or add ?sslmode=disable")
        running.stop()
        with mock.patch.dict(os.environ, PGSSLMODE="disable"):
            running = self.copy(uri=remote)
        self.caught_up()
        running.stop()
        self.copy(uri=remote + "?sslmode=disable")
        self.sale("plaintext")
        self.caught_up()

    def test_command_line(self):
        host = f"127.0.0.1:{server.port}"
        without = BUILD / "tests/support/qo_relay_without_libpq"
        for program, text, *line in (
                (PROGRAM, "write '@' as %40", f"postgres://u:a@secret@{host}/d"),
                (PROGRAM, "write '@' as %40", f"postgres://u:secret/secret@{host}/d"),
                (PROGRAM, "invalid host or %XX", f"postgres://u:secret%zz@{host}/d"),
                (PROGRAM, "unknown parameter", f"postgres://{host}/d?pasword=secret"),
                (PROGRAM, "only for dir:", f"postgres://{host}/d", "--file-seconds", "1"),
                (PROGRAM, "only for postgres://", f"dir:{self.cluster.directory}/files", "--start-over"),
                (without, "built without libpq", f"postgres://u:secret@{host}/d")):
            done = harness.run([program, "-e", self.cluster.address(1), "out", "n", "--to", *line],
                               capture_output=True, text=True, check=False, timeout=harness.HANG)
            self.assertEqual(done.returncode, 2, (line, done.stderr))
            self.assertIn(text, done.stderr)
            self.assertNotIn("secret", done.stdout + done.stderr)
        self.assertNotIn(b"libpq", harness.run(["ldd", without], capture_output=True, check=True).stdout)

    def test_waits_and_says_why(self):
        running = self.copy(watched=True)
        self.caught_up()
        self.sql("ALTER TABLE @.orders ADD CONSTRAINT picky CHECK (id <> 'e-1')")
        self.sale("e-1", attributes={"address": "Hill Road"})
        running.says('violates check constraint "picky"')
        self.assertRegex(running.get("/readyz")[1], "picky")
        check_agreement(*server.tables(self.name))
        with server.transaction(f"LOCK {self.name}.events IN SHARE MODE"):
            self.sql("ALTER TABLE @.orders DROP CONSTRAINT picky")
            running.says("another session holds a lock")
        self.check_equal()
        self.assertNotIn("Hill Road", running.log())
        running.wait_until_ready()
        self.assertEqual(running.metric("events_total"), self.last_seq())

    def test_server_is_down_and_loses_commits(self):
        running = self.copy()
        self.caught_up()
        self.sql("CHECKPOINT")
        server.kill()
        harness.run(["cp", "-a", "data", "earlier"], cwd=server.directory, check=True)
        late = self.copy()
        late.says("Connection refused")
        late.stop()
        server.start()
        self.sale("f-1", "pay")
        self.caught_up()
        server.kill()
        shutil.rmtree(server.directory / "data")
        (server.directory / "earlier").rename(server.directory / "data")
        server.start()
        self.check_equal()  # Without a new event.
        running.says("PostgreSQL is available")

    def test_errors_quote_no_value(self):
        running = self.copy()
        self.caught_up()
        self.sql("CREATE INDEX zip ON @.orders (((attributes ->> 'address')::int)) WHERE id = 'e-2'")
        self.trigger("AFTER INSERT ON @.orders FOR EACH ROW",
                     "RAISE check_violation USING MESSAGE = NEW.attributes")
        self.sale("e-2", attributes={"address": "Hill Road"})
        running.says("error 22P02")
        self.sql("DROP INDEX @.zip")
        running.says("error 23514")
        self.assertNotIn("Hill Road", running.log())

    def test_log_has_the_error_of_each_host(self):
        closed = f"127.0.0.1:{server.port + 2}," * 5
        running = self.copy(uri=server.uri("misspelt").replace("@", "@" + closed))
        running.says('database "misspelt" does not exist')
        self.assertIn("Connection refused", running.log())

    def test_statement_without_an_answer(self):
        running = self.copy()
        seq = self.caught_up()["seq"]
        with self.blocked_orders():
            self.sale("r-1")
            self.wait_until_blocked()
            running.says("waiting for PostgreSQL")
            running.stop()
        self.assertEqual(server.position(self.name)["seq"], seq)
        running.start()
        self.check_equal()

    def test_hold_moves_each_minute_and_at_the_end(self):
        running = self.copy(with_clock=True)
        self.sale("h-1")
        self.caught_up()
        eventually(self.hold)
        self.sale("h-2")
        seq = self.caught_up()["seq"]
        running.pass_minute()
        eventually(lambda: self.hold() == seq)
        self.sale("h-3")
        running.stop()
        self.assertEqual((self.hold(), server.position(self.name)["seq"]), (seq + 1, seq + 1))

    def test_foreign_tables_and_holds(self):
        self.sql(f"""CREATE SCHEMA {self.name} AUTHORIZATION relay; SET ROLE relay;
                     CREATE TABLE @.orders AS SELECT 'mine' AS id""")
        running = self.copy("--start-over")
        running.says('relation "orders" already exists')
        self.sql("ALTER TABLE @.orders RENAME TO position")
        running.fails("is not from a relay")
        self.assertEqual(self.sql("TABLE @.position; DROP TABLE @.position"), "mine")
        self.call("keep.hold", name=self.name, machine="sale")
        self.copy().fails("covers only one machine")

    def test_tables_of_another_cluster(self):
        self.sale("i-1")
        running = self.copy()
        self.caught_up()
        running.stop()
        other = harness.Cluster("other", nodes=1)
        self.addCleanup(shutil.rmtree, other.directory)
        self.addCleanup(other.end)
        with other.client() as client:
            client.call("machine.put", source=SLIP)
            client.call("order.create", id="i-1", machine="slip")
            for sql in "", "DELETE FROM @.position":  # Also during the first copy.
                self.sql(sql)
                before = server.tables(self.name)
                wrong = relay.Relay(other, "out", self.name, "--to", server.uri(), "--start-over")
                self.addCleanup(wrong.end)
                wrong.fails("is a copy of the cluster")
                self.assertEqual(server.tables(self.name), before)
            self.assertEqual(client.call("keep.status")["holds"], [])

    def test_rights(self):
        token = self.principal("copier", "read")
        self.sale("j-1")
        self.turn_access_on()
        self.copy(token_file=token).fails(f"cannot set the hold '{self.name}': forbidden")
        self.principal("copier", "read", "operate")
        self.copy(token_file=token).says("the first copy is complete")


class Servers(Base):
    def test_standby_as_first_host_and_frozen_primary(self):
        standby = postgres.Server()
        self.addCleanup(standby.end)
        standby.follow(server)
        self.sale("u-1")
        running = self.copy(uri=server.uri().replace("@", f"@127.0.0.1:{standby.port},"), with_clock=True)
        eventually(lambda: standby.position(self.name))
        self.addCleanup(server.signal_all, signal.SIGCONT)
        server.signal_all(signal.SIGSTOP)
        standby.run("SELECT pg_promote()")
        self.sale("u-2")
        running.says("waiting for PostgreSQL")
        running.pass_minute()
        eventually(lambda: standby.tables(self.name)[1:] == read_cluster(self.client))

    def test_service_connects_with_tls(self):
        certificates = pki.Pki(server.directory / "data")
        certificates.issue("server")
        for path in certificates.cert("server"), certificates.key("server"):
            os.chown(path, server.directory.stat().st_uid, -1)
        server.settings.update(ssl="on", ssl_cert_file="server.pem")
        server.restart()
        unit = (ROOT / "cluster/quorder-relay@.service").read_text()
        unreadable = self.cluster.directory / "home"
        unreadable.symlink_to(unreadable)  # Unlike permissions, a loop also stops root.
        variables = {name: value.replace("/var/lib/quorder-relay", str(self.cluster.directory))
                     for name, value in re.findall(r"^Environment=(\w+)=(.*)", unit, re.M)}
        with mock.patch.dict(os.environ, {"HOME": str(unreadable), **variables}):
            self.copy()
        self.caught_up()
        sql = "SELECT ssl FROM pg_stat_ssl JOIN pg_stat_activity USING (pid) WHERE usename = 'relay' LIMIT 1"
        self.assertEqual(eventually(lambda: self.sql(sql)), "t")
        self.copy(uri=server.uri().replace("127.0.0.1", "127.1")).says("root certificate file")

    def test_pool_keeps_no_state(self):
        with server.pool() as uri:
            for order in "v-1", "v-2":
                running = self.copy(uri=uri)
                self.sale(order, "pay")
                self.check_equal()
                running.stop()
            for _ in range(3):
                self.assertEqual(server.run("""SELECT name FROM pg_settings WHERE source = 'session'
                    AND name NOT IN ('application_name', 'client_encoding')""", uri), "")
            eventually(lambda: not self.sql("SELECT 1 FROM pg_locks WHERE locktype = 'advisory'"))


class SeveralRelays(Base):
    def test_relay_without_the_cluster_blocks_no_other(self):
        tokens = [self.principal(name, "read", "operate") for name in ("first", "second")]
        self.turn_access_on()
        first = self.copy(token_file=tokens[0])
        first.says("the first copy is complete")
        self.as_root("access.remove", name="first")
        first.says("waiting for the cluster")
        self.copy(token_file=tokens[1])
        self.as_root("order.create", id="g-1", machine="sale")
        eventually(lambda: "g-1" in server.tables(self.name)[1])

    def test_transaction_of_a_frozen_relay_expires(self):
        first = self.copy()
        self.caught_up()
        with self.blocked_orders():
            self.sale("g-2")
            self.wait_until_blocked()
            first.process.send_signal(signal.SIGSTOP)
        second = self.copy()
        self.send("g-2", "pay")
        self.check_equal()
        second.stop()
        first.process.send_signal(signal.SIGCONT)
        self.send("g-2", "send")
        self.check_equal()

    def test_lock_of_an_older_relay(self):
        self.name = "older"
        running = self.copy(watched=True)
        seq = self.caught_up()["seq"]
        with server.transaction("SELECT pg_advisory_lock(5186324883859497338)"):  # As in release 0.3.0.
            running.says("another relay writes to the schema 'older'; taking turns")
            running.wait_until_ready()
            self.sale("g-3")
            eventually(lambda: running.metric("stalled_seconds") > 2)
            eventually(lambda: running.metric("waiting", "consumer"))
            self.assertEqual(server.position(self.name)["seq"], seq)
        self.check_equal()


class Statistics(Base):
    def test_empty_statistics_cause_no_scans(self):
        def count_reads():
            eventually(lambda: not self.sql("SELECT 1 FROM pg_stat_activity WHERE usename = 'relay'"))
            return int(self.sql(f"""SELECT sum(seq_tup_read + idx_tup_fetch) FROM pg_stat_user_tables
                                    WHERE schemaname = '{self.name}' AND relname <> 'position'"""))

        self.batch([{"op": "create", "id": f"s-{n}", "machine": "sale"} for n in range(1000)])
        running = self.copy()
        self.caught_up()
        running.stop()
        for table in "orders", "events":  # ANALYZE finds pages without rows, as during a first copy.
            self.sql(f"""ALTER TABLE @.{table} SET (autovacuum_enabled = false);
                         CREATE TEMP TABLE saved AS TABLE @.{table}; DELETE FROM @.{table}; ANALYZE @.{table};
                         INSERT INTO @.{table} TABLE saved; SELECT pg_stat_force_next_flush()""")
        before = count_reads()
        self.batch([{"op": "transition", "id": f"s-{n}", "event": "pay"} for n in range(20)])
        for n in range(20):
            self.call("order.forget", id=f"s-{n}", reason="request")
        running.start()
        self.caught_up()
        running.stop()
        self.assertIn(eventually(lambda: count_reads() - before), range(20, 1000))


class FirstCopy(Base):
    def test_failing_attempts_are_no_progress(self):
        self.empty_tables()
        self.sale("w-1")
        self.sql("ALTER TABLE @.orders ADD CONSTRAINT picky CHECK (id <> 'w-1')")
        running = self.copy(watched=True)
        running.says("picky")
        eventually(lambda: self.send("w-1", "edit") and running.metric("stalled_seconds") > 3)

    def test_changes_during_the_first_copy(self):
        for first in 0, 1010:
            self.batch([{"op": "create", "id": f"k-{n}", "machine": "sale", "actor": f"<{n}>",
                         "attributes": {"address": f"<{n}>"}} for n in range(first, first + 1010)])
        self.send("k-1", "pay")
        self.send("k-2", "edit", attributes={"note": "old"})
        running = self.empty_tables()
        positions = self.record_positions()
        with self.blocked_orders():
            running.start()
            self.wait_until_blocked()
            self.assertIn("<0>", server.dump(self.name))
            # The events and the first page of orders have been read, but not the third page.
            for _ in range(6):  # More than one transaction, after which the lists are still ahead.
                self.batch([{"op": "transition", "id": "k-2017", "event": "edit"}] * 1000)
            for order in "k-0", "k-2019":
                self.send(order, "edit", attributes={"note": "new"})
                self.send(order, "pay", attributes={"note": None})
                self.call("order.forget", id=order, reason="request")
            self.send("k-2", "edit", attributes={"note": None})
            self.send("k-2018", "edit", attributes={"note": "new"})
            self.sale("k-new", "pay", "send")
            listed_seq = self.last_seq()
        self.check_equal()
        self.assertNotRegex(server.dump(self.name), "<0>|<2019>")
        self.assertEqual(positions(), {listed_seq})


class Erasure(Base):
    def test_erased_rows_equal_the_cluster(self):
        self.copy()
        self.call("machine.put", source=simple("late", a="string", b="string, personal: true").replace(
            "OPEN: {}", "OPEN: {timeout: {after: 1ms, event: end}}"))
        self.create("l-1", "late", attributes={"a": "secret", "b": "secret"}, actor="secret", reason="secret")
        eventually(lambda: self.call("order.get", id="l-1")["final"])
        self.check_equal()
        self.call("order.forget", id="l-1", reason="secret", actor="secret")
        self.check_equal()
        self.call("machine.put", source=simple("late", 2, a="string, personal: true"))
        self.call("order.forget", id="l-1", reason="again")
        self.check_equal()
        self.assertNotIn("secret", server.dump(self.name))
        self.assertEqual(self.sql("SELECT actor FROM @.events WHERE id = 'l-1' AND event = 'end'"), "timer")

    def rename_personal(self, machine):
        """Migrates an order to a version in which only the old name was marked as personal."""
        self.call("machine.put", source=simple(machine, a="string, personal: true"))
        self.create(machine, machine, attributes={"a": "secret"})
        self.call("machine.put", source=simple(machine, 2, b="string").replace("OPEN", "LIVE")
                  + "\nmigrate: {states: {OPEN: LIVE}, attributes: {a: b}}")
        self.ctl("machine", "migrate", machine)

    def test_erasure_after_a_rename(self):
        self.copy()
        self.rename_personal("renamed")
        self.check_equal()
        self.send("renamed", "end")
        self.call("order.forget", id="renamed", reason="request 8")
        self.check_equal()
        self.assertEqual(self.sql("SELECT count(*) FROM @.events WHERE id = 'renamed' "
                                  "AND attributes::text LIKE '%secret%'"), "0")

    def test_without_personal(self):
        self.call("machine.put", source=simple("shy", a="string", b="string, personal: true"))
        params = {"attributes": {"a": "open", "b": "secret"}, "actor": "secret", "reason": "secret"}
        self.create("m-1", "shy", **params)
        self.copy("--without-personal")
        self.caught_up()
        self.create("m-2", "shy", **params)
        self.sale("m-3", "pay", "send")
        self.caught_up()
        self.call("machine.put", source=simple("shy", 2, a="string, personal: true"))
        self.call("order.amend", id="m-2", attributes={"a": "secret"}, reason="secret")
        self.send("m-1", "end")
        self.rename_personal("shyer")
        self.caught_up()
        self.assertNotIn("secret", server.dump(self.name))
        self.assertEqual(self.sql("SELECT id, attributes FROM @.shy_view ORDER BY id"),
                         'm-1|{"a": "open"}\nm-2|{}')
        self.assertEqual(self.sql("SELECT DISTINCT actor FROM @.events WHERE event = 'print'"), "timer")
        self.call("order.forget", id="m-1", reason="request 7")
        self.caught_up()
        self.assertEqual([event for event in server.tables(self.name)[2] if event["id"] == "m-1"],
                         [event for event in read_cluster(self.client)[1] if event["id"] == "m-1"])


class Retention(Base):
    make_cluster = harness.TemporaryNode
    machines = (*Base.machines, simple("hour", more="keep: 1h", a="string, personal: true"),
                simple("day", more="keep: 1d\nforget: 1h", a="string, personal: true"))

    def copy(self, *options, **more):
        return super().copy("--with-personal", *options, **more)

    def first_seq(self, machine):
        return self.call("keep.status", machine=machine)["machines"][0]["first_seq"]

    def test_first_copy_has_all_that_remains(self):
        for turn in range(3):
            for machine in "sale", "day", "hour":
                self.create(f"live-{machine}-{turn}", machine)
                self.create(f"ended-{machine}-{turn}", machine)
                self.send(f"ended-{machine}-{turn}", "pay" if machine == "sale" else "end")
            self.cluster.advance(13 * 3600 if turn < 2 else 60)
        # Otherwise `forget` would race with the comparison, once the copy has moved its hold.
        self.call("order.forget", id="ended-day-2", reason="due soon")
        self.assertLess(1, self.first_seq("day"))
        self.assertLess(self.first_seq("day"), self.first_seq("hour"))
        super().copy().fails("the machine 'hour' has personal attributes and `keep`, but no `forget`")
        self.assertEqual(self.sql("SELECT count(*) FROM @.orders"), "0")
        running = self.empty_tables()
        wanted = read_cluster(self.client)
        self.assertIn("live-hour-0", wanted[0])
        with self.blocked_orders():
            running.start()
            self.wait_until_blocked()
            running.restart()
            self.cluster.advance(3 * 86400)
            self.assertEqual(read_cluster(self.client), wanted)
        self.caught_up()
        self.assertEqual(server.tables(self.name)[1:], wanted)

    def test_loading_a_dump(self):
        def load(*options):
            harness.run([server.programs / "pg_restore", "-d", "shop", *options, dump],
                        env=server.environment, check=True)

        running = self.copy()
        self.create("dumped", "hour")
        self.send("dumped", "end")
        self.caught_up()
        running.stop()
        self.cluster.advance(7200)
        self.assertNotIn("dumped", read_cluster(self.client)[0])
        row, dump = server.tables(self.name)[1]["dumped"], server.directory / "dump"
        harness.run([server.programs / "pg_dump", "-Fc", "-n", self.name, "-f", dump],
                    env=server.environment, check=True)
        self.sql(f"DROP SCHEMA {self.name} CASCADE")
        load("--section=pre-data")
        load("--data-only", "-t", "orders")
        running.start()
        running.says("finish loading the dump")
        load("--data-only", "-t", "events", "-t", "position")
        load("--section=post-data")
        running.says("PostgreSQL is available")
        self.assertEqual(running.log().count("the first copy is complete"), 1)
        self.sql("DELETE FROM @.position")
        self.caught_up()
        self.assertEqual(server.tables(self.name)[1]["dumped"], row)

    def test_rows_stay_and_ids_return(self):
        running = self.copy()
        for order in "n-1", "n-2":
            self.create(order, "hour", attributes={"a": "old"})
            self.send(order, "end")
        self.create("n-3", "day", attributes={"a": "secret"})
        self.send("n-3", "end")
        self.caught_up()
        running.stop()
        self.create("n-4", "hour")
        self.send("n-4", "end")
        self.cluster.advance(7200)
        self.assertEqual([bool(order) for order in self.call("order.get_many", ids=["n-1", "n-4"])["orders"]],
                         [False, True])
        self.sale("n-1", attributes={"note": "new"})
        running.start()
        self.caught_up()
        _, orders, events = server.tables(self.name)
        self.assertEqual(orders["n-1"], read_cluster(self.client)[0]["n-1"])
        self.assertEqual((orders["n-2"]["state"], orders["n-2"]["attributes"]), ("DONE", {"a": "old"}))
        self.assertEqual([event["version"] for event in events if event["id"] == "n-1"], [1, 2, 1])
        self.assertNotIn("secret", server.dump(self.name))  # Erased by `forget`.

        running.stop()
        again = self.copy("--start-over")  # No effect while the position is valid.
        self.sale("n-5")
        self.create("n-0", "hour")
        self.caught_up()
        again.stop()
        _, orders, events = server.tables(self.name)
        self.assertIn("n-2", orders)

        self.release()
        self.sale("n-6")
        self.send("n-0", "end")
        self.create("n-7", "hour")
        self.cluster.advance(7200)
        running.start()
        running.fails("retention has removed events after it; run the relay with --start-over")
        again.start()
        self.caught_up()
        wanted_orders, remaining = read_cluster(self.client)
        self.assertEqual(server.tables(self.name)[1:], (
            {**orders, **wanted_orders}, events + [event for event in remaining if event not in events]))
        kept = orders.keys() - wanted_orders.keys()
        self.assertRegex(again.log(), f"keeping {len(kept)} orders .*: 1 are not final .*, 1 have personal")
        self.assertEqual({row["id"] for row in self.rows(re.findall("SELECT .*", again.log())[-1])}, kept)
        self.assertEqual(self.sql("SELECT id FROM @.events WHERE id > 'n-5' AND id < 'o'"), "n-6")

    def test_the_manual_completes_an_erasure_that_a_lost_position_missed(self):
        running = self.copy()
        self.create("o-17", "hour", attributes={"a": "missed"})
        self.send("o-17", "end")
        self.caught_up()
        running.stop()
        self.release()
        self.call("order.forget", id="o-17", reason="request")
        self.cluster.advance(7200)
        running.start()
        running.fails("can leave erased personal data in the copy, so first read the steps in docs/operate/")
        self.copy("--start-over")
        self.caught_up()
        self.assertIn("missed", server.dump(self.name))
        for statement in re.findall("^UPDATE shop.*", MANUAL, re.M):
            self.sql(statement.replace("shop.", "@.").replace("'address'", "'a'"))
        self.assertNotIn("missed", server.dump(self.name))


class Restoring(Base):
    def back_up(self):
        self.backup = self.cluster.directory / f"backup-{next(self.numbers)}.tar"
        harness.run([relay.QUORDERCTL, "-e", self.cluster.address(1), "backup", "create", self.backup],
                    check=True, capture_output=True)

    def restore(self, cluster_id=None):
        old_id = self.call("hello")["cluster_id"]
        description = self.cluster.directory / "cluster"
        description.write_text(description.read_text().replace(old_id, cluster_id or old_id))
        options = ["--cluster", cluster_id] if cluster_id else []
        self.cluster.stop()
        shutil.rmtree(self.cluster.data(1))
        harness.run([relay.QUORDERD, "restore", "--open", "--from", self.backup, "--id", "1",
                     "--data", self.cluster.data(1), f"--member=1={self.cluster.address(1)}", *options],
                    check=True, capture_output=True)
        self.cluster.start()
        self.client.close()

    def delete_lost_events(self):
        self.sql(re.search("^DELETE FROM shop.events.*?;", MANUAL, re.M | re.S)[0].replace("shop.", "@."))

    def delete_abandoned_events(self):
        command = re.search("^quorderctl feed tail.*?(?=```)", MANUAL, re.M | re.S)[0]
        command = command.replace("psql reports", shlex.join(map(str, server.psql())))
        command = command.replace("quorderctl", f"{relay.QUORDERCTL} -e {self.cluster.address(1)}")
        harness.run(["bash", "-o", "pipefail", "-c", command.replace("shop.", f'"{self.name}".')],
                    env=server.environment, check=True, capture_output=True)


@pytest.mark.needs("jq")
class EmptyCluster(Restoring):
    def test_start_over_keeps_all_orders_and_events(self):
        self.back_up()
        self.sale("y-1")
        running = self.copy()
        self.caught_up()
        running.stop()
        self.restore()
        self.copy("--start-over").says("keeping 1 orders")
        self.sale("y-2")
        self.caught_up()
        self.delete_lost_events()
        self.delete_abandoned_events()
        self.assertEqual(self.sql("SELECT string_agg(DISTINCT id, ' ') FROM @.events"), "y-1 y-2")


@pytest.mark.needs("jq")
class AbandonedEpochs(Restoring):
    def continue_from(self, backup, order):
        """Restores a backup, creates an order, follows the manual, and returns a new backup."""
        eventually(lambda: time.time() > self.call("hello")["epoch"] + 1)  # The next epoch must differ.
        self.backup = backup
        self.restore()
        running = self.copy("--start-over")
        self.sale(order)
        self.caught_up()
        running.stop()
        self.delete_lost_events()
        self.delete_abandoned_events()
        self.check_equal()
        self.back_up()
        return self.backup

    def test_restores_to_discarded_points(self):
        self.sale("a-1")
        self.back_up()
        early = self.backup
        first, second = self.continue_from(early, "a-2"), self.continue_from(early, "b-2")
        self.continue_from(first, "a-3")
        self.continue_from(second, "b-3")


class Restore(Restoring):
    def test_start_over(self):
        self.call("machine.put", source=simple("grown", a="string"))
        self.create("o-1", "sale", attributes={"address": "secret 1"}, actor="secret")
        running = self.copy()
        self.back_up()
        self.send("o-1", "edit", attributes={"address": "secret 2"}, reason="secret")
        self.call("machine.put", source=simple("grown", 2, a="string", lost="integer"))
        self.create("o-2", "grown")
        self.caught_up()
        old = server.tables(self.name)
        self.restore()
        running.fails("the cluster was restored; run the relay with --start-over")
        self.copy().fails("--start-over")
        self.assertEqual(server.tables(self.name), old)

        self.call("machine.put", source=simple("grown", 2, a="string", b="boolean"))
        self.create("o-3", "grown", attributes={"b": True})
        running = self.copy("--start-over")
        self.caught_up()
        orders, events = read_cluster(self.client)
        self.assertEqual(server.tables(self.name)[1:], (orders, old[2] + events[1:]))
        self.assertEqual(self.columns("grown_view")[10:],
                         [("a", "text"), ("lost", "bigint"), ("b", "boolean")])
        self.send("o-1", "pay")
        self.call("order.forget", id="o-1", reason="request")
        self.caught_up()
        self.assertNotIn("secret", server.dump(self.name))
        self.delete_lost_events()
        self.check_equal()

        self.back_up()
        self.restore("renamed")
        running.fails("restored with a new id, start the relay again with --start-over")
        self.copy().fails("the cluster was restored; run the relay with --start-over")
        running.start()
        self.assertEqual(self.caught_up()["cluster"], "renamed")
        self.assertEqual(server.tables(self.name)[1], read_cluster(self.client)[0])

    def test_start_over_deletes_only_lost_orders(self):
        def copy_ids():
            running = self.copy("--start-over")
            self.caught_up()
            running.stop()
            return self.sql("SELECT id FROM @.orders WHERE id LIKE 'x-%' ORDER BY id").split()

        def remove(order):
            self.send(order, "end")
            copy_ids()
            eventually(lambda: self.call("order.get_many", ids=[order])["orders"] == [None])

        self.call("machine.put", source=simple("brief", more="keep: 1s"))
        copy_ids()
        self.sql("""CREATE TRIGGER lazy BEFORE UPDATE ON @.orders FOR EACH ROW
                    EXECUTE FUNCTION suppress_redundant_updates_trigger()""")
        self.sale("unchanged")
        self.create("x-old", "brief")
        remove("x-old")
        self.back_up()
        early = self.backup
        self.create("x-back", "brief")
        self.back_up()
        late = self.backup
        self.sale("x-lost")
        self.assertEqual(copy_ids(), ["x-back", "x-lost", "x-old"])
        self.backup = early
        self.restore()
        self.assertEqual(copy_ids(), ["x-old"])  # The new epoch has no event yet.
        self.sale("x-side")
        self.assertEqual(copy_ids(), ["x-old", "x-side"])
        eventually(lambda: time.time() > self.call("hello")["epoch"] + 1)  # The next epoch must differ.
        self.backup = late
        self.restore()
        remove("x-back")
        self.back_up()
        self.restore()
        self.assertEqual(copy_ids(), ["x-back", "x-old"])
        self.assertIn("unchanged", server.tables(self.name)[1])


class Load(threading.Thread):
    """Sends random commands. Each personal value has the id of its order in angle brackets."""

    def __init__(self, cluster, seed):
        super().__init__(daemon=True)
        self.rng = random.Random(seed)
        self.client = cluster.client(self.rng)
        self.ending = threading.Event()
        self.created = self.accepted = 0
        self.failure = None

    def operation(self):
        choose = self.rng.choice
        if self.created < 5 or self.rng.random() < 0.25:
            self.created += 1
            order = f"p-{self.created}"
            return {"op": "create", "id": order, "machine": "sale", "machine_version": 1,
                    "actor": f"<{order}>", "attributes": {"address": f"<{order}>", "goods": {"mug": 1}},
                    **choose([{}, {}, {"since": LONG_AGO}, {"state": "PAID", "since": 7}])}
        order = self.recent()
        values = {"note": choose([None, str(self.rng.random())]), "address": choose([None, f"<{order}> 2"]),
                  "extra": choose([None, {"x": None, "y": [self.rng.random()]}])}
        return {"op": "transition", "id": order, "reason": f"<{order}>", **choose([
            {"event": "edit", "attributes": dict(self.rng.sample(sorted(values.items()), 2))},
            {"event": "pay"}, {"event": "pay", "since": LONG_AGO + 1}, {"event": "send"}])}

    def recent(self):
        return f"p-{self.rng.randint(max(1, self.created - 40), max(1, self.created))}"

    def command(self):
        kind = self.rng.randrange(10)
        if kind == 0:
            return "order.forget", {"id": self.recent(), "reason": "request"}
        if kind == 1:
            return "order.amend", {"id": self.recent(), "reason": "ticket", "machine_version": 2,
                                   "request_id": str(self.rng.random()),
                                   "attributes": {"extra": None, "slip": None}}
        count = self.rng.randint(1, 3 if kind < 5 else 12)
        return "order.batch", {"atomic": kind < 5, "operations": [self.operation() for _ in range(count)]}

    def run(self):
        try:
            while not self.ending.wait(0.005):
                method, params = self.command()
                with contextlib.suppress(harness.Refused):
                    self.client.call(method, timeout_ms=500, **params)
                    self.accepted += 1
        except Exception as failure:
            self.failure = failure

    def continue_for(self, commands):
        goal = self.accepted + commands
        eventually(lambda: self.accepted >= goal or self.failure)
        assert not self.failure, self.failure


class Kills(Base):
    nodes = 3

    def test_tables_equal_the_cluster(self):
        self.call("resource.put", kind="stock", name="mug", capacity=10**6)
        load = Load(self.cluster, self.rng.random())
        load.start()
        self.addCleanup(load.ending.set)
        load.continue_for(50)
        running = self.copy()
        self.copy(uri=self.enterContext(server.pool()))
        for fault in (running.restart, server.restart, self.kill_leader) * harness.scale(1, 2, 20):
            load.continue_for(self.rng.randrange(40))
            fault()
            seq = self.call("order.count", machine="sale")["applied_seq"]
            eventually(lambda: (server.position(self.name) or {"seq": 0})["seq"] > seq)
            check_agreement(*server.tables(self.name))
        load.ending.set()
        load.join()
        self.assertIsNone(load.failure)
        for order in self.call("order.forgotten", limit=1000, waiting=True)["orders"]:
            self.call("order.forget", id=order, reason="request")  # Erases now those that have ended since.
        self.check_equal()
        erased = {event["id"] for event in self.feed() if event["event"] == "@forget"}
        amended = {event["id"] for event in self.feed() if event["event"] == "@amend"}
        dump = server.dump(self.name)
        self.assertGreater(len(erased), 0)
        self.assertGreater(len(amended), 0)
        self.assertRegex(dump, r"<p-\d+>")
        self.assertEqual([order for order in erased if f"<{order}>" in dump], [])


class Reports(Base):
    make_cluster = harness.TemporaryNode
    machines = (SLIP, (ROOT / "cluster/definitions/marketplace.yaml").read_text())

    def test_page(self):
        server.run("CREATE DATABASE reports")
        with mock.patch.dict(os.environ, server.environment, PGDATABASE="reports",
                             PATH=f"{server.programs}:{os.environ['PATH']}"):
            reader.check(RECIPE)

    def test_queries(self):
        """The warehouse reports all its shipments at once, with their times."""
        self.name = "shop"
        for n in range(22):
            self.create(f"q-{n}", "marketplace", attributes={"customer_id": "c"})
            self.send(f"q-{n}", "approve", attributes={"approved_at": LONG_AGO})
        for n in range(21):
            self.send(f"q-{n}", "ship", attributes={"carrier_at": LONG_AGO + (n + 1) * 3600 * 10**6})
        self.copy()
        self.caught_up()
        (query,) = [step.text for step in page.steps_of(RECIPE.read_text())
                    if isinstance(step, page.File) and step.name == "shipping.sql"]
        self.assertEqual(server.run(query), "21|11:00:00|20:00:00")

        for order, event in ("unpaid", None), ("paid", "invoice"), ("canceled", "cancel"):
            self.create(order, "marketplace",
                        attributes={"customer_id": "c", "seller_id": "ann", "total_cents": 5})
            if event:
                self.send(order, "approve", attributes={"approved_at": LONG_AGO})
                self.send(order, event)
        self.caught_up()
        self.assertIn("ann|5", server.run(re.search('psql reports -c "(.*?)"', MANUAL, re.S)[1]).split())
        server.run(re.search("^CREATE INDEX.*", MANUAL, re.M)[0])
        self.assertRegex(server.run("""SET enable_seqscan = off;
            EXPLAIN SELECT FROM shop.marketplace_view WHERE seller_id >= 'ann'"""), "Index Cond")
