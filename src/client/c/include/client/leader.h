/*
 * leader: lets a program that copies the log or the feed read from the leader.
 *
 * Any member answers such reads, so a client would stay with a follower that is minutes behind.
 *
 * Thread: any.
 */
#ifndef CLIENT_LEADER_H
#define CLIENT_LEADER_H

/* From now on, each client of this process sends its calls and new subscriptions to the leader,
 * unless they name a node. While the leader is unknown or unreachable, any member gets them. */
void leader_prefer(void);

#endif
