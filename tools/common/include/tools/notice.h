/*
 * notice: the form in which an event leaves Quorder, as a webhook or as a message for a broker.
 *
 * Thread: any.
 */
#ifndef TOOLS_NOTICE_H
#define TOOLS_NOTICE_H

#include "common/limits.h"
#include "quorder.h"
#include "tools/times.h"

struct notice {
    char id[48];                    /* EPOCH-SEQ, by which receivers recognise a repeat. */
    char type[2 * QO_NAME_MAX + 2]; /* MACHINE.EVENT */
    char time[TIME_TEXT_SIZE];
    const char *traceparent; /* The event's `trace` if it is a valid traceparent, else NULL. */
    char *body;              /* JSON with `type`, `timestamp` and `data`. Free it with free(). */
};

struct notice notice_make(const struct qo_event *event);

/* Checks the syntax of W3C Trace Context: VERSION-TRACE-PARENT-FLAGS in lower-case hex. */
bool notice_is_traceparent(const char *text);

#endif
