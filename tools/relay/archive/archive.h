/*
 * archive: copies the feed into files.
 *
 * The names of the files are the position. The hold follows them, so a crash between the two steps
 * repeats no event, and old files can be moved away. Thread: the worker.
 */
#ifndef RELAY_ARCHIVE_ARCHIVE_H
#define RELAY_ARCHIVE_ARCHIVE_H

#include "relay.h"

/* Returns the exit status. */
int archive_run(struct relay *relay);

#endif
