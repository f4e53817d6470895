/* See keys.h. Thread: any; pure. */
#include "keys.h"

#include "common/assert.h"
#include "common/hash.h"
#include "store/consumer.h"
#include "store/index.h"

static_assert(1 + 2 + 2 + 1 + KEY_UNIQUE_VALUE_MAX <= KEY_MAX, "a unique value's key fits");
static_assert(1 + 1 + QO_ID_MAX + 8 <= KEY_MAX, "the key of a row 'R' fits");
static_assert(1 + sizeof((struct consumer_key *)NULL)->bytes <= KEY_MAX, "a consumer's key fits");
static_assert(QO_RESOURCE_NAME_MAX == QO_ID_MAX, "a resource's key fits");

/* -- Parts --------------------------------------------------------------------------------- */

static struct key
key_begin(char kind)
{
    struct key key;
    key.bytes[0] = (uint8_t)kind;
    key.size = 1;
    return key;
}

static void
key_add_16(struct key *key, uint16_t number)
{
    put_be16(key->bytes + key->size, number);
    key->size += 2;
}

static void
key_add_64(struct key *key, uint64_t number)
{
    put_be64(key->bytes + key->size, number);
    key->size += 8;
}

/* Also used for names of resources, which have the same maximum length. */
static void
key_add_id(struct key *key, struct bytes id)
{
    QO_PRE(id.size >= 1 && id.size <= QO_ID_MAX);
    memcpy(key->bytes + key->size, id.data, id.size);
    key->size += (uint32_t)id.size;
}

/* Appends a zero byte and the value. If the value has more than `max` bytes, appends the byte 1 and
 * the value's hash instead. */
static void
key_add_value(struct key *key, struct bytes value, size_t max)
{
    struct sha256 hash;
    bool hashed = value.size > max;
    if (hashed) {
        hash = hash_sha256(value);
        value = bytes_make(hash.bytes, sizeof hash.bytes);
    }
    key->bytes[key->size++] = hashed;
    memcpy(key->bytes + key->size, value.data, value.size);
    key->size += (uint32_t)value.size;
}

/* -- Keys ---------------------------------------------------------------------------------- */

struct key
key_order(uint32_t shard, struct bytes id)
{
    return key_order_hashed(shard, hash_xxh64(id), id);
}

uint64_t
key_order_start(uint32_t shard, uint64_t hash)
{
    QO_PRE(shard < QO_SHARDS_MAX);
    return (uint64_t)shard << 56 | (hash & UINT64_MAX >> 8);
}

struct key
key_order_hashed(uint32_t shard, uint64_t hash, struct bytes id)
{
    struct key key;
    key.size = 0;
    key_add_64(&key, key_order_start(shard, hash));
    key_add_id(&key, id);
    return key;
}

struct bytes
key_order_id(struct bytes key)
{
    enum { AT_ID = 8 };
    QO_PRE(key.size > AT_ID);
    return bytes_make(key.data + AT_ID, key.size - AT_ID);
}

struct key
key_event(uint64_t seq)
{
    struct key key;
    key.size = 0;
    key_add_64(&key, seq);
    return key;
}

struct key
key_list(uint16_t machine, uint16_t state, uint64_t entered_seq)
{
    struct key key = key_begin('L');
    key_add_16(&key, machine);
    key_add_16(&key, state);
    key_add_64(&key, entered_seq);
    return key;
}

struct key
key_unique(uint16_t machine, uint16_t attribute, struct bytes value)
{
    struct key key = key_begin('U');
    key_add_16(&key, machine);
    key_add_16(&key, attribute);
    key_add_value(&key, value, KEY_UNIQUE_VALUE_MAX);
    return key;
}

struct key
key_values(char kind, uint16_t machine, uint16_t attribute)
{
    struct key key = key_begin(kind);
    key_add_16(&key, machine);
    key_add_16(&key, attribute);
    return key;
}

struct key
key_deadline_from(int64_t deadline)
{
    struct key key = key_begin('D');
    key_add_64(&key, deadline < 0 ? 0 : (uint64_t)deadline);
    return key;
}

struct key
key_deadline(int64_t deadline, uint64_t index)
{
    QO_PRE(deadline > 0); /* In a record, 0 means no deadline. */
    struct key key = key_deadline_from(deadline);
    key_add_64(&key, index);
    return key;
}

/* Begins the key of a row that belongs to one order. */
static struct key
key_beside(char kind, uint32_t shard, struct bytes id)
{
    QO_PRE(shard < QO_SHARDS_MAX);
    struct key key = key_begin(kind);
    key.bytes[key.size++] = (uint8_t)shard;
    key_add_id(&key, id);
    return key;
}

struct key
key_page(uint32_t shard, struct bytes id, uint8_t place)
{
    struct key key = key_beside('P', shard, id);
    key.bytes[key.size++] = place;
    return key;
}

struct key
key_spilled(uint32_t shard, struct bytes id, uint64_t fingerprint)
{
    struct key key = key_beside('R', shard, id);
    key_add_64(&key, fingerprint);
    return key;
}

/* The key needs no separator after the value. An encoded MessagePack value is never a prefix of
 * another one, so keys with different values never collide. */
struct key
key_indexed(const struct store_indexed *row)
{
    struct key key = key_begin('V');
    key_add_16(&key, row->machine);
    key_add_16(&key, row->attribute);
    key_add_value(&key, row->value, KEY_INDEXED_VALUE_MAX);
    key_add_64(&key, (uint64_t)row->created_at);
    if (row->id.data != NULL) {
        key_add_id(&key, row->id);
    }
    return key;
}

struct key
key_refusal(uint64_t number)
{
    struct key key = key_begin('F');
    key_add_64(&key, number);
    return key;
}

struct key
key_audit(uint64_t number)
{
    struct key key = key_begin('A');
    key_add_64(&key, number);
    return key;
}

struct key
key_principal(struct bytes name)
{
    struct key key = key_begin('S');
    if (name.size > 0) {
        key_add_id(&key, name);
    }
    return key;
}

struct key
key_forget(uint8_t kind, struct bytes id)
{
    struct key key = key_begin('G');
    key.bytes[key.size++] = kind;
    QO_ASSERT(key.size == KEY_FORGET_ID);
    if (id.data != NULL) {
        key_add_id(&key, id);
    }
    return key;
}

struct key
key_resource(uint16_t kind, struct bytes name)
{
    struct key key = key_begin('C');
    key_add_16(&key, kind);
    if (name.size > 0) {
        key_add_id(&key, name);
    }
    return key;
}

struct key
key_journal(uint64_t number)
{
    struct key key = key_begin('J');
    key_add_64(&key, ~number);
    return key;
}

struct key
key_consumer(const struct consumer_key *part)
{
    struct key key = key_begin('W');
    QO_PRE(part->size >= 1 && part->size <= sizeof part->bytes);
    memcpy(key.bytes + key.size, part->bytes, part->size);
    key.size += part->size;
    return key;
}

struct key
key_meta(enum meta_key kind)
{
    return key_begin((char)kind);
}

struct key
key_census(uint16_t machine)
{
    struct key key = key_meta(META_CENSUS);
    key_add_16(&key, machine);
    return key;
}

struct key
key_imports(enum imports_key kind)
{
    struct key key = key_meta(META_LAST_IMPORTED);
    key.bytes[key.size++] = (uint8_t)kind;
    return key;
}

struct key
key_imports_of_day(uint16_t machine, uint64_t day)
{
    struct key key = key_imports(IMPORTS_OF_DAY);
    key_add_16(&key, machine);
    key_add_64(&key, day);
    return key;
}

struct key
key_cleaned(uint16_t machine)
{
    struct key key = key_meta(META_KEEP);
    key_add_16(&key, machine);
    return key;
}

struct key
key_forget_mark(uint16_t machine)
{
    struct key key = key_begin('G');
    key_add_16(&key, machine);
    return key;
}

struct key
key_rewritten(uint64_t block)
{
    struct key key = key_meta(META_CLEAN);
    key_add_64(&key, block);
    return key;
}

struct key
key_copy(struct bytes key)
{
    struct key copy = {.size = (uint32_t)key.size};
    QO_PRE(key.size <= sizeof copy.bytes);
    memcpy(copy.bytes, key.data, key.size);
    return copy;
}

struct key
key_definition(uint32_t number)
{
    QO_PRE(number < QO_DEFINITIONS_MAX);
    struct key key = key_begin('M');
    key_add_16(&key, (uint16_t)number);
    return key;
}

struct key
key_filling(uint16_t machine, uint16_t attribute)
{
    struct key key = key_begin('X');
    key_add_16(&key, machine);
    key_add_16(&key, attribute);
    return key;
}

/* -- Neighbours ---------------------------------------------------------------------------- */

struct key
key_before(const struct key *key)
{
    struct key before = *key;
    QO_PRE(key->size > 0);
    if (before.bytes[before.size - 1] == 0) {
        before.size--;
        return before;
    }
    before.bytes[before.size - 1]--;
    memset(before.bytes + before.size, 0xff, KEY_MAX - before.size);
    before.size = KEY_MAX;
    return before;
}

struct key
key_behind_prefix(const struct key *key, size_t size)
{
    struct key behind = *key;
    QO_PRE(size <= key->size);
    behind.size = (uint32_t)size;
    while (behind.bytes[behind.size - 1] == 0xff) {
        behind.size--;
    }
    behind.bytes[behind.size - 1]++;
    return behind;
}

/* -- Decoding ------------------------------------------------------------------------------ */

bool
key_list_decode(struct bytes key, struct list_key *out)
{
    if (key.size != KEY_LIST_SIZE || key.data[0] != 'L') {
        return false;
    }
    out->machine = get_be16(key.data + 1);
    out->state = get_be16(key.data + 3);
    out->entered_seq = get_be64(key.data + 5);
    return true;
}

bool
key_deadline_decode(struct bytes key, int64_t *deadline_out, uint64_t *index_out)
{
    if (key.size != 1 + 8 + 8 || key.data[0] != 'D') {
        return false;
    }
    *deadline_out = (int64_t)get_be64(key.data + 1);
    *index_out = get_be64(key.data + 1 + 8);
    return true;
}

bool
key_event_decode(struct bytes key, uint64_t *seq_out)
{
    if (key.size != 8) {
        return false;
    }
    *seq_out = get_be64(key.data);
    return true;
}

/* Skips one MessagePack value of an attribute (common/attributes.h). The value is short enough to
 * be in a key, so no length has more than 16 bits. */
static void
skip_short_value(struct cursor *cursor)
{
    for (size_t left = 1; left > 0 && !cursor->failed; left--) {
        uint8_t tag = cursor_u8(cursor);
        size_t size = 0;
        if (tag >= 0x80 && tag <= 0x9f) { /* A short map or list. */
            left += (size_t)(tag & 0x0f) * (tag <= 0x8f ? 2 : 1);
        } else if (tag >= 0xa0 && tag <= 0xbf) { /* A short string. */
            size = tag & 0x1fu;
        } else if (tag == 0xcb) { /* A number. */
            size = 8;
        } else if (tag >= 0xcc && tag <= 0xd3) { /* An integer. */
            size = (size_t)1 << (tag & 3);
        } else if (tag == 0xd9) { /* A string. */
            size = cursor_u8(cursor);
        } else if (tag == 0xdc || tag == 0xde) { /* A list or a map. */
            size_t count = (size_t)cursor_u8(cursor) << 8;
            count |= cursor_u8(cursor);
            left += count * (tag == 0xde ? 2 : 1);
        }
        (void)cursor_bytes(cursor, size);
    }
}

bool
key_indexed_decode(struct bytes key, struct store_indexed *row)
{
    enum { VALUE_AT = 1 + 2 + 2 + 1 };
    if (key.size <= VALUE_AT || key.data[0] != 'V') {
        return false;
    }
    struct cursor cursor = cursor_of(bytes_make(key.data + VALUE_AT, key.size - VALUE_AT));
    if (key.data[VALUE_AT - 1] != 0) {
        (void)cursor_bytes(&cursor, sizeof(struct sha256));
    } else {
        skip_short_value(&cursor);
    }
    size_t rest = (size_t)(cursor.end - cursor.at);
    if (cursor.failed || rest <= 8 || rest - 8 > QO_ID_MAX) {
        return false;
    }
    *row =
        (struct store_indexed){.machine = get_be16(key.data + 1),
                               .attribute = get_be16(key.data + 3),
                               .value = bytes_make(key.data + VALUE_AT, key.size - VALUE_AT - rest),
                               .created_at = (int64_t)get_be64(cursor.at),
                               .id = bytes_make(cursor.at + 8, rest - 8)};
    return true;
}

bool
key_resource_decode(struct bytes key, struct bytes *name_out)
{
    if (key.size < 4 || key.data[0] != 'C') {
        return false;
    }
    *name_out = bytes_make(key.data + 3, key.size - 3);
    return true;
}

bool
key_journal_decode(struct bytes key, uint64_t *number_out)
{
    if (key.size != 1 + 8 || key.data[0] != 'J') {
        return false;
    }
    *number_out = ~get_be64(key.data + 1);
    return true;
}
