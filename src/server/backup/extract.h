/* extract: writes the files of a full backup into a new database directory. Thread: main. */
#ifndef SERVER_BACKUP_EXTRACT_H
#define SERVER_BACKUP_EXTRACT_H

#include <stdbool.h>

/* On failure, returns false and writes the reason to `why_out` (ARCHIVE_WHY_MAX bytes). With
 * `accepts_damage`, a table that was already damaged on the node causes only a warning. */
bool extract_archive(const char *archive, const char *database, bool accepts_damage, char *why_out);

#endif
