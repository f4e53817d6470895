/*
 * media_face: the operations by which media_test.c compares two implementations of
 * src/store/rocks/rocks.h and directories.h. media_face.c is compiled twice: once to use RocksDB,
 * and once to use media.c, whose functions are renamed by media_names.h. Both builds do the same
 * operations for the same seeds, and their output must be equal, byte for byte. Thread: the test's.
 */
#ifndef SIMULATION_MEDIA_FACE_H
#define SIMULATION_MEDIA_FACE_H

#include <stdint.h>

#include "common/bytes.h"

struct face;

struct face_table {
    /* Opens the database in `directory`. `seed` determines the content of each write. */
    struct face *(*open)(const char *directory, uint64_t seed);
    /* Closes the database and keeps all writes. */
    void (*close)(struct face *face);
    /* written() returns the number of writes that the database contains, according to its rows.
     * durable() returns the number of writes that are certain to survive a crash. */
    uint64_t (*written)(const struct face *face);
    uint64_t (*durable)(const struct face *face);
    void (*write)(struct face *face);
    /* Does one operation, chosen by `seed`, and appends its results to `out`. */
    void (*act)(struct face *face, uint64_t seed, struct buf *out);
    /* Appends all rows to `out`. */
    void (*show)(struct face *face, struct buf *out);
};

extern const struct face_table rocks_face, media_face;

#endif
