/* See help.h. Thread: main. */
#include "cli/help.h"

#include <string.h>

#include "cli/option_table.h"
#include "commands.h"
#include "ctl.h"

static bool
is_global(int key, const void *context)
{
    (void)context;
    return key < KEY_OWN;
}

static bool
is_of_command(int key, const void *context)
{
    const struct command *command = context;
    return key >= KEY_OWN && (command->options & OWN(key)) != 0;
}

void
help_print_all(FILE *out)
{
    fprintf(out, "quorderctl controls Quorder: orders, machines, the feed, and the cluster.\n\n"
                 "Usage: quorderctl NOUN VERB [arguments] [options]\n\n");
    for (uint32_t i = 0; i < commands_count; i++) {
        char words[64];
        (void)snprintf(words, sizeof words, "%s %s%s%s", commands[i].noun, commands[i].verb,
                       commands[i].verb[0] != '\0' ? " " : "", commands[i].arguments);
        fprintf(out, "  %-32s %s\n", words, commands[i].summary);
    }
    fprintf(out, "\nOptions of every command:\n");
    options_help(out, option_specs, option_specs_count, is_global, NULL);
    fprintf(
        out,
        "\nExamples:\n"
        "  quorderctl machine put cluster/definitions/order.yaml\n"
        "  quorderctl order create o-1 order -a customer_id=c-7 -a total_cents:=1999 "
        "-a currency=EUR\n"
        "  quorderctl order transition o-1 pay -a payment_id=p-1\n"
        "  quorderctl feed tail --from-seq 1\n\n"
        "Use \"quorderctl NOUN VERB --help\" for more information about a command.\n\n"
        "Exit status: 0 success, 1 error, 2 usage error, 3 no node is reachable, 4 refused "
        "by the\nmachine, 5 no leader, 6 unknown outcome: repeat the request with the same "
        "request id,\n7 not allowed: the token is missing or invalid, or has too few rights.\n");
}

void
help_print_noun(FILE *out, const char *noun)
{
    fprintf(out, "Usage: quorderctl %s VERB [arguments] [options]\n\n", noun);
    for (uint32_t i = 0; i < commands_count; i++) {
        if (strcmp(commands[i].noun, noun) == 0) {
            char words[64];
            (void)snprintf(words, sizeof words, "%s %s", commands[i].verb, commands[i].arguments);
            fprintf(out, "  %-26s %s\n", words, commands[i].summary);
        }
    }
    fprintf(out, "\nExamples:\n");
    for (uint32_t i = 0; i < commands_count; i++) {
        if (strcmp(commands[i].noun, noun) == 0) {
            const char *end = strchr(commands[i].examples, '\n');
            fprintf(out, "%.*s\n", (int)(end - commands[i].examples), commands[i].examples);
        }
    }
    fprintf(out, "\nUse \"quorderctl %s VERB --help\" for more information about a command.\n",
            noun);
}

void
help_print_usage(FILE *out, const struct command *command)
{
    fprintf(out, "Usage: quorderctl %s%s%s%s%s [options]\n", command->noun,
            command->verb[0] != '\0' ? " " : "", command->verb,
            command->arguments[0] != '\0' ? " " : "", command->arguments);
}

void
help_print_command(FILE *out, const struct command *command)
{
    fprintf(out, "%s\n\n", command->summary);
    help_print_usage(out, command);
    if (command->options != 0) {
        struct option_spec specs[KEYS_END - 1];
        option_specs_of(command, specs);
        fprintf(out, "\nOptions:\n");
        options_help(out, specs, option_specs_count, is_of_command, command);
    }
    fprintf(out, "\nOptions of every command:\n");
    options_help(out, option_specs, option_specs_count, is_global, NULL);
    fprintf(out, "\nExamples:\n%s", command->examples);
}
