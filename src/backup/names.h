/* names: the names of the files in a backup directory (backup/series.h). Thread: any; pure. */
#ifndef BACKUP_NAMES_H
#define BACKUP_NAMES_H

#include "backup/series.h"

bool name_ends_with(const char *name, const char *end);
bool name_is_archive(const char *name);
bool name_is_omitted(const char *name);
/* Parses CLUSTER-20260131T180000Z-SEQ.tar. Returns zeros for any other name. */
void name_read_archive(const char *name, uint64_t *created_s_out, uint64_t *seq_out);
bool name_read_segment(const char *name, struct series_segment *segment_out);
/* Writes CLUSTER.EPOCH.FIRST and the suffix. */
void name_write(const char *cluster_id, uint64_t epoch, uint64_t first, const char *suffix,
                char out[SERIES_NAME_MAX + 1]);

#endif
