-- The old tables as rows to import, with one view for each machine.
CREATE SCHEMA outgoing;
CREATE VIEW outgoing.sale AS
SELECT 'sale-' || id AS id, upper(status) AS state,
       least(created_at AT TIME ZONE 'Europe/Berlin', entered_at) AS created_at,
       entered_at, email, (total * 100)::bigint AS cents, gift, tags, note, items, goods,
       CASE WHEN status IN ('paid', 'shipped') THEN payment_id END AS payment_id
FROM orders
LEFT JOIN (SELECT order_id AS id, status, max(at) AS entered_at
           FROM order_history GROUP BY 1, 2) h USING (id, status)
LEFT JOIN (SELECT order_id AS id, json_agg(json_build_object('sku', sku, 'quantity', quantity,
                  'cents', (price * 100)::bigint) ORDER BY sku, quantity, price) AS items
           FROM order_items GROUP BY 1) i USING (id)
LEFT JOIN (SELECT order_id AS id, json_object_agg(sku, units) AS goods
           FROM (SELECT order_id, sku, sum(quantity) AS units FROM order_items GROUP BY 1, 2) s
           WHERE units > 0 GROUP BY 1) g USING (id)
LEFT JOIN (SELECT order_id AS id, min(id) AS payment_id FROM payments GROUP BY 1) p USING (id)
ORDER BY entered_at;

CREATE VIEW outgoing.remittance AS
SELECT p.id, CASE WHEN status IN ('paid', 'shipped') THEN 'APPLIED' ELSE 'DEAD' END AS state,
       'sale-' || order_id AS sale, (amount * 100)::bigint AS cents, 'EUR' AS currency
FROM payments p LEFT JOIN orders o ON o.id = order_id;

CREATE VIEW outgoing.plan AS
SELECT 'plan-' || id AS id, upper(status) AS state, renews_at, renewals, reminded FROM subscriptions;

CREATE VIEW outgoing.reserved AS
SELECT sku AS name, sum(quantity) AS capacity FROM order_items JOIN orders ON id = order_id
WHERE status IN ('new', 'paid') AND quantity > 0 GROUP BY 1;
CREATE VIEW outgoing.stock AS SELECT sku AS name, on_hand AS capacity FROM stock;
