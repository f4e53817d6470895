/* settings: the options of a gateway for owners. These functions return false after printing what
 * is wrong. Thread: main. */
#ifndef GATE_OWNERS_SETTINGS_H
#define GATE_OWNERS_SETTINGS_H

#include "gate.h"
#include "oidc/settings.h"

/* Reads one value of --public-resources. */
bool owner_settings_add_kinds(struct gate *gate, const char *list);
/* Checks --owners and --public-resources together with the other options. */
bool owner_settings_check(const struct gate *gate, const struct oidc_settings *oidc,
                          bool has_write_limit);

#endif
