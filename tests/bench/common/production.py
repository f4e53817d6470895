"""A cluster with TLS, access control and a continuous backup, as in docs/operate/first-cluster.md."""

import os
import re
import secrets
import ssl
import subprocess
import time
import urllib.request

from common.builds import Build
from harness import eventually

COPY = ('rclone copy --immutable --size-only "$1" vault:quorder '
        '${QUORDER_COPY_LIST:+--no-traverse --files-from "$QUORDER_COPY_LIST"}')
ROLES = ("--role", "payments", "--role", "warehouse", "--role", "carrier")
CATCH_UP_SECONDS_MAX = 600


class Production:
    """Starts the cluster of a build and its backup. A directory takes the place of the bucket."""

    def __init__(self, build: Build) -> None:
        self.build = build
        self.ca_file = build.data / "certs/ca.pem"
        self.addresses = [f"127.0.0.1:{build.base_port + node}" for node in (1, 2, 3)]
        self.ctl = [str(build.directory / "tools/ctl/quorderctl"), "--endpoints", ",".join(self.addresses)]
        build.start("--tls", "--access")
        # quorder-bench also stores the definition and the stock.
        self.load_options = self.add_principal("shop", "read,write,amend,operate", *ROLES)
        environment = {**os.environ, "RCLONE_CONFIG": str(build.data / "rclone.conf")}
        subprocess.run(["rclone", "--quiet", "config", "create", "vault", "crypt", "--obscure",
                        f"remote={build.data}/bucket", f"password={secrets.token_hex()}"],
                       env=environment, stdout=subprocess.DEVNULL, check=True)
        self.backup = subprocess.Popen(
            [*self.ctl, *self.add_principal("backup", "read,operate"), "backup", "follow",
             str(build.data / "backup"), "--keep", "14d", "--copy", COPY],
            env=environment, stdout=subprocess.DEVNULL)

    def credentials(self, principal: str) -> list[str]:
        return ["--ca-file", str(self.ca_file), "--token-file", f"{self.build.data}/{principal}.token"]

    def add_principal(self, name: str, permissions: str, *options: str) -> list[str]:
        """Returns the options that authenticate a program as the new principal."""
        token = self.build.data / f"{name}.token"
        token.touch(0o600)
        token.write_bytes(subprocess.check_output(
            [*self.ctl, *self.credentials("admin"), "access", "put", name, "--may", permissions, *options]))
        return self.credentials(name)

    def count_backups(self, kind: str) -> int:
        tls = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=self.ca_file))
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}), tls)
        token = (self.build.data / "admin.token").read_text().strip()
        direct.addheaders = [("Authorization", f"Bearer {token}")]
        pages = "".join(direct.open(f"https://{address}/metrics", timeout=60).read().decode()
                        for address in self.addresses)
        return sum(map(int, re.findall(rf'^quorder_backups_total{{kind="{kind}"}} (\d+)$', pages, re.M)))

    def wait_for_backup(self) -> float:
        """Returns the seconds until the backup next reports that it has caught up."""
        began, reports = time.monotonic(), self.count_backups("log")
        eventually(lambda: self.count_backups("log") > reports, CATCH_UP_SECONDS_MAX, what="the backup")
        return time.monotonic() - began

    def stop_backup(self) -> None:
        self.backup.terminate()
        self.backup.wait()
