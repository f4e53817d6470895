/* See output.h. Thread: main; `feed tail` prints on libquorder's thread while main waits. */
#include "cli/output.h"

#include <errno.h>
#include <stdlib.h>

#include "tools/json.h"
#include "tools/yaml.h"

static int output_error;

bool
ctl_flush_output(void)
{
    if (output_error == 0 && (fflush(stdout) != 0 || ferror(stdout) != 0)) {
        output_error = errno != 0 ? errno : EIO;
    }
    return output_error == 0;
}

int
ctl_output_error(void)
{
    return output_error;
}

void
ctl_print_json(const struct ctl *ctl, json_t *value)
{
    if (ctl->format == FORMAT_YAML) {
        struct buf yaml = {0};
        yaml_put(&yaml, value);
        (void)fwrite(yaml.data, 1, yaml.size, stdout);
        buf_free(&yaml);
        return;
    }
    char *text = json_print(value, ctl->format == FORMAT_JSON ? JSON_INDENT(2) : JSON_COMPACT);
    puts(text);
    free(text);
}

void
ctl_print_rows(const struct ctl *ctl, json_t *rows, const struct table_column *columns,
               uint32_t count)
{
    switch (ctl->format) {
    case FORMAT_TABLE:
        table_print(stdout, rows, columns, count);
        break;
    case FORMAT_JSON:
    case FORMAT_YAML:
    case FORMAT_SVG:
        ctl_print_json(ctl, rows);
        break;
    case FORMAT_JSONL:
        for (size_t i = 0; i < json_array_size(rows); i++) {
            ctl_print_json(ctl, json_array_get(rows, i));
        }
        break;
    }
}

void
ctl_print_object(const struct ctl *ctl, json_t *object, const struct table_column *columns,
                 uint32_t count)
{
    if (ctl->format == FORMAT_TABLE) {
        table_object(stdout, object, columns, count);
    } else {
        ctl_print_json(ctl, object);
    }
}

void
ctl_print_document(const struct ctl *ctl, const char *key, struct bytes document)
{
    if (ctl->format != FORMAT_JSON && ctl->format != FORMAT_JSONL) {
        (void)fwrite(document.data, 1, document.size, stdout);
        return;
    }
    json_t *object = json_object();
    json_set(object, key, json_stringn_nocheck((const char *)document.data, document.size));
    ctl_print_json(ctl, object);
    json_decref(object);
}
