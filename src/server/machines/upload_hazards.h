/*
 * upload_hazards: finds the consequences of an upload for orders that keep their version. These
 * follow the `owners`, `keep`, `forget` and `personal` of the latest version, and are searched by
 * its attributes.
 *
 * Thread: reader.
 */
#ifndef SERVER_MACHINES_UPLOAD_HAZARDS_H
#define SERVER_MACHINES_UPLOAD_HAZARDS_H

#include "apply/hazards.h"
#include "store/registry.h"
#include "store/store.h"

struct upload {
    const struct definition *stored;
    const struct machine *target;
    /* Data before these seqs becomes due. They are 0 if the upload makes nothing due. */
    uint64_t removed_before, forgotten_before;
    struct bytes erased[QO_DECLARED_ATTRIBUTES_MAX]; /* The attributes that `forget` then erases. */
    struct bytes
        lost[QO_DECLARED_ATTRIBUTES_MAX]; /* Indexed attributes that `target` does not have. */
    uint32_t erased_count, lost_count;
};

/* Compares the latest stored version with `target`, which is the same or a linked later one. */
void upload_begin(struct upload *upload, struct store_view *view, const struct definition *stored,
                  const struct machine *target, int64_t now);

/* Reports whether the upload can have a hazard for an ended order. This depends only on the
 * definitions, so that all pages of a plan agree. */
bool upload_affects_ended(const struct upload *upload);

void upload_check_order(const struct upload *upload, struct bytes id,
                        const struct order_record *record, bool has_ended, struct hazards *hazards);

/* Adds a hazard if events become due for removal, which also concerns live orders. */
void upload_check_events(const struct upload *upload, struct store_view *view,
                         struct hazards *hazards);

#endif
