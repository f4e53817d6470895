/* See formers.h. Thread: main; blocks on disk. */
#include "formers.h"

#include <stdio.h>
#include <string.h>

#include "common/assert.h"
#include "files/checked.h"

static const char file_name[] = FORMERS_FILE;
static const uint32_t file_magic = 0x31434651; /* "QFC1" */

struct former_clusters
formers_read(const char *directory)
{
    struct former_clusters formers = {0};
    uint8_t file[CHECKED_BYTES_MAX];
    struct bytes content;
    if (!checked_read(directory, file_name, file_magic, file, &content)) {
        if (errno != ENOENT) {
            qo_fatal(errno == EBADMSG ? FATAL_CORRUPT : fatal_of_path(errno),
                     "cannot read %s/%s: %s. If no member from before `quorderd recover` can "
                     "return, delete this file",
                     directory, file_name, strerror(errno));
        }
        return formers;
    }
    struct cursor cursor = cursor_of(content);
    while (formers.count < QO_FORMER_CLUSTERS_MAX) {
        struct former_cluster former = {.origin = cursor_le64(&cursor)};
        struct bytes id = cursor_bytes8(&cursor);
        if (cursor.failed) {
            break;
        }
        (void)snprintf(former.cluster_id, sizeof former.cluster_id, "%.*s", BYTES_FORMAT(id));
        formers.list[formers.count++] = former;
    }
    return formers;
}

bool
formers_add(const char *directory, const struct consensus_identity *identity)
{
    const struct former_clusters formers = formers_read(directory);
    uint64_t origin = consensus_origin(identity);
    /* A repeated command adds nothing: the cluster is listed already, or it has never run. */
    if (formers.count > 0 &&
        (formers.list[formers.count - 1].origin == origin || identity->recovered)) {
        return true;
    }
    struct buf content = {0};
    for (uint32_t i = formers.count == QO_FORMER_CLUSTERS_MAX ? 1 : 0; i < formers.count; i++) {
        buf_put_le64(&content, formers.list[i].origin);
        buf_put_bytes8(&content, bytes_text(formers.list[i].cluster_id));
    }
    buf_put_le64(&content, origin);
    buf_put_bytes8(&content, bytes_text(identity->cluster_id));
    bool written = checked_write(directory, file_name, file_magic, buf_bytes(&content));
    buf_free(&content);
    return written;
}
