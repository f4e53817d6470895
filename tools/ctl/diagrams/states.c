/*
 * See languages.h. Reads diagrams that consist of arrows between names: the state diagrams of
 * Mermaid and PlantUML, and PlantUML's activity diagrams in the old syntax. Thread: any.
 */
#include "languages.h"

enum { NESTING_MAX = 16 };

struct reader {
    struct sketch *sketch;
    bool mermaid;
    uint16_t inside[NESTING_MAX]; /* The open composite states (`state X {`), outermost first. */
    uint32_t depth;
    /* The node on the right of the last arrow. If the next arrow has no node on its left, it is
     * connected to this node. */
    uint16_t last;
    uint16_t ifs[NESTING_MAX]; /* The node before each open `if` of an activity diagram. */
    uint32_t ifs_count;
};

/* Returns the innermost composite state whose braces contain the current line. */
static uint16_t
current_composite(const struct reader *reader)
{
    return reader->depth == 0 ? SKETCH_NONE : reader->inside[reader->depth - 1];
}

/* -- Parts of a line ------------------------------------------------------------------------- */

/* Returns the size of the arrow at the start of `text`, or 0. Examples of arrows are `-->`, `<--`,
 * `-down->` and `-[#red,dashed]->`. */
static size_t
arrow_size(struct bytes text)
{
    size_t at = 0;
    bool back = text.size > 1 && text.data[0] == '<' && text.data[1] == '-';
    at += back;
    if (at >= text.size || text.data[at] != '-') {
        return 0;
    }
    size_t dashes = at;
    while (at < text.size && text.data[at] != '>') {
        uint8_t c = text.data[at];
        if (c == '[') {
            const uint8_t *end = memchr(text.data + at, ']', text.size - at);
            if (end == NULL || at == dashes) {
                return 0;
            }
            at = (size_t)(end - text.data);
        } else if (c != '-' && (c < 'a' || c > 'z')) {
            break;
        }
        at++;
    }
    if (at < text.size && text.data[at] == '>') {
        return at + 1;
    }
    /* The arrow has no head at its end, so it must have one at its start, as in `<--`. Its last
     * character is a dash; the letters after that belong to the next name. */
    while (back && at > dashes && text.data[at - 1] != '-') {
        at--;
    }
    return back && at > dashes ? at : 0;
}

/* Removes the name of a node from the start of `text` and returns it, or BYTES_NONE if there is no
 * name. */
static struct bytes
take_name(struct bytes *text)
{
    static const char *const brackets[] = {"[*]", "[H]", "[H*]", "(*)", "(*top)"};
    struct bytes name = BYTES_NONE;
    size_t size = 0;
    for (size_t i = 0; i < sizeof brackets / sizeof brackets[0]; i++) {
        if (text->size >= strlen(brackets[i]) &&
            memcmp(text->data, brackets[i], strlen(brackets[i])) == 0) {
            size = strlen(brackets[i]);
            name = bytes_make(text->data, size);
        }
    }
    if (name.data == NULL && text->size > 1 && text->data[0] == '"') {
        const uint8_t *end = memchr(text->data + 1, '"', text->size - 1);
        size = end != NULL ? (size_t)(end - text->data) + 1 : 0;
        name = end != NULL ? bytes_make(text->data + 1, size - 2) : BYTES_NONE;
    } else if (name.data == NULL) {
        while (size < text->size && strchr(" \t:<[{#\"", text->data[size]) == NULL &&
               arrow_size(bytes_make(text->data + size, text->size - size)) == 0) {
            size++;
        }
        name = size > 0 ? bytes_make(text->data, size) : BYTES_NONE;
    }
    *text = sketch_trim(bytes_make(text->data + size, text->size - size));
    return name;
}

/* Returns the node at one end of an arrow. `source` is true for the end at which the arrow
 * starts. */
static uint16_t
node_of_arrow(struct reader *reader, struct bytes name, bool source)
{
    static const char *const points[] = {"[*]", "(*)", "(*top)"};
    for (size_t i = 0; i < sizeof points / sizeof points[0]; i++) {
        if (bytes_equal(name, bytes_text(points[i]))) {
            return sketch_node(reader->sketch, source ? SKETCH_START : SKETCH_END, name,
                               current_composite(reader));
        }
    }
    return sketch_node(reader->sketch, SKETCH_STATE, name, current_composite(reader));
}

/* Removes styles after a name: `:::class` of Mermaid, `#red` and `<<style>>` of PlantUML. */
static void
skip_style(struct bytes *text)
{
    while (text->size > 3 && (text->data[0] == '#' || memcmp(text->data, "<<", 2) == 0 ||
                              memcmp(text->data, ":::", 3) == 0)) {
        size_t size = 3;
        while (size < text->size && text->data[size] != ' ' && text->data[size] != ':') {
            size++;
        }
        size = size < text->size ? size : text->size;
        *text = sketch_trim(bytes_make(text->data + size, text->size - size));
    }
}

/* -- Lines ----------------------------------------------------------------------------------- */

/* Reads an arrow, such as `A --> B : label` or `-down->[label] B`. Returns false if the line has
 * none. */
static bool
read_way(struct reader *reader, struct bytes line)
{
    struct bytes from = arrow_size(line) > 0 ? BYTES_NONE : take_name(&line);
    struct bytes label = BYTES_NONE;
    skip_style(&line);
    size_t size = arrow_size(line);
    if (size == 0 || (from.data == NULL && reader->last == SKETCH_NONE)) {
        return false;
    }
    bool back = line.data[0] == '<';
    line = sketch_trim(bytes_make(line.data + size, line.size - size));
    const uint8_t *end = line.size > 0 ? memchr(line.data, ']', line.size) : NULL;
    if (end != NULL && line.data[0] == '[' && line.data[1] != '*' && line.data[1] != 'H') {
        label = bytes_make(line.data + 1, (size_t)(end - line.data) - 1);
        line = sketch_trim(bytes_make(end + 1, line.size - (size_t)(end - line.data) - 1));
    }
    struct bytes to = take_name(&line);
    if (to.data == NULL) {
        return false;
    }
    uint16_t source = from.data != NULL ? node_of_arrow(reader, from, !back) : reader->last;
    uint16_t target = node_of_arrow(reader, to, back);
    if (sketch_take(&line, "as")) {
        struct bytes id = take_name(&line);
        reader->sketch->nodes[target].label = reader->sketch->nodes[target].id;
        reader->sketch->nodes[target].id = id.data != NULL ? id : to;
    }
    skip_style(&line);
    if (sketch_take(&line, ":")) {
        label = line;
    }
    sketch_way(reader->sketch, back ? target : source, back ? source : target, label);
    reader->last = target;
    return true;
}

/* Reads the declaration of a state, such as `state "Waiting" as s1 <<choice>> {`. `line` begins
 * after the word `state`. */
static void
read_state(struct reader *reader, struct bytes line)
{
    struct bytes id = take_name(&line);
    struct bytes label = BYTES_NONE;
    if (sketch_take(&line, "as")) {
        /* PlantUML accepts `"label" as id` and `id as "label"`. */
        bool quoted = line.size > 0 && line.data[0] == '"';
        struct bytes other = take_name(&line);
        label = quoted ? other : id;
        id = quoted ? id : other;
    }
    if (id.data == NULL) {
        return;
    }
    uint16_t index = sketch_node(reader->sketch, SKETCH_STATE, id, current_composite(reader));
    struct sketch_node *node = &reader->sketch->nodes[index];
    node->label = label.data != NULL ? label : node->label;
    if (line.size >= 10 && memcmp(line.data, "<<choice>>", 10) == 0) {
        node->kind = SKETCH_CHOICE;
    }
    bool opens = line.size > 0 && line.data[line.size - 1] == '{';
    if (opens && reader->depth == NESTING_MAX) {
        reader->sketch->full = true;
    } else if (opens) {
        node->composite = true;
        reader->inside[reader->depth++] = index;
    }
}

/* Reads the description of a state, such as `s1 : Waiting`. In Mermaid, it is the label of the
 * state. Returns false if the line has another form. */
static bool
read_description(struct reader *reader, struct bytes line)
{
    struct bytes id = take_name(&line);
    if (id.data == NULL || !sketch_take(&line, ":")) {
        return false;
    }
    uint16_t index = sketch_node(reader->sketch, SKETCH_STATE, id, current_composite(reader));
    struct sketch_node *node = &reader->sketch->nodes[index];
    if (reader->mermaid && node->label.data == NULL) {
        node->label = line;
    }
    return true;
}

/* Reads an `if "paid?" then`, `else` or `endif` of an activity diagram. Returns false for other
 * lines. */
static bool
read_if(struct reader *reader, struct bytes line)
{
    if (sketch_take(&line, "if")) {
        if (reader->ifs_count < NESTING_MAX) {
            reader->ifs[reader->ifs_count++] = reader->last;
        } else {
            reader->sketch->full = true;
        }
        return true;
    }
    if (sketch_take(&line, "else") && reader->ifs_count > 0) {
        reader->last = reader->ifs[reader->ifs_count - 1];
        return true;
    }
    if (sketch_take(&line, "endif") && reader->ifs_count > 0) {
        reader->ifs_count--;
        return true;
    }
    return false;
}

/* Returns whether the line only affects the appearance of the diagram. */
static bool
is_style(struct bytes line)
{
    static const char *const words[] = {"%%",
                                        "'",
                                        "stateDiagram-v2",
                                        "stateDiagram",
                                        "@startuml",
                                        "direction",
                                        "class",
                                        "classDef",
                                        "style",
                                        "hide",
                                        "show",
                                        "skinparam",
                                        "scale",
                                        "title",
                                        "!",
                                        "accTitle",
                                        "accDescr",
                                        "click",
                                        "caption",
                                        "header",
                                        "footer",
                                        "left to right direction",
                                        "top to bottom direction",
                                        "```"};
    for (size_t i = 0; i < sizeof words / sizeof words[0]; i++) {
        struct bytes rest = line;
        if (sketch_take(&rest, words[i]) && (rest.size == 0 || rest.data[0] != ':')) {
            return arrow_size(rest) == 0;
        }
    }
    /* Empty lines, and lines that separate concurrent regions of a state. */
    return line.size == 0 || bytes_equal(line, bytes_text("--")) ||
           bytes_equal(line, bytes_text("||"));
}

/* If the line starts a block that has nothing to do with states, such as a note, returns the line
 * that ends the block. Otherwise returns NULL. */
static const char *
end_of_block(struct bytes line)
{
    struct bytes rest = line;
    bool open = line.size > 0 && line.data[line.size - 1] == '{';
    if (sketch_take(&rest, "note")) {
        return memchr(line.data, ':', line.size) == NULL &&
                       memchr(line.data, '"', line.size) == NULL
                   ? "end note"
                   : NULL;
    }
    if (sketch_take(&rest, "legend")) {
        return "endlegend";
    }
    if (sketch_take(&rest, "/'")) {
        return line.size > 3 && memcmp(line.data + line.size - 2, "'/", 2) == 0 ? NULL : "'/";
    }
    return open && (sketch_take(&rest, "skinparam") || sketch_take(&rest, "<style>")) ? "}" : NULL;
}

static void
read_states_line(struct reader *reader, uint32_t number, struct bytes line)
{
    struct bytes rest = line;
    if (sketch_take(&rest, "note") || sketch_take(&rest, "/'") || is_style(line)) {
        return;
    }
    if (bytes_equal(line, bytes_text("}"))) {
        reader->depth -= reader->depth > 0 ? 1 : 0;
    } else if (sketch_take(&rest, "state") && rest.size > 0 && arrow_size(rest) == 0) {
        read_state(reader, rest);
    } else if (!read_if(reader, line) && !read_way(reader, line) &&
               !read_description(reader, line)) {
        sketch_skip_line(reader->sketch, number, line);
    }
}

void
sketch_read_states(struct sketch *sketch, struct bytes diagram, bool mermaid)
{
    struct reader reader = {.sketch = sketch, .mermaid = mermaid, .last = SKETCH_NONE};
    struct sketch_lines lines = {.text = diagram};
    const char *until = NULL;
    bool begun = false;
    for (struct bytes line; sketch_next_line(&lines, &line);) {
        struct bytes rest = line;
        if (until != NULL) {
            until = sketch_take(&rest, until) ? NULL : until;
            continue;
        }
        /* Lines before the diagram are its title, or text of the document that contains it. */
        begun = begun || sketch_take(&rest, mermaid ? "stateDiagram" : "@startuml");
        if (begun && (sketch_take(&rest, "@enduml") || (mermaid && sketch_take(&rest, "```")))) {
            return;
        }
        until = begun ? end_of_block(line) : NULL;
        if (begun && until == NULL) {
            read_states_line(&reader, lines.number, line);
        }
    }
}
