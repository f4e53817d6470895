/*
 * See store/principals.h. Thread: only the state thread writes; any thread may read while it holds
 * the lock.
 *
 * The rows are in the column family `index`. The table shows the key of each row, and its value
 * after the format byte (keys.h). The first row stores whether access control is on. Each principal
 * has a row of the second form.
 *
 *   index 'S'        on:u8
 *   index 'S' name   rights:le32 roles machines tokens [newest_token:u8, unless it is 0]
 *   roles, machines  count:u8, then that many name:bytes8
 *   tokens           count:u8, then the SHA-256 of each token
 */
#include "principals.h"

#include <stdatomic.h>

#include "common/assert.h"
#include "common/thread.h"
#include "rows.h"
#include "store_state.h"

const struct principal principal_root = {.rights = RIGHTS_ALL};

/* A principal in memory. */
struct held {
    struct principal principal; /* First, so that principal_release() can cast it. */
    _Atomic uint32_t users;     /* Reference count. The last release frees the principal. */
    uint8_t *strings;           /* The memory of the principal's strings. */
};

/* -- Encoding ------------------------------------------------------------------------------ */

static void
put_names(struct buf *out, const struct bytes *names, uint32_t count)
{
    QO_PRE(count <= QO_PRINCIPAL_NAMES_MAX);
    buf_put_u8(out, (uint8_t)count);
    for (uint32_t i = 0; i < count; i++) {
        QO_PRE(i == 0 || bytes_compare(names[i - 1], names[i]) < 0);
        buf_put_bytes8(out, names[i]);
    }
}

static void
encode_principal(const struct principal *principal, struct buf *out)
{
    buf_put_le32(out, principal->rights);
    put_names(out, principal->roles, principal->roles_count);
    put_names(out, principal->machines, principal->machines_count);
    buf_put_u8(out, (uint8_t)principal->tokens_count);
    buf_append(out, principal->tokens, principal->tokens_count * sizeof principal->tokens[0]);
    if (principal->newest_token != 0) {
        buf_put_u8(out, principal->newest_token);
    }
}

static uint32_t
read_names(struct cursor *cursor, struct bytes names[QO_PRINCIPAL_NAMES_MAX])
{
    uint32_t count = cursor_u8(cursor);
    cursor->failed = cursor->failed || count > QO_PRINCIPAL_NAMES_MAX;
    for (uint32_t i = 0; i < count && !cursor->failed; i++) {
        names[i] = cursor_bytes8(cursor);
    }
    return count;
}

/* Decodes a principal. Its strings point into copies of `name` and `value`. */
static struct held *
decode_principal(struct bytes name, struct bytes value)
{
    struct held *held = mem_zalloc(sizeof *held);
    struct principal *principal = &held->principal;
    held->strings = mem_alloc(name.size + value.size);
    memcpy(held->strings, name.data, name.size);
    memcpy(held->strings + name.size, value.data, value.size);
    principal->name = bytes_make(held->strings, name.size);
    struct cursor cursor = cursor_of(bytes_make(held->strings + name.size, value.size));
    principal->rights = cursor_le32(&cursor);
    principal->roles_count = read_names(&cursor, principal->roles);
    principal->machines_count = read_names(&cursor, principal->machines);
    principal->tokens_count = cursor_u8(&cursor);
    if (cursor.failed || principal->tokens_count > QO_PRINCIPAL_TOKENS_MAX) {
        qo_fatal(FATAL_CORRUPT, "principal '%.*s' does not decode", BYTES_FORMAT(name));
    }
    size_t size = principal->tokens_count * sizeof principal->tokens[0];
    struct bytes tokens = cursor_bytes(&cursor, size);
    principal->newest_token = cursor.at < cursor.end ? cursor_u8(&cursor) : 0;
    if (!cursor_done(&cursor) || principal->newest_token > principal->tokens_count) {
        qo_fatal(FATAL_CORRUPT, "principal '%.*s' does not decode", BYTES_FORMAT(name));
    }
    memcpy(principal->tokens, tokens.data, size);
    held->users = 1;
    return held;
}

/* -- The table ----------------------------------------------------------------------------- */

/* Returns the index of a name, or the index at which to insert it. */
static uint32_t
place_of(const struct principals *table, struct bytes name, bool *found_out)
{
    uint32_t low = 0, high = table->count;
    *found_out = false;
    while (low < high) {
        uint32_t middle = low + (high - low) / 2;
        int order = bytes_compare(table->items[middle]->principal.name, name);
        if (order == 0) {
            *found_out = true;
            return middle;
        }
        low = order < 0 ? middle + 1 : low;
        high = order < 0 ? high : middle;
    }
    return low;
}

void
principal_release(const struct principal *principal)
{
    union {
        const struct principal *principal;
        struct held *held;
    } of = {.principal = principal};
    if (principal != NULL && principal != &principal_root &&
        atomic_fetch_sub(&of.held->users, 1) == 1) {
        mem_free(of.held->strings);
        mem_free(of.held);
    }
}

static void
begin_change(struct principals *table)
{
    QO_PRE(thread_is(THREAD_STATE));
    pthread_mutex_lock(&table->lock);
}

static void
end_change(struct principals *table)
{
    pthread_mutex_unlock(&table->lock);
    atomic_fetch_add(&table->changes, 1);
}

/* Puts a principal into the table. */
static void
replace_held(struct principals *table, struct held *held)
{
    bool found;
    uint32_t at = place_of(table, held->principal.name, &found);
    if (found) {
        principal_release(&table->items[at]->principal);
    } else {
        QO_ASSERT(table->count < QO_PRINCIPALS_MAX); /* Checked when the command was executed. */
        memmove(&table->items[at + 1], &table->items[at],
                (table->count - at) * sizeof table->items[0]);
        table->count++;
    }
    table->items[at] = held;
}

void
principals_open(struct store *store)
{
    struct principals *table = &store->principals;
    struct key first = key_principal(BYTES_NONE), end = key_behind_prefix(&first, 1);
    const struct rocks_range range = {.family = FAMILY_INDEX, .end = &end};
    struct rocks_walk *rows = rocks_walk(store->rocks, &range);
    int failed = pthread_mutex_init(&table->lock, NULL);
    QO_ASSERT(failed == 0);
    table->items = mem_zalloc(QO_PRINCIPALS_MAX * sizeof table->items[0]);
    for (bool more = rocks_seek(rows, &first); more; more = rocks_next(rows)) {
        struct rocks_row row = rocks_row(rows);
        struct bytes name = bytes_make(row.key.data + 1, row.key.size - 1);
        if (row.value.size < 2 || row.value.data[0] != KEY_FORMAT ||
            table->count == QO_PRINCIPALS_MAX) {
            qo_fatal(FATAL_CORRUPT, "store %s: its principals do not decode", store->directory);
        }
        struct bytes value = bytes_make(row.value.data + 1, row.value.size - 1);
        if (name.size == 0) {
            atomic_store(&table->on, value.data[0] != 0);
        } else {
            table->items[table->count++] = decode_principal(name, value);
        }
    }
    rocks_walk_end(rows);
}

void
principals_close(struct store *store)
{
    struct principals *table = &store->principals;
    for (uint32_t i = 0; i < table->count; i++) {
        principal_release(&table->items[i]->principal);
    }
    mem_free(table->items);
    (void)pthread_mutex_destroy(&table->lock);
}

/* -- Reading ------------------------------------------------------------------------------- */

bool
store_access_on(const struct store *store)
{
    return atomic_load_explicit(&store->principals.on, memory_order_relaxed);
}

uint64_t
store_access_changes(const struct store *store)
{
    return atomic_load(&store->principals.changes);
}

/* Returns the principal at index `at` and increments its reference count. Returns NULL if `at` is
 * past the end. The caller holds the lock. */
static const struct principal *
use_principal(const struct principals *table, uint32_t at)
{
    if (at >= table->count) {
        return NULL;
    }
    atomic_fetch_add(&table->items[at]->users, 1);
    return &table->items[at]->principal;
}

const struct principal *
store_find_principal(struct store *store, struct bytes name)
{
    struct principals *table = &store->principals;
    bool found;
    pthread_mutex_lock(&table->lock);
    uint32_t at = place_of(table, name, &found);
    const struct principal *principal = found ? use_principal(table, at) : NULL;
    pthread_mutex_unlock(&table->lock);
    return principal;
}

const struct principal *
store_next_principal(struct store *store, struct bytes name)
{
    struct principals *table = &store->principals;
    bool found;
    pthread_mutex_lock(&table->lock);
    uint32_t at = place_of(table, name, &found);
    const struct principal *principal = use_principal(table, at + found);
    pthread_mutex_unlock(&table->lock);
    return principal;
}

const struct principal *
store_principal_of_token(struct store *store, const struct sha256 *token)
{
    struct principals *table = &store->principals;
    const struct principal *principal = NULL;
    pthread_mutex_lock(&table->lock);
    for (uint32_t i = 0; i < table->count && principal == NULL; i++) {
        if (principal_has_token(&table->items[i]->principal, token)) {
            principal = use_principal(table, i);
        }
    }
    pthread_mutex_unlock(&table->lock);
    return principal;
}

bool
principal_covers(const struct principal *principal, struct bytes machine)
{
    bool covers = principal->machines_count == 0;
    for (uint32_t i = 0; i < principal->machines_count && !covers; i++) {
        covers = bytes_equal(principal->machines[i], machine);
    }
    return covers;
}

bool
principal_has_token(const struct principal *principal, const struct sha256 *token)
{
    bool has = false;
    for (uint32_t i = 0; i < principal->tokens_count; i++) {
        has = hash_equal_secret(&principal->tokens[i], token) || has;
    }
    return has;
}

/* -- Writing ------------------------------------------------------------------------------- */

uint32_t
store_principals_count(const struct store *store)
{
    return store->principals.count;
}

const struct principal *
store_peek_principal(const struct store *store, struct bytes name)
{
    bool found;
    uint32_t at = place_of(&store->principals, name, &found);
    return found ? &store->principals.items[at]->principal : NULL;
}

void
store_put_principal(struct store *store, const struct principal *principal)
{
    struct principals *table = &store->principals;
    struct key key = key_principal(principal->name);
    struct buf value = {0};
    encode_principal(principal, &value);
    struct held *held = decode_principal(principal->name, buf_bytes(&value));
    row_put_value(store, FAMILY_INDEX, &key, buf_bytes(&value));
    buf_free(&value);
    begin_change(table);
    replace_held(table, held);
    end_change(table);
}

void
store_remove_principal(struct store *store, struct bytes name)
{
    struct principals *table = &store->principals;
    struct key key = key_principal(name);
    bool found;
    uint32_t at = place_of(table, name, &found);
    QO_PRE(found);
    row_delete(store, &key);
    begin_change(table);
    principal_release(&table->items[at]->principal);
    table->count--;
    memmove(&table->items[at], &table->items[at + 1], (table->count - at) * sizeof table->items[0]);
    end_change(table);
}

void
store_set_access(struct store *store, bool on)
{
    struct key key = key_principal(BYTES_NONE);
    uint8_t value = on;
    row_put_value(store, FAMILY_INDEX, &key, bytes_make(&value, 1));
    atomic_store(&store->principals.on, on);
    atomic_fetch_add(&store->principals.changes, 1);
}

void
store_drop_tokens(struct store *store)
{
    for (uint32_t i = 0; i < store->principals.count; i++) {
        struct principal without = store->principals.items[i]->principal;
        without.tokens_count = 0;
        without.newest_token = 0;
        store_put_principal(store, &without);
    }
}
