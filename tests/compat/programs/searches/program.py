"""Reads sorted lists with the Python client: program.py HOST:PORT. The node has the data of wire.py."""

import sys
from datetime import UTC, datetime

from quorder import Client

with Client(sys.argv[1], token_file="kit.token") as q:
    found = [order.id for options in ({"by": "due_at", "below": datetime(2026, 1, 3, tzinfo=UTC)},
                                      {"by": "cents", "at_least": 71}, {"by": "name", "prefix": "anna"})
             for order in q.orders("kit.invoice", **options)]
print("1 checks, 0 faults" if found == ["w-3", "w-2", "w-1", "w-3"] else found)
