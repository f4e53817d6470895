/* See oidc.h. Thread: any. */
#include "oidc.h"

#include <pthread.h>
#include <stdio.h>

#include "common/clock.h"
#include "common/hash.h"
#include "tools/results.h"

enum { WAYS = 8 };

struct verified {
    struct sha256 digest; /* Of the whole JWT. */
    uint64_t generation;  /* Of the keys; 0 in an unused entry. */
    int64_t used_us;
    struct user user;
};

struct oidc {
    const struct oidc_settings *settings;
    struct provider *provider;
    struct caller *callers[GATE_OIDC_MAPS_MAX]; /* Maps with the same file share one. */
    uint32_t checked_count;                     /* The maps whose token a node has described. */
    pthread_mutex_t mutex;                      /* Protects `cache`. */
    struct verified cache[GATE_JWTS_CACHED];
};

/* -- Verifying ------------------------------------------------------------------------------- */

/* Returns the entry of a digest, or else the least recently used of the WAYS entries where it can
 * be. */
static struct verified *
find_entry(struct oidc *oidc, const struct sha256 *digest)
{
    struct verified *first =
        &oidc->cache[get_le64(digest->bytes) % (GATE_JWTS_CACHED / WAYS) * WAYS];
    struct verified *oldest = first;
    for (struct verified *entry = first; entry < first + WAYS; entry++) {
        if (memcmp(&entry->digest, digest, sizeof *digest) == 0) {
            return entry;
        }
        oldest = entry->used_us < oldest->used_us ? entry : oldest;
    }
    return oldest;
}

static bool
recall(struct oidc *oidc, struct verified *wanted)
{
    pthread_mutex_lock(&oidc->mutex);
    struct verified *entry = find_entry(oidc, &wanted->digest);
    bool found = entry->generation == wanted->generation && entry->generation != 0 &&
                 memcmp(&entry->digest, &wanted->digest, sizeof entry->digest) == 0;
    if (found) {
        entry->used_us = wanted->used_us;
        wanted->user = entry->user;
    }
    pthread_mutex_unlock(&oidc->mutex);
    return found;
}

static enum jwt_verdict
verify_and_remember(struct oidc *oidc, const char *jwt, struct verified *verified,
                    const char **why_out)
{
    json_t *claims = NULL;
    uint64_t key = 0;
    enum jwt_verdict verdict = provider_verify(oidc->provider, jwt, &claims, &key, why_out);
    if (verdict != JWT_VALID) {
        return verdict;
    }
    *why_out = user_read(oidc->settings, claims, &verified->user);
    verified->user.key = key;
    json_decref(claims);
    if (*why_out != NULL) {
        return JWT_INVALID;
    }
    pthread_mutex_lock(&oidc->mutex);
    *find_entry(oidc, &verified->digest) = *verified;
    pthread_mutex_unlock(&oidc->mutex);
    return JWT_VALID;
}

bool
oidc_is_jwt(const char *token)
{
    const char *dot = strncmp(token, "eyJ", 3) == 0 ? strchr(token, '.') : NULL;
    dot = dot != NULL ? strchr(dot + 1, '.') : NULL;
    return dot != NULL && strchr(dot + 1, '.') == NULL;
}

enum jwt_verdict
oidc_verify(struct oidc *oidc, const char *jwt, struct user *user_out, const char **why_out)
{
    struct bytes text = bytes_text(jwt);
    if (text.size > GATE_JWT_BYTES_MAX) {
        *why_out = "The JWT is too long (limit 16,384 bytes).";
        return JWT_INVALID;
    }
    /* The generation is read first. If the keys change meanwhile, the entry is already outdated. */
    struct verified verified = {.digest = hash_sha256(text),
                                .generation = provider_generation(oidc->provider),
                                .used_us = clock_wall_us()};
    enum jwt_verdict verdict =
        recall(oidc, &verified) ? JWT_VALID : verify_and_remember(oidc, jwt, &verified, why_out);
    if (verdict != JWT_VALID) {
        return verdict;
    }
    *user_out = verified.user;
    *why_out = user_check_time(user_out, verified.used_us);
    return *why_out == NULL ? JWT_VALID : JWT_INVALID;
}

struct caller *
oidc_caller(const struct oidc *oidc, const struct user *user)
{
    return user->map != USER_NO_MAP ? oidc->callers[user->map] : NULL;
}

/* -- The tokens of the maps ------------------------------------------------------------------ */

/* Returns the index of the first map that has the same file as map `index`. */
static uint32_t
first_with_file(const struct oidc_settings *settings, uint32_t index)
{
    uint32_t first = 0;
    while (strcmp(settings->maps[first].file, settings->maps[index].file) != 0) {
        first++;
    }
    return first;
}

/* `hello` has the answer of a node to the token. Returns NULL if the token can serve its users. */
static const char *
find_problem(const struct qo_result *hello)
{
    if (qo_result_code(hello) == QO_CODE_UNAUTHORIZED) {
        return qo_result_failure(hello)->message;
    }
    json_t *principal = json_of_key(hello, "principal"), *rights = json_of_key(hello, "may");
    bool commands =
        claim_has(rights, bytes_text("write")) || claim_has(rights, bytes_text("amend"));
    const char *problem = NULL;
    if (!json_is_array(rights)) {
        problem =
            "access control is off, so everyone has all permissions, even without a login; run "
            "`quorderctl access on`";
    } else if (!json_is_string(principal)) {
        problem = "the token is invalid or revoked, so its users get status 401";
    } else if (commands && !claim_has(rights, bytes_text("impersonate"))) {
        problem = "its principal does not have the permission `impersonate`, so its users cannot "
                  "change orders";
    }
    json_decref(principal);
    json_decref(rights);
    return problem;
}

/* The same for a gateway with --owners, whose errors do not explain a wrong setup. */
static const char *
find_owners_problem(const struct qo_result *hello)
{
    struct qo_value unused;
    json_t *rights = json_of_key(hello, "may");
    const char *problem = find_problem(hello);
    if (qo_result_code(hello) == QO_CODE_OK && !json_is_array(rights)) {
        problem = "access control is off, so owners get status 503; run `quorderctl access on`";
    } else if (problem == NULL && !claim_has(rights, bytes_text("read"))) {
        problem = "its principal does not have the permission `read`, so its users cannot see "
                  "their orders";
    } else if (problem == NULL && !qo_result_value(hello, "has_owners_role", &unused)) {
        problem =
            "no machine lists a role of its principal under `owners`, so its users own no orders";
    }
    json_decref(rights);
    return problem;
}

/* Returns false if no node has answered. */
static bool
check_token(const struct oidc *oidc, uint32_t index)
{
    const struct qo_request request = {.method = QO_METHOD_HELLO, .deadline_ms = GATE_MEMBER_MS};
    struct qo_result *hello = qo_call(caller_client(oidc->callers[index]), &request);
    enum qo_code code = qo_result_code(hello);
    bool answered = code == QO_CODE_OK || code == QO_CODE_UNAUTHORIZED;
    const char *problem = !answered                    ? NULL
                          : oidc->settings->for_owners ? find_owners_problem(hello)
                                                       : find_problem(hello);
    if (problem != NULL) {
        fprintf(stderr, "quorder-gate: warning: --oidc-map with %s: %s\n",
                oidc->settings->maps[index].file, problem);
    }
    qo_result_free(hello);
    return answered;
}

/* -- Start and stop -------------------------------------------------------------------------- */

struct oidc *
oidc_new(const struct oidc_settings *settings, struct callers *callers)
{
    struct oidc *oidc = mem_zalloc(sizeof *oidc);
    bool opened = true;
    oidc->settings = settings;
    for (uint32_t i = 0; opened && i < settings->maps_count; i++) {
        uint32_t first = first_with_file(settings, i);
        oidc->callers[i] =
            first < i ? oidc->callers[first] : callers_add_file(callers, settings->maps[i].file);
        opened = oidc->callers[i] != NULL;
    }
    oidc->provider = opened ? provider_new(settings) : NULL;
    if (oidc->provider == NULL) {
        mem_free(oidc);
        return NULL;
    }
    pthread_mutex_init(&oidc->mutex, NULL);
    oidc_tick(oidc);
    return oidc;
}

void
oidc_tick(struct oidc *oidc)
{
    if (oidc == NULL) {
        return;
    }
    provider_tick(oidc->provider);
    while (oidc->checked_count < oidc->settings->maps_count &&
           (first_with_file(oidc->settings, oidc->checked_count) < oidc->checked_count ||
            check_token(oidc, oidc->checked_count))) {
        oidc->checked_count++;
    }
}

void
oidc_end(struct oidc *oidc)
{
    if (oidc != NULL) {
        provider_end(oidc->provider);
    }
}

void
oidc_free(struct oidc *oidc)
{
    if (oidc != NULL) {
        provider_free(oidc->provider);
        pthread_mutex_destroy(&oidc->mutex);
        mem_free(oidc);
    }
}

bool
oidc_has_login(const struct oidc *oidc)
{
    return oidc != NULL && oidc->settings->client_id != NULL;
}

const struct oidc_settings *
oidc_settings(const struct oidc *oidc)
{
    return oidc->settings;
}

struct provider *
oidc_provider(const struct oidc *oidc)
{
    return oidc->provider;
}
