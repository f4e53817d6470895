-- The old tables, rebuilt from the relay's copy in the schema `live`.
CREATE SCHEMA moved;
CREATE VIEW moved.orders AS
SELECT substr(id, 6)::bigint AS id, lower(state) AS status, email, cents / 100.0 AS total, gift,
       CASE WHEN tags IS NOT NULL THEN ARRAY(SELECT jsonb_array_elements_text(tags)) END AS tags,
       note, created_at AT TIME ZONE 'Europe/Berlin' AS created_at
FROM live.sale_view;
CREATE VIEW moved.order_items AS
SELECT substr(id, 6)::bigint AS order_id, sku, quantity, i.cents / 100.0 AS price
FROM live.sale_view, jsonb_to_recordset(items) AS i(sku text, quantity int, cents bigint);
CREATE VIEW moved.payments AS
SELECT substr(sale, 6)::bigint AS order_id, id, (cents - coalesce(refunded_cents, 0)) / 100.0 AS amount
FROM live.remittance_view WHERE state IN ('APPLIED', 'CLOSED', 'DEAD') AND cents > coalesce(refunded_cents, 0);
CREATE VIEW moved.subscriptions AS
SELECT substr(id, 6)::bigint AS id, lower(state) AS status, renews_at, renewals, reminded FROM live.plan_view;
CREATE TABLE moved.resources (sku text, capacity bigint, held bigint);
CREATE VIEW moved.stock AS SELECT sku, capacity AS on_hand FROM moved.resources;
CREATE VIEW moved.reserved AS SELECT sku, held FROM moved.resources WHERE held > 0;

CREATE VIEW moved.full_history AS
SELECT order_id, status, at, false AS is_new FROM order_history
UNION ALL
SELECT substr(id, 6)::bigint, lower(to_state), at, true FROM live.events
WHERE machine = 'sale' AND event <> '@import' AND from_state IS DISTINCT FROM to_state;
