"""Runs the distribution's PostgreSQL on loopback, and compares a relay's tables with a cluster."""

import contextlib
import json
import os
import pathlib
import pwd
import secrets
import shutil
import signal
import subprocess
import tempfile
import unittest

import harness
from harness import relay
from harness.relay import eventually

SETTINGS = {"listen_addresses": "127.0.0.1", "unix_socket_directories": "", "timezone": "UTC"}
# A killed process loses no written data, so the tests need no syncs.
TEST_SETTINGS = {"fsync": "off", "shared_buffers": "32MB", "max_connections": 20}
POOL = """
[databases]
shop = host=127.0.0.1 port={server.port} user=relay password={server.password}
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = {port}
unix_socket_dir =
auth_type = any
pool_mode = transaction
default_pool_size = 3
server_round_robin = 1
"""

ORDER_KEYS = ("id", "machine", "machine_version", "state", "final", "version", "created_at", "entered_at",
              "updated_at", "attributes")
EVENT_KEYS = ("epoch", "seq", "id", "machine", "version", "event", "from", "to", "at", "actor", "reason",
              "attributes", "levels")


def microseconds(column):
    return f"(extract(epoch FROM {column}) * 1000000)::bigint"


def select_list(keys):
    """Selects the columns of a table with the names and the times of the protocol."""
    def source(key):
        if key == "at" or key.endswith("_at"):
            return microseconds(key)
        return f"{key}_state" if key in ("from", "to") else key
    return ", ".join(f'{source(key)} AS "{key}"' for key in keys)


def find_programs():
    """Returns the directory of the newest version. Skips the test without PostgreSQL."""
    found = sorted(pathlib.Path("/usr/lib/postgresql").glob("*/bin/initdb"),
                   key=lambda path: float(path.parts[-3]))
    initdb = found[-1] if found else shutil.which("initdb")
    if initdb is None or not relay.PROGRAM.exists() or b"built without libpq" in relay.PROGRAM.read_bytes():
        raise unittest.SkipTest("needs PostgreSQL and a relay with libpq; run `cluster/packages ci`")
    return pathlib.Path(initdb).resolve().parent


class Server:
    """The superuser is `admin`. The relay's user, `relay`, may only create schemas in the database `shop`."""

    def __init__(self, settings=None):
        self.programs = find_programs()
        self.settings = {**SETTINGS, **(TEST_SETTINGS if settings is None else settings)}
        self.port = harness.reserve_ports()
        self.password = secrets.token_hex(16)
        self.process = None
        # Not in the project's directory, which the user `postgres` may be unable to enter.
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="quorder-postgres-"))
        self.as_owner = ["setpriv", "--pdeathsig", "KILL"]
        if os.geteuid() == 0:  # PostgreSQL does not run as root.
            user = pwd.getpwnam("postgres")
            os.chown(self.directory, user.pw_uid, user.pw_gid)
            self.as_owner += [f"--reuid={user.pw_uid}", f"--regid={user.pw_gid}", "--clear-groups"]
        for name in [name for name in os.environ if name.startswith("PG")]:
            del os.environ[name]
        self.environment = dict(os.environ, PGHOST="127.0.0.1", PGPORT=str(self.port), PGUSER="admin",
                                PGDATABASE="shop", PGPASSWORD=self.password, PGCLIENTENCODING="UTF8")

    def create(self):
        password = self.directory / "password"
        password.write_text(self.password)
        password.chmod(0o644)  # Only its owner can enter the directory.
        harness.run([*self.as_owner, self.programs / "initdb", "-D", "data", "-U", "admin", "--no-sync",
                     "--auth=scram-sha-256", f"--pwfile={password}", "--locale=C", "--encoding=UTF8"],
                    cwd=self.directory, stdout=subprocess.DEVNULL, check=True)
        self.start()
        self.run(f"CREATE USER relay PASSWORD '{self.password}'; CREATE DATABASE shop;"
                 "GRANT CREATE ON DATABASE shop TO relay", "postgres")

    def follow(self, primary):
        """Starts as a standby, instead of create()."""
        self.password = self.environment["PGPASSWORD"] = primary.password
        harness.run([*self.as_owner, self.programs / "pg_basebackup", "-D", "data", "-R", "-N", "-c", "fast"],
                    cwd=self.directory, env=dict(primary.environment, PGSSLMODE="disable"), check=True)
        self.start()

    @contextlib.contextmanager
    def pool(self):
        """Runs PgBouncer in transaction mode, with three connections that take turns. Yields its URI."""
        program = shutil.which("pgbouncer", path=f"{os.environ['PATH']}:/usr/sbin")
        if program is None:
            raise unittest.SkipTest("needs PgBouncer; run `cluster/packages ci`")
        settings = self.directory / "pool.ini"
        settings.write_text(POOL.format(server=self, port=self.port + 1))
        settings.chmod(0o644)
        uri = f"postgres://relay@127.0.0.1:{self.port + 1}/shop"
        with harness.Process([*self.as_owner, program, "-q", settings], cwd=self.directory) as process:
            try:
                eventually(lambda: harness.run([self.programs / "pg_isready", "-q", "-d", uri],
                                               check=False).returncode == 0, what="the start of PgBouncer")
                with self.transaction("", uri), self.transaction("", uri):
                    self.run("SELECT", uri)
                yield uri
            finally:
                process.kill()

    def uri(self, database="shop"):
        return f"postgres://relay:{self.password}@127.0.0.1:{self.port}/{database}"

    def start(self):
        def is_ready():
            # After a kill, a start fails until all processes of the old server are gone.
            if self.process is None or self.process.poll() is not None:
                with open(self.directory / "log", "a", encoding="utf-8") as log:
                    self.process = harness.Process(
                        [*self.as_owner, self.programs / "postgres", "-D", "data", "-p", str(self.port),
                         *(f"--{name}={value}" for name, value in self.settings.items())],
                        cwd=self.directory, stdout=log, stderr=log)
            return harness.run([self.programs / "pg_isready", "-q", "-d", "postgres"],
                               env=self.environment, check=False).returncode == 0
        eventually(is_ready, what=f"the start of PostgreSQL; see {self.directory}/log")

    def signal_all(self, number):
        self.process.send_signal(signal.SIGSTOP)
        children = harness.run(["pgrep", "-P", str(self.process.pid)], capture_output=True, check=False)
        for child in children.stdout.split():
            with contextlib.suppress(ProcessLookupError):
                os.kill(int(child), number)
        self.process.send_signal(number)

    def kill(self):
        self.signal_all(signal.SIGKILL)
        self.process.wait()

    def restart(self):
        self.kill()
        self.start()

    def end(self):
        if self.process is not None:
            self.process.send_signal(signal.SIGQUIT)
            self.process.wait()
        shutil.rmtree(self.directory)

    def psql(self, database="shop"):
        return [self.programs / "psql", "-XAtq", "-v", "ON_ERROR_STOP=1", "-d", database]

    def run(self, sql, database="shop"):
        done = harness.run(self.psql(database), input=sql, env=self.environment, capture_output=True,
                           encoding="utf-8", check=False)
        assert done.returncode == 0, f"{sql}\n{done.stderr}"
        return done.stdout.strip()

    def rows(self, sql, database="shop"):
        return json.loads(self.run(f"SELECT coalesce(json_agg(r), '[]') FROM ({sql}) r", database))

    @contextlib.contextmanager
    def transaction(self, sql, database="shop"):
        """Keeps the locks of some statements."""
        with harness.Process(self.psql(database), env=self.environment, stdin=subprocess.PIPE,
                             stdout=subprocess.PIPE, text=True) as session:
            print(f"BEGIN; {sql}; SELECT 'locked';", file=session.stdin, flush=True)
            assert "locked\n" in iter(session.stdout.readline, ""), sql
            yield
            print("ROLLBACK;", file=session.stdin, flush=True)  # A pool then keeps the connection.

    def dump(self, schema):
        return harness.run([self.programs / "pg_dump", "--schema", f'"{schema}"'], env=self.environment,
                           capture_output=True, encoding="utf-8", check=True).stdout

    def position(self, schema, database="shop"):
        """Returns the row, or None if it or its table is missing."""
        found = self.run(f"""SELECT to_regclass('"{schema}".position') IS NOT NULL AS found \\gset
                             \\if :found
                             SELECT to_json(p) FROM "{schema}".position p;
                             \\endif""", database)
        return json.loads(found) if found else None

    def tables(self, schema, database="shop"):
        """Returns the position's seq or None, the orders by id, and the events, from one snapshot."""
        (row,) = self.rows(f"""SELECT (SELECT seq FROM "{schema}".position),
            (SELECT json_object_agg(id, o) FROM (SELECT {select_list(ORDER_KEYS)} FROM "{schema}".orders) o)
                AS orders,
            (SELECT json_agg(e ORDER BY epoch, seq)
                FROM (SELECT {select_list(EVENT_KEYS)} FROM "{schema}".events) e) AS events""", database)
        return row["seq"], row["orders"] or {}, row["events"] or []


def read_cluster(client):
    """Returns the orders and events of a quiet cluster, in the form of Server.tables()."""
    orders, events = {}, []
    for machine in client.call("keep.status")["machines"]:
        page = {"cursor": None}
        while "orders" not in page or page["cursor"]:
            page = client.call("order.list", machine=machine["machine"], limit=1000, cursor=page["cursor"])
            orders.update({one["id"]: {key: one[key] for key in ORDER_KEYS} for one in page["orders"]})
        seq, last = machine["first_seq"], page["applied_seq"]
        while seq <= last:
            page = client.call("feed.read", from_seq=seq, machines=[machine["machine"]], limit=1000)
            events += [{key: one.get(key) for key in EVENT_KEYS} for one in page["events"]]
            seq = page["next_seq"]
    return orders, sorted(events, key=lambda event: event["seq"])


def check_agreement(seq, orders, events):
    """Checks that `orders` has the result of `events`, which must have no gap."""
    assert [event["seq"] for event in events] == list(range(1, seq + 1)), "the seqs differ from the position"
    results = {}
    for event in events:
        before = results[event["id"]][-1] if event["from"] else {}
        merged = {**before, **event["attributes"]}
        values = {name: value for name, value in merged.items() if value is not None}
        results[event["id"]] = (event["machine"], event["to"], event["version"], event["at"], values)
    found = {order: (row["machine"], row["state"], row["version"], row["updated_at"], row["attributes"])
             for order, row in orders.items()}
    assert found == results, [(order, found.get(order), results.get(order)) for order in {*found, *results}
                              if found.get(order) != results.get(order)][:3]
