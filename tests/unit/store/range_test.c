/*
 * Goal: a sorted search reads no more large orders than fit in a page, finds their records in
 *     memory when it is repeated, and never evicts the orders that clients read by id.
 * Method: searches a real store, counts the index rows that it reads, and looks into the cache.
 */
#include "support/test.h"

#include "common/log.h"
#include "lists/late.h"
#include "store/range.h"
#include "store_state.h"
#include "world.h"

/* With notes of SMALL_NOTE bytes, the records are larger than the whole cache of world_store(). */
enum { ORDERS = 4000, SMALL_NOTE = 1000, LARGE_NOTE = 10000, FEW = 20, ID_SIZE = 16 };

static struct bytes
make_id(uint32_t number, char out[ID_SIZE])
{
    (void)snprintf(out, ID_SIZE, "o-%u", (unsigned)number);
    return bytes_text(out);
}

/* Puts an order with the attributes {n: number, note: "xx..."}, and its index row. */
static void
put_order(struct store *store, const struct machine_index *index, uint32_t number,
          uint16_t note_size)
{
    const uint8_t value[] = {0xcd, (uint8_t)(number >> 8), (uint8_t)number};
    uint8_t note[3 + LARGE_NOTE] = {0xda, (uint8_t)(note_size >> 8), (uint8_t)note_size};
    struct buf attributes = {0}, encoded = {0};
    char text[ID_SIZE];
    const struct bytes id = make_id(number, text);
    memset(note + 3, 'x', note_size);
    struct attributes_builder builder = attributes_build(&attributes);
    attributes_append(&builder, bytes_text("n"), VALUE_INTEGER, bytes_make(value, sizeof value));
    attributes_append(&builder, bytes_text("note"), VALUE_TEXT, bytes_make(note, 3u + note_size));
    const struct order_record record = {.version = 1,
                                        .seq = number,
                                        .entered_seq = number,
                                        .entered_version = 1,
                                        .attributes = attributes_built(&builder),
                                        .prefixes_count = 1,
                                        .prefixes = {number}};
    order_record_encode(&record, &encoded);
    store_put_order(store, id, hash_xxh64(id), buf_bytes(&encoded));
    const struct store_indexed row = {
        .attribute = index->number, .value = bytes_make(value, sizeof value), .id = id};
    store_put_indexed(store, &row);
    buf_free(&attributes);
    buf_free(&encoded);
}

/* The lowest number that MessagePack encodes as put_order() does. */
enum { FIRST = 256 };

/* Fills the store, and returns a query for all of its orders. */
static struct store_range_query
put_orders(struct store *store, uint32_t count, uint16_t note_size)
{
    const struct bytes source =
        bytes_text("machine: job\nversion: 1\ninitial: A\nstates: {A: {}, Z: {final: true}}\n"
                   "attributes: {n: {type: integer, indexed: true}, note: {type: string}}\n"
                   "events: {end: {from: A, to: Z}}\n");
    const struct applied_point applied = {.index = 1};
    struct buf compiled = {0};
    struct machine_error error;
    assert_int_equal(machine_compile(source, &compiled, &error), QO_OK);
    const struct definition *definition =
        registry_add(store_registry(store), buf_bytes(&compiled), source, 1);
    const struct machine_index *index = &definition->indexes->items[0];
    store_put_definition(store, definition);
    for (uint32_t number = FIRST; number < FIRST + count; number++) {
        put_order(store, index, number, note_size);
    }
    store_commit(store, &applied);
    late_write_all(store, applied.seq);
    buf_free(&compiled);
    return (struct store_range_query){
        .index = index, .highest = INT64_MAX, .capacity = count, .bytes_max = SIZE_MAX};
}

static void
offer(struct store_range *range, struct bytes id)
{
    struct buf encoded = {0};
    struct order_record record;
    assert_true(store_range_get_order(range, id, &encoded));
    assert_true(order_record_decode(buf_bytes(&encoded), &record));
    store_range_offer(range, id, &record);
    buf_free(&encoded);
}

/* Returns the number of orders that the search has read. */
static uint32_t
search(struct store_view *view, const struct store_range_query *query)
{
    struct store_range *range = store_range_begin(view, query);
    uint32_t count = 0;
    for (struct bytes id; store_range_next(range, &id); count++) {
        offer(range, id);
    }
    store_range_end(range);
    return count;
}

static void
a_page_ends_with_the_first_order_that_does_not_fit(void **state)
{
    enum { FITTING = 5 };
    uint64_t prng = seed_init();
    struct world *world = world_open(prng, 0);
    struct store_range_query query = put_orders(world->store, FEW, LARGE_NOTE);
    struct store_view *view = store_view_begin(world->store);
    char text[ID_SIZE];
    (void)state;
    query.bytes_max = FITTING * LARGE_NOTE + LARGE_NOTE / 2;
    assert_int_equal(search(view, &query), FITTING + 1);

    /* Other sources offer their orders in any sequence, and repeatedly. */
    struct store_range *range = store_range_begin(view, &query);
    for (uint32_t i = 0; i < FEW; i++) {
        offer(range, make_id(FIRST + (uint32_t)seed_below(&prng, FEW), text));
        offer(range, make_id(FIRST + FEW - 1 - i, text));
    }
    assert_int_equal(store_range_count(range), FITTING + 1);
    for (uint32_t i = 0; i <= FITTING; i++) {
        assert_true(bytes_equal(store_range_id(range, i), make_id(FIRST + i, text)));
    }
    store_range_end(range);
    store_view_end(view);
    world_close(world);
}

/* Counts the first FEW orders that are in a partition of the cache. */
static uint32_t
count_cached(struct store *store, enum read_cache_use use)
{
    struct buf record = {0};
    char text[ID_SIZE];
    uint32_t count = 0;
    for (uint32_t number = FIRST; number < FIRST + FEW; number++) {
        const struct bytes id = make_id(number, text);
        const struct read_cache_key key = {id, hash_xxh64(id), store_applied(store)->index, use};
        count += read_cache_get(store->read_cache, &key, &record);
    }
    buf_free(&record);
    return count;
}

static void
a_search_evicts_only_the_orders_of_searches(void **state)
{
    struct world *world = world_open(1, 0);
    struct store_range_query query = put_orders(world->store, ORDERS, SMALL_NOTE);
    struct store_view *view = store_view_begin(world->store);
    struct buf record = {0};
    char text[ID_SIZE];
    (void)state;
    for (uint32_t number = FIRST; number < FIRST + FEW; number++) {
        assert_true(store_view_get_order_cached(view, make_id(number, text), &record));
    }
    query.capacity = FEW;
    assert_int_equal(search(view, &query), FEW);
    assert_int_equal(count_cached(world->store, READ_CACHE_SEARCH), FEW);

    query.capacity = ORDERS;
    assert_int_equal(search(view, &query), ORDERS);
    assert_int_equal(count_cached(world->store, READ_CACHE_SEARCH), 0);
    assert_int_equal(count_cached(world->store, READ_CACHE_BY_ID), FEW);
    buf_free(&record);
    store_view_end(view);
    world_close(world);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_page_ends_with_the_first_order_that_does_not_fit),
        cmocka_unit_test(a_search_evicts_only_the_orders_of_searches),
    };
    log_set_level(LOG_ERROR);
    return cmocka_run_group_tests_name("store/range", tests, NULL, NULL);
}
