/*
 * log_disk: the disk operations of the log, and their real implementation.
 *
 * create() and open() return a number that identifies the file in the other operations. Offsets,
 * sizes and buffers are multiples of LOG_BLOCK, and buffers are aligned to it. Results are 0 or an
 * errno.
 *
 * Durability: when write(), create() and remove() return, their effect is durable, both content and
 * name. After a crash during such a call, any subset of the blocks may be on the disk. Data that
 * names() and open() find is durable too: they sync it first, because a killed process may have
 * left it in a cache.
 *
 * Thread: the loop. All operations block, except submit(). submit() passes an append to the
 * kernel's asynchronous I/O, unless that call would block (log_aio.h). Threads execute the
 * appends that would block and all other submitted requests, and wake the loop with a uv_async_t.
 * Each thread has a queue of requests, called a lane. No lock is needed, because the lanes never
 * write the same file at the same time, and requests and results go through lock-free rings
 * (common/ring.h).
 */
#ifndef CONSENSUS_LOG_DISK_H
#define CONSENSUS_LOG_DISK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct histogram;
struct uv_loop_s;

enum { LOG_BLOCK = 4096, LOG_NAME_MAX = 24 };

static inline uint64_t
log_round_up(uint64_t bytes)
{
    return (bytes + LOG_BLOCK - 1) / LOG_BLOCK * LOG_BLOCK;
}

enum log_io_kind { LOG_IO_WRITE, LOG_IO_CREATE, LOG_IO_REMOVE };

/* The requests of one lane run one after the other, in order; the lanes are independent. There is
 * at most one append at a time. */
enum log_lane {
    LOG_LANE_APPEND,
    LOG_LANE_METADATA, /* The mark and the manifest, which must not wait for the next lane. */
    LOG_LANE_SEGMENTS, /* Prepares, cleans and removes segments, slowly (log_pace.h). */
    LOG_LANES
};

/* A request for submit(). The caller owns it, but must not touch it until `done` is called. */
struct log_io {
    enum log_io_kind kind;
    enum log_lane lane;
    int file; /* Set by LOG_IO_CREATE. */
    char name[LOG_NAME_MAX];
    uint64_t offset;
    const uint8_t *data;
    uint64_t size;
    int error;
    void (*done)(struct log_io *io); /* On the loop, never inside submit(). */
    void *owner;
};

struct log_disk {
    void *context;
    /* Calls `each` with every name in the directory. */
    int (*names)(void *context, void (*each)(void *arg, const char *name), void *arg);
    int (*open)(void *context, const char *name, int *file_out, uint64_t *size_out);
    /* Creates a file and writes `size` zeros, instead of only reserving the space. Leaves no file
     * on ENOSPC. */
    int (*create)(void *context, const char *name, uint64_t size, int *file_out);
    int (*read)(void *context, int file, uint64_t offset, uint8_t *data, size_t size);
    int (*write)(void *context, int file, uint64_t offset, const uint8_t *data, size_t size);
    int (*remove)(void *context, const char *name, int file);
    void (*close)(void *context, int file);
    /* Does a create, write or remove in the background. At most LOG_IO_MAX per lane at a time. */
    void (*submit)(void *context, struct log_io *io);
    /* Says that appends are waiting for the work of LOG_LANE_SEGMENTS. */
    void (*hurry)(void *context);
};

enum { LOG_IO_MAX = 8 };

/* -- The real disk ----------------------------------------------------------------------------- */

struct log_disk_real;

/* See consensus_skip_syncs(). */
void log_disk_skip_syncs(void);

/* Opens an existing directory. `loop` is borrowed; NULL if submit() will not be used. Returns NULL
 * with an errno if the directory cannot be opened. */
struct log_disk_real *log_disk_open(const char *directory, struct uv_loop_s *loop);
const struct log_disk *log_disk_table(const struct log_disk_real *real);
/* Returns a histogram of the durations of appends, in microseconds. It is valid until
 * log_disk_close(). */
const struct histogram *log_disk_appends(const struct log_disk_real *real);

/* Waits for all requests that have started, without calling `done`; an append that has not started
 * is dropped. The loop must run until the libuv handles of this disk are closed. Then `closed` is
 * called, unless it is NULL. After that, the result of log_disk_table() is freed. The log uses this
 * table, so log_free() must be called in `closed` or earlier. Without a loop, all of this happens
 * inside log_disk_close(). */
void log_disk_close(struct log_disk_real *real, void (*closed)(void *context), void *context);

#endif
