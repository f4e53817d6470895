/* See stays.h. Thread: loop. */
#include "stays.h"

#include "common/assert.h"
#include "machine/machine.h"

const char ENGINE_STAYS_COUNT[] = "count", ENGINE_STAYS_US[] = "microseconds";

void
stays_add(struct stays *stays, const struct definition *definition, uint16_t state,
          int64_t stayed_us)
{
    struct stay **states = &stays->states[definition->number];
    if (stayed_us < 0) {
        return;
    }
    if (*states == NULL) {
        *states = mem_zalloc(machine_state_count(definition->machine) * sizeof **states);
    }
    QO_PRE(state < machine_state_count(definition->machine));
    (*states)[state].count++;
    (*states)[state].sum_us += (double)stayed_us;
}

void
stays_tally(const struct stays *stays, const struct registry *registry, struct tally *tally)
{
    uint32_t definitions = registry_count(registry, REGISTRY_PUBLISHED);
    for (uint32_t i = 0; i < definitions; i++) {
        const struct definition *definition = registry_get(registry, REGISTRY_PUBLISHED, i);
        const struct machine *machine = definition->machine;
        const struct stay *states = stays->states[i];
        for (uint16_t state = 0; state < machine_state_count(machine); state++) {
            const struct stay stay = states == NULL ? (struct stay){0} : states[state];
            if (!machine_state_final(machine, state) || stay.count > 0) {
                struct bytes name = machine_state_name(machine, state);
                tally_add(tally, definition, name, ENGINE_STAYS_COUNT, (double)stay.count);
                tally_add(tally, definition, name, ENGINE_STAYS_US, stay.sum_us);
            }
        }
    }
}
