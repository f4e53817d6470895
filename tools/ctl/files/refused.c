/* See refused.h. Thread: main. */
#include "files/refused.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#include "tables/operations.h"

enum { REPORTED_MAX = 10 }; /* The number of refused rows that are printed. */

bool
refused_open(struct refused_rows *rows, const struct ctl *ctl, struct records *records,
             const char *path)
{
    struct stat read;
    struct stat written;
    *rows = (struct refused_rows){.ctl = ctl, .records = records};
    if (ctl->refused_path == NULL) {
        return true;
    }
    if (stat(path, &read) == 0 && stat(ctl->refused_path, &written) == 0 &&
        read.st_dev == written.st_dev && read.st_ino == written.st_ino) {
        fprintf(stderr, "--refused: '%s' is the file to import; choose another one.\n",
                ctl->refused_path);
        return false;
    }
    rows->file = fopen(ctl->refused_path, "we");
    if (rows->file == NULL) {
        fprintf(stderr, "--refused: cannot write '%s': %s.\n", ctl->refused_path, strerror(errno));
        return false;
    }
    struct buf head = {0};
    records_put_head(records, &head);
    if (head.size > 0) { /* A JSON file has no header. */
        (void)fwrite(head.data, 1, head.size, rows->file);
    }
    buf_free(&head);
    return true;
}

void
refused_set_reason(struct record *record, const char *message)
{
    json_t *shortened = operations_shorten(message);
    const char *text = json_string_value(shortened);
    size_t size = strlen(text);
    (void)record_reject(record, "%.*s", (int)(size > 0 && text[size - 1] == '.' ? size - 1 : size),
                        text);
    json_decref(shortened);
}

void
refused_add(struct refused_rows *rows, const struct record *record)
{
    rows->count++;
    if (rows->count <= REPORTED_MAX) {
        fprintf(stderr, "line %llu: %s.\n", (unsigned long long)record->line, record->problem);
    }
    if (rows->count == REPORTED_MAX && rows->file == NULL) {
        fprintf(stderr, "Further refused lines are counted but not shown; add --refused FILE to "
                        "save them all.\n");
    }
    if (rows->file != NULL) {
        struct buf text = {0};
        records_put_refused(rows->records, record, &text);
        (void)fwrite(text.data, 1, text.size, rows->file);
        buf_free(&text);
    }
}

bool
refused_close(struct refused_rows *rows)
{
    bool fails = rows->file != NULL && (ferror(rows->file) != 0) + (fclose(rows->file) != 0) > 0;
    rows->file = NULL;
    if (fails) {
        fprintf(stderr, "--refused: '%s' is incomplete; check the free space on its disk.\n",
                rows->ctl->refused_path);
    }
    return !fails;
}
