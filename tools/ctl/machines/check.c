/*
 * The command `machine check`, which checks definitions without a server.
 *
 * All files are checked together, because some warnings concern machines that use each other.
 *
 * Thread: main.
 */
#include <stdio.h>

#include "cli/output.h"
#include "commands.h"
#include "common/clock.h"
#include "machine/lineage.h"
#include "machine/zones.h"
#include "machines/definitions.h"
#include "tools/json.h"

struct file {
    struct buf source;
    bool is_read;
    struct machine *machine; /* NULL if the definition has errors. */
    bool is_visited, is_misfit;
    struct machine_error misfit; /* Why the definition does not fit the version before. */
};

struct check {
    struct file *files;
    uint32_t count;
};

/* -- The other machines ---------------------------------------------------------------------- */

static const struct machine *
find_latest(void *context, struct bytes name)
{
    const struct check *check = context;
    const struct machine *latest = NULL;
    for (uint32_t i = 0; i < check->count; i++) {
        const struct machine *machine = check->files[i].machine;
        if (machine != NULL && bytes_equal(machine_name(machine), name) &&
            (latest == NULL || machine_version(machine) > machine_version(latest))) {
            latest = machine;
        }
    }
    return latest;
}

static uint64_t
count_no_orders(void *context, struct bytes name)
{
    (void)context;
    (void)name;
    return 0;
}

/* Links each file to the file with the version before, lower versions first. */
static void
link_versions(struct check *check)
{
    for (;;) {
        struct file *next = NULL;
        for (struct file *file = check->files; file < check->files + check->count; file++) {
            if (file->machine != NULL && !file->is_visited &&
                (next == NULL || machine_version(file->machine) < machine_version(next->machine))) {
                next = file;
            }
        }
        if (next == NULL) {
            return;
        }
        next->is_visited = true;
        for (const struct file *file = check->files; file < check->files + check->count; file++) {
            if (file->is_visited && !file->is_misfit &&
                bytes_equal(machine_name(file->machine), machine_name(next->machine)) &&
                machine_version(file->machine) + 1 == machine_version(next->machine)) {
                next->is_misfit = !lineage_link(next->machine, file->machine, &next->misfit);
                break;
            }
        }
    }
}

/* -- Results --------------------------------------------------------------------------------- */

static void
add_row(json_t *rows, const char *path, const struct machine *machine,
        const struct machine_findings *findings)
{
    json_t *row = json_object();
    json_set(row, "file", json_text(path));
    json_set(row, "machine", json_bytes(machine_name(machine)));
    json_set(row, "version", json_natural(machine_version(machine)));
    json_set(row, "states", json_natural(machine_state_count(machine)));
    json_set(row, "events", json_natural(machine_event_count(machine)));
    json_set(row, "attributes", json_natural(machine_attribute_count(machine)));
    json_set(row, "checksum", json_text(machine_checksum(machine)));
    if (findings->warnings_count > 0) {
        json_set(row, "warnings", definition_warnings(findings));
    }
    json_add(rows, row);
}

static void
print_rows(const struct ctl *ctl, json_t *rows)
{
    static const struct table_column columns[] = {
        {"FILE", "file", TABLE_PLAIN},         {"MACHINE", "machine", TABLE_PLAIN},
        {"VERSION", "version", TABLE_PLAIN},   {"STATES", "states", TABLE_PLAIN},
        {"EVENTS", "events", TABLE_PLAIN},     {"ATTRIBUTES", "attributes", TABLE_PLAIN},
        {"CHECKSUM", "checksum", TABLE_PLAIN},
    };
    if (json_array_size(rows) > 0) {
        ctl_print_rows(ctl, rows, columns, sizeof columns / sizeof columns[0]);
    }
}

/* -- The command ----------------------------------------------------------------------------- */

static void
read_files(struct check *check, const struct ctl *ctl)
{
    /* The errors and warnings of this first pass are not printed. run_machine_check() checks each
     * file again when all machines are known, because some warnings need the other machines. */
    struct machine_findings unused;
    check->count = (uint32_t)ctl->arguments_count;
    check->files = mem_zalloc(check->count * sizeof *check->files);
    for (uint32_t i = 0; i < check->count; i++) {
        struct file *file = &check->files[i];
        file->is_read = definition_read(ctl->arguments[i], ctl->encoding, &file->source);
        if (file->is_read) {
            file->machine = definition_open(buf_bytes(&file->source), NULL, &unused);
        }
    }
}

int
run_machine_check(struct ctl *ctl)
{
    struct check check;
    const struct machine_others others = {
        .find = find_latest, .live = count_no_orders, .context = &check};
    json_t *rows = json_array();
    int status = EXIT_OK;
    read_files(&check, ctl);
    link_versions(&check);
    for (uint32_t i = 0; i < check.count; i++) {
        struct machine_findings findings;
        const struct file *file = &check.files[i];
        if (!file->is_read) {
            status = EXIT_ERROR;
            continue;
        }
        machine_close(definition_open_with_zones(buf_bytes(&file->source), &others, &findings));
        if (file->machine != NULL) {
            zones_warn_of_holidays(file->machine, buf_bytes(&file->source), clock_wall_us(),
                                   &findings);
        }
        if (file->is_misfit) {
            findings.errors[findings.errors_count++] = file->misfit;
        }
        definition_print_findings(ctl->arguments[i], &findings);
        if (findings.errors_count == 0) {
            add_row(rows, ctl->arguments[i], file->machine, &findings);
        } else if (status == EXIT_OK) {
            status = EXIT_REFUSED;
        }
    }
    print_rows(ctl, rows);
    json_decref(rows);
    for (uint32_t i = 0; i < check.count; i++) {
        machine_close(check.files[i].machine);
        buf_free(&check.files[i].source);
    }
    mem_free(check.files);
    return status;
}
