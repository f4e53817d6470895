/*
 * abstention: a member that has lost its log may have acknowledged entries that it no longer has.
 * That happens if the log is damaged, or an operator discards it. If the member voted, a leader
 * without some of those entries could be elected, and acknowledged writes would be lost. So the
 * member abstains: it grants no votes, starts no elections, and does not confirm the leader for
 * linearizable reads (leading/rounds.h).
 *
 * To end the abstention, the member asks the leader for the index of the leader's last entry.
 * Before the leader answers, a majority that does not include this member must confirm its
 * leadership. Then the member waits until its log equals the leader's up to that index. Everything
 * that was ever committed with this member's help is at or below that index, because the leader was
 * elected without this member, or has led since before the damage. Entries that the member
 * acknowledges in the meantime are on its disk, so those acknowledgements count.
 *
 * The file DIRECTORY/silent exists while the member abstains. Thread: the loop.
 */
#ifndef CONSENSUS_MEMBERS_ABSTENTION_H
#define CONSENSUS_MEMBERS_ABSTENTION_H

#include <stdbool.h>
#include <stdint.h>

#include "common/bytes.h"
#include "consensus/consensus.h"
#include "notes.h"

struct abstention {
    /* The log is about to be replaced, so the abstention must not end before the restart that
     * replaces it. */
    bool discards_log;
    uint64_t question;  /* Random id of this member's question to the leader. */
    uint64_t end_index; /* The entry up to which the logs must be equal; 0 until it is known. */
    uint64_t next_ms;   /* When to ask the leader again. */
    /* Used by the leader: the member whose question it is answering (0 if there is none), the
     * number of that question, and the read point that confirms the leadership. */
    uint32_t asker;
    uint64_t asked;
    struct read_point point;
};

/* Returns whether the member of this directory abstains. */
bool abstention_is_recorded(const char *directory);
/* Makes the member abstain from now on, after restarts too. Ends the process if that cannot be
 * recorded (FATAL_STORAGE). */
void abstention_record(const char *directory);
/* Durably removes that record, if there is one. On failure, returns false and sets errno. */
bool abstention_erase(const char *directory);

void abstention_receive(struct consensus *consensus, uint32_t from, uint8_t kind,
                        struct bytes body);
/* Called after each event that events.c handles: answers a member, asks the leader, or ends the
 * abstention. */
void abstention_settle(struct consensus *consensus);

#endif
