/* See config.h. Thread: main, before the node starts. */
#include "config.h"

#include <errno.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include <yaml.h>

#include "common/assert.h"
#include "common/limits.h"
#include "common/nearest.h"
#include "common/source.h"
#include "process/address.h"

struct number_setting {
    const char *name;
    uint64_t min, max;
    size_t offset;
    size_t size; /* The size of the field: 4 or 8 bytes. */
};

#define NUMBER(name, field, min, max)                                                              \
    {                                                                                              \
        name, min, max, offsetof(struct config, node.field),                                       \
            sizeof(((struct config *)0)->node.field)                                               \
    }

static const struct number_setting numbers[] = {
    NUMBER("disk_reserve", disk_reserve, 0, UINT64_MAX - 1),
    NUMBER("memory_bytes", memory_bytes, QO_MEMORY_BYTES_MIN, UINT64_C(1) << 46),
    NUMBER("log_bytes", log_bytes_max, 1u << 20, QO_LOG_BYTES_MAX_MOST),
    NUMBER("cache_bytes", cache_bytes, 1u << 20, UINT64_C(1) << 44),
    NUMBER("block_cache_bytes", block_cache_bytes, 1u << 20, UINT64_C(1) << 44),
    NUMBER("memtable_bytes", memtable_bytes, 1u << 20, UINT64_C(1) << 36),
    NUMBER("compaction_bytes_per_s", compaction_bytes_per_s, 1u << 20, UINT64_C(1) << 40),
    NUMBER("transfer_bytes_per_s", transfer_bytes_per_s, 1u << 20, UINT64_MAX),
    NUMBER("heartbeat_ms", heartbeat_ms, 5, 10000),
    NUMBER("election_ms", election_ms, 50, 60000),
};

void
config_init(struct config *config)
{
    *config = (struct config){.log_level = LOG_INFO};
    config->node.disk_reserve = UINT64_MAX;
}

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
set_number(struct config *config, const struct number_setting *setting, const char *value,
           char *why_out)
{
    uint64_t wide;
    if (!config_number(setting->name, value, setting->min, setting->max, &wide, why_out)) {
        return false;
    }
    uint32_t narrow = (uint32_t)wide;
    QO_ASSERT(setting->size == sizeof wide || (setting->size == sizeof narrow && narrow == wide));
    char *field = (char *)config + setting->offset;
    memcpy(field, setting->size == sizeof narrow ? (void *)&narrow : (void *)&wide, setting->size);
    return true;
}

static bool
set_log_level(struct config *config, const char *value, char *why_out)
{
    static const char *const names[] = {"debug", "info", "warn", "error"};
    for (unsigned i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (strcasecmp(value, names[i]) == 0) {
            config->log_level = (enum log_level)i;
            return true;
        }
    }
    (void)snprintf(why_out, CONFIG_WHY_MAX,
                   "log_level: must be debug, info, warn or error, not \"%.64s\"", value);
    return false;
}

static bool
set_text(char text[CONFIG_TEXT_MAX], const char **field, const char *name, const char *value,
         char *why_out)
{
    size_t size = strlen(value);
    if (size == 0 || size >= CONFIG_TEXT_MAX) {
        (void)snprintf(why_out, CONFIG_WHY_MAX, "%s: must have 1 to %u bytes", name,
                       CONFIG_TEXT_MAX - 1);
        return false;
    }
    memcpy(text, value, size + 1);
    *field = text;
    return true;
}

static bool
set_switch(bool *field, const char *name, const char *value, char *why_out)
{
    *field = strcmp(value, "true") == 0;
    if (!*field && strcmp(value, "false") != 0) {
        (void)snprintf(why_out, CONFIG_WHY_MAX, "%s: must be true or false, not \"%.64s\"", name,
                       value);
        return false;
    }
    return true;
}

static bool
add_paused_order(struct engine_paused *paused, const char *id, char *why_out)
{
    size_t size = strlen(id);
    if (size == 0 || size > QO_ID_MAX || paused->count == QO_PAUSED_ORDERS_MAX) {
        (void)snprintf(why_out, CONFIG_WHY_MAX,
                       "pause_timeouts: must be at most %u order ids of 1 to %u bytes",
                       QO_PAUSED_ORDERS_MAX, QO_ID_MAX);
        return false;
    }
    memcpy(paused->ids[paused->count++], id, size + 1);
    return true;
}

static void
reject_name(const char *name, char *why_out)
{
    static const char *const others[] = {
        "data",           "listen",       "secret_file",        "old_secret_file",
        "tls_cert_file",  "tls_key_file", "tls_client_ca_file", "tls_required",
        "pause_timeouts", "leads_last",   "log_level"};
    struct nearest nearest = {.typed = bytes_text(name)};
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        nearest_try(&nearest, bytes_text(others[i]));
    }
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        nearest_try(&nearest, bytes_text(numbers[i].name));
    }
    if (nearest.name.data != NULL) {
        (void)snprintf(why_out, CONFIG_WHY_MAX, "%.64s: unknown setting; did you mean %.*s?", name,
                       BYTES_FORMAT(nearest.name));
        return;
    }
    (void)snprintf(
        why_out, CONFIG_WHY_MAX,
        "%.64s: unknown setting; the settings are data, listen, secret_file, "
        "old_secret_file, tls_cert_file, tls_key_file, tls_client_ca_file, tls_required, "
        "log_level, pause_timeouts, "
        "disk_reserve, memory_bytes, log_bytes, cache_bytes, block_cache_bytes, memtable_bytes, "
        "compaction_bytes_per_s, transfer_bytes_per_s, heartbeat_ms, election_ms, leads_last",
        name);
}

bool
config_set(struct config *config, const char *name, const char *value, char *why_out)
{
    if (strcmp(name, "listen") == 0) {
        char why[ADDRESS_WHY_MAX];
        if (!address_valid(value, why)) {
            (void)snprintf(why_out, CONFIG_WHY_MAX, "listen: %s", why);
            return false;
        }
        return set_text(config->listen, &config->node.listen, name, value, why_out);
    }
    const struct {
        const char *name;
        char *text;
        const char **field;
    } paths[] = {
        {"data", config->data, &config->node.directory},
        {"secret_file", config->secret_path, &config->secret_file},
        {"old_secret_file", config->old_secret_path, &config->old_secret_file},
        {"tls_cert_file", config->cert_path, &config->node.tls.cert},
        {"tls_key_file", config->key_path, &config->node.tls.key},
        {"tls_client_ca_file", config->client_ca_path, &config->node.tls.ca},
    };
    for (size_t i = 0; i < sizeof paths / sizeof paths[0]; i++) {
        if (strcmp(name, paths[i].name) == 0) {
            return set_text(paths[i].text, paths[i].field, name, value, why_out);
        }
    }
    if (strcmp(name, "tls_required") == 0) {
        return set_switch(&config->node.tls_required, name, value, why_out);
    }
    if (strcmp(name, "pause_timeouts") == 0) {
        return add_paused_order(&config->node.paused, value, why_out);
    }
    if (strcmp(name, "leads_last") == 0) {
        return set_switch(&config->node.leads_last, name, value, why_out);
    }
    if (strcmp(name, "log_level") == 0) {
        return set_log_level(config, value, why_out);
    }
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        if (strcmp(name, numbers[i].name) == 0) {
            return set_number(config, &numbers[i], value, why_out);
        }
    }
    reject_name(name, why_out);
    return false;
}

/* -- Files ------------------------------------------------------------------------------------- */

enum { FILE_SIZE_MAX = 1024 * 1024 };

/* A configuration file that is being read. */
struct config_file {
    struct config *config;
    const char *path;
    struct bytes text;
    char *why_out;   /* A line for each mistake, as many as fit. */
    size_t why_size; /* Bytes in `why_out`. */
};

/* Adds a line about a mistake at byte `at`. Returns false if there is no room for further lines. */
static bool
add_fault(struct config_file *config_file, size_t at, const char *why)
{
    uint32_t line, column;
    QO_PRE(config_file->why_size < CONFIG_WHY_MAX && at <= config_file->text.size);
    size_t room = CONFIG_WHY_MAX - config_file->why_size;
    source_locate(config_file->text, at, &line, &column);
    int size =
        snprintf(config_file->why_out + config_file->why_size, room, "%s%.128s:%u:%u: %.300s",
                 config_file->why_size == 0 ? "" : "\n", config_file->path, line, column, why);
    QO_ASSERT(size > 0);
    config_file->why_size += (size_t)size < room ? (size_t)size : room - 1;
    return (size_t)size < room;
}

static bool
add_odd_character(struct config_file *config_file, const struct source_odd *odd)
{
    char why[256];
    (void)snprintf(why, sizeof why, "found %s%s%s", odd->what,
                   odd->instead != NULL ? ": write " : ", which is invisible: remove it",
                   odd->instead != NULL ? odd->instead : "");
    return add_fault(config_file, odd->at, why);
}

/* Converts a position of the YAML parser, which counts characters, to bytes. */
static size_t
byte_offset(struct bytes text, const yaml_mark_t *mark)
{
    size_t at = 0;
    for (size_t left = mark->index; left > 0 && at < text.size; left--) {
        do {
            at++;
        } while (at < text.size && (text.data[at] & 0xc0) == 0x80);
    }
    return at;
}

/* Returns whether the setting of `pair` was set before in this file. */
static bool
is_duplicate(yaml_document_t *document, const yaml_node_t *root, const yaml_node_pair_t *pair)
{
    const yaml_node_t *key = yaml_document_get_node(document, pair->key);
    for (yaml_node_pair_t *at = root->data.mapping.pairs.start; at < pair; at++) {
        const yaml_node_t *other = yaml_document_get_node(document, at->key);
        if (other->type == YAML_SCALAR_NODE && strcmp((const char *)other->data.scalar.value,
                                                      (const char *)key->data.scalar.value) == 0) {
            return true;
        }
    }
    return false;
}

/* Applies the value of a setting. Only `pause_timeouts` can have a list. If the value has the wrong
 * shape, returns false without changing `why_out`. */
static bool
apply_value(struct config *config, yaml_document_t *document, const char *name,
            const yaml_node_t *value, char *why_out)
{
    if (value->type != YAML_SEQUENCE_NODE || strcmp(name, "pause_timeouts") != 0) {
        return value->type == YAML_SCALAR_NODE &&
               config_set(config, name, (const char *)value->data.scalar.value, why_out);
    }
    for (const yaml_node_item_t *at = value->data.sequence.items.start;
         at < value->data.sequence.items.top; at++) {
        const yaml_node_t *item = yaml_document_get_node(document, *at);
        if (item->type != YAML_SCALAR_NODE ||
            !config_set(config, name, (const char *)item->data.scalar.value, why_out)) {
            return false;
        }
    }
    return true;
}

/* Applies one `setting: value`, or adds a line about its mistake to `why_out`. Returns false if
 * `why_out` has no room for further mistakes. */
static bool
apply_pair(struct config_file *config_file, yaml_document_t *document, const yaml_node_t *root,
           const yaml_node_pair_t *pair)
{
    char why[CONFIG_WHY_MAX] = "a setting must have a single value";
    struct source_odd odd;
    yaml_node_t *key = yaml_document_get_node(document, pair->key);
    yaml_node_t *value = yaml_document_get_node(document, pair->value);
    size_t at = byte_offset(config_file->text, &key->start_mark);
    if (key->type == YAML_SCALAR_NODE) {
        const char *name = (const char *)key->data.scalar.value;
        if (is_duplicate(document, root, pair)) {
            (void)snprintf(why, sizeof why, "%.64s: is set twice", name);
        } else if (apply_value(config_file->config, document, name, value, why)) {
            return true;
        }
    }
    /* The setting is invalid. If it contains an odd character, such as an invisible space
     * (common/source.h), that is the likely cause, so the character is reported instead of
     * `why`. */
    return source_find_odd(config_file->text, at, byte_offset(config_file->text, &value->end_mark),
                           &odd)
               ? add_odd_character(config_file, &odd)
               : add_fault(config_file, at, why);
}

/* Applies all settings. The document must be a flat map of strings. */
static void
apply_document(struct config_file *config_file, yaml_document_t *document)
{
    const yaml_node_t *root = yaml_document_get_root_node(document);
    struct source_odd odd;
    if (root != NULL && root->type == YAML_MAPPING_NODE) {
        const yaml_node_pair_t *pair = root->data.mapping.pairs.start;
        while (pair < root->data.mapping.pairs.top &&
               apply_pair(config_file, document, root, pair)) {
            pair++;
        }
    } else if (source_find_odd(config_file->text, 0, config_file->text.size, &odd)) {
        (void)add_odd_character(config_file, &odd);
    } else {
        (void)add_fault(config_file,
                        root == NULL ? 0 : byte_offset(config_file->text, &root->start_mark),
                        "not a list of `setting: value`");
    }
}

static void
add_syntax_fault(struct config_file *config_file, const yaml_parser_t *parser)
{
    char why[256];
    struct source_odd odd;
    size_t at = byte_offset(config_file->text, &parser->problem_mark);
    if (source_blame_odd(config_file->text, at, &odd)) {
        (void)add_odd_character(config_file, &odd);
        return;
    }
    (void)snprintf(why, sizeof why, "not YAML: %s",
                   parser->problem == NULL ? "unreadable" : parser->problem);
    (void)add_fault(config_file, at, why);
}

/* Applies the file's first YAML document. A second document is an error, because its settings would
 * be ignored. */
static void
parse_file(struct config_file *config_file, yaml_parser_t *parser)
{
    yaml_document_t document;
    if (yaml_parser_load(parser, &document) == 0) {
        add_syntax_fault(config_file, parser);
        return;
    }
    apply_document(config_file, &document);
    yaml_document_delete(&document);
    if (config_file->why_size > 0) {
        return;
    }
    if (yaml_parser_load(parser, &document) == 0) {
        add_syntax_fault(config_file, parser);
        return;
    }
    const yaml_node_t *second = yaml_document_get_root_node(&document);
    if (second != NULL) {
        (void)add_fault(config_file, byte_offset(config_file->text, &document.start_mark),
                        "a second document starts here: a configuration file has only one");
    }
    yaml_document_delete(&document);
}

/* Reads a whole file. On failure, `why_out` has the reason. */
static bool
read_config_file(const char *path, struct buf *out, char *why_out)
{
    enum { CHUNK = 4096 };
    FILE *file = fopen(path, "rb");
    size_t got = file != NULL ? 1 : 0;
    while (got > 0 && out->size <= FILE_SIZE_MAX) {
        got = fread(buf_reserve(out, CHUNK), 1, CHUNK, file);
        out->size += got;
    }
    bool read = file != NULL && ferror(file) == 0;
    if (!read) {
        (void)snprintf(why_out, CONFIG_WHY_MAX, "%.256s: %s", path, strerror(errno));
    } else if (out->size > FILE_SIZE_MAX) {
        (void)snprintf(why_out, CONFIG_WHY_MAX,
                       "%.256s: configuration file is too large (limit %d bytes)", path,
                       (int)FILE_SIZE_MAX);
    }
    if (file != NULL) {
        (void)fclose(file);
    }
    return read && out->size <= FILE_SIZE_MAX;
}

/* Replaces all bytes beyond ASCII in comment lines by `?`. Comments may be in another encoding than
 * UTF-8, which must not make the file invalid. */
static void
clean_comments(struct buf *file)
{
    bool is_comment = false, is_start = true;
    for (size_t i = 0; i < file->size; i++) {
        uint8_t byte = file->data[i];
        if (byte == '\n' || byte == '\r') {
            is_start = true;
            is_comment = false;
        } else if (is_start && byte != ' ') {
            is_comment = byte == '#';
            is_start = false;
        }
        file->data[i] = is_comment && byte >= 0x80 ? '?' : byte;
    }
}

/* Converts the contents of a configuration file to UTF-8. On failure, `at_out` is the position of
 * the first invalid byte. */
static bool
decode_file(struct buf *file, struct buf *converted, struct bytes *text_out, size_t *at_out)
{
    if (source_decode(buf_bytes(file), converted, text_out, at_out)) {
        return true;
    }
    clean_comments(file);
    buf_clear(converted);
    return source_decode(buf_bytes(file), converted, text_out, at_out);
}

bool
config_read(struct config *config, const char *path, char *why_out)
{
    struct config_file config_file = {.config = config, .path = path, .why_out = why_out};
    struct buf file = {0}, converted = {0};
    size_t at = 0;
    yaml_parser_t parser;
    if (!read_config_file(path, &file, why_out)) {
        buf_free(&file);
        return false;
    }
    source_blank_fences(file.data, file.size);
    if (!decode_file(&file, &converted, &config_file.text, &at)) {
        config_file.text = buf_bytes(&file);
        (void)add_fault(&config_file, at, "invalid UTF-8: save the file as UTF-8");
    } else if (!yaml_parser_initialize(&parser)) {
        qo_fatal(FATAL_MEMORY, "no memory to read %s", path);
    } else {
        yaml_parser_set_encoding(&parser, YAML_UTF8_ENCODING);
        yaml_parser_set_input_string(&parser, config_file.text.data, config_file.text.size);
        parse_file(&config_file, &parser);
        yaml_parser_delete(&parser);
    }
    buf_free(&file);
    buf_free(&converted);
    return config_file.why_size == 0;
}

/* Checks that the settings for TLS are complete: some of them need others. */
static bool
check_tls(const struct config *config, char *why_out)
{
    const struct tls_files *tls = &config->node.tls;
    const char *fault =
        (tls->cert == NULL) != (tls->key == NULL)
            ? "tls_cert_file and tls_key_file belong together: set both, or none"
        : tls->ca != NULL && tls->cert == NULL
            ? "tls_client_ca_file: needs tls_cert_file and tls_key_file"
        : config->node.tls_required && tls->cert == NULL
            ? "tls_required: needs tls_cert_file and tls_key_file"
        : config->node.tls_required && config->secret_file == NULL
            ? "tls_required: needs secret_file, because members authenticate each other by it"
            : NULL;
    if (fault != NULL) {
        (void)snprintf(why_out, CONFIG_WHY_MAX, "%s", fault);
    }
    return fault == NULL;
}

bool
config_check(const struct config *config, char *why_out)
{
    uint32_t heartbeat_ms =
        config->node.heartbeat_ms == 0 ? QO_HEARTBEAT_MS_DEFAULT : config->node.heartbeat_ms;
    uint32_t election_ms =
        config->node.election_ms == 0 ? QO_ELECTION_MS_DEFAULT : config->node.election_ms;
    if (election_ms < 4 * heartbeat_ms) {
        (void)snprintf(why_out, CONFIG_WHY_MAX,
                       "election_ms: %u is too short for heartbeats of %u ms; it must be at least "
                       "4 times as long",
                       election_ms, heartbeat_ms);
        return false;
    }
    if (config->node.directory == NULL) {
        (void)snprintf(why_out, CONFIG_WHY_MAX, "data: the node directory is missing");
        return false;
    }
    return check_tls(config, why_out);
}

bool
config_read_files(struct config *config, char *why_out)
{
    static_assert(SECRET_WHY_MAX <= CONFIG_WHY_MAX, "the reason fits");
    static_assert(TLS_WHY_MAX <= CONFIG_WHY_MAX, "the reason fits");
    struct node_options *node = &config->node;
    if ((config->secret_file != NULL &&
         !secret_read(config->secret_file, &config->secret, why_out)) ||
        (config->old_secret_file != NULL &&
         !secret_read_old(config->old_secret_file, &config->old_secret, why_out))) {
        return false;
    }
    node->secret = secret_bytes(&config->secret);
    node->old_secret = secret_bytes(&config->old_secret);
    node->has_old_secret = config->old_secret_file != NULL;
    if (node->tls.cert == NULL) {
        return true;
    }
    struct tls_context *context = tls_context_for_server(&node->tls, why_out);
    tls_context_free(context);
    return context != NULL;
}
