/* settings: the options --oidc-* of the gateway. Thread: main; afterwards they do not change. */
#ifndef GATE_OIDC_SETTINGS_H
#define GATE_OIDC_SETTINGS_H

#include "claims.h"
#include "gate_limits.h"

/* An option that is not given is NULL. */
struct oidc_settings {
    const char *issuer, *audience, *audience_claim, *actor, *ca_file, *key_file, *client_id, *scope;
    struct claim_map maps[GATE_OIDC_MAPS_MAX];
    uint32_t maps_count;
    const char *params[GATE_OIDC_PARAMS_MAX]; /* Each is NAME=VALUE; NAME needs no encoding. */
    uint32_t params_count;
    bool for_owners; /* --owners */
};

/* These functions return false after printing what is wrong. */
bool oidc_settings_add_map(struct oidc_settings *settings, const char *text);
bool oidc_settings_add_param(struct oidc_settings *settings, const char *text);
/* Checks the options together, and fills in the defaults. */
bool oidc_settings_complete(struct oidc_settings *settings);

#endif
