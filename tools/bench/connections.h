/*
 * connections: sends requests and handles answers.
 *
 * When data arrives on a connection, connection_read() reads it into a buffer that all connections
 * share, and checks each complete answer. Each operation in progress (an op, see op.h) occupies a
 * slot of its connection (state.h). In a closed loop (load.h), the slot starts its next op as soon
 * as the answer is checked. After the last answer in the buffer, one write sends all new requests
 * of the connection. The clock is read once for all these answers, not for each op.
 *
 * Thread: main.
 */
#ifndef BENCH_CONNECTIONS_H
#define BENCH_CONNECTIONS_H

#include "state.h"

enum { INPUT_SIZE = 512 * 1024 }; /* The size of load->input, in bytes. */

/* Connects to the leader. With the option `spread`, the connections are distributed round-robin
 * over all nodes instead. */
void connection_open(struct load *load, struct connection *connection);
/* Continues connection_open() after an event of the socket, until the connection is open or has
 * failed. */
void connection_finish_open(struct load *load, struct connection *connection);
/* Closes the connection. If it was open, adds `reason` to the run's error counts, and schedules the
 * requests that were in flight to be sent again. */
void connection_drop(struct load *load, struct connection *connection, enum run_error reason);
/* Resends the requests whose retry delay has expired. In a closed loop (load.h), also starts an op
 * in each free slot. */
void connection_resume(struct load *load, struct connection *connection);
/* Sends as much as the socket accepts. */
void connection_write(struct load *load, struct connection *connection);
/* Receives and handles answers. */
void connection_read(struct load *load, struct connection *connection);

#endif
