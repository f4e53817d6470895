"""Stores each event of the feed in a database exactly once, no matter how often the program is killed.

    python3 consumer.py 127.0.0.1:7401,127.0.0.1:7402 orders.db
"""

import sqlite3
import sys

from quorder import Client

endpoints, path = sys.argv[1], sys.argv[2]
db = sqlite3.connect(path)
db.execute("PRAGMA journal_mode = WAL")
# A power failure may undo the last transactions. That is safe: the stored position in the feed goes back too,
# so their events are read again.
db.execute("PRAGMA synchronous = NORMAL")
with db:
    db.execute("CREATE TABLE IF NOT EXISTS steps (seq PRIMARY KEY, id, event, state)")
    db.execute("CREATE TABLE IF NOT EXISTS position (only PRIMARY KEY, next_seq, epoch)")
next_seq, epoch = db.execute("SELECT next_seq, epoch FROM position").fetchone() or (1, None)

with Client(endpoints) as q:
    for event in q.feed(from_seq=next_seq, epoch=epoch):
        with db:  # One transaction for the result and the position.
            db.execute("INSERT INTO steps VALUES (?, ?, ?, ?)",
                       (event.seq, event.id, event.event, event.to))
            db.execute("REPLACE INTO position VALUES (1, ?, ?)", (event.seq + 1, event.epoch))
