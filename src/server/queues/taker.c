/* See taker.h. Thread: loop. */
#include "queues/taker.h"

#include "requests/guard.h"

struct take
take_of_request(const struct wire_request *wire)
{
    QO_PRE(wire->operations_count == 1);
    return (struct take){
        .machine = wire->machine,
        .state = wire->state,
        .event = wire->operations->event,
        .match = wire->match,
        .attributes = wire->operations->attributes,
        .actor = wire->operations->actor,
        .trace = wire->trace,
        .limit = wire->take_limit,
        .covers_aliases = wire->retry_ms.present,
    };
}

static void
copy_strings(struct taker *taker)
{
    struct take_query *query = &taker->seeker.query;
    struct take *take = &query->take;
    struct bytes *const strings[] = {
        &taker->message, &query->failed,    &take->machine, &take->state, &take->event,
        &take->match,    &take->attributes, &take->actor,   &take->trace, NULL};
    size_t size = 0;
    for (size_t i = 0; strings[i] != NULL; i++) {
        size += strings[i]->size;
    }
    (void)buf_reserve(&taker->strings, size);
    for (size_t i = 0; strings[i] != NULL; i++) {
        if (strings[i]->data != NULL) {
            const uint8_t *copy = taker->strings.data + taker->strings.size;
            buf_append(&taker->strings, strings[i]->data, strings[i]->size);
            strings[i]->data = copy;
        }
    }
}

struct taker *
taker_new(const struct request *request, const struct wire_request *wire)
{
    struct taker *taker = mem_zalloc(sizeof *taker);
    struct take_query *query = &taker->seeker.query;
    taker->message = wire->encoded;
    taker->timeout_ms = wire->timeout_ms;
    taker->seeker.is_impatient = wire->wait_ms == 0;
    query->take = take_of_request(wire);
    if (query->take.actor.data == NULL && request->identity != NULL) {
        query->take.actor = bytes_text(request->identity->name);
    }
    query->failed = wire->failed_event;
    query->retries_count = wire->retry_ms.count;
    for (uint32_t i = 0; i < wire->retry_ms.count; i++) {
        query->retry_ms[i] = (uint32_t)wire->retry_ms.items[i];
    }
    copy_strings(taker);
    return taker;
}

void
taker_free(struct taker *taker)
{
    principal_release(taker->seeker.query.principal);
    buf_free(&taker->seeker.candidates);
    buf_free(&taker->seeker.items);
    buf_free(&taker->strings);
    mem_free(taker);
}

uint64_t
taker_key_generation(const struct node *node)
{
    return store_access_changes(node->store) +
           registry_count(store_registry(node->store), REGISTRY_PUBLISHED);
}

void
taker_prepare_slice(struct node *node, struct taker *taker)
{
    const struct registry *registry = store_registry(node->store);
    struct seeker *seeker = &taker->seeker;
    uint64_t generation = taker_key_generation(node);
    QO_PRE(taker->parked != NULL && !seeker_stays(seeker));
    if (taker->key_generation != generation) {
        /* A revoked client has no principal. It is rejected once an order is found for it. */
        principal_release(seeker->query.principal);
        seeker->query.principal =
            guard_find_checked(node, taker->parked->identity, WIRE_ORDER_TAKE);
        seeker->query.key = take_query_key(&seeker->query, registry);
        taker->key_generation = generation;
    }
    taker->is_settled = taker->needs_proof && engine_has_passed(node->engine, &taker->barrier);
    seeker->needs_proof = taker->needs_proof;
    seeker->may_stay = !taker->needs_proof || taker->is_settled;
    seeker->since_index = taker->is_settled ? taker->barrier.index : taker->barrier.committed_index;
}
