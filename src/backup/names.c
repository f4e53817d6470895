/* See names.h. Thread: any. */
#include "names.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/moment.h"

bool
name_ends_with(const char *name, const char *end)
{
    size_t size = strlen(name), end_size = strlen(end);
    return size > end_size && strcmp(name + size - end_size, end) == 0;
}

/* Parses a decimal number at `at`, followed by `suffix`. Returns the position after the suffix, or
 * NULL if the string does not match. */
static const char *
read_name_number(const char *at, const char *suffix, uint64_t *number_out)
{
    char *end;
    errno = 0;
    *number_out = strtoull(at, &end, 10);
    bool right = end != at && errno == 0 && strncmp(end, suffix, strlen(suffix)) == 0;
    return right ? end + strlen(suffix) : NULL;
}

bool
name_read_segment(const char *name, struct series_segment *segment)
{
    const char *dot = strchr(name, '.');
    size_t size = dot == NULL ? 0 : (size_t)(dot - name);
    *segment = (struct series_segment){.fd = -1};
    if (size == 0 || size > QO_CLUSTER_ID_MAX) {
        return false;
    }
    memcpy(segment->cluster_id, name, size);
    (void)snprintf(segment->name, sizeof segment->name, "%s", name);
    const char *at = read_name_number(dot + 1, ".", &segment->epoch);
    if (at == NULL) {
        return false;
    }
    const char *closed = read_name_number(at, "-", &segment->first);
    const char *end = closed != NULL ? read_name_number(closed, ".log", &segment->last)
                                     : read_name_number(at, ".log", &segment->first);
    segment->contents.next = segment->last != 0 ? segment->last + 1 : segment->first;
    return end != NULL && *end == '\0';
}

bool
name_is_archive(const char *name)
{
    return name[0] != '.' && name_ends_with(name, ".tar");
}

bool
name_is_omitted(const char *name)
{
    return name[0] != '.' && name_ends_with(name, ".tar" SERIES_OMITTED);
}

void
name_read_archive(const char *name, uint64_t *created_s_out, uint64_t *seq_out)
{
    *created_s_out = *seq_out = 0;
    for (const char *dash = strchr(name, '-'); dash != NULL; dash = strchr(dash + 1, '-')) {
        struct scan scan = {dash + 1, name + strlen(name)};
        int64_t day, time, seq, us;
        if (scan_number(&scan, 8, 8, &day) && scan_character(&scan, 'T') &&
            scan_number(&scan, 6, 6, &time) && scan_character(&scan, 'Z') &&
            scan_character(&scan, '-') && scan_number(&scan, 1, 18, &seq) &&
            moment_of_date(&(struct moment_date){day / 10000, day / 100 % 100, day % 100}, &us)) {
            *created_s_out =
                (uint64_t)(us / 1000000 + time / 10000 * 3600 + time / 100 % 100 * 60 + time % 100);
            *seq_out = (uint64_t)seq;
        }
    }
}

void
name_write(const char *cluster_id, uint64_t epoch, uint64_t first, const char *suffix,
           char out[SERIES_NAME_MAX + 1])
{
    (void)snprintf(out, SERIES_NAME_MAX + 1, "%s.%" PRIu64 ".%016" PRIu64 "%s", cluster_id, epoch,
                   first, suffix);
}
