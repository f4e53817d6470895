/* See engine/tally.h. Thread: the owner's. */
#include "engine/tally.h"

#include <string.h>

#include "common/hash.h"
#include "machine/machine.h"

enum { PLACES = 2 * TALLY_ROWS_MAX };

/* A hash table: open addressing with linear probing. The slots (`places`) contain only indexes into
 * the dense array `rows`, so that iterating over a few rows does not visit all slots. */
struct tally {
    uint32_t rows_count;
    uint16_t places[PLACES]; /* 1 + the index of the row, or 0 if free. */
    struct tally_row rows[TALLY_ROWS_MAX];
};

struct tally *
tally_new(void)
{
    return mem_zalloc(sizeof(struct tally));
}

void
tally_clear(struct tally *tally)
{
    tally->rows_count = 0;
    memset(tally->places, 0, sizeof tally->places);
}

static bool
is_row_of(const struct tally_row *row, const struct tally_row *wanted)
{
    return row->machine_number == wanted->machine_number && row->result == wanted->result &&
           bytes_equal(row->name, wanted->name);
}

void
tally_add(struct tally *tally, const struct definition *definition, struct bytes name,
          const char *result, double more)
{
    const struct tally_row wanted = {definition->machine_number, machine_name(definition->machine),
                                     name, result, more};
    uint64_t place = (hash_xxh64(name) + 31 * (uint64_t)definition->machine_number) % PLACES;
    while (tally->places[place] != 0) {
        struct tally_row *row = &tally->rows[tally->places[place] - 1];
        if (is_row_of(row, &wanted)) {
            row->sum += more;
            return;
        }
        place = (place + 1) % PLACES;
    }
    if (tally->rows_count < TALLY_ROWS_MAX) {
        tally->rows[tally->rows_count++] = wanted;
        tally->places[place] = (uint16_t)tally->rows_count;
    }
}

const struct tally_row *
tally_next(const struct tally *tally, uint32_t *place)
{
    return *place < tally->rows_count ? &tally->rows[(*place)++] : NULL;
}
