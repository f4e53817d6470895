/* See upload_hazards.h. Thread: reader. */
#include "machines/upload_hazards.h"

#include "apply/personal.h"
#include "common/arena.h"
#include "common/attributes.h"
#include "machine/changes.h"
#include "machine/lineage.h"
#include "machine/owners.h"
#include "store/keep.h"

/* Lists all personal attributes, or only those that the upload makes personal. */
static void
list_erased(struct upload *upload, const struct registry *registry, bool only_new)
{
    struct arena arena = {0};
    const struct machine *target = upload->target;
    const struct personal known =
        personal_list(registry, REGISTRY_PUBLISHED, upload->stored->machine_number, &arena);
    for (uint32_t i = 0; !only_new && i < known.count; i++) {
        upload->erased[upload->erased_count++] = known.names[i];
    }
    for (uint16_t i = 0;
         i < machine_attribute_count(target) && upload->erased_count < QO_DECLARED_ATTRIBUTES_MAX;
         i++) {
        struct bytes name = machine_attribute_name(target, i);
        int32_t old = lineage_find(target, LINEAGE_ATTRIBUTE, upload->stored->machine, name);
        name = old < 0 ? name : machine_attribute_name(upload->stored->machine, (uint16_t)old);
        if (machine_attribute_personal(target, i) && !personal_has(&known, name)) {
            upload->erased[upload->erased_count++] = name;
        }
    }
    arena_free(&arena);
}

void
upload_begin(struct upload *upload, struct store_view *view, const struct definition *stored,
             const struct machine *target, int64_t now)
{
    const struct machine *before = stored->machine;
    uint64_t first = keep_first(store_view_keep(view), stored->machine_number);
    struct bytes text;
    int64_t oldest = 0;
    int64_t keep_us = machine_keep(target, &text);
    int64_t forget_us = machine_forget(target, &text);
    *upload = (struct upload){.stored = stored, .target = target};
    if (period_is_shorter(keep_us, machine_keep(before, &text))) {
        upload->removed_before = keep_find_time(view, first, now - keep_us, &oldest);
    }
    if (forget_us > 0) {
        upload->forgotten_before = keep_find_time(view, first, now - forget_us, &oldest);
        list_erased(upload, store_registry(store_view_store(view)),
                    !period_is_shorter(forget_us, machine_forget(before, &text)));
    }

    /* An index stays when a later version no longer declares it. */
    for (uint32_t i = 0; i < atomic_load(&stored->indexes->count); i++) {
        struct bytes name = stored->indexes->items[i].name;
        if (lineage_find(target, LINEAGE_ATTRIBUTE, before, name) >= 0 &&
            lineage_find(target, LINEAGE_ATTRIBUTE, target, name) < 0) {
            upload->lost[upload->lost_count++] = lineage_last_name(before, LINEAGE_ATTRIBUTE, name);
        }
    }
}

bool
upload_affects_ended(const struct upload *upload)
{
    const struct machine *before = upload->stored->machine;
    return upload->lost_count > 0 || upload->erased_count > 0 ||
           changes_affect_owners(before, upload->target) ||
           changes_affect_retention(before, upload->target);
}

static bool
has_value(const struct upload *upload, const struct order_record *record, struct bytes name)
{
    struct attribute found;
    return attributes_find(record->attributes,
                           lineage_name_in(upload->target, record->attributes, name), &found);
}

static void
check_ownership(const struct upload *upload, struct owned_order order, struct hazards *hazards)
{
    const struct machine *before = upload->stored->machine;
    struct bytes name;
    for (uint32_t role = 0; (name = owners_role_name(before, role)).data != NULL; role++) {
        struct bytes actor = owners_actor(before, role, order);
        int32_t same = owners_find_role(upload->target, name);
        if (actor.size > 0 &&
            (same < 0 ||
             !bytes_equal(actor, owners_actor(upload->target, (uint32_t)same, order)))) {
            hazards_add(hazards, HAZARD_OWNERS, "the owner `%.*s` loses the order",
                        BYTES_FORMAT(name));
        }
    }
}

void
upload_check_order(const struct upload *upload, struct bytes id, const struct order_record *record,
                   bool has_ended, struct hazards *hazards)
{
    check_ownership(upload, (struct owned_order){id, record->attributes}, hazards);
    for (uint32_t i = 0; i < upload->lost_count; i++) {
        if (has_value(upload, record, upload->lost[i])) {
            hazards_add(hazards, HAZARD_ERASURE,
                        "the indexed `%.*s` is gone without a rename, so a search for a person can "
                        "miss the order",
                        BYTES_FORMAT(upload->lost[i]));
        }
    }
    if (has_ended && record->entered_seq < upload->removed_before) {
        hazards_add(hazards, HAZARD_RETENTION, "the shorter `keep` removes the ended order");
    } else if (has_ended && record->entered_seq < upload->forgotten_before) {
        for (uint32_t i = 0; i < upload->erased_count; i++) {
            if (has_value(upload, record, upload->erased[i])) {
                hazards_add(hazards, HAZARD_RETENTION,
                            "`forget` erases personal data of the ended order");
            }
        }
    }
}

void
upload_check_events(const struct upload *upload, struct store_view *view, struct hazards *hazards)
{
    uint16_t machine = upload->stored->machine_number;
    uint64_t from = keep_first(store_view_keep(view), machine);
    uint32_t looks = QO_KEEP_LOOK_MAX;
    if (from < upload->removed_before &&
        (keep_find_oldest(view, machine, &from, upload->removed_before, &looks) != INT64_MAX ||
         looks == 0)) {
        hazards_add(hazards, HAZARD_RETENTION,
                    "the shorter `keep` %s old events, even of live orders",
                    looks == 0 ? "may remove" : "removes");
    }
}
