/*
 * Goal: a filter with `match` selects an event if its order has the requested value of an attribute
 * after the event, or had it before. It selects no other events.
 * Method: events that set, change and remove the value, before and after the filter is created.
 */
#include "support/test.h"

#include "feed/filters.h"
#include "frames.h"
#include "tools/json.h"

static const char given[] = "{\"machine\": [\"ride\"], \"match\": {\"driver\": \"d-7\"}}";

static struct frame *
make_frame(uint64_t seq, const char *id, const char *driver)
{
    return frame_of_json(json_pack("{s:I, s:s, s:i, s:s, s:s, s:s, s:s, s:{s:s?}}", "seq",
                                   (json_int_t)seq, "kind", "order", "epoch", 1, "id", id,
                                   "machine", "ride", "event", "assign", "to", "A", "attributes",
                                   "driver", driver));
}

/* Reports whether a new event matches the filter. */
static bool
new_event_matches(struct filters *filters, uint64_t seq, const char *id, const char *driver)
{
    struct frame *frame = make_frame(seq, id, driver);
    filters_find(filters, frame, 1);
    struct filter *found = filters_next_found(filters);
    if (found != NULL) {
        assert_int_equal(found->found_seq, seq);
        assert_true(filter_matches(found, frame));
        found->found_seq = 0;
    }
    assert_null(filters_next_found(filters));
    mem_free(frame);
    return found != NULL;
}

static void
orders_start_and_stop_matching(void **state)
{
    struct filters *filters = mem_zalloc(sizeof *filters);
    json_t *query = json_loads(given, 0, NULL);
    json_t *ids = json_pack("[s, s]", "new", "old");
    (void)state;
    struct filter *filter = filter_join(filters, query, 1);
    assert_ptr_equal(filter_join(filters, query, 1), filter);
    filter_set_orders(filters, filter, ids, 10);
    assert_true(new_event_matches(filters, 11, "old", "d-7"));
    assert_false(new_event_matches(filters, 12, "other", "d-8"));
    assert_true(new_event_matches(filters, 13, "other", "d-7"));
    assert_true(
        new_event_matches(filters, 14, "other", NULL)); /* The event that removes the value. */
    assert_false(new_event_matches(filters, 15, "other", "d-8"));
    assert_true(new_event_matches(filters, 16, "new", "d-8"));
    assert_false(new_event_matches(filters, 17, "new", "d-9"));
    assert_true(new_event_matches(filters, 18, "new", "d-7"));

    /* A stream that starts in the past reads an old event. This event must not undo later changes
     * in the filter. */
    struct frame *past = make_frame(5, "new", "d-1");
    filter_learn(filters, filter, past, filters->latest_seq);
    mem_free(past);
    assert_true(new_event_matches(filters, 19, "new", "d-7"));

    filter_leave(filters, filter);
    filter_leave(filters, filter);
    assert_int_equal(filters->by_id.count, 0);
    assert_int_equal(filters->by_value.count, 0);
    assert_int_equal(filters->by_key.count, 0);
    assert_null(filters->named.first);
    json_decref(ids);
    json_decref(query);
    mem_free(filters);
}

static void
old_orders_are_forgotten(void **state)
{
    struct filters *filters = mem_zalloc(sizeof *filters);
    json_t *query = json_loads(given, 0, NULL);
    char id[24];
    (void)state;
    struct filter *filter = filter_join(filters, query, 1);
    for (uint32_t i = 0; i < GATE_MATCH_ORDERS_MAX + 10; i++) {
        (void)snprintf(id, sizeof id, "o-%u", i);
        assert_true(new_event_matches(filters, i + 1, id, "d-7"));
    }
    assert_int_equal(json_object_size(filter->match->orders), GATE_MATCH_ORDERS_MAX);
    assert_null(json_object_get(filter->match->orders, "o-9"));
    assert_non_null(json_object_get(filter->match->orders, "o-10"));
    filter_leave(filters, filter);
    json_decref(query);
    mem_free(filters);
}

static void
equal_numbers_are_equal_strings(void **state)
{
    static const struct {
        const char *json, *text;
    } table[] = {
        {"5", "5"},         {"5.0", "5"}, {"0.1", "0.10000000000000001"},      {"true", "true"},
        {"\"x=1\"", "x=1"}, {"-3", "-3"}, {"1e300", "1.0000000000000001e+300"}};
    (void)state;
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        json_t *value = json_loads(table[i].json, JSON_DECODE_ANY, NULL);
        json_t *values = match_print_values(value, 0);
        assert_string_equal(json_object_iter_key(json_object_iter(values)), table[i].text);
        json_decref(values);
        json_decref(value);
    }
    json_t *list = json_pack("[s]", "a");
    json_t *none = match_print_values(list, 0);
    assert_int_equal(json_object_size(none), 0);
    json_decref(none);
    json_decref(list);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(orders_start_and_stop_matching),
        cmocka_unit_test(old_orders_are_forgotten),
        cmocka_unit_test(equal_numbers_are_equal_strings),
    };
    return cmocka_run_group_tests_name("gate/match", tests, NULL, NULL);
}
