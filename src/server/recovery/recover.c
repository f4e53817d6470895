/* See recover.h. Thread: main. */
#include "recover.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "consensus/recovery.h"
#include "dropped.h"
#include "process/crash.h"
#include "store/files.h"
#include "store/store.h"

enum { PATH_BYTES = QO_PATH_MAX + 32 };

/* -- The store --------------------------------------------------------------------------------- */

/* Returns the last entry whose results are in the store's files. Ends the process if this build
 * cannot use the store. */
static uint64_t
read_stored_index(const struct recovery *recovery)
{
    char path[PATH_BYTES];
    struct applied_point point = {0};
    (void)snprintf(path, sizeof path, "%s/store/" STORE_DATABASE, recovery->directory);
    if (access(path, F_OK) == 0) { /* A member that has never started has no store. */
        files_applied(path, recovery->identity.shards, &point);
    }
    return point.index;
}

static void
rename_store(const struct recovery *recovery, const char *cluster_id)
{
    char path[PATH_BYTES];
    struct store_options options = {
        .directory = path, .shards = recovery->identity.shards, .renames = true};
    (void)snprintf(path, sizeof path, "%s/store", recovery->directory);
    (void)snprintf(options.cluster_id, sizeof options.cluster_id, "%s", cluster_id);
    struct store *store = store_open(&options);
    store_flush(store); /* Unlike store_close(), this reports a full disk. */
    store_close(store);
}

/* -- Checks ------------------------------------------------------------------------------------ */

static bool
check_kept_index(const struct recovery *recovery, uint64_t kept, char *why_out)
{
    uint64_t stored = read_stored_index(recovery);
    if (kept > recovery->last_index) {
        (void)snprintf(why_out, CONSENSUS_TEXT_MAX,
                       "the log of this member ends with entry %" PRIu64 ", before @%" PRIu64
                       ": recover a member that has this entry",
                       recovery->last_index, kept);
        return false;
    }
    if (stored < recovery->snapshot_index || stored > recovery->last_index) {
        (void)snprintf(why_out, CONSENSUS_TEXT_MAX,
                       "the store ends with entry %" PRIu64 ", where the log does not continue: "
                       "recover another member, or restore a backup",
                       stored);
        return false;
    }
    if (stored > kept) {
        (void)snprintf(why_out, CONSENSUS_TEXT_MAX,
                       "the store is past @%" PRIu64
                       ": it has executed the log up to entry %" PRIu64
                       ", which cannot be undone. Try another member, or restore a backup",
                       kept, stored);
        return false;
    }
    return true;
}

static bool
check_membership(const struct recovery *recovery, const struct recover_options *options,
                 char *why_out)
{
    if (!recovery->was_removed || options->cluster_id != NULL || options->look) {
        return true;
    }
    (void)snprintf(why_out, CONSENSUS_TEXT_MAX,
                   "cluster %s has continued without this member. To read the member's data, "
                   "recover it as a separate cluster with --cluster NEW",
                   recovery->identity.cluster_id);
    return false;
}

/* -- Output ------------------------------------------------------------------------------------ */

static void
print_dropped(const struct recovery *recovery, uint64_t kept, bool look)
{
    if (kept == recovery->last_index) {
        (void)printf("No entry follows @%" PRIu64 ".\n", kept);
        return;
    }
    (void)printf("%s the entries %" PRIu64 " to %" PRIu64 ":\n",
                 look ? "The recovery would drop" : "Dropping", kept + 1, recovery->last_index);
    (void)dropped_list(recovery, kept, stdout);
}

static void
print_copies(const struct recovery *recovery)
{
    char path[PATH_BYTES];
    (void)snprintf(path, sizeof path, "%s/" DROPPED_DIRECTORY, recovery->directory);
    if (access(path, F_OK) == 0) {
        (void)printf("A copy of the dropped entries is in %s.\n"
                     "It can contain personal data, and erasure does not reach it: delete it when "
                     "you are done.\n"
                     "A dropped timeout fires again, unless you start the node with "
                     "--pause-timeouts ORDER.\n\n",
                     path);
    }
}

static void
print_cluster_id(const char *old_id, const char *new_id)
{
    if (strcmp(old_id, new_id) == 0) {
        (void)printf(
            "The cluster's id is still %s. If old members with this id may return, repeat this\n"
            "command with --cluster NEW, so that clients can tell the clusters apart.\n",
            new_id);
    } else {
        (void)printf("The cluster's id is now %s. Restart all clients, gateways and relays with\n"
                     "QUORDER_CLUSTER=%s, and give backups a new directory.\n",
                     new_id, new_id);
    }
}

static void
print_next_steps(const struct recovery *recovery, const char *cluster_id)
{
    struct consensus_identity identity = {0};
    (void)consensus_read_identity(recovery->directory, &identity);
    char *address = identity.members[0].address; /* This is the only member now. */
    (void)consensus_read_address(recovery->directory, identity.node_id, address);
    (void)printf(
        "\nThis member is now a cluster of one with a new epoch. Data that only other members had "
        "is\n"
        "gone. Readers of the feed get `position_lost` and must read it from the start.\n"
        "All consumers and webhooks are stopped until you run: quorderctl consumer start NAME\n\n");
    print_copies(recovery);
    if (!recovery->was_removed) {
        (void)printf(
            "NEVER START THE OTHER MEMBERS OF THE OLD CLUSTER AGAIN. If they start anyway, they "
            "stop\n"
            "once they reach this member at %s. Until then, a majority of them accepts writes.\n",
            address);
        print_cluster_id(recovery->identity.cluster_id, cluster_id);
    } else {
        (void)printf("Its cluster has continued without it, so %s is an outdated copy. Use it only "
                     "to read.\n",
                     cluster_id);
    }
    (void)printf("\nStart this member with its usual settings, such as --config or --secret-file:\n"
                 "  quorderd --data %s ...\n"
                 "and add new members with: quorderd join --from %s ...\n",
                 recovery->directory, address);
}

/* -- The command ------------------------------------------------------------------------------- */

static bool
change_directory(const struct recovery *recovery, uint64_t kept, const char *cluster_id,
                 char *why_out)
{
    if (!dropped_save(recovery, kept)) {
        (void)snprintf(why_out, CONSENSUS_TEXT_MAX,
                       "cannot write in %.300s/" DROPPED_DIRECTORY ": %s; nothing was dropped",
                       recovery->directory, strerror(errno));
        return false;
    }
    if (!recovery_begin(recovery, why_out)) {
        return false;
    }
    /* An interrupted recovery may have given the store any id. */
    if (recovery->was_interrupted || strcmp(cluster_id, recovery->identity.cluster_id) != 0) {
        rename_store(recovery, cluster_id);
    }
    if (kept < recovery->last_index) {
        crash_forget(recovery->directory);
    }
    return recovery_finish(recovery, kept, cluster_id, why_out);
}

static bool
recover_opened(const struct recovery *recovery, const struct recover_options *options,
               char *why_out)
{
    const struct consensus_identity *identity = &recovery->identity;
    const char *cluster_id =
        options->cluster_id != NULL ? options->cluster_id : identity->cluster_id;
    uint64_t kept = options->until != 0 ? options->until : recovery->last_index;
    if (!check_kept_index(recovery, kept, why_out) ||
        !check_membership(recovery, options, why_out)) {
        return false;
    }
    (void)printf("The log of member %" PRIu32 " of cluster %s ends with entry %" PRIu64
                 " of term %" PRIu64 ".\n",
                 identity->node_id, identity->cluster_id, recovery->last_index,
                 recovery->last_term);
    if (options->until != 0) {
        print_dropped(recovery, kept, options->look);
    }
    if (options->look) {
        (void)printf("Recover the member whose log ends with the highest term, and among equal "
                     "terms with the highest entry.\n");
        return true;
    }
    if (!change_directory(recovery, kept, cluster_id, why_out)) {
        return false;
    }
    print_next_steps(recovery, cluster_id);
    return true;
}

bool
recover_member(const struct recover_options *options, char *why_out)
{
    struct recovery recovery;
    bool done = recovery_open(&recovery, options->directory, why_out) &&
                recover_opened(&recovery, options, why_out);
    recovery_close(&recovery);
    return done;
}
