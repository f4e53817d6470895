/*
 * capacities: the part of `resource put` that reads a file.
 *
 * Thread: main.
 */
#ifndef CTL_FILES_CAPACITIES_H
#define CTL_FILES_CAPACITIES_H

struct ctl;

/* Reads resources and their capacities from a file, and sets these capacities in the cluster, or
 * books them. The command's first argument is the path of the file. Returns the exit status. */
int capacities_put(struct ctl *ctl);

#endif
