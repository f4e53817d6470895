/* See store/registry.h. Thread: the state thread adds definitions, and any thread reads them
 * without a lock.
 *
 * Data is only appended. A count is raised with release order after the items that it counts were
 * written, and read with acquire order, so a reader sees complete data that never changes. Numbers
 * of states and attributes need no separate tables. They are stored in the definitions, and a
 * lookup searches these from the newest to the oldest. */
#include "store/registry.h"

#include <stdatomic.h>

#include "common/assert.h"
#include "common/hash.h"
#include "machine/lineage.h"
#include "machine/machine.h"
#include "machine/match.h"

enum {
    /* The size of the hash table of machine names, which is at most half full. */
    SLOTS = 2 * QO_DEFINITIONS_MAX,
    /* Maximum number of states, and of attributes, in all definitions of a machine together. */
    NUMBERS_MAX = RECORD_NONE,
};
static_assert((SLOTS & (SLOTS - 1)) == 0, "slots are found by mask");
static_assert(QO_DEFINITIONS_MAX < UINT16_MAX, "a machine's number plus one fits a slot");

struct entry {
    struct definition definition;
    const struct entry *before; /* The previous definition of the same machine. */
    struct machine *machine;    /* Owned; the same object as definition.machine. */
    uint32_t machines_count;    /* Number of machines in the registry up to this definition. */
    uint32_t states_count;      /* Number of state names of the machine up to this definition. */
    bool *ends;                 /* For each state: it is final in all versions that have it. */
    uint16_t *lists;            /* For each state: see registry_list_of(). */
    uint32_t attributes_count;
    uint32_t kinds_count; /* Number of resource kinds in the registry up to this definition. */
};

struct registry {
    struct entry *entries[QO_DEFINITIONS_MAX];
    /* The newest definition of each machine, by its number. Written by the adding thread, read by
     * all. */
    _Atomic(const struct entry *) newest[QO_DEFINITIONS_MAX];
    /* Machine number + 1, by the hash of the name. 0 in a free slot. */
    _Atomic uint16_t slots[SLOTS];
    struct registry_kind *kinds; /* Allocated for the maximum, so that kinds never move. */
    uint32_t added;              /* Used by the adding thread only. */
    /* The size of all definitions. Used by the adding thread only. */
    uint64_t bytes;
    _Atomic uint32_t published;
};

struct registry *
registry_open(void)
{
    struct registry *registry = mem_zalloc(sizeof *registry);
    registry->kinds = mem_zalloc(QO_CLUSTER_KINDS_MAX * sizeof registry->kinds[0]);
    return registry;
}

void
registry_close(struct registry *registry)
{
    for (uint32_t i = 0; i < registry->added; i++) {
        struct entry *entry = registry->entries[i];
        union {
            const uint8_t *borrowed;
            void *owned;
        } source = {.borrowed = entry->definition.source.data};
        mem_free(source.owned);
        machine_close(entry->machine);
        mem_free(entry->ends);
        mem_free(entry->lists);
        if (entry->before == NULL) {
            mem_free(entry->definition.indexes);
        }
        mem_free(entry);
    }
    mem_free(registry->kinds);
    mem_free(registry);
}

uint32_t
registry_count(const struct registry *registry, enum registry_view view)
{
    return view == REGISTRY_STATE
               ? registry->added
               : atomic_load_explicit(&registry->published, memory_order_acquire);
}

const struct definition *
registry_get(const struct registry *registry, enum registry_view view, uint32_t number)
{
    return number < registry_count(registry, view) ? &registry->entries[number]->definition : NULL;
}

uint32_t
registry_machines_count(const struct registry *registry, enum registry_view view)
{
    uint32_t count = registry_count(registry, view);
    return count == 0 ? 0 : registry->entries[count - 1]->machines_count;
}

/* The slot of a machine, or the free slot where it would go. */
static uint32_t
slot_find(const struct registry *registry, struct bytes machine, int32_t *number_out)
{
    uint32_t slot = (uint32_t)hash_xxh64(machine) & (SLOTS - 1);
    for (;; slot = (slot + 1) & (SLOTS - 1)) {
        uint32_t held = atomic_load_explicit(&registry->slots[slot], memory_order_acquire);
        if (held == 0) {
            *number_out = -1;
            return slot;
        }
        const struct entry *newest =
            atomic_load_explicit(&registry->newest[held - 1], memory_order_acquire);
        if (bytes_equal(machine_name(newest->machine), machine)) {
            *number_out = (int32_t)held - 1;
            return slot;
        }
    }
}

int32_t
registry_machine(const struct registry *registry, enum registry_view view, struct bytes machine)
{
    int32_t number;
    slot_find(registry, machine, &number);
    /* The hash table also has machines that are not published yet. Machines are numbered
     * consecutively, so a machine is in the view only if its number is below the view's count. */
    return number >= 0 && (uint32_t)number < registry_machines_count(registry, view) ? number : -1;
}

/* Returns the machine's newest definition in the view, or NULL. */
static const struct entry *
newest_in_view(const struct registry *registry, enum registry_view view, uint32_t machine_number)
{
    if (machine_number >= registry_machines_count(registry, view)) {
        return NULL;
    }
    uint32_t count = registry_count(registry, view);
    const struct entry *entry =
        atomic_load_explicit(&registry->newest[machine_number], memory_order_acquire);
    while (entry != NULL && entry->definition.number >= count) {
        entry = entry->before;
    }
    return entry;
}

const struct definition *
registry_find(const struct registry *registry, enum registry_view view, struct bytes machine,
              uint32_t version)
{
    int32_t number = registry_machine(registry, view, machine);
    if (number < 0) {
        return NULL;
    }
    const struct entry *entry = newest_in_view(registry, view, (uint32_t)number);
    while (entry != NULL && version != 0 && machine_version(entry->machine) != version) {
        entry = entry->before;
    }
    return entry == NULL ? NULL : &entry->definition;
}

/* Returns the number that the state has in all versions of its machine, or -1 if neither `entry`
 * nor an earlier definition has the state. */
static int32_t
state_number(const struct entry *entry, struct bytes state)
{
    for (; entry != NULL; entry = entry->before) {
        int32_t index = machine_state_find(entry->machine, state);
        if (index >= 0) {
            return entry->definition.state_numbers[index];
        }
    }
    return -1;
}

/* Reports whether the attribute has a number, by which rows of the store refer to it. */
static bool
is_numbered(const struct machine *machine, uint16_t attribute)
{
    return machine_attribute_unique(machine, attribute) ||
           machine_attribute_indexed(machine, attribute);
}

/* The same as state_number() for an attribute, which has a number only in versions where it is
 * unique or indexed. */
static int32_t
attribute_number(const struct machine *latest, const struct entry *entry, struct bytes attribute)
{
    for (; entry != NULL; entry = entry->before) {
        int32_t index = lineage_find(latest, LINEAGE_ATTRIBUTE, entry->machine, attribute);
        if (index >= 0 && is_numbered(entry->machine, (uint16_t)index)) {
            return entry->definition.attribute_numbers[index];
        }
    }
    return -1;
}

int32_t
registry_state_number(const struct registry *registry, enum registry_view view,
                      uint16_t machine_number, struct bytes state)
{
    return state_number(newest_in_view(registry, view, machine_number), state);
}

int32_t
registry_attribute_number(const struct registry *registry, enum registry_view view,
                          uint16_t machine_number, struct bytes attribute)
{
    const struct entry *entry = newest_in_view(registry, view, machine_number);
    for (const struct entry *any = entry; any != NULL; any = any->before) {
        int32_t index = lineage_find(entry->machine, LINEAGE_ATTRIBUTE, any->machine, attribute);
        if (index >= 0 && machine_attribute_unique(any->machine, (uint16_t)index)) {
            return attribute_number(entry->machine, entry, attribute);
        }
    }
    return -1;
}

bool
registry_has_name(const struct registry *registry, enum registry_view view, uint16_t machine_number,
                  struct bytes name,
                  int32_t (*find)(const struct machine *machine, struct bytes name))
{
    const struct entry *entry = newest_in_view(registry, view, machine_number);
    while (entry != NULL && find(entry->machine, name) < 0) {
        entry = entry->before;
    }
    return entry != NULL;
}

const struct machine_indexes *
registry_indexes(const struct registry *registry, enum registry_view view, uint16_t machine_number)
{
    const struct entry *entry = newest_in_view(registry, view, machine_number);
    QO_PRE(entry != NULL);
    return entry->definition.indexes;
}

uint32_t
registry_states_count(const struct registry *registry, enum registry_view view,
                      uint16_t machine_number)
{
    const struct entry *entry = newest_in_view(registry, view, machine_number);
    return entry == NULL ? 0 : entry->states_count;
}

bool
registry_state_ends(const struct registry *registry, enum registry_view view,
                    uint16_t machine_number, uint16_t state)
{
    const struct entry *entry = newest_in_view(registry, view, machine_number);
    QO_PRE(entry != NULL && state < entry->states_count);
    return entry->ends[state];
}

uint16_t
registry_list_of(const struct registry *registry, uint16_t machine_number, uint16_t state)
{
    /* A state never changes its list, so all views give the same result. */
    const struct entry *entry =
        atomic_load_explicit(&registry->newest[machine_number], memory_order_acquire);
    return entry != NULL && state < entry->states_count ? entry->lists[state] : state;
}

bool
index_has_name(const struct machine_index *index, struct bytes name)
{
    return lineage_is_same(atomic_load(&index->all->latest), LINEAGE_ATTRIBUTE, index->name, name);
}

struct bytes
index_name_in(const struct machine_index *index, struct bytes attributes)
{
    return lineage_name_in(atomic_load(&index->all->latest), attributes, index->name);
}

bool
indexes_find_value(const struct machine_indexes *indexes, struct bytes attributes,
                   struct bytes name, struct attribute *found_out)
{
    return attributes_find(
        attributes, lineage_name_in(atomic_load(&indexes->latest), attributes, name), found_out);
}

/* Returns the newest index of an attribute, or NULL. */
static const struct machine_index *
newest_index(const struct machine_indexes *indexes, const struct machine *latest, struct bytes name)
{
    for (uint32_t i = atomic_load_explicit(&indexes->count, memory_order_acquire); i > 0; i--) {
        if (lineage_is_same(latest, LINEAGE_ATTRIBUTE, indexes->items[i - 1].name, name)) {
            return &indexes->items[i - 1];
        }
    }
    return NULL;
}

static bool
needs_index(const struct machine_indexes *indexes, const struct machine *machine,
            uint16_t attribute)
{
    if (!machine_attribute_indexed(machine, attribute)) {
        return false;
    }
    const struct machine_index *index =
        newest_index(indexes, machine, machine_attribute_name(machine, attribute));
    return index == NULL || (match_form(machine, attribute) & ~index->form) != 0;
}

bool
registry_would_add_index(const struct registry *registry, const struct machine *machine)
{
    const struct definition *latest =
        registry_find(registry, REGISTRY_PUBLISHED, machine_name(machine), 0);
    bool adds = false;
    for (uint16_t i = 0; !adds && i < machine_attribute_count(machine); i++) {
        adds = latest == NULL ? machine_attribute_indexed(machine, i)
                              : needs_index(latest->indexes, machine, i);
    }
    return adds;
}

bool
indexes_match_one(const struct machine_indexes *indexes, uint32_t definitions,
                  struct bytes attributes, const struct attribute *wanted)
{
    uint32_t count = atomic_load_explicit(&indexes->count, memory_order_acquire);
    struct attribute held;
    bool found = indexes_find_value(indexes, attributes, wanted->name, &held) &&
                 bytes_equal(held.value, wanted->value);
    for (uint32_t i = 0; !found && i < count; i++) {
        const struct machine_index *index = &indexes->items[i];
        if (index->form != 0 && index->since < definitions && index_has_name(index, wanted->name)) {
            struct buf key = {0};
            found = match_finds(index->form, attributes, index_name_in(index, attributes),
                                match_key(index->form, wanted, &key));
            buf_free(&key);
        }
    }
    return found;
}

bool
indexes_match(const struct machine_indexes *indexes, uint32_t definitions, struct bytes attributes,
              struct bytes wanted)
{
    struct attributes_iterator iterator = attributes_begin(wanted);
    struct attribute one;
    bool found = true;
    while (found && attributes_next(&iterator, &one)) {
        found = indexes_match_one(indexes, definitions, attributes, &one);
    }
    return found;
}

/* Adds indexes that no earlier definition has. */
static void
add_indexes(struct entry *entry)
{
    struct definition *definition = &entry->definition;
    if (entry->before == NULL) {
        definition->indexes = mem_zalloc(sizeof *definition->indexes);
        definition->indexes->first = definition->number;
    } else {
        definition->indexes = entry->before->definition.indexes;
    }
    struct machine_indexes *indexes = definition->indexes;
    atomic_store(&indexes->latest, entry->machine);
    for (uint16_t i = 0; i < machine_attribute_count(entry->machine); i++) {
        if (needs_index(indexes, entry->machine, i)) {
            struct machine_index index = {indexes, machine_attribute_name(entry->machine, i),
                                          definition->attribute_numbers[i], definition->number,
                                          match_form(entry->machine, i)};
            const struct machine_index *earlier = newest_index(indexes, entry->machine, index.name);
            if (earlier != NULL) {
                /* The attribute has its number already, so registry_fits() has reserved one. */
                index.number = (uint16_t)entry->attributes_count++;
                index.form |= earlier->form;
            }
            uint32_t count = atomic_load_explicit(&indexes->count, memory_order_relaxed);
            QO_ASSERT(count < QO_DECLARED_ATTRIBUTES_MAX); /* Guaranteed by registry_fits(). */
            indexes->items[count] = index;
            atomic_store_explicit(&indexes->count, count + 1, memory_order_release);
        }
    }
}

uint32_t
registry_kinds_count(const struct registry *registry, enum registry_view view)
{
    uint32_t count = registry_count(registry, view);
    return count == 0 ? 0 : registry->entries[count - 1]->kinds_count;
}

int32_t
registry_kind(const struct registry *registry, enum registry_view view, struct bytes kind,
              bool *counts_out)
{
    uint32_t count = registry_kinds_count(registry, view);
    for (uint32_t i = 0; i < count; i++) {
        if (bytes_equal(registry->kinds[i].name, kind)) {
            *counts_out = registry->kinds[i].counts;
            return (int32_t)i;
        }
    }
    return -1;
}

const struct registry_kind *
registry_kind_at(const struct registry *registry, uint16_t number)
{
    QO_PRE(number < QO_CLUSTER_KINDS_MAX && registry->kinds[number].name.data != NULL);
    return &registry->kinds[number];
}

static void
number_kinds(struct registry *registry, struct entry *entry)
{
    const struct machine *machine = entry->machine;
    entry->kinds_count = registry_kinds_count(registry, REGISTRY_STATE);
    for (uint16_t i = 0; i < machine_kind_count(machine); i++) {
        struct bytes name = machine_kind_name(machine, i);
        bool counts;
        int32_t known = registry_kind(registry, REGISTRY_STATE, name, &counts);
        if (known < 0) {
            /* Guaranteed by registry_fits(). */
            QO_ASSERT(entry->kinds_count < QO_CLUSTER_KINDS_MAX);
            known = (int32_t)entry->kinds_count++;
            registry->kinds[known] = (struct registry_kind){name, machine_kind_counts(machine, i)};
        }
        entry->definition.kind_numbers[i] = (uint16_t)known;
    }
}

/* Numbers the names of a definition that follows `before`. Known names keep their number, and new
 * names get the next free numbers. */
static void
number_names(struct entry *entry, const struct entry *before)
{
    const struct machine *machine = entry->machine;
    struct definition *definition = &entry->definition;
    entry->states_count = before == NULL ? 0 : before->states_count;
    entry->attributes_count = before == NULL ? 0 : before->attributes_count;
    for (uint16_t i = 0; i < machine_state_count(machine); i++) {
        int32_t known = state_number(before, machine_state_name(machine, i));
        definition->state_numbers[i] =
            (uint16_t)(known >= 0 ? (uint32_t)known : entry->states_count++);
    }
    for (uint16_t i = 0; i < machine_attribute_count(machine); i++) {
        definition->attribute_numbers[i] = RECORD_NONE;
        if (is_numbered(machine, i)) {
            int32_t known = attribute_number(machine, before, machine_attribute_name(machine, i));
            definition->attribute_numbers[i] =
                (uint16_t)(known >= 0 ? (uint32_t)known : entry->attributes_count++);
        }
    }
    /* Guaranteed by registry_fits(). */
    QO_ASSERT(entry->states_count <= NUMBERS_MAX && entry->attributes_count <= NUMBERS_MAX);
}

static void
note_final_states(struct entry *entry, const struct entry *before)
{
    entry->ends = mem_alloc(entry->states_count);
    memset(entry->ends, true, entry->states_count);
    if (before != NULL) {
        memcpy(entry->ends, before->ends, before->states_count);
    }
    for (uint16_t i = 0; i < machine_state_count(entry->machine); i++) {
        if (!machine_state_final(entry->machine, i)) {
            entry->ends[entry->definition.state_numbers[i]] = false;
        }
    }
}

/* A final state shares no list: its orders are not migrated, and would only be in the way. */
static void
assign_lists(struct entry *entry, const struct entry *before)
{
    uint32_t known = before == NULL ? 0 : before->states_count;
    entry->lists = mem_alloc(entry->states_count * sizeof entry->lists[0]);
    for (uint32_t state = 0; state < entry->states_count; state++) {
        entry->lists[state] = state < known ? before->lists[state] : (uint16_t)state;
    }
    for (uint16_t i = 0; before != NULL && i < machine_state_count(entry->machine); i++) {
        uint16_t state = entry->definition.state_numbers[i];
        int32_t old = lineage_find(entry->machine, LINEAGE_STATE, before->machine,
                                   machine_state_name(entry->machine, i));
        if (state >= known && old >= 0 && !machine_state_final(before->machine, (uint16_t)old) &&
            !machine_state_final(entry->machine, i)) {
            entry->lists[state] = before->lists[before->definition.state_numbers[old]];
        }
    }
}

/* Relates the names of a new definition to those of the earlier versions. */
static void
follow_versions(struct entry *entry)
{
    struct machine_error error;
    if (entry->before != NULL && !lineage_link(entry->machine, entry->before->machine, &error)) {
        qo_fatal(FATAL_CORRUPT, "definition %u does not fit its predecessor: %s",
                 entry->definition.number, error.why);
    }
    number_names(entry, entry->before);
    note_final_states(entry, entry->before);
    assign_lists(entry, entry->before);
}

struct bytes
definition_event_name(const struct definition *definition, uint16_t event)
{
    return event == RECORD_NONE     ? bytes_text("create")
           : event == RECORD_AMEND  ? bytes_text("@amend")
           : event == RECORD_FORGET ? bytes_text("@forget")
           : event == RECORD_IMPORT ? bytes_text("@import")
                                    : machine_event_name(definition->machine, event);
}

uint64_t
registry_bytes(const struct registry *registry)
{
    return registry->bytes;
}

/* The number of indexes, including those that the definition would add. */
static uint32_t
indexes_with(const struct entry *newest, const struct machine *machine)
{
    const struct machine_indexes *indexes = newest->definition.indexes;
    uint32_t count = atomic_load_explicit(&indexes->count, memory_order_relaxed);
    for (uint16_t i = 0; i < machine_attribute_count(machine); i++) {
        count += needs_index(indexes, machine, i) ? 1 : 0;
    }
    return count;
}

bool
registry_fits(const struct registry *registry, const struct machine *machine)
{
    if (registry->added == QO_DEFINITIONS_MAX ||
        registry_kinds_count(registry, REGISTRY_STATE) + machine_kind_count(machine) >
            QO_CLUSTER_KINDS_MAX) {
        return false;
    }
    int32_t number = registry_machine(registry, REGISTRY_STATE, machine_name(machine));
    if (number < 0) {
        return true;
    }
    /* This counts every state and attribute as a new name, even if it already has a number. If
     * the machine is close to the limit, a definition that would fit may therefore be rejected. */
    const struct entry *newest = newest_in_view(registry, REGISTRY_STATE, (uint32_t)number);
    QO_ASSERT(newest != NULL);
    return indexes_with(newest, machine) <= QO_DECLARED_ATTRIBUTES_MAX &&
           newest->states_count + machine_state_count(machine) <= NUMBERS_MAX &&
           newest->attributes_count + machine_attribute_count(machine) <= NUMBERS_MAX;
}

static bool
machine_claims(const struct machine *machine)
{
    uint16_t uniques;
    (void)machine_uniques(machine, &uniques);
    return uniques > 0 || machine_kind_count(machine) > 0;
}

const struct definition *
registry_add(struct registry *registry, struct bytes compiled, struct bytes source, int64_t at)
{
    QO_PRE(registry->added < QO_DEFINITIONS_MAX);
    struct entry *entry = mem_zalloc(sizeof *entry);
    entry->machine = machine_open(compiled);
    if (entry->machine == NULL) {
        qo_fatal(FATAL_CORRUPT, "definition %u does not decode", (unsigned)registry->added);
    }
    uint8_t *copy = mem_alloc(source.size);
    if (source.size > 0) {
        memcpy(copy, source.data, source.size);
    }
    uint32_t machines_count = registry_machines_count(registry, REGISTRY_STATE);
    int32_t known;
    uint32_t slot = slot_find(registry, machine_name(entry->machine), &known);
    uint32_t machine_number = known >= 0 ? (uint32_t)known : machines_count;

    entry->before = newest_in_view(registry, REGISTRY_STATE, machine_number);
    entry->machines_count = known >= 0 ? machines_count : machines_count + 1;
    entry->definition = (struct definition){
        .number = (uint16_t)registry->added,
        .machine_number = (uint16_t)machine_number,
        .machine = entry->machine,
        .source = bytes_make(copy, source.size),
        .at = at,
        .claims = machine_claims(entry->machine),
    };
    follow_versions(entry);
    number_kinds(registry, entry);
    add_indexes(entry);

    registry->entries[registry->added] = entry;
    /* Release order is needed because other threads follow `newest` and read the entry even before
     * it is published. */
    atomic_store_explicit(&registry->newest[machine_number], entry, memory_order_release);
    if (known < 0) {
        atomic_store_explicit(&registry->slots[slot], (uint16_t)(machine_number + 1),
                              memory_order_release);
    }
    registry->added++;
    registry->bytes += compiled.size + source.size;
    return &entry->definition;
}

void
registry_publish(struct registry *registry)
{
    atomic_store_explicit(&registry->published, registry->added, memory_order_release);
}
