"""Copies the feed with a new relay. Its start counts, but PostgreSQL's CPU time does not."""

import contextlib
from collections.abc import Callable

from features.stage import Job, Stage, clock_of, expect
from harness import pause, relay
from system.relay import postgres

POLL_SECONDS = 0.1


def copy(job: Job, name: str, copied_seq: Callable[[], int], *options: str) -> None:
    def has_all() -> bool:
        pause(POLL_SECONDS)
        expect(running and running.process.poll(), None, "the relay's exit status")
        return copied_seq() >= last

    def clock() -> float:
        return clock_of(running.process.pid)() if running else 0.0

    running, last = None, job.stage.call("feed.read")["high_seq"]
    with contextlib.ExitStack() as stack, job.timed(clock):
        running = relay.Relay(job.stage.cluster, "out", name, *options,
                              program=job.stage.build.directory / "tools/relay/quorder-relay")
        stack.callback(running.end)
        relay.eventually(has_all, what="the relay's copy")


def to_files(job: Job) -> int:
    name = job.stage.new_name()
    path = job.stage.directory / name
    copy(job, name, lambda: relay.archived_seq(path), "--to", f"dir:{path}", "--without-personal",
         "--file-seconds", "1")
    return sum(event["machine"] == job.machine for event in relay.read_archive(path))


def start_postgres(stage: Stage) -> postgres.Server:
    server = postgres.Server()
    stage.cleanups.callback(server.end)
    server.create()
    return server


def to_postgres(job: Job) -> int:
    server, name = job.stage.once("postgres", lambda: start_postgres(job.stage)), job.stage.new_name()
    copy(job, name, lambda: (server.position(name) or {"seq": 0})["seq"], "--to", server.uri())
    return min(int(server.run(f"SELECT count(*) FROM {name}.{table}")) for table in ("events", "orders"))
