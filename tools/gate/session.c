/* See session.h. Thread: that of the HTTP request. */
#include "session.h"

#include <stdio.h>

#include "common/assert.h"
#include "http/origins.h"
#include "http/url.h"

#define REFRESH_COOKIE "quorder_refresh"

enum { PART_BYTES = GATE_COOKIE_BYTES_MAX, PARTS = 5 };
static_assert(PARTS * PART_BYTES > GATE_JWT_BYTES_MAX, "the cookies must have room for any JWT");

static const char *const names[PARTS] = {"quorder_token", "quorder_token_2", "quorder_token_3",
                                         "quorder_token_4", "quorder_token_5"};

static const char *
find_part(const struct exchange *exchange, size_t index)
{
    return MHD_lookup_connection_value(exchange->connection, MHD_COOKIE_KIND, names[index]);
}

/* Only a full part has a successor, so the rest of an earlier, longer token does no harm. */
const char *
session_read(struct exchange *exchange)
{
    const char *first = find_part(exchange, 0);
    if (first == NULL || strlen(first) != PART_BYTES) {
        return first;
    }
    struct buf *joined = &exchange->session;
    buf_clear(joined);
    for (size_t i = 0; i < PARTS && joined->size == i * PART_BYTES; i++) {
        const char *part = find_part(exchange, i);
        buf_append(joined, part, part != NULL ? strlen(part) : 0);
    }
    buf_put_u8(joined, 0);
    return (const char *)joined->data;
}

void
session_write(const struct exchange *exchange, struct MHD_Response *response, const char *token)
{
    bool follows = true;
    for (size_t i = 0; i < PARTS; i++) {
        size_t size = strnlen(token, PART_BYTES);
        if (follows || find_part(exchange, i) != NULL) {
            session_add_cookie(exchange, response, names[i], bytes_make(token, size),
                               "Path=/; SameSite=Strict");
        }
        follows = size == PART_BYTES;
        token += size;
    }
}

char *
session_read_refresh_token(const struct exchange *exchange)
{
    const char *cookie =
        MHD_lookup_connection_value(exchange->connection, MHD_COOKIE_KIND, REFRESH_COOKIE);
    return cookie != NULL && cookie[0] != '\0' ? url_decode(bytes_text(cookie)) : NULL;
}

void
session_write_refresh_token(const struct exchange *exchange, struct MHD_Response *response,
                            const char *token)
{
    struct buf value = {0};
    url_encode(&value, token);
    if (value.size > GATE_COOKIE_BYTES_MAX) {
        fprintf(stderr,
                "quorder-gate: warning: a refresh token is too long for a cookie (limit %u bytes), "
                "so its session cannot be renewed\n",
                GATE_COOKIE_BYTES_MAX);
        buf_clear(&value);
    }
    session_add_cookie(exchange, response, REFRESH_COOKIE,
                       value.size > 0 ? buf_bytes(&value) : bytes_text(""),
                       "Path=" SESSION_RENEW_PATH "; SameSite=Strict");
    buf_free(&value);
}

struct MHD_Response *
session_make_response(void)
{
    struct MHD_Response *response =
        MHD_create_response_from_buffer(0, NULL, MHD_RESPMEM_PERSISTENT);
    QO_ASSERT(response != NULL);
    (void)MHD_add_response_header(response, "Cache-Control", "no-store");
    return response;
}

void
session_add_cookie(const struct exchange *exchange, struct MHD_Response *response, const char *name,
                   struct bytes value, const char *scope)
{
    char cookie[PART_BYTES + 192];
    int size =
        snprintf(cookie, sizeof cookie, "%s=%.*s; %s; HttpOnly%s%s", name, BYTES_FORMAT(value),
                 scope, origin_uses_https(exchange->gate, exchange->connection) ? "; Secure" : "",
                 value.size == 0 ? "; Max-Age=0" : "");
    QO_ASSERT(size > 0 && (size_t)size < sizeof cookie);
    (void)MHD_add_response_header(response, "Set-Cookie", cookie);
}
