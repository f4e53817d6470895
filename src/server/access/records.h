/*
 * records: writes audit records for requests that do not get one from their own log entry, such as
 * member.change.
 *
 * The table in wire/methods.h defines which methods leave a record when they succeed. Many commands
 * write their record when they are executed. For all other requests, the response waits in this
 * module until the leader has written the record in a separate log entry. If another member leads,
 * this node sends the record to that member.
 *
 * Limit: a response waits at most QO_RECORD_MS. If no leader has written the record by then, the
 * response is sent without a record. Thread: loop.
 */
#ifndef SERVER_ACCESS_RECORDS_H
#define SERVER_ACCESS_RECORDS_H

#include <stdbool.h>

#include "node.h"
#include "request.h"
#include "wire/request.h"

struct pending_record;

/* Stores the name of the object on which the request acts, such as an order or a member, for the
 * request's record. */
void records_note_target(struct request *request, const struct wire_request *wire);

/* Returns whether the request has succeeded and needs a record before it is answered. */
bool records_are_due(const struct node *node, const struct request *request);
/* Keeps the response of a request that needs a record, until the record is written. Returns false
 * if the node is overloaded; the request then gets no record. */
bool records_take(struct node *node, struct request *request, struct bytes response);
/* Sends the response. Called once the record has been written. */
void records_written(struct node *node, struct request *request);
/* Handles the answer of the leader to which the record was sent. It may be an error. */
void records_relayed(struct node *node, struct request *request, struct bytes answer);
/* Called when an attempt to write the record has failed. Tries again later. It keeps a copy of the
 * request for that, because the engine releases the original. After QO_RECORD_MS, sends the
 * response without a record. */
void records_failed(struct node *node, struct request *request);
void pending_record_free(struct pending_record *record);

/* On the leader: writes the record that another member has sent in `message`. Returns false if the
 * message is not a record.
 */
bool records_accept(struct node *node, struct request *request, struct bytes message);

/* Called on every tick. */
void records_tick(struct node *node);

#endif
