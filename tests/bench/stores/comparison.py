"""Grows one node to two sizes, and measures the same work at both."""

import functools
import os
import pathlib
import shutil
import time

import harness
from common.shop_cluster import MIB, Cluster
from stores import copies, files, loader, maintenance, report, traffic
from stores.node import Node, Usage, log
from stores.orders import Kind, Shop
from stores.reads import Period, Reads, period_of
from stores.report import Figures

MEMORY_BYTES = 2 << 30
# The work at both sizes. With a small store, each is limited to a share of its orders.
LIVE_ORDERS = 100_000
EXPIRED_ORDERS = 100_000
DAY_ORDERS = 10_000
DAYS = 3
ORDERS_MIN = 6000  # With fewer, all orders of a day could end in one log entry.
# The targets.
P99_MS_MAX = 100
CPU_RATIO_MAX = 2
DISK_RATIO_MAX = 2  # docs/operate/sizing.md asks for this multiple of the store, plus the log.
# A copy needs the size of the store, plus its own log and compactions, and the disk's reserve.
COPY_RATIO = 1.2
COPY_SPARE_BYTES = 2 << 30


class Comparison:
    def __init__(self, cluster: Cluster, kind: Kind, smaller: int, seconds: float) -> None:
        self.node, self.seconds, self.smaller = Node(cluster), seconds, smaller
        self.reads = Reads(self.node)
        self.shop = Shop(kind, gap=min(LIVE_ORDERS, smaller // 3) // (len(kind.events) - 1))
        self.removed = 0  # Retention has removed the orders with lower numbers.
        self.days: list[Period] = []
        self.figures = Figures()
        maintenance.suspend_retention(self.node)
        self.node.call("machine.put", source=kind.definition())

    def measure(self, orders: int) -> Figures:
        self.figures = Figures()
        disk = files.DiskPeak(self.node.directory, self.node.pid)
        with disk.watch():
            self.load(orders)
            self.measure_reads()
            with files.cold_cache(self.node.store):
                self.measure_writes()
                self.measure_maintenance()
        self.figures.add("peak memory, MiB", self.node.cluster.peak_bytes() / MIB, limit=MEMORY_BYTES / MIB)
        self.figures.add("peak disk use, MiB", disk.bytes / MIB)
        self.figures.add("peak disk use / store", disk.bytes / MIB / self.figures["store, MiB"].value,
                         limit=DISK_RATIO_MAX)
        return self.figures

    def load(self, orders: int) -> None:
        began, events = time.monotonic(), self.node.events()
        loader.grow(self.node, self.shop, orders)
        rate = (self.node.events() - events) / (time.monotonic() - began)
        # An old store has imported orders, which complicate the search for a period in all machines.
        self.node.call("order.create", id=f"imported-{orders}", machine="probe", state="B",
                       since=time.time_ns() // 1000 - 1_000_000)
        self.figures.add("orders", self.shop.created - self.removed)
        self.figures.add("live orders", self.shop.live)
        self.figures.add("loaded events a second", rate)
        self.node.settle()

    def add_cost(self, name: str, usage: Usage, unit: str = "us") -> None:
        self.figures.add(f"{name}: CPU, {unit}", usage.cpu_seconds * {"us": 1e6, "ms": 1e3}[unit],
                         ratio_limit=CPU_RATIO_MAX)
        self.figures.add(f"{name}: read from the disk, KiB", usage.read_bytes / 1024)

    def measure_reads(self) -> None:
        if not self.days:  # Both sizes export the same days. Retention does not reach them.
            first, length = self.smaller // 3, min(DAY_ORDERS, self.smaller // 4 // DAYS)
            self.days = [period_of(self.node, range(start, start + length))
                         for start in range(first, first + DAYS * length, length)]
        ended = range(self.removed, self.shop.ended)
        # The export is first, because the other reads would put its orders into the node's own cache.
        usage, orders = self.reads.export(self.days)
        self.figures.add("export of a day: orders", orders)
        self.add_cost("export of a day", usage, "ms")
        self.add_cost("lookup", self.reads.lookup(ended))
        self.add_cost("page of a list", self.reads.page(ended))
        self.add_cost("plan", self.reads.plan(self.shop.kind), "ms")

    def add_latency(self, name: str, job: traffic.Job) -> traffic.Latency:
        latency = traffic.measure(self.node, self.shop, job)
        self.figures.add(f"writes {name}: p99, ms", latency.p99_ms, limit=P99_MS_MAX)
        self.figures.add(f"writes {name}: longest, ms", latency.longest_ms)
        self.figures.add(f"writes {name}: duration, s", latency.seconds)
        return latency

    def measure_writes(self) -> None:
        before = self.node.usage()
        latency = self.add_latency("alone", functools.partial(harness.pause, self.seconds))
        self.add_cost("write", self.node.usage().since(before, latency.events))

    def measure_maintenance(self) -> None:
        expired = range(self.removed, self.removed + min(EXPIRED_ORDERS, self.smaller // 6))
        self.figures.add("orders that retention removes", len(expired))
        self.add_latency("during retention", lambda: maintenance.remove(self.node, expired))
        self.removed = expired.stop
        self.add_latency("during a cleaning", lambda: maintenance.clean(self.node, self.shop.ended // 2))
        self.node.settle()
        store = files.disk_bytes(self.node.store)
        self.figures.add("store, MiB", store / MIB)
        self.figures.add("store for an order, bytes", store / (self.shop.created - self.removed),
                         limit=self.shop.kind.stored_bytes_max)
        # This is last, because the node keeps the files of an unfinished backup for a minute.
        self.add_latency("during a backup", lambda: maintenance.back_up(self.node))

    def measure_copies(self) -> None:
        """Deletes the node before the restore, so that the disk needs to hold only two copies."""
        cluster = self.node.cluster
        cluster.local("stop")
        cluster.flags = (*copies.NO_RATE_LIMIT, *cluster.flags)
        cluster.local("start", "--", *cluster.flags)
        self.node.settle()
        needed = files.disk_bytes(self.node.store) * COPY_RATIO + COPY_SPARE_BYTES
        if (free := shutil.disk_usage(cluster.data).free) < needed:
            print(f"skipped the new member and the restore: they need {needed / MIB:,.0f} MiB, "
                  f"but only {free / MIB:,.0f} MiB are free")
            return
        backup = cluster.data / "backup.tar"
        with files.cold_cache(self.node.store):
            self.figures.add("new member, s", copies.add_member(cluster))
            self.figures.add("backup to a file, s", copies.back_up(cluster, backup))
        self.figures.add("size of the backup, MiB", os.path.getsize(backup) / MIB)
        cluster.local("stop")
        shutil.rmtree(self.node.directory)
        files.evict([backup])
        self.figures.add("restore, s", copies.restore(cluster, backup, "--memory-bytes", MEMORY_BYTES))


def compare(kind: Kind, sizes: tuple[int, int], seconds: float, data: pathlib.Path, flags: list[str]) -> bool:
    """Prints a table, and returns whether all its targets are met."""
    with Cluster(data, 1, ("--memory-bytes", MEMORY_BYTES, *flags)) as cluster:
        comparison = Comparison(cluster, kind, sizes[0], seconds)
        columns = []
        for orders in sizes:
            log(f"== {orders:,} {kind.name} orders")
            columns.append(comparison.measure(orders))
        try:
            comparison.measure_copies()
        finally:
            are_met = report.print_table(f"{kind.name} orders", *columns)
    return are_met
