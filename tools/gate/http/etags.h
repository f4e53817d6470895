/* etags: the headers If-Match and If-None-Match (RFC 9110, 13.1). The entity tag of an order is its
 * version. Thread: any. */
#ifndef GATE_HTTP_ETAGS_H
#define GATE_HTTP_ETAGS_H

#include <stdbool.h>
#include <stdint.h>

#include "gate_limits.h"

struct etags {
    bool any; /* `*` */
    uint64_t versions[GATE_ETAGS_MAX];
    uint32_t count;
};

/* Parses the value of such a header: `*`, or a list of entity tags such as `"3", "4"`. Skips tags
 * that are well-formed but are not a version number. A weak tag (`W/"3"`) counts like a strong one:
 * proxies weaken the tags of responses that they compress, but the version is still exact. Returns
 * false if the text is malformed or has more than GATE_ETAGS_MAX versions. */
bool etags_read(const char *text, struct etags *etags_out);

bool etags_have(const struct etags *etags, uint64_t version);

#endif
