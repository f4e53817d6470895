/* See definitions.h. Thread: main. */
#include "machines/definitions.h"

#include <stdio.h>

#include "common/assert.h"
#include "common/source.h"
#include "machine/zones.h"
#include "tools/input.h"
#include "tools/json.h"

/* The largest file that is read. It exceeds the size limit of a definition on purpose, so that an
 * oversized definition reaches the compiler, whose error states the real limit. */
enum { SOURCE_MAX = 1024 * 1024 };

bool
definition_read(const char *path, const char *encoding, struct buf *out)
{
    char why[INPUT_WHY_SIZE];
    struct input *input = input_open(path, encoding, why);
    bool is_read = input != NULL && input_read_all(input, SOURCE_MAX, out);
    if (input != NULL && !is_read) {
        (void)snprintf(why, sizeof why, "%s", input_failure(input));
    } else if (is_read && out->size > SOURCE_MAX) {
        (void)snprintf(why, sizeof why, "is too large (limit %d bytes)", SOURCE_MAX);
        is_read = false;
    }
    if (!is_read) {
        fprintf(stderr, "quorderctl: '%s' %s.\n", path, why);
    }
    input_close(input);
    source_blank_fences(out->data, out->size);
    return is_read;
}

static struct machine *
open_source(struct bytes source, const struct machine_others *others, bool needs_zones,
            struct machine_findings *findings)
{
    struct buf compiled = {0};
    struct machine *machine = NULL;
    if (machine_check(source, others, &compiled, findings) == QO_OK && needs_zones) {
        findings->errors_count = !zones_append_local(source, &compiled, &findings->errors[0]);
    }
    if (findings->errors_count == 0) {
        machine = machine_open(buf_bytes(&compiled));
        QO_ASSERT(machine != NULL);
    }
    buf_free(&compiled);
    return machine;
}

struct machine *
definition_open(struct bytes source, const struct machine_others *others,
                struct machine_findings *findings_out)
{
    return open_source(source, others, false, findings_out);
}

struct machine *
definition_open_with_zones(struct bytes source, const struct machine_others *others,
                           struct machine_findings *findings_out)
{
    return open_source(source, others, true, findings_out);
}

void
definition_print_findings(const char *path, const struct machine_findings *findings)
{
    for (uint32_t i = 0; i < findings->errors_count; i++) {
        const struct machine_error *error = &findings->errors[i];
        fprintf(stderr, "%s:%u:%u: %s\n", path, error->line, error->column, error->why);
    }
    for (uint32_t i = 0; i < findings->warnings_count; i++) {
        const struct machine_error *warning = &findings->warnings[i];
        fprintf(stderr, "%s:%u:%u: warning: %s\n", path, warning->line, warning->column,
                warning->why);
    }
    if (findings->more) {
        fprintf(stderr, "%s: there are more errors or warnings; fix these first.\n", path);
    }
}

json_t *
definition_warnings(const struct machine_findings *findings)
{
    json_t *warnings = json_array();
    for (uint32_t i = 0; i < findings->warnings_count; i++) {
        json_t *warning = json_object();
        json_set(warning, "line", json_natural(findings->warnings[i].line));
        json_set(warning, "column", json_natural(findings->warnings[i].column));
        json_set(warning, "why", json_text(findings->warnings[i].why));
        json_add(warnings, warning);
    }
    return warnings;
}
