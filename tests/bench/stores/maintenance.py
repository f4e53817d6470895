"""The background jobs during which latency is measured. Each returns when its work is done."""

import subprocess
import time

import harness
from common.builds import PROGRAM
from common.shop_cluster import CTL
from stores.node import TIMEOUT_MS, Node, log
from stores.orders import order_id

HOLD = "archive"
POLL_SECONDS = 0.1
RETENTION_SECONDS_MAX = 3600
BACKUP_SECONDS_MAX = 120  # A backup has a constant rate, so the rest would only prolong the run.


def suspend_retention(node: Node) -> None:
    node.call("keep.hold", name=HOLD)


def wait_for_removal(node: Node, number: int) -> float:
    """Returns the last time at which the order was known to exist."""
    began = existed_at = time.monotonic()
    with node.connect() as connection:
        while (asked_at := time.monotonic()) < began + RETENTION_SECONDS_MAX:
            try:
                connection.call("order.get", id=order_id(number), timeout_ms=TIMEOUT_MS)
                existed_at = asked_at
            except harness.Refused as refused:
                if refused.code == "not_found":
                    return existed_at
                if refused.number not in harness.TRY_AGAIN:
                    raise
            harness.pause(POLL_SECONDS)
    raise SystemExit(f"{PROGRAM}: retention has not removed an order within {RETENTION_SECONDS_MAX} s")


def remove(node: Node, numbers: range) -> float:
    """Lets the oldest orders expire at once. Returns when their removal began, which is seconds later."""
    node.call("keep.hold", name=HOLD, seq=node.call("order.get", id=order_id(numbers[-1]))["seq"])
    began = wait_for_removal(node, numbers[0])
    wait_for_removal(node, numbers[-1])
    return began


def clean(node: Node, number: int) -> None:
    """Erases the personal data of an ended order, and removes it from the files."""
    if node.call("order.forget", id=order_id(number), reason="benchmark")["forgotten"] != 1:
        raise SystemExit(f"{PROGRAM}: the order {order_id(number)} was not erased")
    node.cluster.run(CTL, "keep", "clean", "--timeout", "1m")


def back_up(node: Node) -> None:
    process = node.cluster.start(CTL, "backup", "create", "-", "--timeout", "1m", stdout=subprocess.DEVNULL)
    try:
        if status := process.wait(BACKUP_SECONDS_MAX):
            raise SystemExit(f"{PROGRAM}: the backup has failed with status {status}")
    except subprocess.TimeoutExpired:
        process.kill()
        process.wait()
        log(f"stopped the backup after {BACKUP_SECONDS_MAX} s")
