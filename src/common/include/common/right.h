/*
 * right: the rights of principals, as bits of a mask. A principal is a service or a person with a
 * token.
 *
 * The store keeps the mask of each principal, so the values of the bits must never change.
 * docs/reference/methods/access.md lists the methods that each right allows.
 *
 * Thread: any; constants.
 */
#ifndef COMMON_RIGHT_H
#define COMMON_RIGHT_H

#include "common/bytes.h"

enum right {
    RIGHT_NONE = 0,
    RIGHT_READ = 1 << 0,
    RIGHT_WRITE = 1 << 1,
    RIGHT_AMEND = 1 << 2,
    RIGHT_OPERATE = 1 << 3,
    RIGHT_ADMIN = 1 << 4,
    RIGHT_IMPERSONATE = 1 << 5, /* Allows acting in another actor's name. */
    RIGHTS_ALL = (1 << 6) - 1,
};

/* Returns the name of one right in the protocol, such as "read". */
const char *right_name(enum right right);
/* Returns RIGHT_NONE if there is no right of that name. */
enum right right_of_name(struct bytes name);

#endif
