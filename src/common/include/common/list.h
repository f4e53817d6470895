/*
 * list: an intrusive, doubly linked list. Each item embeds a `struct list_link`, so the list never
 * allocates. A zeroed list is empty, and a list may be copied to move it.
 *
 * Thread: any; the caller provides the locking.
 */
#ifndef COMMON_LIST_H
#define COMMON_LIST_H

#include <stddef.h>
#include <stdint.h>

#include "common/assert.h"

struct list_link {
    struct list_link *next, *previous;
};

struct list {
    struct list_link *first, *last;
    uint32_t count;
};

static inline void *
list_item_at(struct list_link *link, size_t offset)
{
    return link == NULL ? NULL : (char *)link - offset;
}

/* Returns the item whose field `member` is `link`, or NULL if `link` is NULL. */
#define LIST_ITEM(link, type, member) ((type *)list_item_at(link, offsetof(type, member)))

/* Declares `item` and iterates over the list. The body may remove and free `item`, but no other. */
#define LIST_EACH(type, item, list, member)                                                        \
    for (type *item = LIST_ITEM((list)->first, type, member), *item##_next = NULL;                 \
         item != NULL && (item##_next = LIST_ITEM(item->member.next, type, member), 1);            \
         item = item##_next)

/* Inserts `link` before `next`, or at the end if `next` is NULL. */
static inline void
list_insert(struct list *list, struct list_link *link, struct list_link *next)
{
    struct list_link **before = next != NULL ? &next->previous : &list->last;
    *link = (struct list_link){.next = next, .previous = *before};
    *(link->previous != NULL ? &link->previous->next : &list->first) = link;
    *before = link;
    list->count++;
}

static inline void
list_append(struct list *list, struct list_link *link)
{
    list_insert(list, link, NULL);
}

static inline void
list_prepend(struct list *list, struct list_link *link)
{
    list_insert(list, link, list->first);
}

static inline void
list_remove(struct list *list, struct list_link *link)
{
    struct list_link **after = link->previous != NULL ? &link->previous->next : &list->first;
    QO_PRE(*after == link);
    *after = link->next;
    *(link->next != NULL ? &link->next->previous : &list->last) = link->previous;
    list->count--;
}

/* Removes the first link and returns it, or NULL if the list is empty. */
static inline struct list_link *
list_pop(struct list *list)
{
    struct list_link *link = list->first;
    if (link != NULL) {
        list_remove(list, link);
    }
    return link;
}

/* Moves all items of `from` to the end of `to`. */
static inline void
list_move(struct list *to, struct list *from)
{
    if (from->first != NULL) {
        from->first->previous = to->last;
        *(to->last != NULL ? &to->last->next : &to->first) = from->first;
        to->last = from->last;
        to->count += from->count;
        *from = (struct list){0};
    }
}

#endif
