-- The work of `quorder-bench --workload shop` (tools/bench/shop.c) in PostgreSQL. Each index stands
-- for a query that Quorder answers for order@2.yaml.
CREATE TABLE orders (
    id uuid PRIMARY KEY,
    state smallint NOT NULL, -- 0 CREATED, 1 PAID, 2 SHIPPED, 3 DELIVERED
    version int NOT NULL,
    entered timestamptz NOT NULL DEFAULT now(),
    due timestamptz,
    cents int NOT NULL,
    currency text NOT NULL,
    customer text NOT NULL,
    goods int[] NOT NULL, -- Ascending. The order buys n units of the nth article.
    address jsonb,
    payment text,
    tracking text
);
CREATE INDEX ON orders (customer);
CREATE INDEX ON orders (payment) WHERE payment IS NOT NULL;
CREATE INDEX ON orders (tracking) WHERE tracking IS NOT NULL;
CREATE INDEX ON orders (due) WHERE due IS NOT NULL;
CREATE INDEX ON orders (state, entered);

-- One table is both the history and the feed, which saves the insert into a separate outbox. The
-- second index finds the events of an order, and rejects a repeated request.
CREATE TABLE events (
    seq bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    at timestamptz NOT NULL DEFAULT now(),
    order_id uuid NOT NULL,
    request_id uuid NOT NULL,
    version int NOT NULL,
    data text,
    UNIQUE (order_id, request_id)
);

-- The free space lets updates stay on their page, without a new index entry.
CREATE TABLE stock (
    sku int PRIMARY KEY,
    capacity bigint NOT NULL,
    held bigint NOT NULL CHECK (held <= capacity)
) WITH (fillfactor = 30);
INSERT INTO stock SELECT sku, 1000000000000, 0 FROM generate_series(0, 999) AS sku;

-- One event in one round trip and one transaction. The stock comes last, so that its rows are locked
-- as briefly as possible, and in ascending order, so that there are no deadlocks.
CREATE FUNCTION step(key text, step int, buyer int, a int, b int, c int) RETURNS void
LANGUAGE plpgsql AS $$
DECLARE
    o uuid := md5(key)::uuid;
    reference text := md5(key || step);
    g int[] := ARRAY[a, b, c];
BEGIN
    IF step = 0 THEN
        INSERT INTO orders (id, state, version, due, cents, currency, customer, goods, address)
        VALUES (o, 0, 1, now() + interval '30 min', 1999, 'EUR', 'c-' || buyer, g,
                '{"street": "Example Street 12", "city": "Sampletown", "zip": "12345"}');
    ELSE
        -- `state + 1` keeps the planner from choosing the index on `state`.
        UPDATE orders SET state = step, version = step + 1, entered = now(), due = NULL,
            payment = CASE step WHEN 1 THEN reference ELSE payment END,
            tracking = CASE step WHEN 2 THEN reference ELSE tracking END
        WHERE id = o AND version = step AND state + 1 = step
        RETURNING goods INTO STRICT g;
    END IF;
    INSERT INTO events (order_id, request_id, version, data)
    VALUES (o, reference::uuid, step + 1, reference);
    IF step = 0 THEN
        UPDATE stock SET held = held + array_position(g, sku) WHERE sku = ANY (g);
    ELSIF step = 2 THEN
        UPDATE stock SET held = held - array_position(g, sku),
            capacity = capacity - array_position(g, sku)
        WHERE sku = ANY (g);
    END IF;
END $$;

-- Reports whether each article has the stock that the orders imply.
CREATE FUNCTION stock_is_correct() RETURNS boolean LANGUAGE sql AS $$
    SELECT bool_and(held = coalesce(reserved, 0) AND capacity = 1000000000000 - coalesce(sold, 0))
    FROM stock LEFT JOIN (
        SELECT sku, sum(units) FILTER (WHERE state < 2) AS reserved,
            sum(units) FILTER (WHERE state >= 2) AS sold
        FROM orders, unnest(goods) WITH ORDINALITY AS line (sku, units) GROUP BY sku
    ) AS lines USING (sku)
$$;
