"""Queries the archive of docs/recipes/warehouse.md."""

import duckdb

duckdb.sql("""
    CREATE VIEW events AS
    SELECT * REPLACE (make_timestamp("at") AS "at")
    FROM read_ndjson('archive/*/*.jsonl.gz', columns = {
        seq: 'BIGINT', id: 'VARCHAR', machine: 'VARCHAR', event: 'VARCHAR',
        "from": 'VARCHAR', "to": 'VARCHAR', "at": 'BIGINT', attributes: 'MAP(VARCHAR, JSON)'});

    CREATE VIEW attributes AS
    SELECT id, entry.key AS name, entry.value ->> '$' AS value
    FROM (SELECT id, seq, unnest(map_entries(attributes)) AS entry FROM events)
    QUALIFY seq = max(seq) OVER (PARTITION BY id, entry.key);

    CREATE VIEW orders AS
    SELECT id, machine, arg_max("to", seq) AS state, min("at") AS created_at
    FROM events GROUP BY id, machine;
""")


def show(title: str, query: str) -> None:
    print(title, duckdb.execute(query).fetchall())


show("cents by state:", """
    SELECT state, sum(value::BIGINT) FROM orders JOIN attributes USING (id)
    WHERE name = 'total_cents' GROUP BY state ORDER BY state""")

show("paid within 10 minutes:", """
    SELECT count(*) FROM orders JOIN events USING (id)
    WHERE event = 'pay' AND "at" < created_at + INTERVAL 10 MINUTES""")

show("missing events:", "SELECT max(seq) - min(seq) + 1 - count(*) FROM events")

duckdb.sql("COPY events TO 'events.parquet'")
