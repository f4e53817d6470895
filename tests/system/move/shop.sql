-- The sample shop of docs/recipes/from-postgresql.md: psql -v orders=1000 -f shop.sql
-- Values are derived from the ids, and times from now(). The cron job last ran six hours ago.
BEGIN;
SET LOCAL timezone = 'UTC';
CREATE TABLE orders (id bigserial, status text NOT NULL, email text, total numeric(12, 2) NOT NULL,
                     gift boolean, tags text[], note text, created_at timestamp NOT NULL);
CREATE TABLE order_items (order_id bigint, sku text, quantity int, price numeric(12, 2));
CREATE TABLE payments (order_id bigint, id text, amount numeric(12, 2));
CREATE TABLE order_history (order_id bigint, status text, at timestamptz);
CREATE TABLE subscriptions (id bigserial PRIMARY KEY, status text, renews_at timestamptz, renewals int,
                            reminded boolean);
CREATE TABLE stock (sku text PRIMARY KEY, on_hand int);
CREATE TABLE job_runs (cutoff timestamptz);
CREATE TABLE outbox (about text, event text);

-- Of 100 orders, 3 are paid, 10 cancelled and 82 shipped. The other 5 are new: one is abandoned, two fell due
-- after the job's last run, and two are recent.
CREATE TEMP VIEW seeds AS
SELECT id, CASE WHEN id % 100 < 3 THEN 'paid' WHEN id % 100 < 8 THEN 'new'
                WHEN id % 100 < 18 THEN 'cancelled' ELSE 'shipped' END AS status,
       now() - CASE WHEN id = 3 THEN now() - '2024-10-27 00:30Z' -- In Berlin's repeated hour.
                    WHEN id % 100 = 3 THEN interval '200 days'
                    WHEN id % 100 IN (4, 5) THEN interval '7 days' + id % 300 * interval '1 minute'
                    WHEN id % 100 < 8 THEN (3 + id % 140) * interval '1 hour'
                    ELSE (200 + id * 7919 % 26280) * interval '1 hour' END AS at
FROM generate_series(1::bigint, :orders) id;

INSERT INTO orders
SELECT id, status, CASE WHEN id % 31 <> 0 THEN 'customer' || id / 3 || '@example.com' END,
       (1 + id * 1999 % 50000) / 100.0, (ARRAY[true, false])[id % 3],
       (ARRAY['{}', '{express}', '{"a,b","NULL",NULL,007}'])[id % 7]::text[],
       CASE WHEN id = 2 THEN E'Ring\r\ntwice'
            ELSE (ARRAY['', 'NULL', E'"Back" door\n\tC:\\new', 'Grüße 🎁', '=1+1', ' 007 ', '1E+10'])[id % 23] END,
       at AT TIME ZONE 'Europe/Berlin'
FROM seeds;

-- An order has up to three lines, 1.2 on average. Some have the same item twice, or a quantity of 0.
INSERT INTO order_items
SELECT id, 'sku-' || (id + line * (id % 11)) % (:orders / 100 + 101), (id + line) % 17 % 9, id * 37 % 9000 / 100.0
FROM generate_series(1::bigint, :orders) id, generate_series(1, 3) line
WHERE line <= greatest(1, id % 13 - 9) AND id % 97 <> 0;
INSERT INTO order_items VALUES (2, 'oversold', 2, 5), (100, 'oversold', 2, 5), (20, 'discontinued', 1, 5);
INSERT INTO stock SELECT 'sku-' || n, 5000 + n FROM generate_series(0, :orders / 100 + 100) n;
INSERT INTO stock VALUES ('oversold', 3), ('sold-out', 0), ('007', 7), ('Tee, "grün"', 1);

-- Order 1 is paid, but has no payment. Every ninth order has a second one.
INSERT INTO payments
SELECT id, 'p-' || id || '-' || part, total / part FROM orders, generate_series(1, 2) part
WHERE status IN ('paid', 'shipped') AND id <> 1 AND (part = 1 OR id % 9 = 0);

INSERT INTO order_history
SELECT id, step, at + hours * interval '1 hour'
FROM seeds, (VALUES ('new', 0), ('paid', 1), ('shipped', 30), ('cancelled', 168)) steps (step, hours)
WHERE step IN ('new', status) OR (step, status) = ('paid', 'shipped');

-- The job has skipped subscription 1. For the others, a renewal or a reminder is due exactly at the job's last
-- run, just after it, in the coming minutes, or later.
INSERT INTO subscriptions
SELECT id, CASE WHEN id % 10 = 0 THEN 'ended' ELSE 'active' END,
       now() + CASE WHEN id = 1 THEN interval '-200 days'
                    WHEN id % 7 = 0 THEN interval '-6 hours 1 microsecond'
                    WHEN id % 7 = 1 THEN interval '66 hours'
                    WHEN id % 7 = 2 THEN interval '66 hours 1 microsecond'
                    WHEN id % 7 = 3 THEN id % 3000 * interval '0.2 seconds'
                    ELSE id * 37 % 700 * interval '1 hour' END,
       id % 12, id = 1
FROM generate_series(1, :orders / 50 + 80) id;

ALTER TABLE orders ADD PRIMARY KEY (id);
ALTER TABLE order_items ADD FOREIGN KEY (order_id) REFERENCES orders;
ALTER TABLE payments ADD FOREIGN KEY (order_id) REFERENCES orders INITIALLY DEFERRED;
CREATE INDEX ON order_items (order_id);
CREATE INDEX ON payments (order_id);
CREATE INDEX ON order_history (order_id);
SELECT setval('orders_id_seq', :orders) AS orders,
       setval('subscriptions_id_seq', max(id)) AS subscriptions FROM subscriptions;

CREATE FUNCTION announce_status() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO order_history VALUES (NEW.id, NEW.status, now());
    INSERT INTO outbox VALUES ('sale-' || NEW.id, replace(NEW.status, 'cancelled', 'cancel'));
    RETURN NULL;
END $$;
CREATE TRIGGER announce AFTER INSERT OR UPDATE OF status ON orders
FOR EACH ROW EXECUTE FUNCTION announce_status();

-- The cron job. It ignores rows that are more than 100 days old.
CREATE PROCEDURE run_job(cutoff timestamptz) LANGUAGE sql SET timezone = 'UTC' AS $$
    UPDATE orders SET status = 'cancelled'
    FROM (SELECT order_id, max(at) AS at FROM order_history WHERE status = 'new' GROUP BY 1) h
    WHERE orders.status = 'new' AND order_id = id
      AND h.at BETWEEN cutoff - interval '100 days' AND cutoff - interval '7 days';
    WITH due AS (UPDATE subscriptions SET reminded = true
                 WHERE status = 'active' AND NOT reminded AND renews_at - interval '3 days' <= cutoff
                 RETURNING id)
    INSERT INTO outbox SELECT 'plan-' || id, 'remind' FROM due;
    WITH due AS (UPDATE subscriptions
                 SET renews_at = renews_at + interval '30 days', renewals = renewals + 1, reminded = false
                 WHERE status = 'active' AND renews_at BETWEEN cutoff - interval '100 days' AND cutoff
                 RETURNING id)
    INSERT INTO outbox SELECT 'plan-' || id, 'renew' FROM due;
    INSERT INTO job_runs VALUES (cutoff);
$$;
ANALYZE orders, order_items, payments, order_history, subscriptions;
CALL run_job(now() - interval '6 hours');
COMMIT;
