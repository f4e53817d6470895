/*
 * shutdown: ends a node after SIGTERM, SIGINT or SIGHUP.
 *
 * The node first flushes its store, for at most QO_ENDING_FLUSH_MS, and works as usual meanwhile.
 * Without the flush, the next start would execute all entries since the last flush again, which can
 * take a minute if the orders must be read from the disk. After the flush, a leader transfers
 * leadership and answers the requests that it has proposed, which takes at most QO_ENDING_MS.
 * Followers, and a leader that cannot transfer leadership, end right after the flush. A second
 * signal ends any node at once.
 *
 * Thread: loop.
 */
#ifndef SERVER_PROCESS_SHUTDOWN_H
#define SERVER_PROCESS_SHUTDOWN_H

#include "node.h"

/* Handles a signal. May end the process. */
void shutdown_begin(struct node *node, int signal);

/* Called at the end of each loop iteration, after the answers were sent. May end the process. */
void shutdown_continue(struct node *node);

#endif
