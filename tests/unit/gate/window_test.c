/*
 * Goal: the gateway keeps the latest events in memory (feed/window.h), up to a maximum number of
 * events and a maximum total size. Each is kept as a *frame*, the text of a server-sent event.
 * Method: add events until each of the two limits is exceeded.
 */
#include "support/test.h"

#include <stdio.h>

#include "feed/window.h"
#include "frames.h"
#include "gate.h"
#include "support/seed.h"

static void
add(struct window *window, const char *id)
{
    json_t *event =
        json_pack("{s:I, s:s, s:i, s:s, s:s, s:s, s:I, s:{s:i}}", "seq",
                  (json_int_t)window->next_seq, "kind", "order", "epoch", 3, "id", id, "machine",
                  "m", "to", "A", "at", (json_int_t)1767225600000000, "attributes", "at", 1);
    window_add(window, frame_of_json(event));
}

static void
an_event_is_stored_as_a_server_sent_event(void **state)
{
    struct window *window = mem_zalloc(sizeof *window);
    window->bytes_max = GATE_WINDOW_BYTES_MAX;
    (void)state;
    window_reset(window, 7);
    add(window, "\"at\":1\n");
    const struct frame *frame = window_at(window, 7);
    static const char head[] = "id: 3-7\nevent: order\ndata: {\"seq\":7,";
    assert_memory_equal(frame->text, head, sizeof head - 1);
    assert_memory_equal(frame->text + frame->size - 2, "\n\n", 2);
    assert_memory_equal(frame->text + frame->time_offsets[0], "1767225600000000,", 17);
    assert_int_equal(frame->times_count, 1);
    assert_null(memchr(frame->text + sizeof head, '\n', frame->size - sizeof head - 2));
    window_reset(window, 0);
    mem_free(window);
}

static void
old_events_make_room(void **state)
{
    struct window *window = mem_zalloc(sizeof *window);
    window->bytes_max = GATE_WINDOW_BYTES_MAX;
    char *long_id = mem_alloc(QO_MIB(1u));
    (void)state;
    window_reset(window, 1);
    for (uint32_t i = 0; i < GATE_WINDOW_EVENTS + 10; i++) {
        add(window, "o");
    }
    assert_int_equal(window->first_seq, 11);
    assert_int_equal(window_at(window, 11)->seq, 11);
    memset(long_id, 'x', QO_MIB(1u) - 1);
    long_id[QO_MIB(1u) - 1] = '\0';
    for (uint32_t i = 0; i < 2 * GATE_WINDOW_BYTES_MAX / QO_MIB(1u); i++) {
        add(window, long_id);
        assert_true(window->bytes <= GATE_WINDOW_BYTES_MAX);
    }
    assert_true(window->next_seq - window->first_seq >= GATE_WINDOW_BYTES_MAX / QO_MIB(1u) - 1);
    window_reset(window, 0);
    assert_int_equal(window->bytes, 0);
    mem_free(long_id);
    mem_free(window);
}

static void
erased_frames_are_missing(void **state)
{
    struct window *window = mem_zalloc(sizeof *window);
    window->bytes_max = GATE_WINDOW_BYTES_MAX;
    (void)state;
    window_reset(window, 1);
    add(window, "a");
    add(window, "b");
    add(window, "a");
    window_erase(window, "a");
    assert_null(window_at(window, 1));
    assert_null(window_at(window, 3));
    assert_int_equal(window->bytes, window_at(window, 2)->size);
    window_reset(window, 0);
    assert_int_equal(window->bytes, 0);
    mem_free(window);
}

/* Adds a frame without text, which is quicker. */
static void
add_order(struct window *window, uint64_t order)
{
    enum { ID_SIZE = 24 };
    struct frame *frame = mem_alloc(sizeof *frame + ID_SIZE);
    char *id = (char *)frame->time_offsets;
    *frame = (struct frame){.seq = window->next_seq, .size = 1, .id = id};
    (void)snprintf(id, ID_SIZE, "%llu", (unsigned long long)order);
    window_add(window, frame);
}

static void
erase_order(struct window *window, uint64_t order)
{
    char id[24];
    (void)snprintf(id, sizeof id, "%llu", (unsigned long long)order);
    window_erase(window, id);
}

/* Orders share buckets, the ring wraps, and the second round reuses sequence numbers. */
static void
an_erasure_removes_exactly_the_earlier_frames_of_its_order(void **state)
{
    enum { ORDERS = 3 * GATE_WINDOW_BUCKETS, EVENTS = 5 * GATE_WINDOW_EVENTS / 2 };
    static uint64_t order_at[EVENTS], erased_before[ORDERS];
    struct window *window = mem_zalloc(sizeof *window);
    uint64_t prng = seed_init();
    window->bytes_max = GATE_WINDOW_BYTES_MAX;
    (void)state;
    for (int round = 0; round < 2; round++) {
        memset(erased_before, 0, sizeof erased_before);
        window_reset(window, 1);
        while (window->next_seq < EVENTS) {
            uint64_t order = seed_below(&prng, ORDERS), choice = seed_below(&prng, 8);
            order_at[window->next_seq] = order;
            if (choice == 0) {
                window_hide_until(window, window->next_seq + 1);
            } else if (choice == 1) {
                erase_order(window, order);
                erased_before[order] = window->next_seq;
            } else {
                add_order(window, order);
            }
        }
        for (uint64_t seq = window->first_seq; seq < window->next_seq; seq++) {
            const struct frame *frame = window_at(window, seq);
            assert_true(frame == &frame_hidden ||
                        (frame == NULL) == (seq < erased_before[order_at[seq]]));
        }
    }
    window_reset(window, 0);
    mem_free(window);
}

/* After a frame is added, the test gives it the id that will be erased. So the number of
 * frames that disappear is the number that the erasure has compared. */
static void
an_erasure_compares_few_frames(void **state)
{
    struct window *window = mem_zalloc(sizeof *window);
    window->bytes_max = GATE_WINDOW_BYTES_MAX;
    (void)state;
    window_reset(window, 1);
    for (uint64_t order = 1; order <= GATE_WINDOW_EVENTS; order++) {
        add_order(window, order);
        ((struct frame *)(uintptr_t)window_at(window, order))->id = "7";
    }
    erase_order(window, 7);
    assert_in_range(GATE_WINDOW_EVENTS - window->bytes, 1, 64);
    window_reset(window, 0);
    mem_free(window);
}

static void
ignores_a_late_receipt_from_before_a_restore(void **state)
{
    (void)state;
    static struct gate gate;
    gate_note_event(&gate, 5, 900);
    gate_note_event(&gate, 6, 10);
    gate_note_event(&gate, 5, 901);
    assert_int_equal(gate.seen_seq, 10);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(ignores_a_late_receipt_from_before_a_restore),
        cmocka_unit_test(an_event_is_stored_as_a_server_sent_event),
        cmocka_unit_test(old_events_make_room),
        cmocka_unit_test(erased_frames_are_missing),
        cmocka_unit_test(an_erasure_removes_exactly_the_earlier_frames_of_its_order),
        cmocka_unit_test(an_erasure_compares_few_frames),
    };
    return cmocka_run_group_tests_name("gate/window", tests, NULL, NULL);
}
