/* other_digest DIRECTORY: changes the digest (state hash) in the store of a stopped node. The node
 * must never have flushed its store, so that the store still has the initial state. The digest
 * after an entry depends on the previous digest, so from now on the node's digests differ from
 * those of all other nodes, as if its state were different. */
#include <stdio.h>

#include "common/assert.h"
#include "common/thread.h"
#include "consensus/consensus.h"
#include "store/store.h"

int
main(int count, char **words)
{
    struct consensus_identity identity;
    struct store_options options = {0};
    char directory[4096];
    QO_ASSERT(count == 2 && consensus_read_identity(words[1], &identity));
    thread_declare(THREAD_STATE, "other-digest");
    (void)snprintf(directory, sizeof directory, "%s/store", words[1]);
    (void)snprintf(options.cluster_id, sizeof options.cluster_id, "%s", identity.cluster_id);
    options.directory = directory;
    options.shards = identity.shards;
    struct store *store = store_open(&options);
    struct applied_point applied = *store_applied(store);
    QO_ASSERT(applied.index == 0);
    /* Entry 1 is the first configuration, which has no commands. */
    applied.index = applied.term = 1;
    applied.epoch = 1; /* As in apply_open(). */
    applied.digest.bytes[0] ^= 1;
    store_commit(store, &applied);
    store_checkpoint(store, &applied);
    store_close(store);
    return 0;
}
