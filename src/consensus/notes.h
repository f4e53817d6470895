/*
 * notes: the kinds of notes. A note is a small message between members, which may be lost
 * (links/transport.h). Members of different releases exchange notes, so the meaning of a kind never
 * changes. The header that is named next to a kind describes its contents. Numbers are
 * little-endian.
 */
#ifndef CONSENSUS_NOTES_H
#define CONSENSUS_NOTES_H

enum note_kind {
    ROUNDS_ASK = 1,      /* rounds.h: term:u64 nonce:u64 */
    ROUNDS_YES = 2,      /* the same */
    CLOCKS_ASK = 3,      /* clocks.h: the sender's monotonic clock in microseconds, u64 */
    CLOCKS_ANSWER = 4,   /* the number from CLOCKS_ASK, then the clock, and any jump, u64 each */
    DIGESTS_TELL = 5,    /* digests.h: index:u64 and the sender's digest after that entry */
    DIGESTS_DIFFER = 6,  /* as DIGESTS_TELL; the reply if a digest differs; never answered */
    LEVELS_TELL = 7,     /* levels.h: u8 */
    BEHIND_TELL = 16,    /* behind.c: index:u64 */
    FITNESS_TELL = 17,   /* fitness.h: flags:u8 and the median duration of appends in ms:u64 */
    ABSTENTION_ASK = 18, /* abstention.h: the number of the question, u64 */
    ABSTENTION_END = 19, /* the same number, then the index of the leader's last entry, u64 each */
    DIGESTS_AGREE = 24,  /* as DIGESTS_DIFFER, but for an equal digest */
    DIGESTS_ASK = 25,    /* as DIGESTS_TELL, after a difference; causes no further questions */
};

#endif
