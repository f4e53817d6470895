/* See address.h. Thread: any. */
#include "address.h"

#include <string.h>

bool
address_parse(struct bytes address, struct host_port *out)
{
    /* Brackets enclose an IPv6 address and occur nowhere else. */
    return host_port_split(address, out) && strpbrk(out->host, "[]") == NULL &&
           (strchr(out->host, ':') != NULL) == (address.data[0] == '[');
}
