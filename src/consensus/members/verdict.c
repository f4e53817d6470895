/* See verdict.h. Thread: the loop's; blocks on disk. */
#include "verdict.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "common/assert.h"
#include "common/directory.h"
#include "files/path.h"
#include "files/trees.h"
#include "start/reason.h"

#define VERDICT_FILE "store/wrong"

/* On failure, returns false and sets errno. */
static bool
record_verdict(const char *directory)
{
    char path[QO_PATH_MAX];
    path_in(directory, VERDICT_FILE, path);
    int file = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (file < 0) {
        return false;
    }
    bool is_synced = fsync(file) == 0;
    (void)close(file);
    path_in(directory, "store", path);
    return is_synced && directory_sync(path);
}

void
verdict_end_process(const char *directory, const struct digests_verdict *verdict)
{
    bool is_recorded = directory == NULL || record_verdict(directory);
    qo_fatal(
        FATAL_DIGEST,
        "after entry %" PRIu64
        " the state of this node differs from that of %u of %u voters, which agree. The cause is "
        "faulty hardware or a bug. Run `quorderd rebuild` before you start the node again%s%s",
        verdict->index, verdict->agreeing, verdict->voters,
        is_recorded ? "" : ". Cannot create " VERDICT_FILE " to prevent a start: ",
        is_recorded ? "" : strerror(errno));
}

void
verdict_check_directory(const char *directory)
{
    if (tree_exists(directory, VERDICT_FILE)) {
        qo_fatal(
            FATAL_DIGEST,
            "the state of this node has diverged from a majority of the voters. To fetch a "
            "snapshot from another member, run `quorderd rebuild --data %s`, and start the node",
            directory);
    }
}

bool
verdict_allows_recovery(const char *directory, char *text_out)
{
    return !tree_exists(directory, VERDICT_FILE) ||
           write_reason(text_out,
                        "the state of this member has diverged from a majority of the voters: "
                        "recover another member, or restore a backup. To continue with the "
                        "diverged state instead, delete %.280s/" VERDICT_FILE,
                        directory);
}
