/* See edits.h. Thread: main. */
#include "queue/edits.h"

#include "tools/json.h"
#include "tools/results.h"

static bool
remove_equal_value(json_t *list, const json_t *value)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (json_equal(json_array_get(list, i), value)) {
            return json_array_remove(list, i) == 0;
        }
    }
    return false;
}

bool
edits_apply(json_t *attributes, const struct qo_event *event)
{
    struct qo_value migration = {0};
    (void)qo_event_value(event, "migration", &migration);
    bool is_edit = !migration.boolean && event->attributes_count > 0;
    json_t *added = json_array(), *removed = json_array();
    for (size_t i = 0; i < event->attributes_count; i++) {
        const struct qo_attribute *change = &event->attributes[i];
        json_t *old = json_object_get(attributes, change->name);
        if (change->value.type != QO_TYPE_NIL) {
            json_t *value = json_of_value(&change->value);
            is_edit |= old != NULL;
            json_add(added, json_incref(value));
            json_set(attributes, change->name, value);
        } else if (old != NULL) {
            json_add(removed, json_incref(old));
            (void)json_object_del(attributes, change->name);
        }
    }
    /* A rename removes a value and adds an equal one. */
    for (size_t i = 0; i < json_array_size(removed); i++) {
        is_edit |= !remove_equal_value(added, json_array_get(removed, i));
    }
    json_decref(added);
    json_decref(removed);
    return is_edit;
}
