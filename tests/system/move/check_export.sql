-- Compares the export with the old tables after the way back, without the relay's copy. Prints what differs.
CREATE TEMP TABLE exported (line jsonb);
CREATE TEMP TABLE events (line jsonb);
CREATE TEMP TABLE resources (line jsonb);
\copy exported FROM 'exported/orders/sale.jsonl' CSV QUOTE E'\x01' DELIMITER E'\x02'
\copy exported FROM 'exported/orders/plan.jsonl' CSV QUOTE E'\x01' DELIMITER E'\x02'
\copy exported FROM 'exported/orders/remittance.jsonl' CSV QUOTE E'\x01' DELIMITER E'\x02'
\copy events FROM 'exported/events.jsonl' CSV QUOTE E'\x01' DELIMITER E'\x02'
\copy resources FROM 'exported/resources/stock.jsonl' CSV QUOTE E'\x01' DELIMITER E'\x02'
CREATE FUNCTION pg_temp.us(timestamptz) RETURNS jsonb LANGUAGE sql
AS 'SELECT to_jsonb((extract(epoch FROM $1) * 1e6)::bigint)';

-- The deadlines show lost timeouts, which the restarted cron job would hide. `created_at` is compared in local
-- time, because the old column cannot represent the repeated hour in autumn.
SELECT 'sale', s, line
FROM outgoing.sale s FULL JOIN (SELECT * FROM exported WHERE line ->> 'machine' = 'sale') e ON id = line ->> 'id'
WHERE (state, created_at AT TIME ZONE 'Europe/Berlin', pg_temp.us(entered_at),
       jsonb_strip_nulls(to_jsonb(s) - '{id,state,created_at,entered_at}'::text[]),
       CASE WHEN state = 'NEW' AND entered_at > now() - interval '100 days'
            THEN pg_temp.us(entered_at + interval '7 days') END)
IS DISTINCT FROM
      (line ->> 'state', to_timestamp((line -> 'created_at')::bigint / 1e6) AT TIME ZONE 'Europe/Berlin',
       line -> 'entered_at', (line -> 'attributes') - '{paid_cents,paid_currency}'::text[], line #> '{deadline,at}')
LIMIT 5;

-- A timeout that was overdue when it was set has the time of that event as its deadline.
SELECT 'plan', p, line
FROM outgoing.plan p FULL JOIN (SELECT * FROM exported WHERE line ->> 'machine' = 'plan') e ON id = line ->> 'id'
WHERE (state, jsonb_build_object('renews_at', pg_temp.us(renews_at), 'renewals', renewals, 'reminded', reminded),
       CASE WHEN state = 'ACTIVE' THEN greatest(
            line -> 'updated_at', pg_temp.us(renews_at - (NOT reminded)::int * interval '3 days')) END)
IS DISTINCT FROM (line ->> 'state', line -> 'attributes', line #> '{deadline,at}')
LIMIT 5;

SELECT 'payment', r, line
FROM outgoing.remittance r
FULL JOIN (SELECT * FROM exported WHERE line ->> 'machine' = 'remittance') e ON id = line ->> 'id'
WHERE (sale, cents + coalesce((line #> '{attributes,refunded_cents}')::bigint, 0))
IS DISTINCT FROM (line #>> '{attributes,sale}', (line #> '{attributes,cents}')::bigint)
LIMIT 5;

SELECT 'stock', sku, line
FROM stock LEFT JOIN outgoing.reserved ON name = sku FULL JOIN resources ON sku = line ->> 'name'
WHERE (on_hand, coalesce(capacity, 0)) IS DISTINCT FROM ((line -> 'capacity')::int, (line -> 'held')::int)
LIMIT 5;

SELECT 'events', count(*) FROM events HAVING count(*) <> (SELECT sum((line -> 'version')::int) FROM exported);

SELECT 'history', id FROM orders o LEFT JOIN order_history h ON order_id = id GROUP BY id
HAVING string_agg(h.status, ' ' ORDER BY at, h.status) IS DISTINCT FROM
       CASE o.status WHEN 'new' THEN 'new' WHEN 'shipped' THEN 'new paid shipped' ELSE 'new ' || o.status END
LIMIT 5;
