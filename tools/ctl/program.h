/*
 * program: runs other programs.
 *
 * Thread: main.
 */
#ifndef CTL_PROGRAM_H
#define CTL_PROGRAM_H

#include <stdio.h>

#include "common/bytes.h"
#include "ctl.h"

/* Runs a program and waits until it ends. `words` is its argv. `in` becomes its standard input.
 * `out` becomes its standard output, unless `out` is NULL. Returns 0 and stores the status from
 * waitpid(), or returns an errno. */
int program_run(const struct ctl *ctl, char *const words[], FILE *in, FILE *out, int *status_out);

/* Like program_run() without `out`, but `messages` becomes the standard error of the program. */
int program_run_with_stderr(const struct ctl *ctl, char *const words[], FILE *in, FILE *messages,
                            int *status_out);

/* Returns 0 if program_run() would find the program, or else an errno. */
int program_check(const char *program);

/* Returns a temporary file with these bytes, for use as `in`. It is not a pipe, because writing to
 * a pipe would block this process if the program did not read its input. On failure, returns NULL
 * and sets errno. */
FILE *program_make_input(struct bytes bytes);

#endif
