/* See decode.h. Thread: any, one at a time per arena. */
#include "results/decode.h"

#include "common/attributes.h"
#include "common/limits.h"

const char *
decode_text(struct arena *arena, struct bytes text)
{
    if (text.data == NULL) {
        return NULL;
    }
    char *copy = arena_alloc(arena, text.size + 1);
    if (text.size > 0) {
        memcpy(copy, text.data, text.size);
    }
    copy[text.size] = '\0';
    return copy;
}

static const char *const *
copy_texts(struct arena *arena, struct wire_texts from)
{
    const char **copies = arena_alloc(arena, ((size_t)from.count + 1) * sizeof *copies);
    for (uint32_t i = 0; i < from.count; i++) {
        copies[i] = decode_text(arena, from.items[i]);
    }
    copies[from.count] = NULL;
    return copies;
}

/* Copies the attributes in `map`. They belong to an order or event whose encoded form is in `body`,
 * between the pointers `from` and `end`. */
static const struct qo_attribute *
copy_attributes(struct arena *arena, struct bytes map, const struct body *body, const uint8_t *from,
                const uint8_t *end, size_t *count_out)
{
    struct wire_reader reader = wire_reader_of(map);
    size_t count = wire_read_map(&reader);
    struct body_part *part = arena_alloc(arena, sizeof *part + count * sizeof part->attributes[0]);
    part->body = body;
    part->map = bytes_make(from, (size_t)(end - from));
    for (size_t i = 0; i < count; i++) {
        part->attributes[i] = body_attribute(body, &reader);
    }
    *count_out = count;
    return part->attributes;
}

struct qo_receipt *
decode_receipt(struct arena *arena, const struct body *body, struct wire_reader *reader)
{
    struct wire_receipt from;
    const uint8_t *begin = reader->at;
    if (!wire_read_receipt(reader, &from) || from.id.data == NULL) {
        return NULL;
    }
    struct qo_value chosen = {0};
    if (from.chosen.data != NULL && !body_read(body, from.chosen, &chosen)) {
        return NULL;
    }
    struct qo_receipt *to = arena_alloc(arena, sizeof *to);
    *to = (struct qo_receipt){
        .id = decode_text(arena, from.id),
        .machine = decode_text(arena, from.machine),
        .machine_version = from.machine_version,
        .event = decode_text(arena, from.event),
        .from = decode_text(arena, from.from),
        .to = decode_text(arena, from.to),
        .version = from.version,
        .seq = from.seq,
        .at_us = from.at,
        .epoch = from.epoch,
        .replayed = from.replayed,
        .chosen = chosen.text,
        .chosen_value = chosen,
        .map = {.type = QO_TYPE_MAP, .raw = begin, .raw_size = (size_t)(reader->at - begin)},
    };
    return to;
}

struct qo_failure *
decode_own_failure(struct arena *arena, enum qo_code code, const char *message)
{
    struct qo_failure *failure = arena_zalloc(arena, sizeof *failure);
    failure->code = code;
    failure->message = decode_text(arena, bytes_text(message));
    return failure;
}

/* Returns the number of an error as the node sent it, even if this release does not know the
 * number. If the number is outside the protocol's range, returns `known`, the error that the wire
 * module has decoded. That module decodes every unknown number as QO_INTERNAL. */
static enum qo_code
read_code(struct wire_reader error, enum qo_error known)
{
    (void)wire_read_array(&error);
    int64_t number = wire_read_integer(&error);
    return number >= 100 && number <= 599 ? (enum qo_code)number : (enum qo_code)known;
}

struct qo_failure *
decode_failure(struct arena *arena, struct wire_reader *reader, bool *unknown_effect_out)
{
    struct wire_failure from;
    const struct wire_reader error = *reader;
    if (!wire_read_failure(reader, arena, &from) || from.error == QO_OK) {
        return NULL;
    }
    struct qo_failure *to = arena_alloc(arena, sizeof *to);
    *to = (struct qo_failure){
        .code = read_code(error, from.error),
        .message = from.message.data == NULL ? "" : decode_text(arena, from.message),
        .field = decode_text(arena, from.field),
        .has_limit = from.has_limit,
        .limit = from.limit,
        .method = decode_text(arena, from.method),
        .needs = decode_text(arena, from.needs),
        .what = decode_text(arena, from.what),
        .version = from.version,
        .state = decode_text(arena, from.state),
        .from = decode_text(arena, from.from),
        .event = decode_text(arena, from.event),
        .allowed = copy_texts(arena, from.allowed),
        .allowed_count = from.allowed.count,
        .attribute = decode_text(arena, from.attribute),
        .why = decode_text(arena, from.why),
        .held_by = decode_text(arena, from.held_by),
        .seq = from.seq,
        .resource = decode_text(arena, from.resource),
        .available = from.available,
        .line = from.line,
        .column = from.column,
        .epoch = from.epoch,
        .first_seq = from.first_seq,
        .high_seq = from.high_seq,
        .leader = decode_text(arena, from.leader),
        .retry_after_ms = from.retry_after_ms,
        .reason = decode_text(arena, from.reason),
        .has_index = from.has_index,
        .index = from.index,
        .when = decode_text(arena, from.when),
        .roles = from.roles.count > 0 ? copy_texts(arena, from.roles) : NULL,
        .roles_count = from.roles.count,
        .order = decode_text(arena, from.order),
        .has_capacity = from.has_capacity,
        .capacity = from.capacity,
        .kind = decode_text(arena, from.kind),
    };
    *unknown_effect_out = from.unknown_effect;
    return to;
}

static void
copy_order(struct arena *arena, const struct wire_order *from, struct qo_order *to)
{
    *to = (struct qo_order){
        .id = decode_text(arena, from->id),
        .machine = decode_text(arena, from->machine),
        .machine_version = from->machine_version,
        .state = decode_text(arena, from->state),
        .version = from->version,
        .created_at_us = from->created_at,
        .updated_at_us = from->updated_at,
        .entered_at_us = from->entered_at,
        .seq = from->seq,
        .is_final = from->final,
        .allowed = copy_texts(arena, from->allowed),
        .allowed_count = from->allowed.count,
    };
    if (from->has_deadline) {
        to->deadline_event = decode_text(arena, from->deadline_event);
        to->deadline_at_us = from->deadline_at;
    }
}

bool
decode_orders(struct arena *arena, const struct body *body, const struct wire_page *page,
              struct qo_order **orders_out)
{
    struct wire_reader reader = wire_reader_of(page->elements);
    struct qo_order *orders = arena_zalloc(arena, ((size_t)page->count + 1) * sizeof *orders);
    for (uint32_t i = 0; i < page->count; i++) {
        struct wire_order order;
        const uint8_t *from = reader.at;
        if (!wire_read_order(&reader, arena, &order)) {
            return false;
        }
        if (order.id.data != NULL) {
            copy_order(arena, &order, &orders[i]);
            orders[i].attributes = copy_attributes(arena, order.attributes, body, from, reader.at,
                                                   &orders[i].attributes_count);
        }
    }
    *orders_out = orders;
    return true;
}

static void
copy_event(struct arena *arena, const struct wire_event *from, struct qo_event *to)
{
    *to = (struct qo_event){
        .seq = from->seq,
        .kind = decode_text(arena, from->kind),
        .epoch = from->epoch,
        .id = decode_text(arena, from->id),
        .machine = decode_text(arena, from->machine),
        .machine_version = from->machine_version,
        .shard = from->shard,
        .version = from->version,
        .event = decode_text(arena, from->event),
        .from = decode_text(arena, from->from),
        .to = decode_text(arena, from->to),
        .at_us = from->at,
        .actor = decode_text(arena, from->actor),
        .reason = decode_text(arena, from->reason),
        .request_id = decode_text(arena, from->request_id),
        .trace = decode_text(arena, from->trace),
    };
}

bool
decode_events(struct arena *arena, const struct body *body, const struct wire_page *page,
              struct qo_event **events_out)
{
    struct wire_reader reader = wire_reader_of(page->elements);
    struct qo_event *events = arena_zalloc(arena, ((size_t)page->count + 1) * sizeof *events);
    for (uint32_t i = 0; i < page->count; i++) {
        struct wire_event event;
        const uint8_t *from = reader.at;
        if (!wire_read_event(&reader, &event)) {
            return false;
        }
        copy_event(arena, &event, &events[i]);
        events[i].attributes = copy_attributes(arena, event.attributes, body, from, reader.at,
                                               &events[i].attributes_count);
    }
    *events_out = events;
    return true;
}

struct qo_hello *
decode_hello(struct arena *arena, struct wire_reader *reader)
{
    struct wire_hello from;
    if (!wire_read_hello(reader, &from)) {
        return NULL;
    }
    struct qo_hello *to = arena_alloc(arena, sizeof *to);
    *to = (struct qo_hello){
        .protocol = from.protocol,
        .server = decode_text(arena, from.server),
        .cluster_id = decode_text(arena, from.cluster_id),
        .node_id = from.node_id,
        .leader = decode_text(arena, from.leader),
        .shards = from.shards,
        .epoch = from.epoch,
    };
    return to;
}

static struct qo_number
copy_number(struct wire_known from)
{
    return (struct qo_number){.known = from.known, .value = from.known ? from.value : 0};
}

struct qo_status *
decode_status(struct arena *arena, struct wire_reader *reader)
{
    struct wire_status from;
    if (!wire_read_status(reader, arena, &from)) {
        return NULL;
    }
    struct qo_member *members =
        arena_alloc(arena, ((size_t)from.members_count + 1) * sizeof *members);
    for (uint32_t i = 0; i < from.members_count; i++) {
        const struct wire_member *member = &from.members[i];
        members[i] = (struct qo_member){
            .id = member->id,
            .address = decode_text(arena, member->address),
            .role = decode_text(arena, member->role),
            .state = decode_text(arena, member->state),
            .applied_index = copy_number(member->applied_index),
            .committed_index = copy_number(member->committed_index),
            .lag = copy_number(member->lag),
        };
    }
    struct qo_store_size *store =
        arena_alloc(arena, ((size_t)from.store_count + 1) * sizeof *store);
    for (uint32_t i = 0; i < from.store_count; i++) {
        store[i].name = decode_text(arena, from.store[i].name);
        store[i].bytes = from.store[i].bytes;
    }
    struct qo_status *to = arena_alloc(arena, sizeof *to);
    *to = (struct qo_status){
        .cluster_id = decode_text(arena, from.cluster_id),
        .node_id = from.node_id,
        .leader = decode_text(arena, from.leader),
        .term = from.term,
        .epoch = from.epoch,
        .shards = from.shards,
        .members = members,
        .members_count = from.members_count,
        .digest_index = from.digest_index,
        .digest_value = decode_text(arena, from.digest_value),
        .store = store,
        .store_count = from.store_count,
        .uptime_s = from.uptime_s,
    };
    return to;
}

bool
decode_machines(struct arena *arena, const struct wire_page *page, struct qo_machine **machines_out,
                size_t *count_out)
{
    struct qo_machine *machines = arena_alloc(arena, QO_DEFINITIONS_MAX * sizeof *machines);
    size_t count = 0;
    struct wire_reader reader = wire_reader_of(page->elements);
    for (uint32_t i = 0; i < page->count; i++) {
        struct wire_page one;
        if (!wire_read_page(&reader, &one)) {
            return false;
        }
        struct wire_reader versions = wire_reader_of(one.elements);
        const char *name = decode_text(arena, one.machine);
        for (uint32_t j = 0; j < one.count; j++) {
            struct wire_machine_version version;
            if (!wire_read_machine_version(&versions, &version) || count == QO_DEFINITIONS_MAX) {
                return false;
            }
            machines[count++] = (struct qo_machine){
                .machine = name,
                .version = version.version,
                .checksum = decode_text(arena, version.checksum),
                .at_us = version.at,
            };
        }
    }
    *machines_out = machines;
    *count_out = count;
    return true;
}
