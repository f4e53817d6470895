/* See http.h. Thread: any. */
#include "http.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "common/assert.h"
#include "common/limits.h"

enum http_opening
http_opening(struct bytes first)
{
    static const char *const methods[] = {"GET ",    "HEAD ",  "POST ",   "PUT ",
                                          "DELETE ", "PATCH ", "OPTIONS "};
    enum http_opening opening = HTTP_OPENING_NO;
    for (size_t i = 0; i < sizeof methods / sizeof methods[0]; i++) {
        size_t size = strlen(methods[i]);
        size_t compared = first.size < size ? first.size : size;
        if (memcmp(first.data, methods[i], compared) == 0) {
            opening = compared == size ? HTTP_OPENING_YES : HTTP_OPENING_MAYBE;
        }
    }
    return opening;
}

void
http_append(struct http_response *response, const char *text)
{
    buf_append(&response->body, text, strlen(text));
}

/* Returns the header that RFC 9110 requires for the status, or "". */
static const char *
required_header(const char *status)
{
    return strncmp(status, "401", 3) == 0   ? "WWW-Authenticate: Bearer\r\n"
           : strncmp(status, "405", 3) == 0 ? "Allow: GET, HEAD\r\n"
                                            : "";
}

static void
append_response(struct buf *out, const struct http_response *response, bool with_body)
{
    char head[256];
    QO_PRE(response->status != NULL && response->type != NULL);
    int size = snprintf(head, sizeof head,
                        "HTTP/1.1 %s\r\nContent-Type: %s; charset=utf-8\r\nContent-Length: %zu\r\n"
                        "%sCache-Control: no-store\r\nConnection: close\r\n\r\n",
                        response->status, response->type, response->body.size,
                        required_header(response->status));
    QO_ASSERT(size > 0 && (size_t)size < sizeof head);
    buf_append(out, head, (size_t)size);
    if (with_body) {
        buf_append(out, response->body.data, response->body.size);
    }
}

/* Returns the word at index `place` (counted from 0) of the request line. The result is empty if
 * the line has too few words. */
static struct bytes
request_line_word(struct bytes line, int place)
{
    const uint8_t *at = line.data, *end = line.data + line.size;
    for (;;) {
        const uint8_t *space = memchr(at, ' ', (size_t)(end - at));
        size_t size = (size_t)((space == NULL ? end : space) - at);
        if (place-- == 0) {
            return bytes_make(at, size);
        }
        if (space == NULL) {
            return bytes_make(end, 0);
        }
        at = space + 1;
    }
}

/* Returns the size of the request line and headers at the start of `read`, or 0 if they are not
 * complete yet. */
static size_t
request_head_size(struct bytes read)
{
    for (size_t i = 1; i < read.size; i++) {
        bool blank = read.data[i] == '\n' &&
                     (read.data[i - 1] == '\n' ||
                      (i >= 2 && read.data[i - 1] == '\r' && read.data[i - 2] == '\n'));
        if (blank) {
            return i + 1;
        }
    }
    return 0;
}

static struct bytes
without_query(struct bytes target)
{
    const uint8_t *query = target.size > 0 ? memchr(target.data, '?', target.size) : NULL;
    return query == NULL ? target : bytes_make(target.data, (size_t)(query - target.data));
}

static bool
is_health_check(struct bytes path)
{
    return bytes_equal(path, bytes_text("/livez")) || bytes_equal(path, bytes_text("/readyz"));
}

/* Skips blanks, then returns the next word of a header line and moves `at` behind it. */
static struct bytes
next_header_word(const char **at, const char *end)
{
    while (*at < end && (**at == ' ' || **at == '\t')) {
        (*at)++;
    }
    const char *start = *at;
    while (*at < end && **at != ' ' && **at != '\t' && **at != '\r' && **at != '\n') {
        (*at)++;
    }
    return bytes_make(start, (size_t)(*at - start));
}

/* Returns the token of the header `Authorization: Bearer TOKEN`, or BYTES_NONE. */
static struct bytes
find_bearer(struct bytes head)
{
    static const char name[] = "authorization:", scheme[] = "bearer";
    const char *end = (const char *)head.data + head.size;
    const char *line = memchr(head.data, '\n', head.size);
    for (; line != NULL; line = memchr(line, '\n', (size_t)(end - line))) {
        line++;
        if ((size_t)(end - line) >= sizeof name && strncasecmp(line, name, sizeof name - 1) == 0) {
            line += sizeof name - 1;
            struct bytes word = next_header_word(&line, end);
            if (word.size == sizeof scheme - 1 &&
                strncasecmp((const char *)word.data, scheme, word.size) == 0) {
                return next_header_word(&line, end);
            }
        }
    }
    return BYTES_NONE;
}

bool
http_answer(struct node *node, http_page *page, bool needs_tls, struct bytes read, struct buf *out)
{
    struct http_response response = {.status = "200 OK", .type = "text/plain"};
    size_t head_size = request_head_size(read);
    bool complete = head_size > 0;
    if (!complete && read.size <= QO_HTTP_HEAD_MAX) {
        return false;
    }
    const uint8_t *end = memchr(read.data, '\n', read.size);
    struct bytes line = bytes_make(read.data, end == NULL ? 0 : (size_t)(end - read.data));
    struct bytes method = request_line_word(line, 0);
    bool head_only = bytes_equal(method, bytes_text("HEAD"));
    if (!complete) {
        response.status = "431 Request Header Fields Too Large";
        http_append(&response, "The request headers are too large.\n");
    } else if (needs_tls && !is_health_check(without_query(request_line_word(line, 1)))) {
        response.status = "403 Forbidden";
        http_append(&response, "This node requires TLS: use https.\n");
    } else if (head_only || bytes_equal(method, bytes_text("GET"))) {
        response.bearer = find_bearer(bytes_make(read.data, head_size));
        page(node, without_query(request_line_word(line, 1)), &response);
    } else {
        response.status = "405 Method Not Allowed";
        http_append(&response, "Over HTTP this port only accepts GET. To change orders over HTTP, "
                               "use quorder-gate, by default on 127.0.0.1:7480.\n");
    }
    append_response(out, &response, !head_only);
    buf_free(&response.body);
    return true;
}
