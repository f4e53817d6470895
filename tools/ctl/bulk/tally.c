/* See tally.h. Thread: main. */
#include "bulk/tally.h"

#include <stdlib.h>

#include "tools/json.h"

void
tally_add(struct tally *tally, json_t *row)
{
    tally->groups = tally->groups != NULL ? tally->groups : json_object();
    char *key = json_print(row, JSON_COMPACT);
    json_t *group = json_object_get(tally->groups, key);
    if (group == NULL && json_object_size(tally->groups) < TALLY_GROUPS_MAX) {
        group = json_incref(row);
        json_set(tally->groups, key, group);
    }
    if (group != NULL) {
        json_set(group, "orders", json_integer(json_integer_at(group, "orders") + 1));
    } else {
        tally->ungrouped++;
    }
    free(key);
    json_decref(row);
}

json_t *
tally_finish(struct tally *tally)
{
    json_t *rows = json_array(), *group = NULL;
    const char *key = NULL;
    json_object_foreach(tally->groups, key, group)
    {
        json_int_t orders = json_integer_at(group, "orders");
        size_t at = json_array_size(rows);
        while (at > 0 && json_integer_at(json_array_get(rows, at - 1), "orders") < orders) {
            at--;
        }
        (void)json_array_insert(rows, at, group);
    }
    json_decref(tally->groups);
    tally->groups = NULL;
    return rows;
}
