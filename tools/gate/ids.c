/* See ids.h. Thread: any. */
#include "ids.h"

#include <stdio.h>
#include <string.h>

#include "common/entropy.h"
#include "common/hash.h"

/* Formats a UUID and sets its version and variant. */
static struct order_id
format_uuid(uint8_t bytes[16], uint8_t version)
{
    struct order_id id;
    char *at = id.text;
    bytes[6] = (uint8_t)((bytes[6] & 0x0f) | version << 4);
    bytes[8] = (uint8_t)((bytes[8] & 0x3f) | 0x80);
    for (int i = 0; i < 16; i++) {
        at += snprintf(at, 4, "%s%02x", i == 4 || i == 6 || i == 8 || i == 10 ? "-" : "", bytes[i]);
    }
    return id;
}

struct order_key
id_new_key(int64_t now_us)
{
    struct order_key key;
    (void)snprintf(key.text, sizeof key.text, ID_KEY_PREFIX "%s", id_new(now_us).text);
    return key;
}

struct order_id
id_from_key(const char *key)
{
    struct order_id id;
    size_t prefix = strlen(ID_KEY_PREFIX);
    if (strncmp(key, ID_KEY_PREFIX, prefix) == 0 && strlen(key + prefix) == sizeof id.text - 1 &&
        strspn(key + prefix, "0123456789abcdef-") == sizeof id.text - 1) {
        memcpy(id.text, key + prefix, sizeof id.text);
        return id;
    }
    struct sha256 hash = hash_sha256(bytes_text(key));
    return format_uuid(hash.bytes, 8);
}

struct order_id
id_new(int64_t now_us)
{
    uint8_t bytes[16];
    uint64_t ms = (uint64_t)now_us / 1000;
    entropy_fill(bytes, sizeof bytes);
    for (int i = 0; i < 6; i++) {
        bytes[i] = (uint8_t)(ms >> (8 * (5 - i)));
    }
    return format_uuid(bytes, 7);
}
