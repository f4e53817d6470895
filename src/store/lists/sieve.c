/* See store/sieve.h. Thread: the one that began the view. */
#include "store/sieve.h"

#include "common/assert.h"
#include "common/hash.h"
#include "store_state.h"

/* An item has the state in its low bits, and bits of the id's hash in the others. It is never 0. */
enum { STATE_BITS = 16, STATES = 1 << STATE_BITS };

struct store_sieve {
    /* Open addressing with linear probing. An order may have several items, because a list keeps
     * the row of an order for some time after the order has left. */
    uint64_t *slots;
    size_t mask;
    uint8_t dropped[STATES / 8]; /* One bit for each state. */
};

static uint64_t
fingerprint_of(struct bytes id)
{
    return hash_xxh64(id) >> STATE_BITS | 1;
}

static size_t
first_slot(const struct store_sieve *sieve, uint64_t fingerprint)
{
    return (size_t)(fingerprint >> 1) & sieve->mask;
}

/* Appends an item for each selected row. Returns false if there are too many. */
static bool
collect_items(struct store_view *view, const struct store_listing *listing,
              const struct store_spans *spans, struct buf *items)
{
    uint32_t states =
        listing->states != NULL
            ? listing->states_count
            : registry_states_count(view->store->registry, REGISTRY_PUBLISHED, listing->machine);
    bool fits = true;
    for (uint32_t i = 0; fits && i < states; i++) {
        uint16_t state = listing->states != NULL ? listing->states[i] : (uint16_t)i;
        struct store_list *list =
            store_list_begin(view, listing->machine, state, listing->behind_seq);
        struct list_key row;
        struct bytes id;
        if (spans != NULL) {
            store_list_narrow(list, *spans);
        }
        while (fits && list_next_row(list, &row, &id)) {
            fits = items->size / 8 < STORE_SIEVE_ROWS_MAX;
            buf_put_le64(items, fingerprint_of(id) << STATE_BITS | state);
        }
        store_list_end(list);
    }
    return fits;
}

static void
insert_item(struct store_sieve *sieve, uint64_t item)
{
    size_t at = first_slot(sieve, item >> STATE_BITS);
    while (sieve->slots[at] != 0 && sieve->slots[at] != item) {
        at = (at + 1) & sieve->mask;
    }
    sieve->slots[at] = item;
}

struct store_sieve *
store_sieve_open(struct store_view *view, const struct store_listing *listing,
                 const struct store_spans *spans)
{
    QO_PRE(!listing->descending);
    struct buf items = {0};
    struct store_sieve *sieve = NULL;
    if (collect_items(view, listing, spans, &items)) {
        size_t count = items.size / 8, slots = 2;
        while (slots < 2 * count) {
            slots *= 2;
        }
        sieve = mem_zalloc(sizeof *sieve);
        sieve->slots = mem_zalloc(slots * sizeof sieve->slots[0]);
        sieve->mask = slots - 1;
        for (size_t i = 0; i < count; i++) {
            insert_item(sieve, get_le64(items.data + 8 * i));
        }
    }
    buf_free(&items);
    return sieve;
}

bool
store_sieve_passes(const struct store_sieve *sieve, struct bytes id)
{
    uint64_t fingerprint = fingerprint_of(id);
    for (size_t at = first_slot(sieve, fingerprint); sieve->slots[at] != 0;
         at = (at + 1) & sieve->mask) {
        uint16_t state = (uint16_t)sieve->slots[at];
        if (sieve->slots[at] >> STATE_BITS == fingerprint &&
            (sieve->dropped[state / 8] & 1u << state % 8) == 0) {
            return true;
        }
    }
    return false;
}

void
store_sieve_drop(struct store_sieve *sieve, uint16_t state)
{
    sieve->dropped[state / 8] |= (uint8_t)(1u << state % 8);
}

void
store_sieve_close(struct store_sieve *sieve)
{
    if (sieve != NULL) {
        mem_free(sieve->slots);
        mem_free(sieve);
    }
}
