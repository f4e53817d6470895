/*
 * next_steps: tells the operator how to start a restored member, and what a restore leaves undone.
 *
 * Thread: main.
 */
#ifndef SERVER_BACKUP_NEXT_STEPS_H
#define SERVER_BACKUP_NEXT_STEPS_H

#include <jansson.h>

#include "store/store.h"

struct next_steps {
    bool needs_secret; /* Access control is on. */
    bool lacks_tokens; /* The restore has dropped them. */
    bool is_paused;    /* All timeouts are paused. */
    bool is_closed;
    json_t *consumers; /* The keys are the consumers that were running. */
};

/* Reads the restored store. The caller frees `steps_out`. */
void next_steps_read(struct store *store, struct next_steps *steps_out);
/* `report` (lost/report.h) may be NULL. */
void next_steps_print(const struct next_steps *steps, const json_t *report, const char *directory,
                      uint32_t members);
void next_steps_free(struct next_steps *steps);

#endif
