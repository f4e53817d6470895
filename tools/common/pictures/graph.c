/* See tools/picture.h. Writes a machine as a diagram in the languages of Graphviz and Mermaid.
 * Thread: any; pure. */
#include <inttypes.h>

#include "machine/outline.h"
#include "tools/picture.h"

/* -- Labels ---------------------------------------------------------------------------------- */

/* Appends one character of a label, escaped if it has a meaning in the format. */
typedef void (*put_character_fn)(struct buf *out, char c);

static void
put_dot_character(struct buf *out, char c)
{
    if (c == '"' || c == '\\') {
        buf_put_u8(out, '\\');
    }
    buf_put_u8(out, (uint8_t)c);
}

/* Escapes the characters that Mermaid could misread. For example, some versions reject a second
 * colon in a line, `;` ends a line, and `<` may begin an HTML tag. */
static void
put_mermaid_character(struct buf *out, char c)
{
    if (strchr(":;#<>&\"%", c) != NULL) {
        buf_format(out, "#%u;", (unsigned)c);
    } else {
        buf_put_u8(out, (uint8_t)c);
    }
}

/* Appends `before` and the escaped `words`. Appends nothing if `words` is empty. */
static void
put_words(struct buf *out, put_character_fn put_character, const char *before, struct bytes words)
{
    buf_format(out, "%s", words.size == 0 ? "" : before);
    for (size_t i = 0; i < words.size; i++) {
        put_character(out, (char)words.data[i]);
    }
}

/* Appends the label of a way, which is a transition by one event (machine/outline.h). It has the
 * notation of UML: `event [condition] / actions`. */
static void
put_way(struct buf *out, put_character_fn put_character, const struct machine *machine,
        uint32_t way)
{
    const struct machine_way shown = machine_way(machine, way);
    const struct machine_note note = machine_way_note(machine, way);
    put_words(out, put_character, "", machine_event_name(machine, shown.event));
    put_words(out, put_character, " ", bytes_text(note.when));
    buf_format(out, "%s", shown.restart ? " (restart)" : "");
    put_words(out, put_character, " / ", bytes_text(note.does));
}

/* Appends the label of a timeout's arrow. An event that a timeout sends has two arrows: its
 * ordinary one, and this one. This label shows when the timeout fires, and does not repeat the
 * actions. */
static void
put_timeout(struct buf *out, put_character_fn put_character, const struct machine *machine,
            uint32_t way)
{
    const struct machine_way shown = machine_way(machine, way);
    const struct machine_note note = machine_way_note(machine, way);
    const struct machine_times times = machine_way_times(machine, way);
    put_words(out, put_character, "", machine_event_name(machine, shown.event));
    put_words(out, put_character, " ", bytes_text(times.text));
    put_words(out, put_character, " ", bytes_text(note.when));
}

static void
put_creation(struct buf *out, put_character_fn put_character, const struct machine *machine,
             uint32_t creation)
{
    const struct machine_note note = machine_creation_note(machine, creation);
    put_words(out, put_character, "", bytes_text("create"));
    put_words(out, put_character, " ", bytes_text(note.when));
    put_words(out, put_character, " / ", bytes_text(note.does));
}

/* Appends the kinds of resources that the state holds: ` (stock, table)`; nothing if it holds none.
 * Names have no characters that must be escaped. */
static void
put_held_kinds(struct buf *out, const struct machine *machine, uint16_t state)
{
    uint32_t count = 0;
    for (uint16_t i = 0; i < machine_kind_count(machine); i++) {
        if (machine_state_holds(machine, state, i)) {
            buf_format(out, "%s%.*s", count == 0 ? " (" : ", ",
                       BYTES_FORMAT(machine_kind_name(machine, i)));
            count++;
        }
    }
    buf_format(out, "%s", count > 0 ? ")" : "");
}

/* -- Graphviz -------------------------------------------------------------------------------- */

/* Only states that hold resources need a label. For the others, Graphviz shows the name. */
static void
put_dot_states(struct buf *out, const struct machine *machine)
{
    for (uint16_t i = 0; i < machine_state_count(machine); i++) {
        struct bytes name = machine_state_name(machine, i);
        struct buf held = {0};
        put_held_kinds(&held, machine, i);
        buf_format(out, "  \"%.*s\"", BYTES_FORMAT(name));
        if (held.size > 0) {
            buf_format(out, " [label=\"%.*s", BYTES_FORMAT(name));
            buf_append(out, held.data, held.size); /* May be longer than buf_format() allows. */
            buf_format(out, "\"]");
        }
        buf_format(out, "%s;\n", machine_state_final(machine, i) ? " [peripheries=2]" : "");
        buf_free(&held);
    }
}

/* Appends the beginning of an arrow between two states. The caller appends the label and the
 * rest. */
static void
put_dot_arrow(struct buf *out, const struct machine *machine, struct machine_way way)
{
    buf_format(out, "  \"%.*s\" -> \"%.*s\" [label=\"",
               BYTES_FORMAT(machine_state_name(machine, way.from)),
               BYTES_FORMAT(machine_state_name(machine, way.to)));
}

void
picture_dot(const struct machine *machine, struct buf *out)
{
    struct bytes name = machine_name(machine);
    buf_format(out, "digraph \"%.*s\" {\n", BYTES_FORMAT(name));
    buf_format(out, "  label=\"%.*s, version %" PRIu32 "\";\n", BYTES_FORMAT(name),
               machine_version(machine));
    buf_format(out, "  rankdir=LR;\n  node [shape=box, style=rounded];\n");
    buf_format(out, "  \"\" [shape=point];\n");
    put_dot_states(out, machine);
    if (machine_creations_count(machine) == 0) {
        buf_format(out, "  \"\" -> \"%.*s\";\n",
                   BYTES_FORMAT(machine_state_name(machine, machine_initial(machine))));
    }
    for (uint32_t i = 0; i < machine_creations_count(machine); i++) {
        uint16_t to = machine_creation_state(machine, i);
        buf_format(out, "  \"\" -> \"%.*s\" [label=\"",
                   BYTES_FORMAT(machine_state_name(machine, to)));
        put_creation(out, put_dot_character, machine, i);
        buf_format(out, "\"];\n");
    }
    for (uint32_t i = 0; i < machine_ways_count(machine); i++) {
        const struct machine_way way = machine_way(machine, i);
        put_dot_arrow(out, machine, way);
        put_way(out, put_dot_character, machine, i);
        buf_format(out, "\"];\n");
        if (way.by_itself) {
            put_dot_arrow(out, machine, way);
            put_timeout(out, put_dot_character, machine, i);
            buf_format(out, "\", style=dashed];\n");
        }
    }
    buf_format(out, "}\n");
}

/* -- Mermaid --------------------------------------------------------------------------------- */

static void
put_mermaid_ways(struct buf *out, const struct machine *machine)
{
    for (uint32_t i = 0; i < machine_ways_count(machine); i++) {
        const struct machine_way way = machine_way(machine, i);
        buf_format(out, "    s%u --> s%u: ", (unsigned)way.from, (unsigned)way.to);
        put_way(out, put_mermaid_character, machine, i);
        if (way.by_itself) {
            buf_format(out, "\n    s%u --> s%u: ", (unsigned)way.from, (unsigned)way.to);
            put_timeout(out, put_mermaid_character, machine, i);
        }
        buf_format(out, "\n");
    }
}

/* Mermaid does not accept quoted names of states: each state gets an id (s0, s1, ...) and its name
 * as a label. */
void
picture_mermaid(const struct machine *machine, struct buf *out)
{
    buf_format(out, "---\ntitle: \"%.*s, version %" PRIu32 "\"\n---\n",
               BYTES_FORMAT(machine_name(machine)), machine_version(machine));
    buf_format(out, "stateDiagram-v2\n");
    for (uint16_t i = 0; i < machine_state_count(machine); i++) {
        buf_format(out, "    state \"%.*s", BYTES_FORMAT(machine_state_name(machine, i)));
        put_held_kinds(out, machine, i);
        buf_format(out, "\" as s%u\n", (unsigned)i);
    }
    if (machine_creations_count(machine) == 0) {
        buf_format(out, "    [*] --> s%u\n", (unsigned)machine_initial(machine));
    }
    for (uint32_t i = 0; i < machine_creations_count(machine); i++) {
        buf_format(out, "    [*] --> s%u: ", (unsigned)machine_creation_state(machine, i));
        put_creation(out, put_mermaid_character, machine, i);
        buf_format(out, "\n");
    }
    put_mermaid_ways(out, machine);
    for (uint16_t i = 0; i < machine_state_count(machine); i++) {
        if (machine_state_final(machine, i)) {
            buf_format(out, "    s%u --> [*]\n", (unsigned)i);
        }
    }
}
