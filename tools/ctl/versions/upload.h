/*
 * upload: the files of `machine plan` and `machine put`, and those of their hazards that need no
 * scan of the orders.
 *
 * Thread: main.
 */
#ifndef CTL_VERSIONS_UPLOAD_H
#define CTL_VERSIONS_UPLOAD_H

#include "apply/hazards.h"
#include "versions/catalog.h"

struct upload_file {
    const char *path;
    struct buf source;
    struct machine *machine; /* NULL if quorderctl finds errors. */
    struct machine_findings findings;
};

struct upload {
    /* Sorted by version, because the cluster accepts only the next version of a machine. Files with
     * errors come first. */
    struct upload_file **files;
    int count;
    struct catalog catalog; /* The caller opens it. */
    json_t *consumers;      /* NULL until they are needed. */
    json_t *unchecked;      /* Sentences about the checks that were not possible. */
};

/* Reads and compiles the command's arguments. Returns false after printing why one is unreadable.
 * Free the upload in both cases. */
bool upload_read(struct upload *upload, const struct ctl *ctl);
void upload_free(struct upload *upload);

/* Adds all files, which must have no errors, to the catalog. Returns the exit status, after
 * reporting a file that the cluster would refuse. */
int upload_check(struct upload *upload);

/* Replaces the findings of the file by those of a compiler that knows the catalog. They omit the
 * effects of other machines, which effects.h checks. Call it after upload_check(). */
void upload_find_warnings(struct upload *upload, struct upload_file *file);

/* Adds a sentence to `unchecked` if the latest version has unsafe changes for orders of `old`. */
void upload_note_changed_rules(struct upload *upload, const struct machine *old);
void upload_print_unchecked(const struct upload *upload);

/* Reports whether a JSON array of strings has the name. */
bool upload_lists_name(const json_t *names, struct bytes name);

/* Reports whether no later file belongs to the same machine. The following functions are for these
 * files, after upload_check(). */
bool upload_is_last(const struct upload *upload, int index);

/* Reports whether the file is later than the latest `stored` version, which may be NULL. */
bool upload_is_new(const struct upload_file *file, const struct machine *stored);

/* Adds the hazards that the file has by itself. */
void upload_add_flaws(const struct upload_file *file, struct hazards *hazards);

/* Adds the hazards `outdated` and `consumer`, and new roles of owners. */
void upload_find_hazards(struct upload *upload, const struct machine *machine,
                         struct hazards *hazards);

/* Adds the hazards `owners` and `erasure` that orders may have. machine.plan counts them instead.
 */
void upload_guess_hazards(const struct upload *upload, const struct machine *machine,
                          struct hazards *hazards);

/* Adds the hazards of which machine.put itself warns: removed roles of owners. */
void upload_predict_warnings(const struct upload *upload, const struct machine *machine,
                             struct hazards *hazards);

/* Prints the hazards `consumer` that remain from the uploads after a stored version. They
 * reach its orders only when these are migrated. Needs no files. */
void upload_warn_of_migration(struct upload *upload, struct bytes machine, uint32_t version);

#endif
