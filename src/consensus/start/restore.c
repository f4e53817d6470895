/*
 * See consensus/consensus.h: creates a member of a new cluster from a backup. The state is prepared
 * like one that was fetched from another member (fetched_state.h), and the first start installs it.
 * Because there is no old log, the new log starts in the term of the state's last entry, without a
 * vote. Thread: main; blocks on disk.
 */
#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "common/assert.h"
#include "fetched_state.h"
#include "identity.h"
#include "node_directory.h"
#include "reason.h"
#include "state.h"

bool
consensus_begin_restore(const char *directory, char path_out[QO_PATH_MAX + 1], char *text_out)
{
    if (!node_directory_can_create(directory, text_out)) {
        return false;
    }
    consensus_incoming_path(directory, path_out);
    if ((mkdir(directory, 0700) != 0 && errno != EEXIST) || !fetched_state_remove(directory) ||
        mkdir(path_out, 0700) != 0) {
        return write_reason(text_out, "cannot write to %.300s: %s", directory, strerror(errno));
    }
    return true;
}

bool
consensus_end_restore(const char *directory, const struct consensus_identity *identity,
                      uint64_t term, struct bytes manifest, char *text_out)
{
    struct consensus_identity restored = *identity;
    struct buf start = {0};
    struct raft_snapshot end = {
        .index = identity->joined_index,
        .term = term,
        .configuration_index = identity->joined_index,
    };
    QO_PRE(identity->joined_index > 0);
    restored.recovered = true;
    if (consensus_identity_fault(identity, text_out) != NULL) {
        return false;
    }
    identity_configuration(identity, &end.configuration);
    snapshots_describe(end, manifest, &start);
    raft_configuration_close(&end.configuration);
    bool prepared = consensus_prepare_install(directory, buf_bytes(&start));
    buf_free(&start);
    if (!prepared) {
        return write_reason(text_out, "cannot write to %.300s: %s", directory, strerror(errno));
    }
    return consensus_init_directory(directory, &restored, text_out);
}

void
consensus_cancel_restore(const char *directory)
{
    /* A failure is harmless: consensus_directory_is_free() ignores the remaining files. */
    (void)fetched_state_remove(directory);
}
