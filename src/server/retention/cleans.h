/*
 * cleans: rewrites the files of this node until they no longer contain data that was erased or
 * removed (store/clean.h). One such cleaning is called a run. A run starts when a client calls
 * keep.clean, within a period after an erasure (clean_delay.h), or at once if the store needs a
 * repair. A damaged store (store/damage.h) is not rewritten, and keep.clean fails.
 *
 * A run first rewrites the files of the store. Then the Raft log, whose commands also contain the
 * data, deletes all segments that exist at that time. The log can do this only after new entries
 * have been appended and a checkpoint of the store has been taken. So in a cluster without writes,
 * this node asks the leader for entries that change nothing.
 *
 * A keep.clean request covers everything that was erased before it arrived, even if this node has
 * not executed the erasure yet. So the node asks the leader for the last index of the log, and
 * first executes the log up to there. If a run is in progress and nothing was erased since it
 * began, the request is answered at the end of that run. Otherwise it is answered at the end of the
 * next run. If the request times out, the run continues. A repeat with the same `request_id` waits
 * for the same run, or it would never be answered while orders are being erased.
 *
 * While the disk has too little room for a run, requests fail with `overloaded` instead of waiting.
 * They do wait for a backup or a transfer that keeps old files.
 *
 * Messages between members (PARCEL_CLEAN in consensus/parcels.h; integers are little-endian)
 *   question  0:u8 number:u64            propose an entry, and return the last index
 *   answer    1:u8 number:u64 index:u64
 *
 * Limit: QO_CLEANS_WAITING_MAX waiting requests; others get the error `overloaded`. As many
 * request ids are remembered, until a restart. Thread: loop.
 */
#ifndef SERVER_RETENTION_CLEANS_H
#define SERVER_RETENTION_CLEANS_H

#include "node.h"

struct cleans;

struct cleans *cleans_open(struct node *node);
/* Handles a message PARCEL_CLEAN from the member `from`. */
void cleans_parcel(struct node *node, uint32_t from, struct bytes body);
void cleans_tick(struct node *node, int64_t now_us);
/* Returns the time since the oldest erasure whose data may still be in files, or 0. */
int64_t cleans_unclean_us(const struct node *node);
int64_t cleans_period_us(const struct node *node);

#endif
