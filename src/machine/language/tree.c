/* See tree.h. Thread: any. */
#include "tree.h"

#include <yaml.h>

#include "common/assert.h"
#include "common/limits.h"

struct builder {
    struct bytes source;
    struct arena *arena;
    struct machine_findings *findings;
    const struct node *root;
    /* Lists and maps that are not closed yet, outermost first. */
    struct node *open[QO_DEFINITION_NESTING_MAX];
    struct node *last[QO_DEFINITION_NESTING_MAX]; /* The last child of each. */
    bool wants_value[QO_DEFINITION_NESTING_MAX];  /* For a map: the next child is a value. */
    uint32_t depth;
    uint32_t documents;
    bool incomplete; /* A rejected node is missing from the tree. */
    /* The position that mark_offset() returned last, in characters and in bytes. The parser counts
     * characters, but errors need bytes. */
    size_t character, offset;
};

#define TREE_ERROR(b, at, ...) findings_error((b)->source, (at), (b)->findings, __VA_ARGS__)

bool
tree_has_odd_character(struct bytes source, const struct node *node,
                       struct machine_findings *findings)
{
    struct source_odd odd;
    size_t quote = node->plain ? 0 : 1;
    if (node->kind != NODE_TEXT ||
        !source_find_odd(source, node->at, node->at + quote + node->text.size, &odd)) {
        return false;
    }
    (void)findings_odd_character(source, &odd, findings);
    return true;
}

/* -- Building -------------------------------------------------------------------------------- */

/* Returns the byte offset of a libyaml mark, which counts characters. Marks arrive in nearly
 * ascending order. So the function starts from the previous mark, and scans the source about once
 * in total instead of once for each node. */
static size_t
mark_offset(struct builder *b, const yaml_mark_t *mark)
{
    while (b->character < mark->index && b->offset < b->source.size) {
        do {
            b->offset++;
        } while (b->offset < b->source.size && (b->source.data[b->offset] & 0xc0) == 0x80);
        b->character++;
    }
    while (b->character > mark->index && b->offset > 0) {
        do {
            b->offset--;
        } while (b->offset > 0 && (b->source.data[b->offset] & 0xc0) == 0x80);
        b->character--;
    }
    return b->offset;
}

/* Adds the node to the innermost list or map, or makes it the root. */
static void
attach_node(struct builder *b, struct node *node)
{
    if (b->depth == 0) {
        b->root = node;
        return;
    }
    uint32_t top = b->depth - 1;
    struct node *parent = b->open[top];
    bool is_key = parent->kind == NODE_MAP && !b->wants_value[top];
    if (is_key && node->kind != NODE_TEXT) {
        b->incomplete = true;
        (void)TREE_ERROR(b, node->at, "a key must be a string, not a list or a map");
    }
    if (is_key && node->plain && bytes_equal(node->text, bytes_text("<<"))) {
        (void)TREE_ERROR(b, node->at, "merge keys are not allowed: write the keys of `<<` out");
    }
    if (parent->kind == NODE_MAP) {
        b->wants_value[top] = is_key;
    }
    if (parent->kind == NODE_LIST || is_key) {
        parent->count++;
    }
    if (b->last[top] == NULL) {
        parent->first = node;
    } else {
        b->last[top]->next = node;
    }
    b->last[top] = node;
}

/* Whether the string has an opening bracket that is not closed, outside of double quotes. */
static bool
has_open_bracket(struct bytes text)
{
    int32_t depth = 0;
    bool quoted = false;
    for (size_t i = 0; i < text.size; i++) {
        quoted = quoted != (text.data[i] == '"');
        depth += quoted ? 0 : (text.data[i] == '(') - (text.data[i] == ')');
    }
    return depth > 0;
}

/* Inside `{}` or `[]`, a comma ends an unquoted value, so YAML cuts `min(fee, 500)` in two. Adds an
 * error if this has happened to `node`, which ends at offset `end`. */
static void
check_cut_expression(struct builder *b, const struct node *node, size_t end)
{
    const struct node *key = b->depth == 0 ? NULL : b->last[b->depth - 1];
    while (end < b->source.size && b->source.data[end] == ' ') {
        end++;
    }
    if (node->plain && key != NULL && b->wants_value[b->depth - 1] && end < b->source.size &&
        b->source.data[end] == ',' && has_open_bracket(node->text) &&
        !(b->depth == 1 && bytes_equal(key->text, bytes_text("description")))) {
        b->incomplete = true;
        (void)TREE_ERROR(b, node->at,
                         "YAML ends this expression at the comma: put single quotes around it, as "
                         "in 'min(fee, 500)', and close every bracket");
    }
}

static bool
add_node(struct builder *b, const yaml_event_t *event, enum node_kind kind, bool anchor, bool tag)
{
    struct node *node = arena_zalloc(b->arena, sizeof *node);
    node->kind = kind;
    node->at = mark_offset(b, &event->start_mark);
    if (anchor) {
        (void)TREE_ERROR(b, node->at, "anchors are not allowed: repeat the value where it is used");
    }
    if (tag) {
        (void)TREE_ERROR(b, node->at, "tags are not allowed: remove the word that starts with `!`");
    }
    if (kind == NODE_TEXT) {
        node->plain = event->data.scalar.style == YAML_PLAIN_SCALAR_STYLE;
        node->text =
            arena_copy(b->arena, bytes_make(event->data.scalar.value, event->data.scalar.length));
        check_cut_expression(b, node, mark_offset(b, &event->end_mark));
    }
    attach_node(b, node);
    if (kind != NODE_TEXT) {
        if (b->depth == QO_DEFINITION_NESTING_MAX) {
            return TREE_ERROR(b, node->at,
                              "lists and maps are nested too deeply: a definition needs at most "
                              "seven levels");
        }
        b->open[b->depth] = node;
        b->last[b->depth] = NULL;
        b->wants_value[b->depth] = false;
        b->depth++;
    }
    return true;
}

static bool
start_document(struct builder *b, const yaml_event_t *event)
{
    b->documents++;
    if (b->documents > 1) {
        return TREE_ERROR(b, mark_offset(b, &event->start_mark),
                          "a second document starts here: write one definition in each file");
    }
    if (event->data.document_start.tag_directives.start !=
        event->data.document_start.tag_directives.end) {
        (void)TREE_ERROR(b, mark_offset(b, &event->start_mark),
                         "tags are not allowed: remove the %%TAG line");
    }
    return true;
}

/* Adds an empty string in place of the alias, so that the rest can be read. */
static void
reject_alias(struct builder *b, const yaml_event_t *event)
{
    struct node *node = arena_zalloc(b->arena, sizeof *node);
    node->at = mark_offset(b, &event->start_mark);
    node->text = bytes_make("", 0);
    b->incomplete = true;
    (void)TREE_ERROR(b, node->at, "aliases are not allowed: repeat the value where it is used");
    attach_node(b, node);
}

/* Returns false if the rest of the source cannot be read. */
static bool
add_event(struct builder *b, const yaml_event_t *event)
{
    switch (event->type) {
    case YAML_DOCUMENT_START_EVENT:
        return start_document(b, event);
    case YAML_ALIAS_EVENT:
        reject_alias(b, event);
        return true;
    case YAML_SCALAR_EVENT:
        return add_node(b, event, NODE_TEXT, event->data.scalar.anchor != NULL,
                        event->data.scalar.tag != NULL);
    case YAML_SEQUENCE_START_EVENT:
        return add_node(b, event, NODE_LIST, event->data.sequence_start.anchor != NULL,
                        event->data.sequence_start.tag != NULL);
    case YAML_MAPPING_START_EVENT:
        return add_node(b, event, NODE_MAP, event->data.mapping_start.anchor != NULL,
                        event->data.mapping_start.tag != NULL);
    case YAML_SEQUENCE_END_EVENT:
    case YAML_MAPPING_END_EVENT:
        QO_ASSERT(b->depth > 0);
        b->depth--;
        return true;
    case YAML_NO_EVENT:
    case YAML_STREAM_START_EVENT:
    case YAML_STREAM_END_EVENT:
    case YAML_DOCUMENT_END_EVENT:
        return true;
    }
    return true;
}

/* -- Syntax errors --------------------------------------------------------------------------- */

/* Returns whether an operator at offset `at` follows a quoted string, as in `when: "a" = b`. This
 * is invalid YAML, because a quoted value ends at its closing quote. */
static bool
splits_expression(struct bytes source, size_t at)
{
    size_t before = at;
    while (before > 0 && source.data[before - 1] == ' ') {
        before--;
    }
    return before > 0 && before < at && at < source.size &&
           (source.data[before - 1] == '"' || source.data[before - 1] == '\'') &&
           (memchr("=!<>+-", source.data[at], 6) != NULL ||
            (source.size - at > 2 && memcmp(source.data + at, "in ", 3) == 0));
}

/* Returns whether offset `at` is the square bracket of `x in [A, B]`. Inside `{}` or `[]`, YAML
 * reads it as the start of a list. */
static bool
follows_in(struct bytes source, size_t at)
{
    size_t before = at;
    while (before > 0 && (source.data[before - 1] == ' ' || source.data[before - 1] == '\n')) {
        before--;
    }
    return at < source.size && source.data[at] == '[' && before >= 3 &&
           memcmp(source.data + before - 2, "in", 2) == 0 &&
           memchr(" )\"`", source.data[before - 3], 4) != NULL;
}

/* Returns the remedy for a problem of the parser at `at`; empty if none is known. */
static const char *
remedy_for(const struct builder *b, const yaml_parser_t *parser, const char *problem, size_t at)
{
    static const struct {
        const char *problem, *remedy;
    } table[] = {
        {"found character that cannot start any token",
         ": put quotes around a value that begins with it"},
        {"mapping values are not allowed",
         ": start all keys of a map in the same column, write a space after each colon, and put "
         "quotes around a value that contains a colon"},
        {"did not find expected key",
         ": start all keys of a map in the same column, and close every bracket and quote"},
        {"did not find expected <document start>", ": start all keys of a map in the same column"},
        {"could not find expected ':'", ": write a colon and a space after this key"},
        {"did not find expected node content", ": write a value here, or remove the extra comma"},
        {"did not find expected ','", ": separate entries with commas, and close every bracket"},
        {"found unexpected end of stream", ": close this quote"},
        {"found unknown escape character", ": double the backslash, or use single quotes"},
        {"did not find expected alphabetic or numeric character",
         ": put quotes around a value that begins with `*` or `&`"},
        {"control characters are not allowed", ": remove it, and save the file as UTF-8"},
        {"did not find expected whitespace", ": write `not` in place of `!` in a condition"},
    };
    if (at < b->source.size && b->source.data[at] == '\t') {
        return ": indent with spaces, not with tabs";
    }
    if (follows_in(b->source, at)) {
        return ": put single quotes around an expression with a square bracket, as in 'country in "
               "[DE, AT]'";
    }
    if (splits_expression(b->source, at)) {
        return ": put single quotes around an expression that begins with a quote";
    }
    if (b->source.size - at >= 3 && memcmp(b->source.data + at, "```", 3) == 0) {
        return ": remove the lines with ```, which belong to Markdown";
    }
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        if (strncmp(problem, table[i].problem, strlen(table[i].problem)) == 0) {
            return table[i].remedy;
        }
    }
    return parser->error == YAML_READER_ERROR ? ": save the file as UTF-8" : "";
}

/* Returns the offset of the cause of a syntax error. */
static size_t
blame_syntax(struct builder *b, const yaml_parser_t *parser)
{
    if (parser->error == YAML_READER_ERROR) { /* Invalid characters have no mark. */
        return parser->problem_offset;
    }
    size_t at = mark_offset(b, &parser->problem_mark);
    if (parser->context != NULL &&
        (at == b->source.size || strcmp(parser->context, "while scanning a simple key") == 0)) {
        /* The error is an unclosed bracket or quote, or a key without a colon. Point at its
         * start. */
        at = mark_offset(b, &parser->context_mark);
    }
    return at;
}

static void
report_syntax_error(struct builder *b, const yaml_parser_t *parser)
{
    if (parser->error == YAML_MEMORY_ERROR) {
        qo_fatal(FATAL_MEMORY, "out of memory while parsing a definition");
    }
    const char *problem = parser->problem == NULL ? "it cannot be read" : parser->problem;
    size_t at = blame_syntax(b, parser);
    struct source_odd odd;
    if (parser->error != YAML_READER_ERROR && source_blame_odd(b->source, at, &odd)) {
        (void)findings_odd_character(b->source, &odd, b->findings);
    } else {
        (void)TREE_ERROR(b, at, "invalid YAML: %s%s", problem, remedy_for(b, parser, problem, at));
    }
}

/* -- The whole source ------------------------------------------------------------------------ */

/* Returns false if some of the source could not be read. */
static bool
build_tree(struct builder *b, yaml_parser_t *parser)
{
    for (bool more = true; more;) {
        yaml_event_t event;
        if (yaml_parser_parse(parser, &event) == 0) {
            report_syntax_error(b, parser);
            return false;
        }
        bool added = add_event(b, &event);
        more = event.type != YAML_STREAM_END_EVENT;
        yaml_event_delete(&event);
        if (!added) {
            return false;
        }
    }
    QO_POST(b->depth == 0);
    return true;
}

const struct node *
tree_read(struct bytes source, struct arena *arena, struct machine_findings *findings)
{
    struct builder b = {.source = source, .arena = arena, .findings = findings};
    yaml_parser_t parser;
    if (yaml_parser_initialize(&parser) == 0) {
        qo_fatal(FATAL_MEMORY, "out of memory while parsing a definition");
    }
    /* Without this, the parser would guess the encoding, and might take UTF-8 for UTF-16. */
    yaml_parser_set_encoding(&parser, YAML_UTF8_ENCODING);
    static const uint8_t nothing[1];
    yaml_parser_set_input_string(&parser, source.data == NULL ? nothing : source.data, source.size);
    bool built = build_tree(&b, &parser);
    yaml_parser_delete(&parser);
    if (built && b.root == NULL) {
        (void)TREE_ERROR(&b, 0, "this definition is empty: begin with `machine: <name>`");
    }
    return built && !b.incomplete ? b.root : NULL;
}
