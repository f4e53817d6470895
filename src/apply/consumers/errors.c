/* Erases the error texts of failed events when their orders are forgotten. A worker's error may
 * quote personal data, such as the address in the answer of a mail server. hooks.h describes the
 * functions. Thread: state. */
#include "common/assert.h"
#include "consumers/consumers.h"
#include "consumers/hooks.h"
#include "retention/retention.h"
#include "store/forget.h"

struct failing_consumer {
    const struct failing_consumer *next;
    struct consumer consumer;
};

const struct failing_consumer *
consumers_list_failing(struct apply *apply)
{
    const struct failing_consumer *first = NULL;
    struct consumer_key prefix = consumer_key_kind(CONSUMER_MAIN);
    for (const struct consumer_listed *row = consumer_rows_list(apply, &prefix); row != NULL;
         row = row->next) {
        struct consumer consumer;
        bool found = consumer_load(apply, row->key, &consumer);
        QO_ASSERT(found);
        if (consumer.record.waiting + consumer.record.dead > 0) {
            struct failing_consumer *failing = arena_alloc(&apply->scratch, sizeof *failing);
            *failing = (struct failing_consumer){first, consumer};
            first = failing;
        }
    }
    return first;
}

static void
put_without_error(struct apply *apply, uint32_t consumer, uint64_t seq,
                  struct consumer_failed failed)
{
    struct consumer_key key = consumer_key_number(CONSUMER_FAILED, consumer, seq);
    failed.error = BYTES_NONE;
    buf_clear(&apply->encoded);
    consumer_failed_encode(&failed, &apply->encoded);
    consumer_row_put(apply, &key, buf_bytes(&apply->encoded));
}

void
consumers_erase_error(struct apply *apply, const struct failing_consumer *failing, uint64_t seq)
{
    for (; failing != NULL; failing = failing->next) {
        struct consumer_failed failed;
        if (consumer_failed_load(&failing->consumer, seq, &failed) && failed.error.size > 0) {
            put_without_error(apply, failing->consumer.record.number, seq, failed);
        }
    }
}

void
consumers_erase_old_errors(struct apply *apply)
{
    for (const struct failing_consumer *failing = consumers_list_failing(apply); failing != NULL;
         failing = failing->next) {
        uint32_t consumer = failing->consumer.record.number;
        struct consumer_key prefix = consumer_key_of(CONSUMER_FAILED, consumer);
        for (const struct consumer_listed *row = consumer_rows_list(apply, &prefix); row != NULL;
             row = row->next) {
            struct consumer_failed failed;
            uint64_t seq = get_be64(row->key.data);
            if (!consumer_failed_decode(row->value, &failed)) {
                qo_fatal(FATAL_CORRUPT, "a failed event of a consumer does not decode");
            }
            if (failed.error.size > 0 && forget_has_erased(apply, failed.id, seq)) {
                put_without_error(apply, consumer, seq, failed);
                store_needs_cleaning(apply->store);
            }
        }
    }
}
