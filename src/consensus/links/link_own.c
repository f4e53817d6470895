/* Dials this member's own address, and logs a warning if that does not reach this process. See
 * links.h, "Own address". Thread: the loop. */
#include <string.h>

#include "link_state.h"

enum {
    /* The number of attempts before the first warning. There are several, because a proxy in front
     * of the node may start later than the node. */
    TRIES_MAX = 6,
    RETRY_MS = 60000,
};

static void
dial_own_address(uv_timer_t *timer)
{
    struct peer *own = timer->data;
    own->tries++;
    own->dial = conn_dial(own);
}

void
own_check(struct links *links)
{
    if (links->own.id != 0 && !links->waits_for_port) {
        (void)uv_timer_start(&links->own.retry, dial_own_address, 0, 0);
    }
}

void
own_set_address(struct links *links, const char *address)
{
    struct peer *own = &links->own;
    if (own->id != 0 && strcmp(own->address, address) == 0) {
        return;
    }
    own->id = links->id;
    (void)snprintf(own->address, sizeof own->address, "%s", address);
    own->answering = own->tries = 0;
    if (own->dial != NULL) {
        conn_close(own->dial);
    }
    own_check(links);
}

void
own_dial_ended(struct peer *own, int status)
{
    if (own->answering == own->links->process) {
        if (own->tries > TRIES_MAX) {
            log_line(LOG_INFO, "address_right", "address=%s", own->address);
        }
        return;
    }
    bool is_wrong = own->tries >= TRIES_MAX;
    if (is_wrong) {
        log_line(
            LOG_WARN, "address_wrong",
            "address=%s reason=\"%s\" text=\"this member's advertised address does not reach it\"",
            own->address, uv_strerror(status));
    }
    (void)uv_timer_start(&own->retry, dial_own_address, is_wrong ? RETRY_MS : QO_LINK_RETRY_MS_MAX,
                         0);
}

bool
own_reached(const struct conn *conn)
{
    struct links *links = conn->links;
    struct peer *own = &links->own;
    if (conn->dialled || conn->theirs.from != links->id || conn->theirs.process != links->process) {
        return false;
    }
    own->answering = links->process;
    /* Both ends of this connection are in this process. Close the dialling end first: if the
     * accepting end were closed first, it would keep the node's port in TIME_WAIT. */
    if (own->dial != NULL) {
        links_ended(own->dial, 0);
    }
    return true;
}
