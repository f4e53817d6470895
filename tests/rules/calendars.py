"""Calendar arithmetic on times in microseconds. Written from the documentation of the language only.

Python's dates end in the year 9999, but dates, weekdays and the last rule of a zone repeat every 400 years.
A *local time* is a time plus the offset of its zone."""

import functools
import os
from bisect import bisect
from calendar import monthrange
from dataclasses import dataclass
from datetime import UTC, date, datetime, timedelta
from pathlib import Path
from zoneinfo import ZoneInfo

MICROSECOND = timedelta(microseconds=1)
SECOND = 10**6
DAY = 86400 * SECOND
CYCLE = 146097 * DAY
EPOCH = datetime(1970, 1, 1)
WEEKDAYS = "mon", "tue", "wed", "thu", "fri", "sat", "sun"


def add_months(time: int, months: int) -> int:
    start = EPOCH.date() + timedelta(days=time % CYCLE // DAY)
    year, month = divmod(12 * start.year + start.month - 1 + months % 4800, 12)
    end = date(year, month + 1, min(start.day, monthrange(year, month + 1)[1]))
    return time + (end - start).days * DAY + months // 4800 * CYCLE


def equivalent(time: int) -> datetime:
    """Moves a time by whole cycles into the years 1170 to 2769. Each zone has its listed changes between the
    first and the last cycle of these years, so the offset stays the same."""
    cycles, rest = divmod(time, CYCLE)
    return EPOCH + (max(-2, min(cycles, 1)) * CYCLE + rest) * MICROSECOND


@functools.cache
def rules(zone: str) -> ZoneInfo:
    """Reads the same file as Quorder, because Python may bring another release of tzdata."""
    with Path(os.environ.get("TZDIR") or "/usr/share/zoneinfo", zone).open("rb") as file:
        return ZoneInfo.from_file(file)


def to_local(zone: str, time: int) -> int:
    return time + equivalent(time).replace(tzinfo=UTC).astimezone(rules(zone)).utcoffset() // MICROSECOND


def from_local(zone: str, local: int) -> int:
    """With fold=0, a skipped time moves forward, and a repeated one means its first occurrence."""
    return local - equivalent(local).replace(tzinfo=rules(zone), fold=0).utcoffset() // MICROSECOND


@functools.cache
def clock_changes(zone: str, year: int) -> list[int]:
    """Returns the times in a year at which the offset of the zone changes."""
    def offset(second: int) -> int:
        return to_local(zone, second * SECOND) - second * SECOND

    first, week = (datetime(year, 1, 1) - EPOCH).days * 86400, 7 * 86400
    weeks = [range(start, start + week + 1) for start in range(first, first + 53 * week, week)]
    return [seconds[bisect(seconds, False, key=lambda one: offset(one) != offset(seconds[0]))] * SECOND
            for seconds in weeks if offset(seconds[0]) != offset(seconds[-1])]


@dataclass(frozen=True)
class Calendar:
    zone: str
    closed: tuple[str, ...]  # Weekdays and dates, as in the definition.

    def is_closed(self, local: int) -> bool:
        day = equivalent(local).date()
        return WEEKDAYS[day.weekday()] in self.closed or abs(local) < CYCLE and str(day) in self.closed

    def add_open_days(self, local: int, days: int) -> int:
        step = -DAY if days < 0 else DAY
        for distance in [step] * abs(days) or [0]:
            local += distance
            while self.is_closed(local):
                local += step
        return local

    def call(self, function: str, time: int, n: int) -> int:
        local = to_local(self.zone, time)
        if function == "add_days":
            local += n * DAY
        elif function == "add_months":
            local = add_months(local, n)
        elif function == "add_open_days":
            local = self.add_open_days(local, n)
        else:
            local += n - local % DAY
        return from_local(self.zone, local)
