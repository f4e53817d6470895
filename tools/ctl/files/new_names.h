/*
 * new_names: warns if a file creates a resource whose name resembles another one. Spreadsheets and
 * people turn `00417` into `417`, change capitals, and insert no-break spaces.
 *
 * Thread: main. Memory: the names of the file, and one page of the cluster's resources.
 */
#ifndef CTL_FILES_NEW_NAMES_H
#define CTL_FILES_NEW_NAMES_H

#include "ctl.h"

/* `lines` maps the names that may be new to their lines in the file. Removes those that the cluster
 * has, and prints the warnings. With --book, also reports new names that resemble no other. */
void new_names_report(struct ctl *ctl, const char *kind, json_t *lines);

#endif
