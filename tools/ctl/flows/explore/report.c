/* See report.h. Thread: main. */
#include "flows/explore/report.h"

#include <stdio.h>

#include "tools/text.h"
#include "tools/yaml.h"

void
report_flow(json_t *flow)
{
    for (size_t i = 0; i < json_array_size(flow); i++) {
        fprintf(stderr, "%s\n", json_string_value(json_array_get(flow, i)));
    }
}

/* Appends `before` and a string, if there is one. */
static void
put_after(struct buf *out, const char *before, json_t *string)
{
    if (string != NULL) {
        buf_format(out, "%s", before);
        text_show(out, bytes_text(json_string_value(string)));
    }
}

static void
put_entry(struct buf *out, json_t *entry)
{
    json_t *from = json_object_get(entry, "from");
    put_after(out, "  never accepted: ", json_object_get(entry, "machine"));
    put_after(out, " ", json_object_get(entry, "event"));
    for (size_t i = 0; i < json_array_size(from); i++) {
        put_after(out, i == 0 ? " from " : ", ", json_array_get(from, i));
    }
    put_after(out, " when ", json_object_get(entry, "when"));
    buf_format(out, "\n");
}

static void
put_date(struct buf *out, json_t *result)
{
    json_t *dependence = json_object_get(result, "depends_on_date");
    if (dependence != NULL) {
        put_after(out, "  not reached: some dates, because ", dependence);
        buf_format(out, "; test the dates that matter in flows\n");
    }
}

void
report_unaccepted(json_t *result)
{
    json_t *entries = json_object_get(result, "never_accepted");
    struct buf out = {0};
    for (size_t i = 0; i < json_array_size(entries); i++) {
        put_entry(&out, json_array_get(entries, i));
    }
    if (out.size > 0) {
        buf_format(&out, "  if an entry needs a value or an actor that the search has not tried, "
                         "send it in any flow\n");
    }
    if (entries != NULL) { /* The failure is a trap, which may have an exit on another date. */
        put_date(&out, result);
    }
    if (out.size > 0) {
        (void)fwrite(out.data, 1, out.size, stderr);
    }
    buf_free(&out);
}

static void
put_effect(struct buf *out, json_t *effect)
{
    put_after(out, "  optional effect refused: ", json_object_get(effect, "effect"));
    put_after(out, ", sent by ", json_object_get(effect, "machine"));
    put_after(out, " ", json_object_get(effect, "event"));
    put_after(out, ": ", json_object_get(effect, "code"));
    buf_format(out, "\n");
}

static void
put_tried(struct buf *out, json_t *tried)
{
    put_after(out, "  tried: ", json_object_get(tried, "machine"));
    put_after(out, " ", json_object_get(tried, "attribute"));
    buf_format(out, " ");
    yaml_put_line(out, json_object_get(tried, "values"));
    buf_format(out, "%s\n", json_is_true(json_object_get(tried, "more")) ? " and more" : "");
}

/* Appends the line of a search that has reached a limit, or has left a trap undecided. */
static void
put_unreached(struct buf *out, json_t *result)
{
    json_t *depth = json_object_get(result, "depth");
    json_t *undecided = json_object_get(result, "undecided");
    size_t entries = json_array_size(json_object_get(result, "never_accepted"));
    buf_format(out, "  not reached: ");
    if (depth != NULL) {
        buf_format(out, "some sequences of %lld or more steps", json_integer_value(depth) + 1);
    } else {
        buf_format(out, "some times that a condition compares with `now`");
    }
    if (entries > 0) {
        buf_format(out, "; the %zu %s below", entries, entries == 1 ? "entry" : "entries");
    }
    put_after(out, "; so it is unknown whether order ", json_object_get(undecided, "order"));
    put_after(out, " can always end from ", json_object_get(undecided, "state"));
    buf_format(out, "\n");
}

static void
put_search(struct buf *out, const char *path, json_t *result, bool shows_tried)
{
    json_t *entries = json_object_get(result, "never_accepted");
    json_t *effects = json_object_get(result, "refused_effects");
    json_t *rules = json_object_get(result, "rules_on_now");
    json_t *limit = json_object_get(result, "limit");
    json_t *tried = json_object_get(result, "tried");
    bool is_complete = json_is_true(json_object_get(result, "complete"));
    json_int_t count = json_integer_value(json_object_get(result, "situations"));
    text_show(out, bytes_text(path));
    buf_format(out, ":%lld: explored %lld situation%s, %s",
               json_integer_value(json_object_get(result, "line")), count, count == 1 ? "" : "s",
               is_complete     ? "complete for the tried values"
               : limit == NULL ? "not complete"
                               : "stopped at its bound");
    if (limit != NULL && strcmp(json_string_value(limit), "situations") != 0) {
        put_after(out, " for ", limit);
    }
    buf_format(out, "\n");
    if (limit != NULL || json_object_get(result, "undecided") != NULL) {
        put_unreached(out, result);
    }
    put_date(out, result);
    for (size_t i = 0; i < json_array_size(entries); i++) {
        put_entry(out, json_array_get(entries, i));
    }
    for (size_t i = 0; i < json_array_size(effects); i++) {
        put_effect(out, json_array_get(effects, i));
    }
    for (size_t i = 0; i < json_array_size(rules); i++) {
        put_after(out, "  reads `now`, checked only at the times that the search visited: ",
                  json_array_get(rules, i));
        buf_format(out, "\n");
    }
    for (size_t i = 0; shows_tried && i < json_array_size(tried); i++) {
        put_tried(out, json_array_get(tried, i));
    }
}

void
report_searches(const char *path, json_t *results, bool shows_tried)
{
    for (size_t i = 0; i < json_array_size(results); i++) {
        json_t *result = json_array_get(results, i);
        if (json_object_get(result, "reason") == NULL) {
            struct buf out = {0};
            put_search(&out, path, result, shows_tried);
            (void)fwrite(out.data, 1, out.size, stdout);
            buf_free(&out);
        }
    }
}
