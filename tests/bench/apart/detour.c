/*
 * A library for LD_PRELOAD that adds QO_DETOUR to the port of each outgoing IPv4 connection. With
 * it, nodes reach each other through delay.c. Clients use the same addresses as the members, so
 * advertising the proxy's ports would delay them too.
 */
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

/* The name in C differs, because the C library declares connect() with a type of its own. */
__attribute__((visibility("default"))) int connect_by_detour(int fd, const struct sockaddr *address,
                                                             socklen_t size) __asm__("connect");

int
connect_by_detour(int fd, const struct sockaddr *address, socklen_t size)
{
    const char *detour = getenv("QO_DETOUR");
    struct sockaddr_in moved;
    if (detour == NULL || address->sa_family != AF_INET || size != sizeof moved) {
        return (int)syscall(SYS_connect, fd, address, size);
    }
    memcpy(&moved, address, sizeof moved);
    moved.sin_port = htons((uint16_t)(ntohs(moved.sin_port) + strtoul(detour, NULL, 10)));
    return (int)syscall(SYS_connect, fd, &moved, size);
}
