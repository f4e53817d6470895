/*
 * See state.h: snapshots keep the log within a limit of bytes and entries. When enough entries have
 * been committed, libraft may take a snapshot. The snapshot does not contain the
 * state, only a manifest: the engine's description of a checkpoint of the store. The manifest is
 * wrapped in this format: magic, CRC-32C of the rest, applied index, size, manifest, zero padding
 * to a multiple of 8.
 *
 * Each time libraft applies an entry, it compares the number of entries since the last snapshot
 * with a threshold. This file keeps the threshold at UINT_MAX until the log has enough bytes or
 * entries, and then sets it to 1, so that the next entry starts a snapshot. Thread: the loop;
 * create_checkpoint(): a thread of the pool.
 */
#include <limits.h>
#include <string.h>

#include "common/assert.h"
#include "common/hash.h"
#include "common/log.h"
#include "io_manifest.h"
#include "peek.h"
#include "state.h"

enum { WRAP_BYTES = 20, ENTRY_OVERHEAD_BYTES = 32 };
static const uint32_t wrap_magic = 0x314d4f51; /* "QOM1" */

/* -- The wrapped manifest ---------------------------------------------------------------------- */

static void
wrap_manifest(struct bytes manifest, uint64_t applied, struct raft_buffer *out)
{
    size_t size = (WRAP_BYTES + manifest.size + 7) / 8 * 8;
    uint8_t *data = raft_malloc(size);
    memset(data, 0, size);
    put_le32(data, wrap_magic);
    put_le64(data + 8, applied);
    put_le32(data + 16, (uint32_t)manifest.size);
    memcpy(data + WRAP_BYTES, manifest.data, manifest.size);
    put_le32(data + 4, hash_crc32c(bytes_make(data + 8, size - 8)));
    *out = (struct raft_buffer){data, size};
}

static struct bytes
unwrap_manifest(const struct raft_buffer *buffer, uint64_t *applied_out)
{
    const uint8_t *data = buffer->base;
    size_t size = buffer->len;
    if (size < WRAP_BYTES || get_le32(data) != wrap_magic ||
        get_le32(data + 4) != hash_crc32c(bytes_make(data + 8, size - 8)) ||
        get_le32(data + 16) > size - WRAP_BYTES) {
        qo_fatal(FATAL_CORRUPT, "the log's snapshot is damaged");
    }
    *applied_out = get_le64(data + 8);
    return bytes_make(data + WRAP_BYTES, get_le32(data + 16));
}

/* -- libraft's state machine ------------------------------------------------------------------- */

static int
ignore_applied(struct raft_fsm *fsm, const struct raft_buffer *buffer, void **result)
{
    (void)fsm;
    (void)buffer;
    *result = NULL; /* deliver.c reads the entry from the log. */
    return 0;
}

static uint64_t
entry_bytes(const struct raft_entry *entry)
{
    return entry->buf.len + ENTRY_OVERHEAD_BYTES;
}

/* Returns the limit for the number of entries. It grows in proportion to the configured limit for
 * their size, `bytes_max`. */
static uint64_t
entries_max(const struct snapshots *snapshots)
{
    uint64_t times = snapshots->bytes_max / QO_LOG_BYTES_MAX_DEFAULT;
    return QO_LOG_ENTRIES_MAX * (times > 1 ? times : 1);
}

/* Returns how many entries the log keeps although the snapshot at `index` covers them. It keeps the
 * latest `bytes_max` bytes of entries, but at most entries_max() entries. */
static unsigned
count_trailing(const struct consensus *consensus, uint64_t index)
{
    uint64_t bytes = 0;
    unsigned count = 0;
    const struct raft_entry *entry = peek_entry(&consensus->raft, index);
    while (entry != NULL && bytes < consensus->snapshots.bytes_max &&
           count < entries_max(&consensus->snapshots)) {
        bytes += entry_bytes(entry);
        count++;
        entry = peek_entry(&consensus->raft, index - count);
    }
    return count > 0 ? count : 1; /* With 0, the snapshot would replace the whole log. */
}

/* Only records the index of the snapshot. create_checkpoint() does the rest later, because this
 * node may not have executed the entry at this index yet. `settled_snapshots` (shim.h) works around
 * a libraft bug: libraft would store an uncommitted configuration in the snapshot, and would treat
 * it as committed at the next start. So there is no snapshot until the configuration is
 * committed. */
static int
begin_snapshot(struct raft_fsm *fsm, struct raft_buffer *buffers[], unsigned *count)
{
    struct consensus *consensus = fsm->data;
    struct raft *raft = &consensus->raft;
    if (raft->configuration_uncommitted_index != 0 && consensus->shim.rules.settled_snapshots) {
        return RAFT_BUSY; /* libraft tries again at the next entry. */
    }
    QO_ASSERT(consensus->snapshots.index == 0); /* One at a time. */
    raft_set_snapshot_threshold(raft, UINT_MAX);
    consensus->snapshots.index = raft->last_applied;
    raft_set_snapshot_trailing(raft, count_trailing(consensus, raft->last_applied));
    *buffers = NULL;
    *count = 0;
    return 0;
}

/* Runs on a thread of the pool. */
static int
create_checkpoint(struct raft_fsm *fsm, struct raft_buffer *buffers[], unsigned *count)
{
    const struct consensus *consensus = fsm->data;
    const struct consensus_client *client = &consensus->client;
    uint64_t index = consensus->snapshots.index; /* Does not change before finish_snapshot(). */
    uint64_t applied = 0;
    struct buf manifest = {0};
    if (!client->checkpoint(client->context, index, &manifest, &applied)) {
        buf_free(&manifest);
        return RAFT_IOERR;
    }
    QO_ASSERT(applied >= index); /* Otherwise entries would be removed that are not in the store. */
    QO_ASSERT(manifest.size <= QO_MANIFEST_BYTES_MAX);
    *buffers = raft_malloc(sizeof **buffers);
    *count = 1;
    wrap_manifest(buf_bytes(&manifest), applied, &(*buffers)[0]);
    buf_free(&manifest);
    return 0;
}

static int
finish_snapshot(struct raft_fsm *fsm, struct raft_buffer *buffers[], unsigned *count)
{
    struct consensus *consensus = fsm->data;
    struct snapshots *snapshots = &consensus->snapshots;
    const struct raft *raft = &consensus->raft;
    QO_ASSERT(snapshots->index != 0);
    bool taken = raft->log.snapshot.last_index == snapshots->index;
    if (taken) {
        snapshots->bytes = snapshots->entries = 0;
        snapshots->counted_index = snapshots->index;
    } else {
        snapshots->retry_ms = consensus->shim.ticked_ms + QO_SNAPSHOT_RETRY_MS;
    }
    log_line(taken ? LOG_INFO : LOG_WARN, taken ? "snapshot" : "snapshot_put_off",
             "index=%llu first_index=%llu", (unsigned long long)snapshots->index,
             (unsigned long long)peek_first_index(raft));
    snapshots->index = 0;
    for (unsigned i = 0; i < *count; i++) {
        raft_free((*buffers)[i].base);
    }
    raft_free(*buffers);
    *buffers = NULL;
    *count = 0;
    return 0;
}

static int
restore_snapshot(struct raft_fsm *fsm, struct raft_buffer *buffer)
{
    struct consensus *consensus = fsm->data;
    const struct consensus_client *client = &consensus->client;
    /* The snapshot's index, set when the log was loaded. */
    uint64_t index = consensus->delivered_index;
    uint64_t applied;
    struct bytes manifest = unwrap_manifest(buffer, &applied);
    if (applied < index) {
        qo_fatal(FATAL_CORRUPT, "the log starts after entry %llu, but its snapshot ends at %llu",
                 (unsigned long long)index, (unsigned long long)applied);
    }
    client->restore(client->context, manifest, index);
    raft_free(buffer->base);
    return 0;
}

/* -- The start of another log ------------------------------------------------------------------ */

void
snapshots_describe(struct raft_snapshot end, struct bytes manifest, struct buf *out)
{
    struct raft_buffer wrapped;
    wrap_manifest(manifest, end.index, &wrapped);
    end.bufs = &wrapped;
    end.n_bufs = 1;
    buf_put_le64(out, end.index);
    buf_put_le64(out, end.term);
    io_manifest_encode(&end, out);
    raft_free(wrapped.base);
}

bool
consensus_describe_start(const struct consensus *consensus, uint64_t index, uint64_t term,
                         struct bytes manifest, struct buf *out)
{
    const struct shim *shim = &consensus->shim;
    const raft_index uncommitted = consensus->raft.configuration_uncommitted_index;
    if (!consensus->started || shim->committed_at > index ||
        (uncommitted != 0 && uncommitted <= index)) {
        /* The members at `index` are not known. Either a later configuration has replaced them, or
         * this node has restarted and libraft does not know yet that a membership change in its
         * state is committed. */
        return false;
    }
    const struct raft_snapshot end = {
        .index = index,
        .term = term,
        .configuration = shim->committed,
        .configuration_index = shim->committed_at,
    };
    snapshots_describe(end, manifest, out);
    return true;
}

/* -- Cleaning ---------------------------------------------------------------------------------- */

void
consensus_clean(struct consensus *consensus)
{
    if (consensus->environment.io != NULL) {
        log_clean(io_log(consensus->environment.io));
    }
}

bool
consensus_is_clean(const struct consensus *consensus)
{
    const struct io *io = consensus->environment.io;
    return io == NULL || log_is_clean(io_log(io));
}

/* -- Deciding when ----------------------------------------------------------------------------- */

/* libraft keeps the whole log in memory, and a snapshot must wait until its entries are executed.
 * So a slow follower accepts no more entries once it has a backlog. It does so only while a
 * snapshot is in progress, because that ends without further entries. */
static void
limit_backlog(struct consensus *consensus)
{
    struct snapshots *snapshots = &consensus->snapshots;
    uint64_t backlog = snapshots->bytes_max / QO_LOG_BACKLOG_SHARE;
    backlog = backlog > QO_LOG_BACKLOG_BYTES_MIN ? backlog : QO_LOG_BACKLOG_BYTES_MIN;
    bool is_full = snapshots->index != 0 && consensus->raft.state != RAFT_LEADER &&
                   (snapshots->bytes >= snapshots->bytes_max + backlog ||
                    snapshots->entries >= 2 * entries_max(snapshots));
    if (is_full && !consensus->shim.is_full) {
        log_line(LOG_WARN, "log_full", "bytes=%llu entries=%llu text=\"%s\"",
                 (unsigned long long)snapshots->bytes, (unsigned long long)snapshots->entries,
                 "this member accepts no entries until its store has caught up");
    }
    consensus->shim.is_full = is_full;
}

void
snapshots_consider(struct consensus *consensus)
{
    struct snapshots *snapshots = &consensus->snapshots;
    while (snapshots->counted_index < consensus->delivered_index ||
           snapshots->counted_index < consensus->raft.last_applied) {
        const struct raft_entry *entry = peek_entry(&consensus->raft, snapshots->counted_index + 1);
        snapshots->bytes += entry == NULL ? 0 : entry_bytes(entry);
        snapshots->entries++;
        snapshots->counted_index++;
    }
    limit_backlog(consensus);
    const struct io *io = consensus->environment.io;
    bool enough = snapshots->bytes >= snapshots->bytes_max ||
                  snapshots->entries >= entries_max(snapshots) ||
                  (io != NULL && log_needs_snapshot(io_log(io)));
    if (snapshots->index != 0 &&
        consensus->client.applied(consensus->client.context) >= snapshots->index) {
        shim_begin_work(&consensus->shim);
    }
    if (enough && snapshots->index == 0 && consensus->shim.ticked_ms >= snapshots->retry_ms) {
        raft_set_snapshot_threshold(
            &consensus->raft, 1); /* libraft starts a snapshot when it applies the next entry. */
    }
}

void
snapshots_init(struct consensus *consensus, uint64_t bytes_max)
{
    consensus->snapshots = (struct snapshots){.bytes_max = bytes_max};
    consensus->snapshots.fsm = (struct raft_fsm){
        .version = 3,
        .data = consensus,
        .apply = ignore_applied,
        .snapshot = begin_snapshot,
        .restore = restore_snapshot,
        .snapshot_finalize = finish_snapshot,
        .snapshot_async = create_checkpoint,
    };
}
