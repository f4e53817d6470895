/*
 * attributes: reads the attributes on the command line.
 *
 * Thread: main.
 */
#ifndef CTL_ATTRIBUTES_H
#define CTL_ATTRIBUTES_H

#include "ctl.h"

/* Reads the attributes of the options -a and --first-of. `-a items=mug=2` sets `items` to the map
 * {"mug": 2} if the order's machine declares `items` with the type `counts`. That machine is found
 * through `ctl->subject_machine` or `ctl->subject_id`. The caller frees the attributes;
 * `*attributes_out` is NULL if there are none. Returns false after printing what is invalid. */
bool ctl_read_attributes(struct ctl *ctl, struct qo_attributes **attributes_out);
/* Reads the attributes of --match in the same way. Converts strings to the types that the machine
 * declares, except with --consistency local. The machine is named by the command's first argument,
 * or else by --machine. */
bool ctl_read_match(struct ctl *ctl, struct qo_attributes **match_out);
/* Like ctl_read_match(), for orders of several machines, or of all if `count` is 0. A string gets
 * the type that the first machine with such an attribute declares. */
bool ctl_read_match_of(struct ctl *ctl, const char *const machines[], uint32_t count,
                       struct qo_attributes **match_out);

/* Reads `name=value`, `name:=json` or `name@=time`. If the text is invalid, prints a message that
 * begins with `option` and returns false. */
bool ctl_read_pair(const char *option, const char *text, size_t *name_size_out, json_t **value_out);

#endif
