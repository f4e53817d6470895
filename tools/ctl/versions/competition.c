/* See competition.h. Thread: main. */
#include "versions/competition.h"

#include "machine/lineage.h"
#include "tools/json.h"

#include <string.h>

/* Only the reasons distinguish a release from a reservation. Their wording may change, so an
 * unknown reason counts as a reservation. */
static bool
may_several_reserve(const struct hazard_sum *stock)
{
    static const char release[] = "the order releases ";
    bool may_reserve = false;
    for (uint32_t i = 0; i < stock->reasons_count; i++) {
        struct bytes reason = stock->reasons[i].message;
        may_reserve = may_reserve || reason.size < strlen(release) ||
                      memcmp(reason.data, release, strlen(release)) != 0;
    }
    return may_reserve && stock->orders > 1;
}

/* Returns why orders may share a value of an attribute that is unique in `to`, or NULL. */
static const char *
find_shared_value(const struct machine *oldest, const struct machine *to, struct bytes name)
{
    for (const struct machine *version = to;; version = lineage_before(version)) {
        int32_t found = lineage_find(to, LINEAGE_ATTRIBUTE, version, name);
        uint16_t attribute = (uint16_t)found;
        if (found >= 0 && !machine_attribute_unique(version, attribute)) {
            return "which becomes unique";
        }
        if (version == oldest) {
            return NULL;
        }
        if (found >= 0 &&
            (lineage_sets(version, attribute) || lineage_defaults(version, attribute) ||
             lineage_renames_values(version, attribute) ||
             lineage_late_source(version, attribute).data != NULL)) {
            return "which is unique and gets new values under `migrate`";
        }
    }
}

void
competition_note(struct upload *upload, const struct hazard_report *report,
                 const struct machine *oldest, const struct machine *to)
{
    struct bytes machine = machine_name(to);
    if (may_several_reserve(&report->of[HAZARD_STOCK])) {
        json_add(upload->unchecked,
                 json_sprintf("whether orders of `%.*s` compete for a resource; each was checked "
                              "alone, so fewer of them may migrate",
                              BYTES_FORMAT(machine)));
    }
    for (uint16_t i = 0; i < machine_attribute_count(to); i++) {
        struct bytes name = machine_attribute_name(to, i);
        const char *cause =
            machine_attribute_unique(to, i) ? find_shared_value(oldest, to, name) : NULL;
        if (cause != NULL) {
            json_add(upload->unchecked,
                     json_sprintf("whether orders of `%.*s` share a value of `%.*s`, %s; only the "
                                  "first of them can move",
                                  BYTES_FORMAT(machine), BYTES_FORMAT(name), cause));
        }
    }
}

bool
competition_is_possible(const struct hazard_report *report, const struct machine *to)
{
    bool is_possible = may_several_reserve(&report->of[HAZARD_STOCK]);
    for (uint16_t i = 0; i < machine_attribute_count(to); i++) {
        is_possible = is_possible || machine_attribute_unique(to, i);
    }
    return is_possible;
}
