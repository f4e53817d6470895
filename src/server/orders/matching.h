/*
 * matching: finds the orders of a machine that have all the attribute values in the request's
 * parameter `match`, sorted by their time of creation.
 *
 * One of the attributes selects the candidates: the orders that have the requested value of this
 * attribute. Then each candidate's record is compared with the whole `match`. A unique attribute
 * selects at most one order, which is live (not in a final state); any other attribute selects the
 * orders in its index.
 *
 * A request reads a limited number of candidates. If most of them have ended, as those of a seller
 * with years of orders, it could end before it reaches a live one. So at the limit, the caller may
 * narrow the search to some states, and continue (store/sieve.h).
 *
 * Thread: reader.
 */
#ifndef SERVER_ORDERS_MATCHING_H
#define SERVER_ORDERS_MATCHING_H

#include "requests/reading.h"
#include "store/index.h"

/* The position of an order in the result. */
struct matching_place {
    int64_t created_at;
    struct bytes id; /* BYTES_NONE for the position before the first order. */
};

struct matching {
    struct reading *reading;
    struct store_indexed lead; /* The attribute that selects the candidates, and its value. */
    struct buf lead_key;       /* Holds that value if the index is loose. */
    const struct machine_indexes *indexes;
    bool unique; /* That attribute is unique and has no index. */
    struct store_matches *rows;
    struct store_sieve *sieve; /* NULL until matching_narrow() succeeds. */
    struct buf id;             /* The id of the order that has the unique value. */
    uint32_t looks; /* Candidates that may still be read; QO_LIST_LOOK_MAX at the start. */
    bool complete;  /* False while the index is still being filled and may miss orders. */
};

/* Returns the index that finds the wanted value in this read's snapshot, or NULL. */
const struct machine_index *matching_find_index(struct reading *reading, uint16_t machine,
                                                const struct attribute *wanted);

/* Starts after the position `from`, whose id is borrowed until matching_end(). If an attribute in
 * `match` cannot be used for the search, writes an error response and returns false. */
bool matching_begin(struct matching *matching, struct reading *reading, uint16_t machine,
                    const struct matching_place *from);
/* Like matching_begin(), but starts with the newest order, and continues with older ones. */
bool matching_begin_newest(struct matching *matching, struct reading *reading, uint16_t machine);
/* Returns the next order, valid until the next call. Returns false at the end, or after
 * QO_LIST_LOOK_MAX candidates. */
bool matching_next(struct matching *matching, struct bytes *id_out,
                   struct order_record *record_out);
/* Like matching_next(), but examines only one candidate. */
bool matching_step(struct matching *matching, struct bytes *id_out,
                   struct order_record *record_out);
/* Call this once, after matching_next() has returned false. If candidates remain, allows `looks`
 * more of them, and skips most that are not selected by `listing` and `spans` (store/sieve.h).
 * Returns false if no candidates remain, or if too many orders are selected. */
bool matching_narrow(struct matching *matching, const struct store_listing *listing,
                     const struct store_spans *spans, uint32_t looks);
/* Returns the position of the last candidate, which may not have matched, so that the client can
 * continue after it. Returns false if there are no further candidates. */
bool matching_place(const struct matching *matching, struct matching_place *place_out);
void matching_end(struct matching *matching);

/* The next page of a search begins after the last order that was examined. These functions convert
 * between this position and a cursor. matching_cursor_read() returns false if `cursor` is invalid.
 * matching_cursor_write() returns false if no orders are left to examine. Both are in lists.c. */
bool matching_cursor_read(struct bytes cursor, struct matching_place *place_out);
bool matching_cursor_write(const struct matching *matching, char cursor_out[QO_CURSOR_MAX + 1]);

#endif
