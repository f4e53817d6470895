/* See op.h. Thread: main. */
#include "op.h"

#include <stdio.h>
#include <string.h>

#include "common/assert.h"
#include "common/hash.h"
#include "machine/machine.h"
#include "wire/writer.h"

/* Each character encodes 6 bits. All are printable, so request ids can be copied from a log. */
static const char alphabet[65] = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz._";

const char *
op_kind_name(enum op_kind kind)
{
    static const char *const names[] = {"transition", "create", "read", "refresh"};
    return names[kind];
}

/* Writes the lowest 6 * `count` bits as `count` characters. */
static void
put_characters(uint64_t bits, size_t count, char *out)
{
    for (size_t i = 0; i < count; i++, bits >>= 6) {
        out[i] = alphabet[bits & 63];
    }
}

void
op_request_id(const struct op_world *world, uint64_t number, char out[OP_REQUEST_ID_SIZE])
{
    static_assert(OP_NONCE_SIZE + 48 / 6 == OP_REQUEST_ID_SIZE,
                  "a request id is a nonce and a number");
    memcpy(out, world->nonce, OP_NONCE_SIZE);
    put_characters(number, OP_REQUEST_ID_SIZE - OP_NONCE_SIZE, out + OP_NONCE_SIZE);
}

static void
make_note(uint64_t seed, uint64_t number, char out[OP_NOTE_SIZE])
{
    uint64_t state = seed ^ (number << 16);
    put_characters(op_random(&state), 10, out);
    put_characters(op_random(&state), 10, out + 10);
    put_characters(op_random(&state), 10, out + 20);
    put_characters(op_random(&state), 2, out + 30);
}

/* The shop's ids are as long and as random as UUIDs, because counters would compress too well.
 * They differ between runs, even with the same seed. */
static uint64_t
shop_id_seed(const struct op_world *world)
{
    return hash_xxh64(bytes_make(world->nonce, OP_NONCE_SIZE));
}

static uint32_t
order_index(const struct op_world *world, const struct op *op, uint32_t part)
{
    uint32_t index = op->order + part * op_groups(world);
    QO_ASSERT(index < world->orders->count);
    return index;
}

/* Writes the id of the order of a part and returns it. */
static struct bytes
make_id(const struct op_world *world, const struct op *op, uint32_t part, char out[QO_ID_MAX])
{
    if (world->shop == NULL && op->kind != OP_CREATE) {
        return bytes_make(out, orders_id(world->orders, order_index(world, op, part), out));
    }
    size_t size = world->orders->prefix_size;
    memcpy(out, world->orders->prefix, size);
    out[size] = '+';
    if (world->shop != NULL) {
        make_note(shop_id_seed(world), op->life + part, out + size + 1);
        return bytes_make(out, size + 1 + OP_NOTE_SIZE);
    }
    op_request_id(world, op->number + part, out + size + 1);
    return bytes_make(out, size + 1 + OP_REQUEST_ID_SIZE);
}
static_assert(PREFIX_MAX + 1 + OP_NOTE_SIZE <= QO_ID_MAX, "the id of a new order fits");

/* Appends the beginning of a MessagePack-RPC request: `[0, msgid, method, [{`. The caller appends
 * `pairs` keys and values. */
static void
put_request_header(struct buf *out, uint32_t msgid, struct bytes method, uint32_t pairs)
{
    wire_put_array(out, 4);
    wire_put_natural(out, 0);
    wire_put_natural(out, msgid);
    wire_put_text(out, method);
    wire_put_array(out, 1);
    wire_put_map(out, pairs);
}

/* Returns the number of pairs that put_command() appends. */
static uint32_t
command_pairs(const struct op_world *world, const struct op *op)
{
    if (op->kind == OP_TRANSITION) {
        return 5;
    }
    return world->shop != NULL ? 4 : 3;
}

static void
put_shop_step(const struct op_world *world, const struct op *op, uint32_t part, struct buf *out)
{
    char note[OP_NOTE_SIZE];
    enum shop_step step = (enum shop_step)op->step;
    if (step == SHOP_CREATE) {
        wire_put_key(out, "machine");
        wire_put_key(out, SHOP_MACHINE);
    } else {
        wire_put_key(out, "event");
        wire_put_text(out, shop_event(step));
        wire_put_key(out, "expect_version");
        wire_put_natural(out, op->step);
    }
    wire_put_key(out, "attributes");
    make_note(world->seed, op->number + part, note);
    shop_put_attributes(world->shop, op->life + part, step, bytes_make(note, sizeof note), out);
    wire_put_key(out, "request_id");
    make_note(~shop_id_seed(world), op->number + part, note);
    wire_put_text(out, bytes_make(note, sizeof note));
}

/* Appends the parameters of a transition or a creation. */
static void
put_command(const struct op_world *world, const struct op *op, uint32_t part, struct buf *out)
{
    char id[QO_ID_MAX];
    char note[OP_NOTE_SIZE];
    char request_id[OP_REQUEST_ID_SIZE];
    wire_put_key(out, "id");
    wire_put_text(out, make_id(world, op, part, id));
    if (world->shop != NULL) {
        put_shop_step(world, op, part, out);
        return;
    }
    if (op->kind == OP_TRANSITION) {
        const struct order *order = &world->orders->items[order_index(world, op, part)];
        wire_put_key(out, "event");
        wire_put_text(out, world->cycle->steps[order->state].event);
        wire_put_key(out, "expect_version");
        wire_put_natural(out, order->version);
        wire_put_key(out, "attributes");
        wire_put_map(out, 1);
        wire_put_key(out, CYCLE_ATTRIBUTE);
        make_note(world->seed, op->number + part, note);
        wire_put_text(out, bytes_make(note, sizeof note));
    } else {
        wire_put_key(out, "machine");
        wire_put_text(out, world->cycle->name);
    }
    op_request_id(world, op->number + part, request_id);
    wire_put_key(out, "request_id");
    wire_put_text(out, bytes_make(request_id, sizeof request_id));
}

/* Appends the two parameters of order.batch. */
static void
put_batch(const struct op_world *world, const struct op *op, struct buf *out)
{
    wire_put_key(out, "atomic");
    wire_put_boolean(out, false);
    wire_put_key(out, "operations");
    wire_put_array(out, world->batch);
    for (uint32_t part = 0; part < world->batch; part++) {
        wire_put_map(out, 1 + command_pairs(world, op));
        wire_put_key(out, "op");
        wire_put_text(out, bytes_text(op_kind_name((enum op_kind)op->kind)));
        put_command(world, op, part, out);
    }
}

void
op_encode_hello(uint32_t msgid, const char *token, struct buf *out)
{
    put_request_header(out, msgid, bytes_text("hello"), token[0] != '\0' ? 2 : 1);
    wire_put_key(out, "client");
    wire_put_text(out, bytes_text("quorder-bench/" QO_TOOLS_VERSION));
    if (token[0] != '\0') {
        wire_put_key(out, "token");
        wire_put_text(out, bytes_text(token));
    }
}

void
op_encode(const struct op_world *world, const struct op *op, uint32_t msgid, struct buf *out)
{
    QO_PRE(op->number >> 48 == 0); /* Request ids contain only 48 bits. */
    uint32_t timeouts = world->timeout_ms != 0 ? 1 : 0;
    if (op->kind == OP_READ || op->kind == OP_REFRESH) {
        char id[QO_ID_MAX];
        bool is_local = op->kind == OP_READ && world->consistency == WIRE_LOCAL;
        put_request_header(out, msgid, bytes_text("order.get"), (is_local ? 2u : 1u) + timeouts);
        wire_put_key(out, "id");
        wire_put_text(out, make_id(world, op, op->part, id));
        if (is_local) {
            wire_put_key(out, "consistency");
            wire_put_key(out, "local");
        }
    } else if (world->batch > 0) {
        put_request_header(out, msgid, bytes_text("order.batch"), 2 + timeouts);
        put_batch(world, op, out);
    } else {
        const char *method = op->kind == OP_CREATE ? "order.create" : "order.transition";
        put_request_header(out, msgid, bytes_text(method), command_pairs(world, op) + timeouts);
        put_command(world, op, 0, out);
    }
    if (timeouts > 0) {
        wire_put_key(out, "timeout_ms");
        wire_put_natural(out, world->timeout_ms);
    }
}

/* Marks an answer as wrong. The caller of op_check() must then read the order again, because its
 * state is unknown. */
static void
reject_answer(struct op_verdict *verdict, const char *what, struct bytes id, uint64_t got,
              uint64_t want)
{
    verdict->outcome = OP_WRONG;
    (void)snprintf(verdict->why, sizeof verdict->why, "%.*s: %s (got %llu, expected %llu)",
                   BYTES_FORMAT(id), what, (unsigned long long)got, (unsigned long long)want);
}

/* Returns the receipt that a part must get, without its id. `seq` is the lowest correct value. */
static struct wire_receipt
expected_receipt(const struct op_world *world, const struct op *op, uint32_t part)
{
    if (world->shop != NULL) {
        enum shop_step step = (enum shop_step)op->step;
        return (struct wire_receipt){
            .machine = bytes_text(SHOP_MACHINE),
            .version = op->step + 1u,
            .seq = op->seq + 1,
            .event = shop_event(step),
            .from = step == SHOP_CREATE ? BYTES_NONE : shop_state((enum shop_step)(op->step - 1)),
            .to = shop_state(step)};
    }
    const struct cycle *cycle = world->cycle;
    if (op->kind == OP_CREATE) {
        return (struct wire_receipt){.machine = cycle->name,
                                     .version = 1,
                                     .seq = 1,
                                     .event = bytes_text("create"),
                                     .to = machine_state_name(cycle->machine, cycle->initial)};
    }
    const struct order *order = &world->orders->items[order_index(world, op, part)];
    const struct cycle_step *step = &cycle->steps[order->state];
    return (struct wire_receipt){.machine = cycle->name,
                                 .version = order->version + 1,
                                 .seq = order->seq + 1,
                                 .event = step->event,
                                 .from = step->from_name,
                                 .to = step->to_name};
}

static void
accept_receipt(struct op_world *world, const struct op *op, uint32_t part,
               const struct wire_receipt *receipt, struct op_verdict *verdict)
{
    verdict->outcome = OP_DONE;
    verdict->replayed = receipt->replayed;
    verdict->seq = receipt->seq > verdict->seq ? receipt->seq : verdict->seq;
    if (world->shop != NULL) {
        shop_confirm(world->shop, op->life + part, (enum shop_step)op->step);
    } else if (op->kind == OP_TRANSITION) {
        struct order *order = &world->orders->items[order_index(world, op, part)];
        order->version = receipt->version;
        order->seq = receipt->seq;
        order->state = world->cycle->steps[order->state].to;
    }
}

/* Reads and checks the receipt of a part. */
static void
check_receipt(struct op_world *world, const struct op *op, uint32_t part,
              struct wire_reader *reader, struct op_verdict *verdict)
{
    char text[QO_ID_MAX];
    struct bytes id = make_id(world, op, part, text);
    struct wire_receipt want = expected_receipt(world, op, part);
    struct wire_receipt got;
    if (!wire_read_receipt(reader, &got)) {
        reject_answer(verdict, "malformed receipt", id, 0, 0);
    } else if (!bytes_equal(got.id, id)) {
        reject_answer(verdict, "the receipt belongs to a different order", id, 0, 0);
    } else if (!bytes_equal(got.machine, want.machine)) {
        reject_answer(verdict, "the receipt has the wrong machine", id, 0, 0);
    } else if (got.version != want.version) {
        reject_answer(verdict, "the receipt has an unexpected version", id, got.version,
                      want.version);
    } else if (!bytes_equal(got.to, want.to) || !bytes_equal(got.event, want.event) ||
               (want.from.data != NULL ? !bytes_equal(got.from, want.from)
                                       : got.from.data != NULL)) {
        reject_answer(verdict, "the receipt has an unexpected event or state", id, 0, 0);
    } else if (got.seq < want.seq) {
        reject_answer(verdict, "seq has not increased", id, got.seq, want.seq);
    } else if (got.replayed && op->copies < 2) {
        reject_answer(verdict, "replayed, although the request was sent once", id, got.version,
                      want.version);
    } else {
        accept_receipt(world, op, part, &got, verdict);
    }
}

static void
check_order(struct op_world *world, const struct op *op, const struct wire_order *got,
            struct bytes id, struct op_verdict *verdict)
{
    struct order *order = &world->orders->items[order_index(world, op, op->part)];
    int32_t state =
        got->state.data != NULL ? machine_state_find(world->cycle->machine, got->state) : -1;
    bool is_exact = op->kind == OP_READ && world->consistency == WIRE_LINEARIZABLE;
    if (!bytes_equal(got->id, id) || state < 0) {
        reject_answer(verdict, "the response has the wrong order or an unknown state", id, 0, 0);
    } else if (op->kind == OP_REFRESH) {
        if (got->version < order->version) {
            reject_answer(verdict, "an acknowledged version is lost", id, got->version,
                          order->version);
            return;
        }
        order->version = got->version;
        order->seq = got->seq;
        order->state = (uint16_t)state;
        verdict->outcome = OP_DONE;
    } else if (got->version > order->version || (is_exact && got->version != order->version)) {
        /* No other request for this order is in flight, so its version cannot have changed. */
        reject_answer(verdict, "a read's version differs from the last receipt", id, got->version,
                      order->version);
    } else if (got->version == order->version &&
               (got->seq != order->seq || (uint32_t)state != order->state)) {
        reject_answer(verdict, "a read's seq or state differs from the last receipt", id, got->seq,
                      order->seq);
    } else {
        verdict->outcome = OP_DONE;
    }
}

static void
check_failure(struct op_world *world, struct bytes body, struct bytes id,
              struct op_verdict *verdict)
{
    struct wire_reader reader = wire_reader_of(body);
    struct wire_failure failure;
    if (!wire_read_failure(&reader, &world->arena, &failure)) {
        reject_answer(verdict, "malformed error", id, 0, 0);
        return;
    }
    verdict->error = failure.error;
    verdict->retry_after_ms = failure.has_retry_after_ms ? failure.retry_after_ms : 0;
    bool is_temporary = failure.error >= QO_NOT_LEADER || failure.unknown_effect;
    verdict->outcome = is_temporary ? OP_RETRY : OP_REFUSED;
    if (!is_temporary) {
        (void)snprintf(verdict->why, sizeof verdict->why, "%.*s: %s: %.*s", BYTES_FORMAT(id),
                       error_code(failure.error), BYTES_FORMAT(failure.message));
    }
}

/* Checks the result of order.batch. Looks for errors first: if the batch has to be sent again, it
 * must be the same request, so none of its receipts may have changed the expected orders. */
static void
check_batch(struct op_world *world, const struct op *op, struct bytes body,
            struct op_verdict *verdict)
{
    char text[QO_ID_MAX];
    struct bytes receipts[OP_BATCH_MAX];
    struct wire_reader reader = wire_reader_of(body);
    uint32_t count = world->batch;
    QO_PRE(count <= OP_BATCH_MAX);
    bool is_valid = wire_read_map(&reader) == 1 &&
                    bytes_equal(wire_read_text(&reader), bytes_text("results")) &&
                    wire_read_array(&reader) == count;
    for (uint32_t part = 0; part < count; part++) {
        is_valid = is_valid && wire_read_map(&reader) == 1;
        struct bytes key = wire_read_text(&reader);
        if (!is_valid || !wire_skip(&reader, &receipts[part])) {
            reject_answer(verdict, "malformed batch", make_id(world, op, part, text), 0, 0);
            return;
        }
        if (!bytes_equal(key, bytes_text("receipt"))) {
            check_failure(world, receipts[part], make_id(world, op, part, text), verdict);
            return;
        }
    }
    verdict->outcome = OP_DONE;
    for (uint32_t part = 0; part < count && verdict->outcome == OP_DONE; part++) {
        reader = wire_reader_of(receipts[part]);
        check_receipt(world, op, part, &reader, verdict);
    }
}

void
op_check(struct op_world *world, const struct op *op, bool is_error, struct bytes body,
         struct op_verdict *verdict)
{
    char text[QO_ID_MAX];
    struct wire_reader reader = wire_reader_of(body);
    struct wire_order order;
    bool is_write = op->kind == OP_TRANSITION || op->kind == OP_CREATE;
    arena_reset(&world->arena);
    verdict->replayed = false;
    verdict->seq = 0;
    if (is_error) {
        check_failure(world, body, make_id(world, op, op->part, text), verdict);
    } else if (is_write && world->batch > 0) {
        check_batch(world, op, body, verdict);
    } else if (is_write) {
        check_receipt(world, op, 0, &reader, verdict);
    } else if (wire_read_order(&reader, &world->arena, &order)) {
        check_order(world, op, &order, make_id(world, op, op->part, text), verdict);
    } else {
        reject_answer(verdict, "malformed order", make_id(world, op, op->part, text), 0, 0);
    }
}

void
op_abandon(struct op_world *world, const struct op *op)
{
    for (uint32_t part = 0; world->shop != NULL && op->copies > 0 && part < op_parts(world);
         part++) {
        shop_allow(world->shop, op->life + part, (enum shop_step)op->step);
    }
}
