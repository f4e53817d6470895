/*
 * shelf: the watched resources of one kind, as one token may read them.
 *
 * resource.put creates no event, so the feed cannot keep these values current. Instead, a shelf
 * reads each of its articles once every GATE_WATCH_ROUND_MS, however many streams watch it. The
 * nodes check the token at each read, and a restore needs no special case.
 *
 * Articles that are due wait in a queue, from which one resource.get takes up to QO_IDS_MAX. A call
 * that is not full waits for the previous one, so streams that open together share their first
 * read. Reads are linearizable, and an article is in one call at a time, so its value never goes
 * back in time.
 *
 * Thread: any that holds `watches->mutex`.
 */
#ifndef GATE_WATCH_SHELF_H
#define GATE_WATCH_SHELF_H

#include "common/list.h"
#include "gate.h"
#include "http/problems.h"

struct caller;

struct watches {
    struct gate *gate;
    pthread_mutex_t mutex;
    struct list shelves;
    uint32_t articles_count;
    int64_t beat_us; /* When the streams were last checked for keep-alive messages. */
    bool ending;
};

struct article {
    struct list_link link, due_link;
    const char *name;
    struct list slots; /* One for each stream that watches the article (watch.c). */
    int64_t available;
    uint64_t read_number; /* The call that returned `available`; 0 before the first one. */
    bool is_due;          /* It is in the queue, or joins it after the call in progress. */
    bool is_reading;
};

struct shelf {
    struct list_link link;
    struct watches *watches;
    struct caller *caller; /* NULL for the streams without a token. */
    char kind[QO_NAME_MAX + 1];
    struct list articles, due;
    void *by_name;             /* The articles, as a tree of tsearch(). */
    struct list opening, open; /* Streams that wait for their first values, and all others. */
    uint64_t reads_started;    /* Also the number of the latest call. */
    uint32_t reads_pending;
    int64_t round_us;
    int64_t answered_us; /* When a call last succeeded; 0 before the first one. */
};

/* Returns the shelf, and creates it if there is none. */
struct shelf *shelf_find(struct watches *watches, struct caller *caller, const char *kind);
/* Frees the shelf if it has no stream and no call in progress. */
void shelf_free_if_unused(struct shelf *shelf);

/* Returns the article, which is now due. Returns NULL if it is new and the gateway already has
 * GATE_WATCH_ARTICLES_MAX. */
struct article *shelf_add(struct shelf *shelf, const char *name);
/* Frees the article if no stream watches it and no call reads it. */
void shelf_drop(struct shelf *shelf, struct article *article);

/* Makes all articles due if it is time for the next round. */
void shelf_tick(struct shelf *shelf, int64_t now_us);
/* Starts calls for the articles that are due. */
void shelf_read(struct shelf *shelf);

/* -- Implemented by watch.c, and called by the shelf ----------------------------------------- */

void watch_notify_change(const struct article *article);
/* Opens the streams whose first values are now complete. */
void watch_notify_read(struct shelf *shelf);
/* Rejects the streams that are opening. If `is_final`, also ends the open ones. */
void watch_notify_failure(struct shelf *shelf, const struct problem *problem, bool is_final);

#endif
