/* Metrics of orders: engine_decided(), engine_lost_effects(), engine_orders() and engine_stays().
 * Thread: loop. */
#include "common/assert.h"
#include "machine/machine.h"
#include "parts.h"

/* -- Results of operations --------------------------------------------------------------------- */

static void
count_outcome(struct engine *engine, const struct outcome *outcome)
{
    const struct receipt *receipt = &outcome->receipt;
    bool done = outcome->error == QO_OK;
    const struct definition *definition = done ? receipt->definition : outcome->of;
    uint16_t event = done ? receipt->event : outcome->of_event;
    if (definition == NULL) {
        return;
    }
    /* `event` is RECORD_NONE both for an event that the machine does not define and for a creation.
     * `of_state` tells them apart, because an order has no state before its creation. */
    bool unknown = event == RECORD_NONE && outcome->error == QO_INVALID_TRANSITION &&
                   outcome->of_state != RECORD_NONE;
    struct bytes name = unknown ? bytes_text("(other)") : definition_event_name(definition, event);
    const char *result = done && receipt->replayed ? "replayed" : error_code(outcome->error);
    tally_add(engine->decided, definition, name, result, 1);
    if (done) {
        stays_add(engine->stays, receipt->left, receipt->from, receipt->stayed_us);
    }
}

void
orders_decided(struct engine *engine, const struct apply_results *results)
{
    for (uint32_t i = 0; i < results->commands_count; i++) {
        const struct command_result *result = &results->commands[i];
        bool orders = result->kind == COMMAND_GROUP || result->kind == COMMAND_TIMER ||
                      result->kind == COMMAND_TAKE || result->kind == COMMAND_CONSUMER;
        for (uint32_t n = 0; n < result->outcomes_count && orders && !result->dry_run; n++) {
            count_outcome(engine, &result->outcomes[n]);
        }
    }
    for (const struct applied_effect *effect = results->effects; effect != NULL;
         effect = effect->next) {
        tally_add(engine->decided, effect->definition,
                  definition_event_name(effect->definition, effect->event), error_code(QO_OK), 1);
        stays_add(engine->stays, effect->left, effect->from, effect->stayed_us);
    }
    for (const struct lost_effect *lost = results->lost_effects; lost != NULL; lost = lost->next) {
        tally_add(engine->lost_effects, lost->definition,
                  definition_event_name(lost->definition, lost->event), error_code(lost->error), 1);
    }
}

const struct tally *
engine_lost_effects(const struct engine *engine)
{
    return engine->lost_effects;
}

const struct tally *
engine_decided(struct engine *engine)
{
    const struct registry *registry = store_registry(engine->store);
    uint32_t definitions = registry_count(registry, REGISTRY_PUBLISHED);
    for (uint32_t i = 0; i < definitions; i++) {
        const struct definition *definition = registry_get(registry, REGISTRY_PUBLISHED, i);
        uint16_t events = machine_event_count(definition->machine);
        tally_add(engine->decided, definition, definition_event_name(definition, RECORD_NONE),
                  error_code(QO_OK), 0);
        for (uint16_t event = 0; event < events; event++) {
            tally_add(engine->decided, definition, definition_event_name(definition, event),
                      error_code(QO_OK), 0);
        }
    }
    return engine->decided;
}

/* -- Orders in each state ---------------------------------------------------------------------- */

const struct tally *
engine_orders(struct engine *engine)
{
    const struct registry *registry = store_registry(engine->store);
    uint32_t definitions = registry_count(registry, REGISTRY_PUBLISHED);
    /* For each machine, how many of its states were counted so far. */
    uint32_t *known = mem_zalloc((definitions + 1) * sizeof known[0]);
    tally_clear(engine->orders);
    for (uint32_t i = 0; i < definitions; i++) {
        const struct definition *definition = registry_get(registry, REGISTRY_PUBLISHED, i);
        uint32_t *states = &known[definition->machine_number], last = *states;
        for (uint16_t state = 0; state < machine_state_count(definition->machine); state++) {
            uint16_t number = definition->state_numbers[state];
            if (number >= last) {
                /* A state has the same number in all versions of its machine. States with numbers
                 * below `last` were already counted with an earlier version. */
                tally_add(
                    engine->orders, definition, machine_state_name(definition->machine, state),
                    NULL,
                    (double)store_state_count(engine->store, definition->machine_number, number));
                *states = number + 1u > *states ? number + 1u : *states;
            }
        }
    }
    mem_free(known);
    return engine->orders;
}

const struct tally *
engine_stays(struct engine *engine)
{
    tally_clear(engine->orders);
    stays_tally(engine->stays, store_registry(engine->store), engine->orders);
    return engine->orders;
}
