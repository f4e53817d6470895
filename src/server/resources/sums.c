/* See sums.h. Thread: loop, except resource_sums_count(). */
#include "resources/sums.h"

#include <string.h>

#include "common/assert.h"
#include "common/limits.h"
#include "store/resource.h"

struct resource_sums {
    /* The state of the pass in progress. A pass reads all resources once, in several steps. */
    struct resource_sum counting[QO_RESOURCE_SUMS_KINDS];
    uint32_t kinds_count; /* 0 if no pass is in progress. */
    uint32_t kind;        /* The pass continues with this kind, after the resource `last`. */
    uint8_t last[QO_RESOURCE_NAME_MAX];
    size_t last_size;
    uint64_t index; /* The applied index at the start of the newest pass, complete or not. */

    /* The result of the last complete pass. */
    struct resource_sum counted[QO_RESOURCE_SUMS_KINDS];
    uint32_t counted_kinds;
};

struct resource_sums *
resource_sums_new(void)
{
    return mem_zalloc(sizeof(struct resource_sums));
}

/* Returns false if there are no kinds of resources, or if no entry was executed since the start of
 * the last pass. */
static bool
begin_pass(struct resource_sums *sums, struct store_view *view)
{
    const struct registry *registry = store_registry(store_view_store(view));
    uint64_t index = store_view_applied(view)->index;
    uint32_t kinds = registry_kinds_count(registry, REGISTRY_PUBLISHED);
    if (kinds == 0 || index == sums->index) {
        return false;
    }
    sums->index = index;
    sums->kinds_count = kinds < QO_RESOURCE_SUMS_KINDS ? kinds : QO_RESOURCE_SUMS_KINDS;
    sums->kind = 0;
    sums->last_size = 0;
    memset(sums->counting, 0, sizeof sums->counting);
    return true;
}

static void
add_resource(struct resource_sum *sum, const struct resource_kind *kind, struct bytes encoded)
{
    struct resource_record record;
    if (!resource_record_decode(encoded, kind, &record)) {
        qo_fatal(FATAL_CORRUPT, "store: the record of a resource does not decode");
    }
    int64_t free = record.capacity - record.held;
    sum->held += (double)record.held;
    sum->free += free > 0 ? (double)free : 0;
    sum->exhausted += free > 0 ? 0 : 1;
}

static struct resource_kind
read_kind(struct store_view *view, uint16_t number)
{
    const struct registry *registry = store_registry(store_view_store(view));
    struct resource_kind kind = {.counts = registry_kind_at(registry, number)->counts};
    struct buf row = {0};
    bool found = store_view_get_resource(view, number, BYTES_NONE, &row);
    if (!resource_kind_decode(found ? buf_bytes(&row) : BYTES_NONE, &kind)) {
        qo_fatal(FATAL_CORRUPT, "store: the row of a kind of resources does not decode");
    }
    buf_free(&row);
    return kind;
}

/* Reads at most `rows_max` resources of the current kind, and adds them to the sums of this kind.
 * Returns how many it has read. */
static uint32_t
count_kind(struct resource_sums *sums, struct store_view *view, uint32_t rows_max)
{
    struct bytes name, encoded;
    uint32_t rows = 0;
    const struct resource_kind kind = read_kind(view, (uint16_t)sums->kind);
    struct bytes after = sums->last_size > 0 ? bytes_make(sums->last, sums->last_size) : BYTES_NONE;
    struct store_resources *resources = store_resources_begin(view, (uint16_t)sums->kind, after);
    while (rows < rows_max && store_resources_next(resources, &name, &encoded)) {
        QO_ASSERT(name.size <= sizeof sums->last);
        add_resource(&sums->counting[sums->kind], &kind, encoded);
        memcpy(sums->last, name.data, name.size);
        sums->last_size = name.size;
        rows++;
    }
    store_resources_end(resources);
    return rows;
}

void
resource_sums_count(struct resource_sums *sums, struct store *store)
{
    struct store_view *view = store_view_begin(store);
    uint32_t left = QO_RESOURCE_SUMS_ROWS;
    if (sums->kinds_count == 0 && !begin_pass(sums, view)) {
        left = 0;
    }
    while (left > 0 && sums->kind < sums->kinds_count) {
        left -= count_kind(sums, view, left);
        if (left > 0) { /* All resources of this kind were read. */
            sums->kind++;
            sums->last_size = 0;
        }
    }
    store_view_end(view);
}

void
resource_sums_publish(struct resource_sums *sums)
{
    if (sums->kinds_count > 0 && sums->kind == sums->kinds_count) {
        memcpy(sums->counted, sums->counting, sizeof sums->counted);
        sums->counted_kinds = sums->kinds_count;
        sums->kinds_count = 0;
    }
}

const struct resource_sum *
resource_sums_get(const struct resource_sums *sums, uint32_t *kinds_count_out)
{
    *kinds_count_out = sums->counted_kinds;
    return sums->counted;
}
