/* See drill.h. Thread: main; blocks on disk. */
#include "drill.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "common/assert.h"
#include "files/checked.h"

static const char file_name[] = "drill";
static const uint32_t file_magic = 0x31524451; /* "QDR1" */

bool
drill_write(const char *directory, const struct recovery_original *original)
{
    struct buf content = {0};
    buf_put_bytes8(&content, bytes_text(original->cluster_id));
    buf_put_bytes16(&content, bytes_text(original->address));
    bool written = checked_write(directory, file_name, file_magic, buf_bytes(&content));
    buf_free(&content);
    return written;
}

bool
recovery_read_drill(const char *directory, struct recovery_original *out)
{
    uint8_t file[CHECKED_BYTES_MAX];
    struct bytes content;
    if (!checked_read(directory, file_name, file_magic, file, &content)) {
        if (errno != ENOENT) {
            qo_fatal(errno == EBADMSG ? FATAL_CORRUPT : fatal_of_path(errno),
                     "cannot read %s/%s: %s", directory, file_name, strerror(errno));
        }
        return false;
    }
    struct cursor cursor = cursor_of(content);
    struct bytes id = cursor_bytes8(&cursor);
    struct bytes address = cursor_bytes16(&cursor);
    (void)snprintf(out->cluster_id, sizeof out->cluster_id, "%.*s", BYTES_FORMAT(id));
    (void)snprintf(out->address, sizeof out->address, "%.*s", BYTES_FORMAT(address));
    return true;
}
