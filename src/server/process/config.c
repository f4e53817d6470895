/* See config.h. Thread: main, before the node starts. */
#include "config.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include <yaml.h>

#include "common/assert.h"
#include "common/limits.h"
#include "common/source.h"

void
config_init(struct config *config)
{
    *config = (struct config){.log_level = LOG_INFO};
    config->node.disk_reserve = UINT64_MAX;
    config->node.slow_request_ms = 1000;
    config->node.timeout_grace_ms = QO_TIMEOUT_GRACE_MS_DEFAULT;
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
                        "expected lines of `setting: value`");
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
    if (!source_decode(buf_bytes(&file), &converted, &config_file.text, &at)) {
        config_file.text = buf_bytes(&file);
        (void)add_fault(&config_file, at, "invalid UTF-8: save the file as UTF-8");
    } else if (!yaml_parser_initialize(&parser)) {
        qo_fatal(FATAL_MEMORY, "out of memory while reading %s", path);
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
            ? "tls_cert_file and tls_key_file must be set together"
        : tls->ca != NULL && tls->cert == NULL
            ? "tls_client_ca_file: needs tls_cert_file and tls_key_file"
        : config->node.tls_required && tls->cert == NULL
            ? "tls_required: needs tls_cert_file and tls_key_file"
        : config->node.tls_required && config->secret_file == NULL
            ? "tls_required: needs secret_file, because members authenticate each other with it"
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
        (void)snprintf(why_out, CONFIG_WHY_MAX, "data: the node directory is not set");
        return false;
    }
    return check_tls(config, why_out);
}

bool
config_check_tls_choice(const struct config *config, char *why_out)
{
    if (config->node.tls.cert == NULL || config->has_tls_required) {
        return true;
    }
    (void)snprintf(
        why_out, CONFIG_WHY_MAX,
        "tls_required is not set, so clients could send tokens in plaintext despite the "
        "certificate: set it to true, or to false until all clients and members use TLS");
    return false;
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
