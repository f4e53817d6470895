"""Times the two ways to copy a whole store: a new member, and a backup that is restored."""

import json
import pathlib
import shutil
import time

import harness
from common.builds import PROGRAM
from common.shop_cluster import CTL, PORT, SERVER, Cluster, metric

SPARE_ADDRESS = f"127.0.0.1:{PORT + 10}"
NO_RATE_LIMIT = ("--transfer-bytes-per-s", 1 << 40)


def timed(cluster: Cluster, *words: object) -> float:
    began = time.monotonic()
    cluster.run(*words)
    return time.monotonic() - began


def back_up(cluster: Cluster, backup: pathlib.Path) -> float:
    return timed(cluster, CTL, "backup", "create", backup, "--timeout", "1m")


def restore(cluster: Cluster, backup: pathlib.Path, *options: object) -> float:
    """Returns the seconds of a restore, and deletes the backup and the restored directory."""
    restored = cluster.data / "restored"
    seconds = timed(cluster, SERVER, "restore", "--open", "--from", backup, "--data", restored, "--id", 1,
                    "--member", f"1={SPARE_ADDRESS}", *options)
    backup.unlink()
    shutil.rmtree(restored)
    return seconds


def has_executed(address: str, index: float) -> bool:
    try:
        return bool(metric(address, "quorder_applied_index") >= index)
    except OSError:
        return False


def add_member(cluster: Cluster) -> float:
    """Returns the seconds until a new member has caught up, and removes the member again."""
    directory, index = cluster.data / "joined", metric(cluster.address, "quorder_committed_index")
    began = time.monotonic()
    member = cluster.start(SERVER, "join", "--standby", "--data", directory, "--listen", SPARE_ADDRESS,
                           "--from", cluster.address, *cluster.flags, "--log-level", "error")
    try:
        while not has_executed(SPARE_ADDRESS, index):
            if member.poll() is not None:
                raise SystemExit(f"{PROGRAM}: the new member has exited")
            harness.pause(0.1)
        seconds = time.monotonic() - began
    finally:
        member.kill()
        member.communicate()
    members = json.loads(cluster.run(CTL, "member", "list", "--output", "json"))["members"]
    cluster.run(CTL, "member", "remove", max(one["id"] for one in members))
    shutil.rmtree(directory)
    return seconds
