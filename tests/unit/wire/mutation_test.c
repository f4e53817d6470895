/*
 * Goal: no bytes from a socket harm a node. Each stream is decoded or rejected, and decoded
 * requests are valid.
 * Method: 100,000 streams of random bytes and of valid requests in which bytes were changed,
 * removed, repeated, inserted or mixed. Each must have the properties of property.h.
 */
#include "support/test.h"

#include "common/level.h"
#include "notation.h"
#include "support/seed.h"
#include "unit/wire/property.h"

enum { STREAMS = SEED_ROUNDS(100000) };

static const char *const seeds[] = {
    "[0, 1, 'ping', []]",
    "[0, 7, 'hello', [{'protocol': 1, 'client': 'c'}]]",
    "[0, 7, 'order.create', [{'id': 'a', 'machine': 'm', 'machine_version': 1, 'attributes': {'b': "
    "[1, 2.5, {'y': nil, 'x': 'z'}], 'a': 'text'}, 'actor': 'me', 'request_id': 'r'}]]",
    "[0, 300, 'order.transition', [{'id': 'a', 'event': 'e', 'expect_version': 3, 'attributes': "
    "{'n': 5.0, 'm': -7, 'o': true}, 'request_id': '0123456789abcdef', 'trace': 't'}]]",
    "[0, 70000, 'order.batch', [{'atomic': true, 'request_id': 'q', 'operations': [{'op': "
    "'create', "
    "'id': 'a', 'machine': 'm'}*3, {'op': 'transition', 'id': 'a', 'event': 'e'}]}]]",
    "[0, 7, 'order.batch', [{'atomic': false, 'operations': [{'op': 'create', 'id': 'a', "
    "'machine': "
    "'m', 'request_id': 'q', 'attributes': {'k': {'b': 1, 'a': 2}}}]}]]",
    "[0, 7, 'order.list', [{'machine': 'm', 'attribute': 'a', 'value': {'b': 1, 'a': [nil]}}]]",
    "[0, 7, 'order.get_many', [{'ids': ['a', 'b'], 'min_seq': 5, 'consistency': 'local'}]]",
    "[0, 7, 'feed.read', [{'from_seq': 3, 'shards': [1, 2], 'machines': ['b', 'a'], 'limit': 9}]]",
    "[2, 'feed.credit', [{'subscription': 1, 'credit': 5}]]",
    "[0, 7, 'machine.put', [{'source': 'machine: m'}]]",
    "[0, 7, 'order.transition', [{'id': 'a', 'event': 'e', 'first_of': {'d': ['x', 'y']}}]]",
    "[0, 7, 'resource.put', [{'kind': 'k', 'name': 'n', 'capacity': 5, 'expect_capacity': 0}]]",
    "[0, 7, 'resource.get', [{'kind': 'k', 'names': ['n', 'm'], 'consistency': 'local'}]]",
    "[0, 7, 'order.list', [{'machine': 'm', 'match': {'c': 'x', 'n': 5}, 'states': ['B', 'A']}]]",
    "[0, 7, 'order.take', [{'machine': 'm', 'state': 'A', 'event': 'e', 'match': {'c': 'x'}, "
    "'attributes': {'a': 1}, 'actor': 'w', 'limit': 2, 'wait_ms': 9}]]",
    "[0, 7, 'feed.read', [{'ids': ['b', 'a', 'b']}]]",
    "{'id': 'a', 'cause': {'id': 'b', 'seq': 5}, 'resources': {'k': {'n': -1}}, 'not_done': []}",
    "{'id': 'a', 'attributes': {'a': 1, 'b': [2]}, 'allowed': ['x'], 'deadline': {'at': 5}}",
    "[1, 7, [100, 'x', {'code': 'bad_request', 'applied': false, 'field': 'f', 'index': 3}], nil]",
};
enum { SEEDS = sizeof seeds / sizeof seeds[0] };

static struct buf valid[SEEDS];

static void
mutate(struct buf *stream, uint64_t *seed)
{
    static const uint8_t heads[] = {0x00, 0x7f, 0x80, 0x8f, 0x90, 0x9f, 0xa0, 0xbf, 0xc0, 0xc1,
                                    0xc2, 0xc4, 0xc6, 0xc7, 0xc9, 0xca, 0xcb, 0xcf, 0xd3, 0xd4,
                                    0xd8, 0xd9, 0xdb, 0xdc, 0xdd, 0xde, 0xdf, 0xe0, 0xff};
    if (stream->size == 0) {
        return;
    }
    size_t at = seed_below(seed, stream->size);
    size_t size = 1 + seed_below(seed, stream->size - at < 16 ? stream->size - at : 16);
    switch (seed_below(seed, 6)) {
    case 0: /* A bit. */
        stream->data[at] = (uint8_t)(stream->data[at] ^ (1u << seed_below(seed, 8)));
        break;
    case 1: /* Another type byte of MessagePack. */
        stream->data[at] = heads[seed_below(seed, sizeof heads)];
        break;
    case 2: /* Truncated. */
        stream->size = at;
        break;
    case 3: /* A piece removed. */
        memmove(stream->data + at, stream->data + at + size, stream->size - at - size);
        stream->size -= size;
        break;
    case 4: /* A piece repeated. */
        (void)buf_reserve(stream, size);
        memmove(stream->data + at + size, stream->data + at, stream->size - at);
        stream->size += size;
        break;
    default: /* A piece replaced by one of another message. */
        for (size_t i = 0; i < size; i++) {
            const struct buf *other = &valid[(at + size) % SEEDS];
            stream->data[at + i] = other->data[(at * 7 + i) % other->size];
        }
        break;
    }
}

static void
survives_mutated_streams(void **state)
{
    uint64_t seed = seed_init();
    struct wire_property property = {0};
    struct buf stream = {0};
    (void)state;
    for (int n = 0; n < STREAMS; n++) {
        const struct buf *base = &valid[seed_below(&seed, SEEDS)];
        buf_clear(&stream);
        buf_append(&stream, base->data, base->size);
        if (seed_below(&seed, 10) == 0) { /* Replaces all bytes but the first by random ones. */
            for (size_t i = 1; i < stream.size; i++) {
                stream.data[i] = (uint8_t)seed_next(&seed);
            }
        }
        for (uint64_t changes = seed_below(&seed, 5); changes > 0; changes--) {
            mutate(&stream, &seed);
        }
        property.decoder.level = LEVEL_NEWEST;
        wire_property_stream(&property, buf_bytes(&stream));
    }
    /* If nearly all or no streams were valid, the mutations would test nothing. */
    assert_true(property.taken > STREAMS / 20 && property.refused > STREAMS / 20);
    wire_property_free(&property);
    buf_free(&stream);
}

static int
make_valid(void **state)
{
    (void)state;
    for (size_t i = 0; i < SEEDS; i++) {
        notation_put(&valid[i], seeds[i]);
    }
    return 0;
}

static int
free_valid(void **state)
{
    (void)state;
    for (size_t i = 0; i < SEEDS; i++) {
        buf_free(&valid[i]);
    }
    return 0;
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(survives_mutated_streams),
    };
    return cmocka_run_group_tests_name("wire/mutation", tests, make_valid, free_valid);
}
