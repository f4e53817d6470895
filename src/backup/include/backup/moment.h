/* moment: formats and parses the times in the files of a backup, such as
 * 2026-01-31T18:00:00.000000Z. Thread: any. */
#ifndef BACKUP_MOMENT_H
#define BACKUP_MOMENT_H

#include <stdbool.h>
#include <stdint.h>

enum { MOMENT_TEXT_SIZE = 40 };

void moment_to_text(int64_t us, char out[MOMENT_TEXT_SIZE]);
/* Returns false if the text is not a time. The seconds and their fraction are optional. A space may
 * replace the T. An offset such as +02:00 may replace the Z. Without Z or offset, the time is in
 * UTC. */
bool moment_read(const char *text, int64_t *us_out);

#endif
