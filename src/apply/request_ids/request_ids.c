/*
 * Finds out whether a request id was used before. Thread: state.
 *
 * An order's record has QO_FINGERPRINTS_MAX slots, one for each of its latest versions. A slot
 * contains a fingerprint: 32 bits of the hash of the version's request id. Older fingerprints are
 * in the store. A fingerprint is only a hint: if it matches, the event is read and the whole
 * request id is compared.
 *
 * Pages   When all slots are full, they are copied as one block to a page (pages.h), and are then
 *         reused. This costs one RocksDB put per 32 versions. Pages share the cache with the
 *         records. A page covers 512 versions, and costs one get if it is not in the cache.
 * Rows    A page is overwritten after PAGES_VERSIONS further versions. Before that, its
 *         fingerprints move to rows:
 *           (order, fingerprint)         one version whose request id has the fingerprint
 *           (order, fingerprint + 2^32)  all such versions, if there are two or more
 *         A row of the first kind is overwritten without being read. So if several versions with
 *         the fingerprint have moved out of pages, it has only the latest. A row of the second kind
 *         is written when a new request id has the same fingerprint as an older one of the same
 *         order. request_id_find() has then already read all versions that belong in this row.
 *         The row is also written if `keep` has removed the events of all older versions. Their
 *         rows remain, and a lookup that finds a row does not search the slots and pages.
 * Costs   The first QO_FINGERPRINTS_MAX versions of an order cost nothing. The next PAGES_VERSIONS
 *         versions cost one put per 32 versions, and each new request id needs a search through at
 *         most QO_FINGERPRINT_PAGES pages. After that, each version costs one more put, and each
 *         request id needs one more get, usually of a row that does not exist. The rows are written
 *         512 at a time. Each version takes 4 bytes of the cache, 17 KiB at most for an order, and
 *         adds 35 bytes on average to the data that a transition writes.
 *
 * Rows and pages contain versions, not seqs. If a fingerprint matches, the event is found by
 * following `prev` and `jump`, the links from each event to earlier events (store/record.h). This
 * is rarely needed, except for requests that really are repeats.
 *
 * If a command causes several events of one order, only the first has a fingerprint: they share the
 * request id, and one event is enough to find the command.
 */
#include "request_ids/request_ids.h"
#include "orders/orders.h"
#include "state.h"

#include "common/assert.h"

enum { SPILLED_GUESS = 8 };
#define SPILLED_ALL (UINT64_C(1) << 32)

uint32_t
request_fingerprint(struct bytes request_id)
{
    return (uint32_t)hash_xxh64(request_id);
}

/* Returns the key of a row in the overlay `apply->spilled`, which keeps the rows that have been put
 * but are not in the store yet. The key is the fingerprint (plus 2^32 for the second kind of row),
 * then the id of the order. */
static struct bytes
spilled_key(struct apply *apply, struct bytes id, uint64_t row)
{
    uint8_t *key = arena_alloc(&apply->scratch, sizeof row + id.size);
    put_le64(key, row);
    memcpy(key + sizeof row, id.data, id.size);
    return bytes_make(key, sizeof row + id.size);
}

static struct versions
spilled_get(struct apply *apply, struct bytes id, uint32_t shard, uint64_t row)
{
    struct bytes put;
    if (apply->spilled.count > 0 &&
        overlay_get(&apply->spilled, spilled_key(apply, id, row), &put)) {
        /* The overlay holds arrays of uint64_t, which are aligned. */
        return (struct versions){(const void *)put.data, (uint32_t)(put.size / sizeof(uint64_t))};
    }
    uint64_t few[SPILLED_GUESS];
    uint32_t count = store_get_spilled(apply->store, id, shard, row, few, SPILLED_GUESS);
    if (count == 0) {
        return (struct versions){NULL, 0};
    }
    uint64_t *list = NULL;
    for (uint32_t max = SPILLED_GUESS; count == max || list == NULL;) {
        /* The array is full, so there may be more. */
        max *= 2;
        list = arena_alloc(&apply->scratch, max * sizeof list[0]);
        count = store_get_spilled(apply->store, id, shard, row, list, max);
    }
    return (struct versions){list, count};
}

static void
spilled_put(struct apply *apply, const struct change *change, uint64_t row, struct versions rows)
{
    overlay_put(&apply->spilled, spilled_key(apply, change->id, row),
                bytes_make(rows.list, rows.count * sizeof rows.list[0]));
    store_put_spilled(apply->store, change->id, change->shard, row, rows.list, rows.count);
}

/* For an order at `version`, returns the newest version whose fingerprint has moved to a page or
 * row. Fingerprints of later versions are in the record only. */
static uint64_t
spilled_to(uint64_t version)
{
    return (version - 1) / QO_FINGERPRINTS_MAX * QO_FINGERPRINTS_MAX;
}

/* The key of a page in the cache. It is the order's id followed by one byte with the page's place:
 * its position among the order's QO_FINGERPRINT_PAGES pages (pages.h). This byte never occurs in
 * UTF-8, so the key differs from every order id. A control character would not be enough: the id in
 * an effect can come from a literal of a definition, which may contain any character. */
static struct bytes
page_key(struct bytes id, uint32_t place, uint8_t key[CACHE_KEY_MAX])
{
    enum { NOT_UTF8 = 0xf8 };
    static_assert(NOT_UTF8 + QO_FINGERPRINT_PAGES - 1 <= UINT8_MAX, "the place fits in the byte");
    memcpy(key, id.data, id.size);
    key[id.size] = (uint8_t)(NOT_UTF8 + place);
    return bytes_make(key, id.size + 1);
}

/* Returns the page at `place` from the cache, and reads it from the store first if necessary. The
 * result is valid until the next cache_put() of this page. `version` is the newest version that the
 * page can contain. */
static struct bytes
page_load(struct apply *apply, struct bytes id, uint32_t shard, uint32_t place, uint64_t version)
{
    uint8_t bytes[CACHE_KEY_MAX];
    struct bytes key = page_key(id, place, bytes), page;
    uint64_t hash = hash_xxh64(key);
    if (!cache_get(apply->cache, key, hash, &page)) {
        buf_clear(&apply->page);
        if (!store_get_page(apply->store, id, shard, (uint8_t)place, &apply->page)) {
            /* The store has no page at this place, so an empty one is cached. */
            page_begin(&apply->page, place);
        }
        cache_put(apply->cache, key, hash, buf_bytes(&apply->page));
        bool cached = cache_get(apply->cache, key, hash, &page);
        QO_ASSERT(cached);
    }
    if (!page_valid(page, place, version)) {
        qo_fatal(FATAL_CORRUPT, "page %u of request ids of order %.*s does not decode", place,
                 BYTES_FORMAT(id));
    }
    return page;
}

/* Merges two ascending lists. */
static struct versions
versions_joined(struct apply *apply, struct versions a, struct versions b)
{
    if (a.count == 0 || b.count == 0) {
        return a.count == 0 ? b : a;
    }
    uint64_t *list = arena_alloc(&apply->scratch, (a.count + b.count) * sizeof list[0]);
    for (uint32_t i = 0, j = 0; i + j < a.count + b.count;) {
        bool from_a = j == b.count || (i < a.count && a.list[i] < b.list[j]);
        uint64_t version = from_a ? a.list[i] : b.list[j];
        list[i + j] = version;
        i += from_a;
        j += !from_a;
    }
    return (struct versions){list, a.count + b.count};
}

/* Versions with this fingerprint in the order's pages, ascending. */
static struct versions
pages_with(struct apply *apply, struct bytes id, uint32_t shard, uint64_t spilled,
           uint32_t fingerprint)
{
    struct versions all = {NULL, 0};
    uint32_t places = pages_places(spilled);
    for (uint32_t place = 0; place < places; place++) {
        struct bytes page = page_load(apply, id, shard, place, spilled);
        uint32_t count = page_find(page, fingerprint, NULL);
        if (count > 0) {
            uint64_t *list = arena_alloc(&apply->scratch, count * sizeof list[0]);
            (void)page_find(page, fingerprint, list);
            all = versions_joined(apply, all, (struct versions){list, count});
        }
    }
    return all;
}

/* Returns the versions with this fingerprint, in ascending order. Considers only the versions whose
 * fingerprints have not been copied from the record to a page yet. */
static struct versions
slots_with(struct apply *apply, const struct order_record *record, uint32_t fingerprint)
{
    uint32_t hits = 0, count = 0;
    for (uint32_t slot = 0; slot < QO_FINGERPRINTS_MAX; slot++) {
        hits += record->fingerprints[slot] == fingerprint;
    }
    if (hits == 0) { /* Nearly always. */
        return (struct versions){NULL, 0};
    }
    uint64_t *list = arena_alloc(&apply->scratch, QO_FINGERPRINTS_MAX * sizeof list[0]);
    for (uint64_t v = spilled_to(record->version) + 1; v <= record->version; v++) {
        uint32_t slot = v % QO_FINGERPRINTS_MAX;
        if ((record->fingerprints_set >> slot & 1) != 0 &&
            record->fingerprints[slot] == fingerprint) {
            list[count++] = v;
        }
    }
    return (struct versions){list, count};
}

/* All versions of the order whose request ids have this fingerprint, ascending. */
static struct versions
versions_with(struct apply *apply, struct bytes id, uint32_t shard,
              const struct order_record *record, uint32_t fingerprint)
{
    struct versions slots = slots_with(apply, record, fingerprint);
    uint64_t spilled = spilled_to(record->version);
    if (spilled == 0) {
        return slots;
    }
    if (spilled > PAGES_VERSIONS) {
        struct versions any = spilled_get(apply, id, shard, fingerprint);
        if (any.count > 0) {
            struct versions all = spilled_get(apply, id, shard, SPILLED_ALL | fingerprint);
            return all.count > 0 ? all : any;
        }
    }
    return versions_joined(apply, pages_with(apply, id, shard, spilled, fingerprint), slots);
}

bool
request_id_find(struct apply *apply, struct bytes id, uint32_t shard,
                const struct order_record *record, struct bytes request_id, uint32_t fingerprint,
                struct request_use *hit_out, struct versions *collisions_out)
{
    *collisions_out = (struct versions){NULL, 0};
#if defined(QO_MUTANT_REQUEST_ID_NOT_LOOKED_UP)
    if (request_id.size > 0) {
        return false;
    }
#endif
    const struct versions all = versions_with(apply, id, shard, record, fingerprint);
    struct versions hints = all;
    struct event_record event;
    while (hints.count > 0 && !event_of_version(apply, id, record, hints.list[0], &event)) {
        hints.list++; /* The event was removed: its request id is no longer known. */
        hints.count--;
    }
    for (uint32_t i = 0; i < hints.count; i++) {
        (void)event_of_version(apply, id, record, hints.list[i], &event);
        if (bytes_equal(event.request_id, request_id)) {
            QO_ASSERT(event.operation < event.operations && event.seq > event.operation);
            *hit_out = (struct request_use){.seq = event.seq,
                                            .version = event.version,
                                            .undoes = event.undoes,
                                            .epoch = event.epoch,
                                            .first = event.seq - event.operation,
                                            .operations = event.operations,
                                            .content = event.content};
            return true;
        }
    }
    if (hints.count >= QO_FINGERPRINT_SHARED_MAX) {
        /* Too many request ids of this order share the fingerprint. Reports a use with 0
         * operations, which matches no command, so the caller refuses the id as reused. */
        *hit_out = (struct request_use){.seq = event.seq};
        return true;
    }
    if (hints.count == 0 && all.count > 0) {
        /* All events were removed. One removed version is enough to have the row written. */
        hints = (struct versions){&all.list[all.count - 1], 1};
    }
    *collisions_out = hints;
    return false;
}

bool
request_id_in_memory(struct apply *apply, struct bytes id, const struct order_record *record,
                     uint32_t fingerprint)
{
    uint64_t spilled = spilled_to(record->version);
    if (spilled > PAGES_VERSIONS || slots_with(apply, record, fingerprint).count > 0) {
        return false;
    }
    uint32_t places = spilled > 0 ? pages_places(spilled) : 0;
    for (uint32_t place = 0; place < places; place++) {
        uint8_t bytes[CACHE_KEY_MAX];
        struct bytes key = page_key(id, place, bytes), page;
        if (!cache_get(apply->cache, key, hash_xxh64(key), &page) ||
            !page_valid(page, place, spilled) || page_find(page, fingerprint, NULL) > 0) {
            return false;
        }
    }
    return true;
}

/* Moves the fingerprints of a page to rows, before the page is overwritten. */
static void
spill_page(struct apply *apply, const struct change *change, struct bytes page)
{
    for (uint32_t index = 0; index < page_blocks(page); index++) {
        struct page_block block;
        page_block_read(page, index, &block);
        for (uint32_t slot = 0; slot < QO_FINGERPRINTS_MAX; slot++) {
            if ((block.set >> slot & 1) != 0) {
                uint64_t *version = arena_alloc(&apply->scratch, sizeof *version);
                *version = page_block_version(&block, slot);
                spilled_put(apply, change, block.fingerprints[slot], (struct versions){version, 1});
            }
        }
    }
}

/* Adds `change->spill`, the fingerprints that are leaving the record, to their page. */
static void
spill_block(struct apply *apply, const struct change *change)
{
    const struct page_block *block = change->spill;
    /* The block has the fingerprints of the versions directly before the new one. */
    QO_PRE(block->before + QO_FINGERPRINTS_MAX == change->version - 1);
    uint64_t number = page_of(block->before + 1);
    uint32_t place = page_place(number);
    struct bytes page = page_load(apply, change->id, change->shard, place, block->before);
    if (page_number(page) == number) {
        buf_clear(&apply->page);
        buf_append(&apply->page, page.data, page.size);
    } else {
        spill_page(apply, change, page);
        page_begin(&apply->page, number);
    }
    page_add(&apply->page, block);
    uint8_t bytes[CACHE_KEY_MAX];
    struct bytes key = page_key(change->id, place, bytes);
    store_put_page(apply->store, change->id, change->shard, (uint8_t)place,
                   buf_bytes(&apply->page));
    cache_put(apply->cache, key, hash_xxh64(key), buf_bytes(&apply->page));
}

void
request_id_spill(struct apply *apply, const struct change *change)
{
    if (change->spill != NULL) {
        spill_block(apply, change);
    }
    if (change->collisions.count > 0) {
        uint32_t count = change->collisions.count + 1;
        uint64_t *list = arena_alloc(&apply->scratch, count * sizeof list[0]);
        memcpy(list, change->collisions.list, (count - 1) * sizeof list[0]);
        list[count - 1] = change->version;
        QO_ASSERT(list[count - 2] < change->version);
        spilled_put(apply, change, SPILLED_ALL | change->fingerprint,
                    (struct versions){list, count});
    }
}

/* Reports whether two versions in the record share a fingerprint. If so, the store may have a row
 * that lists all versions with that fingerprint. */
static bool
has_shared_fingerprint(const struct order_record *record)
{
    for (uint32_t set = record->fingerprints_set; set != 0; set &= set - 1) {
        uint32_t slot = (uint32_t)__builtin_ctz(set);
        for (uint32_t later = set & (set - 1); later != 0; later &= later - 1) {
            if (record->fingerprints[slot] == record->fingerprints[__builtin_ctz(later)]) {
                return true;
            }
        }
    }
    return false;
}

void
request_ids_drop(struct apply *apply, struct bytes id, uint32_t shard,
                 const struct order_record *record)
{
    uint64_t spilled = spilled_to(record->version);
    uint32_t places = spilled > 0 ? pages_places(spilled) : 0;
    for (uint32_t place = 0; place < places; place++) {
        uint8_t bytes[CACHE_KEY_MAX];
        struct bytes key = page_key(id, place, bytes);
        cache_drop(apply->cache, key, hash_xxh64(key));
    }
    store_delete_order(apply->store, id, shard, places,
                       places > 0 || has_shared_fingerprint(record));
}
