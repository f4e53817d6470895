/* unreachable_ports: a preloaded library that refuses IPv4 connections to the ports in
 * QO_UNREACHABLE_PORTS, as a firewall does. Each port is enclosed in commas. Thread: any. */
#include <errno.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

int
connect(int fd, __CONST_SOCKADDR_ARG addr, socklen_t len)
{
    const struct sockaddr *target = addr.__sockaddr__;
    const char *ports = getenv("QO_UNREACHABLE_PORTS");
    if (ports != NULL && target->sa_family == AF_INET) {
        struct sockaddr_in address;
        char port[sizeof ",65535,"];
        memcpy(&address, target, sizeof address);
        (void)snprintf(port, sizeof port, ",%u,", (unsigned)ntohs(address.sin_port));
        if (strstr(ports, port) != NULL) {
            errno = ECONNREFUSED;
            return -1;
        }
    }
    return (int)syscall(SYS_connect, fd, target, len);
}
