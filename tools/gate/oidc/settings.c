/* See settings.h. Thread: main. */
#include "settings.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "fetch.h"

static bool
require(bool holds, const char *message)
{
    if (!holds) {
        fprintf(stderr, "quorder-gate: %s\n", message);
    }
    return holds;
}

static bool
is_readable(const char *option, const char *path)
{
    bool readable = access(path, R_OK) == 0;
    if (!readable) {
        fprintf(stderr, "quorder-gate: cannot read %s, the file of %s: %s\n", path, option,
                strerror(errno));
    }
    return readable;
}

bool
oidc_settings_add_map(struct oidc_settings *settings, const char *text)
{
    if (settings->maps_count == GATE_OIDC_MAPS_MAX) {
        fprintf(stderr, "quorder-gate: at most %u --oidc-map are possible\n", GATE_OIDC_MAPS_MAX);
        return false;
    }
    struct claim_map *map = &settings->maps[settings->maps_count++];
    return require(claim_map_parse(text, map), "--oidc-map needs CLAIM:VALUE=FILE, such as "
                                               "groups:support=/etc/quorder/support.token") &&
           is_readable("--oidc-map", map->file);
}

bool
oidc_settings_complete(struct oidc_settings *settings)
{
    if (settings->issuer == NULL) {
        return require(settings->audience == NULL && settings->actor == NULL &&
                           settings->ca_file == NULL && settings->client_id == NULL &&
                           settings->scope == NULL && settings->maps_count == 0,
                       "the other options --oidc-* need --oidc-issuer");
    }
    if (settings->maps_count == 0) {
        fprintf(stderr, "quorder-gate: warning: without --oidc-map, every JWT gets status 403\n");
    }
    settings->actor = settings->actor != NULL ? settings->actor : "sub";
    settings->scope = settings->scope != NULL ? settings->scope : "openid profile";
    return require(fetch_url_is_safe(settings->issuer) && strpbrk(settings->issuer, "?#") == NULL,
                   "--oidc-issuer needs a URL that begins with https:// (or http:// on loopback), "
                   "without a query") &&
           require(
               settings->audience != NULL && settings->audience[0] != '\0',
               "--oidc-issuer needs --oidc-audience, the value of `aud` in tokens for Quorder") &&
           require(claim_path_is_valid(bytes_text(settings->actor)),
                   "--oidc-actor needs the name of a claim, such as email") &&
           (settings->ca_file == NULL || is_readable("--oidc-ca-file", settings->ca_file));
}
