-- A script for pgbench: reads one of the orders that fill_for_reads() in postgres.py has created.
-- The columns match the small orders that quorder-bench reads. \gset fails unless there is one row.
\set number random(0, 999)
SELECT id, state, version, entered, customer FROM orders WHERE id = md5('read-' || :number)::uuid \gset
