/* See read.h: `migrate`. Thread: any. */
#include "language/formula.h"
#include "language/read.h"
#include "language/words.h"
#include "machine/probe.h"

#include <stdlib.h>

enum {
    MIGRATE_STATES,
    MIGRATE_ATTRIBUTES,
    MIGRATE_VALUES,
    MIGRATE_DROP,
    MIGRATE_DEFAULT,
    MIGRATE_SET,
    MIGRATE_REPLACES,
    MIGRATE_WORDS
};

static const struct vocabulary migrate_vocabulary = {
    "`migrate`", {"states", "attributes", "values", "drop", "default", "set", "replaces"}};

static void
read_mappings(struct draft *draft, struct pair pair, const struct draft_names *names, uint32_t max,
              struct definition_mappings *mappings)
{
    const struct node *key = pair.key == NULL ? NULL : read_map(draft, pair, max, "{old: new}");
    for (; key != NULL; key = key->next->next) {
        uint16_t to = 0;
        if (!read_first_use(draft, pair.value, key) || !read_name(draft, key, key, "an old name") ||
            !read_index(draft, names, key->next, read_blame((struct pair){key, key->next}), &to) ||
            bytes_equal(key->text, key->next->text)) {
            continue;
        }
        if (names == &draft->attributes && definition_count_sources(mappings, to) > 0) {
            (void)DRAFT_ERROR(draft, key,
                              "two attributes become `%s`: rename one, and drop the other",
                              QUOTE(key->next->text));
        }
        definition_add_mapping(mappings, (struct definition_mapping){key->text, (uint8_t)to});
    }
    if (mappings->count > 1) {
        qsort(mappings->items, mappings->count, sizeof mappings->items[0], bytes_compare_items);
    }
}

static void
read_renames(struct draft *draft, struct pair pair, const struct definition_attribute *declared,
             struct definition_renames *renames)
{
    const struct node *key = read_map(draft, pair, QO_RENAMED_VALUES_MAX, "{OLD: NEW}");
    for (; key != NULL; key = key->next->next) {
        const struct node *to = key->next;
        if (!read_first_use(draft, pair.value, key) ||
            !read_name(draft, key, key, "an old value") ||
            !read_name(draft, to, read_blame((struct pair){key, to}), "a new value")) {
            continue;
        }
        if (!definition_has_value(&draft->definition, declared, to->text)) {
            (void)DRAFT_ERROR(draft, to, "`%s` is not a value of `%s`: add it to the enum",
                              QUOTE(to->text), QUOTE(pair.key->text));
        } else if (bytes_equal(key->text, to->text)) {
            continue;
        } else if (definition_has_value(&draft->definition, declared, key->text)) {
            (void)DRAFT_ERROR(draft, key,
                              "`%s` is renamed, but still a value of `%s`: remove it from the enum",
                              QUOTE(key->text), QUOTE(pair.key->text));
        } else {
            definition_add_rename(renames, (struct definition_rename){key->text, to->text});
        }
    }
    if (renames->count > 1) {
        qsort(renames->items, renames->count, sizeof renames->items[0], bytes_compare_items);
    }
}

static void
read_renamed_values(struct draft *draft, struct pair pair, struct definition_renames *values)
{
    const struct node *key =
        pair.key == NULL ? NULL
                         : read_map(draft, pair, QO_DECLARED_ATTRIBUTES_MAX, "{size: {S: SMALL}}");
    for (; key != NULL; key = key->next->next) {
        uint16_t attribute = 0;
        if (!read_first_use(draft, pair.value, key) ||
            !read_index(draft, &draft->attributes, key, key, &attribute)) {
            continue;
        }
        const struct definition_attribute *declared = &draft->definition.attributes[attribute];
        if (declared->type == MACHINE_ENUM) {
            read_renames(draft, (struct pair){key, key->next}, declared, &values[attribute]);
        } else {
            (void)DRAFT_ERROR(draft, key, "`%s` is not an enum: change its values with `set`",
                              QUOTE(key->text));
        }
    }
}

static void
read_drops(struct draft *draft, struct pair pair, struct definition_mappings *drops)
{
    uint32_t first = 0;
    uint32_t count = 0;
    if (pair.key == NULL) {
        return;
    }
    read_texts(draft, pair, "an attribute", &first, &count);
    if (count > QO_DECLARED_ATTRIBUTES_MAX) {
        (void)DRAFT_ERROR(draft, pair.key, "`drop` has too many names: use at most %u",
                          QO_DECLARED_ATTRIBUTES_MAX);
    }
    for (uint32_t i = 0; i < count; i++) {
        definition_add_mapping(drops,
                               (struct definition_mapping){draft->definition.texts[first + i], 0});
    }
}

static void
read_computed(struct draft *draft, struct pair pair, struct bytes *codes)
{
    const struct node *key =
        pair.key == NULL ? NULL : read_map(draft, pair, QO_DECLARED_ATTRIBUTES_MAX, "{tries: 0}");
    for (; key != NULL; key = key->next->next) {
        uint16_t attribute = 0;
        if (!read_first_use(draft, pair.value, key) ||
            !read_index(draft, &draft->attributes, key, key, &attribute)) {
            continue;
        }
        codes[attribute] = formula_value(draft, (struct pair){key, key->next}, attribute);
        if (codes[attribute].size > 0 && probe_terms(codes[attribute], NULL).has_actor) {
            (void)DRAFT_ERROR(
                draft, key->next,
                "the result of a migration cannot depend on `actor`: write a constant");
        }
    }
}

static uint32_t
read_replaces(struct draft *draft, struct pair pair)
{
    if (pair.key == NULL) {
        return 0;
    }
    uint32_t version = read_version_number(pair.value);
    if (version < 2 || version >= draft->definition.version) {
        (void)DRAFT_ERROR(draft, read_blame(pair),
                          "`replaces` must be the number of an earlier version whose `migrate` was "
                          "wrong, so it is at least 2");
        return 0;
    }
    return version;
}

void
read_migrate(struct draft *draft, struct pair migrate)
{
    struct pair pairs[MIGRATE_WORDS];
    if (migrate.key == NULL) {
        return;
    }
    if (migrate.value->kind != NODE_MAP) {
        (void)DRAFT_ERROR(draft, read_blame(migrate),
                          "`migrate` must be a map, such as {states: {PACKED: READY}}");
        return;
    }
    struct definition_migration *migration = mem_zalloc(sizeof *migration);
    const struct draft_nil_test *nil_tests = draft->nil_tests;
    words_read(draft, migrate.value, &migrate_vocabulary, MIGRATE_WORDS, pairs);
    read_mappings(draft, pairs[MIGRATE_STATES], &draft->states, QO_STATES_MAX, &migration->states);
    read_mappings(draft, pairs[MIGRATE_ATTRIBUTES], &draft->attributes, QO_DECLARED_ATTRIBUTES_MAX,
                  &migration->attributes);
    read_renamed_values(draft, pairs[MIGRATE_VALUES], migration->values);
    read_drops(draft, pairs[MIGRATE_DROP], &migration->drops);
    read_computed(draft, pairs[MIGRATE_DEFAULT], migration->defaults);
    read_computed(draft, pairs[MIGRATE_SET], migration->sets);
    migration->replaces = read_replaces(draft, pairs[MIGRATE_REPLACES]);
    draft->nil_tests = nil_tests; /* In an older order, even a required attribute can be absent. */
    if (definition_migration_is_empty(migration)) {
        mem_free(migration);
    } else {
        draft->definition.migration = migration;
    }
}
