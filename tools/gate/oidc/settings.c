/* See settings.h. Thread: main. */
#include "settings.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include "fetch.h"
#include "key_file.h"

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
        fprintf(stderr, "quorder-gate: at most %u --oidc-map options are allowed\n",
                GATE_OIDC_MAPS_MAX);
        return false;
    }
    struct claim_map *map = &settings->maps[settings->maps_count++];
    return require(claim_map_parse(text, map), "--oidc-map needs CLAIM:VALUE=FILE, such as "
                                               "groups:support=/etc/quorder/support.token") &&
           is_readable("--oidc-map", map->file);
}

/* Reports whether the gateway sets this parameter of a login itself, or depends on its default. */
static bool
is_reserved(struct bytes name)
{
    static const char *const names[] = {
        "response_type", "response_mode", "client_id",      "redirect_uri",
        "scope",         "state",         "code_challenge", "code_challenge_method"};
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (bytes_equal(name, bytes_text(names[i]))) {
            return true;
        }
    }
    return false;
}

bool
oidc_settings_add_param(struct oidc_settings *settings, const char *text)
{
    size_t size = strspn(text, "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ-._");
    if (settings->params_count == GATE_OIDC_PARAMS_MAX) {
        fprintf(stderr, "quorder-gate: at most %u --oidc-param options are allowed\n",
                GATE_OIDC_PARAMS_MAX);
        return false;
    }
    if (is_reserved(bytes_make(text, size))) {
        fprintf(stderr,
                "quorder-gate: --oidc-param cannot set `%.*s`, which the gateway controls\n",
                (int)size, text);
        return false;
    }
    settings->params[settings->params_count++] = text;
    return require(size > 0 && text[size] == '=' && text[size + 1] != '\0',
                   "--oidc-param needs NAME=VALUE, such as audience=https://orders.example");
}

static bool
check_key_file(const struct oidc_settings *settings)
{
    char why[INPUT_WHY_SIZE];
    struct key_file file = {.path = settings->key_file};
    struct keys *keys = key_file_check(&file, why);
    if (keys == NULL) {
        fprintf(stderr, "quorder-gate: --oidc-key-file: %s %s\n", file.path, why);
        return false;
    }
    keys_free(keys);
    return require(settings->issuer[0] != '\0',
                   "--oidc-issuer needs the value of `iss` in your JWTs") &&
           require(settings->client_id == NULL && settings->ca_file == NULL,
                   "with --oidc-key-file, the gateway calls no provider; omit --oidc-client-id and "
                   "--oidc-ca-file");
}

static bool
check_issuer_url(const char *issuer)
{
    return require(fetch_url_is_safe(issuer) && strpbrk(issuer, "?#") == NULL,
                   "--oidc-issuer needs a URL that begins with https:// (or http:// on loopback), "
                   "without a query");
}

bool
oidc_settings_complete(struct oidc_settings *settings)
{
    if (settings->issuer == NULL) {
        return require(settings->audience == NULL && settings->audience_claim == NULL &&
                           settings->actor == NULL && settings->ca_file == NULL &&
                           settings->client_id == NULL && settings->scope == NULL &&
                           settings->key_file == NULL && settings->maps_count == 0 &&
                           settings->params_count == 0,
                       "the other options --oidc-* need --oidc-issuer");
    }
    if (settings->maps_count == 0) {
        fprintf(stderr, "quorder-gate: warning: without --oidc-map, every JWT gets status 403\n");
    }
    settings->audience_claim = settings->audience_claim != NULL ? settings->audience_claim : "aud";
    settings->actor = settings->actor != NULL ? settings->actor : "sub";
    settings->scope = settings->scope != NULL ? settings->scope : "openid profile";
    return (settings->key_file != NULL ? check_key_file(settings)
                                       : check_issuer_url(settings->issuer)) &&
           require(
               settings->audience != NULL && settings->audience[0] != '\0',
               "--oidc-issuer needs --oidc-audience, the value of `aud` in tokens for Quorder") &&
           require(claim_path_is_valid(bytes_text(settings->audience_claim)),
                   "--oidc-audience-claim needs the name of a claim, such as client_id") &&
           require(settings->params_count == 0 || settings->client_id != NULL,
                   "--oidc-param needs --oidc-client-id") &&
           require(claim_path_is_valid(bytes_text(settings->actor)),
                   "--oidc-actor needs the name of a claim, such as email") &&
           (settings->ca_file == NULL || is_readable("--oidc-ca-file", settings->ca_file));
}
