-- A script for pgbench: each client plays one life after the other. Needs -D n=-1 -D run=NUMBER.
\set n :n + 1
\set key (:run * 100000000 + :n / 4) * 1000 + :client_id
\set step :n % 4
\set buyer random(0, 29999)
\set a random(0, 332)
\set b random(333, 665)
\set c random(666, 999)
SELECT step(:key, :step, :buyer, :a, :b, :c);
