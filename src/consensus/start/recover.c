/* See consensus/recovery.h. Thread: main, except that consensus_finish_recovery() runs on the loop.
 * All functions block on the disk. */
#include "consensus/recovery.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "common/assert.h"
#include "common/directory.h"
#include "common/entropy.h"
#include "discarded_state.h"
#include "drill.h"
#include "fetched_state.h"
#include "files/checked.h"
#include "files/path.h"
#include "files/trees.h"
#include "formers.h"
#include "identity.h"
#include "log/log_disk.h"
#include "members/address_book.h"
#include "members/verdict.h"
#include "node_directory.h"
#include "raft/io.h"
#include "reason.h"
#include "state.h"

/* This file exists from recovery_begin() to the end of recovery_finish(). */
static const char unfinished_name[] = "recovering";
static const uint32_t unfinished_magic = 0x31435251; /* "QRC1" */

/* -- Reading ----------------------------------------------------------------------------------- */

/* Checks that the member's next start will use the present store and log. Otherwise that start
 * would replace or ignore the log, and with it the configuration that the recovery appends. */
static bool
is_state_in_place(const char *directory, char *text_out)
{
    /* This case comes first, because the installation also replaces a discarded store. */
    if (tree_exists(directory, READY_DIRECTORY)) {
        return write_reason(text_out,
                            "%.300s/" READY_DIRECTORY
                            " has a snapshot that is not installed yet: start the node to install "
                            "it, stop it, and run this command again",
                            directory);
    }
    if (!verdict_allows_recovery(directory, text_out)) {
        return false;
    }
    return !discarded_state_exists(directory) ||
           write_reason(text_out,
                        "%.300s has no usable state, because `quorderd rebuild` has moved its "
                        "store to store.damaged: recover another member, or restore a backup",
                        directory);
}

static void
read_known_members(struct recovery *recovery)
{
    struct transport_member known[QO_MEMBERS_MAX];
    uint32_t count = address_book_read(recovery->directory, known);
    memcpy(recovery->members, recovery->identity.members, sizeof recovery->members);
    recovery->members_count = count > 0 ? count : recovery->identity.members_count;
    for (uint32_t i = 0; i < count; i++) {
        recovery->members[i].id = known[i].id;
        memcpy(recovery->members[i].address, known[i].address, sizeof known[i].address);
    }
}

static void
read_original(struct recovery *recovery)
{
    const struct consensus_identity *identity = &recovery->identity;
    struct recovery_original *original = &recovery->original;
    recovery->is_drill = recovery_read_drill(recovery->directory, original);
    if (recovery->is_drill) {
        return;
    }
    const struct former_clusters formers = formers_read(recovery->directory);
    bool is_repeated = identity->recovered && formers.count > 0;
    memcpy(original->cluster_id,
           is_repeated ? formers.list[formers.count - 1].cluster_id : identity->cluster_id,
           sizeof original->cluster_id);
    if (!consensus_read_address(recovery->directory, identity->node_id, original->address)) {
        memcpy(original->address, identity_self(identity)->address, sizeof original->address);
    }
}

bool
recovery_open(struct recovery *recovery, const char *directory, char *text_out)
{
    char path[QO_PATH_MAX];
    struct log_failure failure = {0};
    *recovery = (struct recovery){.directory = directory};
    node_directory_open(directory, &recovery->identity); /* Ends the process if the node runs. */
    if (!is_state_in_place(directory, text_out)) {
        return false;
    }
    path_in(directory, "log", path);
    recovery->disk = log_disk_open(path, NULL);
    if (recovery->disk == NULL) {
        return write_reason(text_out, "cannot open %.300s: %s", path, strerror(errno));
    }
    const struct log_options options = {.disk = log_disk_table(recovery->disk)};
    recovery->log = log_open(&options, &failure);
    if (recovery->log == NULL) {
        return write_reason(text_out, "%.200s: %.280s", path, failure.text);
    }
    const struct log_loaded *loaded = log_loaded(recovery->log);
    recovery->snapshot_index = loaded->snapshot_index;
    recovery->last_index = loaded->first_index + loaded->count - 1;
    recovery->last_term =
        loaded->count > 0 ? loaded->entries[loaded->count - 1].term : loaded->snapshot_term;
    recovery->was_interrupted = tree_exists(directory, unfinished_name);
    recovery->was_removed = tree_exists(directory, REMOVED_FILE);
    read_known_members(recovery);
    read_original(recovery);
    return true;
}

void
recovery_close(struct recovery *recovery)
{
    if (recovery->log != NULL) {
        log_free(recovery->log);
    }
    if (recovery->disk != NULL) {
        log_disk_close(recovery->disk, NULL, NULL);
    }
}

struct bytes
recovery_entry(const struct recovery *recovery, uint64_t index, uint64_t *term_out)
{
    QO_PRE(index > recovery->snapshot_index && index <= recovery->last_index);
    const struct log_loaded *loaded = log_loaded(recovery->log);
    const struct log_entry *entry = &loaded->entries[index - loaded->first_index];
    *term_out = entry->term;
    return entry->type == RAFT_COMMAND ? entry->data : BYTES_NONE;
}

/* -- Changing ---------------------------------------------------------------------------------- */

static bool
report_failed_write(const char *directory, char *text_out)
{
    return write_reason(text_out, "cannot write to %.300s: %s; fix that and run this command again",
                        directory, strerror(errno));
}

static bool
remove_marker(const char *directory, const char *name)
{
    char path[QO_PATH_MAX];
    path_in(directory, name, path);
    return tree_remove(path) && directory_sync(directory);
}

/* Records which old members this one will stop. */
static bool
update_formers(const struct recovery *recovery)
{
    if (recovery->is_drill) {
        return remove_marker(recovery->directory, FORMERS_FILE);
    }
    /* A removed member is not a survivor: its cluster has continued without it. */
    return recovery->was_removed || formers_add(recovery->directory, &recovery->identity);
}

bool
recovery_begin(const struct recovery *recovery, char *text_out)
{
    const char *directory = recovery->directory;
    /* A drill is marked first, so that no interruption can turn it into a real recovery. */
    return ((!recovery->is_drill || drill_write(directory, &recovery->original)) &&
            checked_write(directory, unfinished_name, unfinished_magic, BYTES_NONE) &&
            update_formers(recovery)) ||
           report_failed_write(directory, text_out);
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
recovery_finish(const struct recovery *recovery, uint64_t kept_index, const char *cluster_id,
                char *text_out)
{
    const char *directory = recovery->directory;
    struct consensus_identity identity = recovery->identity;
    struct raft_configuration members;
    QO_PRE(kept_index >= recovery->snapshot_index && kept_index <= recovery->last_index);
    (void)snprintf(identity.cluster_id, sizeof identity.cluster_id, "%s", cluster_id);
    identity.last_id = find_last_id(directory, &identity);
    identity.members[0] = *identity_self(&identity);
    identity.members_count = 1;
    identity.joined_index = identity.joined_index == 0 ? 1 : identity.joined_index;
    identity.recovered = true;
    identity.epoch = 0;
    entropy_fill(&identity.joined_origin, sizeof identity.joined_origin);
    /* The identity, the file with this node's id and origin, is written before the log. After a
     * crash in between, no other member accepts this node, because its origin is new. If the log
     * came first, the node could lead alone under the origin of the old cluster. */
    if (!node_directory_set_identity(directory, &identity) ||
        !committed_lower(directory, kept_index)) {
        return report_failed_write(directory, text_out);
    }
    identity_configuration(&identity, &members);
    bool written = io_recover(recovery->log, kept_index, &members);
    raft_configuration_close(&members);
    if (!written) {
        return write_reason(
            text_out, "cannot write the log in %.300s: check the disk and run this command again",
            directory);
    }
    /* This log now defines the cluster, so the member has no reason to abstain. */
    return (abstention_erase(directory) && remove_marker(directory, REMOVED_FILE) &&
            remove_marker(directory, unfinished_name)) ||
           report_failed_write(directory, text_out);
}

/* -- The next start ---------------------------------------------------------------------------- */

void
recovery_check_directory(const char *directory)
{
    if (tree_exists(directory, unfinished_name)) {
        qo_fatal(FATAL_DIRECTORY,
                 "`quorderd recover` was interrupted in %s: run it again with the same options",
                 directory);
    }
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
        qo_fatal(FATAL_STORAGE, "cannot write to %s: %s", directory, strerror(errno));
    }
}
