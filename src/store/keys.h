/*
 * keys: all keys of the store.
 *
 *   family  key                                                 value, after its format byte
 *   orders  shard:u8 hash:7 id                                  a record (order_record.c)
 *   events  seq:be64 of the first event                         a run of events (runs.h)
 *   index   'A' series:u8 serial:be56                           an audit record (apply/audit.h)
 *           'C' kind:be16 name                                  a resource (resources/record.c)
 *           'D' deadline:be64 log index of its entry:be64       a run of orders (runs.h)
 *           'F' number:be64                                     a refusal (apply/orders/refusals.c)
 *           'G' kind:u8 id                                      an order.forget (forget.c)
 *           'J' ~number:be64                                    changed resources (journal.h)
 *           'L' machine:be16 state:be16 first entered_seq:be64  a run of ids (runs.h)
 *           'P' shard:u8 id place:u8                            a page (apply/request_ids/pages.h)
 *           'R' shard:u8 id fingerprint:be64                    version:le64 each
 *           'S'                                                 access control (principals.c)
 *           'S' name                                            a principal (principals.c)
 *           'U' machine:be16 attribute:be16 VALUE               the id that has this unique value
 *           'V' machine:be16 attribute:be16 VALUE at:be64 id    an index row (index.c)
 *           'W' key                                             a consumer (store/consumer.h)
 *   meta    'A'                                                 the applied point (store.c)
 *           'C'                                                 count:le64 (store.c)
 *           'D'                                                 seq:le64 (apply/digest.c)
 *           'E', 'E' block:be64                                 seq:le64 (rocks/clean.c)
 *           'G' machine:be16                                    the mark of `forget` (forget.c)
 *           'I'                                                 shards:le32 cluster_id
 *           'K'                                                 removed data, holds (keep.c)
 *           'K' machine:be16                                    cleaned events (removal.h)
 *           'M' number:be16                                     a definition (store.c)
 *           'N', 'N' machine:be16                               numbers of orders (census.h)
 *           'O', 'P', 'Q'                                       the repair (repair.c)
 *           'R'                                                 members (members.c)
 *           'T', 'T' kind:u8, 'T' 0 machine:be16 day:be64       seqs of imports (imports.c)
 *           'U'                                                 at:le64 (removal.c)
 *           'W'                                                 the pause of timeouts (store.c)
 *           'X' machine:be16 attribute:be16                     an index being filled (index.c)
 *           'Y'                                                 a closed cluster (closure.c)
 *           'Z'                                                 see store_lineage()
 *
 * VALUE is `0 value`, or `1 SHA-256(value)` for a long one. In 'V', `at` is the creation time.
 *
 * A run is a row that contains several small items, such as neighbouring events. A fingerprint is
 * the hash of a request id. A row 'R' of `index` lists those old versions of an order that were
 * written by requests with this fingerprint (apply/request_ids/request_ids.c). Before each flush,
 * rocks.c deletes a reserved key in every family, so that each family has something to flush.
 * Reserved are the key of eight zero bytes, and in `events` all keys of nine bytes.
 *
 * RocksDB calls the family `meta` "default". Numbers in keys are big-endian, so that RocksDB sorts
 * them correctly. An id is at the end of a key or followed by fields of fixed size, so that no two
 * rows share a key. Every value begins with the version of its format. Numbers in values are
 * little-endian.
 *
 * Thread: any; pure.
 */
#ifndef STORE_KEYS_H
#define STORE_KEYS_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "common/limits.h"

enum {
    KEY_UNIQUE_VALUE_MAX = 128, /* In 'U' keys, a longer value is replaced by its hash. */
    KEY_INDEXED_VALUE_MAX = 64, /* The same limit for 'V' keys. */
    KEY_MAX = 1 + 2 + 2 + 1 + KEY_INDEXED_VALUE_MAX + 8 + QO_ID_MAX,
    KEY_LIST_SIZE = 1 + 2 + 2 + 8,
    KEY_FORMAT = 2, /* The first byte of all values except records of orders. */
};

enum family { FAMILY_META, FAMILY_ORDERS, FAMILY_EVENTS, FAMILY_INDEX, FAMILIES };

struct key {
    uint8_t bytes[KEY_MAX];
    uint32_t size;
};

/* Between shard and id, the key has the low seven bytes of XXH64(id), which spread keys evenly over
 * the buckets of the memtable (buckets.h). */
struct key key_order(uint32_t shard, struct bytes id);
/* Like key_order(), for a caller that has already computed hash_xxh64(id). */
struct key key_order_hashed(uint32_t shard, uint64_t hash, struct bytes id);
/* The first eight bytes of this key, as a number. */
uint64_t key_order_start(uint32_t shard, uint64_t hash);
struct bytes key_order_id(struct bytes key);
struct key key_event(uint64_t seq);
struct key key_list(uint16_t machine, uint16_t state, uint64_t entered_seq);
struct key key_unique(uint16_t machine, uint16_t attribute, struct bytes value);
struct key key_deadline(int64_t deadline, uint64_t index);
/* The lowest possible key of a deadline. */
struct key key_deadline_from(int64_t deadline);
struct key key_page(uint32_t shard, struct bytes id, uint8_t place);
struct key key_spilled(uint32_t shard, struct bytes id, uint64_t fingerprint);
struct key key_refusal(uint64_t number);
struct key key_audit(uint64_t number);
/* If `name` is BYTES_NONE, returns the key of the row that stores whether access control is on.
 * This key sorts before all principals. */
struct key key_principal(struct bytes name);
enum { KEY_FORGET_ID = 2 }; /* The position of the id in a key of key_forget(). */
/* `kind` is an enum store_forget_kind. If `id` is BYTES_NONE, returns the lowest possible key of
 * this kind. */
struct key key_forget(uint8_t kind, struct bytes id);
/* Returns the common prefix of all keys of kind 'U' or 'V' for an attribute. */
struct key key_values(char kind, uint16_t machine, uint16_t attribute);
struct store_indexed;
/* If `row` has no id, returns the lowest possible key with the row's value and creation time. */
struct key key_indexed(const struct store_indexed *row);
/* Returns the key of the row that records the progress of filling a new index. */
struct key key_filling(uint16_t machine, uint16_t attribute);
/* key_before() returns the highest possible key before this one. key_behind_prefix() returns the
 * lowest key after all keys that begin with the first `size` bytes of this one. */
struct key key_before(const struct key *key);
struct key key_behind_prefix(const struct key *key, size_t size);
/* If `name` is BYTES_NONE, returns the key of the row with the default capacity for this kind of
 * resources. This key sorts before all resources of the kind. */
struct key key_resource(uint16_t kind, struct bytes name);
enum { KEY_RESOURCE_NAME = 3 }; /* The position of the name in such a key. */
/* A higher number gives a lower key. */
struct key key_journal(uint64_t number);
struct consumer_key;
struct key key_consumer(const struct consumer_key *part);
struct key key_definition(uint32_t number);
struct key key_census(uint16_t machine);
/* The rows that locate imports: see lists/imports.c. */
enum imports_key { IMPORTS_OF_DAY, IMPORTS_RECORDED, IMPORTS_UNDATED };
struct key key_imports(enum imports_key kind);
struct key key_imports_of_day(uint16_t machine, uint64_t day);
struct key key_cleaned(uint16_t machine);
struct key key_forget_mark(uint16_t machine);
/* Returns the key of the row that records when order.forget last rewrote a run of events whose
 * first seq is in this block of REWRITTEN_BLOCK_EVENTS seqs. A file has about 300,000 events. */
enum { REWRITTEN_BLOCK_EVENTS = 65536 };
struct key key_rewritten(uint64_t block);
/* Returns a copy of the key of a row. */
struct key key_copy(struct bytes key);
/* Single rows of `meta`. */
enum meta_key {
    META_APPLIED = 'A',
    META_CUTS = 'C', /* The number of log entries that were cut (apply/apply.h). */
    META_DIGEST_BASE = 'D',
    META_CLEAN = 'E', /* Data that order.forget erased up to this seq is in no file any more. */
    META_IDENTITY = 'I',
    META_KEEP = 'K',
    META_CENSUS = 'N',   /* The seq up to which orders are counted by state (census.h). */
    META_OVERFLOW = 'O', /* The last commit may have left index rows to delete (repair.c). */
    META_REPAIR_DUE = 'P',
    META_TRUSTED = 'Q', /* The last log entry that a release with the repair has executed. */
    META_MEMBERS = 'R',
    META_LAST_IMPORTED = 'T', /* The seq of the last imported order. */
    META_REMOVED = 'U',       /* The time of the oldest removal whose data may still be in files. */
    META_PAUSE = 'W',         /* See store_put_pause(). */
    META_CLOSURE = 'Y',       /* See closure.c. */
    META_LINEAGE = 'Z',       /* See store_lineage(). */
};
struct key key_meta(enum meta_key kind);

/* The functions below decode a key. They return false if the key belongs to another kind of row. */
struct list_key {
    uint16_t machine, state;
    uint64_t entered_seq;
};
bool key_list_decode(struct bytes key, struct list_key *out);
bool key_deadline_decode(struct bytes key, int64_t *deadline_out, uint64_t *index_out);
bool key_event_decode(struct bytes key, uint64_t *seq_out);
/* Decodes a key of key_indexed(). `row_out->value` is the value or its hash. */
bool key_indexed_decode(struct bytes key, struct store_indexed *row_out);
bool key_resource_decode(struct bytes key, struct bytes *name_out);
bool key_journal_decode(struct bytes key, uint64_t *number_out);

#endif
