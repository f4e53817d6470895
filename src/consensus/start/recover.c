/*
 * See consensus/consensus.h: recovers a cluster from one surviving member after the majority was
 * lost. The result is a new cluster with a new epoch (include/PROTOCOL.md) and a new origin. The
 * origin is a number that must be equal for two members to connect, so old members that start again
 * cannot connect to the new cluster. Thread: main, except that consensus_finish_recovery() runs on
 * the loop. All functions block on the disk.
 */
#include <errno.h>
#include <string.h>
#include <sys/random.h>

#include "common/assert.h"
#include "discarded_state.h"
#include "fetched_state.h"
#include "files/path.h"
#include "files/trees.h"
#include "identity.h"
#include "log/log_disk.h"
#include "members/address_book.h"
#include "node_directory.h"
#include "raft/io.h"
#include "reason.h"
#include "state.h"

/* Reads where the log ends, and appends `members` as the new configuration unless it is NULL. */
static bool
read_or_extend_log(const char *directory, const struct raft_configuration *members,
                   struct consensus_end *end_out, char *text_out)
{
    char path[QO_PATH_MAX];
    struct log_failure failure = {0};
    path_in(directory, "log", path);
    struct log_disk_real *disk = log_disk_open(path, NULL);
    if (disk == NULL) {
        return write_reason(text_out, "cannot open %.300s: %s", path, strerror(errno));
    }
    bool done =
        io_recover(log_disk_table(disk), members, &end_out->index, &end_out->term, &failure);
    log_disk_close(disk, NULL, NULL);
    return done || write_reason(text_out, "%.200s: %.280s", path, failure.text);
}

/* Checks that the member's next start will use the present store and log. Otherwise that start
 * would replace or ignore the log, and with it the configuration that the recovery appends. */
static bool
is_state_in_place(const char *directory, char *text_out)
{
    /* This case comes first, because the installation also replaces a discarded store. */
    if (tree_exists(directory, READY_DIRECTORY)) {
        return write_reason(text_out,
                            "%.300s/" READY_DIRECTORY " has a state that is not installed yet: "
                            "start the node to install it, stop it, and repeat this command",
                            directory);
    }
    return !discarded_state_exists(directory) ||
           write_reason(text_out,
                        "%.300s has no usable state, because `quorderd rebuild` has moved its "
                        "store to store.damaged: recover another member, or restore a backup",
                        directory);
}

bool
consensus_read_end(const char *directory, struct consensus_end *end_out, char *text_out)
{
    struct consensus_identity identity;
    node_directory_open(directory, &identity); /* Ends the process if the node is running. */
    return is_state_in_place(directory, text_out) &&
           read_or_extend_log(directory, NULL, end_out, text_out);
}

/* Returns the highest id of any member so far, lost ones included: no id is ever used again. */
static uint32_t
find_last_id(const char *directory, const struct consensus_identity *identity)
{
    struct transport_member known[QO_MEMBERS_MAX];
    uint32_t count = address_book_read(directory, known), last = identity->last_id;
    for (uint32_t i = 0; i < count; i++) {
        last = known[i].id > last ? known[i].id : last;
    }
    for (uint32_t i = 0; i < identity->members_count; i++) {
        last = identity->members[i].id > last ? identity->members[i].id : last;
    }
    QO_POST(last >= identity->node_id);
    return last;
}

bool
consensus_recover(const char *directory, struct consensus_end *end_out, char *text_out)
{
    struct consensus_identity identity;
    struct raft_configuration members;
    node_directory_open(directory, &identity);
    /* The new origin cannot be undone, so a missing or damaged log must be noticed first. */
    if (!is_state_in_place(directory, text_out) ||
        !read_or_extend_log(directory, NULL, end_out, text_out)) {
        return false;
    }
    identity.last_id = find_last_id(directory, &identity);
    identity.members[0] = *identity_self(&identity);
    identity.members_count = 1;
    identity.joined_index = identity.joined_index == 0 ? 1 : identity.joined_index;
    identity.recovered = true;
    identity.epoch = 0;
    if (getrandom(&identity.joined_origin, sizeof identity.joined_origin, 0) !=
        sizeof identity.joined_origin) {
        return write_reason(text_out, "cannot get a random number: %s", strerror(errno));
    }
    /* The identity, the file with this node's id and origin, is written before the log. After a
     * crash in between, no other member accepts this node, because its origin is new. If the log
     * came first, the node could lead alone under the origin of the old cluster. */
    if (!node_directory_set_identity(directory, &identity)) {
        return write_reason(text_out, "cannot write in %.300s: %s", directory, strerror(errno));
    }
    identity_configuration(&identity, &members);
    bool written = read_or_extend_log(directory, &members, end_out, text_out);
    raft_configuration_close(&members);
    /* This log now defines the cluster, so the member has no reason to abstain. */
    return written &&
           (abstention_erase(directory) ||
            write_reason(text_out, "cannot write in %.300s: %s", directory, strerror(errno)));
}

void
consensus_finish_recovery(struct consensus *consensus)
{
    const char *directory = consensus->environment.directory;
    QO_PRE(consensus->environment.identity.recovered);
    consensus->environment.identity.recovered = false;
    if (directory == NULL) {
        return;
    }
    if (!node_directory_set_identity(directory, &consensus->environment.identity)) {
        qo_fatal(FATAL_STORAGE, "cannot write in %s: %s", directory, strerror(errno));
    }
}
