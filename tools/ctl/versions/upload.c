/* See upload.h. Thread: main. */
#include "versions/upload.h"

#include "calls.h"
#include "cli/failures.h"
#include "machine/lineage.h"
#include "machines/definitions.h"

#include <stdio.h>

static uint32_t
version_of_file(const struct upload_file *file)
{
    return file->machine == NULL ? 0 : machine_version(file->machine);
}

bool
upload_read(struct upload *upload, const struct ctl *ctl)
{
    *upload = (struct upload){
        .files = mem_zalloc((size_t)ctl->arguments_count * sizeof(struct upload_file *)),
        .unchecked = json_array()};
    bool is_read = true;
    while (is_read && upload->count < ctl->arguments_count) {
        struct upload_file *file = mem_zalloc(sizeof *file);
        file->path = ctl->arguments[upload->count];
        is_read = definition_read(file->path, ctl->encoding, &file->source);
        file->machine =
            is_read ? definition_open(buf_bytes(&file->source), NULL, &file->findings) : NULL;
        int at = upload->count++;
        for (; at > 0 && version_of_file(upload->files[at - 1]) > version_of_file(file); at--) {
            upload->files[at] = upload->files[at - 1];
        }
        upload->files[at] = file;
    }
    return is_read;
}

void
upload_free(struct upload *upload)
{
    for (int i = 0; i < upload->count; i++) {
        machine_close(upload->files[i]->machine);
        buf_free(&upload->files[i]->source);
        mem_free(upload->files[i]);
    }
    mem_free(upload->files);
    if (upload->catalog.registry != NULL) {
        catalog_close(&upload->catalog);
    }
    json_decref(upload->consumers);
    json_decref(upload->unchecked);
}

int
upload_check(struct upload *upload)
{
    struct ctl *ctl = upload->catalog.ctl;
    for (int i = 0; i < upload->count; i++) {
        const struct upload_file *file = upload->files[i];
        struct machine_error error = {
            .line = 1,
            .column = 1,
            .why = "`migrate` needs a higher cluster level: run quorderctl cluster upgrade."};
        if ((lineage_has_migration(file->machine) && !ctl_can_migrate(ctl)) ||
            !catalog_add(&upload->catalog, file->machine, buf_bytes(&file->source), &error)) {
            const struct qo_failure failure = {.code = QO_CODE_INVALID_MACHINE,
                                               .message =
                                                   "The definition does not fit the cluster.",
                                               .line = error.line,
                                               .column = error.column,
                                               .why = error.why};
            fprintf(stderr, "%s:%u:%u: %s\n", file->path, error.line, error.column, error.why);
            return ctl_report_failure(ctl, QO_OUTCOME_REFUSED, &failure, NULL);
        }
    }
    return EXIT_OK;
}

bool
upload_is_last(const struct upload *upload, int index)
{
    for (int i = index + 1; i < upload->count; i++) {
        if (bytes_equal(machine_name(upload->files[i]->machine),
                        machine_name(upload->files[index]->machine))) {
            return false;
        }
    }
    return true;
}
