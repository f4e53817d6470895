/*
 * hosts: decides under which names an open gateway, one without access control, answers.
 *
 * Any web site can point its name at the gateway's address (DNS rebinding). Its page is then
 * same-origin, and only the header `Host` reveals it. So the gateway accepts IP addresses,
 * `localhost`, and the names in --listen, --allow-host and --allow-origin. A site that
 * --allow-origin names can read everything anyway.
 *
 * Beyond loopback, clients usually have names that the gateway does not know, so the check begins
 * with the first --allow-host. With access control, such a page has no token.
 *
 * Thread: any, after the main thread has called hosts_add() and hosts_prepare().
 */
#ifndef GATE_HTTP_HOSTS_H
#define GATE_HTTP_HOSTS_H

#include "gate.h"

enum host_verdict {
    HOST_ALLOWED,
    HOST_FORBIDDEN,
    HOST_UNDECIDED, /* It needs access control, and no node has reported yet whether that is on. */
};

/* Adds a value of --allow-host. Returns false after printing what is wrong with it. */
bool hosts_add(struct gate *gate, const char *name);
/* Sets gate->checks_hosts. */
void hosts_prepare(struct gate *gate);

/* `host` is the request's header `Host`, or NULL if it has none. */
enum host_verdict hosts_check(const struct gate *gate, const char *host);

#endif
