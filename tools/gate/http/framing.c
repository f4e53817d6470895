/* See framing.h. Thread: that of the HTTP request. */
#include "framing.h"

#include <ctype.h>
#include <string.h>
#include <strings.h>

struct framing {
    const char *length; /* The value of Content-Length, or NULL. */
    const char *last_value;
    uint32_t encodings_count;
    bool is_chunked, has_two_lengths, is_malformed;
};

static bool
is_token(const char *name)
{
    for (const char *at = name; *at != '\0'; at++) {
        if (!isalnum((uint8_t)*at) && strchr("-!#$%&'*+.^_`|~", *at) == NULL) {
            return false;
        }
    }
    return name[0] != '\0';
}

static enum MHD_Result
check_header(void *context, enum MHD_ValueKind kind, const char *name, const char *value)
{
    struct framing *framing = context;
    (void)kind;
    /* Version 0.9.75 appends a folded line to the name, which then no longer precedes the value. */
    bool is_folded = (uintptr_t)name + strlen(name) >= (uintptr_t)value;
    if (is_folded || !is_token(name) || strchr(value, '\r') != NULL) {
        framing->is_malformed = true;
    } else if (strcasecmp(name, MHD_HTTP_HEADER_CONTENT_LENGTH) == 0) {
        framing->has_two_lengths |= framing->length != NULL && strcmp(framing->length, value) != 0;
        framing->length = value;
    } else if (strcasecmp(name, MHD_HTTP_HEADER_TRANSFER_ENCODING) == 0) {
        framing->encodings_count++;
        framing->is_chunked = strcasecmp(value, "chunked") == 0;
    }
    framing->last_value = value;
    return MHD_YES;
}

/* Version 0.9.75 takes a line that begins with a colon or a NUL for the end of the head. More than
 * two line breaks then follow the last value. */
static bool
has_ended_early(const struct exchange *exchange, const char *last_value)
{
    if (last_value == NULL || MHD_get_version()[0] != '0') {
        return false;
    }
    size_t head_size =
        MHD_get_connection_info(exchange->connection, MHD_CONNECTION_INFO_REQUEST_HEADER_SIZE)
            ->header_size;
    return (uintptr_t)exchange->method + head_size >
           (uintptr_t)last_value + strlen(last_value) + strlen("\r\n\r\n");
}

const char *
framing_check(struct exchange *exchange)
{
    struct framing framing = {0};
    const char *error = NULL;
    (void)MHD_get_connection_values(exchange->connection, MHD_HEADER_KIND, check_header, &framing);
    bool is_encoded = framing.encodings_count > 0;
    if (framing.is_malformed || has_ended_early(exchange, framing.last_value)) {
        error = "The request has a malformed header.";
    } else if (framing.has_two_lengths || (is_encoded && framing.length != NULL)) {
        error =
            "The request has conflicting lengths. Send one Content-Length or Transfer-Encoding.";
    } else if (is_encoded &&
               (framing.encodings_count > 1 || !framing.is_chunked || exchange->is_http_1_0)) {
        error = "Transfer-Encoding must be `chunked`, and needs HTTP/1.1.";
    }
    /* The library parses chunks leniently and does not show them, so the bytes after the last one
     * could still be part of the body. */
    exchange->must_close = error != NULL || is_encoded;
    return error;
}
