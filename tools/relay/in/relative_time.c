/* See relative_time.h. Thread: the worker. */
#include "in/relative_time.h"

#include "in/source.h"
#include "tools/times.h"

static int64_t
find_now_of_event(const struct qo_event *event, const json_t *attributes)
{
    for (size_t i = 0; i < event->attributes_count; i++) {
        const struct qo_attribute *stored = &event->attributes[i];
        const char *sent = json_string_value(json_object_get(attributes, stored->name));
        int64_t distance_us = 0, now_us = 0;
        if (stored->value.type == QO_TYPE_INTEGER && sent != NULL &&
            time_read_distance(bytes_text(sent), &distance_us) &&
            !__builtin_sub_overflow(stored->value.integer, distance_us, &now_us)) {
            return incoming_time_us(now_us, 1);
        }
    }
    return 0;
}

/* Any node may answer a read of the feed. A read of the order first finds a node that has the
 * event. */
static struct qo_result *
read_event(struct relay *relay, const char *id, uint64_t seq)
{
    const struct qo_request get = {.method = QO_METHOD_GET, .id = id};
    struct qo_result *result = NULL;
    while (result == NULL && !relay_is_stopping(relay)) {
        struct qo_result *order = relay_try(relay, &get);
        if (order != NULL) {
            const struct qo_request read = {.method = QO_METHOD_FEED_READ,
                                            .node = qo_result_node(order),
                                            .from_seq = seq,
                                            .limit = 1};
            result = relay_try(relay, &read);
        }
        qo_result_free(order);
    }
    return result;
}

int64_t
relative_time_find_now(struct relay *relay, json_t *line, uint64_t seq)
{
    const json_t *attributes = json_object_get(line, "attributes");
    if (json_object_size(attributes) == 0) {
        return 0;
    }
    struct qo_result *result =
        read_event(relay, json_string_value(json_object_get(line, "id")), seq);
    size_t count = 0;
    const struct qo_event *event = result != NULL ? qo_result_events(result, &count) : NULL;
    int64_t now_us = count == 1 && event->seq == seq ? find_now_of_event(event, attributes) : 0;
    qo_result_free(result);
    return now_us;
}
