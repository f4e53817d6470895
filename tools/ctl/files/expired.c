/* See expired.h. Thread: main. */
#include "files/expired.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "files/plan.h"
#include "tools/json.h"

struct expired_timeout {
    int64_t due_us;
    uint64_t number; /* Breaks ties: by the file's sequence, and then the definition's. */
    const struct machine *machine;
    uint16_t state, event;
    char id[QO_ID_MAX + 1];
};

static int
compare_due_times(const void *left, const void *right)
{
    const struct expired_timeout *a = left, *b = right;
    if (a->due_us != b->due_us) {
        return a->due_us < b->due_us ? -1 : 1;
    }
    return (a->number > b->number) - (a->number < b->number);
}

static size_t
reported_max(const struct expired *expired)
{
    return expired->is_json ? EXPIRED_LISTED_MAX : EXPIRED_PRINTED_MAX;
}

/* Drops the earliest timeouts beyond the limit, and returns the rest in firing sequence. */
static const struct expired_timeout *
keep_latest(struct expired *expired, size_t *count_out)
{
    struct expired_timeout *all = (void *)expired->timeouts.data;
    size_t count = expired->timeouts.size / sizeof *all;
    size_t kept = count < reported_max(expired) ? count : reported_max(expired);
    qsort(all, count, sizeof *all, compare_due_times);
    memmove(all, all + (count - kept), kept * sizeof *all);
    expired->timeouts.size = kept * sizeof *all;
    *count_out = kept;
    return all;
}

/* Returns the due time of a timeout if it has expired by `at_us`, and otherwise 0. */
static int64_t
expiry_time(const struct record *record, uint32_t timeout, int64_t at_us)
{
    int64_t since_us = record->entered_us != 0 ? record->entered_us : record->created_us;
    int64_t due_us = plan_timeout_due(record->machine, (uint16_t)record->state, timeout,
                                      record->attributes, since_us != 0 ? since_us : at_us);
    return due_us <= at_us ? due_us : 0;
}

bool
expired_has_any(const struct record *record, int64_t at_us)
{
    for (uint32_t i = 0; i < machine_timeouts_count(record->machine, (uint16_t)record->state);
         i++) {
        if (expiry_time(record, i, at_us) != 0) {
            return true;
        }
    }
    return false;
}

void
expired_add(struct expired *expired, const struct record *record, int64_t at_us)
{
    uint16_t state = (uint16_t)record->state;
    for (uint32_t i = 0; i < machine_timeouts_count(record->machine, state); i++) {
        int64_t due_us = expiry_time(record, i, at_us);
        if (due_us == 0) {
            continue;
        }
        struct expired_timeout timeout = {.due_us = due_us,
                                          .number = expired->total++,
                                          .machine = record->machine,
                                          .state = state,
                                          .event =
                                              machine_timeout(record->machine, state, i).event};
        (void)snprintf(timeout.id, sizeof timeout.id, "%s", record->id);
        buf_append(&expired->timeouts, &timeout, sizeof timeout);
        size_t count = expired->timeouts.size / sizeof timeout;
        if (count == 2 * reported_max(expired)) {
            (void)keep_latest(expired, &count);
        }
    }
}

static void
print_expired_timeout(const struct expired_timeout *timeout)
{
    char due[TIME_TEXT_SIZE];
    time_to_short_text(timeout->due_us, due);
    json_t *id = json_text(timeout->id);
    char *quoted = json_print(id, JSON_ENCODE_ANY);
    fprintf(stderr, "  order %s: `%.*s` was due at %s\n", quoted,
            BYTES_FORMAT(machine_event_name(timeout->machine, timeout->event)), due);
    free(quoted);
    json_decref(id);
}

void
expired_print(struct expired *expired, const char *fate)
{
    size_t count = 0;
    const struct expired_timeout *timeouts = keep_latest(expired, &count);
    fprintf(stderr, "%llu timeout%s expired before the import, and %s%s:\n",
            (unsigned long long)expired->total, expired->total == 1 ? "" : "s", fate,
            expired->total > EXPIRED_PRINTED_MAX ? ". The latest are" : "");
    for (size_t i = count > EXPIRED_PRINTED_MAX ? count - EXPIRED_PRINTED_MAX : 0; i < count; i++) {
        print_expired_timeout(&timeouts[i]);
    }
}

void
expired_warn(struct expired *expired)
{
    if (expired->unknown > 0) {
        fprintf(stderr,
                "Cannot tell whether an earlier import has skipped the timeouts of %llu existing "
                "order%s. Run the import again with the original file and --machine-version, or "
                "check `deadline` in `quorderctl order export -o jsonl`.\n",
                (unsigned long long)expired->unknown, expired->unknown == 1 ? "" : "s");
    }
    if (expired->total == 0) {
        return;
    }
    expired_print(expired, "will not fire");
    fprintf(stderr, "After the import, check each order's history. If its event is still "
                    "outstanding, run `quorderctl order transition ID EVENT`.\n"
                    "A recurring timeout then fires for every missed period. To skip those, set "
                    "the next due time with `quorderctl order amend` instead.\n");
    if (expired->total > EXPIRED_LISTED_MAX) {
        fprintf(stderr,
                "-o json lists only the latest %d. To list all, split the file, and run the "
                "command again for each part.\n",
                EXPIRED_LISTED_MAX);
    } else if (expired->total > reported_max(expired)) {
        fprintf(stderr, "To list all, run the command again with -o json.\n");
    }
}

void
expired_add_to_json(struct expired *expired, json_t *summary)
{
    if (expired->total == 0) {
        return;
    }
    size_t count = 0;
    const struct expired_timeout *timeouts = keep_latest(expired, &count);
    json_t *list = json_array();
    for (size_t i = 0; i < count; i++) {
        const struct expired_timeout *timeout = &timeouts[i];
        json_t *row = json_object();
        json_set(row, "id", json_text(timeout->id));
        json_set(row, "state", json_bytes(machine_state_name(timeout->machine, timeout->state)));
        json_set(row, "event", json_bytes(machine_event_name(timeout->machine, timeout->event)));
        json_set(row, "due_at", json_integer(timeout->due_us));
        json_add(list, row);
    }
    json_set(summary, "expired", json_natural(expired->total));
    json_set(summary, "expired_timeouts", list);
}

void
expired_free(struct expired *expired)
{
    buf_free(&expired->timeouts);
}
