"""Starts, kills and stops the processes of a demo."""

import asyncio
import os
import socket
import subprocess
import sys
from contextlib import suppress
from importlib import import_module
from pathlib import Path

from quorder import AsyncClient, Unauthorized

DEMOS = Path(__file__).parents[1]
BROWSER_MODULE = DEMOS.parents[2] / "src/client/node/browser.js"
BUILD = Path(os.environ["QUORDER_BUILD"])
NODES = (1, 2, 3)
OFFSETS = {"staff": 80, "owners": 81, "backend": 82, "outside": 83}
PATIENCE_SECONDS = 60  # The limit of each wait.
DOWN_SECONDS = 4
RESTARTS_MAX = 10


class DemoError(Exception):
    """Ends the demo with a message."""


async def run(*line: object) -> str:
    """Returns the output of a command. Even Ctrl-C lets it finish, so that no node starts after the stop."""
    process = await asyncio.create_subprocess_exec(
        *map(str, line), stdout=subprocess.PIPE, stderr=subprocess.PIPE, start_new_session=True)
    try:
        output, errors = await process.communicate()
    finally:
        await process.wait()
    if process.returncode != 0:
        raise DemoError(errors.decode().strip())
    return output.decode()


def check_ports(base_port: int, has_cluster: bool) -> None:
    """An existing cluster cannot move to other ports, and its nodes may have outlived a killed demo."""
    for offset in (*OFFSETS.values(), *(() if has_cluster else NODES)):
        try:
            socket.create_server(("127.0.0.1", base_port + offset)).close()
        except OSError as error:
            options = "--base-port and --data" if has_cluster else "--base-port"
            raise DemoError(f"port {base_port + offset} is not available; use another {options}") from error


class Hosts:
    def __init__(self, name: str, data: Path, base_port: int) -> None:
        self.name, self.data, self.base_port = name, data, base_port
        self.business = import_module(f"demos.{name}")
        self.ports = {program: base_port + offset for program, offset in OFFSETS.items()}
        self.urls = {program: f"http://127.0.0.1:{port}" for program, port in self.ports.items()}
        self.origins = [self.urls["backend"], f"http://localhost:{self.ports['backend']}"]
        self.processes: dict[str, asyncio.subprocess.Process] = {}
        self.killed: int | None = None
        self.kill_wanted = asyncio.Event()  # Stays set until the node is back.
        os.environ["QUORDER_ENDPOINTS"] = ",".join(f"127.0.0.1:{base_port + node}" for node in NODES)
        os.environ["QUORDER_POINTER"] = str(data / "current")  # `cluster/local stop` keeps its meaning.
        self.q = AsyncClient(token_file=str(data / "staff.token"), timeout=PATIENCE_SECONDS)

    async def local(self, *words: object) -> None:
        await run(DEMOS.parents[1] / "local", *words, "--data", self.data)

    async def wait_for_token(self, file: Path) -> None:
        """A follower that lags behind rejects a new token."""
        nodes = os.environ["QUORDER_ENDPOINTS"].split(",")
        async with asyncio.timeout(PATIENCE_SECONDS):
            while nodes:
                with suppress(Unauthorized):
                    async with AsyncClient(nodes[-1], token_file=str(file), timeout=PATIENCE_SECONDS) as q:
                        await q.status(nodes[-1])
                    nodes.pop()

    async def start_cluster(self) -> None:
        await self.local("start", "--access", "--base-port", self.base_port)
        admin = self.data / "admin.token"
        await self.wait_for_token(admin)
        ctl = (BUILD / "tools/ctl/quorderctl", "--token-file", admin, "--timeout", f"{PATIENCE_SECONDS}s")
        await run(*ctl, "machine", "put", *sorted((DEMOS / self.name).glob("*.yaml")))
        owners = {role: [role] for role in self.business.OWNERS}
        for name, roles in (self.business.ROLES | owners).items():
            rights = "read,write,impersonate" if name in owners else "read,write"
            await run(*ctl, "access", "put", name, "--may", rights, *(f"--role={role}" for role in roles))
            (self.data / f"{name}.token").write_text(await run(*ctl, "access", "token", name, "--only"))
            await self.wait_for_token(self.data / f"{name}.token")
        async with AsyncClient(token_file=str(admin), timeout=PATIENCE_SECONDS) as q:
            await self.business.install(q)

    def programs(self) -> dict[str, list[object]]:
        gate, key = BUILD / "tools/gate/quorder-gate", self.data / "login.pem"
        return {
            "staff": [gate, "--listen", f"127.0.0.1:{self.ports['staff']}"],
            "owners": [gate, "--listen", f"127.0.0.1:{self.ports['owners']}", "--owners",
                       "--public-resources", "stock", *(f"--allow-origin={one}" for one in self.origins),
                       "--oidc-key-file", key, "--oidc-issuer", "demo", "--oidc-audience", "quorder",
                       *(f"--oidc-map=role:{role}={role}.token" for role in self.business.OWNERS)],
            "backend": ["env", "QUORDER_TOKEN_FILE=backend.token", f"PORT={self.ports['backend']}",
                        f"LOGIN_KEY={key.read_text()}", f"GATEWAY_URL={self.urls['owners']}",
                        f"OUTSIDE_URL={self.urls['outside']}", f"BROWSER_MODULE={BROWSER_MODULE}",
                        sys.executable, "-m", f"demos.{self.name}.app"],
        }

    async def supervise(self, name: str, line: list[object]) -> None:
        """Keeps a program running. None of them has any state, so SIGKILL is a safe way to stop it."""
        with open(self.data / f"{name}.log", "ab") as log:
            for _ in range(RESTARTS_MAX):
                process = self.processes[name] = await asyncio.create_subprocess_exec(
                    "setpriv", "--pdeathsig", "KILL", *map(str, line),
                    cwd=self.data, stdout=log, stderr=log, start_new_session=True)
                try:
                    await process.wait()
                finally:
                    if process.returncode is None:
                        process.kill()
                        await process.wait()
        raise DemoError(f"the program '{name}' keeps exiting; see {log.name}")

    async def leader(self) -> int | None:
        address = (await self.q.status()).leader
        return int(address.rpartition(":")[2]) - self.base_port if address else None

    async def kill_leaders(self) -> None:
        """Kills the leader on request, and restarts it later. Only one node is down at a time."""
        while await self.kill_wanted.wait():
            async with asyncio.timeout(PATIENCE_SECONDS):
                while (leader := await self.leader()) is None:
                    await asyncio.sleep(0.1)
            await self.local("kill", leader)
            self.killed = leader
            print(f"Killed the leader, node {leader}, with SIGKILL.")
            await asyncio.sleep(DOWN_SECONDS)
            await self.local("restart", leader)
            self.killed = None
            self.kill_wanted.clear()
