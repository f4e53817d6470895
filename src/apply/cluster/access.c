/* Executes COMMAND_ACCESS, and checks the rights of each command's caller. Thread: state.
 *
 * A principal is a service or a person with rights. Every member checks a command against the
 * principals as they are at the command's position in the log. So once a change of a principal is
 * acknowledged, it applies to all later commands, even if the member that proposed such a command
 * did not know of the change yet. */
#include "apply/refusals.h"
#include "cluster/cluster.h"
#include "common/assert.h"
#include "common/level.h"
#include "common/right.h"
#include "orders/orders.h"
#include "state.h"

/* -- Changes ------------------------------------------------------------------------------- */

static uint32_t
read_list(struct bytes list, struct bytes *items, uint32_t max)
{
    struct cursor cursor = cursor_of(list);
    uint32_t count = 0;
    while (!cursor_done(&cursor)) {
        QO_ASSERT(count < max); /* entry.c has checked the list. */
        items[count++] = cursor_bytes8(&cursor);
    }
    return count;
}

/* Copies the fields that are present in the command to `principal`, and keeps the other fields. */
static void
change_principal(const struct access *access, struct principal *principal)
{
    struct bytes tokens[QO_PRINCIPAL_TOKENS_MAX];
    principal->rights = access->has_rights ? (uint32_t)access->rights : principal->rights;
    if (access->roles.data != NULL) {
        principal->roles_count = read_list(access->roles, principal->roles, QO_PRINCIPAL_NAMES_MAX);
    }
    if (access->machines.data != NULL) {
        principal->machines_count =
            read_list(access->machines, principal->machines, QO_PRINCIPAL_NAMES_MAX);
    }
    if (access->tokens.data != NULL) {
        principal->tokens_count = read_list(access->tokens, tokens, QO_PRINCIPAL_TOKENS_MAX);
        for (uint32_t i = 0; i < principal->tokens_count; i++) {
            memcpy(principal->tokens[i].bytes, tokens[i].data, sizeof principal->tokens[i].bytes);
        }
    }
}

/* Returns `newest_token` for a principal whose tokens may have changed. `before` is NULL if the
 * principal is new. If several tokens are added at once, none of them is the newest. */
static uint8_t
find_newest_token(const struct principal *before, const struct principal *principal)
{
    if (before == NULL || principal->tokens_count < 2) {
        return 0;
    }
    uint8_t added_count = 0, added = 0, kept = 0;
    for (uint32_t i = 0; i < principal->tokens_count; i++) {
        const struct sha256 *token = &principal->tokens[i];
        if (!principal_has_token(before, token)) {
            added_count++;
            added = (uint8_t)(i + 1);
        } else if (before->newest_token != 0 &&
                   hash_equal_secret(token, &before->tokens[before->newest_token - 1])) {
            kept = (uint8_t)(i + 1);
        }
    }
    return added_count == 0 ? kept : added_count == 1 ? added : 0;
}

/* Reports whether one of the tokens belongs to another principal. */
static bool
token_is_taken(const struct apply *apply, const struct principal *principal)
{
    bool taken = false;
    for (uint32_t i = 0; i < principal->tokens_count && !taken; i++) {
        const struct principal *owner =
            store_principal_of_token(apply->store, &principal->tokens[i]);
        taken = owner != NULL && !bytes_equal(owner->name, principal->name);
        principal_release(owner);
    }
    return taken;
}

static bool
same_names(const struct bytes *a, uint32_t a_count, const struct bytes *b, uint32_t b_count)
{
    bool same = a_count == b_count;
    for (uint32_t i = 0; i < a_count && same; i++) {
        same = bytes_equal(a[i], b[i]);
    }
    return same;
}

static bool
same_principal(const struct principal *a, const struct principal *b)
{
    return a->rights == b->rights &&
           same_names(a->roles, a->roles_count, b->roles, b->roles_count) &&
           same_names(a->machines, a->machines_count, b->machines, b->machines_count) &&
           a->tokens_count == b->tokens_count &&
           memcmp(a->tokens, b->tokens, a->tokens_count * sizeof a->tokens[0]) == 0;
}

static bool
refuse_field(struct outcome *outcome, const char *field, uint64_t limit)
{
    outcome->error = QO_BAD_REQUEST;
    outcome->field = field;
    outcome->limit = limit;
    return false;
}

static bool
put_principal(struct apply *apply, const struct access *access, struct outcome *outcome)
{
    const struct principal *before = store_peek_principal(apply->store, access->name);
    struct principal principal = {.name = access->name};
    if (before == NULL && store_principals_count(apply->store) == QO_PRINCIPALS_MAX) {
        return refuse_field(outcome, "name", QO_PRINCIPALS_MAX);
    }
    if (before != NULL) {
        principal = *before;
    }
    change_principal(access, &principal);
    if (apply->applied.level >= FEATURE_NEWEST_TOKEN) {
        principal.newest_token = find_newest_token(before, &principal);
    }
    if (principal.machines_count > 0 && (principal.rights & (RIGHT_OPERATE | RIGHT_ADMIN)) != 0) {
        return refuse_field(outcome, "machines", 0);
    }
    if (token_is_taken(apply, &principal)) {
        return refuse_field(outcome, "tokens", 0);
    }
    outcome->changed = before == NULL || !same_principal(before, &principal);
    if (outcome->changed) {
        store_put_principal(apply->store, &principal);
    }
    return true;
}

static bool
remove_principal(struct apply *apply, struct bytes name, struct outcome *outcome)
{
    outcome->changed = store_peek_principal(apply->store, name) != NULL;
    if (outcome->changed) {
        store_remove_principal(apply->store, name);
    }
    return true;
}

static bool
set_access(struct apply *apply, bool on, struct outcome *outcome)
{
    outcome->changed = store_access_on(apply->store) != on;
    if (outcome->changed) {
        store_set_access(apply->store, on);
    }
    return true;
}

static bool
change_access(struct apply *apply, const struct access *access, struct outcome *outcome)
{
    switch ((enum access_change)access->change) {
    case ACCESS_PUT:
        return put_principal(apply, access, outcome);
    case ACCESS_REMOVE:
        return remove_principal(apply, access->name, outcome);
    case ACCESS_SET:
        return set_access(apply, access->on, outcome);
    case ACCESS_RECORD:
        break;
    }
    return true;
}

void
access_execute(struct apply *apply, uint32_t number, const struct command *command,
               struct command_result *result)
{
    struct outcome *outcome = arena_zalloc(apply->results, sizeof *outcome);
    result->outcomes = outcome;
    result->outcomes_count = 1;
    if (change_access(apply, command->access, outcome)) {
        trail_add(apply, number, 0, TRAIL_ACCESS, outcome->changed ? 1 : 0);
    } else {
        result->failed = true;
        trail_refusal(apply, number, 0, outcome);
    }
}

/* -- Callers ------------------------------------------------------------------------------- */

/* Returns the principal of the caller. Returns NULL if the caller has none, or if the principal no
 * longer exists or no longer has the caller's token. */
static const struct principal *
find_caller(const struct apply *apply, const struct caller *caller)
{
    if (caller == NULL || caller->principal.data == NULL) {
        return NULL;
    }
    if (caller->token.data == NULL && bytes_equal(caller->principal, bytes_text(ACCESS_ROOT))) {
        return &principal_root;
    }
    const struct principal *principal = store_peek_principal(apply->store, caller->principal);
    struct sha256 token;
    if (principal != NULL && caller->token.data != NULL) {
        memcpy(token.bytes, caller->token.data, sizeof token.bytes);
        principal = principal_has_token(principal, &token) ? principal : NULL;
    }
    return principal;
}

static bool
is_other_actor(const struct caller *caller, struct bytes actor)
{
    return actor.data != NULL && !bytes_equal(actor, caller->principal);
}

/* Reports whether the command names an actor other than its caller. The actor is the name that an
 * event records as its author. */
static bool
has_other_actor(const struct command *command)
{
    const struct caller *caller = command->caller;
    bool other =
        (command->kind == COMMAND_TAKE && is_other_actor(caller, command->take->actor)) ||
        (command->kind == COMMAND_FORGET && is_other_actor(caller, command->forget->actor));
    for (uint32_t i = 0; i < command->operations_count && !other; i++) {
        other = is_other_actor(caller, command->operations[i].actor);
    }
    return other;
}

/* Reports whether the command imports or amends an order, so that the client chooses its state.
 * This bypasses the events that lead there, and the roles that they require. */
static bool
places_order(const struct command *command)
{
    for (uint32_t i = 0; i < command->operations_count; i++) {
        const struct operation *operation = &command->operations[i];
        if (operation->kind == OPERATION_AMEND ||
            (operation->kind == OPERATION_CREATE && operation->state.data != NULL)) {
            return true;
        }
    }
    return false;
}

static bool
refuse_caller(struct apply *apply, uint32_t number, enum qo_error error, enum right needs,
              struct command_result *result)
{
    struct outcome *outcome = arena_zalloc(apply->results, sizeof *outcome);
    outcome->error = error;
    outcome->what = right_name(needs);
    result->failed = true;
    result->outcomes = outcome;
    result->outcomes_count = 1;
    trail_refusal(apply, number, 0, outcome);
    return false;
}

bool
caller_admitted(struct apply *apply, uint32_t number, const struct command *command,
                struct command_result *result)
{
    const struct caller *caller = command->caller;
    bool on = store_access_on(apply->store);
    bool of_client = command->kind == COMMAND_GROUP || command->kind == COMMAND_TAKE;
    enum right needs = caller == NULL ? RIGHT_NONE : (enum right)caller->right;
    apply->principal = NULL;
    /* A command may have no caller. If it has operations on orders (`of_client`), it is then
     * treated as coming from a client without a principal. Any other command without a caller
     * counts as a member's own, and is admitted. While access control is off, only commands that
     * need RIGHT_ADMIN are checked. */
    if ((caller == NULL && !of_client) || (caller != NULL && needs == RIGHT_NONE) ||
        (!on && needs != RIGHT_ADMIN)) {
        return true;
    }
    const struct principal *principal = find_caller(apply, caller);
    if (principal == NULL) {
        return refuse_caller(apply, number, QO_UNAUTHORIZED, RIGHT_NONE, result);
    }
    if ((principal->rights & needs) == 0) {
        return refuse_caller(apply, number, QO_FORBIDDEN, needs, result);
    }
    bool writes = command->kind == COMMAND_CONSUMER && command->operations_count > 0;
    if (writes && (principal->rights & RIGHT_WRITE) == 0) {
        return refuse_caller(apply, number, QO_FORBIDDEN, RIGHT_WRITE, result);
    }
    if (command->dry_run && apply->applied.level >= FEATURE_GUARDED_DETAILS &&
        (principal->rights & RIGHT_READ) == 0) {
        return refuse_caller(apply, number, QO_FORBIDDEN, RIGHT_READ, result);
    }
    if ((principal->rights & RIGHT_AMEND) == 0 && places_order(command)) {
        return refuse_caller(apply, number, QO_FORBIDDEN, RIGHT_AMEND, result);
    }
    if ((principal->rights & RIGHT_IMPERSONATE) == 0 && has_other_actor(command)) {
        return refuse_caller(apply, number, QO_FORBIDDEN, RIGHT_IMPERSONATE, result);
    }
    apply->principal = principal;
    apply->sender =
        (struct machine_sender){principal->roles, principal->roles_count, command->as_owner};
    return true;
}

void
cause_set_caller(const struct caller *caller, struct cause *cause)
{
    if (caller->principal.data == NULL) {
        return;
    }
    if (cause->actor.data == NULL) {
        cause->actor = caller->principal;
    } else if (!bytes_equal(cause->actor, caller->principal)) {
        cause->principal = caller->principal;
    }
}

bool
machine_is_covered_by(const struct apply *apply, const struct cause *cause,
                      const struct definition *definition, struct outcome *outcome)
{
    if (!cause->limited || principal_covers(apply->principal, machine_name(definition->machine))) {
        return true;
    }
    outcome->error = QO_FORBIDDEN;
    outcome->what = "machine";
    return false;
}

/* -- Owners -------------------------------------------------------------------------------- */

static const struct machine *
latest_version(const struct apply *apply, const struct definition *definition)
{
    struct bytes name = machine_name(definition->machine);
    return registry_find(apply->registry, apply_definitions(apply), name, 0)->machine;
}

const struct machine_sender *
sender_for_order(struct apply *apply, const struct definition *definition, struct bytes actor,
                 struct owned_order order)
{
    const struct machine *latest = latest_version(apply, definition);
    uint32_t roles = owners_roles(latest, &apply->sender);
    if (roles == 0) {
        QO_ASSERT(!apply->sender.is_owner); /* caller_owns() was checked first. */
        return &apply->sender;
    }
    struct machine_sender *sender = arena_alloc(&apply->scratch, sizeof *sender);
    *sender = owners_limit_sender(latest, owners_select(latest, roles, actor, order),
                                  &apply->sender, &apply->scratch);
    return sender;
}

bool
caller_owns(struct apply *apply, const struct operation *operation,
            const struct prepared_operation *prepared)
{
    const struct principal *principal = apply->principal;
    if (principal == NULL || !order_load(apply, operation->id, prepared, &apply->record)) {
        return false;
    }
    const struct machine *latest = latest_version(apply, order_definition(apply, &apply->record));
    const struct owned_order order = {operation->id, apply->record.attributes};
    struct bytes actor = operation->actor.data != NULL ? operation->actor : principal->name;
    return principal_covers(principal, machine_name(latest)) &&
           owners_select(latest, owners_roles(latest, &apply->sender), actor, order) != 0;
}

/* -- Orders of other machines -------------------------------------------------------------- */

/* Returns the definition of the order whose state, version, history or unique value the outcome
 * shows, or NULL if it shows none. */
static const struct definition *
shown_definition(const struct outcome *outcome)
{
    if (outcome->error == QO_OK || outcome->error == QO_REQUEST_ID_REUSED) {
        return outcome->receipt.definition;
    }
    return outcome->state.data != NULL || outcome->error == QO_NOT_UNIQUE ? outcome->of : NULL;
}

bool
outcome_conceal(const struct principal *principal, struct outcome *outcome)
{
    if (principal == NULL || principal->machines_count == 0) {
        return false;
    }
    const struct definition *shown = shown_definition(outcome);
    if (shown == NULL || principal_covers(principal, machine_name(shown->machine))) {
        return false;
    }
    *outcome = (struct outcome){.error = QO_FORBIDDEN,
                                .what = "machine",
                                .of = shown,
                                .of_event = shown == outcome->of ? outcome->of_event : RECORD_NONE,
                                .order = outcome->order,
                                .origin = outcome->origin};
    return true;
}

void
result_conceal(const struct principal *principal, struct command_result *result)
{
    for (uint32_t i = 0; i < result->outcomes_count; i++) {
        if (outcome_conceal(principal, &result->outcomes[i])) {
            result->index = result->failed ? result->index : i;
            result->failed = true;
            result->outcomes += i;
            result->outcomes_count = 1;
            return;
        }
    }
}
