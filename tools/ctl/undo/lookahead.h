/*
 * lookahead: reads the feed from the first selected step to its end, and finds the optional effects
 * that the steps' orders have refused. The orders' own histories do not show these. It also notes
 * the erased orders, whose events have lost their actors.
 *
 * Thread: main. Memory: the refusals, a bit for each event near a selected one, and two sets of
 * hashes of limited size.
 */
#ifndef CTL_UNDO_LOOKAHEAD_H
#define CTL_UNDO_LOOKAHEAD_H

#include "undo/bitmap.h"
#include "undo/receivers.h"
#include "undo/scan.h"

enum { REFUSALS_MAX = 1000000 };

struct effect_refusal {
    uint64_t seq; /* The event that has sent the effect. */
    const char *sender, *event;
    bool is_undone;
    bool needs_warning; /* Its receiver is unknown, and it is not reported yet. */
    uint32_t previous_of_receiver, previous_of_sender; /* Positions from 1, or 0. */
};

/* A zeroed lookahead has not started. */
struct lookahead {
    struct feed_scan feed;
    struct bitmap selected; /* The seqs of the selected events and their effects. */
    struct bitmap orders;   /* Hashes of their order ids. A collision only costs memory. */
    struct bitmap erased;   /* Hashes of the ids of erased orders. A collision only costs time. */
    struct effect_refusal *refusals;
    uint32_t count, capacity;
    json_t *by_receiver, *by_sender; /* {order id: the position of its newest refusal} */
    struct arena arena;
    struct receivers receivers;
    json_t *accepted; /* {event: the seq of the oldest undone step whose order accepts it now} */
    bool has_warned;  /* A restored order may have missed an effect. */
};

void lookahead_start(struct lookahead *lookahead, const struct feed_scan *scan,
                     struct machine_cache *machines, uint64_t from_seq);
/* Reads up to the current end of the feed. Returns the exit status. */
int lookahead_catch_up(struct lookahead *lookahead);
/* Returns false if none of the step's orders was erased before the last lookahead_catch_up(). */
bool lookahead_may_be_erased(const struct lookahead *lookahead, const struct step *step);
/* Returns the order's newest refusal after `seq` whose cause is not undone, or NULL. */
const struct effect_refusal *lookahead_find_refusal(struct lookahead *lookahead, struct bytes id,
                                                    uint64_t seq);
/* Records that the order's events from `seq` on are undone. */
void lookahead_mark_undone(struct lookahead *lookahead, struct bytes id, uint64_t seq);
/* Records a refusal. `order` is NULL if the receiver is unknown. Returns the exit status. */
int lookahead_add_refusal(struct lookahead *lookahead, const struct wire_event *cause,
                          const char *order, const char *event);
/* Records that the undo of the step that ends at `seq` has put an order into `state`. */
void lookahead_add_restored(struct lookahead *lookahead, const struct machine *machine,
                            uint16_t state, uint64_t seq);
/* Warns once of each refusal whose unknown receiver may be one of these orders. */
void lookahead_report_unknown(struct lookahead *lookahead);
void lookahead_free(struct lookahead *lookahead);

#endif
