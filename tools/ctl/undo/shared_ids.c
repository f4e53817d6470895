/* See shared_ids.h. Thread: main. */
#include "undo/shared_ids.h"

#include <stdio.h>

#include "common/hash.h"
#include "tools/json.h"

enum { PRINTED_IDS_MAX = 5 };

static json_t *
find_id(const struct shared_ids *shared, struct bytes id)
{
    return json_object_getn(shared->ids, (const char *)id.data, id.size);
}

void
shared_ids_add_event(struct shared_ids *shared, const struct wire_event *event, uint64_t step_seq)
{
    const struct bytes id = event->request_id;
    /* An order is created only once, and `order amend` shares ids that contain the order's version.
     */
    if (id.size == 0 || event->version == 1 || bytes_equal(event->event, bytes_text("@amend"))) {
        return;
    }
    const uint64_t hash = hash_xxh64(id);
    struct recent_call *call = &shared->recent[hash % RECENT_CALLS];
    if (call->hash == hash && call->step_seq != step_seq && find_id(shared, id) == NULL &&
        json_object_size(shared->ids) < SHARED_IDS_MAX) {
        shared->ids = shared->ids != NULL ? shared->ids : json_object();
        (void)json_object_setn_new(shared->ids, (const char *)id.data, id.size, json_false());
    }
    *call = (struct recent_call){hash, step_seq};
}

void
shared_ids_add_undone(struct shared_ids *shared, const struct step *step)
{
    const struct bytes id = step->events->request_id;
    if (find_id(shared, id) != NULL) {
        (void)json_object_setn_new(shared->ids, (const char *)id.data, id.size, json_true());
    }
}

json_t *
shared_ids_list(const struct shared_ids *shared)
{
    json_t *list = json_array(), *is_undone = NULL;
    const char *id = NULL;
    json_object_foreach(shared->ids, id, is_undone)
    {
        if (json_is_true(is_undone)) {
            json_add(list, json_text(id));
        }
    }
    return list;
}

void
shared_ids_warn(const json_t *list)
{
    const size_t count = json_array_size(list);
    for (size_t i = 0; i < count && i < PRINTED_IDS_MAX; i++) {
        fprintf(stderr, "Warning: separate calls share the request id '%s'.\n",
                json_string_value(json_array_get(list, i)));
    }
    if (count > PRINTED_IDS_MAX) {
        fprintf(stderr, "-o json lists all %zu shared ids.\n", count);
    }
    if (count > 0) {
        fprintf(stderr, "A restored order does not execute a new call with its old request id. "
                        "Make the client send a new id for each action.\n");
    }
}

void
shared_ids_free(struct shared_ids *shared)
{
    json_decref(shared->ids);
}
