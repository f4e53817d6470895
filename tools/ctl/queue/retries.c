/* See retries.h. Thread: main. */
#include "queue/retries.h"

#include <stdio.h>
#include <string.h>

#include "cli/delays.h"
#include "tools/json.h"

enum { MARGIN_MS = 100 }; /* The leader measures the delay with its own clock. */

bool
retries_open(struct retries *retries, const struct ctl *ctl)
{
    const char *text = ctl->retry != NULL ? ctl->retry : "1s,10s,1m,10m";
    *retries = (struct retries){.schedule = json_array(), .pending = json_object()};
    if (strcmp(text, "none") != 0 && !delays_read(text, retries->schedule)) {
        return false;
    }
    if (json_array_size(retries->schedule) > QO_CONSUMER_RETRIES_MAX) {
        fprintf(stderr, "quorderctl: --retry accepts at most %u delays.\n",
                QO_CONSUMER_RETRIES_MAX);
        return false;
    }
    /* Without a distinct failure event, a healthy cycle would look like a series of failures. */
    if (ctl->failed == NULL || (ctl->done != NULL && strcmp(ctl->failed, ctl->done) == 0)) {
        if (ctl->retry != NULL && retries_have_backoff(retries)) {
            fprintf(stderr,
                    "quorderctl: --retry requires --failed, which must differ from --done.\n");
            return false;
        }
        (void)json_array_clear(retries->schedule);
    }
    return true;
}

void
retries_close(struct retries *retries)
{
    json_decref(retries->schedule);
    json_decref(retries->pending);
}

bool
retries_have_backoff(const struct retries *retries)
{
    return json_array_size(retries->schedule) > 0;
}

void
retries_expect(struct retries *retries, const char *id, uint32_t attempt, int64_t now_us)
{
    size_t count = json_array_size(retries->schedule);
    if (count == 0) {
        return;
    }
    json_t *delay_ms = json_array_get(retries->schedule, (attempt < count ? attempt : count) - 1);
    int64_t due_us = now_us + (json_integer_value(delay_ms) + MARGIN_MS) * 1000;
    const char *key = json_object_size(retries->pending) < RETRIES_PENDING_MAX ? id : "";
    if (due_us > json_integer_at(retries->pending, key)) {
        json_set(retries->pending, key, json_integer(due_us));
    }
}

void
retries_forget(struct retries *retries, const char *id)
{
    (void)json_object_del(retries->pending, id);
}

int64_t
retries_expire(struct retries *retries, int64_t sent_us)
{
    const char *id = NULL;
    json_t *due = NULL;
    void *next = NULL;
    int64_t last_us = 0;
    json_object_foreach_safe(retries->pending, next, id, due)
    {
        int64_t due_us = json_integer_value(due);
        if (due_us <= sent_us) {
            retries_forget(retries, id);
        } else if (due_us > last_us) {
            last_us = due_us;
        }
    }
    return last_us;
}
