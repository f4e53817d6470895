/* See languages.h. Converts a diagram to the definition of a machine. A *way* is an arrow of the
 * diagram, and a *composite state* is a state that contains other states (sketch.h). Thread:
 * any. */
#include <stdio.h>

#include "common/assert.h"
#include "common/limits.h"
#include "labels.h"
#include "languages.h"
#include "tools/json.h"
#include "tools/yaml.h"

/* A step: a way from one state to another, and the event that is made from it. */
struct step {
    uint16_t from, to;
    struct bytes label, event;
    struct label_parts parts;
    bool written; /* Already in the definition, or dropped. */
};

struct writer {
    struct sketch *sketch;
    struct step *steps;
    uint32_t steps_count;
    struct bytes names[SKETCH_NODES_MAX]; /* The state name of each node. */
    bool reached[SKETCH_NODES_MAX];
    uint16_t initial;
    struct bytes begins; /* The label of the way from the start to `initial`. */
    struct buf *out;
};

static void
append_text(struct buf *out, const char *text)
{
    buf_append(out, text, strlen(text));
}

/* -- Composite states are replaced by the states in them ------------------------------------- */

static bool
is_inside(const struct sketch *sketch, uint16_t node, uint16_t composite)
{
    for (uint32_t i = 0; i < SKETCH_NODES_MAX && node != SKETCH_NONE; i++) {
        node = sketch->nodes[node].inside;
        if (node == composite) {
            return true;
        }
    }
    return false;
}

/* Returns the state that a way to `node` leads to. For a composite state, this is the inner state
 * in which it starts. */
static uint16_t
entry_state(const struct sketch *sketch, uint16_t node)
{
    for (uint32_t depth = 0; depth < 16 && sketch->nodes[node].composite; depth++) {
        uint16_t inner = SKETCH_NONE;
        for (uint32_t i = 0; i < sketch->ways_count; i++) {
            const struct sketch_node *from = &sketch->nodes[sketch->ways[i].from];
            uint16_t to = sketch->ways[i].to;
            /* A start that leads to this or an enclosing composite state would be a cycle. */
            if (from->kind == SKETCH_START && from->inside == node && to != node &&
                !is_inside(sketch, node, to)) {
                inner = to;
            }
        }
        for (uint16_t i = 0; i < sketch->nodes_count && inner == SKETCH_NONE; i++) {
            bool within = sketch->nodes[i].inside == node;
            inner = within && sketch->nodes[i].kind == SKETCH_STATE ? i : inner;
        }
        if (inner == SKETCH_NONE) {
            break;
        }
        node = inner;
    }
    return node;
}

/* A composite state without inner states is an ordinary state. Inner nodes come after the outer
 * ones, and are handled first. */
static void
simplify_empty_composites(struct sketch *sketch)
{
    for (uint16_t i = (uint16_t)sketch->nodes_count; i-- > 0;) {
        if (sketch->nodes[entry_state(sketch, i)].composite) {
            sketch->nodes[i].composite = false;
        }
    }
}

static void
add_step(struct writer *writer, uint16_t from, uint16_t to, struct bytes label)
{
    if (writer->steps_count == SKETCH_WAYS_MAX) {
        writer->sketch->full = true;
        return;
    }
    writer->steps[writer->steps_count++] = (struct step){.from = from, .to = to, .label = label};
}

/* Returns whether a way leads from `node` to the end of the composite state. */
static bool
has_way_to_end(const struct sketch *sketch, uint16_t node, uint16_t composite)
{
    for (uint32_t i = 0; i < sketch->ways_count; i++) {
        const struct sketch_node *to = &sketch->nodes[sketch->ways[i].to];
        if (sketch->ways[i].from == node && to->kind == SKETCH_END && to->inside == composite) {
            return true;
        }
    }
    return false;
}

/* Replaces a way out of a composite state by a step from each inner state. If the way has no label
 * and some inner states lead to the end of the composite state, only those states get a step. */
static void
leave_composite(struct writer *writer, const struct sketch_way *way)
{
    const struct sketch *sketch = writer->sketch;
    bool any = false;
    for (uint16_t i = 0; i < sketch->nodes_count; i++) {
        any = any || has_way_to_end(sketch, i, way->from);
    }
    for (uint16_t i = 0; i < sketch->nodes_count; i++) {
        const struct sketch_node *node = &sketch->nodes[i];
        if (node->kind == SKETCH_STATE && !node->composite && is_inside(sketch, i, way->from) &&
            (way->label.data != NULL || !any || has_way_to_end(sketch, i, way->from))) {
            add_step(writer, i, entry_state(sketch, way->to), way->label);
        }
    }
}

/* Turns all ways into steps. A step never leads from or to a composite state, but from or to the
 * states in it. */
static void
flatten_ways(struct writer *writer)
{
    const struct sketch *sketch = writer->sketch;
    for (uint32_t i = 0; i < sketch->ways_count; i++) {
        const struct sketch_way *way = &sketch->ways[i];
        const struct sketch_node *to = &sketch->nodes[way->to];
        bool completion = to->kind == SKETCH_END && to->inside != SKETCH_NONE;
        if (sketch->nodes[way->from].kind == SKETCH_START || completion) {
            continue;
        }
        if (sketch->nodes[way->from].composite) {
            leave_composite(writer, way);
        } else {
            add_step(writer, way->from, entry_state(sketch, way->to), way->label);
        }
    }
}

/* -- Choices, end and start ------------------------------------------------------------------ */

/* A choice is a branch in the diagram, not a state. Replaces each step to a choice by steps to all
 * targets of the choice. */
static void
resolve_choices(struct writer *writer)
{
    const struct sketch_node *nodes = writer->sketch->nodes;
    for (uint32_t i = 0; i < writer->steps_count; i++) { /* The loop adds steps. */
        struct step step = writer->steps[i];
        uint32_t count = writer->steps_count;
        if (nodes[step.to].kind != SKETCH_CHOICE || nodes[step.from].kind == SKETCH_CHOICE) {
            continue;
        }
        for (uint32_t j = 0; j < count; j++) {
            struct step next = writer->steps[j];
            if (next.from == step.to && next.to != step.to) {
                add_step(writer, step.from, next.to,
                         sketch_join(writer->sketch->arena, step.label, next.label));
            }
        }
    }
    uint32_t kept = 0;
    for (uint32_t i = 0; i < writer->steps_count; i++) {
        struct step step = writer->steps[i];
        if (nodes[step.to].kind != SKETCH_CHOICE && nodes[step.from].kind != SKETCH_CHOICE) {
            writer->steps[kept++] = step;
        }
    }
    writer->steps_count = kept;
}

/* Counts the steps out of `state`: to other states, to itself, and to the end. */
static void
count_steps(const struct writer *writer, uint16_t state, uint32_t *on_out, uint32_t *stays_out,
            uint32_t *ends_out)
{
    *on_out = 0;
    *stays_out = 0;
    *ends_out = 0;
    for (uint32_t i = 0; i < writer->steps_count; i++) {
        const struct step *step = &writer->steps[i];
        bool end = writer->sketch->nodes[step->to].kind == SKETCH_END;
        *on_out += step->from == state && step->to != state && !end;
        *stays_out += step->from == state && step->to == state;
        *ends_out += step->from == state && end;
    }
}

/* Replaces the diagram's end points by final states. A state becomes final if all its outgoing ways
 * lead to the end and have no label. Any other way to the end becomes an event that leads to a new
 * final state, ENDED. A state whose events all loop back to it also gets an event to ENDED, because
 * every order must be able to end. */
static void
resolve_ends(struct writer *writer)
{
    struct sketch *sketch = writer->sketch;
    uint16_t nodes_count = (uint16_t)sketch->nodes_count;
    uint32_t on, stays, ends, kept = 0;
    for (uint16_t i = 0; i < nodes_count; i++) {
        count_steps(writer, i, &on, &stays, &ends);
        if (on == 0 && stays > 0 && ends == 0) {
            add_step(writer, i, sketch_node(sketch, SKETCH_END, bytes_text("end"), SKETCH_NONE),
                     BYTES_NONE);
        }
    }
    for (uint32_t i = 0; i < writer->steps_count; i++) {
        struct step *step = &writer->steps[i];
        count_steps(writer, step->from, &on, &stays, &ends);
        step->written = sketch->nodes[step->to].kind == SKETCH_END && step->label.data == NULL &&
                        on + stays == 0;
    }
    for (uint32_t i = 0; i < writer->steps_count; i++) {
        struct step step = writer->steps[i];
        if (step.written) {
            continue;
        }
        if (sketch->nodes[step.to].kind == SKETCH_END) {
            step.to = sketch_node(sketch, SKETCH_STATE, bytes_text("ENDED"), SKETCH_NONE);
        }
        writer->steps[kept++] = step;
    }
    writer->steps_count = kept;
}

static bool
is_state(const struct sketch *sketch, uint16_t node)
{
    return sketch->nodes[node].kind == SKETCH_STATE && !sketch->nodes[node].composite;
}

/* Chooses the initial state of a diagram without a start: the first state that no other state leads
 * to, or else the first state. */
static uint16_t
guess_initial(const struct writer *writer)
{
    uint16_t first = SKETCH_NONE;
    for (uint16_t i = 0; i < writer->sketch->nodes_count; i++) {
        bool led_to = !is_state(writer->sketch, i);
        first = first == SKETCH_NONE && !led_to ? i : first;
        for (uint32_t j = 0; j < writer->steps_count; j++) {
            led_to = led_to || (writer->steps[j].to == i && writer->steps[j].from != i);
        }
        if (!led_to) {
            return i;
        }
    }
    return first;
}

/* Finds the initial state. If the start leads to several states or to a choice, adds the state NEW
 * before them. */
static void
find_initial(struct writer *writer)
{
    struct sketch *sketch = writer->sketch;
    struct step *starts = arena_zalloc(sketch->arena, SKETCH_WAYS_MAX * sizeof *starts);
    uint32_t count = 0;
    for (uint32_t i = 0; i < sketch->ways_count; i++) {
        const struct sketch_way *way = &sketch->ways[i];
        const struct sketch_node *from = &sketch->nodes[way->from];
        if (from->kind == SKETCH_START && from->inside == SKETCH_NONE) {
            starts[count++] =
                (struct step){.to = entry_state(sketch, way->to), .label = way->label};
        }
    }
    if (count == 0) {
        writer->initial = guess_initial(writer);
    } else if (count == 1 && is_state(sketch, starts[0].to)) {
        writer->initial = starts[0].to;
        writer->begins = starts[0].label;
    } else {
        writer->initial = sketch_node(sketch, SKETCH_STATE, bytes_text("NEW"), SKETCH_NONE);
        for (uint32_t i = 0; i < count; i++) {
            add_step(writer, writer->initial, starts[i].to, starts[i].label);
        }
    }
}

/* Marks the initial state, and all states that an order can reach from there. */
static void
find_reached(struct writer *writer)
{
    writer->reached[writer->initial] = true;
    for (bool found = true; found;) {
        found = false;
        for (uint32_t i = 0; i < writer->steps_count; i++) {
            const struct step *step = &writer->steps[i];
            if (writer->reached[step->from] && !writer->reached[step->to]) {
                writer->reached[step->to] = true;
                found = true;
            }
        }
    }
}

/* -- Names ----------------------------------------------------------------------------------- */

static struct bytes
add_number(struct arena *arena, struct bytes name, uint32_t number)
{
    char text[QO_NAME_MAX + 1];
    int size = snprintf(text, sizeof text, "%.*s_%u", BYTES_FORMAT(name), number);
    return arena_copy(arena, bytes_make(text, (size_t)size));
}

static void
name_states(struct writer *writer)
{
    struct sketch *sketch = writer->sketch;
    for (uint16_t i = 0; i < sketch->nodes_count; i++) {
        const struct sketch_node *node = &sketch->nodes[i];
        struct bytes name =
            label_make_name(sketch->arena, node->label.data != NULL ? node->label : node->id);
        name = name.size > 0 ? name : bytes_text("STATE");
        writer->names[i] = name;
        for (uint32_t number = 2, j = 0; j < i; j++) {
            if (bytes_equal(writer->names[j], writer->names[i])) {
                writer->names[i] = add_number(sketch->arena, name, number++);
                j = UINT32_MAX; /* Compares with all names again. */
            }
        }
    }
}

/* Returns whether the name `event` is unavailable for the step with the index `step`. It is
 * unavailable if an earlier step from the same state uses it and leads to a different state. */
static bool
is_event_used(const struct writer *writer, uint32_t step, struct bytes event)
{
    for (uint32_t i = 0; i < step; i++) {
        const struct step *other = &writer->steps[i];
        if (other->from == writer->steps[step].from && other->to != writer->steps[step].to &&
            bytes_equal(other->event, event)) {
            return true;
        }
    }
    return false;
}

static void
name_events(struct writer *writer)
{
    struct arena *arena = writer->sketch->arena;
    for (uint32_t i = 0; i < writer->steps_count; i++) {
        struct step *step = &writer->steps[i];
        struct bytes label = step->label.data != NULL ? step->label : bytes_make("", 0);
        step->parts = label_split(arena, label);
        struct bytes event = step->parts.event.size > 0
                                 ? step->parts.event
                                 : label_lower_case(arena, writer->names[step->to]);
        if (bytes_equal(event, bytes_text("create"))) { /* Reserved for the creation of an order. */
            event = bytes_text("create_it");
        }
        step->event = event;
        for (uint32_t number = 2; is_event_used(writer, i, step->event); number++) {
            step->event = add_number(arena, event, number);
        }
    }
}

/* -- Writing --------------------------------------------------------------------------------- */

static void
put_name(struct buf *out, struct bytes name)
{
    json_t *text = json_bytes(name);
    yaml_put_line(out, text);
    json_decref(text);
}

/* Writes a state. The first step out of it whose label has a duration, such as "after 30m", becomes
 * the state's timeout. */
static void
put_state(struct writer *writer, uint16_t state)
{
    struct buf *out = writer->out;
    const struct step *limited = NULL;
    const struct sketch_node *node = &writer->sketch->nodes[state];
    struct bytes label = node->label.data != NULL ? node->label : node->id;
    for (uint32_t i = 0; i < writer->steps_count && limited == NULL; i++) {
        const struct step *step = &writer->steps[i];
        bool limit = step->from == state && step->to != state && step->parts.after.size > 0;
        limited = limit ? step : NULL;
    }
    append_text(out, writer->reached[state] ? "  " : "  # Unreachable: ");
    put_name(out, writer->names[state]);
    if (limited != NULL) {
        append_text(out, ": {timeout: {after: ");
        buf_append(out, limited->parts.after.data, limited->parts.after.size);
        append_text(out, ", event: ");
        put_name(out, limited->event);
        append_text(out, "}}");
    } else {
        uint32_t on, stays, ends;
        count_steps(writer, state, &on, &stays, &ends);
        append_text(out, on > 0 ? ": {}" : ": {final: true}");
    }
    for (size_t i = 0; i < label.size; i++) {
        if (label.data[i] >= 0x80) { /* The name is ASCII; a comment keeps the original label. */
            append_text(out, " # ");
            sketch_put_comment(out, label);
            break;
        }
    }
    append_text(out, "\n");
}

/* In a definition, an event has one or more entries such as `{from: [A, B], to: C}`. Returns
 * whether both steps belong to one entry: they have the same event, and either lead to the same
 * state or both stay in the state where they begin. */
static bool
is_one_entry(const struct writer *writer, const struct step *one, const struct step *other)
{
    bool stays = one->from == one->to;
    return writer->reached[other->from] && bytes_equal(one->event, other->event) &&
           (stays ? other->to == other->from && other->parts.restart == one->parts.restart
                  : other->to == one->to && other->to != other->from);
}

/* Collects the states for `from` in the entry to which `step` belongs, and marks all steps of this
 * entry as written. */
static uint32_t
collect_sources(struct writer *writer, const struct step *step, uint16_t *sources_out)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < writer->steps_count; i++) {
        struct step *other = &writer->steps[i];
        if (other->written || !is_one_entry(writer, step, other)) {
            continue;
        }
        other->written = true;
        bool again = false; /* A diagram may contain the same way twice. */
        for (uint32_t j = 0; j < count; j++) {
            again = again || sources_out[j] == other->from;
        }
        if (!again) {
            sources_out[count++] = other->from;
        }
    }
    return count;
}

/* Writes the entry to which the step belongs. */
static void
put_entry(struct writer *writer, const struct step *step)
{
    struct buf *out = writer->out;
    uint16_t sources[SKETCH_NODES_MAX];
    uint32_t count = collect_sources(writer, step, sources);
    append_text(out, count > 1 ? "{from: [" : "{from: ");
    for (uint32_t i = 0; i < count; i++) {
        append_text(out, i > 0 ? ", " : "");
        put_name(out, writer->names[sources[i]]);
    }
    append_text(out, count > 1 ? "]" : "");
    if (step->from != step->to) {
        append_text(out, ", to: ");
        put_name(out, writer->names[step->to]);
    }
    append_text(out, step->from == step->to && step->parts.restart ? ", restart: true}" : "}");
}

static void
put_event(struct writer *writer, uint32_t first)
{
    struct buf *out = writer->out;
    const struct step *step = &writer->steps[first];
    bool several = false;
    for (uint32_t i = first + 1; i < writer->steps_count; i++) {
        const struct step *other = &writer->steps[i];
        several = several || (writer->reached[other->from] && !is_one_entry(writer, step, other) &&
                              bytes_equal(other->event, step->event));
    }
    append_text(out, "  ");
    put_name(out, step->event);
    append_text(out, several ? ":\n" : ": ");
    for (uint32_t i = first; i < writer->steps_count; i++) {
        struct step *other = &writer->steps[i];
        if (other->written || !writer->reached[other->from] ||
            !bytes_equal(other->event, step->event)) {
            continue;
        }
        append_text(out, several ? "    - " : "");
        put_entry(writer, other);
        if (other->parts.rest.size > 0) {
            append_text(out, " # ");
            sketch_put_comment(out, other->parts.rest);
        } else if (other->parts.event.size == 0) {
            append_text(out, " # The diagram names no event.");
        }
        append_text(out, "\n");
    }
}

static void
put_definition(struct writer *writer, struct bytes name)
{
    struct buf *out = writer->out;
    const struct sketch *sketch = writer->sketch;
    append_text(out, "# Made from a diagram. Add what a diagram cannot show: the attributes of an "
                     "order, which of\n"
                     "# them an event requires or accepts, and who may send it.\n");
    buf_append(out, sketch->comments.data, sketch->comments.size);
    append_text(out, "machine: ");
    struct bytes called = label_make_name(sketch->arena, name);
    put_name(out, called.size > 0 ? called : bytes_text("imported"));
    append_text(out, "\nversion: 1\ninitial: ");
    put_name(out, writer->names[writer->initial]);
    if (writer->begins.data != NULL) {
        append_text(out, " # begins with: ");
        sketch_put_comment(out, writer->begins);
    }
    append_text(
        out, "\n\n# attributes:\n#   customer_id: {type: string, required: true, immutable: true}\n"
             "\nstates:\n");
    for (uint16_t i = 0; i < sketch->nodes_count; i++) {
        if (is_state(sketch, i)) {
            put_state(writer, i);
        }
    }
    append_text(out, "\nevents:\n");
    bool any = false;
    for (uint32_t i = 0; i < writer->steps_count; i++) {
        if (!writer->steps[i].written && writer->reached[writer->steps[i].from]) {
            put_event(writer, i);
            any = true;
        }
    }
    append_text(out, any ? "" : "  {}\n");
}

void
sketch_write(struct sketch *sketch, struct bytes name, struct buf *out)
{
    struct writer *writer = arena_zalloc(sketch->arena, sizeof *writer);
    writer->sketch = sketch;
    writer->out = out;
    writer->steps = arena_zalloc(sketch->arena, SKETCH_WAYS_MAX * sizeof writer->steps[0]);
    simplify_empty_composites(sketch);
    flatten_ways(writer);
    find_initial(writer);
    resolve_choices(writer);
    resolve_ends(writer);
    find_reached(writer);
    name_states(writer);
    name_events(writer);
    for (uint32_t i = 0; i < writer->steps_count; i++) {
        writer->steps[i].written = false;
    }
    put_definition(writer, name);
}
