/* preview: the key `preview` in the answer to order.transition with `dry_run`. Thread: loop. */
#ifndef SERVER_ORDERS_PREVIEW_H
#define SERVER_ORDERS_PREVIEW_H

#include "apply/apply.h"
#include "common/arena.h"

/* Returns the preview as MessagePack, in the arena. */
struct bytes preview_render(const struct outcome *outcome, struct arena *arena);

#endif
