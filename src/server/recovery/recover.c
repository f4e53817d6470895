/* See recover.h. Thread: main. */
#include "recover.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/assert.h"
#include "consensus/recovery.h"
#include "dropped.h"
#include "inquiry.h"
#include "lost/ancestry.h"
#include "lost/report.h"
#include "lost/summary.h"
#include "process/address.h"
#include "process/crash.h"
#include "store/closure.h"
#include "store/files.h"
#include "store/store.h"

enum { PATH_BYTES = QO_PATH_MAX + 32 };

/* -- The store --------------------------------------------------------------------------------- */

/* Returns the last entry whose results are in the store's files, and its epoch. Ends the process if
 * this build cannot use the store. */
static struct applied_point
read_stored_point(const struct recovery *recovery)
{
    char path[PATH_BYTES];
    struct applied_point point = {0};
    (void)snprintf(path, sizeof path, "%s/store/" STORE_DATABASE, recovery->directory);
    if (access(path, F_OK) == 0) { /* A member that has never started has no store. */
        files_applied(path, recovery->identity.shards, &point);
    }
    return point;
}

/* A recovery reads no backup, so only the member's earlier report has these erasures. */
static void
inherit_erasures(json_t *report, const char *directory, struct store *store)
{
    char id[CLOSURE_TEXT_SIZE];
    closure_to_text(store_closure(store).id, id);
    json_t *earlier = report_load(directory);
    const char *earlier_id = json_string_value(json_object_get(earlier, "closure"));
    if (earlier_id != NULL && strcmp(earlier_id, id) == 0) {
        ancestry_inherit(report, earlier, INT64_MAX);
        json_array_extend(json_object_get(report, "unknown_earlier"),
                          json_object_get(earlier, "unknown_earlier"));
        if (json_array_size(json_object_get(earlier, "unread")) > 0) {
            ancestry_add_unknown(report, "the earlier report has intervals that were not read");
        }
    } else if (ancestry_exists(store)) {
        ancestry_add_unknown(report, "this member does not have the earlier report");
    }
    json_decref(earlier);
}

/* A cluster that is still closed keeps its report, whose restrictions are not applied yet. */
static void
close_cluster(const struct recovery *recovery, struct store *store, bool drops)
{
    const struct closure closure = store_closure(store);
    uint64_t id = closure.term != 0 ? closure.id : report_new_closure();
    json_t *report = closure.term != 0 ? report_load(recovery->directory) : report_new();
    if (closure.term == 0) {
        inherit_erasures(report, recovery->directory, store);
    } else if (report == NULL) {
        report = report_new();
        report_add_unread(report, 0, 0,
                          "the cluster was already closed, and ITS RESTRICTIONS ARE MISSING here: "
                          "open it with the first member's report, or restore the backup again");
    }
    if (drops) {
        report_add_unread(report, 0, 0, "the recovery has dropped log entries");
    }
    if (!report_save(report, recovery->directory, id)) {
        qo_fatal(FATAL_STORAGE, "cannot write %s/" REPORT_FILE ": %s; run this command again",
                 recovery->directory, strerror(errno));
    }
    summary_print_unknown(report);
    json_decref(report);
    store_start_closed(store, recovery->last_term + 1, id);
}

static void
change_store(const struct recovery *recovery, const char *cluster_id,
             const struct recover_options *recover)
{
    char path[PATH_BYTES];
    struct store_options options = {
        .directory = path, .shards = recovery->identity.shards, .renames = true};
    (void)snprintf(path, sizeof path, "%s/store", recovery->directory);
    (void)snprintf(options.cluster_id, sizeof options.cluster_id, "%s", cluster_id);
    struct store *store = store_open(&options);
    if (recover->closed) {
        close_cluster(recovery, store,
                      recover->until != 0 && recover->until < recovery->last_index);
    } else if (recover->paused) {
        store_start_paused(store, recovery->last_term + 1);
    }
    store_flush(store); /* Unlike store_close(), this reports a full disk. */
    store_close(store);
}

/* -- Checks ------------------------------------------------------------------------------------ */

static bool
check_kept_index(const struct recovery *recovery, uint64_t kept, char *why_out)
{
    uint64_t stored = read_stored_point(recovery).index;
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

/* -- Drills ------------------------------------------------------------------------------------ */

static bool
check_drill_id(const struct recovery *recovery, const char *cluster_id, char *why_out)
{
    if (strcmp(cluster_id, recovery->original.cluster_id) != 0) {
        return true;
    }
    (void)snprintf(why_out, CONSENSUS_TEXT_MAX, "--drill needs --cluster with an id other than %s",
                   cluster_id);
    return false;
}

/* Returns whether the recovery is a drill, and prints the reason. */
static bool
decide_drill(const struct recovery *recovery, const struct recover_options *options)
{
    if (options->drill || recovery->is_drill) {
        (void)printf("No member was asked: %s makes this recovery a drill.\n",
                     options->drill ? "--drill" : "an earlier drill in this directory");
        return true;
    }
    /* This member's address is asked too: if the directory is a copy, its original answers. */
    uint32_t at = 0;
    enum inquiry_answer answer = inquiry_ask(recovery->members, recovery->members_count, &at);
    const struct consensus_member *member = &recovery->members[at];
    if (answer == INQUIRY_SILENT) {
        (void)printf("No member responds, so all count as lost.\n");
    } else {
        (void)printf("Member %" PRIu32 " responds at %s, %s.\n", member->id, member->address,
                     answer == INQUIRY_LEADER ? "and has a leader, so a recovery is a drill"
                                              : "but the members have no leader");
    }
    return answer == INQUIRY_LEADER;
}

void
recover_check_start(const char *directory, const char *cluster_id, const char *listen)
{
    struct recovery_original original;
    if (recovery_read_drill(directory, &original) && strcmp(original.cluster_id, cluster_id) == 0 &&
        address_covers(listen, original.address)) {
        qo_fatal(FATAL_DIRECTORY,
                 "this directory is a drill, and clients would mistake it for the member of "
                 "cluster %s at %s. Start it with another --listen, or run `quorderd recover` "
                 "again with --cluster NEW",
                 cluster_id, original.address);
    }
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
            "The cluster's id is still %s. If old members with this id may return, run this\n"
            "command again with --cluster NEW, so that clients can tell the clusters apart.\n",
            new_id);
    } else {
        (void)printf("The cluster's id is now %s. Restart all clients, gateways and relays with\n"
                     "QUORDER_CLUSTER=%s, and give backups a new directory.\n",
                     new_id, new_id);
    }
}

/* A restore rewinds terms and entries, so they are comparable only within an epoch. */
static void
print_epoch(const struct recovery *recovery)
{
    uint32_t epoch = read_stored_point(recovery).epoch;
    if (epoch == 0) {
        (void)printf("It has stored no epoch yet, so compare only terms and entries.\n");
    } else {
        (void)printf("It is in epoch %" PRIu32 ". A higher epoch is ahead, whatever its term.\n",
                     epoch);
    }
}

/* Ends the output of --look. */
static void
print_advice(const struct recovery *recovery, bool was_drill)
{
    if (recovery->identity.recovered && recovery->identity.epoch == 0 && !was_drill) {
        (void)printf("THIS DIRECTORY IS ALREADY RECOVERED, and starting it can stop the members of "
                     "cluster %s.\nTo keep them, move it away, and let the host join again.\n",
                     recovery->original.cluster_id);
    } else if (recovery->was_removed) {
        (void)printf("This directory has the file `removed`, so a recovery gives only a copy to "
                     "read.\nTo undo a mistaken recovery, see "
                     "docs/operate/runbooks/no-majority.md first.\n");
    } else if (!recovery->is_drill) {
        (void)printf("The most recent member has the highest term, and among equal terms the "
                     "highest entry.\n"
                     "Compare it with the last entry that `quorderctl backup verify DIR` prints.\n"
                     "If the majority is lost, recover that member, or use `quorderd restore "
                     "--cluster NEW` if the backup is ahead.\n");
    }
}

static void
print_drill(const struct recovery *recovery, const char *cluster_id)
{
    const struct recovery_original *original = &recovery->original;
    (void)printf("This is a drill: it stops no member of cluster %s. The directory cannot return\n"
                 "there. Unless it is a copy, remove member %" PRIu32
                 " from that cluster, and let the host join again.\n",
                 original->cluster_id, recovery->identity.node_id);
    if (strcmp(original->cluster_id, cluster_id) == 0) {
        (void)printf("The drill has that cluster's id, so it needs a --listen other than %s.\n",
                     original->address);
    }
}

static void
print_start(const struct recovery *recovery, const char *cluster_id)
{
    char why[ADDRESS_WHY_MAX];
    const char *address = recovery->original.address;
    /* The member's usual settings and address lead to the original cluster. */
    if (recovery->is_drill || recovery->was_removed) {
        (void)printf(
            "\nAs the directory's owner, start this node on a port that real clients do not use:\n"
            "  quorderd --data %s --listen 127.0.0.1:PORT\n"
            "Connect to it with:\n"
            "  quorderctl -e 127.0.0.1:PORT --cluster %s ...\n"
            "If it is closed or uses access control, add --secret-file to both.\n"
            "The secret can be a new one.\n",
            recovery->directory, cluster_id);
        return;
    }
    (void)printf("\nStart this member with its usual settings, such as --config or --secret-file:\n"
                 "  quorderd --data %s ...\n",
                 recovery->directory);
    if (address_can_listen(address, why)) {
        (void)printf("and add new members with: quorderd join --from %s ...\n", address);
    }
}

static void
print_next_steps(const struct recovery *recovery, const char *cluster_id,
                 const struct recover_options *options)
{
    (void)printf("\nThis member is now a cluster of one with a new epoch. Data that only other "
                 "members had is\n"
                 "gone. Feed readers get `position_lost` and must read from the start.\n");
    if (!options->closed) { /* Otherwise `cluster open` prints these steps. */
        (void)printf("All consumers and webhooks are stopped%s\n%s",
                     recovery->is_drill
                         ? ". Do not start webhooks in a drill: they point at the real receivers."
                         : " until you run: quorderctl consumer start NAME",
                     options->paused
                         ? "All timeouts are paused until you run: quorderctl timeouts resume\n"
                         : "");
    }
    (void)printf("\n");
    print_copies(recovery);
    if (recovery->was_removed) {
        (void)printf("Its cluster has continued without it, so %s is an outdated copy. Use it only "
                     "to read.\n",
                     cluster_id);
    } else if (recovery->is_drill) {
        print_drill(recovery, cluster_id);
    } else {
        (void)printf(
            "NEVER START THE OTHER MEMBERS OF THE OLD CLUSTER AGAIN. If they start anyway, they "
            "stop\n"
            "once they reach this member at %s. Until then, a majority of them accepts writes.\n",
            recovery->original.address);
        print_cluster_id(recovery->original.cluster_id, cluster_id);
    }
    print_start(recovery, cluster_id);
}

/* -- The command ------------------------------------------------------------------------------- */

static bool
change_directory(const struct recovery *recovery, uint64_t kept, const char *cluster_id,
                 const struct recover_options *options, char *why_out)
{
    if (!dropped_save(recovery, kept)) {
        (void)snprintf(why_out, CONSENSUS_TEXT_MAX,
                       "cannot write to %.300s/" DROPPED_DIRECTORY ": %s; nothing was dropped",
                       recovery->directory, strerror(errno));
        return false;
    }
    if (!recovery_begin(recovery, why_out)) {
        return false;
    }
    /* An interrupted recovery may have given the store any id. */
    if (options->paused || recovery->was_interrupted ||
        strcmp(cluster_id, recovery->identity.cluster_id) != 0) {
        change_store(recovery, cluster_id, options);
    }
    if (kept < recovery->last_index) {
        crash_forget(recovery->directory);
    }
    return recovery_finish(recovery, kept, cluster_id, why_out);
}

static bool
recover_opened(struct recovery *recovery, const struct recover_options *options, char *why_out)
{
    const struct consensus_identity *identity = &recovery->identity;
    const char *cluster_id =
        options->cluster_id != NULL ? options->cluster_id : identity->cluster_id;
    uint64_t kept = options->until != 0 ? options->until : recovery->last_index;
    if (!check_kept_index(recovery, kept, why_out) ||
        !check_membership(recovery, options, why_out) ||
        (options->drill && !check_drill_id(recovery, cluster_id, why_out))) {
        return false;
    }
    (void)printf("The log of member %" PRIu32 " of cluster %s ends with entry %" PRIu64
                 " of term %" PRIu64 ".\n",
                 identity->node_id, identity->cluster_id, recovery->last_index,
                 recovery->last_term);
    if (options->look) {
        print_epoch(recovery);
    }
    bool was_drill = recovery->is_drill;
    recovery->is_drill = decide_drill(recovery, options);
    if (options->until != 0) {
        print_dropped(recovery, kept, options->look);
    }
    if (options->look) {
        print_advice(recovery, was_drill);
        return true;
    }
    if (!change_directory(recovery, kept, cluster_id, options, why_out)) {
        return false;
    }
    print_next_steps(recovery, cluster_id, options);
    if (options->closed) {
        summary_print_opening(recovery->directory);
    }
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
