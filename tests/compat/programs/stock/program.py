"""Uses stock levels, cluster ids and generated operations in Python: program.py MACHINE_FILE"""

import sys

import kit_basket as basket
from quorder import Client, WrongCluster
from quorder.testing import Node

with Node(sys.argv[1]) as node, Client(node.address, cluster="other") as other:
    q = node.client
    q.put_resource("ware", "mug", 9)
    q.batch([basket.create_operation("p-1", customer="c", shop="NORTH", goods={"mug": 2}, prices={"mug": 1})])
    q.put_consumer("low", resources=["ware/mug"], from_seq=1)
    q.consume("low", lambda event: basket.pay_operation(event.id, payment="x", expect_version=1), wait=0.2)
    found = [q.get("p-1").state, [(one.event, one.held_change) for one in q.resource_history("ware", "mug")],
             next(iter(q.history("p-1"))).levels["ware"]["mug"]["held_change"]]
    try:
        other.get("p-1")
    except WrongCluster as error:
        found.append(error.code)
print("1 checks, 0 faults" if found == ["PAID", [("create", 2), ("@put", 0)], 2, "wrong_cluster"] else found)
