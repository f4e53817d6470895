/* See summary.h. Thread: main. */
#include "summary.h"

#include <stdio.h>
#include <string.h>

#include "report.h"

static const char *
text_of(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text != NULL ? text : "an unknown time";
}

static void
begin_restriction(size_t *count)
{
    (void)printf("%s  ", (*count)++ == 0 ? "\nThe restore has undone these restrictions:\n" : "");
}

static size_t
count_erasures(const json_t *report, bool is_inherited)
{
    const json_t *erasures = json_object_get(report, "erasures");
    size_t count = 0;
    for (size_t i = 0; i < json_array_size(erasures); i++) {
        count +=
            json_is_true(json_object_get(json_array_get(erasures, i), "inherited")) == is_inherited;
    }
    return count;
}

/* Returns the number of lines. */
static size_t
print_restrictions(const json_t *report)
{
    static const struct {
        const char *list, *subject, *key, *change;
    } kinds[] = {
        {"holds", "hold", "name", "placed"},
        {"principals", "principal", "name", NULL},
        {"consumers", "consumer", "name", NULL},
        {"periods", "machine", "machine", "given a longer retention period"},
        {"personal", "machine", "machine", "given new `personal` marks"},
    };
    size_t count = 0, erasures = count_erasures(report, false);
    for (size_t k = 0; k < sizeof kinds / sizeof kinds[0]; k++) {
        const json_t *list = json_object_get(report, kinds[k].list);
        for (size_t i = 0; i < json_array_size(list); i++) {
            const json_t *item = json_array_get(list, i);
            const char *change =
                kinds[k].change != NULL ? kinds[k].change : text_of(item, "change");
            if (strcmp(change, "idle") != 0) {
                begin_restriction(&count);
                (void)printf("%s %s was %s\n", kinds[k].subject, text_of(item, kinds[k].key),
                             change);
            }
        }
    }
    if (json_is_true(json_object_get(report, "access_on"))) {
        begin_restriction(&count);
        (void)printf("access control was turned on\n");
    }
    if (erasures > 0) {
        begin_restriction(&count);
        (void)printf("personal data was erased in %zu order%s\n", erasures,
                     erasures == 1 ? "" : "s");
    }
    return count;
}

void
summary_print_unknown(const json_t *report)
{
    const json_t *reasons = json_object_get(report, "unknown_earlier");
    for (size_t i = 0; i < json_array_size(reasons); i++) {
        (void)printf("Erasures from before an earlier restore or recovery may be missing: %s.\n",
                     json_string_value(json_array_get(reasons, i)));
    }
    if (json_array_size(reasons) > 0) {
        (void)printf("If you recreate the orders that were lost then, or already have, run "
                     "`quorderctl order forget` for the erased ones. The earlier " REPORT_FILE
                     " or your own records list them.\n");
    }
}

void
summary_print(const json_t *report, bool is_closed)
{
    const json_t *unread = json_object_get(report, "unread");
    json_int_t events = json_integer_value(json_object_get(report, "events"));
    if (events > 0) {
        (void)printf("The backup has %lld later event%s, which this cluster does not have.\n",
                     events, events == 1 ? "" : "s");
    }
    for (size_t i = 0; i < json_array_size(unread); i++) {
        const json_t *interval = json_array_get(unread, i);
        (void)printf("Changes after %s may be missing from this report: %s.\n",
                     text_of(interval, "from"), text_of(interval, "why"));
    }
    if (count_erasures(report, true) > 0) {
        (void)printf("The report has erasures from before an earlier restore. After the opening, "
                     "apply them with `quorderctl cluster open --recreated`.\n");
    }
    summary_print_unknown(report);
    if (print_restrictions(report) > 0 && !is_closed) {
        (void)printf("NOTHING REAPPLIES THEM. To keep them, delete the new directory, and restore "
                     "one member without --open.\n");
    }
}

void
summary_print_opening(const char *directory)
{
    if (!report_exists(directory)) {
        (void)printf("The backup is of a closed cluster, so this one is closed too. To open it, "
                     "run `quorderctl cluster open` with that cluster's " REPORT_FILE ".\n");
        return;
    }
    (void)printf(
        "The cluster is closed, because it may have revoked tokens and erased data. It "
        "serves no client yet.\nLeave a test node closed. Otherwise start this member, let "
        "any others join, and then run\n"
        "  quorderctl cluster open %s/" REPORT_FILE "\n"
        "If the members have a secret, add --secret-file. --dry-run shows the plan.\n",
        directory);
}
