"""Uses a typed worker of generated code, with a retry schedule.

The programs in the other languages do the same: the job fails once, and then returns its
attempt. The order has version 2, and the worker has the types of version 3.
"""

import sys

import kit_loan as loan
from quorder.testing import Node


def handle(job):
    if job.attempt == 1:
        raise ValueError("torn")
    job.send(loan.RenewResult())
    return loan.GiveResult(total=job.order.attributes.total + job.attempt)


with Node(*sys.argv[1:]) as node:
    q = node.client
    q.create("l-1", "kit.loan", {"total": 950}, machine_version=2)
    loan.work_then_give(q, "KEPT", "lend", handle, failed="hold", retry=[0.001], wait=0, wait_for_retries=True)
    found = q.get("l-1")
print("1 checks, 0 faults" if (found.version, found.attributes) == (6, {"total": 952}) else found)
