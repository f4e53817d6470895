/*
 * list: intrusive doubly linked lists: the links are fields of the items, so nothing is allocated.
 *
 * A zeroed link is in no list. The head of a list is a link as well. Thread: one at a time.
 */
#ifndef CLIENT_LIST_H
#define CLIENT_LIST_H

#include <stdbool.h>
#include <stddef.h>

#include "common/assert.h"

struct link {
    struct link *before, *after; /* NULL if the link is in no list. */
};

/* Returns the struct of type `type` that contains `link` as its field `member` (container_of). */
#define LIST_ITEM(link, type, member) ((type *)(void *)((char *)(link)-offsetof(type, member)))

static inline void
list_init(struct link *head)
{
    head->before = head->after = head;
}

static inline bool
list_empty(const struct link *head)
{
    return head->after == head;
}

/* Whether the link is in a list. */
static inline bool
list_has(const struct link *link)
{
    return link->after != NULL;
}

static inline void
list_append(struct link *head, struct link *link)
{
    QO_PRE(!list_has(link));
    link->before = head->before;
    link->after = head;
    head->before->after = link;
    head->before = link;
}

static inline void
list_remove(struct link *link)
{
    QO_PRE(list_has(link));
    link->before->after = link->after;
    link->after->before = link->before;
    link->before = link->after = NULL;
}

/* Moves all items of `from` to the end of `head`, in their order. */
static inline void
list_append_all(struct link *head, struct link *from)
{
    if (!list_empty(from)) {
        from->after->before = head->before;
        from->before->after = head;
        head->before->after = from->after;
        head->before = from->before;
        list_init(from);
    }
}

#endif
