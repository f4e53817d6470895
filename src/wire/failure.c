/* Encodes and decodes errors, and writes their standard messages, which this file calls sentences.
 * See wire/response.h. Thread: any. */
#include <stdio.h>
#include <time.h>

#include "common/assert.h"
#include "common/limits.h"
#include "record.h"
#include "wire/response.h"
#include "wire/writer.h"

#define F(key, kind, member) FIELD(wire_failure, key, kind, member)
#define OPTIONAL(key, kind, member, has_member)                                                    \
    FIELD_IF(wire_failure, key, kind, member, has_member, FIELD_OMITTED)
#define TEXT(member) F(#member, FIELD_TEXT, member)
#define NATURAL(member) F(#member, FIELD_NATURAL, member)

#define REASON FIELD_OR_NONE(wire_failure, "reason", FIELD_TEXT, reason)

static const struct field bad_request[] = {
    TEXT(field), OPTIONAL("limit", FIELD_INTEGER, limit, has_limit), REASON};
static const struct field unknown_method[] = {TEXT(method), REASON};
static const struct field forbidden[] = {TEXT(needs),
                                         OPTIONAL("roles", FIELD_TEXTS, roles, has_roles)};
static const struct field not_found[] = {TEXT(what)};
static const struct field version_and_state[] = {NATURAL(version), TEXT(state)};
/* A conflict on an order has `version` and `state`. A conflict on a resource has `capacity`. */
static const struct field version_conflict[] = {
    NATURAL(version), TEXT(state), OPTIONAL("capacity", FIELD_INTEGER, capacity, has_capacity)};
static const struct field invalid_transition[] = {
    TEXT(from), TEXT(event), F("allowed", FIELD_TEXTS, allowed),
    FIELD_OR_NONE(wire_failure, "when", FIELD_TEXT, when)};
static const struct field invalid_attribute[] = {TEXT(attribute), TEXT(why)};
static const struct field not_unique[] = {TEXT(attribute), TEXT(held_by)};
static const struct field request_id_reused[] = {NATURAL(seq), REASON};
static const struct field resource_taken[] = {TEXT(resource), TEXT(held_by)};
static const struct field insufficient[] = {TEXT(resource),
                                            F("available", FIELD_INTEGER, available)};
static const struct field invalid_machine[] = {
    F("line", FIELD_NATURAL_32, line), F("column", FIELD_NATURAL_32, column), TEXT(why), REASON};
static const struct field position_lost[] = {NATURAL(epoch), NATURAL(first_seq), NATURAL(high_seq)};
static const struct field needs_consent[] = {TEXT(kind), TEXT(why)};
static const struct field not_leader[] = {TEXT(leader)};
static const struct field unavailable[] = {
    OPTIONAL("retry_after_ms", FIELD_NATURAL_32, retry_after_ms, has_retry_after_ms), REASON};
static const struct field overloaded[] = {F("retry_after_ms", FIELD_NATURAL_32, retry_after_ms),
                                          REASON};
/* The keys that identify the part of a command that failed: an effect, or an operation of a batch.
 * Any error may have these keys. */
static const struct field place[] = {FIELD_OR_NONE(wire_failure, "order", FIELD_TEXT, order),
                                     FIELD_OR_NONE(wire_failure, "effect", FIELD_TEXT, effect),
                                     OPTIONAL("index", FIELD_NATURAL_32, index, has_index)};

/* The keys of each error, as errors.txt describes them. Other errors have none. */
static const struct {
    enum qo_error error;
    struct fields fields;
} keys[] = {
    {QO_BAD_REQUEST, TABLE(bad_request)},
    {QO_UNKNOWN_METHOD, TABLE(unknown_method)},
    {QO_FORBIDDEN, TABLE(forbidden)},
    {QO_NOT_FOUND, TABLE(not_found)},
    {QO_ALREADY_EXISTS, TABLE(version_and_state)},
    {QO_VERSION_CONFLICT, TABLE(version_conflict)},
    {QO_INVALID_TRANSITION, TABLE(invalid_transition)},
    {QO_INVALID_ATTRIBUTE, TABLE(invalid_attribute)},
    {QO_NOT_UNIQUE, TABLE(not_unique)},
    {QO_REQUEST_ID_REUSED, TABLE(request_id_reused)},
    {QO_RESOURCE_TAKEN, TABLE(resource_taken)},
    {QO_INSUFFICIENT, TABLE(insufficient)},
    {QO_INVALID_MACHINE, TABLE(invalid_machine)},
    {QO_POSITION_LOST, TABLE(position_lost)},
    {QO_NEEDS_CONSENT, TABLE(needs_consent)},
    {QO_NOT_LEADER, TABLE(not_leader)},
    {QO_UNAVAILABLE, TABLE(unavailable)},
    {QO_OVERLOADED, TABLE(overloaded)},
};

static struct fields
failure_fields(enum qo_error error)
{
    for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
        if (keys[i].error == error) {
            return keys[i].fields;
        }
    }
    return (struct fields){NULL, 0};
}

/* -- Encoding -- */

static struct fields
written_fields(const struct wire_failure *failure)
{
    struct fields own = failure_fields(failure->error);
    bool of_resource = failure->error == QO_VERSION_CONFLICT && failure->has_capacity;
    return of_resource ? (struct fields){&own.items[own.count - 1], 1} : own;
}

void
wire_put_details(struct buf *buf, const struct wire_failure *failure, uint32_t allowed_max)
{
    struct wire_failure cut = *failure;
    struct fields own = written_fields(failure);
    if (cut.allowed.count > allowed_max) {
        cut.allowed.count = allowed_max;
    }
    bool unknown =
        cut.error == QO_UNKNOWN_OUTCOME || (cut.error == QO_INTERNAL && cut.unknown_effect);
    wire_put_map(buf, 2 + record_count_pairs(own, &cut) + record_count_pairs(ALL(place), &cut));
    wire_put_key(buf, "code");
    wire_put_text(buf, bytes_text(error_code(cut.error)));
    wire_put_key(buf, "applied");
    if (unknown) {
        wire_put_nil(buf);
    } else {
        wire_put_boolean(buf, false);
    }
    record_put_pairs(buf, own, &cut);
    record_put_pairs(buf, ALL(place), &cut);
}

void
wire_put_failure(struct buf *buf, const struct wire_failure *failure, uint32_t allowed_max)
{
    char sentence[QO_ERROR_MESSAGE_MAX + 1];
    struct bytes message = failure->message;
    QO_PRE(failure->error != QO_OK);
    if (message.data == NULL) {
        wire_failure_sentence(failure, sentence);
        message = bytes_text(sentence);
    }
    wire_put_array(buf, 3);
    wire_put_natural(buf, (uint64_t)failure->error);
    wire_put_text(buf, wire_cut_text(message, QO_ERROR_MESSAGE_MAX));
    wire_put_details(buf, failure, allowed_max);
}

/* -- Decoding -- */

/* Reports whether the details have a boolean `applied`. If the key is nil or missing, it is unknown
 * whether the request had an effect. */
static bool
has_applied(struct wire_reader details)
{
    uint32_t pairs = wire_read_map(&details);
    for (uint32_t i = 0; i < pairs && !details.failed; i++) {
        if (bytes_equal(wire_read_text(&details), bytes_text("applied"))) {
            enum wire_kind kind;
            return wire_peek(&details, &kind) && kind == WIRE_BOOLEAN;
        }
        (void)wire_skip(&details, NULL);
    }
    return false;
}

/* Reads the map of details twice: for the keys of `place`, and for those of the error. */
bool
wire_read_failure(struct wire_reader *reader, struct arena *arena, struct wire_failure *failure_out)
{
    *failure_out = (struct wire_failure){0};
    if (wire_read_nil(reader)) {
        return true;
    }
    uint32_t count = wire_read_array(reader);
    if (reader->failed || count < 3) {
        reader->failed = true;
        return false;
    }
    failure_out->error = error_of_number(wire_read_integer(reader));
    failure_out->message = wire_read_text(reader);
    struct wire_reader again = *reader;
    failure_out->unknown_effect = !has_applied(*reader);
    struct fields own = failure_fields(failure_out->error);
    bool valid = !reader->failed && record_read(&again, ALL(place), NULL, failure_out);
    valid = valid && (own.count == 0 ? wire_skip(reader, NULL)
                                     : record_read(reader, own, arena, failure_out));
    for (uint32_t i = 3; i < count && valid; i++) {
        valid = wire_skip(reader, NULL);
    }
    reader->failed = reader->failed || !valid;
    return valid;
}

/* -- Sentences -- */

/* Expands to the two arguments of %.*s. They print at most 64 bytes of a string, or `otherwise` if
 * it is missing. */
#define SHOWN(text, otherwise)                                                                     \
    (int)((text).data == NULL ? sizeof(otherwise) - 1 : wire_cut_text((text), 64).size),           \
        (text).data == NULL ? (otherwise) : (const char *)(text).data

static int
attribute_sentence(const struct wire_failure *f, char *out, size_t size)
{
    static const struct {
        const char *why, *format;
    } sentences[] = {
        {"missing", "The attribute `%.*s` is required here, but missing."},
        {"type", "The attribute `%.*s` does not have the type that the machine declares."},
        {"enum", "The attribute `%.*s` must be one of the values that the machine declares."},
        {"immutable", "The attribute `%.*s` is immutable and already set."},
        {"not_accepted", "The event does not accept the attribute `%.*s`."},
        {"undeclared", "The machine does not declare an attribute `%.*s`."},
        {"has", "An order must have the attribute `%.*s` in the new state."},
        {"min", "The attribute `%.*s` would be below its minimum."},
        {"max", "The attribute `%.*s` would be above its maximum."},
    };
    for (size_t i = 0; i < sizeof sentences / sizeof sentences[0]; i++) {
        if (bytes_equal(f->why, bytes_text(sentences[i].why))) {
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral"
            return snprintf(out, size, sentences[i].format, SHOWN(f->attribute, "?"));
#pragma GCC diagnostic pop
        }
    }
    return snprintf(out, size, "The attribute `%.*s` is invalid.", SHOWN(f->attribute, "?"));
}

/* Writes the message for a reused request id. It names the event of the earlier request with this
 * id, if that event is known. */
static int
reused_sentence(const struct wire_failure *f, char *out, size_t size)
{
    char time[32];
    time_t seconds = (time_t)(f->at / 1000000);
    struct tm utc;
    if (f->reason.data != NULL) {
        return snprintf(out, size,
                        "This request was executed at seq %llu, and then undone. To execute it "
                        "again, use a new request id.",
                        (unsigned long long)f->seq);
    }
    if (f->event.data == NULL) {
        return snprintf(out, size, "The request id was used for another request, at seq %llu.",
                        (unsigned long long)f->seq);
    }
    (void)gmtime_r(&seconds, &utc);
    (void)strftime(time, sizeof time, "%Y-%m-%dT%H:%M:%SZ", &utc);
    return snprintf(out, size,
                    "The request id was used for another request: `%.*s` at %s, seq %llu.",
                    SHOWN(f->event, "?"), time, (unsigned long long)f->seq);
}

static int
transition_sentence(const struct wire_failure *f, char *out, size_t size)
{
    if (f->when.data == NULL) {
        return snprintf(out, size, "The state `%.*s` does not accept the event `%.*s`.",
                        SHOWN(f->from, "?"), SHOWN(f->event, "?"));
    }
    char absent[QO_NAME_MAX + 32] = "";
    if (f->attribute.data != NULL) {
        (void)snprintf(absent, sizeof absent, ", and `%.*s` is absent", SHOWN(f->attribute, "?"));
    }
    const struct bytes when = wire_cut_text(f->when, QO_ERROR_MESSAGE_MAX);
    if (f->from.size == 0) {
        return snprintf(out, size, "An order can be created only when %.*s%s.", BYTES_FORMAT(when),
                        absent);
    }
    return snprintf(out, size, "The state `%.*s` accepts the event `%.*s` only when %.*s%s.",
                    SHOWN(f->from, "?"), SHOWN(f->event, "?"), BYTES_FORMAT(when), absent);
}

static int
forbidden_sentence(const struct wire_failure *f, char *out, size_t size)
{
    if (bytes_equal(f->needs, bytes_text("machine"))) {
        return snprintf(out, size, "The token does not cover orders of this machine.");
    }
    if (bytes_equal(f->needs, bytes_text("tls"))) {
        return snprintf(out, size, "This node accepts TLS connections only.");
    }
    if (!f->has_roles) {
        return snprintf(out, size, "This needs the permission `%.*s`.", SHOWN(f->needs, "?"));
    }
    return f->roles.count == 0
               ? snprintf(out, size, "No client may send this event.")
               : snprintf(out, size, "This needs the role `%.*s`%s.", SHOWN(f->roles.items[0], "?"),
                          f->roles.count > 1 ? " or another role that the event allows" : "");
}

static int
conflict_sentence(const struct wire_failure *f, char *out, size_t size)
{
    if (f->has_capacity && f->resource.data != NULL) {
        return snprintf(out, size, "The capacity of `%.*s` is %lld, not as expected.",
                        SHOWN(f->resource, "?"), (long long)f->capacity);
    }
    if (f->has_capacity) {
        return snprintf(out, size, "The capacity is %lld, not as expected.",
                        (long long)f->capacity);
    }
    return snprintf(out, size, "The order is in state `%.*s` at version %llu, not as expected.",
                    SHOWN(f->state, "?"), (unsigned long long)f->version);
}

static int
insufficient_sentence(const struct wire_failure *f, char *out, size_t size)
{
    if (f->field.size > 0) { /* `removes` may also take units that orders hold. */
        return snprintf(out, size, "The capacity of `%.*s` is only %lld.", SHOWN(f->resource, "?"),
                        (long long)f->available);
    }
    if (f->available <= 0) {
        return snprintf(out, size, "`%.*s` is not available.", SHOWN(f->resource, "?"));
    }
    return snprintf(out, size, "Only %lld of `%.*s` are available.", (long long)f->available,
                    SHOWN(f->resource, "?"));
}

/* Writes the message for a method or parameter that needs a higher cluster level. An older release,
 * which does not know the method or parameter, returns the same error code. Only `reason` and this
 * sentence show that the level is the cause. */
static int
level_sentence(const struct wire_failure *f, char *out, size_t size)
{
    struct bytes what = f->error == QO_UNKNOWN_METHOD ? f->method : f->field;
    return snprintf(out, size,
                    "`%.*s` needs a higher cluster level: run `quorderctl cluster upgrade`. That "
                    "cannot be undone.",
                    SHOWN(what, "?"));
}

static int
failure_sentence(const struct wire_failure *f, char *out, size_t size)
{
    switch (f->error) {
    case QO_BAD_REQUEST:
        return f->has_limit ? snprintf(out, size, "`%.*s` must be at most %lld.",
                                       SHOWN(f->field, "message"), (long long)f->limit)
                            : snprintf(out, size, "`%.*s` is invalid.", SHOWN(f->field, "message"));
    case QO_UNKNOWN_METHOD:
        return snprintf(out, size, "Unknown method `%.*s`.", SHOWN(f->method, "?"));
    case QO_UNAUTHORIZED:
        return snprintf(out, size, "The token is missing or invalid.");
    case QO_FORBIDDEN:
        return forbidden_sentence(f, out, size);
    case QO_NOT_FOUND:
        return snprintf(out, size, "The %.*s does not exist.", SHOWN(f->what, "object"));
    case QO_ALREADY_EXISTS:
        return snprintf(out, size, "The order already exists, in state `%.*s` at version %llu.",
                        SHOWN(f->state, "?"), (unsigned long long)f->version);
    case QO_INVALID_TRANSITION:
        return transition_sentence(f, out, size);
    case QO_VERSION_CONFLICT:
        return conflict_sentence(f, out, size);
    case QO_INVALID_ATTRIBUTE:
        return attribute_sentence(f, out, size);
    case QO_NOT_UNIQUE:
        return snprintf(out, size, "The value of `%.*s` is in use by the order `%.*s`.",
                        SHOWN(f->attribute, "?"), SHOWN(f->held_by, "?"));
    case QO_REQUEST_ID_REUSED:
        return reused_sentence(f, out, size);
    case QO_RESOURCE_TAKEN:
        if (f->held_by.data == NULL) { /* Its capacity is 0. */
            return snprintf(out, size, "`%.*s` is not available.", SHOWN(f->resource, "?"));
        }
        return snprintf(out, size, "The resource `%.*s` is held by `%.*s`.",
                        SHOWN(f->resource, "?"), SHOWN(f->held_by, "?"));
    case QO_INSUFFICIENT:
        return insufficient_sentence(f, out, size);
    case QO_INVALID_MACHINE:
        return snprintf(out, size, "Line %u, column %u: %.*s", f->line, f->column,
                        (int)wire_cut_text(f->why, QO_ERROR_MESSAGE_MAX).size,
                        f->why.data == NULL ? "" : (const char *)f->why.data);
    case QO_POSITION_LOST:
        return snprintf(out, size,
                        "The feed no longer has this position: epoch %llu begins at seq %llu.",
                        (unsigned long long)f->epoch, (unsigned long long)f->first_seq);
    case QO_NEEDS_CONSENT:
        return snprintf(out, size, "This needs `accept` with the hazard `%.*s`: %.*s.",
                        SHOWN(f->kind, "?"), (int)wire_cut_text(f->why, QO_ERROR_MESSAGE_MAX).size,
                        f->why.data == NULL ? "" : (const char *)f->why.data);
    case QO_NOT_LEADER:
        return snprintf(out, size, "This node is not the leader; the leader is %.*s.",
                        SHOWN(f->leader, "unknown"));
    case QO_UNAVAILABLE:
        return snprintf(out, size, "No leader or no majority is reachable; nothing was changed.");
    case QO_UNKNOWN_OUTCOME:
        return snprintf(
            out, size,
            "The outcome is unknown: retry the request with the same request id to find out.");
    case QO_TIMEOUT:
        return snprintf(out, size, "The request timed out; nothing was changed.");
    case QO_OVERLOADED:
        return snprintf(out, size, "The node is overloaded (%.*s); retry in %u ms.",
                        SHOWN(f->reason, "queue"), f->retry_after_ms);
    case QO_OK:
    case QO_INTERNAL:
        break;
    }
    return snprintf(out, size, "Internal error; the node has logged the cause.");
}

void
wire_failure_sentence(const struct wire_failure *failure, char *out)
{
    QO_PRE(failure->error != QO_OK);
    char whole[640];
    bool of_level = (failure->error == QO_BAD_REQUEST || failure->error == QO_UNKNOWN_METHOD) &&
                    failure->reason.data != NULL;
    int size = failure->order.data == NULL
                   ? 0
                   : snprintf(whole, sizeof whole, "Order `%.*s`: ", SHOWN(failure->order, "?"));
    size += (of_level ? level_sentence : failure_sentence)(failure, whole + size,
                                                           sizeof whole - (size_t)size);
    QO_ASSERT(size > 0 && (size_t)size < sizeof whole);
    struct bytes cut = wire_cut_text(bytes_make(whole, (size_t)size), QO_ERROR_MESSAGE_MAX);
    memcpy(out, cut.data, cut.size);
    out[cut.size] = '\0';
}
