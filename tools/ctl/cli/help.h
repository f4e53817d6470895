/*
 * help: the help texts of quorderctl, made from the tables of commands and options.
 *
 * Thread: main.
 */
#ifndef CTL_HELP_H
#define CTL_HELP_H

#include <stdio.h>

struct command;

void help_print_overview(FILE *out);
void help_print_all(FILE *out);
void help_print_noun(FILE *out, const char *noun);
void help_print_command(FILE *out, const struct command *command);
/* Prints one line, such as "Usage: quorderctl order get ID ... [options]". */
void help_print_usage(FILE *out, const struct command *command);

#endif
