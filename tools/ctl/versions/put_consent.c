/* See put_consent.h. Thread: main. */
#include "versions/put_consent.h"

#include "calls.h"
#include "machine/lineage.h"
#include "tools/results.h"

/* Returns true if the orders cannot be counted. */
static bool
may_have_orders(struct ctl *ctl, struct bytes machine)
{
    char name[QO_NAME_MAX + 1];
    (void)snprintf(name, sizeof name, "%.*s", BYTES_FORMAT(machine));
    struct qo_request *request = qo_request_new("order.count", QO_EFFECT_NONE);
    (void)qo_request_set_text(request, "machine", name);
    struct qo_result *result = ctl_ask(ctl, request);
    bool may_have = qo_result_code(result) != QO_CODE_OK || integer_of_key(result, "total") > 0;
    qo_result_free(result);
    qo_request_free(request);
    return may_have;
}

/* Compares each new version with its predecessor, as the node will. */
static void
add_steps(struct hazards *hazards, const struct machine *stored, const struct machine *latest)
{
    for (const struct machine *to = latest; to != stored; to = lineage_before(to)) {
        hazards_of_upload(hazards, lineage_before(to), to);
    }
}

static void
add_changes(struct upload *upload, const struct machine *file, const struct machine *stored,
            struct hazards *hazards)
{
    struct hazards found = {.arena = hazards->arena};
    uint32_t kinds = 1U << HAZARD_CONSUMER;
    add_steps(&found, stored, catalog_latest(&upload->catalog, machine_name(file)));
    if (found.kinds != 0 && may_have_orders(upload->catalog.ctl, machine_name(file))) {
        kinds |= found.kinds;
    }
    upload_find_hazards(upload, file, &found);
    upload_guess_hazards(upload, file, &found);
    upload_predict_warnings(upload, file, &found);
    for (const struct hazard *hazard = found.first; hazard != NULL; hazard = hazard->next) {
        if ((kinds >> hazard->kind & 1U) != 0) {
            hazards_add(hazards, hazard->kind, "%.*s", BYTES_FORMAT(hazard->message));
        }
    }
}

void
put_find_hazards(struct upload *upload, const struct effect_faults *effects,
                 struct hazards *hazards)
{
    for (int i = 0; i < upload->count; i++) {
        const struct upload_file *file = upload->files[i];
        const struct machine *stored =
            effects == NULL ? NULL
                            : catalog_latest_stored(&upload->catalog, machine_name(file->machine));
        if (!upload_is_last(upload, i) || !upload_is_new(file, stored)) {
            continue;
        }
        upload_add_flaws(file, hazards);
        if (stored != NULL) {
            add_changes(upload, file->machine, stored, hazards);
        }
    }
    if (effects != NULL) {
        effects_add_new_hazards(effects, hazards);
    }
}
