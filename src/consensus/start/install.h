/*
 * install: at startup, replaces a member's state and log with a state that it has fetched into the
 * directory `reborn` (fetched_state.h). This happens before the store and the log are opened.
 *
 * The member keeps its id, its incarnation (a random number that identifies its directory) and,
 * most importantly, its term and vote. Term and vote are read from its old log at the moment of the
 * installation, when nothing can change them any more. The state and the new log are moved out of
 * `reborn` one after the other. If the process crashes in between, the next start moves the rest.
 *
 * Why this is safe: everything in the fetched state is committed. If it includes all entries up to
 * the last one in the member's log, it contains every entry that the member has ever acknowledged.
 * Otherwise it is not installed. If the log is damaged, its last entry is unknown. Then the state
 * is installed in any case, and the member abstains from voting for a while (abstention.h).
 *
 * Thread: the loop's, before the loop runs; blocks on disk.
 */
#ifndef CONSENSUS_START_INSTALL_H
#define CONSENSUS_START_INSTALL_H

#include "consensus/consensus.h"

/* Installs the state in DIRECTORY/reborn, if there is one. Ends the process if that fails. */
void install_fetched_state(const char *directory, const struct consensus_identity *identity);

#endif
