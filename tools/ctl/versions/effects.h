/*
 * effects: reports the effects that orders may refuse after an upload or a migration
 * (machine/links.h), and the sequence of migrations that avoids this.
 *
 * Thread: main.
 */
#ifndef CTL_VERSIONS_EFFECTS_H
#define CTL_VERSIONS_EFFECTS_H

#include "common/arena.h"
#include "versions/upload.h"

#include <stdio.h>

struct effect_faults {
    struct arena arena;
    struct effect_fault *first;
    bool is_uploaded; /* False for a plan. */
    /* The names of the machines, in the sequence in which to migrate them. Empty if the sequence
     * does not matter, and JSON null if every sequence has a fault. */
    json_t *sequence;
    json_t *changed; /* See sequence_find(). */
};

/* Finds the faults of the effects from and to the machines of the files, after upload_check(). */
void effects_check_upload(struct upload *upload, bool is_uploaded,
                          struct effect_faults *faults_out);
void effects_free(struct effect_faults *faults);

/* Adds the hazards `effect` of one machine of the files. A fault belongs to the receiver if that
 * has a file, and otherwise to the sender. */
void effects_add_hazards(const struct effect_faults *faults, struct bytes machine,
                         struct hazards *hazards);

/* Adds the hazards `effect` that the upload causes, for all machines. */
void effects_add_new_hazards(const struct effect_faults *faults, struct hazards *hazards);

/* Returns a version whose live orders may cause an effect on `receiver`, directly or through other
 * machines, or NULL. */
const struct machine *effects_find_live_sender(struct upload *upload,
                                               const struct machine *receiver);

/* Prints the sequence, if it matters. */
void effects_print_sequence(FILE *out, const struct effect_faults *faults);

/* These two print warnings for `machine migrate`, and need no files. The first is about the
 * machine's latest version, and the second about the orders that still have older versions. */
void effects_warn_before_migration(struct upload *cluster, struct bytes machine);
void effects_warn_after_migration(struct upload *cluster, struct bytes machine);

#endif
