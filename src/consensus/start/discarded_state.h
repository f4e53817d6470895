/*
 * discarded_state: a damaged store that an operator has set aside (`quorderd rebuild`). The member
 * then behaves as if its log were damaged: it does not take part in Raft until it has fetched the
 * state of another member (install.h), and then does not vote until it has caught up
 * (abstention.h).
 *
 * The store is kept as DIRECTORY/store.damaged until the new state is installed, so nothing is lost
 * if no other member can provide a state.
 */
#ifndef CONSENSUS_START_DISCARDED_STATE_H
#define CONSENSUS_START_DISCARDED_STATE_H

#include <stdbool.h>

/* Returns whether the member's store was discarded and not replaced yet. */
bool discarded_state_exists(const char *directory);
/* Removes the discarded store, if there is one. Ends the process if that fails. */
void discarded_state_remove(const char *directory);

#endif
