/* See webhooks_state.h. Thread: the webhook thread. */
#include <stdio.h>

#include "webhooks/webhooks_state.h"

static struct subscriber *
find_subscriber(struct webhooks *webhooks, const char *name)
{
    struct subscriber *subscriber = webhooks->subscribers;
    while (subscriber != NULL && strcmp(subscriber->name, name) != 0) {
        subscriber = subscriber->next;
    }
    if (subscriber == NULL) {
        subscriber = mem_zalloc(sizeof *subscriber);
        (void)snprintf(subscriber->name, sizeof subscriber->name, "%s", name);
        subscriber->counts = metrics_add_consumer(name);
        subscriber->next = webhooks->subscribers;
        webhooks->subscribers = subscriber;
    }
    return subscriber;
}

bool
subscriber_update(struct webhooks *webhooks, json_t *consumer)
{
    const char *name = json_string_value(json_object_get(consumer, "name"));
    const char *url = json_string_value(json_object_get(consumer, "url"));
    enum target target = url == NULL ? TARGET_REFUSED : targets_find(&webhooks->targets, url);
    if (name == NULL || strlen(name) > QO_NAME_MAX || target == TARGET_REFUSED ||
        strlen(url) > QO_CONSUMER_URL_MAX) {
        return false;
    }
    struct subscriber *subscriber = find_subscriber(webhooks, name);
    if (strcmp(subscriber->url, url) != 0) {
        subscriber->confirmed[0] = '\0';
        subscriber->busy_until_us = 0;
        subscriber->pause_until_us = 0;
    }
    (void)snprintf(subscriber->url, sizeof subscriber->url, "%s", url);
    subscriber->listed = true;
    subscriber->target = target;
    json_decref(subscriber->definition);
    subscriber->definition = json_incref(consumer);
    return true;
}

void
subscriber_free(struct subscriber *subscriber)
{
    metrics_remove_consumer(subscriber->counts);
    json_decref(subscriber->definition);
    pool_retire(&subscriber->pool);
    mem_free(subscriber);
}

uint32_t
subscriber_number(const struct subscriber *subscriber, const char *key)
{
    return (uint32_t)json_integer_value(json_object_get(subscriber->definition, key));
}

uint32_t
subscriber_lease_size(const struct subscriber *subscriber)
{
    uint32_t size = subscriber_number(subscriber, "concurrency") * GATE_WEBHOOK_LEASE_ROUNDS;
    return size < GATE_WEBHOOK_LEASE_EVENTS ? GATE_WEBHOOK_LEASE_EVENTS
           : size > QO_LIMIT_MAX            ? QO_LIMIT_MAX
                                            : size;
}

struct qo_request *
subscriber_make_request(const struct subscriber *subscriber, const char *method)
{
    struct qo_request *request = qo_request_new(method, QO_EFFECT_WRITE);
    (void)qo_request_set_text(request, "name", subscriber->name);
    return request;
}
