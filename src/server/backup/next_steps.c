/* See next_steps.h. Thread: main. */
#include "next_steps.h"

#include <stdio.h>

#include "common/assert.h"
#include "store/consumer.h"
#include "store/principals.h"

void
next_steps_read(struct store *store, struct next_steps *steps_out)
{
    static const char command[] = "  quorderctl consumer start ";
    const struct consumer_key prefix = consumer_key_kind(CONSUMER_MAIN);
    struct consumer_rows *rows = store_consumer_rows_begin(store, NULL, &prefix, NULL);
    struct bytes name, row;
    *steps_out = (struct next_steps){.needs_secret = store_access_on(store),
                                     .is_paused = store_pause(store) != 0};
    while (store_consumer_rows_next(rows, &name, &row)) {
        struct consumer_record record;
        bool is_decoded = consumer_record_decode(row, &record);
        QO_ASSERT(is_decoded);
        if (record.stopped.data == NULL) {
            buf_append(&steps_out->consumers, command, sizeof command - 1);
            buf_append(&steps_out->consumers, name.data, name.size);
            buf_put_u8(&steps_out->consumers, '\n');
        }
    }
    store_consumer_rows_end(rows);
}

void
next_steps_print(const struct next_steps *steps, const char *directory, uint32_t members)
{
    if (members > 1) {
        (void)printf("Restore the other members from the same backup and with the same options, "
                     "each on its host.\n");
    }
    (void)printf("\nStart it with\n  quorderd --data %s%s\n", directory,
                 steps->needs_secret ? " --secret-file FILE" : "");
    if (steps->needs_secret) {
        (void)printf("Access control is on, so all members need the same secret in FILE: the old "
                     "one, or a new one.\n");
    }
    if (steps->lacks_tokens) {
        (void)printf("All tokens are dropped. Create new ones with\n"
                     "  quorderctl --secret-file FILE access token NAME\n");
    }
    (void)printf("\nThe cluster has a new epoch: readers of the feed get `position_lost`.\n"
                 "Orders that were forgotten after the restored event have their personal data "
                 "again.\nMessages that `quorder-relay in` applied after it must be replayed or "
                 "sent again.\n");
    if (steps->is_paused) {
        (void)printf("All timeouts are paused. Once the delayed events have arrived, run\n"
                     "  quorderctl timeouts resume\n");
    }
    if (steps->consumers.size > 0) {
        (void)printf("All consumers and webhooks are stopped, so that a copy of a cluster sends "
                     "nothing twice. Once the old cluster is off, run\n%.*s",
                     BYTES_FORMAT(steps->consumers));
    }
}

void
next_steps_free(struct next_steps *steps)
{
    buf_free(&steps->consumers);
}
