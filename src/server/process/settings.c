/* The table of settings, from which the keys of the file, the flags and the help derive. See
 * config.h. Thread: main, before the node starts. */
#include <errno.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "common/assert.h"
#include "common/limits.h"
#include "common/nearest.h"
#include "process/address.h"
#include "process/config.h"

struct setting {
    const char *name, *placeholder;
    bool (*parse)(const struct setting *setting, const char *value, void *field, char *why_out);
    size_t offset, size; /* Of the field in struct config. */
    uint64_t min, max;
    const char *help;
};

bool
config_number(const char *name, const char *text, uint64_t min, uint64_t max, uint64_t *number_out,
              char *why_out)
{
    const char *digits = text[0] == '-' ? text + 1 : text;
    if (digits[0] == '\0' || digits[strspn(digits, "0123456789")] != '\0') {
        (void)snprintf(why_out, CONFIG_WHY_MAX, "%s: \"%.64s\" is not a whole number", name, text);
        return false;
    }
    errno = 0;
    unsigned long long number = strtoull(digits, NULL, 10);
    if (text[0] == '-' || errno != 0 || number < min || number > max) {
        (void)snprintf(why_out, CONFIG_WHY_MAX, "%s: must be from %llu to %llu, not %.64s", name,
                       (unsigned long long)min, (unsigned long long)max, text);
        return false;
    }
    *number_out = number;
    return true;
}

static bool
parse_number(const struct setting *setting, const char *value, void *field, char *why_out)
{
    uint64_t wide;
    if (!config_number(setting->name, value, setting->min, setting->max, &wide, why_out)) {
        return false;
    }
    uint32_t narrow = (uint32_t)wide;
    QO_ASSERT(setting->size == sizeof wide || (setting->size == sizeof narrow && narrow == wide));
    memcpy(field, setting->size == sizeof narrow ? (void *)&narrow : (void *)&wide, setting->size);
    return true;
}

static bool
parse_log_level(const struct setting *setting, const char *value, void *field, char *why_out)
{
    static const char *const names[] = {"debug", "info", "warn", "error"};
    for (unsigned i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (strcasecmp(value, names[i]) == 0) {
            *(enum log_level *)field = (enum log_level)i;
            return true;
        }
    }
    (void)snprintf(why_out, CONFIG_WHY_MAX, "%s: must be debug, info, warn or error, not \"%.64s\"",
                   setting->name, value);
    return false;
}

static bool
parse_string(const struct setting *setting, const char *value, void *field, char *why_out)
{
    static struct arena strings; /* Settings last as long as the process. */
    size_t size = strlen(value);
    if (size == 0 || size >= CONFIG_TEXT_MAX) {
        (void)snprintf(why_out, CONFIG_WHY_MAX, "%s: must have 1 to %u bytes", setting->name,
                       CONFIG_TEXT_MAX - 1);
        return false;
    }
    *(const char **)field = memcpy(arena_alloc(&strings, size + 1), value, size + 1);
    return true;
}

static bool
parse_address(const struct setting *setting, const char *value, void *field, char *why_out)
{
    char why[ADDRESS_WHY_MAX];
    if (!address_valid(value, why)) {
        (void)snprintf(why_out, CONFIG_WHY_MAX, "%s: %s", setting->name, why);
        return false;
    }
    return parse_string(setting, value, field, why_out);
}

static bool
parse_boolean(const struct setting *setting, const char *value, void *field, char *why_out)
{
    bool *is_on = field;
    *is_on = strcmp(value, "true") == 0;
    if (!*is_on && strcmp(value, "false") != 0) {
        (void)snprintf(why_out, CONFIG_WHY_MAX, "%s: must be true or false, not \"%.64s\"",
                       setting->name, value);
        return false;
    }
    return true;
}

static bool
parse_order_id(const struct setting *setting, const char *id, void *field, char *why_out)
{
    struct engine_paused *paused = field;
    size_t size = strlen(id);
    if (size == 0 || size > QO_ID_MAX || paused->count == QO_PAUSED_ORDERS_MAX) {
        (void)snprintf(why_out, CONFIG_WHY_MAX, "%s: must be at most %u order ids of 1 to %u bytes",
                       setting->name, QO_PAUSED_ORDERS_MAX, QO_ID_MAX);
        return false;
    }
    memcpy(paused->ids[paused->count++], id, size + 1);
    return true;
}

#define FIELD(field) offsetof(struct config, field), sizeof(((struct config *)0)->field)
#define VALUE(placeholder, parse, field) placeholder, parse, FIELD(field), 0, 0
#define NUMBER(placeholder, field, min, max) placeholder, parse_number, FIELD(field), min, max
#define PATH(field) VALUE("FILE", parse_string, field)
#define SIZE(field, max) NUMBER("BYTES", field, 1u << 20, max)

static const struct setting settings[] = {
    {"data", VALUE("DIR", parse_string, node.directory), "node directory"},
    {"listen", VALUE("HOST:PORT", parse_address, node.listen),
     "address to listen on; default: the advertised address, to which\n"
     "clients and members always connect"},
    {"secret_file", PATH(secret_file),
     "the cluster's secret: 16 to 1024 bytes, the same on every member,\n"
     "readable by its owner only, or owned by root and readable by the\n"
     "node's group; members authenticate each other with it"},
    {"old_secret_file", PATH(old_secret_file),
     "a second secret that other members may use during a rotation;\n"
     "an empty file admits members without a secret"},
    {"tls_cert_file", PATH(node.tls.cert), "certificate (PEM): the port also accepts TLS"},
    {"tls_key_file", PATH(node.tls.key),
     "its private key; changed files are reloaded without a restart"},
    {"tls_client_ca_file", PATH(node.tls.ca),
     "CA certificates (PEM) that verify client certificates"},
    {"tls_required", VALUE("BOOL", parse_boolean, node.tls_required),
     "true: reject plaintext connections; must be set with a certificate"},
    {"log_level", VALUE("LEVEL", parse_log_level, log_level), "debug, info (default), warn, error"},
    {"timeout_grace_ms", NUMBER("N", node.timeout_grace_ms, 0, QO_TIMEOUT_GRACE_MS_MAX),
     "after an outage, pause timeouts for its duration, up to this limit;\n"
     "default 30000, 0 turns it off"},
    {"pause_timeouts", VALUE("ORDER", parse_order_id, node.paused),
     "as the leader, pause this order's timeouts until it is amended;\n"
     "repeatable"},
    {"disk_reserve", NUMBER("BYTES", node.disk_reserve, 0, UINT64_MAX - 1),
     "reject writes when free disk space is below this; default: the\n"
     "smaller of 1 GiB and 5 %"},
    {"memory_bytes", NUMBER("BYTES", node.memory_bytes, QO_MEMORY_BYTES_MIN, UINT64_C(1) << 46),
     "the node's memory budget, from which the next four defaults derive;\n"
     "default: 3/4 of the first 4 GiB available, and 1/4 of the rest"},
    {"log_bytes", SIZE(node.log_bytes_max, QO_LOG_BYTES_MAX_MOST),
     "log size between two snapshots, by default up to 268435456"},
    {"cache_bytes", SIZE(node.cache_bytes, UINT64_C(1) << 44),
     "cache of recently used orders, by default the rest of the memory"},
    {"block_cache_bytes", SIZE(node.block_cache_bytes, UINT64_C(1) << 44),
     "cache of the store's files, by default up to 268435456"},
    {"memtable_bytes", SIZE(node.memtable_bytes, UINT64_C(1) << 36),
     "the store's write buffer, by default up to 16777216"},
    {"compaction_bytes_per_s", SIZE(node.compaction_bytes_per_s, UINT64_C(1) << 40),
     "rate limit for writing the store's files, default 134217728"},
    {"cleaning_period_hours",
     NUMBER("N", node.cleaning_period_hours, QO_CLEAN_PERIOD_HOURS_DEFAULT,
            QO_CLEAN_PERIOD_HOURS_MAX),
     "period of the cleanings that purge erased data; default 12"},
    {"transfer_bytes_per_s", SIZE(node.transfer_bytes_per_s, UINT64_MAX),
     "rate limit for backups and for snapshots sent to\n"
     "another member, default 52428800"},
    {"heartbeat_ms", NUMBER("N", node.heartbeat_ms, 5, 10000), "default 50"},
    {"election_ms", NUMBER("N", node.election_ms, 50, 60000), "default 500"},
    {"leads_last", VALUE("BOOL", parse_boolean, node.leads_last),
     "true: lead only if no other voter can; default false"},
    {"slow_request_ms", NUMBER("N", node.slow_request_ms, 1, UINT32_MAX),
     "log requests that take longer; default 1000"},
};
enum { SETTINGS = sizeof settings / sizeof settings[0] };

static void
reject_name(const char *name, char *why_out)
{
    struct nearest nearest = {.typed = bytes_text(name)};
    for (size_t i = 0; i < SETTINGS; i++) {
        nearest_try(&nearest, bytes_text(settings[i].name));
    }
    if (nearest.name.data != NULL) {
        (void)snprintf(why_out, CONFIG_WHY_MAX, "%.64s: unknown setting; did you mean %.*s?", name,
                       BYTES_FORMAT(nearest.name));
    } else {
        (void)snprintf(why_out, CONFIG_WHY_MAX,
                       "%.64s: unknown setting; `quorderd --help` lists the settings", name);
    }
}

bool
config_set(struct config *config, const char *name, const char *value, char *why_out)
{
    for (const struct setting *setting = settings; setting < settings + SETTINGS; setting++) {
        if (strcmp(name, setting->name) == 0) {
            config->has_tls_required |=
                setting->offset == offsetof(struct config, node.tls_required);
            return setting->parse(setting, value, (char *)config + setting->offset, why_out);
        }
    }
    reject_name(name, why_out);
    return false;
}

const char *
config_flag(size_t number)
{
    static char flags[SETTINGS][32];
    if (number >= SETTINGS) {
        return NULL;
    }
    const char *name = settings[number].name;
    QO_ASSERT(strlen(name) < sizeof flags[number]);
    for (size_t i = 0; name[i] != '\0'; i++) {
        flags[number][i] = (char)(name[i] == '_' ? '-' : name[i]);
    }
    return flags[number];
}

void
config_print_help(void)
{
    enum { FLAG_WIDTH = 22 };
    for (size_t i = 0; i < SETTINGS; i++) {
        int width = printf("  --%s %s", config_flag(i), settings[i].placeholder);
        for (const char *line = settings[i].help; *line != '\0'; width = 0) {
            int size = (int)strcspn(line, "\n");
            (void)printf("%*s  %.*s\n", width < FLAG_WIDTH ? FLAG_WIDTH - width : 0, "", size,
                         line);
            line += size + (line[size] == '\n');
        }
    }
}
