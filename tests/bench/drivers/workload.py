"""The parts that the two drivers in Python share."""

import os
import sys
from random import randrange

STEP = "SELECT step($1, $2, $3, $4, $5, $6)"
READ = "SELECT * FROM orders WHERE id = md5($1)::uuid"
ADDRESS = {"street": "Example Street 12", "city": "Sampletown", "zip": "12345"}
STATES = ("CREATED", "PAID", "SHIPPED", "DELIVERED")
READ_ORDERS = 1000
CONSISTENCIES = {"reads": None, "local-reads": "local"}  # By workload.


def loads():
    for line in sys.stdin:
        workload, callers, pool_size, seconds = line.split()
        yield workload, int(callers), int(pool_size), float(seconds)


def new_order():
    """Returns an id, and a basket: a customer and three articles."""
    return os.urandom(16).hex(), (randrange(30000), randrange(333), randrange(333, 666), randrange(666, 1000))


def send_step(client, order, step, basket):
    if step == 0:
        customer, first, second, third = basket
        return client.create(order, "order", customer_id=f"c-{customer}", total_cents=1999, currency="EUR",
                             goods={f"a-{first}": 1, f"a-{second}": 2, f"a-{third}": 3}, address=ADDRESS)
    if step == 1:
        return client.send(order, "pay", payment_id=order, expect_version=step)
    if step == 2:
        return client.send(order, "ship", tracking_id=order, expect_version=step)
    return client.send(order, "deliver", expect_version=step)
