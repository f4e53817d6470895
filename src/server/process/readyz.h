/*
 * readyz: the answers of /readyz that imply a leader. `quorderd recover` reads them from nodes of
 * other releases, so they must not change. Thread: any.
 */
#ifndef SERVER_PROCESS_READYZ_H
#define SERVER_PROCESS_READYZ_H

#define READYZ_OK "ok"
#define READYZ_CATCHING_UP "this node is catching up"
#define READYZ_JUST_ELECTED "this node has just become the leader"
#define READYZ_BELOW_FLOOR "the cluster is below level 13: upgrade the other members"
#define READYZ_STALLED "writes are stalled: no majority stores new entries"

#endif
