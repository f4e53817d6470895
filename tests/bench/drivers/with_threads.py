"""The driver for blocking Python; see programs.py. Each caller is a thread."""

import queue
import random
import sys
import time
from concurrent.futures import ThreadPoolExecutor

import psycopg2
import quorder
from workload import CONSISTENCIES, READ, READ_ORDERS, STATES, STEP, loads, new_order, send_step


class Quorder:
    def __init__(self):
        self.client = quorder.Client()

    def resize(self, _):
        pass

    def step(self, order, step, basket):
        assert send_step(self.client, order, step, basket).to == STATES[step]

    def read(self, order, consistency):
        attributes = self.client.get(order, consistency=consistency).attributes
        return attributes["customer_id"], attributes["address"]["city"]


class Postgres:
    def __init__(self):
        self.cursors, self.pool = [], None

    def resize(self, size):
        while len(self.cursors) < size:
            connection = psycopg2.connect("")
            connection.autocommit = True
            self.cursors.append(connection.cursor())
            self.cursors[-1].execute(f"PREPARE step AS {STEP}; PREPARE read AS {READ}")
        self.pool = queue.SimpleQueue()
        for cursor in self.cursors[:size]:
            self.pool.put(cursor)

    def query(self, statement, *values):
        cursor = self.pool.get()
        try:
            cursor.execute(statement, values)
            return cursor.fetchone()
        finally:
            self.pool.put(cursor)

    def step(self, order, step, basket):
        self.query("EXECUTE step(%s, %s, %s, %s, %s, %s)", order, step, *basket)

    def read(self, order, _):
        row = self.query("EXECUTE read(%s)", order)
        return row[7], row[9]["city"]


def call_until(store, workload, end):
    calls = 0
    while calls == 0 or time.monotonic() < end:
        if workload in CONSISTENCIES:
            number = random.randrange(READ_ORDERS)
            assert store.read(f"read-{number}", CONSISTENCIES[workload]) == (f"c-{number}", "Sampletown")
            calls += 1
        else:
            order, basket = new_order()
            for step in range(len(STATES)):
                store.step(order, step, basket)
                calls += 1
    return calls


def main():
    store = Postgres() if sys.argv[1] == "postgres" else Quorder()
    with ThreadPoolExecutor(max_workers=64) as threads:
        for workload, callers, pool_size, seconds in loads():
            store.resize(pool_size)
            end = time.monotonic() + seconds
            counts = [threads.submit(call_until, store, workload, end) for _ in range(callers)]
            print(sum(count.result() for count in counts), flush=True)


if __name__ == "__main__":
    main()
