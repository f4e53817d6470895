"""Shortens the periods of the shipped alerting rules, so that a test can wait for an alert."""

import re

SPEED = 15
PERIOD_MIN, PERIOD_MAX = 6, 60  # In seconds. Restarts and elections are no faster than in production.
UNITS = {"s": 1, "m": 60, "h": 3600, "d": 86400}


def shorten(rules):
    def period(match):
        return f"{match[1]}{min(max(int(match[2]) * UNITS[match[3]] // SPEED, PERIOD_MIN), PERIOD_MAX)}s"

    # A test takes no daily full backups, so it must never seem to have run for two days.
    rules = re.sub(r"(for: |\[|offset (?!2d))(\d+)([smhd])\b", period, rules)
    return re.sub(r"(_seconds\)? [<>] (?:bool )?)(\d{3,4})\b",
                  lambda match: f"{match[1]}{int(match[2]) // SPEED}", rules)
