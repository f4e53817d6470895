/*
 * address: checks and resolves the addresses on which a node listens. An address is host:port,
 * where the host is a name or an IP address. An IPv6 address is written in brackets: "[::1]:7401".
 * Thread: any; may block on DNS.
 */
#ifndef SERVER_PROCESS_ADDRESS_H
#define SERVER_PROCESS_ADDRESS_H

#include <stdbool.h>
#include <sys/socket.h>

/* The size in bytes of each `why_out` buffer below, which receives the reason for a failure. */
#define ADDRESS_WHY_MAX 256

/* The backlog of listen(): how many connections may wait to be accepted. */
enum { ADDRESS_BACKLOG = 4096 };

/* Checks that an address has the form host:port, with a port from 1 to 65535. Does not look up the
 * name. */
bool address_valid(const char *address, char *why_out);

bool address_is_loopback(const struct sockaddr_storage *where);

/* Reports whether the host is `localhost` or a loopback IP address. Looks up no name, so all hosts
 * get the same result. */
bool address_names_loopback(const char *address);

/* Returns a listening socket, or a negative errno. */
int address_listen(const struct sockaddr_storage *where);

/* Returns whether a program listens at this address. An address can be in use although no program
 * listens at it: the kernel may have chosen its port as the local port of an outgoing connection.
 * The port becomes free at most a minute after that connection ends. */
bool address_served(const struct sockaddr_storage *where);

/* Checks whether a node that starts now could listen at this address, immediately or after an
 * outgoing connection has released the port. The address is not reserved: another program may take
 * it before the node starts. */
bool address_can_listen(const char *address, char *why_out);

/* Reports whether a node that listens at `listen` on this host would answer at `address`. */
bool address_covers(const char *listen, const char *address);

/* Replaces the port of `address` with a free one, in `out`, which has QO_ADDRESS_MAX + 1 bytes. The
 * kernel assigns that port to no other socket until this process ends. */
bool address_reserve_port(const char *address, char *out, char *why_out);

/* Looks up the name and returns its first address. */
bool address_resolve(const char *address, struct sockaddr_storage *out, char *why_out);

#endif
