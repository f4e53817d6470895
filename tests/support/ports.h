/*
 * ports: the C interface of ports.py, which reserves the ports of all tests.
 */
#ifndef SUPPORT_PORTS_H
#define SUPPORT_PORTS_H

#include <stdint.h>

/* Returns the first of 20 ports of 127.0.0.1 that no other test uses. Every call of a process
 * returns the same port. */
uint16_t ports_first(void);

#endif
