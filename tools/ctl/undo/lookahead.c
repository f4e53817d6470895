/* See lookahead.h. Thread: main. */
#include "undo/lookahead.h"

#include <inttypes.h>
#include <stdio.h>

#include "common/assert.h"
#include "common/hash.h"
#include "tools/json.h"

enum { ORDER_HASHES = 1 << 23 };

static uint32_t
get_newest(const json_t *index, struct bytes id)
{
    return (uint32_t)json_integer_value(json_object_getn(index, (const char *)id.data, id.size));
}

static void
set_newest(json_t *index, struct bytes id, uint32_t position)
{
    int error =
        json_object_setn_new_nocheck(index, (const char *)id.data, id.size, json_integer(position));
    QO_ASSERT(error == 0);
}

bool
lookahead_may_be_erased(const struct lookahead *lookahead, const struct step *step)
{
    for (uint32_t i = 0; i < step->count; i++) {
        if (bitmap_has(&lookahead->erased, hash_xxh64(step->events[i].id) % ORDER_HASHES)) {
            return true;
        }
    }
    return false;
}

const struct effect_refusal *
lookahead_find_refusal(struct lookahead *lookahead, struct bytes id, uint64_t seq)
{
    uint32_t at = get_newest(lookahead->by_receiver, id);
    while (at > 0 && lookahead->refusals[at - 1].is_undone) {
        at = lookahead->refusals[at - 1].previous_of_receiver;
        set_newest(lookahead->by_receiver, id, at);
    }
    return at > 0 && lookahead->refusals[at - 1].seq > seq ? &lookahead->refusals[at - 1] : NULL;
}

void
lookahead_mark_undone(struct lookahead *lookahead, struct bytes id, uint64_t seq)
{
    uint32_t at = get_newest(lookahead->by_sender, id);
    while (at > 0 && lookahead->refusals[at - 1].seq >= seq) {
        lookahead->refusals[at - 1].is_undone = true;
        at = lookahead->refusals[at - 1].previous_of_sender;
        set_newest(lookahead->by_sender, id, at);
    }
}

int
lookahead_add_refusal(struct lookahead *lookahead, const struct wire_event *cause,
                      const char *order, const char *event)
{
    if (order != NULL &&
        !bitmap_has(&lookahead->orders, hash_xxh64(bytes_text(order)) % ORDER_HASHES)) {
        return EXIT_OK;
    }
    if (lookahead->count == REFUSALS_MAX) {
        fprintf(
            stderr,
            "quorderctl: the selected orders have refused over %d effects; select fewer events.\n",
            REFUSALS_MAX);
        return EXIT_ERROR;
    }
    if (lookahead->count == lookahead->capacity) {
        lookahead->capacity = 2 * lookahead->capacity + 1;
        lookahead->refusals =
            mem_realloc(lookahead->refusals, lookahead->capacity * sizeof *lookahead->refusals);
    }
    lookahead->refusals[lookahead->count++] = (struct effect_refusal){
        .seq = cause->seq,
        .sender = undo_string(&lookahead->arena, cause->id),
        .event = undo_string(&lookahead->arena, bytes_text(event)),
        .needs_warning = order == NULL,
        .previous_of_receiver =
            order != NULL ? get_newest(lookahead->by_receiver, bytes_text(order)) : 0,
        .previous_of_sender = get_newest(lookahead->by_sender, cause->id)};
    if (order != NULL) {
        set_newest(lookahead->by_receiver, bytes_text(order), lookahead->count);
    }
    set_newest(lookahead->by_sender, cause->id, lookahead->count);
    return EXIT_OK;
}

static int
add_refusals(struct lookahead *lookahead, const struct wire_event *cause)
{
    const char *key = NULL;
    json_t *value = NULL;
    int status = receivers_find(&lookahead->receivers, cause);
    json_object_foreach(lookahead->receivers.known, key, value)
    {
        if (status == EXIT_OK) {
            status = lookahead_add_refusal(lookahead, cause, key, json_string_value(value));
        }
    }
    json_object_foreach(lookahead->receivers.unknown, key, value)
    {
        if (status == EXIT_OK) {
            status = lookahead_add_refusal(lookahead, cause, NULL, key);
        }
    }
    return status;
}

void
lookahead_add_restored(struct lookahead *lookahead, const struct machine *machine, uint16_t state,
                       uint64_t seq)
{
    for (uint16_t event = 0; event < machine_event_count(machine); event++) {
        const struct bytes name = machine_event_name(machine, event);
        const char *key = (const char *)name.data;
        const json_t *oldest = json_object_getn(lookahead->accepted, key, name.size);
        if (machine_accepts(machine, state, event) &&
            (oldest == NULL || seq < (uint64_t)json_integer_value(oldest))) {
            (void)json_object_setn_new(lookahead->accepted, key, name.size, json_natural(seq));
        }
    }
}

void
lookahead_report_unknown(struct lookahead *lookahead)
{
    for (uint32_t i = 0; i < lookahead->count; i++) {
        struct effect_refusal *refusal = &lookahead->refusals[i];
        const json_t *oldest = json_object_get(lookahead->accepted, refusal->event);
        if (refusal->needs_warning && !refusal->is_undone && oldest != NULL &&
            (uint64_t)json_integer_value(oldest) < refusal->seq) {
            fprintf(
                stderr,
                "Warning: cannot determine which order may have refused %s from '%s' (seq %" PRIu64
                "); check whether a restored order needs that event.\n",
                refusal->event, refusal->sender, refusal->seq);
            refusal->needs_warning = false;
            lookahead->has_warned = true;
        }
    }
}

/* A refusal does not change the order's version, so `expect_version` cannot prevent this race. */
static void
report_late_refusal(struct lookahead *lookahead, const struct wire_event *undo)
{
    const struct effect_refusal *late =
        lookahead_find_refusal(lookahead, undo->id, lookahead->feed.last_seq);
    if (late != NULL && bitmap_has(&lookahead->selected, undo->undoes)) {
        fprintf(stderr,
                "Warning: '%.*s' refused %s from '%s' (seq %" PRIu64 ") just before its undo; "
                "check whether it needs that event now.\n",
                BYTES_FORMAT(undo->id), late->event, late->sender, late->seq);
        lookahead->has_warned = true;
    }
}

static int
examine_event(struct lookahead *lookahead, const struct wire_event *event)
{
    if (event_is_erasure(event)) {
        bitmap_add(&lookahead->erased, hash_xxh64(event->id) % ORDER_HASHES);
    }
    if (event->undoes != 0) {
        lookahead_mark_undone(lookahead, event->id, event->undoes);
        report_late_refusal(lookahead, event);
    } else if (event->cause_seq != 0 ? bitmap_has(&lookahead->selected, event->cause_seq)
                                     : scan_selects(&lookahead->feed, event)) {
        bitmap_add(&lookahead->selected, event->seq);
        bitmap_add(&lookahead->orders, hash_xxh64(event->id) % ORDER_HASHES);
    }
    return event->not_done.size > 0 || event->shortened ? add_refusals(lookahead, event) : EXIT_OK;
}

void
lookahead_start(struct lookahead *lookahead, const struct feed_scan *scan,
                struct machine_cache *machines, uint64_t from_seq)
{
    lookahead->feed = (struct feed_scan){.ctl = scan->ctl,
                                         .first_seq = from_seq,
                                         .next_seq = from_seq,
                                         .last_seq = scan->last_seq,
                                         .epoch = scan->epoch};
    lookahead->receivers =
        (struct receivers){.machines = machines, .selected = &lookahead->selected};
    lookahead->accepted = json_object();
    lookahead->by_receiver = json_object();
    lookahead->by_sender = json_object();
}

int
lookahead_catch_up(struct lookahead *lookahead)
{
    struct wire_event event;
    int status = scan_find_end(&lookahead->feed);
    while (status == EXIT_OK && scan_next_event(&lookahead->feed, &event)) {
        status = examine_event(lookahead, &event);
    }
    return status != EXIT_OK ? status : lookahead->feed.status;
}

void
lookahead_free(struct lookahead *lookahead)
{
    scan_close(&lookahead->feed);
    bitmap_free(&lookahead->selected);
    bitmap_free(&lookahead->orders);
    bitmap_free(&lookahead->erased);
    mem_free(lookahead->refusals);
    json_decref(lookahead->by_receiver);
    json_decref(lookahead->by_sender);
    json_decref(lookahead->accepted);
    receivers_free(&lookahead->receivers);
    arena_free(&lookahead->arena);
}
