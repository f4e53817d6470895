/* url: encodes and decodes values in URLs. Thread: any. */
#ifndef GATE_HTTP_URL_H
#define GATE_HTTP_URL_H

#include "common/bytes.h"

/* Decodes %XX in `text`. Returns a string that the caller releases with mem_free(), or NULL if the
 * encoding is invalid or contains a NUL. A plus stays a plus. */
char *url_decode(struct bytes text);

/* Appends `text`, encoded for any part of a URL. */
void url_encode(struct buf *out, const char *text);

/* Reads a time such as 2026-12-24T18:00:00+01:00. A space counts as a plus, because libmicrohttpd
 * decodes a plus in a query to a space. Returns false if `text` is not a time. */
bool url_read_time(const char *text, int64_t *us_out);

#endif
