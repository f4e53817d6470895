"""Migrates an order from a forked Python client: program.py HOST:PORT

The node has the data of wire.py.
"""

import os
import sys

from quorder import Client

with Client(sys.argv[1], token_file="kit.token") as q:
    before = q.get("w-3").state
    if os.fork() == 0:  # A forked worker uses the client of its parent.
        move = {"machine": "kit.bag", "machine_version": 2, "ids": ["w-3"], "accept": ["enters", "values"]}
        os._exit(q.call("order.migrate", move)["migrated"] + 40)  # pylint: disable=protected-access
    status = os.waitstatus_to_exitcode(os.wait()[1])
    found = [before, status, *((event.migration, event.renamed_from) for event in q.history("w-3"))]
print("1 checks, 0 faults" if found == ["PACKED", 41, (None, None), (True, "PACKED")] else found)
