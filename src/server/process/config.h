/*
 * config: the settings of a node, from a small YAML file and from flags, which take precedence.
 * Each is a row in settings.c, and cluster/quorderd.yaml explains it to operators.
 *
 * Thread: main, before anything runs.
 */
#ifndef SERVER_PROCESS_CONFIG_H
#define SERVER_PROCESS_CONFIG_H

#include <stdbool.h>
#include <stdint.h>

#include "common/log.h"
#include "node.h"
#include "secret.h"

#define CONFIG_WHY_MAX 2048u
#define CONFIG_TEXT_MAX 4096u

struct config {
    /* After config_read_files(), `node.secret` and `node.old_secret` point into the
     * fields of the same names below. */
    struct node_options node;
    enum log_level log_level;
    const char *secret_file, *old_secret_file; /* NULL if not set. */
    struct secret secret, old_secret;
    bool has_tls_required;
};

/* Each `why_out` has CONFIG_WHY_MAX bytes, and receives the reason when a function fails. */

/* Sets the defaults. */
void config_init(struct config *config);

/* Sets one setting. `name` is its key in the YAML file. */
bool config_set(struct config *config, const char *name, const char *value, char *why_out);

/* Returns the name of a setting with dashes for underscores, or NULL after the last one. */
const char *config_flag(size_t number);
void config_print_help(void);

/* Parses a decimal integer, the value of setting `name`. */
bool config_number(const char *name, const char *text, uint64_t min, uint64_t max,
                   uint64_t *number_out, char *why_out);

/* Applies the settings of a file. On failure, `why_out` lists as many mistakes as fit, one per
 * line, each with its file name, line and column. */
bool config_read(struct config *config, const char *path, char *why_out);

/* Checks that the settings are complete and fit together. */
bool config_check(const struct config *config, char *why_out);

/* Checks that a node with a certificate has `tls_required`, with either value. This is not part of
 * config_check(), because an existing cluster must start without it. */
bool config_check_tls_choice(const struct config *config, char *why_out);

/* Reads the files with secrets, and checks the certificate and key files. Call this after all flags
 * are applied, because a flag may override a path from the configuration file. */
bool config_read_files(struct config *config, char *why_out);

#endif
