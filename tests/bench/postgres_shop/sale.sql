-- Like event.sql, but every order buys one unit of the same article. The other two do not exist.
\set n :n + 1
\set key (:run * 100000000 + :n / 4) * 1000 + :client_id
\set step :n % 4
\set buyer random(0, 29999)
SELECT step(:key, :step, :buyer, 0, 1000, 1001);
