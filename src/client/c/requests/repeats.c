/* See repeats.h. Thread: one at a time. */
#include "requests/repeats.h"

#include "common/hash.h"
#include "requests/params.h"
#include "wire/reader.h"

bool
repeats_need_request_id(enum wire_repeat repeat)
{
    return repeat == WIRE_REPEAT_ORDER_REQUEST || repeat == WIRE_REPEAT_BATCH_REQUEST ||
           repeat == WIRE_REPEAT_CONSUMER_REQUEST;
}

/* Returns BYTES_NONE if the key is missing or its value is not a string. */
static struct bytes
find_string(struct bytes pairs, const char *key)
{
    struct bytes value = BYTES_NONE;
    (void)params_find(pairs, key, &value, NULL);
    struct wire_reader reader = wire_reader_of(value);
    return wire_read_text(&reader);
}

/* A collision only delays a refusal. */
static void
add_key(struct prepared *prepared, struct bytes scope, struct bytes id)
{
    if (id.data != NULL) {
        prepared->repeat_keys[prepared->repeat_keys_count++] =
            (hash_xxh64(scope) * 31) + hash_xxh64(id);
    }
}

static void
make_room(struct prepared *prepared, uint32_t count)
{
    prepared->repeat_keys = arena_alloc(&prepared->arena, (count + 1) * sizeof(uint64_t));
}

/* A batch that is made by name is atomic, and has its operations only as MessagePack. */
static void
add_keys_of_named_batch(struct prepared *prepared)
{
    struct bytes operations = BYTES_NONE, operation;
    (void)params_find(prepared->named.params, "operations", &operations, NULL);
    struct wire_reader list = wire_reader_of(operations);
    uint32_t count = wire_read_array(&list);
    count = count <= QO_OPERATIONS_MAX ? count : 0; /* Otherwise every node rejects the batch. */
    make_room(prepared, count);
    for (; count > 0 && wire_skip(&list, &operation); count--) {
        struct wire_reader map = wire_reader_of(operation);
        if (wire_read_map(&map) > 0) {
            struct bytes pairs = bytes_make(map.at, (size_t)(map.end - map.at));
            add_key(prepared, find_string(pairs, "id"), prepared->wire.request_id);
        }
    }
}

void
repeats_find_keys(struct prepared *prepared)
{
    const struct wire_request *wire = &prepared->wire;
    struct bytes params = prepared->named.params;
    enum wire_repeat repeat = wire_method_repeat(wire->method);
    bool is_of_consumer = repeat == WIRE_REPEAT_CONSUMER_REQUEST || repeat == WIRE_REPEAT_LEASE;
    if (prepared->named.method.data == NULL) {
        make_room(prepared, wire->operations_count);
        for (uint32_t i = 0; i < wire->operations_count; i++) {
            const struct wire_operation *operation = &wire->operations[i];
            add_key(prepared, operation->id,
                    wire->atomic ? wire->request_id : operation->request_id);
        }
    } else if (repeat == WIRE_REPEAT_BATCH_REQUEST) {
        add_keys_of_named_batch(prepared);
    } else { /* Also a method of a later release, if the program has set `request_id`. */
        make_room(prepared, 1);
        add_key(prepared, find_string(params, is_of_consumer ? "name" : "id"),
                repeat == WIRE_REPEAT_LEASE ? find_string(params, "lease") : wire->request_id);
    }
    prepared->is_deduplicated = prepared->repeat_keys_count > 0 || repeat == WIRE_REPEAT_IDEMPOTENT;
}
