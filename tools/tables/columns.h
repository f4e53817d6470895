/*
 * columns: finds out which part of an order each column of a table contains. Keys of a JSON object
 * work the same way.
 *
 * A *map* is an option --map COLUMN=ATTRIBUTE. Maps take precedence: a column or attribute that
 * appears in a map is not also matched by its own name. `Total*100=total_cents` is a map with a
 * factor: the numbers of the column are multiplied by 100. All other columns are found by name:
 * `id`, `machine`, `state`, and the attributes of the machine. If an attribute is itself called
 * `id`, `machine` or `state`, its column needs a prefix: `attributes.state`. `created_at` and
 * `entered_at` are the times of the order, unless the machine declares an attribute with that name.
 *
 * An *item map* collects the items of an order: `Qty=goods[SKU]` stores each row's quantity under
 * the row's SKU, and `Price+=total` adds up a column.
 *
 * Thread: main. Memory: columns_free() releases the names; the machine is borrowed until then.
 */
#ifndef TOOLS_FILES_COLUMNS_H
#define TOOLS_FILES_COLUMNS_H

#include "common/limits.h"
#include "machine/machine.h"
#include "tables/records.h"

/* The content of a column: the index of an attribute, or one of these. */
enum {
    COLUMN_ID = -1,
    COLUMN_MACHINE = -2,
    COLUMN_STATE = -3,
    COLUMN_CREATED = -4, /* The time when the order was created. */
    COLUMN_ENTERED = -5, /* The time when the order entered its state. */
    COLUMN_IGNORED = -6,
    COLUMN_UNKNOWN = -7,
    COLUMN_REQUEST_ID = -8 /* A table's column of request ids, unless it has another content too. */
};

enum {
    COLUMNS_MAX = 2 * RECORD_MAPS_MAX + RECORD_WHERES_MAX + 6 + 2 * (int)QO_DECLARED_ATTRIBUTES_MAX
};

#define LARGEST_FACTOR "1000000000"
/* The factor that depends on the order's currency, and its value in `zeros`. Such numbers have
 * MONEY_DECIMALS_MAX decimals until record_convert_money(). */
#define MONEY_WORD "money"
#define MONEY_FACTOR "*" MONEY_WORD
enum { ZEROS_OF_MONEY = UINT8_MAX, MONEY_DECIMALS_MAX = 4 };

/* One use of a column or key. */
struct field {
    int32_t content;
    /* The sources of the value and of the item's name: indexes in `columns->names`, or in the
     * layout of a table (rows.h), its columns. */
    uint32_t source, name_source;
    uint8_t zeros;
    bool is_negated; /* The factor is negative, as in `Gross*-100`. */
    bool has_name, is_sum;
    bool skips_unnamed; /* `goods[SKU?]`: a row without a name is not an item. */
};

/* Returns the factor that messages suggest for money, with the sign of the user's factor. */
static inline const char *
money_factor(bool is_negated)
{
    return is_negated ? "*-" MONEY_WORD : MONEY_FACTOR;
}

bool field_is_number(const struct machine *machine, const struct field *field);
bool field_is_time(const struct machine *machine, const struct field *field);

struct columns {
    const struct machine *machine;
    const struct record_options *options;
    char *states[QO_STATES_MAX]; /* Names of the machine's states. */
    const char *id_name;         /* "id", or "name" for resources. */
    char *names[COLUMNS_MAX];
    int32_t contents[COLUMNS_MAX]; /* The content of each name in `names`. */
    uint8_t zeros[COLUMNS_MAX];    /* For each name, the zeros of its factor: 2 for `*100`. */
    bool is_negated[COLUMNS_MAX];
    uint32_t count, maps_count;          /* The first `maps_count` names come from the maps. */
    struct field items[RECORD_MAPS_MAX]; /* The item maps. */
    uint32_t items_count;
    int32_t created_copy; /* The attribute that shares its column with `created_at`, or -1. */
    bool skips_unnamed;   /* `SKU=name?`: a row without a name is not a resource. */
};

/* Builds the list of column names. If a map is invalid, prints it and returns false. */
bool columns_make(struct columns *columns, const struct machine *machine,
                  const struct record_options *options);
void columns_free(struct columns *columns);

/* Applies --state OLD=NEW to `*text`, and returns the state that it names, or -1. */
int32_t columns_find_state(const struct columns *columns, struct bytes *text);
bool columns_state_has_timeouts(const struct columns *columns, struct bytes text);

/* Returns whether a map adds up the values of the attribute. */
bool columns_is_sum(const struct columns *columns, int32_t attribute);

/* Returns the content and the factor of a JSON key. `is_inner` means that the key is inside the
 * nested object `attributes`, where `id` and `state` are attributes like all others. */
struct field columns_field_of_key(const struct columns *columns, const char *key, bool is_inner);

/* Titles match without their punctuation, so `-Gross*100` would lose its sign. Returns false after
 * printing the problem if `name`, an index in `names`, has a minus that `title` does not have. */
bool columns_check_sign(const struct columns *columns, uint32_t name, struct bytes title);

/* Returns whether the name is a field that an import ignores: one that only the cluster sets, such
 * as `version`, or the column with the reason that `order import --refused` adds to each refused
 * record. */
bool columns_is_computed(struct bytes name);

#endif
