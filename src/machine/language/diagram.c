/* See machine/diagram.h. Thread: any; pure. */
#include "machine/diagram.h"

#include "common/source.h"

static bool
is_word_character(uint8_t c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
}

/* Whether `line` starts with `word`. A word that is followed by a colon does not count, because it
 * is a YAML key. */
static bool
line_starts_with(struct bytes line, const char *word)
{
    size_t size = strlen(word);
    if (line.size < size || memcmp(line.data, word, size) != 0 ||
        (line.size > size && is_word_character(line.data[size]))) {
        return false;
    }
    while (size < line.size && (line.data[size] == ' ' || line.data[size] == '\t')) {
        size++;
    }
    return size == line.size || line.data[size] != ':';
}

const char *
machine_diagram_kind(struct bytes text, size_t *at_out, bool *imports_out)
{
    static const struct {
        const char *word, *kind;
        bool imports;
    } table[] = {
        {"stateDiagram-v2", "a state diagram of Mermaid", true},
        {"stateDiagram", "a state diagram of Mermaid", true},
        {"@startuml", "a diagram of PlantUML", true},
        {"flowchart", "a flowchart of Mermaid", false},
        {"graph", "a flowchart of Mermaid", false},
        {"sequenceDiagram", "a sequence diagram of Mermaid", false},
        {"digraph", "a graph of Graphviz", false},
        {"<?xml", "XML", false},
        {"<scxml", "SCXML", false},
    };
    struct bytes rest = source_without_mark(text);
    while (rest.size > 0) {
        const uint8_t *end = memchr(rest.data, '\n', rest.size);
        size_t size = end != NULL ? (size_t)(end - rest.data) : rest.size;
        size_t indent = 0;
        while (indent < size && (rest.data[indent] == ' ' || rest.data[indent] == '\t')) {
            indent++;
        }
        struct bytes line = bytes_make(rest.data + indent, size - indent);
        for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
            if (line_starts_with(line, table[i].word)) {
                *at_out = (size_t)(line.data - text.data);
                *imports_out = table[i].imports;
                return table[i].kind;
            }
        }
        size_t taken = end != NULL ? size + 1 : size;
        rest = bytes_make(rest.data + taken, rest.size - taken);
    }
    return NULL;
}
