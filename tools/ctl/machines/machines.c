/* The commands `machine list`, `get`, `graph` and `import`. Thread: main. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "calls.h"
#include "cli/failures.h"
#include "cli/output.h"
#include "commands.h"
#include "diagrams/diagram.h"
#include "machine/machine.h"
#include "machines/definitions.h"
#include "program.h"
#include "tools/json.h"
#include "tools/picture.h"
#include "tools/results.h"

/* Returns one row for each version in the result of machine.list. */
static json_t *
list_versions(const struct qo_result *result)
{
    json_t *machines = json_of_key(result, "machines"), *rows = json_array();
    for (size_t i = 0; i < json_array_size(machines); i++) {
        json_t *machine = json_array_get(machines, i),
               *versions = json_object_get(machine, "versions");
        for (size_t j = 0; j < json_array_size(versions); j++) {
            json_t *row = json_pack("{s:O}", "machine", json_object_get(machine, "machine"));
            (void)json_object_update(row, json_array_get(versions, j));
            json_add(rows, row);
        }
    }
    json_decref(machines);
    return rows;
}

int
run_machine_list(struct ctl *ctl)
{
    static const struct table_column columns[] = {
        {"MACHINE", "machine", TABLE_PLAIN},
        {"VERSION", "version", TABLE_PLAIN},
        {"SINCE", "at", TABLE_TIME},
        {"CHECKSUM", "checksum", TABLE_PLAIN},
    };
    struct qo_request request = {.method = QO_METHOD_MACHINE_LIST};
    struct qo_result *result = ctl_call(ctl, &request);
    int status = ctl_check_result(ctl, result);
    if (status == EXIT_OK) {
        json_t *rows = list_versions(result);
        ctl_print_rows(ctl, rows, columns, sizeof columns / sizeof columns[0]);
        json_decref(rows);
    }
    qo_result_free(result);
    return status;
}

/* Fetches the machine that the command line names. Returns EXIT_OK, or another exit status after
 * printing the problem. After EXIT_OK, the caller frees `*result_out`, which owns
 * `*machine_out`. */
static int
fetch_machine(struct ctl *ctl, struct qo_result **result_out, const struct qo_machine **machine_out)
{
    struct qo_request request = {.method = QO_METHOD_MACHINE_GET,
                                 .machine = ctl->arguments[0],
                                 .machine_version = ctl->machine_version};
    struct qo_result *result = ctl_call(ctl, &request);
    int status = ctl_check_result(ctl, result);
    size_t count = 0;
    *machine_out = status == EXIT_OK ? qo_result_machines(result, &count) : NULL;
    if (status == EXIT_OK && count == 0) {
        fprintf(stderr, "quorderctl: the node has returned no machine; try again.\n");
        status = EXIT_ERROR;
    }
    if (status == EXIT_OK) {
        *result_out = result;
    } else {
        qo_result_free(result);
    }
    return status;
}

int
run_machine_get(struct ctl *ctl)
{
    struct qo_result *result = NULL;
    const struct qo_machine *machine = NULL;
    int status = fetch_machine(ctl, &result, &machine);
    if (status != EXIT_OK) {
        return status;
    }
    if (ctl->format == FORMAT_TABLE) {
        (void)fwrite(machine->source, 1, machine->source_size, stdout);
    } else {
        json_t *object = json_of_result(result);
        ctl_print_json(ctl, object);
        json_decref(object);
    }
    qo_result_free(result);
    return EXIT_OK;
}

/* Returns "order" for "plans/order.mmd", and "" for standard input. */
static struct bytes
get_base_name(const char *path)
{
    const char *slash = strrchr(path, '/');
    const char *name = strcmp(path, "-") == 0 ? "" : slash != NULL ? slash + 1 : path;
    const char *point = strrchr(name, '.');
    return bytes_make(name, point != NULL && point > name ? (size_t)(point - name) : strlen(name));
}

int
run_machine_import(struct ctl *ctl)
{
    const char *path = ctl->arguments[0];
    struct buf diagram = {0};
    struct buf definition = {0};
    struct machine_error error;
    int status = definition_read(path, ctl->encoding, &diagram) ? EXIT_OK : EXIT_ERROR;
    if (status == EXIT_OK &&
        !diagram_import(buf_bytes(&diagram), get_base_name(path), &definition, &error)) {
        fprintf(stderr, "%s:%u:%u: %s\n", path, error.line, error.column, error.why);
        status = EXIT_REFUSED;
    }
    if (status == EXIT_OK) {
        ctl_print_document(ctl, "source", buf_bytes(&definition));
    }
    buf_free(&diagram);
    buf_free(&definition);
    return status;
}

/* Runs Graphviz to convert a graph to SVG on standard output. Returns the exit status. */
static int
draw_svg(const struct ctl *ctl, struct bytes graph)
{
    char program[] = "dot", format[] = "-Tsvg";
    char *const words[] = {program, format, NULL};
    int status = 0;
    FILE *in = program_make_input(graph);
    int error =
        in == NULL || fflush(stdout) != 0 ? errno : program_run(ctl, words, in, NULL, &status);
    if (in != NULL) {
        (void)fclose(in);
    }
    if (error == ENOENT) {
        fprintf(stderr, "quorderctl: SVG requires Graphviz; install the package graphviz, or use "
                        "--format mermaid.\n");
    } else if (error != 0) {
        fprintf(stderr, "quorderctl: cannot run Graphviz (dot): %s.\n", strerror(error));
    } else if (status != 0) {
        fprintf(stderr, "quorderctl: Graphviz (dot) has failed.\n");
    }
    return error == 0 && status == 0 ? EXIT_OK : EXIT_ERROR;
}

static int
print_graph(const struct ctl *ctl, const char *path, struct bytes source)
{
    struct machine_findings findings;
    struct machine *machine = definition_open(source, NULL, &findings);
    struct buf graph = {0};
    if (machine == NULL) {
        definition_print_findings(path, &findings);
        return EXIT_REFUSED;
    }
    const char *format = ctl->graph_format != NULL   ? ctl->graph_format
                         : ctl->format == FORMAT_SVG ? "svg"
                                                     : "dot";
    int status = EXIT_OK;
    if (strcmp(format, "mermaid") == 0) {
        picture_mermaid(machine, &graph);
    } else {
        picture_dot(machine, &graph);
    }
    if (strcmp(format, "svg") == 0) {
        status = draw_svg(ctl, buf_bytes(&graph));
    } else {
        ctl_print_document(ctl, "graph", buf_bytes(&graph));
    }
    buf_free(&graph);
    machine_close(machine);
    return status;
}

int
run_machine_graph(struct ctl *ctl)
{
    const char *name = ctl->arguments[0];
    /* An argument with a slash is a path, because names of machines have no slash. */
    if (strcmp(name, "-") == 0 || strchr(name, '/') != NULL || access(name, F_OK) == 0) {
        struct buf source = {0};
        int status = definition_read(name, ctl->encoding, &source)
                         ? print_graph(ctl, name, buf_bytes(&source))
                         : EXIT_ERROR;
        buf_free(&source);
        return status;
    }
    struct qo_result *result = NULL;
    const struct qo_machine *machine = NULL;
    int status = fetch_machine(ctl, &result, &machine);
    if (status == EXIT_OK) {
        status = print_graph(ctl, name, bytes_make(machine->source, machine->source_size));
        qo_result_free(result);
    }
    return status;
}
