/*
 * record: converts the structs of wire/types.h to MessagePack maps and back.
 *
 * Such a struct is called a record here. For each record, one table lists the keys and the fields
 * that hold their values. The encoder and the decoder use the same table. Private to wire. Thread:
 * any.
 */
#ifndef WIRE_RECORD_H
#define WIRE_RECORD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "common/arena.h"
#include "wire/reader.h"
#include "wire/types.h"

enum field_kind {
    FIELD_TEXT,       /* struct bytes */
    FIELD_NATURAL,    /* uint64_t */
    FIELD_INTEGER,    /* int64_t */
    FIELD_NATURAL_32, /* uint32_t */
    FIELD_BOOLEAN,    /* bool */
    /* struct bytes: the encoder expects the canonical list of common/attributes.h, and the decoder
     * returns the MessagePack map. */
    FIELD_ATTRIBUTES,
    FIELD_TEXTS,    /* struct wire_texts */
    FIELD_DEADLINE, /* `deadline_at` and `deadline_event` of struct wire_order */
    FIELD_CAUSE,    /* `cause_id` and `cause_seq` of struct wire_event */
    FIELD_OBJECT,   /* struct bytes: one whole MessagePack object. */
    FIELD_OBJECTS,  /* `elements` and `count` of struct wire_page; only decoded. */
};

/* How a missing value is encoded. */
enum field_absent {
    FIELD_ALWAYS, /* It is never missing. */
    FIELD_NIL,
    FIELD_OMITTED,
};

/* Room for the longest key and its NUL. */
enum { FIELD_KEY_ROOM = 16 };

struct field {
    char key[FIELD_KEY_ROOM];
    uint8_t key_size;
    enum field_kind kind;
    enum field_absent absent;
    uint16_t offset;
    /* Offset of the bool that is true if there is a value. 0 if there is no such bool; a missing
     * value is then BYTES_NONE. */
    uint16_t has;
};

#define FIELD_OF(type, text, field_kind, member)                                                   \
    .key = text, .key_size = sizeof(text) - 1, .kind = (field_kind),                               \
    .offset = offsetof(struct type, member)
#define FIELD(type, text, kind, member)                                                            \
    {                                                                                              \
        FIELD_OF(type, text, kind, member)                                                         \
    }
#define FIELD_OR_NONE(type, text, kind, member)                                                    \
    {                                                                                              \
        FIELD_OF(type, text, kind, member), .absent = FIELD_OMITTED                                \
    }
#define FIELD_IF(type, text, kind, member, has_member, otherwise)                                  \
    {                                                                                              \
        FIELD_OF(type, text, kind, member), .has = offsetof(struct type, has_member),              \
                                            .absent = (otherwise)                                  \
    }

struct fields {
    const struct field *items;
    uint32_t count;
};
/* Both macros make a `struct fields` from an array: TABLE() as an initializer, ALL() as an
 * expression. */
#define TABLE(table)                                                                               \
    {                                                                                              \
        (table), sizeof(table) / sizeof((table)[0])                                                \
    }
#define ALL(table) ((struct fields)TABLE(table))

/* Appends the keys and values, without the head of the map. */
void record_put_pairs(struct buf *buf, struct fields fields, const void *record);
/* The number of pairs that record_put_pairs() appends. */
uint32_t record_count_pairs(struct fields fields, const void *record);
void record_put_texts(struct buf *buf, const struct wire_texts *texts);
/* Appends a whole map. */
void record_put(struct buf *buf, struct fields fields, const void *record);

/* Reads a map, or nil, into a zeroed record. Returns false if the next object is neither, or if the
 * value of a known key has a wrong type. `arena` may be NULL for tables without FIELD_TEXTS. */
bool record_read(struct wire_reader *reader, struct fields fields, struct arena *arena,
                 void *record);

#endif
