/*
 * scan: reads the feed from --since to --until, and returns the selected steps, oldest first. It
 * reads all machines, because an effect can change any of them.
 *
 * Thread: main. Memory: one page of the feed, and one step.
 */
#ifndef CTL_UNDO_SCAN_H
#define CTL_UNDO_SCAN_H

#include "ctl.h"
#include "undo/step.h"

struct feed_scan {
    struct ctl *ctl;
    int status;
    uint64_t first_seq, next_seq, last_seq; /* `last_seq` was the end of the feed at the start. */
    uint64_t epoch;
    bool is_truncated; /* Retention may have removed events after --since. */
    int64_t printed_us;
    struct qo_result *page;
    size_t index;       /* The position of `next_seq` in the page. */
    struct buf encoded; /* The step that is being read. */
};

/* Returns the exit status. scan_close() must follow in any case. */
int scan_open(struct feed_scan *scan, struct ctl *ctl);
/* Returns the next step, which may be skipped already. Returns NULL at the end, or with `status`.
 */
struct step *scan_next_step(struct feed_scan *scan, struct arena *arena);
/* Reports whether an event after --since can be part of a selected step. */
bool scan_may_select(const struct feed_scan *scan, const struct wire_event *event);
void scan_close(struct feed_scan *scan);

#endif
