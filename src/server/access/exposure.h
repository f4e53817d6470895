/*
 * exposure: reports that a node serves a network without access control. Such a node runs normally,
 * because an upgrade or a restore must not lock out its clients.
 *
 * Thread: loop.
 */
#ifndef SERVER_ACCESS_EXPOSURE_H
#define SERVER_ACCESS_EXPOSURE_H

#include "node.h"

/* Reports whether clients on other hosts are served without credentials. */
bool exposure_is_open(const struct node *node);

/* Logs a warning each time the node becomes open. */
void exposure_tick(const struct node *node);

#endif
