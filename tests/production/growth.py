"""Rule 5: resources stay level, and erased values leave all files."""

import collections
import contextlib
import os
import pathlib
import statistics

import harness
from production import books, journal
from production.deployment import BACKUP_DAYS
from production.journal import Rule

SAMPLE_SECONDS, SAMPLES_MIN = 2, 45
# Between the first third of a series and the last one, a measure may grow by this factor and this amount.
LIMITS = {"bytes of memory": (1.5, 64 << 20), "descriptors": (1.25, 24), "bytes of files": (2, 64 << 20),
          "files": (2, 50), "ms of CPU for a sale": (2, 5)}
VALUES_SEARCHED = 300
# Members clean their files within a day, the next daily backup is clean, and older ones then expire.
DAYS_IN_MEMBERS, DAYS_IN_BACKUP = 1, 2 + BACKUP_DAYS


def has_grown(measure, series):
    """Returns a high value of the first third and a low one of the last, if they exceed the limit. A costly
    step raises only some values."""
    factor, amount = LIMITS[measure]
    first = statistics.quantiles(series[:len(series) // 3])[-1]
    last = statistics.quantiles(series[-len(series) // 3:])[0]
    return (first, last) if last > first * factor + amount else None


def files_with(values, *directories):
    if not values:
        return []
    return harness.run(["grep", "-rlsF", "-f", "-", *directories], input="\n".join(values[-VALUES_SEARCHED:]),
                       env={"LC_ALL": "C"}, capture_output=True, text=True).stdout.splitlines()


class Growth:
    def __init__(self, site, shop):
        self.site, self.shop = site, shop
        self.series = collections.defaultdict(list)
        self.counters = {}  # For each pid, its CPU time and the number of sales at the last sample.
        self.erased = {}  # For each address, the day on which the cluster first lacked it.
        journal.repeat(self.sample, SAMPLE_SECONDS)

    def sample(self):
        for service in self.site.network.services():
            if (process := service.process) and service.name != "prometheus":
                with contextlib.suppress(OSError):
                    self.sample_process(f"{service} (pid {process.pid})", process.pid)
        if self.site.clock.day >= books.KEEP_DAYS:
            for directory in self.site.backup_directory, *(host.disk for host in self.site.members):
                with contextlib.suppress(OSError):
                    sizes = [path.stat().st_size for path in directory.rglob("*")]
                    self.series[directory, "files"].append(len(sizes))
                    self.series[directory, "bytes of files"].append(sum(sizes))

    def sample_process(self, name, pid):
        fields = pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
        self.series[name, "bytes of memory"].append(int(fields[21]) * os.sysconf("SC_PAGESIZE"))
        self.series[name, "descriptors"].append(len(os.listdir(f"/proc/{pid}/fd")))
        cpu_ms = (int(fields[11]) + int(fields[12])) * 1000 / os.sysconf("SC_CLK_TCK")
        sales = len(self.shop.sales)
        cpu_before, sales_before = self.counters.get(pid, (cpu_ms, sales))
        self.counters[pid] = cpu_ms, sales
        if sales > sales_before and not journal.has_fault():
            self.series[name, "ms of CPU for a sale"].append((cpu_ms - cpu_before) / (sales - sales_before))

    def check_levels(self):
        with open(self.site.network.directory / "levels.log", "w") as log:
            for (name, measure), series in list(self.series.items()):
                print(f"{measure} of {name}:", *map(round, series), file=log)
        long_series = {key: series for key, series in list(self.series.items()) if len(series) >= SAMPLES_MIN}
        journal.note(f"checking {len(long_series)} series of measurements for growth" if long_series
                     else "growth is not checked, because the run was too short")
        for (name, measure), series in long_series.items():
            if values := has_grown(measure, series):
                journal.report(Rule.LEVEL, f"the {measure} of {name} grow", "from %.0f to %.0f" % values)

    def find_overdue(self):
        """Notes which addresses are erased. An unpaid sale can end a day after it began."""
        today, sales = self.site.clock.day, [sale for sale in self.shop.sales if sale.is_placed]
        with self.site.client() as q:
            orders = books.read_orders(q)
        for sale in sales:
            if sale.id not in orders or "address" not in orders[sale.id].attributes:
                self.erased.setdefault(sale.address, today)
            elif today - sale.day > 1:
                yield "an address has outlived `forget`", sale.id
            if sale.id in orders and today - sale.day > books.KEEP_DAYS:
                yield "an order has outlived `keep`", sale.id

    def find_remains(self):
        site = self.site
        for name, days, directories in (("a member", DAYS_IN_MEMBERS, [host.disk for host in site.members]),
                                        ("the backup", DAYS_IN_BACKUP, [site.backup_directory])):
            due = [address for address, day in self.erased.items() if site.clock.day - day >= days]
            if files := files_with(due[::len(due) // VALUES_SEARCHED + 1], *directories):
                yield f"{name} has an address that was erased {days} or more days ago", files
        if files := files_with(list(self.erased), *(one.log for one in site.network.services())):
            yield "a log has an erased address", files

    def check_erasure(self):
        journal.require_none(Rule.LEVEL, self.find_overdue)
        journal.require_none(Rule.LEVEL, self.find_remains)
