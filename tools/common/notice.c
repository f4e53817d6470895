/* See tools/notice.h. Thread: any. */
#include "tools/notice.h"

#include <stdio.h>
#include <string.h>

#include "tools/json.h"
#include "tools/results.h"

/* Checks the syntax of W3C Trace Context: VERSION-TRACE-PARENT-FLAGS in lower-case hex. */
static bool
is_traceparent(const char *text)
{
    static const size_t sizes[] = {2, 32, 16, 2};
    const char *at = text;
    for (size_t i = 0; i < 4; i++) {
        bool is_id = sizes[i] > 2;
        if ((i > 0 && *at++ != '-') || strspn(at, "0123456789abcdef") != sizes[i] ||
            (is_id && strspn(at, "0") == sizes[i])) {
            return false;
        }
        at += sizes[i];
    }
    /* Versions after 00 may have more fields. */
    return strncmp(text, "ff", 2) != 0 &&
           (*at == '\0' || (*at == '-' && strncmp(text, "00", 2) != 0));
}

struct notice
notice_make(const struct qo_event *event)
{
    struct notice notice = {.traceparent = NULL};
    (void)snprintf(notice.id, sizeof notice.id, "%llu-%llu", (unsigned long long)event->epoch,
                   (unsigned long long)event->seq);
    (void)snprintf(notice.type, sizeof notice.type, "%s.%s", event->machine, event->event);
    time_to_text(event->at_us, notice.time);
    if (event->trace != NULL && is_traceparent(event->trace)) {
        notice.traceparent = event->trace;
    }
    json_t *body = json_object();
    json_set(body, "type", json_text(notice.type));
    json_set(body, "timestamp", json_text(notice.time));
    json_set(body, "data", json_of_event(event));
    notice.body = json_print(body, JSON_COMPACT);
    json_decref(body);
    return notice;
}
