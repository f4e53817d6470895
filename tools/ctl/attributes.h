/*
 * attributes: reads the attributes on the command line.
 *
 * Thread: main.
 */
#ifndef CTL_ATTRIBUTES_H
#define CTL_ATTRIBUTES_H

#include "ctl.h"

/* Reads the attributes of -a and --first-of. In -a, a string such as `mug=2` becomes a map of
 * counts if the order's machine declares the attribute as `counts`; `subject_machine` or
 * `subject_id` in ctl.h identifies this machine. The caller frees the attributes; `*attributes_out`
 * is NULL if there are none. Returns false after printing what is invalid. */
bool ctl_read_attributes(struct ctl *ctl, struct qo_attributes **attributes_out);
/* Reads the attributes of --match in the same way. Converts strings to the types that the machine
 * declares, except with --consistency local. The first argument or --machine names this machine. */
bool ctl_read_match(struct ctl *ctl, struct qo_attributes **match_out);

/* Reads `name=value`, `name:=json` or `name@=time`. If the text is invalid, prints a message that
 * begins with `option` and returns false. */
bool ctl_read_pair(const char *option, const char *text, size_t *name_size_out, json_t **value_out);

#endif
