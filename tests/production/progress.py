"""Rule 3: each part must handle a sale that began after a given moment."""

import contextlib
import re

from production import growth, journal
from production.journal import Rule


def newest_in_backup(site):
    with contextlib.suppress(FileNotFoundError, ValueError):  # The backup replaces its files.
        segment = max(site.backup_directory.glob("*.log"), key=lambda path: path.stat().st_mtime)
        return max(re.findall(rb"sale-\d{6}", segment.read_bytes())).decode()
    return ""


def newest_in_copy(site):
    return site.postgres.run("SELECT max(id) FROM shop.orders") if site.postgres.position("shop") else ""


def parts(site, shop):
    """Returns for each part a function that finds the newest sale that it has handled."""
    def last(by_sale):
        return max(list(by_sale), default="")

    return {**{name: lambda name=name: shop.newest[name]
               for name in ("payments", "cancellations", "bookings", *shop.newest)},
            **{name: lambda one=one: last(one) for name, one in shop.companies.records.items()},
            "report": lambda: last(shop.companies.report),
            "lists": lambda: min(last(customer.orders) for customer in shop.customers),
            "copy": lambda: newest_in_copy(site), "backup": lambda: newest_in_backup(site)}


def require(site, shop, but=()):
    waiting = {name: find for name, find in parts(site, shop).items() if name not in but}
    goal = shop.next_id()

    def stalled():
        for name, find in list(waiting.items()):
            if (newest := find()) >= goal:
                del waiting[name]
            else:
                yield f"no progress of {name}", f"it has reached '{newest}', but not {goal}"

    journal.require_none(Rule.RESUMES, stalled)


def is_in_backup(site, text):
    return bool(growth.files_with([text], site.backup_directory))
