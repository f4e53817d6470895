/* forget_commit: the part of store/forget.h that store_commit() calls. Thread: state. */
#ifndef STORE_FORGET_COMMIT_H
#define STORE_FORGET_COMMIT_H

struct store;

/* Adds to the pending write batch a new version of each row in which store_replace_event() has
 * replaced an event. Called only if there are such events, and after all new events were added to
 * the batch. */
void replaced_events_commit(struct store *store);

#endif
