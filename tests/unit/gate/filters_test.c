/*
 * Goal: for an event, the gateway finds all filters of event streams that match it. The number of
 * filters is limited.
 * Method: more filters of each kind than the gateway accepts.
 */
#include "support/test.h"

#include "feed/filters.h"
#include "frames.h"
#include "tools/json.h"

/* Adds a filter with `count` ids of orders, from `first` on. If `count` is 0, the filter has the
 * shard `first` instead. */
static struct filter *
join(struct filters *filters, uint32_t first, uint32_t count)
{
    json_t *given = json_object();
    json_t *list = json_array();
    for (uint32_t i = 0; i < count; i++) {
        char id[24];
        (void)snprintf(id, sizeof id, "o-%u", first + i);
        json_add(list, json_string(id));
    }
    if (count == 0) {
        json_add(list, json_integer(first));
    }
    json_set(given, count == 0 ? "shard" : "id", list);
    struct filter *filter = filter_join(filters, given, 1);
    json_decref(given);
    return filter;
}

static void
leave_all(struct filters *filters)
{
    while (filters->named.count + filters->general.count > 0) {
        filter_leave(filters, LIST_ITEM(filters->named.count > 0 ? filters->named.first
                                                                 : filters->general.first,
                                        struct filter, link));
    }
    assert_int_equal(filters->by_key.count, 0);
    assert_int_equal(filters->by_id.count, 0);
    assert_int_equal(filters->general_count, 0);
}

static void
an_event_finds_its_filters(void **state)
{
    struct filters *filters = mem_zalloc(sizeof *filters);
    struct frame *frame = frame_of_json(
        json_pack("{s:i, s:s, s:i, s:s, s:s, s:s, s:i, s:{}}", "seq", 1, "kind", "order", "epoch",
                  1, "id", "o-7", "machine", "m", "to", "A", "shard", 3, "attributes"));
    (void)state;
    for (uint32_t i = 0; i < 2 * GATE_FILTERS_MAX; i++) {
        assert_non_null(join(filters, i, 1));
    }
    struct filter *wanted[] = {join(filters, 7, 1), join(filters, 5, 10), join(filters, 3, 0)};
    assert_non_null(join(filters, 4, 0));
    filters_find(filters, frame, 1);
    uint32_t found_count = 0;
    struct filter *found = NULL;
    while ((found = filters_next_found(filters)) != NULL) {
        assert_true(found == wanted[0] || found == wanted[1] || found == wanted[2]);
        assert_int_equal(found->found_seq, 1);
        found->found_seq = 0;
        found_count++;
    }
    assert_int_equal(found_count, 3);
    leave_all(filters);
    mem_free(frame);
    mem_free(filters);
}

static void
the_number_of_filters_is_limited(void **state)
{
    struct filters *filters = mem_zalloc(sizeof *filters);
    (void)state;
    for (uint32_t i = 0; i < GATE_FILTERS_MAX; i++) {
        assert_non_null(join(filters, i, 0));
    }
    assert_null(join(filters, GATE_FILTERS_MAX, 0));
    assert_non_null(join(filters, 0, 0)); /* This filter exists already. */
    for (uint32_t i = 0; i < GATE_FILTER_IDS_ALL_MAX; i += GATE_FILTER_NAMES_MAX) {
        assert_non_null(join(filters, i, GATE_FILTER_NAMES_MAX));
    }
    assert_null(join(filters, GATE_FILTER_IDS_ALL_MAX, 1));
    leave_all(filters);
    mem_free(filters);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_event_finds_its_filters),
        cmocka_unit_test(the_number_of_filters_is_limited),
    };
    return cmocka_run_group_tests_name("gate/filters", tests, NULL, NULL);
}
