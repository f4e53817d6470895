/*
 * answers: reduces the results of nodes to the keys that owners see.
 *
 * Thread: that of the HTTP request; owner_put_event() and owner_put_gone(): any.
 */
#ifndef GATE_OWNERS_ANSWERS_H
#define GATE_OWNERS_ANSWERS_H

#include "http/exchange.h"

enum MHD_Result owner_answer_order(struct exchange *exchange);
enum MHD_Result owner_answer_orders(struct exchange *exchange);
enum MHD_Result owner_answer_history(struct exchange *exchange);
enum MHD_Result owner_answer_receipt(struct exchange *exchange);

/* Appends a server-sent event. `visible` lists the names of the attributes that the owner sees. It
 * is NULL if the event was read with `owner`, so that the node has removed the others. */
void owner_put_event(struct buf *out, const struct qo_event *event, const json_t *visible);

#define OWNER_GONE_LINE "event: gone\n"
/* Appends the message for an owner that has lost the order. It begins with OWNER_GONE_LINE. */
void owner_put_gone(struct buf *out, const struct qo_event *event);

#endif
