/* See discarded_state.h. Thread: main, before it runs the loop; blocks on disk. */
#include "discarded_state.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "common/assert.h"
#include "common/directory.h"
#include "consensus/consensus.h"
#include "files/path.h"
#include "files/trees.h"
#include "log/log.h"
#include "log/log_disk.h"
#include "members/abstention.h"
#include "members/address_book.h"
#include "node_directory.h"
#include "reason.h"

static const char discarded_name[] = "store.damaged";

bool
discarded_state_exists(const char *directory)
{
    return tree_exists(directory, discarded_name);
}

/* After its store is discarded, the member abstains from elections for a while (abstention.h). So
 * the others must be able to elect a leader without it. */
static bool
have_others_a_majority(const char *directory, const struct consensus_identity *identity,
                       char *text_out)
{
    struct transport_member known[QO_MEMBERS_MAX];
    uint32_t count = address_book_read(directory, known);
    count = count > 0 ? count : identity->members_count;
    if (count == 1) {
        return write_reason(text_out, "%.300s is the only member of its cluster: restore a backup",
                            directory);
    }
    return count > 2 ||
           write_reason(text_out,
                        "%.200s is one of two members, which cannot elect a leader while one of "
                        "them abstains. If the other one leads, remove this member from the "
                        "cluster; otherwise run `quorderd recover` on the other one. Then let this "
                        "host join as a new member",
                        directory);
}

/* Checks that the term and vote can still be read from the log. Without them, the member could vote
 * twice in a term. */
static bool
is_vote_readable(const char *directory, char *text_out)
{
    uint64_t term, vote;
    struct log_failure failure;
    char log[QO_PATH_MAX];
    path_in(directory, "log", log);
    struct log_disk_real *disk = log_disk_open(log, NULL);
    bool readable = disk != NULL && log_read_vote(log_disk_table(disk), &term, &vote, &failure);
    if (disk != NULL) {
        log_disk_close(disk, NULL, NULL);
    }
    return readable ||
           write_reason(text_out, "the log in %.300s is lost too: replace the member", directory);
}

bool
consensus_discard_state(const char *directory, char *text_out)
{
    struct consensus_identity identity;
    char store[QO_PATH_MAX], discarded[QO_PATH_MAX];
    node_directory_open(directory, &identity); /* Ends the process if the node is running. */
    path_in(directory, "store", store);
    path_in(directory, discarded_name, discarded);
    if (discarded_state_exists(directory)) {
        return true;
    }
    if (!have_others_a_majority(directory, &identity, text_out) ||
        !is_vote_readable(directory, text_out)) {
        return false;
    }
    abstention_record(directory);
    if (rename(store, discarded) != 0 || !directory_sync(directory)) {
        return write_reason(text_out, "cannot rename %.300s: %s", store, strerror(errno));
    }
    return true;
}

void
discarded_state_remove(const char *directory)
{
    char discarded[QO_PATH_MAX];
    path_in(directory, discarded_name, discarded);
    if (!tree_remove(discarded) || !directory_sync(directory)) {
        qo_fatal(FATAL_STORAGE, "cannot remove %s: %s", discarded, strerror(errno));
    }
}
