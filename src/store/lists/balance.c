/* See balance.h. Thread: any. */
#include "balance.h"

#include "common/assert.h"
#include "common/hash.h"
#include "late.h"
#include "machine/match.h"
#include "store_state.h"

enum {
    SUMS = 1 << 20,
    /* A view or an iterator keeps old files on the disk, so each reads only this many. */
    ORDERS_PER_VIEW = 1024,
    ROWS_PER_WALK = 4096,
};

static uint64_t *
sum_of(const struct balance *balance, struct bytes id)
{
    return &balance->sums[hash_xxh64(id) % SUMS];
}

static struct store_indexed
decode_index_row(struct bytes key)
{
    struct store_indexed row;
    if (!key_indexed_decode(key, &row)) {
        qo_fatal(FATAL_CORRUPT, "store: the key of an index row does not decode");
    }
    return row;
}

static void
add_order(struct balance *balance, struct store *store, const struct store_indexed *of,
          struct bytes id, struct bytes encoded)
{
    struct order_record record;
    struct buf keys = {0};
    bool is_decoded = order_record_decode(encoded, &record);
    QO_ASSERT(is_decoded);
    index_list_keys(store, *of, id, &record, &keys);
    uint64_t *sum = sum_of(balance, id);
    for (size_t at = 0; at < keys.size; at += sizeof(struct key)) {
        const struct key *key = (const void *)(keys.data + at);
        *sum += hash_xxh64(bytes_make(key->bytes, key->size));
    }
    buf_free(&keys);
}

/* An order that changes its state meanwhile is missed or added twice, and so becomes a suspect. */
static void
add_orders(struct balance *balance, struct store *store, const struct store_indexed *of)
{
    uint64_t after = 0, last = 0;
    for (bool is_done = false; !is_done;) {
        struct store_view *view = store_view_begin(store);
        struct store_list *list = store_list_begin(view, of->machine, RECORD_NONE, after);
        struct bytes id, encoded;
        last = last == 0 ? view->applied.seq : last;
        for (uint32_t i = 0; i < ORDERS_PER_VIEW && store_list_next(list, &id, &encoded); i++) {
            add_order(balance, store, of, id, encoded);
        }
        after = store_list_position(list, &is_done);
        is_done = is_done || after >= last;
        store_list_end(list);
        store_view_end(view);
    }
}

static void
subtract_rows(struct balance *balance, struct store *store)
{
    struct key next = balance->index, end = key_behind_prefix(&next, next.size);
    const struct rocks_range range = {.family = FAMILY_INDEX, .end = &end, .passing = true};
    for (bool has_more = true; has_more;) {
        struct rocks_walk *rows = rocks_walk(store->rocks, &range);
        has_more = rocks_seek(rows, &next);
        for (uint32_t i = 0; has_more && i < ROWS_PER_WALK; i++) {
            const struct bytes key = rocks_row(rows).key;
            *sum_of(balance, decode_index_row(key).id) -= hash_xxh64(key);
            has_more = rocks_next(rows);
        }
        if (has_more) {
            next = key_copy(rocks_row(rows).key);
        }
        rocks_walk_end(rows);
    }
}

bool
balance_suspects(struct balance *balance, struct store *store, struct bytes key)
{
    const struct store_indexed row = decode_index_row(key);
    const struct key index = key_values('V', row.machine, row.attribute);
    if (!bytes_equal(bytes_make(index.bytes, index.size),
                     bytes_make(balance->index.bytes, balance->index.size))) {
        balance_free(balance);
        balance->index = index;
        if ((index_of(store, row.machine, row.attribute)->form & MATCH_NAMES) != 0) {
            balance->sums = mem_zalloc(SUMS * sizeof *balance->sums);
            add_orders(balance, store, &row);
            subtract_rows(balance, store);
        }
    }
    return balance->sums == NULL || *sum_of(balance, row.id) != 0;
}

void
balance_free(struct balance *balance)
{
    mem_free(balance->sums);
    balance->sums = NULL;
}
