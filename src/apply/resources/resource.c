/* Reads and writes the capacity and the holders of resources, and executes COMMAND_RESOURCE.
 * Thread: state. */
#include "store/resource.h"

#include "common/assert.h"
#include "common/level.h"
#include "light.h"
#include "resources/resource_history.h"
#include "resources/resources.h"
#include "state.h"
#include "wire/types.h"

/* -- Records ------------------------------------------------------------------------------- */

struct bytes
resource_key(struct apply *apply, uint16_t kind, struct bytes name)
{
    uint8_t *key = arena_alloc(&apply->scratch, 2 + name.size);
    put_le16(key, kind);
    /* The name is empty for the row that stores the default capacity of the whole kind. */
    if (name.size > 0) {
        memcpy(key + 2, name.data, name.size);
    }
    return bytes_make(key, 2 + name.size);
}

/* Returns false if the loop must not read the row (light.h). */
static bool
may_read_row(struct apply *apply, uint16_t kind, struct bytes name)
{
    if (light_is_active(apply) && !store_knows_resource(apply->store, kind, name)) {
        light_needs_disk(apply);
        return false;
    }
    return true;
}

static bool
read_row(struct apply *apply, uint16_t kind, struct bytes name, struct buf *out)
{
    return apply->view != NULL ? store_view_get_resource(apply->view, kind, name, out)
                               : store_get_resource(apply->store, kind, name, out);
}

struct resource_kind
resource_kind(struct apply *apply, uint16_t number)
{
    struct resource_kind kind = {.counts = registry_kind_at(apply->registry, number)->counts,
                                 .keeps_own_capacity =
                                     apply->applied.level >= FEATURE_OWN_CAPACITY};
    int64_t *known = &apply->kind_capacities[number];
    if (*known == 0) {
        if (!may_read_row(apply, number, BYTES_NONE)) {
            return kind;
        }
        struct buf row = {0};
        bool found = read_row(apply, number, BYTES_NONE, &row);
        if (!resource_kind_decode(found ? buf_bytes(&row) : BYTES_NONE, &kind)) {
            qo_fatal(FATAL_CORRUPT, "the row of a kind of resources does not decode");
        }
        *known = kind.capacity + 1;
        buf_free(&row);
    }
    kind.capacity = *known - 1;
    return kind;
}

/* Returns the newest row, including changes by the current group and entry, or BYTES_NONE. */
static struct bytes
load_row(struct apply *apply, struct bytes key)
{
    struct bytes encoded;
    if (!overlay_get(&apply->group_resources, key, &encoded)) {
        uint16_t kind = get_le16(key.data);
        struct bytes name = bytes_make(key.data + 2, key.size - 2);
        buf_clear(&apply->resource);
        bool found =
            may_read_row(apply, kind, name) && read_row(apply, kind, name, &apply->resource);
        encoded = found ? arena_copy(&apply->scratch, buf_bytes(&apply->resource)) : BYTES_NONE;
    }
    return encoded;
}

struct resource_record
resource_load(struct apply *apply, struct bytes key)
{
    struct resource_record record;
    const struct resource_kind kind = resource_kind(apply, get_le16(key.data));
    if (!resource_record_decode(load_row(apply, key), &kind, &record)) {
        qo_fatal(FATAL_CORRUPT, "the record of a resource does not decode");
    }
    return record;
}

int64_t
resource_free_units(struct apply *apply, struct bytes key)
{
    const struct resource_record record = resource_load(apply, key);
    return record.capacity > record.held ? record.capacity - record.held : 0;
}

struct bytes
resource_encode(struct apply *apply, const struct resource_record *record,
                const struct resource_kind *kind)
{
    buf_clear(&apply->encoded);
    resource_record_encode(record, kind, &apply->encoded);
    return apply->encoded.size == 0 ? BYTES_NONE
                                    : arena_copy(&apply->scratch, buf_bytes(&apply->encoded));
}

void
resource_write(struct apply *apply, struct bytes key, struct bytes record)
{
    uint16_t kind = get_le16(key.data);
    struct bytes name = bytes_make(key.data + 2, key.size - 2);
    if (record.data == NULL) {
        store_delete_resource(apply->store, kind, name);
    } else {
        store_put_resource(apply->store, kind, name, record);
    }
}

/* -- History ------------------------------------------------------------------------------- */

static struct bytes
load_row_by_name(void *context, uint16_t kind, struct bytes name)
{
    return load_row(context, resource_key(context, kind, name));
}

void
resource_load_history(struct apply *apply, struct bytes key, struct resource_record *record)
{
    const struct resource_rows rows = {load_row_by_name, apply};
    resource_history_load(record, get_le16(key.data), bytes_make(key.data + 2, key.size - 2),
                          &rows);
}

struct resource_write
resource_idle_write(struct apply *apply, struct bytes key, const struct resource_history *history)
{
    const struct resource_idle_key idle =
        resource_idle_key(get_le16(key.data), bytes_make(key.data + 2, key.size - 2));
    buf_clear(&apply->encoded);
    resource_history_encode(history, &apply->encoded);
    return (struct resource_write){
        .key = resource_key(apply, idle.kind, bytes_make(idle.name, sizeof idle.name)),
        .record = arena_copy(&apply->scratch, buf_bytes(&apply->encoded))};
}

/* -- COMMAND_RESOURCE ---------------------------------------------------------------------- */

static void
resource_refused(struct apply *apply, uint32_t number, struct command_result *result)
{
    result->failed = true;
    trail_refusal(apply, number, 0, result->outcomes);
}

/* Gives the resource its own capacity. The difference to `record->history` is the change `@put`. */
static void
put_capacity(struct apply *apply, struct bytes key, const struct resource_kind *kind,
             struct resource_record *record, int64_t capacity)
{
    if (kind->counts && apply->applied.level >= FEATURE_STOCK_HISTORY) {
        resource_load_history(apply, key, record);
        if (record->capacity != capacity) {
            record->history.put_at = apply->applied.time;
        }
    }
    record->capacity = capacity;
    record->has_own_capacity = true;
    resource_write(apply, key, resource_encode(apply, record, kind));
}

/* Sets the default capacity of a kind of resources, such as `stock`. It applies to each resource of
 * this kind that has no capacity of its own. */
static void
put_kind_capacity(struct apply *apply, uint16_t number, int64_t capacity)
{
    struct resource_record record;
    struct bytes key = resource_key(apply, number, BYTES_NONE);
    struct resource_kind initial = {.counts = registry_kind_at(apply->registry, number)->counts};
    bool decodes = resource_kind_decode(BYTES_NONE, &initial) &&
                   resource_record_decode(load_row(apply, key), &initial, &record);
    QO_ASSERT(decodes);
    put_capacity(apply, key, &initial, &record, capacity);
    apply->kind_capacities[number] = capacity + 1;
}

void
resource_execute(struct apply *apply, uint32_t number, const struct command *command,
                 struct command_result *result)
{
    struct outcome *outcome = arena_zalloc(apply->results, sizeof *outcome);
    bool counts;
    int32_t kind = registry_kind(apply->registry, REGISTRY_STATE, command->resource_kind, &counts);
    result->outcomes = outcome;
    result->outcomes_count = 1;
    if (kind < 0) {
        outcome->error = QO_NOT_FOUND;
        outcome->what = "kind";
        resource_refused(apply, number, result);
        return;
    }
    overlay_reset(&apply->group_resources);
    const struct resource_kind of = resource_kind(apply, (uint16_t)kind);
    bool is_kind = apply->applied.level >= FEATURE_DEFAULT_CAPACITY &&
                   bytes_equal(command->resource_name, bytes_text(WIRE_EACH_RESOURCE));
    struct bytes key = resource_key(apply, (uint16_t)kind, command->resource_name);
    struct resource_record record =
        is_kind ? (struct resource_record){.capacity = of.capacity} : resource_load(apply, key);
    result->capacity_before = outcome->capacity = record.capacity;
    outcome->held = record.held;
    if (command->has_expect_capacity && command->expect_capacity != record.capacity) {
        outcome->error = QO_VERSION_CONFLICT;
        resource_refused(apply, number, result);
        return;
    }
    outcome->changed = record.capacity != command->capacity;
    outcome->capacity = command->capacity;
    if (is_kind) {
        put_kind_capacity(apply, (uint16_t)kind, command->capacity);
    } else if (outcome->changed || !record.has_own_capacity) {
        put_capacity(apply, key, &of, &record, command->capacity);
    }
    if (command->capacity > result->capacity_before) {
        store_note_raise(apply->store, (uint16_t)kind,
                         is_kind ? BYTES_NONE : command->resource_name, apply->applied.entry_index);
    }
    trail_add(apply, number, 0, TRAIL_RESOURCE, (uint64_t)command->capacity);
}
