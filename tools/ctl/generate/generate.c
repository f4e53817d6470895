/*
 * The command `machine generate`, which writes types and functions for definitions.
 *
 * model.c describes each machine, one of four languages writes the files into memory (writer.h),
 * and folder.c stores them.
 *
 * Thread: main.
 */
#include <stdio.h>
#include <stdlib.h>

#include "cli/output.h"
#include "commands.h"
#include "generate/folder.h"
#include "machines/definitions.h"

struct source {
    const char *path;
    struct machine *machine;
};

/* Returns the language of --language, or NULL after printing a problem with the options. */
static const struct language *
check_options(const struct ctl *ctl)
{
    const struct language *const languages[] = {&language_go, &language_java, &language_typescript,
                                                &language_python};
    const struct language *language = NULL;
    for (size_t i = 0; ctl->language != NULL && i < sizeof languages / sizeof languages[0]; i++) {
        language = strcmp(ctl->language, languages[i]->name) == 0 ? languages[i] : language;
    }
    if (ctl->language == NULL) {
        fprintf(stderr, "machine generate needs --language: go, java, typescript or python.\n");
    } else if (language == NULL) {
        fprintf(stderr, "--language must be go, java, typescript or python, not '%s'.\n",
                ctl->language);
    } else if (ctl->out == NULL || ctl->out[0] == '\0') {
        fprintf(stderr, "machine generate needs --out, the folder for the generated files.\n");
    } else if (ctl->package != NULL && language->accepts_package != NULL &&
               !language->accepts_package(ctl->package)) {
        fprintf(stderr, "--package must be the name of a %s package, such as %s, not '%s'.\n",
                language->name, language->package_example, ctl->package);
    } else {
        return language;
    }
    return NULL;
}

static int
read_sources(const struct ctl *ctl, struct source *sources)
{
    int status = EXIT_OK;
    for (int i = 0; i < ctl->arguments_count; i++) {
        struct buf text = {0};
        struct machine_findings findings;
        sources[i].path = ctl->arguments[i];
        if (!definition_read(sources[i].path, ctl->encoding, &text)) {
            status = EXIT_ERROR;
        } else {
            sources[i].machine = definition_open(buf_bytes(&text), NULL, &findings);
            if (sources[i].machine == NULL) {
                definition_print_findings(sources[i].path, &findings);
                status = status == EXIT_OK ? EXIT_REFUSED : status;
            }
        }
        buf_free(&text);
    }
    return status;
}

/* Sorts by name, and then by version. */
static int
compare_sources(const void *left, const void *right)
{
    const struct machine *a = ((const struct source *)left)->machine;
    const struct machine *b = ((const struct source *)right)->machine;
    int by_name = bytes_compare(machine_name(a), machine_name(b));
    return by_name != 0 ? by_name
                        : (machine_version(a) > machine_version(b)) -
                              (machine_version(a) < machine_version(b));
}

/* Groups the versions by machine. The groups point into `sorted_out`. Returns their number, or 0
 * after printing an error. */
static uint32_t
group_versions(struct source *sources, uint32_t count, const struct machine **sorted_out,
               struct model_versions *groups_out)
{
    uint32_t selected = 0;
    qsort(sources, count, sizeof *sources, compare_sources);
    for (uint32_t i = 0; i < count; i++) {
        struct machine *machine = sources[i].machine;
        if (i == 0 || !bytes_equal(machine_name(machine), machine_name(sources[i - 1].machine))) {
            groups_out[selected++].items = sorted_out;
        }
        if (i == 0 || compare_sources(&sources[i - 1], &sources[i]) != 0) {
            *sorted_out++ = machine;
            groups_out[selected - 1].count++;
        } else if (strcmp(machine_checksum(machine), machine_checksum(sources[i - 1].machine)) !=
                   0) {
            fprintf(stderr,
                    "quorderctl: '%s' and '%s' are different definitions of version %u of the "
                    "machine '%.*s'; give one of them a new version.\n",
                    sources[i - 1].path, sources[i].path, machine_version(machine),
                    BYTES_FORMAT(machine_name(machine)));
            return 0;
        }
    }
    return selected;
}

/* A cluster's first version of a machine can have any number, so a gap alone deserves no note. */
static void
report_missing_versions(const struct writer *writer)
{
    for (const struct model *model = writer->models; model < writer->models + writer->models_count;
         model++) {
        if (model->oldest_version > 1 && model_has_renames(model)) {
            fprintf(
                stderr,
                "Note: version %u of '%s' is missing or is incompatible with the next one, so the "
                "code cannot follow renames in older orders. Name the files of all versions.\n",
                model->oldest_version, model->name);
        }
    }
}

static int
generate_files(const struct ctl *ctl, const struct language *language,
               const struct model_versions *machines, uint32_t count)
{
    static const struct table_column columns[] = {{"FILE", "file", TABLE_PLAIN},
                                                  {"STATUS", "status", TABLE_PLAIN}};
    struct writer writer = {.language = language,
                            .package = ctl->package != NULL ? ctl->package : "machines"};
    json_t *rows = json_array();
    writer_open(&writer, machines, count);
    report_missing_versions(&writer);
    language->write(&writer);
    bool is_done = ctl->given[KEY_CHECK] ? folder_check(&writer, ctl->out, rows)
                                         : folder_update(&writer, ctl->out, rows);
    if (json_array_size(rows) > 0) {
        ctl_print_rows(ctl, rows, columns, sizeof columns / sizeof columns[0]);
    }
    json_decref(rows);
    writer_close(&writer);
    return is_done ? EXIT_OK : EXIT_ERROR;
}

int
run_machine_generate(struct ctl *ctl)
{
    const struct language *language = check_options(ctl);
    if (language == NULL) {
        return EXIT_USAGE;
    }
    uint32_t count = (uint32_t)ctl->arguments_count;
    struct source *sources = mem_zalloc(count * sizeof *sources);
    const struct machine **sorted = (const struct machine **)mem_zalloc(count * sizeof *sorted);
    struct model_versions *groups = mem_zalloc(count * sizeof *groups);
    int status = read_sources(ctl, sources);
    if (status == EXIT_OK) {
        uint32_t selected = group_versions(sources, count, sorted, groups);
        status = selected > 0 ? generate_files(ctl, language, groups, selected) : EXIT_REFUSED;
    }
    for (uint32_t i = 0; i < count; i++) {
        machine_close(sources[i].machine);
    }
    mem_free(groups);
    mem_free((void *)sorted);
    mem_free(sources);
    return status;
}
