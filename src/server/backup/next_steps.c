/* See next_steps.h. Thread: main. */
#include "next_steps.h"

#include <stdio.h>

#include "common/assert.h"
#include "lost/summary.h"
#include "store/closure.h"
#include "store/consumer.h"
#include "store/principals.h"

void
next_steps_read(struct store *store, struct next_steps *steps_out)
{
    const struct consumer_key prefix = consumer_key_kind(CONSUMER_MAIN);
    struct consumer_rows *rows = store_consumer_rows_begin(store, NULL, &prefix, NULL);
    struct bytes name, row;
    *steps_out = (struct next_steps){.needs_secret = store_access_on(store),
                                     .is_paused = store_pause(store) != 0,
                                     .is_closed = store_closure(store).term != 0,
                                     .consumers = json_object()};
    while (store_consumer_rows_next(rows, &name, &row)) {
        struct consumer_record record;
        bool is_decoded = consumer_record_decode(row, &record);
        QO_ASSERT(is_decoded);
        if (record.stopped.data == NULL) {
            json_object_setn_new(steps_out->consumers, (const char *)name.data, name.size,
                                 json_true());
        }
    }
    store_consumer_rows_end(rows);
}

/* Omits the consumers that were removed, stopped or changed later. */
static void
print_consumers(json_t *running, const json_t *changes)
{
    json_t *names = json_copy(running);
    for (size_t i = 0; i < json_array_size(changes); i++) {
        json_object_del(names,
                        json_string_value(json_object_get(json_array_get(changes, i), "name")));
    }
    if (json_object_size(names) > 0) {
        (void)printf("All consumers and webhooks are stopped, so that a copy of a cluster sends "
                     "nothing twice. Once the old cluster is off, run\n");
    }
    for (void *at = json_object_iter(names); at != NULL; at = json_object_iter_next(names, at)) {
        (void)printf("  quorderctl consumer start %s\n", json_object_iter_key(at));
    }
    json_decref(names);
}

void
next_steps_print(const struct next_steps *steps, const json_t *report, const char *directory,
                 uint32_t members)
{
    if (members > 1) {
        (void)printf("Restore the other members from the same backup and with the same options, "
                     "each on its host.\n");
    }
    if (steps->is_closed) {
        (void)printf("If the member runs on another host, move the directory there, and use its "
                     "new path below.\n");
    }
    (void)printf("\nStart it with\n  quorderd --data %s%s\n", directory,
                 steps->needs_secret ? " --secret-file FILE" : "");
    (void)printf("The backup has no node settings: add those that you need, such as TLS.\n");
    if (steps->needs_secret) {
        (void)printf("Access control is on, so all members need the same secret in FILE: the old "
                     "one, or a new one.\n");
    } else if (steps->is_closed) {
        (void)printf("To read orders while it is closed, add --secret-file to quorderd and "
                     "quorderctl. The secret can be a new one.\n");
    }
    if (steps->lacks_tokens) {
        (void)printf("All tokens are dropped. Create new ones with\n"
                     "  quorderctl --secret-file FILE access token NAME\n");
    }
    (void)printf("\n"
                 "The cluster has a new epoch: feed readers get `position_lost`.\n"
                 "If it replaces the old cluster, messages that `quorder-relay in` applied after "
                 "the restored event must be replayed or sent again.\n");
    if (steps->is_closed) {
        summary_print_opening(directory);
        return;
    }
    (void)printf("Personal data that was erased after the restored event is present again.\n");
    if (steps->is_paused) {
        (void)printf("All timeouts are paused, and so is retention. Once the delayed events have "
                     "arrived, run\n"
                     "  quorderctl timeouts resume\n");
    }
    print_consumers(steps->consumers, json_object_get(report, "consumers"));
}

void
next_steps_free(struct next_steps *steps)
{
    json_decref(steps->consumers);
    steps->consumers = NULL;
}
