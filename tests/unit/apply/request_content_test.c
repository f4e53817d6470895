/*
 * Goal: from cluster level 4 on (common/level.h), a request with a known request id counts as a
 *     repeat even if its actor and reason differ from the original. Any other difference gives the
 *     error request_id_reused. Below level 4, a different actor or reason gives that error too.
 *     Requests are compared by a digest of their content, which each event records. From level 5
 *     on, the digest in an order's event does not depend on the values that the same batch sends
 *     to other orders.
 * Method: each request is sent, and then sent again with one difference. The digests are computed
 *     by src/wire, as in a real node.
 */
#include "support/test.h"

#include "common/level.h"
#include "render/render.h"
#include "support.h"

/* Returns the command for the operations of one request, with their content digest. */
static struct command
command_of_wire(const struct wire_operation *wire, uint32_t count, struct operation *operations)
{
    struct buf scratch = {0};
    struct wire_content content = count > 1 ? wire_content_of_batch(&scratch, wire, count)
                                            : wire_content_of_operation(&scratch, wire);
    struct command command = {.kind = COMMAND_GROUP,
                              .atomic = count > 1,
                              .request_id = bytes_text("r"),
                              .operations_count = count,
                              .operations = operations};
    memcpy(&command.content, &content, sizeof content);
    for (uint32_t i = 0; i < count; i++) {
        operations[i] = render_operation(&wire[i]);
    }
    buf_free(&scratch);
    return command;
}

static const struct outcome *
ask(struct world *world, const struct wire_operation *wire, uint32_t count)
{
    struct operation operations[2];
    struct command command = command_of_wire(wire, count, operations);
    return world_submit(world, &command, 1).commands[0].outcomes;
}

static struct world
world_of_level(uint8_t level)
{
    struct world world = world_with_machines();
    const struct command command = {.kind = COMMAND_LEVEL, .level = level};
    (void)world_submit(&world, &command, 1);
    (void)world_create(&world, "o-1", "loop", "", NULL);
    (void)world_create(&world, "o-2", "loop", "", NULL);
    return world;
}

/* Two transitions. A test sends either the first one alone, or both in an atomic batch. */
static const struct wire_operation first[] = {
    {.kind = WIRE_TRANSITION,
     .id = {(const uint8_t *)"o-1", 3},
     .event = {(const uint8_t *)"go", 2}},
    {.kind = WIRE_TRANSITION,
     .id = {(const uint8_t *)"o-2", 3},
     .event = {(const uint8_t *)"go", 2}},
};

static void
actor_and_reason_may_differ(void **state)
{
    (void)state;
    for (uint32_t count = 1; count <= 2; count++) {
        struct world world = world_of_level(LEVEL_4);
        struct wire_operation wire[2] = {first[0], first[1]};
        wire[0].actor = bytes_text("webhook");
        wire[count - 1].reason = bytes_text("paid");
        assert_applied(ask(&world, wire, count));
        uint64_t seq = ask(&world, wire, count)->receipt.seq;

        wire[0].actor = BYTES_NONE;
        wire[0].reason = bytes_text("found by polling");
        wire[count - 1].actor = bytes_text("poller");
        assert_replay_of(ask(&world, wire, count), seq, 2);
        world_close(&world);
    }
}

static void
any_other_difference_gives_request_id_reused(void **state)
{
    struct world world = world_of_level(LEVEL_4);
    struct arena arena = {0};
    struct wire_operation other[5] = {first[0], first[0], first[0], first[0], first[0]};
    (void)state;
    assert_applied(ask(&world, first, 1));
    other[0].event = bytes_text("back");
    other[1].attributes = list_of(&arena, "note=x");
    other[2].expect_state = bytes_text("A");
    other[3].has_expect_version = true;
    other[4] = (struct wire_operation){
        .kind = WIRE_CREATE, .id = bytes_text("o-1"), .machine = bytes_text("loop")};
    for (uint32_t i = 0; i < 5; i++) {
        other[i].actor = bytes_text("poller");
        const struct outcome *outcome = ask(&world, &other[i], 1);
        assert_string_equal(error_code(outcome->error), "request_id_reused");
        assert_int_equal(outcome->seq, 3);
        /* The refusal describes the request that used the id first, so that a user can find that
         * request. */
        assert_int_equal(outcome->receipt.at, world.time);
        assert_int_equal(outcome->receipt.event,
                         machine_event_find(outcome->receipt.definition->machine, first->event));
    }
    arena_free(&arena);
    world_close(&world);
}

static void
below_level_4_actor_and_reason_must_be_equal(void **state)
{
    struct world world = world_of_level(LEVEL_1);
    struct wire_operation other = first[0];
    (void)state;
    assert_applied(ask(&world, first, 1));
    other.actor = bytes_text("poller");
    assert_string_equal(error_code(ask(&world, &other, 1)->error), "request_id_reused");

    const struct command level = {.kind = COMMAND_LEVEL, .level = LEVEL_4};
    (void)world_submit(&world, &level, 1);
    assert_replay_of(ask(&world, &other, 1), 3, 2);
    world_close(&world);
}

static struct content_digest
recorded_content(struct world *world, uint64_t seq)
{
    struct buf buf = {0};
    struct event_record event;
    world_event(world, seq, &buf, &event);
    struct content_digest content = event.content;
    buf_free(&buf);
    return content;
}

static void
a_digest_covers_only_its_own_order(void **state)
{
    struct world worlds[2] = {world_of_level(LEVEL_5), world_of_level(LEVEL_5)};
    struct arena arena = {0};
    struct wire_operation wire[2] = {first[0], first[1]};
    (void)state;
    /* The batches differ in a value of the first order. */
    for (uint32_t i = 0; i < 2; i++) {
        wire[0].attributes = list_of(&arena, i == 0 ? "note=x" : "note=y");
        assert_applied(ask(&worlds[i], wire, 2));
    }
    struct content_digest x = recorded_content(&worlds[0], 3), y = recorded_content(&worlds[1], 3);
    assert_memory_not_equal(&x, &y, sizeof x);
    x = recorded_content(&worlds[0], 4);
    y = recorded_content(&worlds[1], 4);
    assert_memory_equal(&x, &y, sizeof x);

    /* A repeat must still match the original batch in all its operations. */
    assert_string_equal(error_code(ask(&worlds[0], wire, 2)->error), "request_id_reused");
    wire[1].actor = bytes_text("poller");
    assert_replay_of(ask(&worlds[1], wire, 2), 3, 2);
    wire[1].event = bytes_text("back");
    assert_string_equal(error_code(ask(&worlds[1], wire, 2)->error), "request_id_reused");
    arena_free(&arena);
    world_close(&worlds[0]);
    world_close(&worlds[1]);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(actor_and_reason_may_differ),
        cmocka_unit_test(any_other_difference_gives_request_id_reused),
        cmocka_unit_test(below_level_4_actor_and_reason_must_be_equal),
        cmocka_unit_test(a_digest_covers_only_its_own_order),
    };
    return cmocka_run_group_tests_name("apply/request_content", tests, NULL, NULL);
}
