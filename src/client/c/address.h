/* address: parses host:port. An IPv6 address must be in brackets, as in [::1]:7401. Thread: any. */
#ifndef CLIENT_ADDRESS_H
#define CLIENT_ADDRESS_H

#include <stdbool.h>

#include "common/bytes.h"
#include "common/host_port.h"

/* Returns false if `address` is not host:port. */
bool address_parse(struct bytes address, struct host_port *out);

#endif
