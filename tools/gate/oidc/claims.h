/*
 * claims: reads values from the payload of a JWT, as --oidc-map and --oidc-actor name them.
 *
 * A path such as `realm_access.roles` names a claim inside an object. Inside a name, `\.`, `\:` and
 * `\\` stand for the second character.
 *
 * Thread: any; pure.
 */
#ifndef GATE_OIDC_CLAIMS_H
#define GATE_OIDC_CLAIMS_H

#include <jansson.h>

#include "common/bytes.h"

/* The value of one --oidc-map, CLAIM:VALUE=FILE. All fields point into that text. */
struct claim_map {
    struct bytes path, value;
    const char *file;
};

/* Returns false if a part is missing or empty. */
bool claim_map_parse(const char *text, struct claim_map *map_out);
bool claim_map_applies(const struct claim_map *map, const json_t *claims);

/* Reports whether the path has no empty name. */
bool claim_path_is_valid(struct bytes path);
/* Returns the value at a path, or NULL. It belongs to `claims`. */
const json_t *claim_at(const json_t *claims, struct bytes path);
/* Reports whether `claim` is this value, or a list that has it. */
bool claim_has(const json_t *claim, struct bytes value);

#endif
