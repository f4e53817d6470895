/* See machine/machine.h: compiles the source of a definition. Thread: any except the server's event
 * loop, because compiling takes milliseconds. */
#include <stdlib.h>

#include "checks/check.h"
#include "common/source.h"
#include "language/draft.h"
#include "machine/diagram.h"
#include "machine/machine.h"

/* Appends the compiled form. If it is too large, adds an error and returns false. The source has
 * its own size limit, so only a definition with expressions can become too large: a number in an
 * expression can take more bytes when compiled than in the source. */
static bool
encode_draft(struct draft *draft, struct buf *compiled_out)
{
    size_t start = compiled_out->size;
    draft_finish(draft);
    definition_encode(compiled_out, &draft->definition);
    struct bytes compiled = bytes_make(compiled_out->data + start, compiled_out->size - start);
    if (compiled.size > QO_COMPILED_MAX) {
        compiled_out->size = start;
        return findings_error(draft->source, 0, draft->findings,
                              "this definition has %zu bytes when compiled, but at most %u are "
                              "allowed: use fewer expressions",
                              compiled.size, QO_COMPILED_MAX);
    }
    /* Every node must be able to open the compiled form. If it is invalid, this assertion stops
     * only the node that compiles, before the others receive the definition. */
    struct machine *machine = machine_open(compiled);
    QO_POST(machine != NULL);
    machine_close(machine);
    return true;
}

/* Reports whether a line of the source begins with `machine:`. */
static bool
names_a_machine(struct bytes source)
{
    const struct bytes key = bytes_text("machine:");
    for (size_t at = 0; at + key.size <= source.size; at++) {
        if ((at == 0 || source.data[at - 1] == '\n') &&
            bytes_equal(bytes_make(source.data + at, key.size), key)) {
            return true;
        }
    }
    return false;
}

/* If the source is a diagram (machine/diagram.h) instead of a definition, replaces all errors by
 * one that says so. A definition keeps its errors, even if its description contains a diagram. */
static void
recognise_diagram(struct bytes source, struct machine_findings *findings)
{
    size_t at = 0;
    bool imports = false;
    const char *kind = machine_diagram_kind(source, &at, &imports);
    if (kind != NULL && !names_a_machine(source_without_mark(source))) {
        *findings = (struct machine_findings){.errors_count = 0};
        (void)findings_error(source, at, findings, "this is %s, not a definition%s", kind,
                             imports ? ": convert it with `quorderctl machine import`" : "");
    }
}

/* Compiles the source, and leaves the findings in the order in which they were added. */
static enum qo_error
compile_source(struct bytes source, const struct machine_others *others, struct buf *compiled_out,
               struct machine_findings *findings)
{
    struct arena arena = {0};
    struct draft draft = {
        .source = source, .arena = &arena, .findings = findings, .others = others};
    *findings = (struct machine_findings){.errors_count = 0};
    if (source.size > QO_DEFINITION_SOURCE_MAX) {
        (void)findings_error(source, 0, findings, "this definition has %zu bytes: use at most %u",
                             source.size, QO_DEFINITION_SOURCE_MAX);
    } else {
        draft.source = source_without_mark(source);
        const struct node *root = tree_read(draft.source, &arena, findings);
        if (root != NULL && draft_read(&draft, root)) {
            draft_check(&draft);
        } else {
            QO_ASSERT(findings->errors_count > 0); /* An incomplete draft is never encoded. */
        }
    }
    bool valid = findings->errors_count == 0;
    if (!valid) {
        recognise_diagram(source, findings);
    }
    size_t start = compiled_out->size;
    valid = valid && encode_draft(&draft, compiled_out);
    if (valid && others != NULL) {
        draft_check_others(&draft,
                           bytes_make(compiled_out->data + start, compiled_out->size - start));
    }
    definition_free(&draft.definition);
    arena_free(&arena);
    return valid ? QO_OK : QO_INVALID_MACHINE;
}

enum qo_error
machine_compile(struct bytes source, struct buf *compiled_out, struct machine_error *error_out)
{
    struct machine_findings findings;
    enum qo_error error = compile_source(source, NULL, compiled_out, &findings);
    if (error != QO_OK) {
        *error_out = findings.errors[0];
        QO_POST(error_out->line > 0 && error_out->column > 0 && error_out->why[0] != '\0');
    }
    return error;
}

static int
compare_places(const void *a, const void *b)
{
    const struct machine_error *one = a, *other = b;
    return one->line != other->line ? (one->line < other->line ? -1 : 1)
                                    : (one->column > other->column) - (one->column < other->column);
}

enum qo_error
machine_check(struct bytes source, const struct machine_others *others, struct buf *compiled_out,
              struct machine_findings *findings_out)
{
    enum qo_error error = compile_source(source, others, compiled_out, findings_out);
    qsort(findings_out->errors, findings_out->errors_count, sizeof findings_out->errors[0],
          compare_places);
    qsort(findings_out->warnings, findings_out->warnings_count, sizeof findings_out->warnings[0],
          compare_places);
    return error;
}
