/* See target.h. Thread: the loop of the connection. */
#include "target.h"

#include <string.h>

/* The library parses a target in one step, so no other connection runs between the callbacks. */
static _Thread_local char *replaced_at;
static _Thread_local char replaced;

void *
target_prepare(void *context, const char *target, struct MHD_Connection *connection)
{
    char *query = target != NULL ? strchr(target, '?') : NULL;
    (void)context;
    (void)connection;
    replaced_at = NULL;
    if (query == NULL || query[1] == '\0') {
        return NULL;
    }
    char *last = query + strlen(query) - 1;
    const char *at = *last == '&' ? last - 1 : last; /* The library ignores one trailing `&`. */
    while (at > query && *at != '&' && *at != '=') {
        at--;
    }
    if (*at != '=') {
        replaced_at = *last != '&' ? last : NULL;
        replaced = *last;
        *last = '=';
    }
    return NULL;
}

size_t
target_leave_encoded(void *context, struct MHD_Connection *connection, char *text)
{
    size_t size = strlen(text);
    (void)context;
    (void)connection;
    if (text + size == replaced_at) {
        text[size++] = replaced;
        replaced_at = NULL;
    }
    return size;
}
