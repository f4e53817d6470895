/*
 * arguments: reads the command line of quorderctl into `struct ctl`.
 *
 * Thread: main.
 */
#ifndef CTL_ARGUMENTS_H
#define CTL_ARGUMENTS_H

#include "ctl.h"

struct command;

/* Reads the options and finds the arguments. Returns EXIT_OK, or EXIT_USAGE after printing the
 * problem. */
int arguments_read(struct ctl *ctl, int argc, char **argv, bool *help_out, bool *version_out);

/* Finds the command that the first arguments name, and removes these arguments. If there is no such
 * command, prints a list of commands or a message, sets `*status_out` to the exit status, and
 * returns NULL. */
const struct command *arguments_find_command(struct ctl *ctl, bool help, int *status_out);

/* Checks that the command accepts the options and arguments. Returns EXIT_OK, or EXIT_USAGE after
 * printing the problem. */
int arguments_check(const struct ctl *ctl, const struct command *command);

#endif
