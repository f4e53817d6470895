-- Writes new and changed orders back to the old tables. Run it as one transaction.
DO $$ BEGIN
    IF EXISTS (SELECT FROM live.orders WHERE (machine, machine_version)
               NOT IN (('sale', 1), ('plan', 1), ('remittance', 1), ('remittance', 2), ('remittance', 3),
                       ('refund', 2), ('refund', 3)))
    THEN RAISE 'unmapped machine or version; extend the schema moved, and back.sql'; END IF;
    IF EXISTS (SELECT FROM live.orders WHERE state LIKE '%DEAD' OR state IN ('RECEIVED', 'REFUNDING', 'SUSPENDED'))
    THEN RAISE 'settle the waiting payments, refunds and sales first'; END IF;
END $$;
SET LOCAL session_replication_role = replica;
CREATE TEMP TABLE changed AS
SELECT substr(id, 6)::bigint AS id FROM live.events WHERE machine = 'sale' AND event <> '@import'
UNION SELECT order_id FROM (TABLE payments UNION ALL TABLE moved.payments) p
WHERE id IN (SELECT id FROM live.events WHERE machine = 'remittance' AND event <> '@import');
ANALYZE changed;

INSERT INTO orders SELECT * FROM moved.orders WHERE id IN (TABLE changed)
ON CONFLICT (id) DO UPDATE SET (status, email, total, gift, tags, note) =
    (excluded.status, excluded.email, excluded.total, excluded.gift, excluded.tags, excluded.note);
DELETE FROM order_items WHERE order_id IN (TABLE changed);
INSERT INTO order_items SELECT * FROM moved.order_items WHERE order_id IN (TABLE changed);
DELETE FROM payments WHERE order_id IN (TABLE changed);
INSERT INTO payments SELECT * FROM moved.payments WHERE order_id IN (TABLE changed);
INSERT INTO subscriptions TABLE moved.subscriptions
ON CONFLICT (id) DO UPDATE SET (status, renews_at, renewals, reminded) =
    (excluded.status, excluded.renews_at, excluded.renewals, excluded.reminded);
INSERT INTO stock TABLE moved.stock ON CONFLICT (sku) DO UPDATE SET on_hand = excluded.on_hand;

CREATE TEMP TABLE added AS SELECT order_id, status, at FROM order_history LIMIT 0;    -- Rounds as that table does.
INSERT INTO added SELECT order_id, status, at FROM moved.full_history WHERE is_new;
INSERT INTO order_history (order_id, status, at) TABLE added
EXCEPT ALL SELECT order_id, status, at FROM order_history WHERE order_id IN (TABLE changed) ORDER BY at;

-- Recreating the suspended constraints checks them.
SELECT 'REINDEX INDEX ' || indexrelid::regclass FROM pg_index WHERE NOT indimmediate \gexec
SELECT format('ALTER TABLE %s DROP CONSTRAINT %I, ADD CONSTRAINT %2$I %s',
              conrelid::regclass, conname, pg_get_constraintdef(oid))
FROM pg_constraint WHERE contype = 'f' AND conparentid = 0 AND ARRAY[conrelid, confrelid]::regclass[] &&
    '{orders, order_items, payments, order_history, subscriptions, stock}' \gexec
