/* See committed.h. Thread: the loop; run_write() runs on a background thread. */
#include "committed.h"

#include <fcntl.h>
#include <unistd.h>

#include "common/assert.h"
#include "common/bytes.h"
#include "common/hash.h"
#include "files/path.h"
#include "raft/peek.h"
#include "state.h"

static int
open_file(const char *directory, int flags)
{
    char path[QO_PATH_MAX];
    path_in(directory, "committed", path);
    return open(path, flags | O_CLOEXEC, 0600);
}

/* Returns the index in the file, or 0 if the file is missing or damaged. */
static uint64_t
read_index(const char *directory)
{
    uint8_t bytes[COMMITTED_BYTES];
    int file = open_file(directory, O_RDONLY);
    if (file < 0) {
        return 0;
    }
    bool valid = pread(file, bytes, sizeof bytes, 0) == (ssize_t)sizeof bytes &&
                 get_le32(bytes) == hash_crc32c(bytes_make(bytes + 4, sizeof bytes - 4));
    (void)close(file);
    return valid ? get_le64(bytes + 4) : 0;
}

/* Reads the commit index that was saved in the file `committed` before the restart. Ignores the
 * index if libraft or the engine has already applied that entry. */
static void
read_file(struct consensus *consensus)
{
    uint64_t index = read_index(consensus->environment.directory);
    uint64_t last = peek_last_index(&consensus->raft);
    index = index < last ? index : last;
    if (index > consensus->raft.last_applied && index > consensus->applied_index) {
        consensus->committed.remembered = index;
        consensus->committed_seen = index;
    }
}

/* Returns the index of the last command in the log that is not known to be committed, or 0. */
static uint64_t
find_last_unknown(const struct consensus *consensus)
{
    const struct raft *raft = &consensus->raft;
    uint64_t known = consensus->committed.remembered;
    known = known > raft->last_applied ? known : raft->last_applied;
    known = known > consensus->applied_index ? known : consensus->applied_index;
    for (uint64_t index = peek_last_index(raft); index > known; index--) {
        const struct raft_entry *entry = peek_entry(raft, index);
        if (entry != NULL && entry->type == RAFT_COMMAND) {
            return index;
        }
    }
    return 0;
}

void
committed_start(struct consensus *consensus)
{
    consensus->committed.file = -1;
    pthread_mutex_init(&consensus->committed.lock, NULL);
    if (consensus->environment.directory != NULL) {
        read_file(consensus);
    }
    consensus->committed.last_unknown = find_last_unknown(consensus);
}

bool
consensus_may_lack_entries(const struct consensus *consensus)
{
    uint64_t last_unknown = consensus->committed.last_unknown;
    uint64_t last = peek_last_index(&consensus->raft);
    /* A new leader may have truncated the log before `last_unknown`. Then this node only has to
     * apply the entries up to the end of the log. */
    last = last < last_unknown ? last : last_unknown;
    return last_unknown != 0 && consensus->client.applied(consensus->client.context) < last;
}

static void
encode_index(struct committed *committed, uint64_t index)
{
    put_le64(committed->bytes + 4, index);
    put_le32(committed->bytes, hash_crc32c(bytes_make(committed->bytes + 4, COMMITTED_BYTES - 4)));
    committed->written = index;
}

bool
committed_lower(const char *directory, uint64_t index)
{
    struct committed lowered;
    uint64_t stored = read_index(directory);
    encode_index(&lowered, stored < index ? stored : index);
    int file = open_file(directory, O_WRONLY | O_CREAT);
    if (file < 0) {
        return false;
    }
    bool written =
        pwrite(file, lowered.bytes, COMMITTED_BYTES, 0) == COMMITTED_BYTES && fsync(file) == 0;
    return close(file) == 0 && written;
}

/* Ignores errors: a full disk is reported elsewhere, and an outdated index in the file is safe. */
static void
write_file(struct consensus *consensus)
{
    struct committed *committed = &consensus->committed;
    if (committed->file < 0) {
        committed->file = open_file(consensus->environment.directory, O_WRONLY | O_CREAT);
    }
    if (committed->file >= 0) {
        ssize_t written = pwrite(committed->file, committed->bytes, COMMITTED_BYTES, 0);
        (void)written;
    }
}

static void
run_write(struct host_work *work)
{
    struct consensus *consensus = work->owner;
    pthread_mutex_lock(&consensus->committed.lock);
    write_file(consensus);
    pthread_mutex_unlock(&consensus->committed.lock);
}

static void
end_write(struct host_work *work)
{
    ((struct consensus *)work->owner)->committed.writing = false;
}

void
committed_tick(struct consensus *consensus)
{
    struct committed *committed = &consensus->committed;
    const struct host *host = consensus->environment.host;
    if (consensus->environment.directory == NULL || committed->writing ||
        consensus->committed_seen <= committed->written) {
        return;
    }
    encode_index(committed, consensus->committed_seen);
    committed->writing = true;
    committed->work = (struct host_work){.run = run_write, .done = end_write, .owner = consensus};
    host->work(host->context, &committed->work);
}

uint64_t
consensus_remembered_index(const struct consensus *consensus)
{
    return consensus->committed.remembered;
}

void
consensus_stop(struct consensus *consensus)
{
    struct committed *committed = &consensus->committed;
    if (consensus->environment.directory == NULL || !consensus->started) {
        return;
    }
    /* Taking the lock waits for a background write that is in progress. The lock is never released,
     * because the process ends after the final write below. */
    pthread_mutex_lock(&committed->lock);
    encode_index(committed, consensus->committed_seen);
    write_file(consensus);
}
