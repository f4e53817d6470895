/* See headers.h. Thread: that of the HTTP request. */
#include "headers.h"

#include <string.h>
#include <strings.h>

#include "common/bytes.h"

struct lines {
    const char *name;
    struct buf text; /* The values of all headers `name`, separated by commas. */
    uint32_t count;
};

static enum MHD_Result
add_line(void *context, enum MHD_ValueKind kind, const char *name, const char *value)
{
    struct lines *lines = context;
    (void)kind;
    if (strcasecmp(name, lines->name) == 0) {
        const char *text = value != NULL ? value : "";
        buf_append(&lines->text, ", ", lines->count > 0 ? 2 : 0);
        buf_append(&lines->text, text, strlen(text));
        lines->count++;
    }
    return MHD_YES;
}

char *
headers_join(struct MHD_Connection *connection, const char *name)
{
    struct lines lines = {.name = name};
    (void)MHD_get_connection_values(connection, MHD_HEADER_KIND, add_line, &lines);
    if (lines.count == 0) {
        return NULL;
    }
    buf_put_u8(&lines.text, '\0');
    return (char *)lines.text.data;
}

static enum MHD_Result
count_host(void *context, enum MHD_ValueKind kind, const char *name, const char *value)
{
    uint32_t *count = context;
    (void)kind;
    (void)value;
    *count += strcasecmp(name, "Host") == 0 ? 1 : 0;
    return MHD_YES;
}

bool
headers_have_duplicate_host(struct MHD_Connection *connection)
{
    uint32_t count = 0;
    (void)MHD_get_connection_values(connection, MHD_HEADER_KIND, count_host, &count);
    return count > 1;
}
