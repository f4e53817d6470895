/* Adds new versions of machines. Checks the rules that the compiler of definitions cannot check,
 * because they depend on earlier definitions in the log. Thread: state. */
#include "state.h"
#include "versions/versions.h"

#include <inttypes.h>
#include <stdio.h>

#include "apply/migration.h"
#include "apply/personal.h"
#include "common/assert.h"
#include "common/level.h"
#include "machine/lineage.h"

/* All machines must use a kind of resources in the same way: the order's attribute either names a
 * resource, such as a table, or has a count for each resource, such as {mug: 2}. If the machine
 * uses a kind differently from earlier definitions, returns false and writes an error message to
 * `sentence`. */
static bool
kinds_agree(const struct registry *registry, const struct machine *machine, char *sentence,
            size_t sentence_size)
{
    for (uint16_t i = 0; i < machine_kind_count(machine); i++) {
        struct bytes name = machine_kind_name(machine, i);
        bool counts;
        if (registry_kind(registry, REGISTRY_STATE, name, &counts) >= 0 &&
            counts != machine_kind_counts(machine, i)) {
            (void)snprintf(sentence, sentence_size,
                           "The cluster uses the resources `%.*s` with %s: use an attribute of "
                           "that type, or another name for the kind.",
                           BYTES_FORMAT(name), counts ? "counts" : "a string or an enum");
            return false;
        }
    }
    return true;
}

bool
apply_admits_definition(const struct registry *registry, uint32_t level, struct machine *machine,
                        size_t bytes, char *sentence, size_t sentence_size)
{
    const struct definition *latest =
        registry_find(registry, REGISTRY_STATE, machine_name(machine), 0);
    uint32_t version = machine_version(machine);
    uint32_t next = latest == NULL ? 1 : machine_version(latest->machine) + 1;
    bool any = latest == NULL && level >= FEATURE_ANY_FIRST_VERSION;
    if (latest != NULL && version < next &&
        registry_find(registry, REGISTRY_STATE, machine_name(machine), version) == NULL) {
        (void)snprintf(sentence, sentence_size,
                       "The cluster has only later versions of this machine: omit this file, or "
                       "write `version: %" PRIu32 "` to make it the latest.",
                       next);
        return false;
    }
    if (version != next && !any) {
        (void)snprintf(
            sentence, sentence_size,
            latest == NULL ? "The first version of a machine must be 1: write `version: %" PRIu32
                             "`."
            : version < next ? "This version exists with different content. A change needs a new "
                               "version: write `version: %" PRIu32 "`."
                             : APPLY_VERSION_GAP_WHY,
            next);
        return false;
    }
    struct machine_error error;
    if (latest != NULL && !lineage_link(machine, latest->machine, &error)) {
        (void)snprintf(sentence, sentence_size, "%s", error.why);
        return false;
    }
    if (level < lineage_level(machine)) {
        (void)snprintf(sentence, sentence_size, "%s", APPLY_EARLIER_NAMES_WHY);
        return false;
    }
    if (!registry_fits(registry, machine) ||
        (latest != NULL && !personal_fits(registry, latest, machine))) {
        bool full = registry_count(registry, REGISTRY_STATE) >= QO_DEFINITIONS_MAX;
        (void)snprintf(
            sentence, sentence_size,
            full ? "The cluster has %u definitions, which is the maximum."
                 : "The versions of this machine together have too many states, attributes "
                   "or kinds of resources.",
            QO_DEFINITIONS_MAX);
        return false;
    }
    if (registry_bytes(registry) + bytes > QO_DEFINITIONS_BYTES_MAX) {
        (void)snprintf(
            sentence, sentence_size,
            "This definition would exceed the limit of %u MiB for all definitions of the cluster.",
            QO_DEFINITIONS_BYTES_MAX >> 20);
        return false;
    }
    return level < FEATURE_CHECKED_KINDS || kinds_agree(registry, machine, sentence, sentence_size);
}

static void
definition_refused(struct apply *apply, const struct machine *machine, const char *sentence,
                   struct outcome *outcome)
{
    struct bytes why = arena_copy(apply->results, bytes_make(sentence, strlen(sentence) + 1));
    outcome->error = QO_INVALID_MACHINE;
    outcome->line = machine_version_line(machine);
    outcome->column = machine_version_column(machine);
    outcome->why_machine = (const char *)why.data;
}

void
definition_execute(struct apply *apply, uint32_t number, const struct command *command,
                   struct command_result *result)
{
    struct outcome *outcome = arena_zalloc(apply->results, sizeof *outcome);
    result->outcomes = outcome;
    result->outcomes_count = 1;

    struct machine *machine = machine_open(command->compiled);
    if (machine == NULL) {
        qo_fatal(FATAL_CORRUPT, "a definition in the log does not decode");
    }
    const struct definition *same = registry_find(apply->registry, REGISTRY_STATE,
                                                  machine_name(machine), machine_version(machine));
    size_t bytes = command->compiled.size + command->source.size;
    char sentence[QO_ERROR_MESSAGE_MAX + 1];
    if (same != NULL && strcmp(machine_checksum(same->machine), machine_checksum(machine)) == 0) {
        outcome->definition = same;
        trail_add(apply, number, 0, TRAIL_DEFINED_BEFORE, same->number);
    } else if (!apply_admits_definition(apply->registry, apply->applied.level, machine, bytes,
                                        sentence, sizeof sentence)) {
        definition_refused(apply, machine, sentence, outcome);
        result->failed = true;
        trail_refusal(apply, number, 0, outcome);
    } else {
        outcome->definition =
            registry_add(apply->registry, command->compiled, command->source, apply->applied.time);
        outcome->changed = true;
        store_put_definition(apply->store, outcome->definition);
        trail_add(apply, number, 0, TRAIL_DEFINED, outcome->definition->number);
    }
    machine_close(machine);
}
