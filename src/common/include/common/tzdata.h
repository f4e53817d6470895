/* tzdata: locates the host's time zone files. Thread: any; blocks on disk. */
#ifndef COMMON_TZDATA_H
#define COMMON_TZDATA_H

#include "common/bytes.h"

enum { TZDATA_PATH_SIZE = 4096 };

/* Writes the path of a file such as `Europe/Berlin`. Its directory is $TZDIR, or else the system's,
 * which gets updates. On a host without one, it is the copy in the release's archive. */
void tzdata_path(struct bytes name, char path_out[TZDATA_PATH_SIZE]);

#endif
