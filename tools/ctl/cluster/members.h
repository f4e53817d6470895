/*
 * members: fetches the list of members for other commands, and formats parts of it.
 *
 * Thread: main.
 */
#ifndef CTL_CLUSTER_MEMBERS_H
#define CTL_CLUSTER_MEMBERS_H

#include <jansson.h>

#include "ctl.h"

/* Formats a number of bytes with a unit, such as "1.5 GiB". */
enum { SIZE_TEXT_SIZE = 32 };
void size_to_text(int64_t bytes, char out[SIZE_TEXT_SIZE]);

/* Returns the leader's list of members, or with --node the list of that node. If the leader is
 * unknown or does not answer, asks all members and returns the most recent list. After an error,
 * returns NULL with the exit status in `status_out`, and prints the problem unless `quiet`. */
json_t *members_fetch(struct ctl *ctl, bool quiet, int *status_out);

/* Returns the endpoint of the member that advertises `address`, or NULL if it answers at none. This
 * is `address` itself or one of --endpoints: outside a container, the advertised address may be
 * unreachable, or belong to another node. Each endpoint has `timeout_ms`, at most --timeout. */
const char *members_locate(struct ctl *ctl, const char *address, uint32_t timeout_ms);

/* Appends a progress report such as
 * "member 4 fetches its state: 120.0 MiB of 500.0 MiB, 20.0 MiB/s, 19 s left".
 * Returns false if the member is not fetching a snapshot from another member. */
bool members_describe_fetch(json_t *member, struct buf *out);

/* Prints a line for each member that is fetching a snapshot, has `leads_last`, or is damaged. */
void members_print_notes(json_t *members);

#endif
