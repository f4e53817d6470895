/*
 * Goal: each id is given to one member only, and new addresses of members survive a restart.
 * Method: commands on a real store, closed and opened between them.
 */
#include "support/test.h"

#include "store/members.h"
#include "support.h"

static bool
changes(struct world *world, enum member_change change, uint32_t id, const char *address)
{
    const struct command command = {.kind = COMMAND_MEMBER,
                                    .member_change = (uint8_t)change,
                                    .member = id,
                                    .address = text_or_none(address)};
    return world_outcome(world, &command)->changed;
}

static void
gives_each_id_once(void **state)
{
    static struct world world;
    struct store_members members;
    (void)state;
    world_open(&world, 0);
    assert_true(changes(&world, MEMBER_GIVEN, 4, NULL));
    assert_false(changes(&world, MEMBER_GIVEN, 4, NULL));
    assert_false(changes(&world, MEMBER_GIVEN, 3, NULL));
    /* Member 9 is removed, although no command has assigned its id, as is the case for the members
     * with which a cluster starts. Its id must not be assigned later. */
    assert_true(changes(&world, MEMBER_GONE, 9, NULL));
    assert_false(changes(&world, MEMBER_GIVEN, 9, NULL));
    world_reopen(&world);
    assert_false(changes(&world, MEMBER_GIVEN, 9, NULL));
    assert_true(changes(&world, MEMBER_GIVEN, 10, NULL));
    store_get_members(world.store, &members);
    assert_int_equal(members.last_id, 10);
    world_close(&world);
}

static void
keeps_addresses_of_members(void **state)
{
    static struct world world;
    struct store_members members;
    (void)state;
    world_open(&world, 0);
    assert_true(changes(&world, MEMBER_MOVED, 2, "b:1"));
    assert_true(changes(&world, MEMBER_MOVED, 1, "a:1"));
    assert_true(changes(&world, MEMBER_MOVED, 2, "b:2"));
    assert_false(changes(&world, MEMBER_MOVED, 2, "b:2"));
    world_reopen(&world);
    store_get_members(world.store, &members);
    assert_int_equal(members.count, 2);
    assert_string_equal(members.moved[0].address, "a:1");
    assert_string_equal(members.moved[1].address, "b:2");
    assert_true(changes(&world, MEMBER_GONE, 1, NULL));
    for (uint32_t id = 10; id < 10 + QO_MEMBERS_MAX; id++) {
        assert_int_equal(changes(&world, MEMBER_MOVED, id, "c:1"), id < 9 + QO_MEMBERS_MAX);
    }
    store_get_members(world.store, &members);
    assert_int_equal(members.count, QO_MEMBERS_MAX);
    assert_int_equal(members.moved[0].id, 2);
    world_close(&world);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(gives_each_id_once),
        cmocka_unit_test(keeps_addresses_of_members),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
