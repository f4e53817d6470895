/* See settings.h. Thread: main. */
#include "owners/settings.h"

#include <stdio.h>
#include <string.h>

#include "wire/reader.h"

bool
owner_settings_add_kinds(struct gate *gate, const char *list)
{
    if (gate->public_kinds == NULL) {
        gate->public_kinds = json_object();
    }
    for (const char *at = list; at != NULL;) {
        size_t size = strcspn(at, ",");
        if (!wire_is_name(bytes_make(at, size))) {
            (void)fprintf(stderr,
                          "quorder-gate: --public-resources needs kinds of resources, such as "
                          "stock,seat, not '%s'\n",
                          list);
            return false;
        }
        (void)json_object_setn_new(gate->public_kinds, at, size, json_true());
        at = at[size] == ',' ? at + size + 1 : NULL;
    }
    return true;
}

bool
owner_settings_check(const struct gate *gate, const struct oidc_settings *oidc,
                     bool has_write_limit)
{
    const char *problem = NULL;
    if (!gate->for_owners && gate->public_kinds != NULL) {
        problem = "--public-resources needs --owners";
    } else if (!gate->for_owners && has_write_limit) {
        problem = "--write-kib-per-hour needs --owners";
    } else if (gate->for_owners && oidc->maps_count == 0) {
        problem = "--owners needs --oidc-issuer, --oidc-audience and --oidc-map, because owners "
                  "identify themselves with JWTs";
    }
    if (problem != NULL) {
        (void)fprintf(stderr, "quorder-gate: %s\n", problem);
    }
    return problem == NULL;
}
