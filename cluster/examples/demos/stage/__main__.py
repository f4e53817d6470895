"""Runs a demo. cluster/demo passes the arguments: NAME show|check DIRECTORY BASE_PORT."""

import asyncio
import fcntl
import logging
import os
import shutil
import signal
import sys
import tempfile
from importlib import import_module
from pathlib import Path
from typing import cast

import uvicorn
from quorder import QuorderError

from demos.stage import play
from demos.stage.hosts import DemoError, Hosts, check_ports
from demos.stage.outside import Outside
from demos.stage.world import World


def claim(data: Path, name: str) -> None:
    """Locks the directory until the process ends. A demo must never change another cluster."""
    data.mkdir(parents=True, exist_ok=True)
    mark = data / f"demo-{name}.lock"
    if not mark.exists() and any(not path.name.startswith("check-") for path in data.iterdir()):
        raise DemoError(f"{data} has other files; pass an empty directory as --data")
    try:
        fcntl.flock(os.open(mark, os.O_CREAT, 0o600), fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError as error:
        raise DemoError(f"this demo is already running in {data}") from error


async def perform(hosts: Hosts, outside: Outside, people: play.People) -> str:
    print(f"Starting three nodes, two gateways and the backend in {hosts.data}.")
    await hosts.start_cluster()
    async with asyncio.TaskGroup() as group:
        jobs = [hosts.supervise(name, line) for name, line in hosts.programs().items()]
        tasks = [group.create_task(job) for job in (*jobs, hosts.kill_leaders(), outside.follow_events())]
        for program, path in (("staff", "/readyz"), ("owners", "/readyz"), ("backend", "/")):
            await outside.world.request("GET", hosts.urls[program] + path)
        if not outside.is_check:
            print(f"\nOpen {hosts.urls['backend']}/\n\nCtrl-C stops everything.")
            await play.show(outside.world, people)
        verdict = await play.check(outside.world, people)
        for task in tasks:
            task.cancel()
    return verdict


async def run(hosts: Hosts, is_check: bool) -> str:
    """Returns the last line of the output, after all processes have stopped."""
    people = cast(play.People, import_module(f"demos.{hosts.name}.people"))
    outside = Outside(World(hosts), people.SHOWN, is_check)
    server = uvicorn.Server(
        uvicorn.Config(outside.api, port=hosts.ports["outside"], log_config=None, lifespan="off"))
    serving = asyncio.create_task(server.serve())
    await asyncio.sleep(0)  # Uvicorn installs its signal handlers first, and ours replace them.
    performing = asyncio.create_task(perform(hosts, outside, people))

    def interrupt() -> None:
        if not outside.world.has_ended:
            outside.world.has_ended = True
            performing.cancel()

    for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
        asyncio.get_running_loop().add_signal_handler(number, interrupt)
    try:
        return await performing
    except asyncio.CancelledError:
        if is_check:
            raise DemoError("the check was interrupted") from None
        return f"Everything has stopped. The orders stay in {hosts.data}."
    finally:
        await hosts.q.close()
        if (hosts.data / "cluster").exists():
            await hosts.local("stop")
        server.should_exit = server.force_exit = True
        await serving


def main(name: str, mode: str, directory: str, base_port: str) -> None:
    os.umask(0o077)
    data, is_check = Path(directory), mode == "check"
    if is_check:
        check_ports(int(base_port), has_cluster=False)
        data.mkdir(parents=True, exist_ok=True)
        data = Path(tempfile.mkdtemp(prefix="check-", dir=data))
    else:
        claim(data, name)
        check_ports(int(base_port), has_cluster=(data / "cluster").exists())
    logging.basicConfig(filename=data / "stage.log")
    hosts = Hosts(name, data, int(base_port))
    print(asyncio.run(run(hosts, is_check)))
    if is_check:
        shutil.rmtree(data)


def exit_after(error: BaseException) -> None:
    while isinstance(error, BaseExceptionGroup):
        error = error.exceptions[0]
    if isinstance(error, play.Disagreement):
        print(error)
        sys.exit(1)
    if isinstance(error, (DemoError, QuorderError, OSError)):
        sys.exit(f"cluster/demo: {str(error) or repr(error)}")
    raise error


try:
    main(*sys.argv[1:])
except Exception as failure:
    exit_after(failure)
