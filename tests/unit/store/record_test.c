/*
 * Goal: the records of orders and events are decoded as they were encoded, and other bytes are
 * rejected.
 * Method: random records and events of all sizes; for some, each truncation and each flipped byte.
 */
#include "support/test.h"

#include <string.h>

#include "store/record.h"
#include "support/seed.h"

enum { ROUNDS = 2000 };

static void
fill(uint64_t *prng, void *out, size_t size)
{
    uint8_t *at = out;
    for (size_t i = 0; i < size; i++) {
        at[i] = (uint8_t)seed_next(prng);
    }
}

/* `min` to `max` random bytes in `memory`. */
static struct bytes
random_bytes(uint64_t *prng, uint8_t *memory, size_t min, size_t max)
{
    size_t size = min + (size_t)seed_below(prng, max - min + 1);
    fill(prng, memory, size);
    return bytes_make(memory, size);
}

struct order_input {
    struct order_record record;
    uint8_t attributes[300];
};

static void
random_order(uint64_t *prng, struct order_input *input)
{
    struct order_record *record = &input->record;
    *record = (struct order_record){0};
    /* Versions of all magnitudes, from 1 to 2^64 - 1. */
    record->version = (seed_next(prng) >> seed_below(prng, 64)) | 1;
    record->definition = (uint16_t)seed_next(prng);
    record->state = (uint16_t)seed_next(prng);
    record->seq = record->version + (UINT64_MAX - record->version) / 2;
    record->created_at = (int64_t)seed_next(prng);
    record->updated_at = (int64_t)seed_next(prng);
    record->entered_seq = seed_below(prng, record->seq) + 1;
    record->entered_version = seed_below(prng, record->version) + 1;
    record->entered_at = (int64_t)seed_next(prng);
    record->deadline = (int64_t)seed_next(prng);
    fill(prng, &record->chain, sizeof record->chain);
    for (uint64_t version = record->version; version > 0; version &= version - 1) {
        record->prefixes_count++;
    }
    for (uint32_t i = 0; i < record->prefixes_count; i++) {
        record->prefixes[record->prefixes_count - 1 - i] = record->seq - i;
    }
    bool all_set = seed_below(prng, 2) == 0;
    for (uint64_t slot = 0; slot < QO_FINGERPRINTS_MAX; slot++) {
        bool possible = record->version >= 32 || (slot >= 1 && slot <= record->version);
        if (possible && (all_set || seed_below(prng, 2) == 0)) {
            record->fingerprints_set |= UINT32_C(1) << slot;
            record->fingerprints[slot] = (uint32_t)seed_next(prng);
        }
    }
    record->attributes = seed_below(prng, 4) == 0
                             ? BYTES_NONE
                             : random_bytes(prng, input->attributes, 1, sizeof input->attributes);
}

/* Both formats of an order's record. */
typedef void encode_fn(const struct order_record *record, struct buf *out);
static encode_fn *const formats[] = {order_record_encode, order_record_pack};

/* Sets the numbers to values that occur in practice. Without this call they are random. */
static void
set_realistic_numbers(uint64_t *prng, struct order_record *record)
{
    record->definition %= 3;
    record->state %= 5;
    record->created_at = INT64_C(1700000000000000) + (int64_t)seed_below(prng, 1u << 30);
    record->updated_at = record->created_at + (int64_t)seed_below(prng, 1u << 30);
    record->entered_at = record->updated_at;
    record->deadline =
        seed_below(prng, 2) == 0 ? 0 : record->entered_at + (int64_t)seed_below(prng, 1u << 31);
}

static void
decodes_an_order_as_encoded(void **state)
{
    uint64_t prng = seed_init();
    struct buf first = {0}, second = {0};
    (void)state;
    for (uint32_t round = 0; round < ROUNDS; round++) {
        struct order_input input;
        struct order_record decoded;
        encode_fn *encode = formats[round % 2];
        random_order(&prng, &input);
        if (seed_below(&prng, 2) == 0) {
            set_realistic_numbers(&prng, &input.record);
        }
        buf_clear(&first);
        buf_clear(&second);
        encode(&input.record, &first);
        assert_true(order_record_decode(buf_bytes(&first), &decoded));
        assert_true(bytes_equal(decoded.attributes, input.record.attributes));
        assert_int_equal(decoded.definition, input.record.definition);
        assert_int_equal(decoded.state, input.record.state);
        assert_int_equal(decoded.version, input.record.version);
        assert_int_equal(decoded.seq, input.record.seq);
        assert_int_equal(decoded.created_at, input.record.created_at);
        assert_int_equal(decoded.updated_at, input.record.updated_at);
        assert_int_equal(decoded.entered_seq, input.record.entered_seq);
        assert_int_equal(decoded.entered_version, input.record.entered_version);
        assert_int_equal(decoded.entered_at, input.record.entered_at);
        assert_int_equal(decoded.deadline, input.record.deadline);
        assert_memory_equal(&decoded.chain, &input.record.chain, sizeof decoded.chain);
        assert_int_equal(decoded.fingerprints_set, input.record.fingerprints_set);
        assert_memory_equal(decoded.fingerprints, input.record.fingerprints,
                            sizeof decoded.fingerprints);
        assert_memory_equal(decoded.prefixes, input.record.prefixes,
                            8 * (size_t)decoded.prefixes_count);
        /* If encoding gives the same bytes again, all other fields were decoded correctly, too. */
        encode(&decoded, &second);
        assert_true(bytes_equal(buf_bytes(&first), buf_bytes(&second)));
    }
    buf_free(&first);
    buf_free(&second);
}

struct event_input {
    struct event_record event;
    uint8_t id[QO_ID_MAX], request_id[QO_REQUEST_ID_MAX], trace[QO_TRACE_MAX];
    uint8_t actor[QO_ACTOR_MAX], reason[QO_REASON_MAX], attributes[400], held[400];
};

static struct bytes
random_bytes_or_none(uint64_t *prng, uint8_t *memory, size_t min, size_t max)
{
    return seed_below(prng, 3) == 0 ? BYTES_NONE : random_bytes(prng, memory, min, max);
}

static void
random_event(uint64_t *prng, struct event_input *input)
{
    uint64_t version = (seed_next(prng) >> seed_below(prng, 64)) | 1;
    version &= ~(seed_next(prng) & 1); /* Makes half of the versions even. */
    version += version == 0;
    uint64_t seq = 4096 + (seed_next(prng) >> 1);
    input->event = (struct event_record){
        .seq = seq,
        .kind = EVENT_KIND_ORDER,
        .timer = seed_below(prng, 2) == 0,
        .operation = (uint16_t)seed_below(prng, 1024),
        .operations = 1024,
        .epoch = (uint32_t)seed_next(prng),
        .definition = (uint16_t)seed_next(prng),
        .event = (uint16_t)seed_next(prng),
        .from = (uint16_t)seed_next(prng),
        .to = (uint16_t)seed_next(prng),
        .shard = (uint8_t)seed_next(prng),
        .version = version,
        .at = (int64_t)seed_next(prng),
        .prev = version == 1 ? 0 : seq - 1,
        .jump = (version & (version - 1)) == 0 ? 0 : seq - 2,
        .entered_seq = seed_below(prng, seq),
        .entered_at = (int64_t)seed_next(prng),
        .deadline = (int64_t)seed_next(prng),
        .id = random_bytes(prng, input->id, 1, sizeof input->id),
        .request_id = random_bytes_or_none(prng, input->request_id, 1, sizeof input->request_id),
        .trace = random_bytes_or_none(prng, input->trace, 0, sizeof input->trace),
        .actor = random_bytes_or_none(prng, input->actor, 0, sizeof input->actor),
        .reason = random_bytes_or_none(prng, input->reason, 0, sizeof input->reason),
        .attributes = random_bytes_or_none(prng, input->attributes, 2, sizeof input->attributes),
        .held = random_bytes_or_none(prng, input->held, 2, sizeof input->held),
    };
    fill(prng, &input->event.content, sizeof input->event.content);
    fill(prng, &input->event.chain, sizeof input->event.chain);
}

/* Compares the bytes. Absent and empty bytes are different here. */
static void
assert_same(struct bytes got, struct bytes want)
{
    assert_true(bytes_equal(got, want));
    assert_int_equal(got.data == NULL, want.data == NULL);
}

static void
decodes_an_event_as_encoded(void **state)
{
    uint64_t prng = seed_init();
    struct buf first = {0}, second = {0};
    (void)state;
    for (uint32_t round = 0; round < ROUNDS; round++) {
        struct event_input input;
        struct event_record decoded;
        random_event(&prng, &input);
        buf_clear(&first);
        buf_clear(&second);
        event_record_encode(&input.event, &first);
        assert_true(event_record_decode(input.event.seq, buf_bytes(&first), &decoded));
        assert_int_equal(decoded.seq, input.event.seq);
        assert_int_equal(decoded.jump, input.event.jump);
        assert_same(decoded.id, input.event.id);
        assert_same(decoded.request_id, input.event.request_id);
        assert_same(decoded.trace, input.event.trace);
        assert_same(decoded.actor, input.event.actor);
        assert_same(decoded.reason, input.event.reason);
        assert_same(decoded.attributes, input.event.attributes);
        assert_same(decoded.held, input.event.held);
        event_record_encode(&decoded, &second);
        assert_true(bytes_equal(buf_bytes(&first), buf_bytes(&second)));
        /* Decoding must fail if the caller passes the seq of another event. */
        assert_false(event_record_decode(input.event.seq + 1, buf_bytes(&first), &decoded));
    }
    buf_free(&first);
    buf_free(&second);
}

static bool
decodes(bool event, uint64_t seq, struct bytes bytes)
{
    struct order_record order_out;
    struct event_record event_out;
    return event ? event_record_decode(seq, bytes, &event_out)
                 : order_record_decode(bytes, &order_out);
}

/* Decodes a copy in memory of exactly `size` bytes: the sanitizer detects reads past the end. */
static void
assert_refused(bool event, uint64_t seq, const uint8_t *data, size_t size)
{
    uint8_t *copy = mem_alloc(size);
    memcpy(copy, data, size);
    bool decoded = decodes(event, seq, bytes_make(copy, size));
    mem_free(copy);
    assert_false(decoded);
}

static void
rejects_truncated_and_changed_bytes(void **state)
{
    uint64_t prng = seed_init();
    struct buf encoded = {0};
    (void)state;
    for (uint32_t round = 0; round < 40; round++) {
        struct order_input order;
        struct event_input event;
        bool is_event = round % 2 == 0;
        random_order(&prng, &order);
        random_event(&prng, &event);
        buf_clear(&encoded);
        if (is_event) {
            event_record_encode(&event.event, &encoded);
        } else {
            formats[round / 2 % 2](&order.record, &encoded);
        }
        uint64_t seq = event.event.seq;
        assert_true(decodes(is_event, seq, buf_bytes(&encoded)));
        for (size_t size = 0; size < encoded.size; size++) {
            assert_refused(is_event, seq, encoded.data, size);
            uint8_t flip = (uint8_t)(1 + seed_below(&prng, 255));
            encoded.data[size] ^= flip;
            assert_refused(is_event, seq, encoded.data, encoded.size);
            encoded.data[size] ^= flip;
        }
        buf_put_u8(&encoded, 0);
        assert_refused(is_event, seq, encoded.data, encoded.size);
    }
    buf_free(&encoded);
}

/* Decodes random bytes with a valid checksum, which only an error in the program could write. The
 * sanitizer detects reads past the end. */
static void
stays_within_random_bytes_with_a_valid_checksum(void **state)
{
    uint64_t prng = seed_init();
    uint32_t decoded = 0;
    (void)state;
    for (uint32_t round = 0; round < ROUNDS; round++) {
        enum { CHECKED_FROM = 5 };
        size_t size = CHECKED_FROM + 1 + (size_t)seed_below(&prng, 200);
        uint8_t *record = mem_alloc(size);
        struct order_record order;
        fill(&prng, record, size);
        record[0] = 2;
        record[CHECKED_FROM] &= 3;
        put_le32(record + 1, ~hash_crc32c(bytes_make(record + CHECKED_FROM, size - CHECKED_FROM)));
        decoded += order_record_decode(bytes_make(record, size), &order);
        mem_free(record);
    }
    assert_true(decoded < ROUNDS / 10);
}

static bool
same_hash(struct sha256 a, struct sha256 b)
{
    return memcmp(&a, &b, sizeof a) == 0;
}

static void
the_chain_hash_covers_every_field(void **state)
{
    uint64_t prng = seed_init();
    struct event_input input;
    struct sha256 before = {{1, 2, 3}}, other = {{1, 2, 4}};
    (void)state;
    random_event(&prng, &input);
    struct event_record *event = &input.event;
    event->version = 7;
    event->prev = event->seq - 1;
    event->jump = event->seq - 2;
    event->actor = event->reason = event->attributes = event->held = bytes_text("x");
    event->request_id = event->trace = bytes_text("y");
    struct sha256 chain = event_record_chain(event, before);
    assert_false(same_hash(chain, event_record_chain(event, other)));

#define CHANGED(field, value)                                                                      \
    do {                                                                                           \
        struct event_record changed = *event;                                                      \
        changed.field = (value);                                                                   \
        if (same_hash(chain, event_record_chain(&changed, before))) {                              \
            fail_msg("%s does not enter the chain", #field);                                       \
        }                                                                                          \
    } while (0)
    CHANGED(seq, event->seq + 1);
    CHANGED(timer, !event->timer);
    CHANGED(operation, event->operation == 0 ? 1 : 0);
    CHANGED(operations, 1025);
    CHANGED(epoch, event->epoch + 1);
    CHANGED(definition, (uint16_t)(event->definition + 1));
    CHANGED(event, (uint16_t)(event->event + 1));
    CHANGED(from, (uint16_t)(event->from + 1));
    CHANGED(to, (uint16_t)(event->to + 1));
    CHANGED(shard, (uint8_t)(event->shard + 1));
    CHANGED(version, 11);
    CHANGED(at, event->at ^ 1);
    CHANGED(prev, event->prev - 1);
    CHANGED(jump, event->jump - 1);
    CHANGED(entered_seq, event->entered_seq ^ 1);
    CHANGED(entered_at, event->entered_at ^ 1);
    CHANGED(deadline, event->deadline ^ 1);
    CHANGED(content.bytes[15], (uint8_t)(event->content.bytes[15] + 1));
    CHANGED(id, bytes_text("z"));
    CHANGED(request_id, BYTES_NONE);
    CHANGED(trace, BYTES_NONE);
    CHANGED(actor, BYTES_NONE);
    CHANGED(reason, bytes_text(""));
    CHANGED(attributes, bytes_text("zz"));
    CHANGED(held, BYTES_NONE);
#undef CHANGED

    /* The same characters, split into `actor` and `reason` differently, change the hash. */
    struct event_record moved = *event;
    moved.actor = bytes_text("xx");
    moved.reason = bytes_text("");
    assert_false(same_hash(chain, event_record_chain(&moved, before)));
    /* The hash does not depend on the `chain` that the event already has. */
    moved = *event;
    moved.chain.bytes[0]++;
    assert_true(same_hash(chain, event_record_chain(&moved, before)));
}

/* Computes the chain hash from the encoded event, as store/record.h defines it. */
static struct sha256
expected_chain(const struct event_record *event, struct sha256 before, struct bytes encoded)
{
    enum { BODY_AT = 5, SIZES = 4 * 4 };
    size_t personal_size =
        SIZES + event->actor.size + event->reason.size + event->attributes.size + event->held.size;
    const uint8_t *personal = encoded.data + encoded.size - personal_size;
    const uint8_t *body_end = personal - sizeof(struct sha256);
    struct sha256 hash = hash_sha256(bytes_make(personal, personal_size));
    uint8_t seq[8];
    put_le64(seq, event->seq);
    const struct bytes parts[] = {
        bytes_make(&before, sizeof before),
        bytes_make(seq, sizeof seq),
        bytes_make(encoded.data + BODY_AT, (size_t)(body_end - encoded.data) - BODY_AT),
        bytes_make(&hash, sizeof hash),
    };
    return hash_sha256_parts(parts, sizeof parts / sizeof parts[0]);
}

static void
the_chain_hash_contains_the_hash_of_the_personal_data(void **state)
{
    uint64_t prng = seed_init();
    struct buf encoded = {0};
    (void)state;
    for (uint32_t round = 0; round < 2; round++) {
        struct event_input input;
        struct sha256 before = {{1, 2, 3}};
        random_event(&prng, &input);
        struct event_record *event = &input.event;
        struct bytes personal = round == 0 ? BYTES_NONE : bytes_text("x");
        event->actor = event->reason = event->attributes = event->held = personal;
        buf_clear(&encoded);
        struct sha256 chain = event_record_append(event, before, &encoded);
        assert_true(same_hash(chain, expected_chain(event, before, buf_bytes(&encoded))));
        assert_true(same_hash(chain, event_record_chain(event, before)));
    }
    buf_free(&encoded);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(decodes_an_order_as_encoded),
        cmocka_unit_test(decodes_an_event_as_encoded),
        cmocka_unit_test(rejects_truncated_and_changed_bytes),
        cmocka_unit_test(stays_within_random_bytes_with_a_valid_checksum),
        cmocka_unit_test(the_chain_hash_covers_every_field),
        cmocka_unit_test(the_chain_hash_contains_the_hash_of_the_personal_data),
    };
    return cmocka_run_group_tests_name("store/record", tests, NULL, NULL);
}
