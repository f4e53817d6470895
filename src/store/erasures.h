/*
 * erasures: the time of the oldest erasure whose data may still be in files of this node.
 *
 * Data is erased by order.forget, and when the retention period (`keep`) of its machine is over.
 * RocksDB's files still contain the data until the next cleaning, which removes it from them
 * (store/clean.h).
 *
 * Each erasure is recorded here after it has been written to the store. This sequence matters,
 * because a cleaning clears the record of all erasures that were recorded before it began. If the
 * erasure were recorded first, a cleaning could begin before the write. This cleaning would clear
 * the record of the erasure without removing its data.
 *
 * Thread: any; erasures_cleaned(): background, one at a time.
 */
#ifndef STORE_ERASURES_H
#define STORE_ERASURES_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

struct erasures {
    /* `since` is the time of the oldest erasure, and `later` is the time of the first erasure since
     * the last cleaning began. Both are timestamps of log entries, or 0 if there is no such
     * erasure. */
    _Atomic int64_t since, later;
};

/* Records an erasure. `at` is the timestamp of its log entry. Returns whether `since` was 0 and is
 * now `at`. */
static inline bool
erasures_note(struct erasures *erasures, int64_t at)
{
    int64_t none = 0;
    (void)atomic_compare_exchange_strong(&erasures->later, &none, at);
    none = 0;
    return atomic_compare_exchange_strong(&erasures->since, &none, at);
}

/* Called after a cleaning. Returns the time of the oldest erasure since the cleaning began, or 0.
 */
static inline int64_t
erasures_cleaned(struct erasures *erasures)
{
    int64_t later = atomic_load(&erasures->later);
    atomic_store(&erasures->since, later);
    if (later == 0) {
        /* A concurrent erasures_note() may have set `later` after the load above, while `since`
         * still had its old value. */
        later = atomic_load(&erasures->later);
        if (later != 0) {
            atomic_store(&erasures->since, later);
        }
    }
    return later;
}

#endif
