/* See claims.h. Thread: any. */
#include "claims.h"

#include <stdio.h>

static bool
is_escape(struct bytes text, size_t at)
{
    return text.data[at] == '\\' && at + 1 < text.size && strchr(".:\\", text.data[at + 1]) != NULL;
}

/* Returns the position of the first `separator` that is not escaped, or the size of the text. */
static size_t
find_separator(struct bytes text, size_t from, char separator)
{
    size_t at = from;
    while (at < text.size && text.data[at] != (uint8_t)separator) {
        at += is_escape(text, at) ? 2 : 1;
    }
    return at;
}

bool
claim_path_is_valid(struct bytes path)
{
    for (size_t at = 0; at <= path.size; at = find_separator(path, at, '.') + 1) {
        if (find_separator(path, at, '.') == at) {
            return false;
        }
    }
    return true;
}

bool
claim_map_parse(const char *text, struct claim_map *map_out)
{
    size_t colon = find_separator(bytes_text(text), 0, ':');
    const char *equals = strrchr(text + colon, '=');
    if (equals == NULL) {
        return false;
    }
    const char *value = text + colon + 1;
    *map_out = (struct claim_map){.path = bytes_make(text, colon),
                                  .value = bytes_make(value, (size_t)(equals - value)),
                                  .file = equals + 1};
    return claim_path_is_valid(map_out->path) && map_out->value.size > 0 && equals[1] != '\0';
}

const json_t *
claim_at(const json_t *claims, struct bytes path)
{
    struct buf name = {0};
    for (size_t at = 0; claims != NULL && at < path.size; at++) {
        buf_clear(&name);
        for (size_t end = find_separator(path, at, '.'); at < end; at++) {
            at += is_escape(path, at) ? 1 : 0;
            buf_put_u8(&name, path.data[at]);
        }
        buf_put_u8(&name, 0);
        claims = json_object_get(claims, (const char *)name.data);
    }
    buf_free(&name);
    return claims;
}

static bool
is_value(const json_t *item, struct bytes value)
{
    char number[24];
    const char *text = json_string_value(item);
    if (json_is_integer(item)) {
        (void)snprintf(number, sizeof number, "%" JSON_INTEGER_FORMAT, json_integer_value(item));
        text = number;
    } else if (json_is_boolean(item)) {
        text = json_is_true(item) ? "true" : "false";
    }
    return text != NULL && bytes_equal(bytes_text(text), value);
}

bool
claim_has(const json_t *claim, struct bytes value)
{
    for (size_t i = 0; i < json_array_size(claim); i++) {
        if (is_value(json_array_get(claim, i), value)) {
            return true;
        }
    }
    return is_value(claim, value);
}

static bool
has_word(const char *words, struct bytes word)
{
    for (const char *at = words; *at != '\0'; at += strspn(at, " ")) {
        size_t size = strcspn(at, " ");
        if (bytes_equal(bytes_make(at, size), word)) {
            return true;
        }
        at += size;
    }
    return false;
}

bool
claim_map_applies(const struct claim_map *map, const json_t *claims)
{
    const json_t *claim = claim_at(claims, map->path);
    /* `scp` is the name that Microsoft Entra ID uses for `scope`. */
    bool is_scope =
        bytes_equal(map->path, bytes_text("scope")) || bytes_equal(map->path, bytes_text("scp"));
    return is_scope && json_is_string(claim) ? has_word(json_string_value(claim), map->value)
                                             : claim_has(claim, map->value);
}
