/* See periods.h. Thread: one at a time. */
#include "periods.h"

#include "apply/forget_due.h"
#include "store/forget.h"

/* Each of the next three functions executes one command, and returns false if it has found nothing
 * to do. */

static bool
forget_next(struct rehearsal *rehearsal, uint16_t machine)
{
    struct keep keep;
    struct forget_search search = {
        .now = rehearsal_now(rehearsal), .looks = UINT32_MAX, .commands = &keep, .room = 1};
    struct store_view *view = store_view_begin(rehearsal_store(rehearsal));
    forget_find_due(view, machine, &search);
    store_view_end(view);
    if (search.count > 0) {
        (void)rehearsal_command(rehearsal, &(struct command){.kind = COMMAND_KEEP, .keep = &keep});
    }
    return search.count > 0;
}

/* An erasure takes several commands if the order has many events. */
static bool
continue_erasure(struct rehearsal *rehearsal)
{
    struct store_view *view = store_view_begin(rehearsal_store(rehearsal));
    struct store_forgets *rows = store_forgets_begin(view, STORE_WAITING, BYTES_NONE);
    struct forget forget = {.id = BYTES_NONE};
    struct order_record record;
    const struct definition *definition = NULL;
    bool found = false;
    while (!found && store_forgets_next(rows, &forget.id)) {
        found = rehearsal_order(rehearsal, forget.id, &record, &definition) &&
                machine_state_final(definition->machine, record.state);
    }
    if (found) {
        (void)rehearsal_command(rehearsal,
                                &(struct command){.kind = COMMAND_FORGET, .forget = &forget});
    }
    store_forgets_end(rows);
    store_view_end(view);
    return found;
}

static bool
remove_next(struct rehearsal *rehearsal, const struct definition *latest)
{
    struct store *store = rehearsal_store(rehearsal);
    uint16_t machine = latest->machine_number;
    int64_t now = rehearsal_now(rehearsal), oldest;
    int64_t period = keep_period(store_registry(store), REGISTRY_PUBLISHED, machine, now);
    if (period == 0) {
        return false;
    }
    uint64_t first = store_first_kept(store, machine);
    struct store_view *view = store_view_begin(store);
    const struct keep keep = {.action = KEEP_REMOVE,
                              .machine = machine_name(latest->machine),
                              .definition = latest->number,
                              .has_seq = true,
                              .seq = keep_find_time(view, first, now - period + 1, &oldest)};
    store_view_end(view);
    if (keep.seq <= first || keep.seq == 1) {
        return false;
    }
    (void)rehearsal_command(rehearsal, &(struct command){.kind = COMMAND_KEEP, .keep = &keep});
    return continue_erasure(rehearsal) || store_first_kept(store, machine) > first;
}

void
periods_apply(struct rehearsal *rehearsal)
{
    const struct registry *registry = store_registry(rehearsal_store(rehearsal));
    for (uint32_t i = 0; i < registry_count(registry, REGISTRY_STATE); i++) {
        const struct definition *definition = registry_get(registry, REGISTRY_STATE, i);
        struct bytes text;
        if (machine_keep(definition->machine, &text) == 0 &&
            machine_forget(definition->machine, &text) == 0) {
            continue;
        }
        const struct definition *latest =
            rehearsal_machine(rehearsal, machine_name(definition->machine));
        while (continue_erasure(rehearsal) || forget_next(rehearsal, latest->machine_number) ||
               remove_next(rehearsal, latest)) {
        }
    }
}
