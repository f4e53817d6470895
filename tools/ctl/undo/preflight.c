/* See preflight.h. Thread: main. */
#include "undo/preflight.h"

#include <stdio.h>

#include "calls.h"
#include "cli/failures.h"
#include "common/level.h"
#include "tools/results.h"

static const char *
find_usage_error(const struct ctl *ctl)
{
    if ((ctl->given & OWN(KEY_SINCE)) == 0) {
        return "requires --since, the time of the first wrong event";
    }
    if ((ctl->given & OWN(KEY_UNTIL)) != 0 && ctl->until_us < ctl->since_us) {
        return "requires an --until that is not before --since";
    }
    if (ctl->actor != NULL && ctl->actor[0] == '\0') {
        return "requires a name after --actor";
    }
    if (ctl->events_count == 0 && ctl->ids_count == 0 && ctl->actor == NULL) {
        return "requires --event, --actor or --id to select the wrong events";
    }
    if (ctl->reason == NULL ? !ctl->dry_run
                            : ctl->reason[0] == '\0' || strlen(ctl->reason) > QO_REASON_MAX) {
        return "requires a --reason of 1 to 256 bytes, which the histories show";
    }
    for (uint32_t i = 0; i < ctl->ends_count; i++) {
        size_t size = strcspn(ctl->ends[i], "=");
        if (size == 0 || size > QO_NAME_MAX || ctl->ends[i][size] == '\0') {
            return "requires MACHINE=STATE after --end, such as refund=VOID";
        }
        for (uint32_t k = 0; k < i; k++) {
            if (strncmp(ctl->ends[i], ctl->ends[k], size + 1) == 0) {
                return "accepts one --end for each machine";
            }
        }
    }
    return NULL;
}

static int
check_principal(struct ctl *ctl)
{
    struct qo_request request = {.method = QO_METHOD_HELLO};
    struct qo_result *result = ctl_call(ctl, &request);
    int status = ctl_check_result(ctl, result);
    json_t *machines = status == EXIT_OK ? json_of_key(result, "machines") : NULL;
    if (json_array_size(machines) > 0) {
        fprintf(stderr, "quorderctl: this principal is limited to some machines, so it cannot see "
                        "all effects; use one without --machine.\n");
        status = EXIT_DENIED;
    }
    json_decref(machines);
    qo_result_free(result);
    return status;
}

static int
check_level(struct ctl *ctl)
{
    struct qo_request request = {.method = QO_METHOD_STATUS};
    struct qo_result *result = ctl_call(ctl, &request);
    int status = ctl_check_result(ctl, result);
    if (status == EXIT_OK && integer_of_key(result, "level") < FEATURE_UNDO) {
        fprintf(stderr,
                "quorderctl: `order undo` needs cluster level %d; upgrade all members, then run "
                "`quorderctl cluster upgrade`.\n",
                (int)FEATURE_UNDO);
        status = EXIT_ERROR;
    }
    qo_result_free(result);
    return status;
}

static int
check_end(struct ctl *ctl, struct machine_cache *machines, const char *end)
{
    char name[QO_NAME_MAX + 1];
    const size_t size = strcspn(end, "=");
    (void)snprintf(name, sizeof name, "%.*s", (int)size, end);
    const struct machine *machine = machine_cache_get(machines, name, 0);
    if (machine == NULL) {
        return ctl_report_machine(ctl, name, 0);
    }
    int32_t state = machine_state_find(machine, bytes_text(end + size + 1));
    if (state < 0 || !machine_state_final(machine, (uint16_t)state)) {
        fprintf(stderr,
                "--end: version %u of %s has no final state '%s'; add it in a new version, with "
                "`quorderctl machine put`.\n",
                machine_version(machine), name, end + size + 1);
        return EXIT_USAGE;
    }
    return EXIT_OK;
}

int
undo_preflight(struct ctl *ctl, struct machine_cache *machines)
{
    const char *error = find_usage_error(ctl);
    if (error != NULL) {
        fprintf(stderr, "quorderctl order undo %s.\n", error);
        return EXIT_USAGE;
    }
    int status = check_principal(ctl);
    status = status == EXIT_OK ? check_level(ctl) : status;
    for (uint32_t i = 0; i < ctl->machines_count && status == EXIT_OK; i++) {
        if (machine_cache_get(machines, ctl->machines[i], 0) == NULL) {
            status = ctl_report_machine(ctl, ctl->machines[i], 0);
        }
    }
    for (uint32_t i = 0; i < ctl->ends_count && status == EXIT_OK; i++) {
        status = check_end(ctl, machines, ctl->ends[i]);
    }
    return status;
}
