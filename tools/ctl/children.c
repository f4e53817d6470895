/* See children.h. Thread: any. */
#include "children.h"

#include <stdlib.h>
#include <string.h>

#include "client/guide.h"

extern char **environ;

static void
find_learnt(const struct ctl *ctl, struct endpoints *out)
{
    struct guide_addresses learnt;
    guide_list_endpoints(&learnt);
    out->count = 0;
    for (uint32_t i = 0; i < learnt.count; i++) {
        endpoints_add(out, bytes_text(learnt.items[i]));
    }
    if (out->count == 0) {
        *out = ctl->endpoints;
    }
}

void
children_list_endpoints(const struct ctl *ctl, char *out, size_t size)
{
    struct endpoints endpoints;
    find_learnt(ctl, &endpoints);
    endpoints_text(&endpoints, ",", out, size);
}

static bool
is_own_endpoint(const struct ctl *ctl, struct bytes address)
{
    bool found = false;
    for (uint32_t i = 0; i < ctl->endpoints.count && !found; i++) {
        found = bytes_equal(bytes_text(ctl->endpoints.items[i]), address);
    }
    return found;
}

/* Adds the addresses that a child would inherit, except for the endpoints of this process. Returns
 * whether such an endpoint is among them. */
static bool
add_inherited(const struct ctl *ctl, struct endpoints *endpoints)
{
    static const char between[] = ", \t\r\n";
    const char *at = getenv("QUORDER_ENDPOINTS");
    bool has_own = false;
    at = at == NULL ? "" : at + strspn(at, between);
    for (at = *at == '\0' ? ENDPOINTS_DEFAULT : at; *at != '\0'; at += strspn(at, between)) {
        struct bytes address = bytes_make(at, strcspn(at, between));
        if (is_own_endpoint(ctl, address)) {
            has_own = true;
        } else {
            endpoints_add(endpoints, address);
        }
        at += address.size;
    }
    return has_own;
}

char **
children_make_environment(const struct ctl *ctl, struct arena *arena)
{
    static const char prefix[] = "QUORDER_ENDPOINTS=";
    struct endpoints endpoints;
    size_t count = 0, used = 1;
    find_learnt(ctl, &endpoints);
    if (!add_inherited(ctl, &endpoints)) {
        return environ;
    }
    while (environ[count] != NULL) {
        count++;
    }
    /* A copy, because setenv() is not safe while other threads run. */
    char **copy = arena_alloc(arena, (count + 2) * sizeof *copy);
    copy[0] = arena_alloc(arena, sizeof prefix + sizeof endpoints.items);
    memcpy(copy[0], prefix, sizeof prefix);
    endpoints_text(&endpoints, ",", copy[0] + sizeof prefix - 1, sizeof endpoints.items);
    for (size_t i = 0; i < count; i++) {
        if (strncmp(environ[i], prefix, sizeof prefix - 1) != 0) {
            copy[used++] = environ[i];
        }
    }
    copy[used] = NULL;
    return copy;
}
