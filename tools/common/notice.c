/* See tools/notice.h. Thread: any. */
#include "tools/notice.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/bytes.h"
#include "tools/results.h"

bool
notice_is_traceparent(const char *text)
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

/* The names of machines and events have no characters that JSON must escape. */
static char *
print_body(const struct notice *notice, const struct qo_event *event)
{
    char *data = print_event(event);
    const char *const parts[] = {"{\"type\":\"", notice->type,   "\",\"timestamp\":\"",
                                 notice->time,   "\",\"data\":", data};
    struct buf body = {0};
    (void)buf_reserve(&body, sizeof *notice + strlen(data));
    for (size_t i = 0; i < sizeof parts / sizeof parts[0]; i++) {
        buf_append(&body, parts[i], strlen(parts[i]));
    }
    buf_append(&body, "}", sizeof "}");
    free(data);
    return (char *)body.data;
}

struct notice
notice_make(const struct qo_event *event)
{
    struct notice notice = {.traceparent = NULL};
    (void)snprintf(notice.id, sizeof notice.id, "%llu-%llu", (unsigned long long)event->epoch,
                   (unsigned long long)event->seq);
    (void)snprintf(notice.type, sizeof notice.type, "%s.%s", event->machine, event->event);
    time_to_text(event->at_us, notice.time);
    if (event->trace != NULL && notice_is_traceparent(event->trace)) {
        notice.traceparent = event->trace;
    }
    notice.body = print_body(&notice, event);
    return notice;
}
