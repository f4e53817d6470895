/* See store/consumer.h. Thread: the header names it for each function. */
#include "store/consumer.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/assert.h"
#include "common/attributes.h"
#include "machine/machine.h"
#include "store/movement.h"
#include "varint.h"

/* -- Keys ---------------------------------------------------------------------------------- */

static void
key_add(struct consumer_key *key, const void *bytes, size_t size)
{
    QO_PRE(key->size + size <= sizeof key->bytes);
    memcpy(key->bytes + key->size, bytes, size);
    key->size += (uint32_t)size;
}

static void
key_add_number(struct consumer_key *key, uint64_t number)
{
    uint8_t bytes[8];
    put_be64(bytes, number);
    key_add(key, bytes, sizeof bytes);
}

struct consumer_key
consumer_key_kind(enum consumer_row kind)
{
    return (struct consumer_key){.bytes = {(uint8_t)kind}, .size = 1};
}

struct consumer_key
consumer_key_main(struct bytes name)
{
    struct consumer_key key = consumer_key_kind(CONSUMER_MAIN);
    key_add(&key, name.data, name.size);
    return key;
}

struct consumer_key
consumer_key_secret(struct bytes name)
{
    struct consumer_key key = consumer_key_kind(CONSUMER_SECRET);
    key_add(&key, name.data, name.size);
    return key;
}

struct consumer_key
consumer_key_of(enum consumer_row kind, uint32_t consumer)
{
    struct consumer_key key = consumer_key_kind(kind);
    uint8_t bytes[4];
    put_be32(bytes, consumer);
    key_add(&key, bytes, sizeof bytes);
    return key;
}

struct consumer_key
consumer_key_shard(uint32_t consumer, uint8_t shard)
{
    struct consumer_key key = consumer_key_of(CONSUMER_SHARD, consumer);
    key_add(&key, &shard, 1);
    return key;
}

struct consumer_key
consumer_key_number(enum consumer_row kind, uint32_t consumer, uint64_t number)
{
    struct consumer_key key = consumer_key_of(kind, consumer);
    key_add_number(&key, number);
    return key;
}

struct consumer_key
consumer_key_text(enum consumer_row kind, uint32_t consumer, struct bytes text)
{
    struct consumer_key key = consumer_key_of(kind, consumer);
    key_add(&key, text.data, text.size);
    return key;
}

struct consumer_key
consumer_key_due(uint32_t consumer, int64_t due, uint64_t seq, bool resumes)
{
    struct consumer_key key = consumer_key_of(CONSUMER_DUE, consumer);
    uint8_t flag = resumes;
    QO_PRE(due > 0);
    key_add_number(&key, (uint64_t)due);
    key_add_number(&key, seq);
    key_add(&key, &flag, 1);
    return key;
}

/* -- Values -------------------------------------------------------------------------------- */

/* Appends a string that may be absent. */
static void
put_text(struct buf *out, struct bytes text)
{
    buf_put_u8(out, text.data != NULL);
    if (text.data != NULL) {
        buf_put_bytes16(out, text);
    }
}

static struct bytes
read_text(struct cursor *cursor)
{
    return cursor_u8(cursor) == 0 ? BYTES_NONE : cursor_bytes16(cursor);
}

void
consumer_count_encode(const struct consumer_count *count, struct buf *out)
{
    buf_put_le32(out, count->last);
    buf_put_le32(out, count->consumers);
}

bool
consumer_count_decode(struct bytes encoded, struct consumer_count *count)
{
    struct cursor cursor = cursor_of(encoded);
    count->last = cursor_le32(&cursor);
    count->consumers = cursor_le32(&cursor);
    return cursor_done(&cursor);
}

void
consumer_definition_encode(const struct consumer_definition *definition, struct buf *out)
{
    QO_PRE(definition->retries_count <= QO_CONSUMER_RETRIES_MAX);
    buf_put_le32(out, definition->lease_ms);
    buf_put_u8(out, (uint8_t)definition->retries_count);
    for (uint32_t i = 0; i < definition->retries_count; i++) {
        buf_put_le32(out, definition->retry_ms[i]);
    }
    buf_put_le32(out, definition->max_leases);
    buf_put_le32(out, definition->max_failures);
    buf_put_u8(out, definition->skip_dead);
    put_text(out, definition->url);
    buf_put_le32(out, definition->secret_version);
}

bool
consumer_definition_decode(struct cursor *cursor, struct consumer_definition *definition)
{
    *definition = (struct consumer_definition){.lease_ms = cursor_le32(cursor)};
    definition->retries_count = cursor_u8(cursor);
    if (definition->retries_count > QO_CONSUMER_RETRIES_MAX) {
        return false;
    }
    for (uint32_t i = 0; i < definition->retries_count; i++) {
        definition->retry_ms[i] = cursor_le32(cursor);
    }
    definition->max_leases = cursor_le32(cursor);
    definition->max_failures = cursor_le32(cursor);
    definition->skip_dead = cursor_u8(cursor) != 0;
    definition->url = read_text(cursor);
    definition->secret_version = cursor_le32(cursor);
    return !cursor->failed;
}

void
consumer_record_encode(const struct consumer_record *record, struct buf *out)
{
    buf_put_le32(out, record->number);
    buf_put_le64(out, record->from_seq);
    consumer_definition_encode(&record->definition, out);
    put_text(out, record->stopped);
    buf_put_le64(out, record->orders);
    buf_put_le64(out, record->waiting);
    buf_put_le64(out, record->dead);
    buf_put_le64(out, record->letters);
    buf_put_le32(out, record->failures);
    buf_put_u8(out, record->blocked);
    buf_put_le64(out, (uint64_t)record->next_delivery);
    if (record->matches || record->paused_until != 0 || record->lost != 0 || record->start_moves) {
        buf_put_u8(out, record->matches);
        buf_put_le64(out, (uint64_t)record->paused_until);
        buf_put_le64(out, record->lost);
    }
    if (record->start_moves) {
        buf_put_u8(out, 1);
    }
}

bool
consumer_record_decode(struct bytes encoded, struct consumer_record *record)
{
    struct cursor cursor = cursor_of(encoded);
    record->number = cursor_le32(&cursor);
    record->from_seq = cursor_le64(&cursor);
    if (!consumer_definition_decode(&cursor, &record->definition)) {
        return false;
    }
    record->stopped = read_text(&cursor);
    record->orders = cursor_le64(&cursor);
    record->waiting = cursor_le64(&cursor);
    record->dead = cursor_le64(&cursor);
    record->letters = cursor_le64(&cursor);
    record->failures = cursor_le32(&cursor);
    record->blocked = cursor_u8(&cursor) != 0;
    record->next_delivery = (int64_t)cursor_le64(&cursor);
    bool has_more = !cursor_done(&cursor);
    record->matches = has_more && cursor_u8(&cursor) != 0;
    record->paused_until = has_more ? (int64_t)cursor_le64(&cursor) : 0;
    record->lost = has_more ? cursor_le64(&cursor) : 0;
    record->start_moves = !cursor_done(&cursor) && cursor_u8(&cursor) != 0;
    return cursor_done(&cursor);
}

void
consumer_shard_encode(const struct consumer_shard *shard, struct buf *out)
{
    buf_put_le64(out, shard->position);
    buf_put_le64(out, shard->changes);
    buf_put_le64(out, shard->leases);
    buf_put_le32(out, shard->suspects);
    bool has_lists = shard->matched.size > 0 || shard->repeats.size > 0;
    buf_put_u8(out, (uint8_t)(shard->leased | shard->done << 1 | has_lists << 2));
    buf_put_le32(out, shard->epoch);
    if (has_lists) {
        buf_put_bytes16(out, shard->matched);
        buf_put_bytes16(out, shard->repeats);
    }
    if (!shard->leased) {
        return;
    }
    buf_put_le64(out, (uint64_t)shard->until);
    buf_put_le64(out, shard->next);
    buf_put_le32(out, shard->parked);
    buf_put_le32(out, shard->events_count);
    buf_put_bytes16(out, shard->events);
    put_text(out, shard->request_id);
    put_text(out, shard->actor);
}

bool
consumer_shard_decode(struct bytes encoded, struct consumer_shard *shard)
{
    struct cursor cursor = cursor_of(encoded);
    *shard = (struct consumer_shard){.position = cursor_le64(&cursor)};
    shard->changes = cursor_le64(&cursor);
    shard->leases = cursor_le64(&cursor);
    shard->suspects = cursor_le32(&cursor);
    uint8_t flags = cursor_u8(&cursor);
    shard->leased = (flags & 1) != 0;
    shard->done = (flags & 2) != 0;
    shard->epoch = cursor_le32(&cursor);
    if ((flags & 4) != 0) {
        shard->matched = cursor_bytes16(&cursor);
        shard->repeats = cursor_bytes16(&cursor);
    }
    if (!shard->leased) {
        return cursor_done(&cursor);
    }
    shard->until = (int64_t)cursor_le64(&cursor);
    shard->next = cursor_le64(&cursor);
    shard->parked = cursor_le32(&cursor);
    shard->events_count = cursor_le32(&cursor);
    shard->events = cursor_bytes16(&cursor);
    shard->request_id = read_text(&cursor);
    shard->actor = read_text(&cursor);
    return cursor_done(&cursor);
}

void
consumer_failed_encode(const struct consumer_failed *failed, struct buf *out)
{
    buf_put_u8(out, failed->shard);
    buf_put_le32(out, failed->attempts);
    buf_put_le64(out, (uint64_t)failed->retry_at);
    buf_put_le64(out, failed->letter);
    buf_put_bytes8(out, failed->id);
    put_text(out, failed->error);
}

bool
consumer_failed_decode(struct bytes encoded, struct consumer_failed *failed)
{
    struct cursor cursor = cursor_of(encoded);
    failed->shard = cursor_u8(&cursor);
    failed->attempts = cursor_le32(&cursor);
    failed->retry_at = (int64_t)cursor_le64(&cursor);
    failed->letter = cursor_le64(&cursor);
    failed->id = cursor_bytes8(&cursor);
    failed->error = read_text(&cursor);
    return cursor_done(&cursor);
}

void
consumer_order_encode(const struct consumer_order *order, struct buf *out)
{
    buf_put_u8(out, order->shard);
    buf_put_le64(out, order->seq);
    buf_put_le64(out, order->version);
    buf_put_u8(out, order->resumes);
    buf_put_le64(out, (uint64_t)order->due);
}

bool
consumer_order_decode(struct bytes encoded, struct consumer_order *order)
{
    struct cursor cursor = cursor_of(encoded);
    order->shard = cursor_u8(&cursor);
    order->seq = cursor_le64(&cursor);
    order->version = cursor_le64(&cursor);
    order->resumes = cursor_u8(&cursor) != 0;
    order->due = (int64_t)cursor_le64(&cursor);
    return cursor_done(&cursor);
}

/* -- Seqs of a lease ----------------------------------------------------------------------- */

/* A lease lists the seqs of its events. Each seq is stored as its difference to the previous one:
 * the absolute value shifted left by one bit, plus 1 if the difference is negative. This number is
 * written as a varint. */

void
consumer_seq_put(struct buf *out, uint64_t previous, uint64_t seq)
{
    bool down = seq < previous;
    uint64_t rest = (down ? previous - seq : seq - previous) << 1 | down;
    QO_PRE(seq < UINT64_C(1) << 62);
    uint8_t *at = buf_reserve(out, VARINT_MAX);
    out->size += (size_t)(varint_put(at, rest) - at);
}

uint64_t
consumer_seq_next(struct cursor *events, uint64_t previous)
{
    uint64_t difference = varint_read(events);
    return (difference & 1) != 0 ? previous - (difference >> 1) : previous + (difference >> 1);
}

bool
consumer_seqs_have(struct bytes seqs, uint64_t seq)
{
    bool found = false;
    for (size_t at = 0; at + 8 <= seqs.size && !found; at += 8) {
        found = get_le64(seqs.data + at) == seq;
    }
    return found;
}

/* -- Lists of names ------------------------------------------------------------------------ */

static void
put_names(struct buf *out, const struct consumer_names *names)
{
    buf_put_u8(out, names->present);
    buf_put_le32(out, names->count);
    for (uint32_t i = 0; i < names->count; i++) {
        buf_put_bytes8(out, names->names[i]);
    }
}

static struct consumer_names
read_names(struct cursor *cursor, struct arena *arena)
{
    bool present = cursor_u8(cursor) != 0;
    uint32_t count = cursor_le32(cursor);
    if (cursor->failed || count > QO_FILTER_NAMES_MAX) {
        cursor->failed = true;
        return (struct consumer_names){0};
    }
    struct bytes *names = arena_alloc(arena, (count + 1) * sizeof names[0]);
    for (uint32_t i = 0; i < count; i++) {
        names[i] = cursor_bytes8(cursor);
    }
    return (struct consumer_names){present, count, names};
}

bool
consumer_names_accept(const struct consumer_names *names, struct bytes name)
{
    return !names->present ||
           (names->count > 0 &&
            bsearch(&name, names->names, names->count, sizeof name, bytes_compare_items) != NULL);
}

/* -- Filters ------------------------------------------------------------------------------- */

void
consumer_filters_encode(const struct consumer_filters *filters, struct buf *out)
{
    put_names(out, &filters->machines);
    put_names(out, &filters->states);
    put_names(out, &filters->events);
    if (filters->enters.present || filters->skip_imported || filters->match.data != NULL ||
        filters->resources.present) {
        put_names(out, &filters->enters);
        buf_put_u8(out, filters->skip_imported);
        put_text(out, filters->match);
    }
    if (filters->resources.present) {
        put_names(out, &filters->resources);
    }
}

bool
consumer_filters_decode(struct bytes encoded, struct arena *arena, struct consumer_filters *filters)
{
    struct cursor cursor = cursor_of(encoded);
    *filters = (struct consumer_filters){.machines = read_names(&cursor, arena)};
    filters->states = read_names(&cursor, arena);
    filters->events = read_names(&cursor, arena);
    if (!cursor_done(&cursor)) {
        filters->enters = read_names(&cursor, arena);
        filters->skip_imported = cursor_u8(&cursor) != 0;
        filters->match = read_text(&cursor);
    }
    if (!cursor_done(&cursor)) {
        filters->resources = read_names(&cursor, arena);
    }
    return cursor_done(&cursor);
}

/* States are compared by name, since a correction may move the order to another definition. An undo
 * counts only if the consumer has also seen the order enter the state that it now leaves. */
static bool
enters_state(const struct consumer_names *states, const struct definition *left,
             const struct event_record *event, struct bytes to)
{
    if (event->from == RECORD_NONE) {
        return event->event != RECORD_IMPORT;
    }
    struct bytes from = machine_state_name(left->machine, event->from);
    return !event->renames_state && !bytes_equal(from, to) &&
           (event->undoes == 0 || consumer_names_accept(states, from));
}

bool
consumer_accepts(const struct consumer_filters *filters, const struct registry *registry,
                 enum registry_view view, const struct event_record *event)
{
    const struct definition *definition = registry_get(registry, view, event->definition),
                            *left = registry_get(registry, view, event->left);
    QO_ASSERT(definition != NULL && left != NULL);
    struct bytes to = machine_state_name(definition->machine, event->to);
    return consumer_names_accept(&filters->machines, machine_name(definition->machine)) &&
           consumer_names_accept(&filters->states, to) &&
           consumer_names_accept(&filters->events,
                                 definition_event_name(definition, event->event)) &&
           consumer_names_accept(&filters->enters, to) &&
           (!filters->enters.present || enters_state(&filters->enters, left, event, to)) &&
           (!filters->skip_imported || event->event != RECORD_IMPORT) &&
           (!filters->resources.present ||
            movements_match(event->movements, event->seq, filters->resources.names,
                            filters->resources.count));
}

bool
consumer_matches(const struct consumer_filters *filters, const struct registry *registry,
                 enum registry_view view, const struct order_record *record)
{
    const struct definition *definition = registry_get(registry, view, record->definition);
    QO_ASSERT(definition != NULL);
    struct attributes_iterator match = attributes_begin(filters->match);
    struct attribute wanted, found;
    uint8_t number[9];
    while (attributes_next(&match, &wanted)) {
        if (!indexes_find_value(definition->indexes, record->attributes, wanted.name, &found)) {
            return false;
        }
        /* A request has 2.0 as an integer, but an attribute of the type `number` has a float. */
        if (wanted.type == VALUE_INTEGER && found.type == VALUE_NUMBER) {
            value_put_number(number, (double)value_integer(wanted.value));
            wanted.value = bytes_make(number, sizeof number);
        }
        if (!indexes_match_one(definition->indexes, registry_count(registry, view),
                               record->attributes, &wanted)) {
            return false;
        }
    }
    return true;
}

/* -- Options and rights -------------------------------------------------------------------- */

void
consumer_options_encode(const struct consumer_options *options, struct buf *out)
{
    buf_put_le32(out, options->concurrency);
    put_names(out, &options->include);
    put_names(out, &options->workers);
    put_text(out, options->headers);
    put_text(out, options->host);
}

bool
consumer_options_decode(struct bytes encoded, struct arena *arena, struct consumer_options *options)
{
    *options = (struct consumer_options){.concurrency = 1};
    if (encoded.data == NULL) {
        return true;
    }
    struct cursor cursor = cursor_of(encoded);
    options->concurrency = cursor_le32(&cursor);
    options->include = read_names(&cursor, arena);
    options->workers = read_names(&cursor, arena);
    options->headers = read_text(&cursor);
    options->host = read_text(&cursor);
    return cursor_done(&cursor);
}

bool
consumer_is_covered(const struct consumer_filters *filters, const struct principal *principal)
{
    bool covered = principal->machines_count == 0 || filters->machines.present;
    for (uint32_t i = 0; i < filters->machines.count && covered; i++) {
        covered = principal_covers(principal, filters->machines.names[i]);
    }
    return covered;
}

const char *
consumer_denies(const struct consumer_definition *definition,
                const struct consumer_filters *filters, const struct consumer_options *options,
                const struct principal *principal)
{
    bool is_worker =
        definition->url.data == NULL && consumer_names_accept(&options->workers, principal->name);
    if (!consumer_is_covered(filters, principal)) {
        return "machine";
    }
    return is_worker || (principal->rights & RIGHT_OPERATE) != 0 ? NULL : "operate";
}

/* -- Names of leases ----------------------------------------------------------------------- */

uint32_t
consumer_lease_print(const struct consumer_lease *lease, char out[CONSUMER_LEASE_MAX])
{
    int size = snprintf(out, CONSUMER_LEASE_MAX, "%" PRIx32 "-%" PRIx32 "-%x-%" PRIx64,
                        lease->epoch, lease->consumer, lease->shard, lease->number);
    QO_POST(size > 0 && size < (int)CONSUMER_LEASE_MAX && size <= (int)QO_REQUEST_ID_MAX);
    return (uint32_t)size;
}

bool
consumer_lease_parse(struct bytes name, struct consumer_lease *lease)
{
    char text[CONSUMER_LEASE_MAX], again[CONSUMER_LEASE_MAX];
    unsigned long long parts[4] = {0};
    if (name.size >= sizeof text) {
        return false;
    }
    memcpy(text, name.data, name.size);
    text[name.size] = '\0';
    char *at = text;
    for (uint32_t i = 0; i < 4; i++) {
        parts[i] = strtoull(at, &at, 16);
        at += i < 3 && *at == '-';
    }
    if (parts[0] > UINT32_MAX || parts[1] > UINT32_MAX || parts[2] > UINT8_MAX) {
        return false;
    }
    *lease = (struct consumer_lease){(uint32_t)parts[0], (uint32_t)parts[1], (uint8_t)parts[2],
                                     parts[3]};
    /* strtoull() also accepts other forms, for example with spaces, a sign or `0x`. Comparing the
     * name with its printed form rejects them. */
    (void)consumer_lease_print(lease, again);
    return strcmp(text, again) == 0;
}
