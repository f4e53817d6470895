"""PostgreSQL under the conditions of common/production.py: TLS for clients and standbys, SCRAM, and archiving
of its log through rclone."""

import os
import pathlib
import subprocess
import sys
import time

from common.builds import PROGRAM
from common.production import CATCH_UP_SECONDS_MAX
from common.remote import Remote
from harness import eventually
from harness.pki import AUTHORITY, HOST, Pki
from postgres_shop.postgres import STANDBYS, Postgres

ARCHIVE = "rclone copyto --immutable --size-only %p vault:postgres/%f"
SETTINGS = """
ssl = on
ssl_min_protocol_version = TLSv1.3
ssl_cert_file = '{cert}'
ssl_key_file = '{key}'
archive_mode = on
archive_command = '{command}'
# Quorder also copies its log every minute.
archive_timeout = 60
"""
CLIENTS = """
hostssl all all 127.0.0.1/32 scram-sha-256
hostssl replication all 127.0.0.1/32 scram-sha-256
"""


class ProductionPostgres(Postgres):
    def configure(self, primary: pathlib.Path) -> None:
        super().configure(primary)
        pki = Pki(self.directory / "pki")
        pki.issue("ca", extensions=AUTHORITY)
        pki.issue("server", "ca", extensions=HOST)
        for path in (pki.directory, *pki.directory.iterdir()):
            os.chown(path, self.directory.stat().st_uid, -1)
        self.remote = Remote(self.directory, **self.account)
        self.environment.update(self.remote.environment, PGSSLMODE="verify-full",
                                PGSSLROOTCERT=str(pki.cert("ca")))
        (primary / "pg_hba.conf").write_text(CLIENTS)
        with open(primary / "postgresql.conf", "a", encoding="utf-8") as file:
            file.write(SETTINGS.format(cert=pki.cert("server"), key=pki.key("server"),
                                       command=self.remote.timed(ARCHIVE).replace("'", "''")))

    def refusal(self, **changes: str) -> str:
        """Returns the error of a client whose environment has these changes."""
        return subprocess.run([self.programs / "psql", "-Xwc", ""], env={**self.environment, **changes},
                              capture_output=True, text=True, check=False).stderr

    def check_security(self) -> None:
        standbys = "SELECT count(*) FROM pg_stat_replication JOIN pg_stat_ssl USING (pid) WHERE ssl"
        secret = "SELECT rolpassword FROM pg_authid WHERE rolname = current_user"
        for feature, is_in_effect in (
                ("TLS for clients", "no pg_hba.conf entry" in self.refusal(PGSSLMODE="disable")),
                ("TLS for standbys", self.query(standbys) == str(len(STANDBYS))),
                ("a password", "no password supplied" in self.refusal(PGPASSWORD="")),
                ("SCRAM", self.query(secret).startswith("SCRAM-SHA-256$"))):
            if not is_in_effect:
                sys.exit(f"{PROGRAM}: PostgreSQL does not require {feature}")

    def catch_up(self) -> float:
        """Returns the seconds until the remote has the whole log."""
        began, last = time.monotonic(), self.query("SELECT pg_walfile_name(pg_switch_wal() - 1)")
        eventually(lambda: self.query("SELECT last_archived_wal FROM pg_stat_archiver") >= last,
                   CATCH_UP_SECONDS_MAX, what="PostgreSQL's archive")
        seconds = time.monotonic() - began
        failures = self.query("SELECT failed_count FROM pg_stat_archiver")
        if failures != "0" or f"postgres/{last}" not in self.remote.list_files():
            sys.exit(f"{PROGRAM}: PostgreSQL has not archived its log ({failures} failures)")
        return seconds

    def usage(self) -> dict[str, float]:
        usage, rclone = super().usage(), self.remote.cpu_seconds()
        return {**usage, "primary": usage["primary"] - rclone, "rclone": rclone}
