/*
 * scan: reads the feed from --since to --until, and returns the selected steps, oldest first. It
 * reads all machines, because an effect can change any of them.
 *
 * Thread: main. Memory: one page of the feed, and one step.
 */
#ifndef CTL_UNDO_SCAN_H
#define CTL_UNDO_SCAN_H

#include "ctl.h"
#include "undo/shared_ids.h"
#include "undo/step.h"

struct feed_scan {
    struct ctl *ctl;
    struct shared_ids *shared_ids; /* Receives each event that scan_next_step() reads. */
    int status;
    uint64_t first_seq, next_seq, last_seq; /* `last_seq` was the end of the feed at the start. */
    uint64_t end_seq;                       /* The end of the feed at the latest scan_find_end(). */
    uint64_t epoch;
    bool is_truncated; /* Retention may have removed events after --since. */
    int64_t printed_us;
    struct qo_result *page;
    size_t index; /* The position of `next_seq` in the page. */
    /* The last decoded event. It points into `page`. */
    struct wire_event peeked;
    struct bytes peeked_encoded;
    struct buf encoded; /* The step that is being read. */
};

/* Both return the exit status. scan_close() must follow scan_open() in any case. */
int scan_open(struct feed_scan *scan, struct ctl *ctl, struct shared_ids *shared_ids);
int scan_find_end(struct feed_scan *scan);
/* Continues at an earlier step. */
void scan_rewind(struct feed_scan *scan, uint64_t seq);
/* Returns the next step, which may be skipped already. Returns NULL at the end, or with `status`.
 */
struct step *scan_next_step(struct feed_scan *scan, struct arena *arena);
/* Gets the next event, selected or not, which is valid until the next call. Returns false after
 * `end_seq`, or with `status`. */
bool scan_next_event(struct feed_scan *scan, struct wire_event *event);
/* Reports whether the options select an event after --since that is not an effect. */
bool scan_selects(const struct feed_scan *scan, const struct wire_event *event);
void scan_close(struct feed_scan *scan);

#endif
