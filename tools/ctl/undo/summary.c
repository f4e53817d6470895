/* See summary.h. Thread: main. */
#include "undo/summary.h"

#include <inttypes.h>

#include "cli/output.h"
#include "tools/json.h"

bool
undo_summary_open(struct undo_summary *summary, const struct ctl *ctl)
{
    *summary = (struct undo_summary){
        .reasons = json_object(), .restored = json_object(), .ended = json_object()};
    return bulk_skips_open(&summary->skips, ctl, "skipped steps", NULL);
}

static void
add_count(json_t *counts, struct bytes name, json_int_t change)
{
    const char *key = (const char *)name.data;
    json_int_t count = json_integer_value(json_object_getn(counts, key, name.size)) + change;
    (void)json_object_setn_new(counts, key, name.size, json_integer(count));
}

static void
count_order(json_t *machines, struct order_side side, json_int_t change)
{
    const struct bytes name = machine_name(side.machine);
    const char *key = (const char *)name.data;
    if (json_object_getn(machines, key, name.size) == NULL) {
        (void)json_object_setn_new(machines, key, name.size, json_object());
    }
    add_count(json_object_getn(machines, key, name.size),
              machine_state_name(side.machine, side.state), change);
}

void
undo_summary_add_order(struct undo_summary *summary, const struct reversal *reversal)
{
    if (reversal->timeline->is_counted) {
        count_order(summary->restored, reversal->present, -1);
    }
    count_order(reversal->first->version == 1 ? summary->ended : summary->restored,
                reversal->target, 1);
}

void
undo_summary_add_step(struct undo_summary *summary, const struct step *step)
{
    const struct wire_event *event = step->events;
    summary->undone += step->status == STEP_UNDONE;
    summary->already_undone += step->status == STEP_ALREADY_UNDONE;
    summary->without_actor += step->status == STEP_WITHOUT_ACTOR;
    if (step->status != STEP_SKIPPED) {
        return;
    }
    json_t *row = json_object();
    json_set(row, "seq", json_natural(event->seq));
    json_set(row, "id", json_bytes(event->id));
    json_set(row, "machine", json_bytes(event->machine));
    json_set(row, "event", json_bytes(event->event));
    json_set(row, "code", json_bytes(step->code));
    json_set(row, "message", json_bytes(step->message));
    add_count(summary->reasons, step->code, 1);
    bulk_skip(&summary->skips, row, "Skipped %.*s of '%.*s' (seq %" PRIu64 "): %.*s.",
              BYTES_FORMAT(event->event), BYTES_FORMAT(event->id), event->seq,
              BYTES_FORMAT(step->message));
}

static json_t *
list_states(json_t *machines)
{
    json_t *rows = json_array(), *states = NULL, *count = NULL;
    const char *machine = NULL, *state = NULL;
    json_object_foreach(machines, machine, states)
    {
        json_object_foreach(states, state, count)
        {
            if (json_integer_value(count) > 0) {
                json_add(rows, json_pack("{s:s, s:s, s:O}", "machine", machine, "state", state,
                                         "orders", count));
            }
        }
    }
    return rows;
}

static void
print_states(json_t *rows, const char *verb)
{
    for (size_t i = 0; i < json_array_size(rows); i++) {
        const json_t *row = json_array_get(rows, i);
        printf("  %s %s %s: %" JSON_INTEGER_FORMAT "\n",
               json_string_value(json_object_get(row, "machine")), verb,
               json_string_value(json_object_get(row, "state")), json_integer_at(row, "orders"));
    }
}

static void
print_sentences(const struct undo_summary *summary, json_t *sums, bool is_dry_run)
{
    const json_int_t selected = json_integer_at(sums, "selected");
    const char *code = NULL;
    json_t *count = NULL;
    printf("%s %" PRIu64 " of %" JSON_INTEGER_FORMAT " step%s.\n",
           is_dry_run ? "Would undo" : "Undid", summary->undone, selected,
           selected == 1 ? "" : "s");
    print_states(json_object_get(sums, "restored"), "restored to");
    print_states(json_object_get(sums, "ended"), "ended in");
    if (summary->already_undone > 0) {
        printf("  already undone: %" PRIu64 "\n", summary->already_undone);
    }
    json_object_foreach(summary->reasons, code, count)
    {
        printf("  skipped, %s: %" JSON_INTEGER_FORMAT "\n", code, json_integer_value(count));
    }
    if (summary->without_actor > 0) {
        printf("Not selected because they have no actor: %" PRIu64 ".\n", summary->without_actor);
    }
    if (selected == 0) {
        printf("No event matches. Times without a zone are UTC. To undo an effect, select its "
               "cause.\n");
    }
    if (json_array_size(json_object_get(sums, "restored")) > 0) {
        printf("If a restored state is a queue, its workers will take these orders again.\n");
    }
}

void
undo_summary_print(const struct undo_summary *summary, const struct ctl *ctl, bool is_complete)
{
    json_t *sums = json_object();
    json_set(sums, "dry_run", json_boolean(ctl->dry_run));
    json_set(sums, "selected",
             json_natural(summary->undone + summary->already_undone + summary->skips.count));
    json_set(sums, "undone", json_natural(summary->undone));
    json_set(sums, "already_undone", json_natural(summary->already_undone));
    json_set(sums, "skipped", json_natural(summary->skips.count));
    json_set(sums, "reasons", json_incref(summary->reasons));
    json_set(sums, "restored", list_states(summary->restored));
    json_set(sums, "ended", list_states(summary->ended));
    json_set(sums, "without_actor", json_natural(summary->without_actor));
    json_set(sums, "complete", json_boolean(is_complete));
    if (ctl->format == FORMAT_TABLE) {
        print_sentences(summary, sums, ctl->dry_run);
    } else {
        ctl_print_json(ctl, sums);
    }
    json_decref(sums);
}

bool
undo_summary_close(struct undo_summary *summary)
{
    json_decref(summary->reasons);
    json_decref(summary->restored);
    json_decref(summary->ended);
    return bulk_skips_close(&summary->skips);
}
