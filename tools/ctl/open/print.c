/* Prints the plan and the result of an opening. Thread: main. */
#include <stdio.h>
#include <string.h>

#include "cli/output.h"
#include "open/opening.h"
#include "tools/json.h"
#include "tools/text.h"

enum { LINES_MAX = 100, ORDERS_MAX = 20 }; /* For each list. JSON has everything. */

static void
print_line(FILE *out, const char *text)
{
    struct buf shown = {0};
    text_show(&shown, bytes_text(text));
    fprintf(out, "  %.*s\n", BYTES_FORMAT(shown));
    buf_free(&shown);
}

/* The items are strings, or objects with a `text`. */
static void
print_list(FILE *out, const char *title, const json_t *items, size_t max)
{
    size_t count = json_array_size(items);
    if (count > 0) {
        fprintf(out, "\n%s\n", title);
    }
    for (size_t i = 0; i < count && i < max; i++) {
        const json_t *item = json_array_get(items, i);
        print_line(out,
                   json_is_string(item) ? json_string_value(item) : opening_text(item, "text"));
    }
    if (count > max) {
        fprintf(out, "  and %zu more, which `--dry-run -o json` lists\n", count - max);
    }
}

static void
add_definitions(const struct opening *opening, json_t *lines)
{
    const json_t *definitions = json_object_get(opening->report, "definitions");
    for (size_t i = 0; i < json_array_size(definitions); i++) {
        const char *slash = strrchr(opening->path, '/');
        struct buf path = {0};
        buf_append(&path, opening->path, slash != NULL ? (size_t)(slash + 1 - opening->path) : 0);
        buf_format(&path, "%s", opening_text(json_array_get(definitions, i), "file"));
        json_add(lines, opening_command(opening, json_pack("[s, s, o]", "machine", "put",
                                                           json_bytes(buf_bytes(&path)))));
        buf_free(&path);
    }
}

static void
add_commands(const struct opening *opening, const char *key, bool wants_upgrade, json_t *lines)
{
    const json_t *commands = json_object_get(opening->report, key);
    for (size_t i = 0; i < json_array_size(commands); i++) {
        json_t *words = json_array_get(commands, i);
        const char *noun = json_string_value(json_array_get(words, 0));
        if (noun != NULL && (strcmp(noun, "cluster") == 0) == wants_upgrade) {
            json_add(lines, opening_command(opening, json_incref(words)));
        }
    }
}

/* Definitions may need the upgrade, and the other commands may need the definitions. */
static json_t *
list_commands(const struct opening *opening)
{
    json_t *lines = json_array();
    add_commands(opening, "commands", true, lines);
    add_definitions(opening, lines);
    add_commands(opening, "commands", false, lines);
    return lines;
}

static json_t *
list_superseded(const struct opening *opening)
{
    json_t *lines = json_array();
    add_commands(opening, "superseded", false, lines);
    return lines;
}

static bool
has_command(const json_t *report, const char *wanted_noun)
{
    const json_t *commands = json_object_get(report, "commands");
    for (size_t i = 0; i < json_array_size(commands); i++) {
        const char *noun = json_string_value(json_array_get(json_array_get(commands, i), 0));
        if (noun != NULL && strcmp(noun, wanted_noun) == 0) {
            return true;
        }
    }
    return false;
}

static void
print_command_advice(const json_t *report)
{
    if (has_command(report, "cluster")) {
        printf("Omit `cluster upgrade` if you are rolling back to an earlier release, because it "
               "cannot be undone.\n");
    }
    if (has_command(report, "resource")) {
        printf("Set capacities last, after you have recorded missing payments and amended orders.\n"
               "Each already reflects the stock spent before it was set, so subtract only the "
               "stock spent later.\n");
    }
}

/* Returns the number of their events. */
static json_int_t
warn_of_overlaps(const json_t *report)
{
    const json_t *overlaps = json_object_get(report, "overlaps");
    json_t *lines = json_array();
    json_int_t events = 0;
    for (size_t i = 0; i < json_array_size(overlaps); i++) {
        const json_t *item = json_array_get(overlaps, i);
        events += json_integer_at(item, "events");
        json_add(lines, json_sprintf("epoch %lld, from %s until %s", json_integer_at(item, "epoch"),
                                     opening_text(item, "from"), opening_text(item, "until")));
    }
    print_list(stdout,
               "Two clusters have written to the backup, and the restore has lost the later writes "
               "of an older epoch, including any erasures and revocations:",
               lines, LINES_MAX);
    json_decref(lines);
    return events;
}

static void
print_losses(const json_t *report)
{
    const json_t *unread = json_object_get(report, "unread");
    const char *end = opening_text(report, "known_until");
    json_t *intervals = json_array();
    json_int_t overlapped = warn_of_overlaps(report);
    if (end[0] != '\0') {
        printf("The backup ends at %s. Later writes, erasures and revocations are unknown.\n"
               "Lost events%s: %s%lld.\n",
               end, overlapped > 0 ? ", with those of older epochs" : " before that",
               overlapped > 0 ? "about " : "", json_integer_at(report, "events") + overlapped);
    } else {
        printf("Lost writes, erasures and revocations are unknown.\n");
    }
    for (size_t i = 0; i < json_array_size(unread); i++) {
        const json_t *item = json_array_get(unread, i);
        const char *from = opening_text(item, "from"), *to = opening_text(item, "to");
        json_add(intervals, json_sprintf("%s%s%s%s%s", opening_text(item, "why"),
                                         from[0] != '\0' ? ", from " : "", from,
                                         to[0] != '\0' ? ", until " : "", to));
    }
    print_list(stdout, "Intervals with unknown changes:", intervals, LINES_MAX);
    print_list(stdout, "Orders with lost events:", json_object_get(report, "orders"), ORDERS_MAX);
    print_list(stdout,
               "Orders whose take from a queue was lost. Their jobs may run twice, so keep workers "
               "and relays off until you have reconciled them:",
               json_object_get(report, "taken"), LINES_MAX);
    json_decref(intervals);
}

static json_t *
describe_omitted(const json_t *group)
{
    const json_t *orders = json_object_get(group, "orders");
    const char *actor = opening_text(group, "actor"), *reason = opening_text(group, "reason");
    struct buf line = {0};
    buf_format(&line, "actor %s, reason %s:", actor[0] != '\0' ? actor : "unknown",
               reason[0] != '\0' ? reason : "unknown");
    for (size_t i = 0; i < json_array_size(orders) && i < ORDERS_MAX; i++) {
        buf_put_u8(&line, ' ');
        text_quote(&line, json_string_value(json_array_get(orders, i)));
    }
    if (json_array_size(orders) > ORDERS_MAX) {
        buf_format(&line, " and %zu more, which `--dry-run -o json` lists",
                   json_array_size(orders) - ORDERS_MAX);
    }
    json_t *text = json_bytes(buf_bytes(&line));
    buf_free(&line);
    return text;
}

/* Prints all groups, because a limit could hide a customer's request behind a faulty job's. */
static void
print_omitted(const struct opening *opening)
{
    json_t *groups = opening_omitted_erasures(opening), *lines = json_array();
    for (size_t i = 0; i < json_array_size(groups); i++) {
        json_add(lines, describe_omitted(json_array_get(groups, i)));
    }
    print_list(stdout,
               "Erasures that --except omits. Reapply the intended ones with `order forget`, or "
               "their data is served again:",
               lines, SIZE_MAX);
    json_decref(lines);
    json_decref(groups);
}

void
opening_print_plan(const struct opening *opening)
{
    if (opening->ctl->format != FORMAT_TABLE) {
        return;
    }
    printf("The cluster is %s, and has %lld voter%s.\n",
           opening->is_closed ? "closed" : "already open", opening->voters,
           opening->voters == 1 ? "" : "s");
    if (opening->members > opening->voters) {
        printf("Members that are still joining, or are standbys: %lld.\n",
               opening->members - opening->voters);
    }
    print_losses(opening->report);
    json_t *commands = list_commands(opening), *superseded = list_superseded(opening);
    print_list(stdout,
               "Later changes that are not reapplied, because one may be the mistake:", commands,
               LINES_MAX);
    print_command_advice(opening->report);
    print_list(stdout,
               "Changes to objects that changed again after another restore. Reapplying one may "
               "undo a restriction:",
               superseded, LINES_MAX);
    print_list(stdout, "Plan:", opening->steps, LINES_MAX);
    print_omitted(opening);
    print_list(stdout, "Notes and manual steps:", opening->notes, LINES_MAX);
    json_decref(superseded);
    json_decref(commands);
    (void)fflush(stdout);
}

static void
print_json(const struct opening *opening, bool is_applied)
{
    static const char *const copied[] = {"known_until", "events",          "unread",  "orders",
                                         "taken",       "unknown_earlier", "overlaps"};
    json_t *result =
        json_pack("{s:b, s:b, s:I, s:O, s:O, s:O, s:o, s:o}", "applied", is_applied, "closed",
                  opening->is_closed && !is_applied, "voters", opening->voters, "steps",
                  opening->steps, "obstacles", opening->obstacles, "notes", opening->notes,
                  "commands", list_commands(opening), "superseded", list_superseded(opening));
    for (size_t i = 0; i < sizeof copied / sizeof copied[0]; i++) {
        json_t *value = json_object_get(opening->report, copied[i]);
        json_set(result, copied[i], value != NULL ? json_incref(value) : json_null());
    }
    json_set(result, "omitted_erasures", opening_omitted_erasures(opening));
    ctl_print_json(opening->ctl, result);
    json_decref(result);
}

void
opening_print_result(const struct opening *opening, bool is_applied)
{
    if (opening->ctl->format != FORMAT_TABLE) {
        print_json(opening, is_applied);
    } else if (opening->ctl->dry_run) {
        print_list(stdout, "A real run would fail, because:", opening->obstacles, LINES_MAX);
        printf("\nThis was a dry run; nothing has changed.\n");
    } else if (is_applied && opening->is_closed) {
        printf("\nThe cluster is open. Timeouts, retention and scheduled erasure stay paused until "
               "`quorderctl timeouts resume`.\n");
    } else if (is_applied && (!opening->may_miss_erasures || json_array_size(opening->steps) > 0)) {
        printf("\n%s.\n",
               json_array_size(opening->steps) > 0 ? "The plan is applied" : "Nothing has changed");
    }
    if (!opening->ctl->dry_run) {
        print_list(stderr, "quorderctl: nothing has changed, because:", opening->obstacles,
                   LINES_MAX);
    }
}
