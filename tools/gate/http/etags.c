/* See etags.h. Thread: any. */
#include "etags.h"

#include <stdlib.h>
#include <string.h>

/* Parses `tag`, an entity tag without its quotes, as the version of an order. Returns 0 if it is
 * not a version. */
static uint64_t
read_version(const char *tag, size_t size)
{
    char digits[20]; /* At most 19 digits, which fit into 64 bits. */
    if (size == 0 || size >= sizeof digits || tag[0] == '0' || strspn(tag, "0123456789") < size) {
        return 0;
    }
    memcpy(digits, tag, size);
    digits[size] = '\0';
    return strtoull(digits, NULL, 10);
}

/* Reads one tag. Returns the position after the tag, or NULL if it is malformed. */
static const char *
read_tag(const char *at, struct etags *etags)
{
    at += strncmp(at, "W/", 2) == 0 ? 2 : 0;
    const char *end = *at == '"' ? strchr(at + 1, '"') : NULL;
    if (end == NULL || memchr(at, ' ', (size_t)(end - at)) != NULL) {
        return NULL;
    }
    uint64_t version = read_version(at + 1, (size_t)(end - at) - 1);
    if (version != 0) {
        if (etags->count == GATE_ETAGS_MAX) {
            return NULL;
        }
        etags->versions[etags->count++] = version;
    }
    return end + 1;
}

bool
etags_read(const char *text, struct etags *etags_out)
{
    const char *at = text + strspn(text, " \t");
    bool found = false;
    *etags_out = (struct etags){.any = strcmp(at, "*") == 0};
    while (!etags_out->any && *at != '\0') {
        if (*at != ',') {
            at = read_tag(at, etags_out);
            if (at == NULL) {
                return false;
            }
            found = true;
            at += strspn(at, " \t");
            if (*at != ',' && *at != '\0') {
                return false;
            }
        }
        at += strspn(at, ", \t"); /* A list may have empty elements. */
    }
    return found || etags_out->any;
}

bool
etags_have(const struct etags *etags, uint64_t version)
{
    for (uint32_t i = 0; i < etags->count; i++) {
        if (etags->versions[i] == version) {
            return true;
        }
    }
    return etags->any;
}
