"""Fills a node as fast as it can, with little CPU time for the client.

A batch has all the missing events of its orders. So no batch depends on another, and any can be retried.
"""

import itertools
import struct
import time
from collections.abc import Iterator

import msgpack

import harness
from common.builds import PROGRAM
from stores.node import BACKOFF_SECONDS, TIMEOUT_MS, Node, check_retry, log
from stores.orders import Shop

BATCH_OPERATIONS = 1000
BATCHES_IN_FLIGHT = 4
PROGRESS_EVERY_SECONDS = 60
# A request from its method to the header of its operations.
BATCH = (msgpack.packb("order.batch")
         + msgpack.packb([{"atomic": False, "timeout_ms": TIMEOUT_MS, "operations": None}])[:-1])


def batches(shop: Shop, orders: int) -> Iterator[tuple[int, bytes]]:
    """Yields the number of operations and their bytes, until the shop has created this many orders."""
    steps, values = len(shop.kind.events), shop.kind.values
    whole_life, per_batch = shop.kind.operations(0, steps), BATCH_OPERATIONS // steps
    report_at = time.monotonic() + PROGRESS_EVERY_SECONDS
    for first in range(shop.ended, orders, per_batch):
        numbers = range(first, min(first + per_batch, orders))
        if first >= shop.created and numbers.stop <= orders - shop.live:
            yield steps * len(numbers), b"".join([whole_life % values(number) for number in numbers])
        else:
            spans = {n: (shop.version(n, shop.created), shop.version(n, orders)) for n in numbers}
            if count := sum(end - start for start, end in spans.values()):
                yield count, b"".join(shop.kind.operations(*span) % values(n) for n, span in spans.items())
        if time.monotonic() > report_at:
            report_at += PROGRESS_EVERY_SECONDS
            log(f"loaded {first:,} of {orders:,} orders")


def grow(node: Node, shop: Shop, orders: int) -> None:
    """Sends events until the shop has created this many orders."""
    orders = max(orders, shop.created)
    expected, msgids, source = node.events(), itertools.count(), batches(shop, orders)
    pending: dict[int, tuple[float, bytes]] = {}
    with node.connect() as connection, connection.socket.makefile("rb", buffering=0) as stream:
        responses = msgpack.Unpacker(stream, read_size=1 << 18)
        while True:
            for count, operations in itertools.islice(source, BATCHES_IN_FLIGHT - len(pending)):
                msgid = next(msgids)
                request = (struct.pack(">BBBI", 0x94, 0, 0xCE, msgid) + BATCH
                           + struct.pack(">BH", 0xDC, count) + operations)
                pending[msgid] = time.monotonic(), request
                expected += count
                connection.send_bytes(request)
            if not pending:
                break
            responses.read_array_header()
            _, msgid, error = responses.unpack(), responses.unpack(), responses.unpack()
            responses.skip()  # Decoding the receipts would cost more than all the rest.
            if error is None:
                del pending[msgid]
            else:
                check_retry(error, pending[msgid][0])
                harness.pause(BACKOFF_SECONDS)
                connection.send_bytes(pending[msgid][1])
    if missing := expected - node.events():
        raise SystemExit(f"{PROGRAM}: the node has refused {missing} events of the load")
    shop.created = orders
