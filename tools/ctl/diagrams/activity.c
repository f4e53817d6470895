/* See languages.h. Reads PlantUML's activity diagrams in the new syntax, in which each step follows
 * the one before it. Thread: any. */
#include "languages.h"

enum { NESTING_MAX = 16, OPEN_MAX = 64 };

/* A way is an arrow of the diagram (sketch.h). It is open while its target is not known yet. */
struct open_way {
    uint16_t from;
    struct bytes label;
};
struct open_ways {
    struct open_way items[OPEN_MAX];
    uint32_t count;
};

/* An `if`, `while`, `repeat` or `switch` whose end has not been read. */
struct block {
    struct open_ways before; /* The open ways at its start. */
    struct bytes question;
    struct open_ways ended; /* The open ways at the end of earlier branches. */
    struct bytes first;     /* The first step of a loop. */
    bool loop, has_else;
};

struct reader {
    struct sketch *sketch;
    struct open_ways open;
    bool in_step; /* The current step continues on the next line. */
    struct block blocks[NESTING_MAX];
    uint32_t blocks_count;
};

static void
add_open(struct reader *reader, struct open_ways *ways, uint16_t from, struct bytes label)
{
    if (ways->count == OPEN_MAX) {
        reader->sketch->full = true;
        return;
    }
    ways->items[ways->count++] = (struct open_way){from, label};
}

static void
add_open_ways(struct reader *reader, struct open_ways *ways, const struct open_ways *more)
{
    for (uint32_t i = 0; i < more->count; i++) {
        add_open(reader, ways, more->items[i].from, more->items[i].label);
    }
}

static void
label_all(struct open_ways *ways, struct bytes label)
{
    for (uint32_t i = 0; i < ways->count && label.size > 0; i++) {
        ways->items[i].label = label;
    }
}

static void
connect_open_ways(struct reader *reader, const struct open_ways *ways, uint16_t node)
{
    for (uint32_t i = 0; i < ways->count; i++) {
        sketch_way(reader->sketch, ways->items[i].from, node, ways->items[i].label);
    }
}

/* Reads the first line of a step, such as `:Pay;`. The `;` may be in a later line. */
static void
read_step(struct reader *reader, struct bytes text)
{
    reader->in_step = text.data[text.size - 1] != ';';
    struct bytes id = sketch_trim(bytes_make(text.data + 1, text.size - (reader->in_step ? 1 : 2)));
    uint16_t node = sketch_node(reader->sketch, SKETCH_STATE, id, SKETCH_NONE);
    for (uint32_t i = 0; i < reader->blocks_count; i++) {
        struct block *block = &reader->blocks[i];
        block->first = block->loop && block->first.data == NULL ? id : block->first;
    }
    connect_open_ways(reader, &reader->open, node);
    reader->open.count = 0;
    add_open(reader, &reader->open, node, BYTES_NONE);
}

/* Returns the text in parentheses after `word`, or an empty string. For `if (paid?) then (yes)` and
 * the word `then`, the result is "yes". */
static struct bytes
brackets_after(struct bytes line, const char *word)
{
    struct bytes rest = line;
    while (rest.size > 0 && !sketch_take(&rest, word)) {
        rest.data++;
        rest.size--;
    }
    const uint8_t *end = rest.size > 0 ? memchr(rest.data, ')', rest.size) : NULL;
    return end != NULL && rest.data[0] == '('
               ? bytes_make(rest.data + 1, (size_t)(end - rest.data) - 1)
               : bytes_make("", 0);
}

/* Returns the label of a branch: the question, and the answer that leads into the branch. */
static struct bytes
branch_label(struct reader *reader, struct bytes line, const char *word)
{
    return sketch_join(reader->sketch->arena, brackets_after(line, word),
                       brackets_after(line, "then"));
}

static struct block *
open_block(struct reader *reader, bool loop)
{
    if (reader->blocks_count == NESTING_MAX) {
        reader->sketch->full = true;
        return &reader->blocks[NESTING_MAX - 1];
    }
    struct block *block = &reader->blocks[reader->blocks_count++];
    *block = (struct block){.before = reader->open, .loop = loop};
    return block;
}

/* Begins another branch after `else`, `elseif` or `case`. Like the first branch, it continues the
 * ways that were open at the start of the block. */
static void
next_branch(struct reader *reader, struct bytes label, bool has_else)
{
    struct block *block = &reader->blocks[reader->blocks_count - 1];
    if (block->ended.count > 0 || reader->open.count > 0) {
        add_open_ways(reader, &block->ended, &reader->open);
    }
    block->has_else = block->has_else || has_else;
    reader->open = block->before;
    label_all(&reader->open, label);
}

static void
close_branches(struct reader *reader)
{
    struct block *block = &reader->blocks[--reader->blocks_count];
    add_open_ways(reader, &reader->open, &block->ended);
    if (!block->has_else) { /* Without `else`, all branches may be skipped. */
        add_open_ways(reader, &reader->open, &block->before);
    }
}

/* Ends a loop. Connects each open way back to the loop's first step, with the label `again`. The
 * same ways also stay open as the exits of the loop, with the label `on`. */
static void
close_loop(struct reader *reader, struct bytes again, struct bytes on)
{
    struct block *block = &reader->blocks[--reader->blocks_count];
    if (block->first.data != NULL) {
        struct open_ways back = reader->open;
        label_all(&back, again);
        connect_open_ways(reader, &back,
                          sketch_node(reader->sketch, SKETCH_STATE, block->first, SKETCH_NONE));
    }
    label_all(&reader->open, on);
}

/* Begins a block if the line is an `if`, `switch`, `while` or `repeat`. Otherwise returns false. */
static bool
begin_block(struct reader *reader, struct bytes line)
{
    struct bytes rest = line;
    if (sketch_take(&rest, "if")) {
        open_block(reader, false)->question = brackets_after(line, "if");
        label_all(&reader->open, branch_label(reader, line, "if"));
        return true;
    }
    if (sketch_take(&rest, "switch")) {
        open_block(reader, false)->has_else = true; /* One of the cases always applies. */
        reader->open.count = 0;
        return true;
    }
    if (sketch_take(&rest, "while") || bytes_equal(line, bytes_text("repeat"))) {
        (void)open_block(reader, true);
        label_all(&reader->open, brackets_after(line, "is"));
        return true;
    }
    return false;
}

/* Reads a line that begins, continues or ends a block, such as `else`. Returns false for other
 * lines. */
static bool
read_block(struct reader *reader, struct bytes line)
{
    struct bytes rest = line;
    if (begin_block(reader, line)) {
        return true;
    }
    if (reader->blocks_count == 0) {
        return false;
    }
    struct block *block = &reader->blocks[reader->blocks_count - 1];
    if (sketch_take(&rest, "else")) {
        struct bytes answer = brackets_after(line, "else");
        next_branch(reader, sketch_join(reader->sketch->arena, block->question, answer), true);
    } else if (sketch_take(&rest, "elseif")) {
        next_branch(reader, branch_label(reader, line, "elseif"), false);
    } else if (sketch_take(&rest, "case")) {
        next_branch(reader, brackets_after(line, "case"), false);
    } else if (sketch_take(&rest, "endif") || sketch_take(&rest, "endswitch")) {
        close_branches(reader);
    } else if (sketch_take(&rest, "endwhile")) {
        struct open_ways before = block->before; /* The loop may be skipped. */
        close_loop(reader, BYTES_NONE, brackets_after(line, "endwhile"));
        add_open_ways(reader, &reader->open, &before);
    } else if (sketch_take(&rest, "repeat")) {
        close_loop(reader, brackets_after(line, "is"), brackets_after(line, "not"));
    } else {
        return false;
    }
    return true;
}

static void
read_activity_line(struct reader *reader, uint32_t number, struct bytes line)
{
    static const char *const ends[] = {"stop", "end", "kill", "detach"};
    struct bytes rest = line;
    if (reader->in_step) {
        reader->in_step = line.data[line.size - 1] != ';';
        return;
    }
    if (line.size > 2 && line.data[0] == ':') {
        read_step(reader, line);
        return;
    }
    if (bytes_equal(line, bytes_text("start"))) {
        uint16_t start = sketch_node(reader->sketch, SKETCH_START, line, SKETCH_NONE);
        add_open(reader, &reader->open, start, BYTES_NONE);
        return;
    }
    for (size_t i = 0; i < sizeof ends / sizeof ends[0]; i++) {
        if (bytes_equal(line, bytes_text(ends[i]))) {
            connect_open_ways(reader, &reader->open,
                              sketch_node(reader->sketch, SKETCH_END, line, SKETCH_NONE));
            reader->open.count = 0;
            return;
        }
    }
    if (sketch_take(&rest, "->")) { /* `-> label;` */
        size_t size = rest.size > 0 && rest.data[rest.size - 1] == ';' ? rest.size - 1 : rest.size;
        label_all(&reader->open, bytes_make(rest.data, size));
    } else if (!read_block(reader, line)) {
        sketch_skip_line(reader->sketch, number, line);
    }
}

void
sketch_read_activity(struct sketch *sketch, struct bytes diagram)
{
    struct reader *reader = arena_zalloc(sketch->arena, sizeof *reader);
    struct sketch_lines lines = {.text = diagram};
    bool begun = false, note = false;
    reader->sketch = sketch;
    for (struct bytes line; sketch_next_line(&lines, &line);) {
        struct bytes rest = line;
        bool starts = sketch_take(&rest, "@startuml");
        if (begun && sketch_take(&rest, "@enduml")) {
            return;
        }
        bool is_style = line.size == 0 || line.data[0] == '\'' || line.data[0] == '|' ||
                        line.data[0] == '!' || sketch_take(&rest, "title") ||
                        sketch_take(&rest, "skinparam") || sketch_take(&rest, "floating note");
        if (note || (begun && sketch_take(&rest, "note"))) {
            rest = line;
            note = !sketch_take(&rest, "end note") && memchr(line.data, ':', line.size) == NULL;
        } else if (begun && !is_style) {
            read_activity_line(reader, lines.number, line);
        }
        begun = begun || starts;
    }
}
