/*
 * node_directory: creates and opens the data directory of a node.
 *
 *   identity      which node this is (identity.h); a lock on this file locks the directory
 *   boot          how many times the directory was opened; with a checksum
 *   incarnations  the incarnation of each member that has connected to this node: the random number
 *                 that the member's directory got at its creation (links/incarnations.h)
 *   joins         the role that a member asks for after it has joined (server/members/join_role.h)
 *   being-born    exists only while the directory is being created
 *   log/          entries, term, vote and snapshots (log/log.h). The log's random number `salt` is
 *                 also the incarnation of this directory
 *
 * Other parts of consensus/ add these files and directories: `members` (address_book.h), `reported`
 * (members/news.c), `committed` (committed.h), `writable` (server/timeouts/grace_file.h), `silent`
 * (abstention.h), `removed` (roster.c), `formers` (formers.h), `drill` (drill.h), `recovering`
 * (recover.c), `incoming` and `reborn` (fetched_state.h), and `store.damaged` (discarded_state.h).
 * Orders and all other executed state are in `store` (store/store.h).
 *
 * Thread: any that is not running an event loop, because the functions block on disk.
 */
#ifndef CONSENSUS_START_NODE_DIRECTORY_H
#define CONSENSUS_START_NODE_DIRECTORY_H

#include "consensus/consensus.h"

/* Locks the directory until the process ends, reads its identity, and durably increments the
 * counter in `boot`. Ends the process (FATAL_DIRECTORY, FATAL_CORRUPT) in the cases that
 * consensus_open() describes. */
void node_directory_open(const char *directory, struct consensus_identity *identity_out);

/* Writes a new identity into a directory that this process has opened, and locks the new file. On
 * failure, returns false and sets errno. */
bool node_directory_set_identity(const char *directory, const struct consensus_identity *identity);

/* Returns whether `directory` can become a node directory; if not, writes the reason to
 * `text_out`. */
bool node_directory_can_create(const char *directory, char *text_out);

#endif
