/*
 * Goal: each command is checked against the rights that its principal (the service or person that
 *     sends it) has at the position of the command in the log.
 * Method: a machine with roles, principals with few rights, and commands with and without a caller.
 */
#include "support/test.h"

#include "apply/audit.h"
#include "apply/refusals.h"
#include "common/level.h"
#include "common/right.h"
#include "store/principals.h"
#include "unit/apply/support.h"

static const char source[] = "machine: ticket\n"
                             "version: 1\n"
                             "attributes: {note: {type: string}}\n"
                             "states: {OPEN: {}, DONE: {final: true}}\n"
                             "initial: OPEN\n"
                             "events:\n"
                             "  create: {roles: [clerk, driver]}\n"
                             "  touch: {from: OPEN, accepts: [note]}\n"
                             "  close: {from: OPEN, to: DONE, roles: [clerk]}\n"
                             "  expire: {from: OPEN, to: DONE, roles: []}\n";

static const struct sha256 first_token = {{1}}, second_token = {{2}};

/* Encodes a list of strings. In `items`, each string is preceded by its length as one digit, as in
 * "3ann2bo". */
static struct bytes
list(const char *items)
{
    static uint8_t places[8][256];
    static uint32_t next;
    uint8_t *out = places[next++ % 8];
    size_t size = strlen(items);
    memcpy(out, items, size + 1);
    for (size_t at = 0; at < size; at += 1 + out[at]) {
        out[at] = (uint8_t)(out[at] - '0');
    }
    return bytes_make(out, size);
}

static struct bytes
token_list(const struct sha256 *token)
{
    static uint8_t out[1 + sizeof *token];
    out[0] = sizeof *token;
    memcpy(out + 1, token->bytes, sizeof *token);
    return bytes_make(out, sizeof out);
}

static const struct caller root = {
    .principal = {(const uint8_t *)ACCESS_ROOT, 4}, .right = RIGHT_ADMIN, .method = {NULL, 0}};

static const struct outcome *
change(struct world *world, const struct access *access)
{
    const struct command command = {.kind = COMMAND_ACCESS, .caller = &root, .access = access};
    return world_outcome(world, &command);
}

static void
put_principal(struct world *world, const char *name, uint32_t rights, const char *roles,
              const char *machines)
{
    const struct access access = {.change = ACCESS_PUT,
                                  .name = bytes_text(name),
                                  .has_rights = true,
                                  .rights = rights,
                                  .roles = list(roles),
                                  .machines = list(machines)};
    assert_int_equal(change(world, &access)->error, QO_OK);
}

static void
turn_on(struct world *world)
{
    const struct access on = {.change = ACCESS_SET, .on = true};
    assert_true(change(world, &on)->changed);
}

/* Sends an operation as the principal `name`, or without a principal if `name` is NULL. */
static const struct outcome *
send_as(struct world *world, const char *name, struct operation operation, const char *request_id)
{
    const struct caller caller = {.principal = text_or_none(name), .right = RIGHT_WRITE};
    struct command command = command_of(&operation, 1, request_id);
    command.caller = name == NULL ? NULL : &caller;
    return world_outcome(world, &command);
}

static const struct outcome *
create_as(struct world *world, const char *name, const char *id)
{
    return send_as(world, name, create_of(id, "ticket", BYTES_NONE), NULL);
}

static void
assert_needs(const struct outcome *outcome, const char *needs)
{
    assert_int_equal(outcome->error, QO_FORBIDDEN);
    assert_string_equal(outcome->what, needs);
}

static void
nothing_is_checked_until_access_control_is_on(void **state)
{
    struct world world;
    (void)state;
    world_open(&world, 0);
    world_define(&world, source);
    assert_int_equal(create_as(&world, NULL, "t-1")->error, QO_OK);
    assert_int_equal(create_as(&world, "unknown", "t-2")->error, QO_OK);
    const struct access on = {.change = ACCESS_SET, .on = true};
    const struct command stranger = {
        .kind = COMMAND_ACCESS, .caller = &(struct caller){.right = RIGHT_ADMIN}, .access = &on};
    assert_int_equal(world_outcome(&world, &stranger)->error, QO_UNAUTHORIZED);
    assert_false(store_access_on(world.store));
    turn_on(&world);
    assert_int_equal(create_as(&world, NULL, "t-3")->error, QO_UNAUTHORIZED);
    assert_int_equal(create_as(&world, "unknown", "t-3")->error, QO_UNAUTHORIZED);
    world_close(&world);
}

static void
rights_machines_and_roles_limit_a_principal(void **state)
{
    struct world world;
    struct operation close = transition_of("t-1", "close", BYTES_NONE);
    struct operation acted = transition_of("t-1", "touch", BYTES_NONE);
    struct operation placed = create_of("t-2", "ticket", BYTES_NONE);
    acted.actor = bytes_text("eva");
    placed.state = bytes_text("DONE");
    (void)state;
    world_open(&world, 0);
    world_define(&world, source);
    turn_on(&world);
    put_principal(&world, "reader", RIGHT_READ, "5clerk", "");
    put_principal(&world, "other", RIGHT_WRITE, "5clerk", "5order");
    put_principal(&world, "driver", RIGHT_WRITE, "6driver", "6ticket");
    put_principal(&world, "shop", RIGHT_WRITE | RIGHT_IMPERSONATE, "5clerk", "");

    assert_needs(create_as(&world, "reader", "t-1"), "write");
    assert_needs(create_as(&world, "other", "t-1"), "machine");
    assert_needs(create_as(&world, ACCESS_ROOT, "t-1"), "role");
    assert_int_equal(create_as(&world, "driver", "t-1")->error, QO_OK);
    assert_needs(send_as(&world, "driver", placed, NULL), "amend");
    const struct outcome *refused = send_as(&world, "driver", close, NULL);
    assert_needs(refused, "role");
    assert_int_equal(refused->roles_count, 1);
    assert_true(bytes_equal(refused->roles[0], bytes_text("clerk")));
    assert_needs(send_as(&world, "driver", acted, NULL), "impersonate");
    assert_needs(send_as(&world, "shop", transition_of("t-1", "expire", BYTES_NONE), NULL), "role");
    assert_int_equal(send_as(&world, "shop", acted, NULL)->error, QO_OK);

    struct buf encoded = {0};
    struct event_record event;
    assert_true(store_get_event(world.store, 2, &encoded));
    assert_true(event_record_decode(2, buf_bytes(&encoded), &event));
    assert_true(bytes_equal(event.actor, bytes_text("eva")));
    assert_true(bytes_equal(event.principal, bytes_text("shop")));
    buf_clear(&encoded);
    assert_true(store_get_event(world.store, 1, &encoded));
    assert_true(event_record_decode(1, buf_bytes(&encoded), &event));
    assert_true(bytes_equal(event.actor, bytes_text("driver")) && event.principal.data == NULL);
    buf_free(&encoded);
    world_close(&world);
}

static const struct outcome *
forget_as(struct world *world, const char *name, const char *actor)
{
    const struct caller caller = {.principal = bytes_text(name), .right = RIGHT_AMEND};
    const struct forget forget = {
        .id = bytes_text("t-1"), .actor = text_or_none(actor), .reason = bytes_text("asked")};
    const struct command command = {.kind = COMMAND_FORGET, .caller = &caller, .forget = &forget};
    return world_outcome(world, &command);
}

static void
the_same_limits_hold_for_forgetting(void **state)
{
    struct world world;
    struct buf encoded = {0};
    struct event_record event;
    (void)state;
    world_open(&world, 0);
    world_define(&world, source);
    turn_on(&world);
    put_principal(&world, "writer", RIGHT_WRITE, "5clerk", "");
    put_principal(&world, "other", RIGHT_AMEND, "", "5order");
    put_principal(&world, "keeper", RIGHT_AMEND, "", "6ticket");
    assert_int_equal(create_as(&world, "writer", "t-1")->error, QO_OK);
    assert_int_equal(
        send_as(&world, "writer", transition_of("t-1", "close", BYTES_NONE), NULL)->error, QO_OK);

    assert_needs(forget_as(&world, "writer", NULL), "amend");
    assert_needs(forget_as(&world, "other", NULL), "machine");
    assert_needs(forget_as(&world, "keeper", "eva"), "impersonate");
    assert_int_equal(forget_as(&world, "keeper", NULL)->error, QO_OK);
    assert_true(store_get_event(world.store, 3, &encoded));
    assert_true(event_record_decode(3, buf_bytes(&encoded), &event));
    assert_int_equal(event.event, RECORD_FORGET);
    assert_true(bytes_equal(event.actor, bytes_text("keeper")));
    buf_free(&encoded);
    world_close(&world);
}

/* Sends the same command before and after the principal's token is replaced, and after the
 * principal is removed. A repeated command gets the result of the first one (its receipt) only if
 * its caller may still send commands. */
static void
a_revoked_token_ends_at_its_place_in_the_log(void **state)
{
    struct world world;
    struct access access = {.change = ACCESS_PUT,
                            .name = bytes_text("shop"),
                            .has_rights = true,
                            .rights = RIGHT_WRITE,
                            .roles = list("5clerk"),
                            .tokens = token_list(&first_token)};
    struct caller caller = {.principal = bytes_text("shop"),
                            .token = bytes_make(first_token.bytes, sizeof first_token.bytes),
                            .right = RIGHT_WRITE};
    struct operation operation = create_of("t-1", "ticket", BYTES_NONE);
    struct command command = command_of(&operation, 1, "r-1");
    (void)state;
    command.caller = &caller;
    world_open(&world, 0);
    world_define(&world, source);
    turn_on(&world);
    assert_true(change(&world, &access)->changed);
    assert_false(change(&world, &access)->changed);
    assert_int_equal(world_outcome(&world, &command)->error, QO_OK);
    assert_true(world_outcome(&world, &command)->receipt.replayed);

    access = (struct access){
        .change = ACCESS_PUT, .name = bytes_text("other"), .tokens = token_list(&first_token)};
    assert_string_equal(change(&world, &access)->field, "tokens");
    access.name = bytes_text("shop");
    access.tokens = token_list(&second_token);
    assert_true(change(&world, &access)->changed);
    assert_int_equal(world_outcome(&world, &command)->error, QO_UNAUTHORIZED);
    caller.token = bytes_make(second_token.bytes, sizeof second_token.bytes);
    assert_true(world_outcome(&world, &command)->receipt.replayed);

    access = (struct access){.change = ACCESS_REMOVE, .name = bytes_text("shop")};
    assert_true(change(&world, &access)->changed);
    assert_false(change(&world, &access)->changed);
    assert_int_equal(world_outcome(&world, &command)->error, QO_UNAUTHORIZED);
    world_close(&world);
}

static void
principals_have_limits(void **state)
{
    struct world world;
    struct access access = {.change = ACCESS_PUT,
                            .name = bytes_text("a"),
                            .has_rights = true,
                            .rights = RIGHT_OPERATE,
                            .machines = list("5order")};
    char name[16];
    (void)state;
    world_open(&world, 0);
    assert_string_equal(change(&world, &access)->field, "machines");
    access.machines = BYTES_NONE;
    for (uint32_t i = 0; i < QO_PRINCIPALS_MAX; i++) {
        (void)snprintf(name, sizeof name, "p%u", i);
        access.name = bytes_text(name);
        assert_true(change(&world, &access)->changed);
    }
    access.name = bytes_text("more");
    const struct outcome *refused = change(&world, &access);
    assert_string_equal(refused->field, "name");
    assert_int_equal(refused->limit, QO_PRINCIPALS_MAX);
    world_reopen(&world);
    assert_int_equal(store_principals_count(world.store), QO_PRINCIPALS_MAX);
    assert_int_equal(store_peek_principal(world.store, bytes_text("p7"))->rights, RIGHT_OPERATE);
    world_close(&world);
}

static void
successes_leave_an_audit_record(void **state)
{
    struct world world;
    struct caller caller = {.principal = bytes_text(ACCESS_ROOT),
                            .right = RIGHT_AMEND,
                            .method = bytes_text("order.amend"),
                            .target = bytes_text("t-1")};
    struct operation operation = {
        .kind = OPERATION_AMEND, .id = bytes_text("t-1"), .reason = bytes_text("wrong")};
    struct command command = command_of(&operation, 1, "r-1");
    (void)state;
    command.caller = &caller;
    world_open(&world, 0);
    world_define(&world, source);
    assert_int_equal(world_outcome(&world, &command)->error, QO_NOT_FOUND);
    assert_int_equal(create_as(&world, NULL, "t-1")->error, QO_OK);
    assert_int_equal(world_outcome(&world, &command)->error, QO_OK);
    assert_true(world_outcome(&world, &command)->receipt.replayed);
    const struct access record = {.change = ACCESS_RECORD};
    caller = (struct caller){.method = bytes_text("backup.begin")};
    command = (struct command){.kind = COMMAND_ACCESS, .caller = &caller, .access = &record};
    assert_int_equal(world_outcome(&world, &command)->error, QO_OK);

    struct store_view *view = store_view_begin(world.store);
    struct audit_reader reader;
    audit_reader_open(&reader, view, 1, false);
    const struct audit *audit = audit_reader_next(&reader);
    assert_int_equal(audit->number, 1);
    assert_int_equal(audit->at, world.time);
    assert_true(bytes_equal(audit->principal, bytes_text(ACCESS_ROOT)));
    assert_true(bytes_equal(audit->method, bytes_text("order.amend")));
    assert_true(bytes_equal(audit->target, bytes_text("t-1")));
    audit = audit_reader_next(&reader);
    assert_int_equal(audit->number, 2);
    assert_true(bytes_equal(audit->method, bytes_text("backup.begin")));
    assert_true(audit->principal.data == NULL && audit->target.data == NULL);
    assert_null(audit_reader_next(&reader));
    audit_reader_close(&reader);
    store_view_end(view);
    world_close(&world);
}

static void
open_at_level(struct world *world, uint8_t level)
{
    const struct command command = {.kind = COMMAND_LEVEL, .level = level};
    world_open(world, 0);
    assert_int_equal(world_outcome(world, &command)->error, QO_OK);
    world_define(world, source);
}

/* Executes `count` commands resource.put, which set the capacities from `first` on. */
static void
put_capacities(struct world *world, int64_t first, uint32_t count)
{
    enum { IN_ENTRY = 1000 };
    static struct command puts[IN_ENTRY];
    const struct caller caller = {.method = bytes_text("resource.put")};
    while (count > 0) {
        uint32_t size = 0;
        for (; size < IN_ENTRY && size < count; size++) {
            puts[size] = (struct command){.kind = COMMAND_RESOURCE,
                                          .caller = &caller,
                                          .resource_kind = bytes_text("stock"),
                                          .resource_name = bytes_text("mug"),
                                          .capacity = first++};
        }
        (void)world_submit(world, puts, size);
        count -= size;
    }
}

static void
record_backup(struct world *world)
{
    const struct access record = {.change = ACCESS_RECORD};
    const struct caller caller = {.method = bytes_text("backup.begin")};
    const struct command command = {.kind = COMMAND_ACCESS, .caller = &caller, .access = &record};
    assert_int_equal(world_outcome(world, &command)->error, QO_OK);
}

/* Returns the numbers of the first five records, each with its capacities if it has them. */
static const char *
read_five(struct world *world, uint64_t from, bool descending)
{
    static char text[256];
    struct store_view *view = store_view_begin(world->store);
    struct audit_reader reader;
    const struct audit *audit;
    size_t size = 0;
    text[0] = '\0';
    audit_reader_open(&reader, view, from, descending);
    for (int i = 0; i < 5 && (audit = audit_reader_next(&reader)) != NULL; i++) {
        size += (size_t)snprintf(text + size, sizeof text - size, " %d", (int)audit->number);
        if (audit->has_capacities) {
            size += (size_t)snprintf(text + size, sizeof text - size, ":%d>%d",
                                     (int)audit->capacity_before, (int)audit->capacity);
        }
    }
    audit_reader_close(&reader);
    store_view_end(view);
    return text;
}

static void
capacities_displace_no_other_audit_records(void **state)
{
    const struct command upgrade = {.kind = COMMAND_LEVEL, .level = LEVEL_7};
    struct world world;
    (void)state;
    open_at_level(&world, LEVEL_6);
    world_define(&world, "{machine: sale, version: 1, initial: OPEN,\n"
                         " events: {end: {from: OPEN, to: DONE}},\n"
                         " attributes: {goods: {type: counts}}, resources: {stock: goods},\n"
                         " states: {OPEN: {holds: [stock]}, DONE: {final: true}}}\n");
    put_capacities(&world, 7, 1);
    assert_int_equal(world_outcome(&world, &upgrade)->error, QO_OK);
    put_capacities(&world, 8, 2);
    record_backup(&world);
    world_reopen(&world);
    put_capacities(&world, 10, 1);
    assert_string_equal(read_five(&world, 0, false), " 1 2:7>8 3:8>9 4 5:9>10");
    assert_string_equal(read_five(&world, 3, false), " 3:8>9 4 5:9>10");
    assert_string_equal(read_five(&world, UINT64_MAX, true), " 5:9>10 4 3:8>9 2:7>8 1");
    assert_string_equal(read_five(&world, UINT64_MAX, false), "");
    assert_string_equal(read_five(&world, 0, true), "");

    put_capacities(&world, 11, QO_AUDIT_MAX);
    record_backup(&world);
    assert_string_equal(read_five(&world, 1, false), " 1 4 6:10>11 7:11>12 8:12>13");
    assert_string_equal(read_five(&world, 7, true), " 7:11>12 6:10>11 4 1");
    assert_string_equal(read_five(&world, 5, true), " 4 1");
    assert_string_equal(read_five(&world, 100005, false), " 100005:100009>100010 100006");
    world_close(&world);
}

static enum qo_error
last_stored_error(struct world *world)
{
    struct store_view *view = store_view_begin(world->store);
    struct buf encoded = {0};
    struct arena arena = {0};
    struct refusal refusal;
    uint64_t number;
    assert_true(store_view_get_refusal(view, UINT64_MAX, &number, &encoded));
    assert_true(
        refusal_decode(buf_bytes(&encoded), store_registry(world->store), &arena, &refusal));
    store_view_end(view);
    arena_free(&arena);
    buf_free(&encoded);
    return refusal.outcome.error;
}

/* Below level 6, the store must get the same refusal as in the release of that level. */
static void
other_machines_are_concealed_at_every_level(void **state)
{
    const struct operation touch = transition_of("t-1", "touch", BYTES_NONE);
    (void)state;
    for (uint8_t level = LEVEL_5; level <= LEVEL_6; level++) {
        struct world world;
        open_at_level(&world, level);
        assert_int_equal(create_as(&world, NULL, "t-1")->error, QO_OK);
        assert_int_equal(send_as(&world, NULL, touch, "first")->error, QO_OK);
        turn_on(&world);
        put_principal(&world, "other", RIGHT_WRITE, "", "5order");
        assert_needs(send_as(&world, "other", touch, "first"), "machine");
        const struct outcome *outcome = create_as(&world, "other", "t-1");
        assert_needs(outcome, "machine");
        assert_true(outcome->version == 0 && outcome->state.data == NULL);
        assert_int_equal(last_stored_error(&world),
                         level == LEVEL_5 ? QO_ALREADY_EXISTS : QO_FORBIDDEN);
        world_close(&world);
    }
}

static void
the_newest_token_is_stored_from_level_6_on(void **state)
{
    struct buf both = {0};
    buf_put_bytes8(&both, bytes_make(first_token.bytes, sizeof first_token.bytes));
    buf_put_bytes8(&both, bytes_make(second_token.bytes, sizeof second_token.bytes));
    (void)state;
    for (uint8_t level = LEVEL_5; level <= LEVEL_6; level++) {
        struct world world;
        struct access put = {
            .change = ACCESS_PUT, .name = bytes_text("till"), .tokens = token_list(&second_token)};
        open_at_level(&world, level);
        assert_true(change(&world, &put)->changed);
        put.tokens = buf_bytes(&both);
        assert_true(change(&world, &put)->changed);
        world_reopen(&world);
        const struct principal *principal = store_find_principal(world.store, put.name);
        assert_int_equal(principal->newest_token, level == LEVEL_5 ? 0 : 1);
        principal_release(principal);
        world_close(&world);
    }
    buf_free(&both);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(nothing_is_checked_until_access_control_is_on),
        cmocka_unit_test(rights_machines_and_roles_limit_a_principal),
        cmocka_unit_test(the_same_limits_hold_for_forgetting),
        cmocka_unit_test(a_revoked_token_ends_at_its_place_in_the_log),
        cmocka_unit_test(principals_have_limits),
        cmocka_unit_test(other_machines_are_concealed_at_every_level),
        cmocka_unit_test(the_newest_token_is_stored_from_level_6_on),
        cmocka_unit_test(successes_leave_an_audit_record),
        cmocka_unit_test(capacities_displace_no_other_audit_records),
    };
    return cmocka_run_group_tests_name("apply/access", tests, NULL, NULL);
}
