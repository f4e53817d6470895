/*
 * loop: starts a node, connects its parts, and runs the event loop.
 *
 * Each iteration first reads the sockets and dispatches the requests. Then it proposes the waiting
 * writes, gives linearizable reads a read point (the log index that they must see), and wakes the
 * reader threads. Finally, each session (a client's connection) sends all its answers with one
 * write to its socket. Everything that arrived in one iteration is thus handled together, so
 * batches grow with the load.
 */
#ifndef SERVER_LOOP_H
#define SERVER_LOOP_H

#include "node.h"

/* Runs until a signal or a fatal error ends the process. Thread: main, which becomes the loop. */
_Noreturn void loop_run(const struct node_options *options);

#endif
