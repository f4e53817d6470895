/* See together.h. Thread: main. */
#include "together.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "backup/series.h"
#include "common/clock.h"
#include "common/hash.h"

/* Writes the path of the record, the hidden file that tells later restores at which log entry to
 * stop. The file name contains a hash of the cluster id and the members. */
static void
record_path(const char *directory, const struct consensus_identity *identity,
            char out[SERIES_PATH_MAX])
{
    struct buf text = {0};
    buf_append(&text, identity->cluster_id, strlen(identity->cluster_id) + 1);
    for (uint32_t i = 0; i < identity->members_count; i++) {
        const struct consensus_member *member = &identity->members[i];
        buf_append(&text, &member->id, sizeof member->id);
        buf_append(&text, member->address, strlen(member->address) + 1);
    }
    (void)snprintf(out, SERIES_PATH_MAX, "%s/.restored-%016" PRIx64, directory,
                   hash_xxh64(buf_bytes(&text)));
    buf_free(&text);
}

static uint64_t
bit_of_member(const struct consensus_identity *identity)
{
    for (uint32_t i = 0; i < identity->members_count; i++) {
        if (identity->members[i].id == identity->node_id) {
            return UINT64_C(1) << i;
        }
    }
    return 0;
}

/* Reads the record: the index of the last restored entry, and the members that were restored, as
 * bits (bit_of_member()). Returns false if there is no record, or if it is too old. */
static bool
read_record(const char *path, uint64_t *index_out, uint64_t *members_out)
{
    struct stat found;
    char line[64] = "", *middle = line, *end = line;
    FILE *file = fopen(path, "re");
    if (file == NULL) {
        return false;
    }
    bool is_read = fstat(fileno(file), &found) == 0 && fgets(line, sizeof line, file) != NULL &&
                   clock_wall_us() / 1000000 - found.st_mtime <= TOGETHER_S;
    (void)fclose(file);
    *index_out = strtoull(line, &middle, 10);
    *members_out = strtoull(middle, &end, 10);
    return is_read && middle > line && end > middle && *end == '\n';
}

uint64_t
together_read(const char *directory, const struct consensus_identity *identity)
{
    char path[SERIES_PATH_MAX];
    uint64_t index = 0, members = 0;
    record_path(directory, identity, path);
    bool applies = read_record(path, &index, &members) && (members & bit_of_member(identity)) == 0;
    return applies ? index : 0;
}

void
together_write(const char *directory, const struct consensus_identity *identity, uint64_t index,
               bool continues)
{
    char path[SERIES_PATH_MAX];
    uint64_t recorded = 0, members = 0;
    record_path(directory, identity, path);
    if (!continues || !read_record(path, &recorded, &members) || recorded != index) {
        members = 0;
    }
    FILE *file = fopen(path, "we");
    if (file != NULL) {
        (void)fprintf(file, "%" PRIu64 " %" PRIu64 "\n", index, members | bit_of_member(identity));
        (void)fclose(file);
    }
}
