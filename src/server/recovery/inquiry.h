/*
 * inquiry: asks the members of a cluster whether they have a leader. It uses /readyz, which every
 * release answers without TLS and without a token.
 *
 * Thread: main, once per process. Blocks for at most five seconds.
 */
#ifndef SERVER_RECOVERY_INQUIRY_H
#define SERVER_RECOVERY_INQUIRY_H

#include "consensus/consensus.h"

/* In ascending order of precedence. */
enum inquiry_answer { INQUIRY_SILENT, INQUIRY_NO_LEADER, INQUIRY_LEADER };

/* Returns the highest answer of any member, and sets `member_out` to the index of that member. */
enum inquiry_answer inquiry_ask(const struct consensus_member *members, uint32_t count,
                                uint32_t *member_out);

#endif
