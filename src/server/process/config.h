/*
 * config: the settings of a node, from a small YAML file and from flags, which take precedence.
 *
 *   data: /var/lib/quorder      the node directory, created by `quorderd init`
 *   listen: 0.0.0.0:7401        default: this member's own address
 *   secret_file: /etc/quorder/secret  the cluster's secret (secret.h)
 *   old_secret_file: /etc/quorder/old-secret  also accepted while the secret is replaced
 *   tls_cert_file: /etc/quorder/node.pem      enables TLS on the port (sessions/certificate.h)
 *   tls_key_file: /etc/quorder/node.key
 *   tls_client_ca_file: /etc/quorder/ca.pem   verifies certificates of clients
 *   tls_required: false         true: refuses plain connections
 *   log_level: info             debug, info, warn, error
 *   pause_timeouts: [o-17]      orders whose timeouts wait for an amendment (engine/pauses.h)
 *   disk_reserve: 1073741824    bytes; with less free disk space, writes are rejected
 *   memory_bytes: 4294967296    the budget from which the next four settings derive (budget.h)
 *   log_bytes: 268435456        bytes of log between two snapshots
 *   cache_bytes: 2147483648     cache of recently used orders
 *   block_cache_bytes: 268435456  cache of the store's files
 *   memtable_bytes: 16777216    memory for rows that are not in files yet
 *   compaction_bytes_per_s: 134217728  limit for writing the store's files
 *   transfer_bytes_per_s: 52428800     limit for backups and for copying another member's state
 *   heartbeat_ms: 50
 *   election_ms: 500
 *   leads_last: false           true: leads only if no other voter can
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
    /* `node.directory`, `node.listen` and the strings in `node.tls` point into the arrays below, or
     * are NULL. After config_read_files(), `node.secret` and `node.old_secret` point into the
     * fields of the same names below. */
    struct node_options node;
    enum log_level log_level;
    char data[CONFIG_TEXT_MAX], listen[CONFIG_TEXT_MAX], secret_path[CONFIG_TEXT_MAX],
        old_secret_path[CONFIG_TEXT_MAX], cert_path[CONFIG_TEXT_MAX], key_path[CONFIG_TEXT_MAX],
        client_ca_path[CONFIG_TEXT_MAX];
    const char *secret_file, *old_secret_file; /* NULL if not set. */
    struct secret secret, old_secret;
};

/* Each `why_out` has CONFIG_WHY_MAX bytes, and receives the reason when a function fails. */

/* Sets the defaults. */
void config_init(struct config *config);

/* Sets one setting. `name` is its key in the YAML file. */
bool config_set(struct config *config, const char *name, const char *value, char *why_out);

/* Parses a decimal integer, the value of setting `name`. */
bool config_number(const char *name, const char *text, uint64_t min, uint64_t max,
                   uint64_t *number_out, char *why_out);

/* Applies the settings of a file. On failure, `why_out` lists as many mistakes as fit, one per
 * line, each with its file name, line and column. */
bool config_read(struct config *config, const char *path, char *why_out);

/* Checks that the settings are complete and fit together. */
bool config_check(const struct config *config, char *why_out);

/* Reads the files with secrets, and checks the certificate and key files. Call this after all flags
 * are applied, because a flag may override a path from the configuration file. */
bool config_read_files(struct config *config, char *why_out);

#endif
