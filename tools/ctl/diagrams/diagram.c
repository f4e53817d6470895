/* See diagram.h. Thread: any. */
#include "diagram.h"

#include <stdio.h>

#include "common/assert.h"
#include "common/source.h"
#include "languages.h"
#include "machine/diagram.h"

/* Returns whether a PlantUML diagram is an activity diagram in the new syntax, which has lines such
 * as `start` and `:Pay;` instead of arrows between names. */
static bool
is_activity(struct bytes diagram)
{
    struct sketch_lines lines = {.text = diagram};
    for (struct bytes line; sketch_next_line(&lines, &line);) {
        bool step = line.size > 2 && line.data[0] == ':' && line.data[line.size - 1] == ';';
        if (step || bytes_equal(line, bytes_text("start"))) {
            return true;
        }
    }
    return false;
}

/* Fills the error and returns false. */
static bool
fail_import(struct bytes diagram, size_t at, const char *why, struct machine_error *error_out)
{
    source_locate(diagram, at, &error_out->line, &error_out->column);
    (void)snprintf(error_out->why, sizeof error_out->why, "%s", why);
    return false;
}

/* Returns whether there are states inside the composite state. */
static bool
has_inner_states(const struct sketch *sketch, uint16_t composite)
{
    for (uint32_t i = 0; i < sketch->nodes_count; i++) {
        if (sketch->nodes[i].inside == composite && sketch->nodes[i].kind == SKETCH_STATE) {
            return true;
        }
    }
    return false;
}

/* Imports the diagram that starts at `at`. */
static bool
import_diagram(struct bytes diagram, size_t at, struct bytes name, struct buf *out,
               struct machine_error *error_out)
{
    struct arena arena = {0};
    struct sketch sketch = {.arena = &arena};
    struct buf compiled = {0};
    sketch.nodes = arena_zalloc(&arena, SKETCH_NODES_MAX * sizeof sketch.nodes[0]);
    sketch.ways = arena_zalloc(&arena, SKETCH_WAYS_MAX * sizeof sketch.ways[0]);
    bool mermaid = diagram.data[at] == 's';
    if (!mermaid && is_activity(diagram)) {
        sketch_read_activity(&sketch, diagram);
    } else {
        sketch_read_states(&sketch, diagram, mermaid);
    }
    uint32_t states = 0;
    for (uint16_t i = 0; i < sketch.nodes_count; i++) {
        sketch.nodes[i].composite = sketch.nodes[i].composite && has_inner_states(&sketch, i);
    }
    for (uint32_t i = 0; i < sketch.nodes_count; i++) {
        states += sketch.nodes[i].kind == SKETCH_STATE && !sketch.nodes[i].composite;
    }
    bool valid = states > 0 && states <= QO_STATES_MAX && !sketch.full;
    if (valid) {
        sketch_write(&sketch, name, out);
        /* sketch_write() adds steps and states, so it too can exceed a limit. */
        valid = !sketch.full;
    }
    if (!valid) {
        (void)fail_import(diagram, at,
                          states == 0 ? "this diagram has no states: add arrows between states"
                                      : "this diagram is too large: split it, or remove states",
                          error_out);
    } else {
        /* Compiling the generated definition checks the remaining limits of a machine. */
        valid = machine_compile(buf_bytes(out), &compiled, error_out) == QO_OK;
    }
    buf_free(&compiled);
    buf_free(&sketch.comments);
    arena_free(&arena);
    return valid;
}

bool
diagram_import(struct bytes diagram, struct bytes name, struct buf *definition_out,
               struct machine_error *error_out)
{
    struct buf converted = {0}, definition = {0};
    struct bytes text;
    size_t at = 0;
    bool imports = false, valid = false;
    if (!source_decode(diagram, &converted, &text, &at)) {
        (void)fail_import(diagram, at, "invalid UTF-8: save the file as UTF-8", error_out);
    } else if (machine_diagram_kind(text, &at, &imports) == NULL || !imports) {
        (void)fail_import(text, at,
                          "unknown diagram: use a state diagram of Mermaid (`stateDiagram`), or a "
                          "state or activity diagram of PlantUML (`@startuml`)",
                          error_out);
    } else if (import_diagram(text, at, name, &definition, error_out)) {
        buf_append(definition_out, definition.data, definition.size);
        valid = true;
    }
    buf_free(&definition);
    buf_free(&converted);
    return valid;
}
