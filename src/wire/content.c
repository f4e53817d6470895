/* See wire_content_of_operation() in wire/request.h. Thread: any; pure.
 *
 * The "content" of a request is a hash of its method and parameters. They are hashed in a canonical
 * encoding, with sorted keys for example, so that equal requests have equal hashes. The history of
 * an order stores this hash, so that members can recognise a repeated request. The encoding in this
 * file must therefore never change. Otherwise, members would reject repeats of earlier requests
 * with `request_id_reused`. tests/unit/wire/content_test.c checks it against known digests. */
#include "canonical.h"
#include "common/assert.h"
#include "common/hash.h"
#include "common/limits.h"
#include "wire/request.h"
#include "wire/writer.h"

static void
put_attribute_value(struct buf *buf, const struct attribute *attribute)
{
    if (attribute->type == VALUE_NUMBER) {
        double number = value_number(attribute->value);
        if (canonical_whole(number)) {
            wire_put_integer(buf, (int64_t)number);
            return;
        }
    }
    wire_put_object(buf, attribute->value);
}

static void
put_attributes(struct buf *buf, struct bytes list)
{
    struct attributes_iterator iterator = attributes_begin(list);
    struct attribute attribute;
    wire_put_map(buf, iterator.left);
    while (attributes_next(&iterator, &attribute)) {
        wire_put_text(buf, attribute.name);
        put_attribute_value(buf, &attribute);
    }
}

#define PUT_IF(there, buf, key, put)                                                               \
    do {                                                                                           \
        if (there) {                                                                               \
            wire_put_key(buf, key);                                                                \
            put;                                                                                   \
        }                                                                                          \
    } while (0)

/* Writes the parameters of one operation, with sorted keys. */
static void
put_operation(struct buf *buf, const struct wire_operation *o, bool in_batch)
{
    bool creates = o->kind == WIRE_CREATE, amends = o->kind == WIRE_AMEND;
    bool attributes = attributes_count(o->attributes) > 0;
    bool expect_version = !creates && o->has_expect_version;
    bool machine_version = (creates || amends) && o->has_machine_version;
    bool expect_state = !creates && o->expect_state.data != NULL;
    bool first_of = attributes_count(o->first_of) > 0;
    bool capacities = attributes_count(o->expect_capacity) > 0;
    bool state = o->state.data != NULL;
    bool since = o->since != 0, created = o->created != 0;
    uint32_t pairs = 1u /* id */ + !amends /* machine or event */ + state + in_batch + attributes +
                     expect_version + machine_version + expect_state + first_of + since + created +
                     capacities + (o->undoes != 0) + o->migration + (o->actor.data != NULL) +
                     (o->reason.data != NULL);
    wire_put_map(buf, pairs);
    PUT_IF(o->actor.data != NULL, buf, "actor", wire_put_text(buf, o->actor));
    PUT_IF(attributes, buf, "attributes", put_attributes(buf, o->attributes));
    PUT_IF(created, buf, "created_at", wire_put_natural(buf, o->created));
    PUT_IF(!creates && !amends, buf, "event", wire_put_text(buf, o->event));
    PUT_IF(capacities, buf, "expect_capacity", put_attributes(buf, o->expect_capacity));
    PUT_IF(expect_state, buf, "expect_state", wire_put_text(buf, o->expect_state));
    PUT_IF(expect_version, buf, "expect_version", wire_put_natural(buf, o->expect_version));
    PUT_IF(first_of, buf, "first_of", put_attributes(buf, o->first_of));
    PUT_IF(true, buf, "id", wire_put_text(buf, o->id));
    PUT_IF(creates, buf, "machine", wire_put_text(buf, o->machine));
    PUT_IF(machine_version, buf, "machine_version", wire_put_natural(buf, o->machine_version));
    PUT_IF(o->migration, buf, "migration", wire_put_boolean(buf, true));
    PUT_IF(in_batch, buf, "op", wire_put_text(buf, wire_operation_name(o->kind)));
    PUT_IF(o->reason.data != NULL, buf, "reason", wire_put_text(buf, o->reason));
    PUT_IF(since, buf, "since", wire_put_natural(buf, o->since));
    PUT_IF(state, buf, "state", wire_put_text(buf, o->state));
    PUT_IF(o->undoes != 0, buf, "undoes", wire_put_natural(buf, o->undoes));
}

static struct wire_content
hash_content(struct bytes canonical)
{
    struct sha256 hash = hash_sha256(canonical);
    struct wire_content content;
    memcpy(content.bytes, hash.bytes, sizeof content.bytes);
    return content;
}

struct wire_content
wire_content_of_operation(struct buf *scratch, const struct wire_operation *operation)
{
    buf_clear(scratch);
    wire_put_array(scratch, 2);
    wire_put_text(scratch,
                  wire_method_name(operation->kind == WIRE_CREATE  ? WIRE_ORDER_CREATE
                                   : operation->kind == WIRE_AMEND ? WIRE_ORDER_AMEND
                                                                   : WIRE_ORDER_TRANSITION));
    put_operation(scratch, operation, false);
    return hash_content(buf_bytes(scratch));
}

struct wire_content
wire_content_of_batch(struct buf *scratch, const struct wire_operation *operations, uint32_t count)
{
    QO_PRE(count >= 1 && count <= QO_OPERATIONS_MAX);
    buf_clear(scratch);
    wire_put_array(scratch, 2);
    wire_put_text(scratch, wire_method_name(WIRE_ORDER_BATCH));
    wire_put_map(scratch, 2);
    wire_put_key(scratch, "atomic");
    wire_put_boolean(scratch, true);
    wire_put_key(scratch, "operations");
    wire_put_array(scratch, count);
    for (uint32_t i = 0; i < count; i++) {
        put_operation(scratch, &operations[i], true);
    }
    return hash_content(buf_bytes(scratch));
}
