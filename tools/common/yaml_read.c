/* See tools/yaml.h. Thread: any. */
#include <stdio.h>
#include <string.h>
#include <yaml.h>

#include "common/assert.h"
#include "common/limits.h"
#include "tools/json.h"
#include "tools/yaml.h"

/* QO_NESTING_MAX limits the nesting depth of an attribute's value. The map of attributes around it
 * is one more level. */
enum { DEPTH_MAX = QO_NESTING_MAX + 1 };

/* A list or map whose end has not been read yet. */
struct level {
    json_t *container;
    json_t *key; /* In a map, the key of the next value, or NULL if a key comes next. */
};

struct yaml_reader {
    yaml_parser_t parser;
    json_t *value; /* The complete value. */
    struct level levels[DEPTH_MAX];
    uint32_t depth;
    char *why;
};

static bool
fail_yaml(struct yaml_reader *reader, const char *why)
{
    (void)snprintf(reader->why, YAML_WHY_SIZE, "%s", why);
    return false;
}

/* Converts a YAML scalar to a JSON value. tools/yaml.h has the rules. */
static json_t *
read_scalar(const yaml_event_t *event)
{
    const char *text = (const char *)event->data.scalar.value;
    size_t size = event->data.scalar.length;
    json_t *value = NULL;
    if (event->data.scalar.style == YAML_PLAIN_SCALAR_STYLE) {
        value = size == 0 || strcmp(text, "nil") == 0 || strcmp(text, "~") == 0
                    ? json_null()
                    : json_loadb(text, size, JSON_DECODE_ANY, NULL);
    }
    return value != NULL ? value : json_stringn(text, size);
}

/* Adds a value to the innermost container. Takes ownership of the value. */
static bool
add_value(struct yaml_reader *reader, json_t *value)
{
    struct level *level = reader->depth > 0 ? &reader->levels[reader->depth - 1] : NULL;
    if (level == NULL) {
        reader->value = value;
    } else if (json_is_array(level->container)) {
        json_add(level->container, value);
    } else if (level->key != NULL) {
        json_set(level->container, json_string_value(level->key), value);
        json_decref(level->key);
        level->key = NULL;
    } else {
        json_decref(value);
        return fail_yaml(reader, "a key must be a string");
    }
    return true;
}

static bool
add_scalar(struct yaml_reader *reader, const yaml_event_t *event)
{
    struct level *level = reader->depth > 0 ? &reader->levels[reader->depth - 1] : NULL;
    if (level == NULL || json_is_array(level->container) || level->key != NULL) {
        return add_value(reader, read_scalar(event));
    }
    const char *key = (const char *)event->data.scalar.value;
    if (json_object_get(level->container, key) != NULL) {
        (void)snprintf(reader->why, YAML_WHY_SIZE, "duplicate key '%.60s'", key);
        return false;
    }
    level->key = json_string(key);
    return level->key != NULL;
}

static bool
open_container(struct yaml_reader *reader, json_t *container)
{
    if (reader->depth == DEPTH_MAX) {
        json_decref(container);
        return fail_yaml(reader, "lists and maps are nested too deeply");
    }
    if (!add_value(reader, container)) {
        return false;
    }
    reader->levels[reader->depth++] = (struct level){.container = container};
    return true;
}

static bool
read_yaml_event(struct yaml_reader *reader, const yaml_event_t *event)
{
    switch (event->type) {
    case YAML_SCALAR_EVENT:
        return event->data.scalar.anchor != NULL || event->data.scalar.tag != NULL
                   ? fail_yaml(reader, "anchors (&) and tags (!) are not supported")
                   : add_scalar(reader, event);
    case YAML_SEQUENCE_START_EVENT:
        return open_container(reader, json_array());
    case YAML_MAPPING_START_EVENT:
        return open_container(reader, json_object());
    case YAML_SEQUENCE_END_EVENT:
    case YAML_MAPPING_END_EVENT:
        reader->depth--;
        return true;
    case YAML_ALIAS_EVENT:
        return fail_yaml(reader, "aliases (*) are not supported");
    case YAML_NO_EVENT:
    case YAML_STREAM_START_EVENT:
    case YAML_STREAM_END_EVENT:
    case YAML_DOCUMENT_START_EVENT:
    case YAML_DOCUMENT_END_EVENT:
        break;
    }
    return true;
}

/* Reads up to the end of the first document. */
static bool
read_document(struct yaml_reader *reader)
{
    yaml_event_type_t type = YAML_NO_EVENT;
    while (type != YAML_DOCUMENT_END_EVENT && type != YAML_STREAM_END_EVENT) {
        yaml_event_t event;
        if (yaml_parser_parse(&reader->parser, &event) == 0) {
            return fail_yaml(reader, reader->parser.problem);
        }
        type = event.type;
        bool is_read = read_yaml_event(reader, &event);
        yaml_event_delete(&event);
        if (!is_read) {
            return false;
        }
    }
    return reader->value != NULL || fail_yaml(reader, "the value is missing");
}

json_t *
yaml_read(struct bytes text, char why[YAML_WHY_SIZE])
{
    struct yaml_reader reader = {.why = why};
    int ready = yaml_parser_initialize(&reader.parser);
    QO_ASSERT(ready != 0); /* It fails only if memory runs out. */
    yaml_parser_set_input_string(&reader.parser, text.data, text.size);
    bool is_read = read_document(&reader);
    for (uint32_t i = 0; i < reader.depth; i++) {
        json_decref(reader.levels[i].key);
    }
    if (!is_read) {
        json_decref(reader.value);
        reader.value = NULL;
    }
    yaml_parser_delete(&reader.parser);
    return reader.value;
}
