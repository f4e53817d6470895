"""Runs PostgreSQL with two standbys on 127.0.0.1, and loads it with pgbench."""

import os
import pathlib
import pwd
import re
import secrets
import shutil
import statistics
import subprocess
import sys
import tempfile
import time

from common.builds import PROGRAM, ROOT, WARMUP_S
from common.usage import tree_seconds

HERE = pathlib.Path(__file__).resolve().parent
STANDBYS = ("standby1", "standby2")
START_S = 60
CONNECT_S = 3  # Events that were due while the clients connected do not count.

# A commit waits until the primary and one of the two standbys have synced it. That is a majority of
# three, as in Quorder.
SETTINGS = """
listen_addresses = '127.0.0.1'
unix_socket_directories = ''
synchronous_standby_names = 'ANY 1 (standby1, standby2)'
synchronous_commit = on
fsync = on
shared_buffers = 512MB
max_wal_size = 8GB
checkpoint_timeout = 30min
jit = off
# Lets more commits share a sync. It saves about a tenth of the CPU time with 64 clients.
commit_delay = 300
# Prepared statements are planned while the tables are still empty.
enable_seqscan = off
enable_bitmapscan = off
plan_cache_mode = force_generic_plan
"""


def find_programs():
    """Installs PostgreSQL if it is missing. Returns the directory of its newest version."""
    subprocess.run([ROOT / "cluster" / "packages", "postgres"], check=True)
    found = pathlib.Path("/usr/lib/postgresql").glob("*/bin/pgbench")
    newest = max(found, key=lambda path: float(path.parts[-3]), default=None)
    if newest is None:
        sys.exit(f"{PROGRAM}: no PostgreSQL in /usr/lib/postgresql; install the package postgresql")
    return newest.parent


class Postgres:
    """A primary on `port` and its standbys on the next two ports. Their data is in a temporary
    directory in `parent`."""

    def __init__(self, parent, port, programs=None):
        self.programs = programs or find_programs()
        self.port = port
        self.runs = 0
        self.started = []
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="postgres-", dir=parent))
        self.environment = {"PATH": os.environ["PATH"], "PGHOST": "127.0.0.1", "PGPORT": str(port),
                            "PGUSER": "shop", "PGDATABASE": "postgres",
                            "PGPASSWORD": secrets.token_hex(16)}
        self.account = {}
        if os.geteuid() == 0:  # PostgreSQL does not run as root.
            user = pwd.getpwnam("postgres")
            os.chown(self.directory, user.pw_uid, user.pw_gid)
            self.account = {"user": user.pw_uid, "group": user.pw_gid, "extra_groups": []}

    def run(self, program, *words, text=None):
        """Runs a program of PostgreSQL, and returns all its output."""
        done = subprocess.run([self.programs / program, *words], input=text, cwd=self.directory,
                              env=self.environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              text=True, check=False, **self.account)
        if done.returncode != 0:
            logs = "".join(log.read_text()[-1000:] for log in self.directory.glob("*.log"))
            sys.exit(f"{PROGRAM}: {program} failed:\n{done.stdout}{logs}")
        return done.stdout

    def query(self, sql):
        return self.run("psql", "-XAtq", "-v", "ON_ERROR_STOP=1", text=sql).strip()

    def start_server(self, name, port):
        self.run("pg_ctl", "start", "--wait", "-D", name, "-l", f"{name}.log",
                 "-o", f"-p {port} -c cluster_name={name}")
        self.started.append(name)

    def configure(self, primary):
        with open(primary / "postgresql.conf", "a", encoding="utf-8") as file:
            file.write(SETTINGS)

    def start(self, replication_port=None):
        """The standbys connect to `replication_port`, if that is a proxy in front of the primary."""
        password = self.directory / "password"
        password.write_text(self.environment["PGPASSWORD"])
        password.chmod(0o644)  # Only its owner can enter the directory.
        self.run("initdb", "-D", "primary", "-U", "shop", "--auth=scram-sha-256", "--locale=C",
                 "--encoding=UTF8", f"--pwfile={password}")
        self.configure(self.directory / "primary")
        self.start_server("primary", self.port)
        for number, name in enumerate(STANDBYS, 1):
            self.run("pg_basebackup", "-D", name, "--write-recovery-conf", "--checkpoint=fast",
                     f"--port={replication_port or self.port}")
            self.start_server(name, self.port + number)
        until = time.monotonic() + START_S
        while self.query("SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum'") != "2":
            if time.monotonic() > until:
                sys.exit(f"{PROGRAM}: the standbys of PostgreSQL are not synchronous after {START_S} s")
        self.query((HERE / "schema.sql").read_text())

    def version(self):
        return self.query("SHOW server_version")

    def usage(self):
        """Returns the CPU seconds of the servers, with their processes that have ended."""
        files = [self.directory / name / "postmaster.pid" for name in self.started]
        primary, *standbys = (tree_seconds(int(file.read_text().split()[0])) for file in files)
        return {"primary": primary, "both standbys": sum(standbys)}

    def fill_for_reads(self):
        self.query("SELECT step('read-' || n, 0, n, 100, 400, 700) FROM generate_series(0, 999) AS n; "
                   "VACUUM")

    def start_pgbench(self, clients, *options, script_name="event.sql"):
        self.runs += 1
        environment = dict(self.environment)
        if script_name == "sale.sql":  # The commit would be delayed while the article is locked.
            environment["PGOPTIONS"] = "-c commit_delay=0"
        with open(HERE / script_name, "rb") as script:
            return subprocess.Popen(
                [self.programs / "pgbench", "--no-vacuum", "--protocol=prepared", f"--client={clients}",
                 *options, "--define=n=-1", f"--define=run={self.runs}", "--file=-"], stdin=script,
                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, env=environment)

    def check_stock(self):
        if self.query("SET enable_seqscan = on; SELECT stock_is_correct()") != "t":
            sys.exit(f"{PROGRAM}: the stock in PostgreSQL does not match its orders")

    def log_events(self, seconds, clients, *options, after_load=lambda: None):
        """Runs a load, calls `after_load`, and checks the stock. Then yields, for each event, the Unix time
        when it was due and its latency in ms."""
        with self.start_pgbench(clients, f"--time={CONNECT_S + seconds}", *options, "--log",
                                f"--log-prefix={self.directory}/times") as pgbench:
            output = pgbench.stdout.read()
        if pgbench.returncode != 0:
            sys.exit(f"{PROGRAM}: pgbench failed:\n{output}")
        after_load()
        self.check_stock()
        with open(self.directory / f"times.{pgbench.pid}", encoding="ascii") as log:
            for line in log:
                # A line has: client, number, latency in us, script, and the time of the answer in s and us.
                row = [int(word) for word in line.split()]
                yield row[4] + (row[5] - row[2]) / 1e6, row[2] / 1000

    def measure_latency(self, seconds, clients, rate):
        """Returns quantiles of the ms from when an event was due until its answer."""
        events = list(self.log_events(seconds, clients, f"--rate={rate}"))
        start = max(due for due, _ in events) - seconds
        times = sorted(ms for due, ms in events if due >= start)
        return {"rate": len(times) / seconds,
                **{f"p{share}": times[int(len(times) * share / 100)] for share in (50, 99, 99.9)}}

    def measure(self, seconds, clients, script_name="event.sql"):
        """Returns the events per second after the warm-up, and checks the stock."""
        wanted = WARMUP_S + seconds
        rates, output = [], ""
        # The time limit of pgbench includes connecting, so this function counts the seconds itself.
        with self.start_pgbench(clients, f"--time={START_S + wanted}", "--progress=1",
                                script_name=script_name) as pgbench:
            try:
                while len(rates) < wanted and (line := pgbench.stdout.readline()):
                    output += line
                    progress = re.match(r"progress: .*? s, ([\d.]+) tps", line)
                    if progress and (rates or float(progress[1]) > 0):
                        rates.append(float(progress[1]))
            finally:
                pgbench.terminate()
        if len(rates) < wanted or "error" in output or not any(rates[WARMUP_S:]):
            sys.exit(f"{PROGRAM}: pgbench failed:\n{output}")
        self.check_stock()
        return statistics.mean(rates[WARMUP_S:])

    def stop(self):
        for name in self.started:
            self.run("pg_ctl", "stop", "--wait", "--mode=immediate", "-D", name)
        shutil.rmtree(self.directory)
