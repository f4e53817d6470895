/* See selection.h. Thread: main. */
#include "bulk/selection.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "tools/json.h"

enum { LINE_BYTES_MAX = (int)QO_MESSAGE_MAX };

static bool
parse_order(const char *text, struct selected_order *order_out)
{
    json_t *row = json_loads(text, JSON_ALLOW_NUL, NULL), *id = json_object_get(row, "id");
    json_int_t version = json_integer_at(row, "version");
    size_t size = json_string_length(id);
    bool is_valid =
        size > 0 && size <= QO_ID_MAX && strlen(json_string_value(id)) == size && version > 0;
    if (is_valid) {
        memcpy(order_out->id, json_string_value(id), size + 1);
        order_out->version = (uint64_t)version;
        order_out->created_at_us = json_integer_at(row, "created_at");
    }
    json_decref(row);
    return is_valid;
}

static void
report_read_error(struct selection *selection)
{
    fprintf(stderr, "--selection: cannot read '%s': %s.\n", selection->path, strerror(errno));
    selection->has_failed = true;
}

bool
selection_next(struct selection *selection, struct selected_order *order_out)
{
    char *text = selection->text;
    do {
        selection->line++;
        if (fgets(text, LINE_BYTES_MAX, selection->file) == NULL) {
            if (ferror(selection->file) != 0) {
                report_read_error(selection);
            }
            return false;
        }
    } while (text[strspn(text, " \t\r\n")] == '\0');
    selection->has_failed = !parse_order(text, order_out);
    if (selection->has_failed) {
        fprintf(stderr,
                "--selection: line %llu of '%s' is not a JSON object with `id` and `version`; "
                "create the file with `quorderctl order list ... --all -o jsonl`.\n",
                (unsigned long long)selection->line, selection->path);
    }
    return !selection->has_failed;
}

bool
selection_open(struct selection *selection, const char *path)
{
    *selection = (struct selection){.path = path, .text = mem_alloc(LINE_BYTES_MAX)};
    struct stat status;
    if (strcmp(path, "-") == 0 || (stat(path, &status) == 0 && !S_ISREG(status.st_mode))) {
        fprintf(stderr, "--selection must be a regular file, so that the preview and each run have "
                        "the same orders.\n");
        return false;
    }
    selection->file = fopen(path, "re");
    if (selection->file == NULL) {
        report_read_error(selection);
        return false;
    }
    for (struct selected_order order; selection_next(selection, &order);) {
        if (selection->count++ == 0) {
            selection->first = order;
        }
    }
    selection->line = 0;
    if (fseek(selection->file, 0, SEEK_SET) != 0) {
        report_read_error(selection);
    }
    return !selection->has_failed;
}

void
selection_close(struct selection *selection)
{
    if (selection->file != NULL) {
        (void)fclose(selection->file);
    }
    mem_free(selection->text);
}
