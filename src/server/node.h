/*
 * node: the state that the parts of a node share.
 *
 * Each part has its own header and keeps its own state behind a pointer here. loop.c creates the
 * parts and connects them.
 *
 * Thread: loop.
 */
#ifndef SERVER_NODE_H
#define SERVER_NODE_H

#include <stdbool.h>
#include <stdint.h>

#include <uv.h>

#include "common/arena.h"
#include "common/bytes.h"
#include "common/hash.h"
#include "common/limits.h"
#include "common/list.h"
#include "consensus/consensus.h"
#include "engine/engine.h"
#include "store/store.h"
#include "tls/context.h"
#include "wire/request.h"

struct node_options {
    const char *directory;
    const char *listen;      /* If NULL, the node listens on the member's own address. */
    struct bytes secret;     /* The cluster's secret; BYTES_NONE if it has none. */
    struct bytes old_secret; /* Also accepted from members, while the secret is being replaced. */
    bool has_old_secret;     /* If set and `old_secret` is BYTES_NONE, members without a secret are
                              * accepted. */
    struct tls_files tls;    /* `ca` verifies the certificates of clients. */
    bool tls_required;
    bool leads_last;
    struct engine_paused paused;
    uint32_t timeout_grace_ms;
    bool trusts_clocks; /* See struct engine_options. */
    /* Ordinary writes are rejected if fewer bytes are free on the disk. UINT64_MAX selects the
     * default: 5 % of the disk, at most 1 GiB. */
    uint64_t disk_reserve;
    /* The memory budget and its parts. budget_divide() replaces each 0 before the node starts. */
    uint64_t memory_bytes;
    uint64_t log_bytes_max, cache_bytes, block_cache_bytes, memtable_bytes;
    uint64_t filter_bytes; /* For the indexes and filters of the files of orders. */
    uint64_t queue_bytes;  /* For proposed writes, and again for committed entries. */
    /* For the unread answers and the incomplete requests of all connections together. At least
     * 16 MiB. */
    uint64_t connection_bytes;
    uint64_t compaction_bytes_per_s;    /* 0: default */
    uint64_t transfer_bytes_per_s;      /* For backups and rebuilds; 0: default */
    uint32_t heartbeat_ms, election_ms; /* 0: default */
    uint32_t cleaning_period_hours;     /* 0: default */
    uint32_t slow_request_ms;
    bool is_temporary;   /* A node for tests (process/temporary.h). */
    int64_t clock;       /* The start of a temporary node's manual clock; 0 if it has none. */
    bool prints_address; /* On standard output, once the node accepts every request. */
};

/* Measures how long entries have waited without any commit (status/health.h). */
struct commit_stall {
    uint64_t committed_index;
    int64_t ms;
};

struct node {
    uv_loop_t loop;
    struct node_options options;
    struct consensus *consensus;
    const struct consensus_identity *identity;
    struct store *store;
    int64_t started_us;
    bool is_on_network; /* The node listens, and not on a loopback address. */

    /* The parts. */
    struct engine *engine;
    struct rebuild *rebuild;
    struct members *members;
    struct joins *joins;
    struct reports *reports;
    struct backups *backups;
    struct cleans *cleans;
    struct grace_file *grace_file;
    const struct engine_view *view;
    const struct handler *const *handlers; /* Indexed by enum wire_method. */
    struct readers *readers;
    struct read_jobs *read_jobs;
    struct requests *requests;
    struct list wait_queues;
    struct certificate *certificate; /* NULL: this node has no TLS. */
    struct sessions *sessions;
    struct feeds *feeds;
    struct takes *takes;
    struct metrics *metrics;
    struct resource_sums *resource_sums;
    struct consumer_gauges *consumer_gauges;
    struct state_ages *state_ages;
    struct waiting_workers *waiting_workers;
    struct connection_reports *connection_reports;
    struct testing *testing; /* NULL unless the node is temporary. */
    /* Hashes of the latest migrations that have an audit record: see machines/migrate.c. */
    uint64_t audited_runs[QO_MIGRATION_RUNS_MAX], audited_runs_count;

    /* `polled_last_us` is the time at which the loop began its last wait for input, and `polled_us`
     * the time at which it began the wait before that one. All input that the loop reads now has
     * arrived after `polled_us`, but not always after `polled_last_us`: if the process is suspended
     * during a wait, that wait can end without reporting the input that is ready, which is then
     * read one iteration later. */
    int64_t polled_us, polled_last_us;
    struct consensus_status status; /* Valid if `status_fresh`, which each loop iteration clears. */
    bool status_fresh;
    /* Set once this node has caught up with a leader since its start (status/health.h). */
    bool caught_up;
    struct commit_stall commit_stall;
    uint64_t rejected_certificates; /* Of clients, since the start. */

    /* At the last check, `disk_free` was below `disk_reserve`. */
    bool disk_low;
    uint64_t disk_free, disk_size, disk_reserve; /* Bytes, at the last check. */

    /* For decoding one message; reset before the next one. */
    struct arena arena;
    struct wire_decoder decoder;
    struct buf scratch;
};

/* Returns the limit for the messages and filters of reads in progress (QO_READS_BYTES_MAX). */
static inline uint64_t
node_reads_bytes_max(const struct node *node)
{
    return node->options.queue_bytes != 0 ? 2 * node->options.queue_bytes : QO_READS_BYTES_MAX;
}

static inline uint64_t
node_default_disk_reserve(uint64_t disk_bytes)
{
    uint64_t share = disk_bytes / 20;
    return share < QO_DISK_RESERVE_MAX ? share : QO_DISK_RESERVE_MAX;
}

/* Returns the free disk space below which even the remedies for a full disk are rejected. */
static inline uint64_t
node_disk_floor(const struct node *node)
{
    return node->disk_reserve / 2;
}

/* Returns the loop's cached monotonic time in microseconds. The time is updated at the start of
 * each loop iteration, and whenever a message is passed to libraft. */
int64_t node_now_us(const struct node *node);
/* Returns whether the process was suspended in this loop iteration or the last one (by SIGSTOP, or
 * because its host froze). The input of this iteration may then be as old as node->polled_us, and
 * come from connections that have ended since. */
bool node_was_halted(const struct node *node);
/* Returns whether this node is missing entries that the leader's log no longer has. Such a node
 * cannot follow the leader until it is rebuilt from another member's state. */
bool node_is_lost(struct node *node);
/* Return the id and the address of the current leader, as far as this node knows. If no leader is
 * known, they return 0 and BYTES_NONE. The address is valid until the end of this loop
 * iteration. */
uint32_t node_leader_id(struct node *node);
struct bytes node_leader_address(struct node *node);

#endif
