/* See tool.h. Thread: any. */
#include "tool.h"

#include <stdio.h>
#include <string.h>

/* Returns 0 unless `text` is MAJOR.MINOR.PATCH. */
static uint64_t
parse_version(struct bytes text)
{
    uint64_t version = 0, number = 0;
    uint32_t dots = 0;
    bool has_digit = false;
    for (size_t i = 0; i < text.size && number <= UINT16_MAX; i++) {
        if (text.data[i] >= '0' && text.data[i] <= '9') {
            number = number * 10 + (uint64_t)(text.data[i] - '0');
            has_digit = true;
        } else if (text.data[i] == '.' && has_digit) {
            version = (version | number) << 16;
            number = 0;
            has_digit = false;
            dots++;
        } else {
            return 0;
        }
    }
    return dots == 2 && has_digit && number <= UINT16_MAX ? version | number : 0;
}

uint64_t
tool_split_version(struct bytes *client)
{
    static const char prefix[] = "quorder";
    bool is_tool =
        client->size > strlen(prefix) && memcmp(client->data, prefix, strlen(prefix)) == 0;
    const uint8_t *slash = is_tool ? memchr(client->data, '/', client->size) : NULL;
    if (slash == NULL) {
        return 0;
    }
    size_t name_size = (size_t)(slash - client->data);
    uint64_t version = parse_version(bytes_make(slash + 1, client->size - name_size - 1));
    client->size = version != 0 ? name_size : client->size;
    return version;
}

struct bytes
tool_format_version(uint64_t version, char out[TOOL_VERSION_SIZE])
{
    (void)snprintf(out, TOOL_VERSION_SIZE, "%hu.%hu.%hu", (uint16_t)(version >> 32),
                   (uint16_t)(version >> 16), (uint16_t)version);
    return version != 0 ? bytes_text(out) : BYTES_NONE;
}

const char *
tool_older_program(const char *name, uint64_t version)
{
    static const char *const programs[] = {"quorder-gate", "quorder-relay"};
    struct bytes program = bytes_make(name, strcspn(name, " "));
    for (size_t i = 0; i < sizeof programs / sizeof programs[0]; i++) {
        if (bytes_equal(program, bytes_text(programs[i]))) {
            return version < parse_version(bytes_text(QUORDER_VERSION)) ? programs[i] : NULL;
        }
    }
    return NULL;
}
