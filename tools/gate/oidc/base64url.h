/* base64url: the encoding of JWTs and of PKCE, without padding (RFC 7515, 2). Thread: any; pure. */
#ifndef GATE_OIDC_BASE64URL_H
#define GATE_OIDC_BASE64URL_H

#include <jansson.h>

#include "common/bytes.h"

/* Returns a string that the caller releases with free(). */
char *base64url_write(struct bytes bytes);
/* Reports whether the text encodes at least one byte. */
bool base64url_is_valid(struct bytes text);
/* Returns NULL unless the text encodes a JSON object without duplicate keys. */
json_t *base64url_read_object(struct bytes text);

#endif
