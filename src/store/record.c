/*
 * Encodes and decodes events: see store/record.h. Thread: any; pure.
 *
 * Numbers are little-endian and of fixed size. `crc` is CRC-32C over the seq and all following
 * bytes, so that an event that is stored under the wrong key does not decode. The checksum protects
 * the data all the way through memtable, cache, file and compaction.
 *
 *   event   format:u8 crc:le32 body chain:32 personal
 *   body    flags:u8 kind:u8 shard:u8 operation:le16 operations:le16 epoch:le32 definition:le16
 *           event:le16 from:le16 to:le16 version:le64 at:le64 prev:le64 jump:le64 entered_seq:le64
 *           entered_at:le64 deadline:le64 content:16 id_size:u8 request_id_size:u8 trace_size:le16
 *           id request_id trace, then principal:bytes8 if `flags` has EVENT_FLAG_PRINCIPAL
 *   personal  actor_size:le32 reason_size:le32 attributes_size:le32 held_size:le32
 *           actor reason attributes held; a size of 2^32 - 1 means absent
 *
 * `chain` is a hash that links the event to the previous event of its order. `personal` has the
 * fields that can contain data about a person. It includes `held`, a copy of all attributes of the
 * order, because `held` repeats values from earlier events.
 *
 * The layout above is format 1. An event has format 2 if another order's event caused it, if it
 * changed resources, or if some of its optional effects were refused. Its body ends with
 * `cause_seq:le64 cause_size:u8 cause`, and its personal part has two more fields with their sizes:
 * `resources` and `not_done` (the refused effects). An amendment (order.amend) has format 3, which
 * is format 2 with `left:le16` at the end of the body. An amendment can move the order to another
 * definition, and `left` is the definition that the order had before. The state `from` belongs to
 * that one. With EVENT_FLAG_MOVEMENTS, the place of `resources` has `movements` instead.
 * An undo has format 4, which is format 3 with `undoes:le64` at the end of the body.
 * A migration with `keeps_values` has format 5, which ends the body with the byte 1 instead, since
 * `flags` is full and the checksum does not cover the format.
 */
#include "store/record.h"

#include "common/assert.h"
#include "steps.h"

enum {
    CHECKED_FROM = 5, /* The checksum covers the bytes from here on. */
    EVENT_FORMAT = 1,
    EVENT_FLAG_TIMER = 1,
    EVENT_FLAG_TRACE = 2, /* There is a trace, possibly empty. */
    EVENT_FLAG_PRINCIPAL = 4,
    EVENT_NEXT_TIMEOUT_SHIFT = 3, /* The next two bits have `next_timeout`: 0 before LEVEL_6. */
    EVENT_FLAG_MOVEMENTS = 32,
    EVENT_FLAG_MIGRATION = 64,
    EVENT_FLAG_RENAMES_STATE = 128,
    EVENT_FORMAT_RULES = 2,
    EVENT_FORMAT_AMENDED = 3,
    EVENT_FORMAT_UNDO = 4,
    EVENT_FORMAT_KEPT_VALUES = 5,
    BODY_FIXED_SIZE = 3 + 2 * 2 + 4 + 4 * 2 + 7 * 8 + 16 + 4,
    CAUSE_FIXED_SIZE = 8 + 1,
    BODY_MAX = BODY_FIXED_SIZE + QO_ID_MAX + QO_REQUEST_ID_MAX + QO_TRACE_MAX + 1 + QO_NAME_MAX +
               CAUSE_FIXED_SIZE + QO_ID_MAX + 2 + 8,
    PERSONAL_PARTS = 4,
    PERSONAL_PARTS_MAX = 6, /* From format 2 on. */
};
#define PART_ABSENT UINT32_MAX

static bool
event_record_valid(const struct event_record *event)
{
    return event->kind == EVENT_KIND_ORDER && event->version >= 1 && event->seq >= 1 &&
           event->operation < event->operations && event->seq > event->operation &&
           event->prev < event->seq && event->jump <= event->prev &&
           (event->version == 1) == (event->prev == 0) &&
           ((event->version & (event->version - 1)) == 0) == (event->jump == 0) &&
           event->cause_seq < event->seq && event->entered_seq <= event->seq &&
           event->id.size >= 1 && event->id.size <= QO_ID_MAX &&
           event->request_id.size <= QO_REQUEST_ID_MAX && event->trace.size <= QO_TRACE_MAX &&
           (event->is_migration ? event->event == RECORD_AMEND
                                : !event->renames_state && !event->keeps_values);
}

/* Returns the lowest format that can represent the event. */
static inline uint8_t
event_format(const struct event_record *event)
{
    bool rules = event->cause_id.data != NULL || event->resources.data != NULL ||
                 event->movements.data != NULL || event->not_done.data != NULL;
    if (event->event != RECORD_AMEND) {
        return rules ? EVENT_FORMAT_RULES : EVENT_FORMAT;
    }
    return event->undoes != 0    ? EVENT_FORMAT_UNDO
           : event->keeps_values ? EVENT_FORMAT_KEPT_VALUES
                                 : EVENT_FORMAT_AMENDED;
}

/* Writes the body, at most BODY_MAX bytes. Returns its end. */
static uint8_t *
body_write(const struct event_record *event, uint8_t format, uint8_t *at)
{
    *at++ = (uint8_t)((event->timer ? EVENT_FLAG_TIMER : 0) |
                      (event->trace.data != NULL ? EVENT_FLAG_TRACE : 0) |
                      (event->principal.data != NULL ? EVENT_FLAG_PRINCIPAL : 0) |
                      (event->movements.data != NULL ? EVENT_FLAG_MOVEMENTS : 0) |
                      (event->is_migration ? EVENT_FLAG_MIGRATION : 0) |
                      (event->renames_state ? EVENT_FLAG_RENAMES_STATE : 0) |
                      event->next_timeout << EVENT_NEXT_TIMEOUT_SHIFT);
    *at++ = (uint8_t)event->kind;
    *at++ = event->shard;
    at = step_put16(at, event->operation);
    at = step_put16(at, event->operations);
    at = step_put32(at, event->epoch);
    at = step_put16(at, event->definition);
    at = step_put16(at, event->event);
    at = step_put16(at, event->from);
    at = step_put16(at, event->to);
    at = step_put64(at, event->version);
    at = step_put64(at, (uint64_t)event->at);
    at = step_put64(at, event->prev);
    at = step_put64(at, event->jump);
    at = step_put64(at, event->entered_seq);
    at = step_put64(at, (uint64_t)event->entered_at);
    at = step_put64(at, (uint64_t)event->deadline);
    at = step_put(at, event->content.bytes, sizeof event->content.bytes);
    *at++ = (uint8_t)event->id.size;
    *at++ = (uint8_t)event->request_id.size;
    at = step_put16(at, (uint16_t)event->trace.size);
    at = step_put(at, event->id.data, event->id.size);
    at = step_put(at, event->request_id.data, event->request_id.size);
    at = step_put(at, event->trace.data, event->trace.size);
    if (event->principal.data != NULL) {
        *at++ = (uint8_t)event->principal.size;
        at = step_put(at, event->principal.data, event->principal.size);
    }
    if (format == EVENT_FORMAT) {
        return at;
    }
    at = step_put64(at, event->cause_seq);
    *at++ = (uint8_t)event->cause_id.size;
    at = step_put(at, event->cause_id.data, event->cause_id.size);
    at = format >= EVENT_FORMAT_AMENDED ? step_put16(at, event->left) : at;
    if (format == EVENT_FORMAT_KEPT_VALUES) {
        *at++ = 1;
    }
    return format == EVENT_FORMAT_UNDO ? step_put64(at, event->undoes) : at;
}

static const uint8_t *
cause_read(const uint8_t *at, const uint8_t *end, struct event_record *event)
{
    if ((size_t)(end - at) < CAUSE_FIXED_SIZE) {
        return NULL;
    }
    event->cause_seq = step_get64(&at);
    size_t size = *at++;
    if ((size_t)(end - at) < size || (size == 0) != (event->cause_seq == 0)) {
        return NULL;
    }
    event->cause_id = size == 0 ? BYTES_NONE : bytes_make(at, size);
    return at + size;
}

static const uint8_t *
principal_read(const uint8_t *at, const uint8_t *end, uint8_t flags, struct event_record *event)
{
    event->principal = BYTES_NONE;
    if ((flags & EVENT_FLAG_PRINCIPAL) == 0) {
        return at;
    }
    if (at == end || (size_t)(end - at) < 1 + (size_t)at[0] || at[0] > QO_NAME_MAX) {
        return NULL;
    }
    event->principal = bytes_make(at + 1, at[0]);
    return at + 1 + at[0];
}

/* Returns the end of the body, or NULL if it does not decode. */
static const uint8_t *
body_read(const uint8_t *at, const uint8_t *end, struct event_record *event)
{
    if ((size_t)(end - at) < BODY_FIXED_SIZE || at[1] != EVENT_KIND_ORDER) {
        return NULL;
    }
    uint8_t flags = *at++;
    event->timer = (flags & EVENT_FLAG_TIMER) != 0;
    event->is_migration = (flags & EVENT_FLAG_MIGRATION) != 0;
    event->renames_state = (flags & EVENT_FLAG_RENAMES_STATE) != 0;
    event->next_timeout = (uint8_t)(flags >> EVENT_NEXT_TIMEOUT_SHIFT & 3);
    event->kind = EVENT_KIND_ORDER;
    at++;
    event->shard = *at++;
    event->operation = step_get16(&at);
    event->operations = step_get16(&at);
    event->epoch = step_get32(&at);
    event->definition = step_get16(&at);
    event->event = step_get16(&at);
    event->from = step_get16(&at);
    event->to = step_get16(&at);
    event->version = step_get64(&at);
    event->at = (int64_t)step_get64(&at);
    event->prev = step_get64(&at);
    event->jump = step_get64(&at);
    event->entered_seq = step_get64(&at);
    event->entered_at = (int64_t)step_get64(&at);
    event->deadline = (int64_t)step_get64(&at);
    memcpy(event->content.bytes, at, sizeof event->content.bytes);
    at += sizeof event->content.bytes;
    size_t id_size = at[0], request_id_size = at[1], trace_size = get_le16(at + 2);
    at += 4;
    if ((size_t)(end - at) < id_size + request_id_size + trace_size) {
        return NULL;
    }
    event->id = bytes_make(at, id_size);
    at += id_size;
    event->request_id = request_id_size == 0 ? BYTES_NONE : bytes_make(at, request_id_size);
    at += request_id_size;
    bool has_trace = (flags & EVENT_FLAG_TRACE) != 0;
    event->trace = has_trace ? bytes_make(at, trace_size) : BYTES_NONE;
    at += trace_size;
    return trace_size > 0 && !has_trace ? NULL : principal_read(at, end, flags, event);
}

/* The maximum size of the personal part. */
static size_t
personal_size_max(const struct event_record *event)
{
    return 4 * (size_t)PERSONAL_PARTS_MAX + event->actor.size + event->reason.size +
           event->attributes.size + event->held.size + event->resources.size +
           event->movements.size + event->not_done.size;
}

/* Writes the personal part: the sizes, then the parts. Returns its end. */
static uint8_t *
personal_write(const struct event_record *event, uint8_t format, uint8_t *sizes)
{
    const struct bytes resources =
        event->movements.data != NULL ? event->movements : event->resources;
    const struct bytes parts[PERSONAL_PARTS_MAX] = {event->actor, event->reason, event->attributes,
                                                    event->held,  resources,     event->not_done};
    uint32_t count = format == EVENT_FORMAT ? PERSONAL_PARTS : PERSONAL_PARTS_MAX;
    uint8_t *at = sizes + 4 * (size_t)count;
    for (uint32_t i = 0; i < count; i++) {
        QO_PRE(parts[i].size < PART_ABSENT);
        bool absent = parts[i].data == NULL;
        sizes = step_put32(sizes, absent ? PART_ABSENT : (uint32_t)parts[i].size);
        at = step_put(at, parts[i].data, parts[i].size);
    }
    return at;
}

static bool
personal_read(const uint8_t *at, const uint8_t *end, uint32_t count, bool has_movements,
              struct event_record *event)
{
    struct bytes *resources = has_movements ? &event->movements : &event->resources;
    struct bytes *parts[PERSONAL_PARTS_MAX] = {&event->actor, &event->reason, &event->attributes,
                                               &event->held,  resources,      &event->not_done};
    if ((size_t)(end - at) < 4 * (size_t)count) {
        return false;
    }
    const uint8_t *sizes = at;
    at += 4 * (size_t)count;
    for (uint32_t i = 0; i < count; i++) {
        uint32_t size = step_get32(&sizes);
        *parts[i] = BYTES_NONE;
        if (size != PART_ABSENT) {
            if ((size_t)(end - at) < size) {
                return false;
            }
            *parts[i] = bytes_make(at, size);
            at += size;
        }
    }
    return at == end && has_movements == (event->movements.data != NULL);
}

static uint32_t
event_checksum(uint64_t seq, const uint8_t *from, const uint8_t *end)
{
    uint8_t seed[8];
    put_le64(seed, seq);
    return hash_crc32c_more(hash_crc32c(bytes_make(seed, sizeof seed)),
                            bytes_make(from, (size_t)(end - from)));
}

/* Returns the SHA-256 of the personal part. If there is no personal data, this part is always the
 * same, and so is its hash. */
static struct sha256
personal_hash(struct bytes personal)
{
    static const uint8_t nothing[4 * PERSONAL_PARTS] = {
        0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff,
        0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff,
    };
    static const struct sha256 hash_of_nothing = {{
        0x5a, 0xc6, 0xa5, 0x94, 0x5f, 0x16, 0x50, 0x09, 0x11, 0x21, 0x91,
        0x29, 0x98, 0x4b, 0xa8, 0xb3, 0x87, 0xa0, 0x6f, 0x24, 0xfe, 0x38,
        0x3c, 0xe4, 0xe8, 0x1a, 0x73, 0x29, 0x40, 0x65, 0x46, 0x1b,
    }};
    bool is_nothing =
        personal.size == sizeof nothing && memcmp(personal.data, nothing, sizeof nothing) == 0;
    return is_nothing ? hash_of_nothing : hash_sha256(personal);
}

/* Returns the chain hash of an event with this body and personal part. */
static struct sha256
event_chain_hash(uint64_t seq, const struct sha256 *previous, struct bytes body,
                 struct bytes personal)
{
    struct sha256 hash = personal_hash(personal);
    /* The chain hash covers the seq, though the seq is only stored as the key. */
    uint8_t input[sizeof previous->bytes + 8 + BODY_MAX + sizeof hash.bytes];
    uint8_t *at = step_put(input, previous->bytes, sizeof previous->bytes);
    at = step_put64(at, seq);
    at = step_put(at, body.data, body.size);
    at = step_put(at, hash.bytes, sizeof hash.bytes);
    return hash_sha256(bytes_make(input, (size_t)(at - input)));
}

/* Appends the encoded event, and returns its chain hash. The hash is computed from `previous`, the
 * chain hash of the order's previous event. If `previous` is NULL, event->chain is used
 * unchanged. */
static inline struct sha256
event_encode(const struct event_record *event, const struct sha256 *previous, struct buf *out)
{
    QO_PRE(event_record_valid(event));
    uint8_t format = event_format(event);
    size_t size_max =
        CHECKED_FROM + BODY_MAX + sizeof event->chain.bytes + personal_size_max(event);
    uint8_t *start = buf_reserve(out, size_max), *body = start + CHECKED_FROM;
    start[0] = format;
    uint8_t *body_end = body_write(event, format, body);
    uint8_t *personal = body_end + sizeof event->chain.bytes;
    uint8_t *end = personal_write(event, format, personal);
    QO_POST((size_t)(end - start) <= size_max);
    struct sha256 chain =
        previous == NULL
            ? event->chain
            : event_chain_hash(event->seq, previous, bytes_make(body, (size_t)(body_end - body)),
                               bytes_make(personal, (size_t)(end - personal)));
    (void)step_put(body_end, chain.bytes, sizeof chain.bytes);
    put_le32(start + 1, event_checksum(event->seq, body, end));
    out->size += (size_t)(end - start);
    return chain;
}

void
event_record_encode(const struct event_record *event, struct buf *out)
{
    (void)event_encode(event, NULL, out);
}

struct sha256
event_record_append(const struct event_record *event, struct sha256 previous, struct buf *out)
{
    return event_encode(event, &previous, out);
}

/* Reads the fields that formats 2 to 5 add to the body. Returns the end of the body, or NULL if it
 * does not decode. */
static const uint8_t *
later_body_read(const uint8_t *at, const uint8_t *end, uint8_t format, struct event_record *event)
{
    at = format == EVENT_FORMAT ? at : cause_read(at, end, event);
    if (format < EVENT_FORMAT_AMENDED || at == NULL) {
        return at;
    }
    if (end - at < (format == EVENT_FORMAT_UNDO ? 2 + 8 : 2)) {
        return NULL;
    }
    event->left = step_get16(&at);
    event->undoes = format == EVENT_FORMAT_UNDO ? step_get64(&at) : 0;
    if (format == EVENT_FORMAT_KEPT_VALUES && at < end) {
        event->keeps_values = *at++ == 1;
    }
    return at;
}

bool
event_record_decode(uint64_t seq, struct bytes encoded, struct event_record *event)
{
    const uint8_t *end = encoded.data + encoded.size;
    if (encoded.size < CHECKED_FROM || encoded.data[0] < EVENT_FORMAT ||
        encoded.data[0] > EVENT_FORMAT_KEPT_VALUES ||
        get_le32(encoded.data + 1) != event_checksum(seq, encoded.data + CHECKED_FROM, end)) {
        return false;
    }
    uint8_t format = encoded.data[0];
    event->seq = seq;
    event->cause_seq = event->undoes = 0;
    event->keeps_values = false;
    event->cause_id = event->resources = event->movements = event->not_done = BYTES_NONE;
    const uint8_t *at = body_read(encoded.data + CHECKED_FROM, end, event);
    event->left = event->definition;
    at = at == NULL ? NULL : later_body_read(at, end, format, event);
    if (at == NULL || (size_t)(end - at) < sizeof event->chain.bytes) {
        return false;
    }
    memcpy(event->chain.bytes, at, sizeof event->chain.bytes);
    uint32_t parts = format == EVENT_FORMAT ? PERSONAL_PARTS : PERSONAL_PARTS_MAX;
    bool has_movements = (encoded.data[CHECKED_FROM] & EVENT_FLAG_MOVEMENTS) != 0;
    return personal_read(at + sizeof event->chain.bytes, end, parts, has_movements, event) &&
           event_format(event) == format && event_record_valid(event);
}

struct sha256
event_record_chain(const struct event_record *event, struct sha256 previous)
{
    struct buf encoded = {0};
    struct sha256 chain = event_encode(event, &previous, &encoded);
    buf_free(&encoded);
    return chain;
}

/* -- Finding a version --------------------------------------------------------------------- */

struct version_place
event_record_near(const struct event_record *event, uint64_t version)
{
    QO_PRE(event->version > version);
    uint64_t jump = event->version & (event->version - 1);
    return jump >= version ? (struct version_place){jump, event->jump}
                           : (struct version_place){event->version - 1, event->prev};
}

uint16_t
event_record_definition(struct bytes encoded)
{
    enum { AT_DEFINITION = CHECKED_FROM + 3 + 2 * 2 + 4 };
    return encoded.size < AT_DEFINITION + 2 ? RECORD_NONE : get_le16(encoded.data + AT_DEFINITION);
}
