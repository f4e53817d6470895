"""A cluster with TLS, access control and a continuous backup, as in docs/operate/first-cluster.md."""

import os
import re
import ssl
import subprocess
import sys
import time

from common.builds import PROGRAM, Build
from common.remote import Remote
from common.shop_cluster import metric
from common.usage import tree_seconds
from harness import Connection, Refused, eventually

COPY = ('rclone copy --immutable --size-only "$1" vault:quorder '
        '${QUORDER_COPY_LIST:+--no-traverse --files-from "$QUORDER_COPY_LIST"}')
ROLES = ("--role", "payments", "--role", "warehouse", "--role", "carrier")
CATCH_UP_SECONDS_MAX = 600
LONG_LOAD_SECONDS = 180  # The log is copied every minute, so a shorter load may have most of it pending.


class Secured:
    """Starts the cluster of a build, with TLS and access control."""

    def __init__(self, build: Build) -> None:
        self.build = build
        self.ca_file = build.data / "certs/ca.pem"
        self.ctl = [str(build.directory / "tools/ctl/quorderctl"), "--endpoints", ",".join(build.addresses)]
        build.start("--tls", "--access")
        self.tls = ssl.create_default_context(cafile=self.ca_file)
        # quorder-bench also stores the definition and the stock.
        self.load_options = self.add_principal("shop", "read,write,amend,operate", *ROLES)

    def credentials(self, principal: str) -> list[str]:
        return ["--ca-file", str(self.ca_file), "--token-file", f"{self.build.data}/{principal}.token"]

    def add_principal(self, name: str, permissions: str, *options: str) -> list[str]:
        """Returns the options that authenticate a program as the new principal."""
        token = self.build.data / f"{name}.token"
        token.touch(0o600)
        token.write_bytes(subprocess.check_output(
            [*self.ctl, *self.credentials("admin"), "access", "put", name, "--may", permissions, *options]))
        return self.credentials(name)

    def metric(self, address: str, name: str) -> float:
        return float(metric(address, name, self.tls, (self.build.data / "admin.token").read_text().strip()))

    def refusal(self, address: str, is_encrypted: bool) -> str | None:
        """Returns the reason why a node refuses a read without a token."""
        with Connection(address) as connection:
            if is_encrypted:
                connection.socket = self.tls.wrap_socket(connection.socket, server_hostname="127.0.0.1")
            try:
                connection.call("machine.list")
            except Refused as refused:
                return str(refused.details.get("needs", refused.code))
        return None

    def check_security(self) -> None:
        """A node that requires TLS from clients also requires it from members."""
        for address in self.build.addresses:
            if (self.refusal(address, False), self.refusal(address, True)) != ("tls", "unauthorized"):
                sys.exit(f"{PROGRAM}: {address} does not require both TLS and a token")


class Backup:
    """Starts `quorderctl backup follow`, which copies its files to a remote."""

    def __init__(self, cluster: Secured) -> None:
        self.cluster, self.remote = cluster, Remote(cluster.build.data)
        self.process = subprocess.Popen(
            [*cluster.ctl, *cluster.add_principal("backup", "read,operate"), "backup", "follow",
             str(cluster.build.data / "backup"), "--keep", "14d", "--copy", self.remote.timed(COPY)],
            env={**os.environ, **self.remote.environment, "QUORDER_COPY_CONCURRENT": "1"},
            stdout=subprocess.DEVNULL)

    def count(self, kind: str) -> int:
        """Counts the `full` backups, the off-site copies (`copy`), or how often the `log` has caught up."""
        name = f'quorder_backups_total{{kind="{kind}"}}'
        return round(sum(self.cluster.metric(address, name) for address in self.cluster.build.addresses))

    def catch_up(self) -> float:
        """Returns the seconds until the backup next reports that it has caught up."""
        began, reports = time.monotonic(), self.count("log")
        eventually(lambda: self.count("log") > reports, CATCH_UP_SECONDS_MAX, what="the backup")
        return time.monotonic() - began

    def check_remote(self, load_seconds: int) -> None:
        """The remote must have a full backup, and after a long load at least half of the log."""
        eventually(lambda: self.count("copy"), CATCH_UP_SECONDS_MAX, what="the first off-site copy")
        files = "\n".join(self.remote.list_files())
        copied = max(map(int, re.findall(r"-(\d+)\.log$", files, re.M)), default=0)
        entries = self.cluster.metric(self.cluster.build.addresses[0], "quorder_applied_index")
        print(f"The remote has {copied:,} of {entries:,.0f} log entries.", file=sys.stderr)
        if ".tar" not in files or (load_seconds > LONG_LOAD_SECONDS and copied < entries / 2):
            sys.exit(f"{PROGRAM}: the remote has no full backup, or too little of the log")

    def usage(self) -> dict[str, float]:
        """Returns CPU seconds."""
        rclone = self.remote.cpu_seconds()
        return {"backup follow, with its full backups": tree_seconds(self.process.pid) - rclone,
                "rclone": rclone}

    def stop(self) -> None:
        self.process.terminate()
        self.process.wait()
