/*
 * losses: collects the events, takes, erasures and capacities that follow the restored state. They
 * are noted as they happen, because retention may remove them before the end of the backup.
 *
 * Thread: main.
 */
#ifndef SERVER_LOST_LOSSES_H
#define SERVER_LOST_LOSSES_H

#include <jansson.h>

#include "ancestry.h"
#include "apply/apply.h"

struct losses {
    struct store_view *restored;
    uint32_t items_max; /* For each of the sets. */
    json_t *orders;     /* By id: whether its creation is lost. */
    json_t *taken, *erasures, *capacities;
    const char *overflow; /* Names the most important set that is full, or NULL. */
    uint64_t events;
    uint64_t scheduled_erasures; /* Of restored orders, and not in `erasures`. */
    /* The last event that is restored or noted. */
    uint32_t epoch;
    uint64_t seq;
    /* These recognise another event with the seq of a noted one (ancestry.h). */
    int64_t latest_at;       /* No restored or noted event is later. */
    struct ancestor *recent; /* Noted events, indexed by seq modulo `items_max`. */
    struct buf record;
};

/* Borrows `restored` until losses_finish(). */
void losses_begin(struct losses *losses, struct store *restored, uint32_t items_max);

/* Notes a log entry that `store` has just committed. */
void losses_note_entry(struct losses *losses, struct store *store, struct bytes entry,
                       const struct apply_results *results, struct arena *arena);
/* Notes the contents of a full backup that follows a gap. */
void losses_note_store(struct losses *losses, struct store *store);

/* Moves everything into a report (report.h), and frees the sets. */
void losses_finish(struct losses *losses, json_t *report);

#endif
