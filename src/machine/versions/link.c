/* See lineage_link() in machine/lineage.h. Every member runs these checks when it executes an
 * upload, and again when it opens its store, so they must never become stricter. Thread: any. */
#include "common/assert.h"
#include "common/attributes.h"
#include "machine/replaces.h"
#include "versions/aliases.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

static const char *const part_words[] = {"state", "attribute"};

static __attribute__((format(printf, 2, 3))) bool
reject_link(struct machine_error *error, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(error->why, sizeof error->why, format, arguments);
    va_end(arguments);
    return false;
}

static bool
reject_unknown(const struct machine *before, enum lineage_part part, struct bytes name,
               struct machine_error *error)
{
    return reject_link(error,
                       "`migrate` names the %s `%.*s`, which version %u does not have: list only "
                       "the changes since that version",
                       part_words[part], BYTES_FORMAT(name), machine_version(before));
}

static bool
was_ever_used(const struct machine *version, enum lineage_part part, struct bytes name)
{
    while (version != NULL && part_find(version, part, name) < 0) {
        version = version->before;
    }
    return version != NULL;
}

static bool
add_rename(struct machine *machine, enum lineage_part part, struct bytes from, struct bytes to,
           struct machine_error *error)
{
    if (machine->own_aliases == NULL) {
        size_t size = LINEAGE_PARTS * sizeof(struct aliases);
        machine->own_aliases = mem_zalloc(size);
        if (machine->aliases != NULL) {
            memcpy(machine->own_aliases, machine->aliases, size);
        }
        machine->aliases = machine->own_aliases;
    }
    return aliases_add(&machine->own_aliases[part], from, to) ||
           reject_link(error,
                       "the renamed %ss of a machine may have %u names in all versions together: "
                       "keep the name `%.*s`",
                       part_words[part], QO_ALIASES_MAX, BYTES_FORMAT(from));
}

/* Checks a mapping whose old name only a version before the previous one has. */
static bool
check_earlier_name(const struct machine *machine, enum lineage_part part,
                   const struct definition_mappings *mappings, uint32_t index,
                   struct machine_error *error)
{
    const struct machine *before = machine->before;
    struct bytes from = mappings->items[index].old;
    struct bytes to = part_name(machine, part, mappings->items[index].to);
    if (!was_ever_used(before, part, from)) {
        return reject_link(error,
                           "`migrate` names the %s `%.*s`, which no earlier version has: check "
                           "its spelling",
                           part_words[part], BYTES_FORMAT(from));
    }
    for (uint32_t i = 0; i < mappings->count; i++) {
        struct bytes other = mappings->items[i].old;
        if (i != index && lineage_is_same(before, part, from, other)) {
            return reject_link(error, "`%.*s` and `%.*s` are names of the same %s: list only one",
                               BYTES_FORMAT(from), BYTES_FORMAT(other), part_words[part]);
        }
    }
    if (part == LINEAGE_STATE || !is_late_name(machine, part, from)) {
        return true;
    }
    if (aliases_coexist(machine, part, from, to)) {
        return reject_link(error,
                           "`migrate` renames `%.*s` to `%.*s`, but one version has both: choose "
                           "a name that no version has used",
                           BYTES_FORMAT(from), BYTES_FORMAT(to));
    }
    return !lineage_is_personal(before, from) || lineage_is_personal(machine, to) ||
           reject_link(error, "`%.*s` has personal data: add `personal: true` to `%.*s`",
                       BYTES_FORMAT(from), BYTES_FORMAT(to));
}

/* Returns the number of things of the version before that the mappings lead to `to`. */
static uint32_t
count_present_sources(const struct machine *machine, enum lineage_part part,
                      const struct definition_mappings *mappings, uint16_t to)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < mappings->count; i++) {
        count +=
            mappings->items[i].to == to && !is_late_name(machine, part, mappings->items[i].old);
    }
    return count;
}

/* Records the mappings that are renames. The other mappings are late, repeat an earlier rename, or
 * merge states. */
static bool
link_mappings(struct machine *machine, enum lineage_part part,
              const struct definition_mappings *mappings, struct machine_error *error)
{
    const struct machine *before = machine->before;
    for (uint32_t i = 0; i < mappings->count; i++) {
        struct bytes from = mappings->items[i].old;
        struct bytes to = part_name(machine, part, mappings->items[i].to);
        if (part_find(before, part, from) < 0) {
            machine->has_earlier_names = true;
            if (!check_earlier_name(machine, part, mappings, i, error)) {
                return false;
            }
            int32_t same = lineage_find(before, part, before, from);
            if (same < 0 || bytes_equal(part_name(before, part, (uint16_t)same), to)) {
                continue;
            }
            from = part_name(before, part, (uint16_t)same);
        }
        bool is_rename =
            was_ever_used(before, part, to)
                ? !bytes_equal(from, to) && lineage_is_same(before, part, from, to)
                : count_present_sources(machine, part, mappings, mappings->items[i].to) == 1;
        if (!is_rename && part == LINEAGE_ATTRIBUTE) {
            return reject_link(error,
                               "`migrate` renames `%.*s` to `%.*s`, the name of another attribute: "
                               "choose a name that no version has used",
                               BYTES_FORMAT(from), BYTES_FORMAT(to));
        }
        if (is_rename && !add_rename(machine, part, from, to, error)) {
            return false;
        }
    }
    return true;
}

static bool
check_no_old_names(const struct machine *machine, enum lineage_part part,
                   struct machine_error *error)
{
    for (uint16_t i = 0; i < part_count(machine, part); i++) {
        struct bytes name = part_name(machine, part, i);
        struct bytes last = lineage_last_name(machine, part, name);
        if (bytes_equal(name, last)) {
            continue;
        }
        return part_find(machine, part, last) >= 0 || part_find(machine->before, part, last) < 0
                   ? reject_link(error,
                                 "`%.*s` is an old name of the %s `%.*s`, and cannot be used "
                                 "again: choose another name",
                                 BYTES_FORMAT(name), part_words[part], BYTES_FORMAT(last))
                   : reject_link(error,
                                 "`%.*s` is an old name: to return to it, write `%ss: {%.*s: "
                                 "%.*s}` under `migrate`",
                                 BYTES_FORMAT(name), part_words[part], BYTES_FORMAT(last),
                                 BYTES_FORMAT(name));
    }
    return true;
}

static enum value_type
stored_type(const struct machine *machine, uint16_t attribute)
{
    static const enum value_type types[] = {
        [MACHINE_STRING] = VALUE_TEXT,     [MACHINE_ENUM] = VALUE_TEXT,
        [MACHINE_INTEGER] = VALUE_INTEGER, [MACHINE_TIMESTAMP] = VALUE_INTEGER,
        [MACHINE_NUMBER] = VALUE_NUMBER,   [MACHINE_BOOLEAN] = VALUE_BOOLEAN,
        [MACHINE_LIST] = VALUE_LIST,       [MACHINE_MAP] = VALUE_MAP,
        [MACHINE_COUNTS] = VALUE_MAP,      [MACHINE_AMOUNTS] = VALUE_MAP};
    return types[machine_attribute_type(machine, attribute)];
}

/* Rejects an attribute whose old values are kept although none of them can have the new type. */
static bool
check_types(const struct machine *machine, struct machine_error *error)
{
    const struct definition_migration *migration = machine->definition.migration;
    for (uint16_t i = 0; i < machine_attribute_count(machine); i++) {
        struct bytes name = machine_attribute_name(machine, i);
        int32_t old = lineage_find(machine, LINEAGE_ATTRIBUTE, machine->before, name);
        if (old < 0 || migration->sets[i].size > 0 ||
            definition_map(&migration->drops, name) >= 0) {
            continue;
        }
        enum value_type from = stored_type(machine->before, (uint16_t)old);
        enum value_type to = stored_type(machine, i);
        if (from != to && !(from == VALUE_INTEGER && to == VALUE_NUMBER)) {
            return reject_link(error,
                               "the values of version %u do not fit the new type of `%.*s`: keep "
                               "the type, or add `drop` or `set` under `migrate`",
                               machine_version(machine->before), BYTES_FORMAT(name));
        }
    }
    return true;
}

static bool
was_ever_known(const struct machine *machine, struct bytes attribute)
{
    const struct machine *old = machine->before;
    while (old != NULL && lineage_find(machine, LINEAGE_ATTRIBUTE, old, attribute) < 0) {
        old = old->before;
    }
    return old != NULL;
}

static bool
check_drops(const struct machine *machine, struct machine_error *error)
{
    const struct definition_mappings *drops = &machine->definition.migration->drops;
    for (uint32_t i = 0; i < drops->count; i++) {
        struct bytes name = drops->items[i].old;
        struct bytes last = lineage_last_name(machine, LINEAGE_ATTRIBUTE, name);
        /* A replaced section may have dropped the attribute already. */
        if (lineage_find(machine, LINEAGE_ATTRIBUTE, machine->before, name) < 0 &&
            !(replaces_version(machine) != 0 && was_ever_known(machine, name))) {
            return reject_unknown(machine->before, LINEAGE_ATTRIBUTE, name, error);
        }
        if (!bytes_equal(name, last)) {
            return reject_link(error,
                               "`drop` applies after the renames: write `%.*s` instead of `%.*s`",
                               BYTES_FORMAT(last), BYTES_FORMAT(name));
        }
    }
    return true;
}

/* Reports whether an order of an earlier version can have the value in the attribute `name`. */
static bool
was_ever_valid(const struct machine *machine, struct bytes name, struct bytes value)
{
    for (const struct machine *old = machine->before; old != NULL; old = old->before) {
        int32_t found = lineage_find(machine, LINEAGE_ATTRIBUTE, old, name);
        const struct definition_attribute *declared =
            found < 0 ? NULL : &old->definition.attributes[found];
        if (declared != NULL && (declared->type == MACHINE_STRING ||
                                 definition_has_value(&old->definition, declared, value))) {
            return true;
        }
    }
    return false;
}

static bool
check_values(const struct machine *machine, struct machine_error *error)
{
    for (uint16_t i = 0; i < machine_attribute_count(machine); i++) {
        const struct definition_renames *renames = &machine->definition.migration->values[i];
        struct bytes name = machine_attribute_name(machine, i);
        struct bytes late = lineage_late_source(machine, i);
        for (uint32_t k = 0; k < renames->count; k++) {
            struct bytes old = renames->items[k].old;
            if (!was_ever_valid(machine, name, old) &&
                (late.data == NULL || !was_ever_valid(machine, late, old))) {
                return reject_link(error,
                                   "`migrate` names the value `%.*s` of `%.*s`, which no earlier "
                                   "version has: check its spelling",
                                   BYTES_FORMAT(old), BYTES_FORMAT(name));
            }
        }
    }
    return true;
}

/* Sets `replaces_floor`. Rejects the overlaps of ranges that have no clear meaning. */
static bool
link_range(struct machine *machine, struct machine_error *error)
{
    const uint32_t wrong = replaces_version(machine);
    for (const struct machine *earlier = machine->before->replacing;
         wrong != 0 && earlier != NULL && machine_version(earlier) >= wrong;
         earlier = earlier->before->replacing) {
        const uint32_t start = replaces_version(earlier);
        if (start >= wrong) {
            continue;
        }
        if (machine_version(earlier) == wrong || earlier->replaces_floor != 0) {
            return reject_link(error,
                               "version %u already replaces version %u: write `replaces: %u`, with "
                               "all steps that orders from before that version need",
                               machine_version(earlier), start, start);
        }
        machine->replaces_floor = start > machine->replaces_floor ? start : machine->replaces_floor;
    }
    return true;
}

bool
lineage_link(struct machine *machine, const struct machine *before, struct machine_error *error_out)
{
    const struct definition_migration *migration = machine->definition.migration;
    QO_PRE(machine->before == NULL && bytes_equal(machine_name(machine), machine_name(before)));
    *error_out = (struct machine_error){.line = machine_version_line(machine),
                                        .column = machine_version_column(machine)};
    machine->before = before;
    machine->aliases = before->aliases;
    machine->replacing = replaces_version(machine) != 0 ? machine : before->replacing;
    return (migration == NULL ||
            (link_mappings(machine, LINEAGE_STATE, &migration->states, error_out) &&
             link_mappings(machine, LINEAGE_ATTRIBUTE, &migration->attributes, error_out))) &&
           check_no_old_names(machine, LINEAGE_STATE, error_out) &&
           check_no_old_names(machine, LINEAGE_ATTRIBUTE, error_out) &&
           (migration == NULL ||
            (check_drops(machine, error_out) && check_types(machine, error_out) &&
             check_values(machine, error_out) && link_range(machine, error_out)));
}
