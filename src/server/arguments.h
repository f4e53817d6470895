/*
 * arguments: the command line of `quorderd`.
 *
 * An invalid command line ends the process with EXIT_USAGE and a message on stderr.
 *
 * Thread: main, before anything runs.
 */
#ifndef SERVER_ARGUMENTS_H
#define SERVER_ARGUMENTS_H

#include <stdbool.h>

#include "backup/execute.h"
#include "backup/history.h"
#include "consensus/consensus.h"
#include "process/config.h"

enum { EXIT_USAGE = 2, EXIT_NEEDS_CONSENT = 4 };

struct arguments {
    struct config config;
    const char *config_path; /* The last --config, or NULL. */
    bool dev;
    const char *listen_any_port; /* --listen, if its port is 0. It is not in `config` then. */
    bool has_id, has_shards, has_cluster, has_until, has_memory_bytes, has_secret_flag;
    /* The next fields are options of the subcommands that their comments name. */
    bool insecure;                 /* init */
    const char *from;              /* join, restore */
    bool replace;                  /* join, restore */
    bool standby, no_start;        /* join */
    bool look, drill;              /* recover */
    struct restore_until until;    /* recover, restore */
    bool open, closed, paused;     /* recover, restore; --closed only states the default */
    struct history_choice history; /* restore */
    const char *digest;            /* restore */
    bool drop_tokens, skip_report, accepts_damage; /* restore */
    /* The name of the last flag that gave a setting (config.h) other than --data and
     * --memory-bytes, or NULL. Commands that accept no settings use it in their error message. */
    const char *setting;
    const char *setting_except_secret; /* The same, but ignores --secret-file. */
    struct consensus_identity identity;
};

void arguments_parse(struct arguments *arguments, int count, char **values);
/* Applies a setting as if the command line contained --FLAG VALUE. */
void arguments_set(struct config *config, const char *flag, const char *value);

void arguments_print_help(void);
/* Prints `message`, followed by `argument` if it is not NULL, and exits with EXIT_USAGE. */
_Noreturn void arguments_reject(const char *message, const char *argument);

#endif
