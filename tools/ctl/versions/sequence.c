/* See sequence.h. Each step is checked like a plan of its own, against the cluster as the earlier
 * steps leave it. A fault involves at most two machines, so the search need not backtrack.
 * Thread: main. */
#include "versions/sequence.h"

#include "machine/lineage.h"
#include "tools/json.h"
#include "versions/upload.h"

struct rollout {
    const struct links *cluster;
    const json_t *machines;
    bool is_uploaded;
    json_t *done;               /* The machines of the earlier steps. */
    const struct machine *next; /* The version of the step that is being checked. */
    bool has_fault;
    bool precedes_receiver; /* `next` sends an effect to a machine of a later step. */
};

static bool
is_stored_by_then(void *context, const struct machine *version)
{
    const struct rollout *rollout = context;
    return rollout->is_uploaded || upload_lists_name(rollout->done, machine_name(version)) ||
           rollout->cluster->is_stored(rollout->cluster->context, version);
}

static bool
is_live_by_then(void *context, const struct machine *version)
{
    const struct rollout *rollout = context;
    return !upload_lists_name(rollout->done, machine_name(version)) &&
           rollout->cluster->has_live_orders(rollout->cluster->context, version);
}

/* Returns the latest stored version before the step, or NULL for a new machine. */
static const struct machine *
find_stored(struct rollout *rollout, const struct machine *version)
{
    while (version != NULL && !is_stored_by_then(rollout, version)) {
        version = lineage_before(version);
    }
    return version;
}

/* Selects the links of the step. One to a machine that does not exist yet is a fault, unless the
 * sender is new too, and so has no orders. */
static bool
select_link(void *context, const struct machine *sender, const struct machine *receiver)
{
    struct rollout *rollout = context;
    if (sender != rollout->next) {
        return receiver == rollout->next && is_stored_by_then(rollout, sender);
    }
    if (find_stored(rollout, receiver) == NULL && find_stored(rollout, sender) != NULL) {
        rollout->has_fault = true;
    }
    return true;
}

/* Selects the links from the step's version to the stored versions that later steps replace. */
static bool
select_pending_receiver(void *context, const struct machine *sender, const struct machine *receiver)
{
    struct rollout *rollout = context;
    struct bytes name = machine_name(receiver);
    bool is_pending = sender == rollout->next && !bytes_equal(name, machine_name(sender)) &&
                      upload_lists_name(rollout->machines, name) &&
                      !upload_lists_name(rollout->done, name);
    rollout->precedes_receiver = rollout->precedes_receiver || is_pending;
    return is_pending && is_stored_by_then(rollout, receiver);
}

static void
note_step_fault(void *context, const struct link_fault *fault)
{
    struct rollout *rollout = context;
    (void)fault;
    rollout->has_fault = true;
}

static bool
is_safe_step(struct rollout *rollout, const struct machine *next)
{
    const struct links *cluster = rollout->cluster;
    const struct machine *latest[QO_DEFINITIONS_MAX];
    for (uint32_t i = 0; i < cluster->count; i++) {
        const struct machine *stored = find_stored(rollout, cluster->latest[i]);
        latest[i] = cluster->latest[i] == next || stored == NULL ? cluster->latest[i] : stored;
    }
    rollout->next = next;
    rollout->has_fault = rollout->precedes_receiver = false;
    struct links step = {.latest = latest,
                         .count = cluster->count,
                         .follows_renames = cluster->follows_renames,
                         .context = rollout,
                         .is_wanted = select_link,
                         .is_stored = is_stored_by_then,
                         .has_live_orders = is_live_by_then,
                         .report = note_step_fault};
    links_check(&step);
    /* The sender may rely on a condition that only the receiver's planned version relaxes. */
    step.latest = cluster->latest;
    step.is_wanted = select_pending_receiver;
    links_check(&step);
    return !rollout->has_fault;
}

/* Returns a safe step, or NULL. Receivers go first if they can, because a sender may rely on their
 * changes in ways that no check detects. */
static const struct machine *
choose_step(struct rollout *rollout)
{
    const struct machine *sender = NULL;
    for (uint32_t i = 0; i < rollout->cluster->count; i++) {
        const struct machine *next = rollout->cluster->latest[i];
        if (upload_lists_name(rollout->machines, machine_name(next)) &&
            !upload_lists_name(rollout->done, machine_name(next)) && is_safe_step(rollout, next)) {
            if (!rollout->precedes_receiver) {
                return next;
            }
            sender = sender == NULL ? next : sender;
        }
    }
    return sender;
}

json_t *
sequence_find(const struct links *cluster, const json_t *machines, bool is_uploaded)
{
    struct rollout rollout = {
        .cluster = cluster, .machines = machines, .is_uploaded = is_uploaded, .done = json_array()};
    while (json_array_size(rollout.done) < json_array_size(machines)) {
        const struct machine *next = choose_step(&rollout);
        if (next == NULL) {
            json_decref(rollout.done);
            return json_null();
        }
        json_add(rollout.done, json_bytes(machine_name(next)));
    }
    return rollout.done;
}
