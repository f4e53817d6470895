/* See exposure.h. Thread: loop. */
#include "access/exposure.h"

#include "common/level.h"
#include "common/log.h"
#include "store/principals.h"

bool
exposure_is_open(const struct node *node)
{
    /* Below the floor, the node serves no client. Its store may still be empty. */
    return node->is_on_network && node->view->level >= LEVEL_FLOOR && !store_access_on(node->store);
}

void
exposure_tick(const struct node *node)
{
    static bool was_open;
    bool is_open = exposure_is_open(node);
    if (is_open && !was_open) {
        log_line(LOG_WARN, "insecure", "text=\"%s\"",
                 "access control is off, so anyone who can reach this node over the network can "
                 "read, change and erase all orders: see docs/operate/security.md");
    }
    was_open = is_open;
}
