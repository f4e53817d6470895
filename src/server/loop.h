/*
 * loop: starts a node, connects its parts, and runs the loop.
 *
 * In each iteration, sockets are read and requests dispatched first. Then waiting writes are
 * proposed, linearizable reads get a read point (the log index that they must see), reader threads
 * are woken, and each session sends its answers with one write. Everything that arrived in one
 * iteration is thus handled together, so batches grow with the load.
 */
#ifndef SERVER_LOOP_H
#define SERVER_LOOP_H

#include "node.h"

/* Runs until a signal or a fatal error ends the process. Thread: main, which becomes the loop. */
_Noreturn void loop_run(const struct node_options *options);

#endif
