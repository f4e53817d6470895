/*
 * repeat: builds command lines that users can paste into a shell to repeat or continue a command.
 *
 * Thread: any.
 */
#ifndef CTL_REPEAT_H
#define CTL_REPEAT_H

#include "ctl.h"

/* Appends the command line as typed, with --request-id added unless the user has given one. */
void repeat_put_command(const struct ctl *ctl, const char *request_id, struct buf *out);

/* Appends a command line that imports the records that the current import has refused. It
 * is the current command line, but its input is the file named by --refused. Omits --encoding and
 * --refused, which only apply to the original file. */
void repeat_put_import(const struct ctl *ctl, struct buf *out);

#endif
