/* See refused.h. Thread: the worker. */
#include "kafka/refused.h"

#include <stdio.h>
#include <stdlib.h>

#include "in/source.h"

#define HEADER_SOURCE "quorder-source"
enum { SOURCE_SIZE = 2 * ADDRESS_NAME_SIZE };

struct origin {
    long long partition, offset, timestamp;
};

static struct origin
origin_of(const rd_kafka_message_t *message)
{
    return (struct origin){message->partition, message->offset,
                           rd_kafka_message_timestamp(message, NULL)};
}

/* Writes the start of the header quorder-source, and returns its size. */
static size_t
write_source_prefix(const struct relay *relay, char text[SOURCE_SIZE])
{
    return (size_t)snprintf(text, SOURCE_SIZE, "%s/%s", relay->name, relay->address.name);
}

/* -- Writing --------------------------------------------------------------------------------- */

struct copy {
    const rd_kafka_message_t *message;
    struct refused_reason reason;
    char source[SOURCE_SIZE];
    bool is_shortened;
    size_t body_size;
};

static rd_kafka_headers_t *
make_headers(const struct copy *copy)
{
    char size[sizeof "18446744073709551615"];
    (void)snprintf(size, sizeof size, "%zu", copy->message->len);
    const char *const own[][2] = {{HEADER_CODE, copy->reason.code},
                                  {HEADER_ERROR, copy->reason.error},
                                  {HEADER_REPLAYED, copy->reason.is_replayed ? "true" : NULL},
                                  {HEADER_SOURCE, copy->source},
                                  {HEADER_SHORTENED, copy->is_shortened ? size : NULL}};
    enum { OWN_COUNT = sizeof own / sizeof own[0] };
    rd_kafka_headers_t *original = NULL;
    bool has_headers = !copy->is_shortened && rd_kafka_message_headers(copy->message, &original) ==
                                                  RD_KAFKA_RESP_ERR_NO_ERROR;
    rd_kafka_headers_t *headers =
        has_headers ? rd_kafka_headers_copy(original) : rd_kafka_headers_new(OWN_COUNT);
    for (size_t i = 0; i < OWN_COUNT; i++) {
        (void)rd_kafka_header_remove(headers, own[i][0]); /* It may have been refused before. */
        if (own[i][1] != NULL) {
            kafka_set_header(headers, own[i][0], own[i][1]);
        }
    }
    return headers;
}

/* Returns whether Kafka has confirmed the copy. */
static bool
produce_copy(struct kafka *producer, struct copy *copy)
{
    const rd_kafka_message_t *message = copy->message;
    bool is_confirmed = false;
    /* A compacted topic rejects a message without a key. */
    bool needs_key =
        copy->is_shortened && (message->key == NULL || message->key_len > IN_SHORT_KEY_MAX);
    producer->rejection = RD_KAFKA_RESP_ERR_NO_ERROR;
    kafka_produce(producer, &(struct kafka_message){.key = needs_key ? copy->source : message->key,
                                                    .key_size = needs_key ? strlen(copy->source)
                                                                          : message->key_len,
                                                    .value = message->payload,
                                                    .value_size = copy->body_size,
                                                    .headers = make_headers(copy),
                                                    .is_confirmed = &is_confirmed});
    if (!kafka_flush(producer)) {
        producer->is_broken = true; /* The caller closes it, so no report reaches `is_confirmed`. */
    }
    return is_confirmed;
}

/* Returns false if a shorter copy would not help, or is not possible. */
static bool
shorten_copy(struct copy *copy, rd_kafka_resp_err_t rejection)
{
    bool is_too_large = rejection == RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE ||
                        rejection == RD_KAFKA_RESP_ERR_RECORD_LIST_TOO_LARGE;
    if (!copy->is_shortened && (is_too_large || rejection == RD_KAFKA_RESP_ERR_INVALID_RECORD)) {
        copy->is_shortened = true;
        copy->body_size = copy->body_size < IN_SHORT_BODY_MAX ? copy->body_size : IN_SHORT_BODY_MAX;
        return true;
    }
    if (is_too_large && copy->body_size > 0) {
        copy->body_size /= 2;
        return true;
    }
    return false;
}

bool
refused_write(struct relay *relay, struct kafka **producer, const rd_kafka_message_t *message,
              struct refused_reason reason)
{
    struct copy copy = {.message = message, .reason = reason, .body_size = message->len};
    struct origin origin = origin_of(message);
    size_t size = write_source_prefix(relay, copy.source);
    (void)snprintf(copy.source + size, SOURCE_SIZE - size, "/%lld/%lld/%lld", origin.partition,
                   origin.offset, origin.timestamp);
    bool is_confirmed = false;
    do {
        rd_kafka_resp_err_t rejection = RD_KAFKA_RESP_ERR_NO_ERROR;
        *producer = *producer != NULL ? *producer : kafka_open_producer(relay, relay->refused);
        if (*producer != NULL) {
            is_confirmed = produce_copy(*producer, &copy);
            rejection = (*producer)->rejection;
            if ((*producer)->is_broken) {
                kafka_close(*producer);
                *producer = NULL;
            }
        }
        if (!is_confirmed && !shorten_copy(&copy, rejection)) {
            if (rejection == RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE) {
                relay_problem(SUBJECT_BROKER,
                              "waiting for the topic '%s': even an empty copy is too large for "
                              "it; raise its max.message.bytes",
                              relay->refused);
            }
            copy.is_shortened = false; /* The topic may have changed by the next attempt. */
            copy.body_size = message->len;
            relay_pause(relay, RELAY_RETRY_MS);
        }
    } while (!is_confirmed && !relay_is_stopping(relay));
    if (is_confirmed && copy.is_shortened) {
        relay_log("the topic '%s' rejects the whole copy of %s, so it has a shortened one",
                  relay->refused, copy.source);
    }
    return is_confirmed;
}

/* -- Reading --------------------------------------------------------------------------------- */

struct reading {
    struct kafka *consumer;
    const struct position *positions;
    size_t count;
    struct refused_set *set;
    size_t unnamed_count;  /* Copies without the header quorder-source. */
    size_t replayed_count; /* Copies from an earlier replay, whose messages are tried again. */
};

static int
compare_origins(const void *a, const void *b)
{
    return memcmp(a, b, sizeof(struct origin));
}

/* Returns false if the header is of another group or topic, or is malformed. */
static bool
parse_source(const struct relay *relay, const char *text, struct origin *origin_out)
{
    char prefix[SOURCE_SIZE];
    size_t size = write_source_prefix(relay, prefix);
    long long *const numbers[] = {&origin_out->partition, &origin_out->offset,
                                  &origin_out->timestamp};
    if (strncmp(text, prefix, size) != 0) {
        return false;
    }
    text += size;
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        char *end = NULL;
        if (*text != '/') {
            return false;
        }
        *numbers[i] = strtoll(text + 1, &end, 10);
        text = end;
    }
    return true;
}

static bool
is_in_replay(const struct reading *reading, struct origin origin)
{
    for (size_t i = 0; i < reading->count; i++) {
        const struct position *position = &reading->positions[i];
        if (position->partition == origin.partition) {
            return origin.offset >= position->offset && origin.offset < position->replay_end;
        }
    }
    return false;
}

static void
add_copy(struct reading *reading, const rd_kafka_message_t *copy)
{
    rd_kafka_headers_t *headers = NULL;
    const void *text = NULL, *mark = NULL; /* The library ends each value with a NUL. */
    size_t size = 0;
    struct origin origin;
    if (rd_kafka_message_headers(copy, &headers) == RD_KAFKA_RESP_ERR_NO_ERROR) {
        (void)rd_kafka_header_get_last(headers, HEADER_SOURCE, &text, &size);
        (void)rd_kafka_header_get_last(headers, HEADER_REPLAYED, &mark, &size);
    }
    if (text == NULL) {
        reading->unnamed_count++;
    } else if (parse_source(reading->consumer->relay, text, &origin) &&
               is_in_replay(reading, origin)) {
        if (mark != NULL) {
            reading->replayed_count++;
        } else {
            buf_append(&reading->set->sources, &origin, sizeof origin);
        }
    }
}

/* Reads each partition to its end, and sets its offset in `partitions` to RD_KAFKA_OFFSET_END. */
static rd_kafka_resp_err_t
read_partitions(struct reading *reading, rd_kafka_topic_partition_list_t *partitions)
{
    const struct kafka *consumer = reading->consumer;
    for (int i = 0; i < partitions->cnt; i++) {
        partitions->elems[i].offset = RD_KAFKA_OFFSET_BEGINNING;
    }
    rd_kafka_resp_err_t error = rd_kafka_assign(consumer->handle, partitions);
    int open_count = partitions->cnt, silent_ms = 0;
    while (error == RD_KAFKA_RESP_ERR_NO_ERROR && open_count > 0) {
        if (silent_ms >= IN_KAFKA_WAIT_MS || relay_is_stopping(consumer->relay)) {
            return RD_KAFKA_RESP_ERR__TIMED_OUT;
        }
        rd_kafka_message_t *message = rd_kafka_consumer_poll(consumer->handle, RELAY_TICK_MS);
        silent_ms = message == NULL ? silent_ms + RELAY_TICK_MS : 0;
        if (message == NULL) {
            continue;
        }
        if (message->err == RD_KAFKA_RESP_ERR_NO_ERROR) {
            add_copy(reading, message);
        } else if (message->err == RD_KAFKA_RESP_ERR__PARTITION_EOF) {
            int64_t *offset = &partitions->elems[message->partition].offset;
            open_count -= *offset != RD_KAFKA_OFFSET_END;
            *offset = RD_KAFKA_OFFSET_END;
        } else {
            error = message->err;
        }
        rd_kafka_message_destroy(message);
    }
    return error;
}

static bool
read_topic(struct reading *reading)
{
    rd_kafka_topic_partition_list_t *partitions = kafka_list_partitions(reading->consumer);
    if (partitions == NULL) {
        return false;
    }
    rd_kafka_resp_err_t error = read_partitions(reading, partitions);
    rd_kafka_topic_partition_list_destroy(partitions);
    if (error != RD_KAFKA_RESP_ERR_NO_ERROR) {
        relay_problem(SUBJECT_BROKER, "waiting for the topic '%s', which a replay must read: %s",
                      reading->consumer->topic, rd_kafka_err2str(error));
    }
    return error == RD_KAFKA_RESP_ERR_NO_ERROR;
}

bool
refused_read(struct relay *relay, const struct position *positions, size_t count,
             struct refused_set *set)
{
    bool has_replay = false;
    for (size_t i = 0; i < count; i++) {
        has_replay = has_replay || position_is_in_replay(&positions[i]);
    }
    if (!has_replay) {
        return true;
    }
    struct reading reading = {
        kafka_open_consumer(relay, relay->refused, NULL), positions, count, set, 0, 0};
    bool is_read = reading.consumer != NULL && read_topic(&reading);
    kafka_close(reading.consumer);
    size_t found = set->sources.size / sizeof(struct origin);
    if (found > 0) {
        qsort(set->sources.data, found, sizeof(struct origin), compare_origins);
    }
    if (is_read) {
        relay_log("reading messages again; skipping %zu that were refused before", found);
    }
    if (is_read && reading.replayed_count > 0) {
        relay_log("%zu copies in '%s' are from an earlier replay; retrying their messages",
                  reading.replayed_count, relay->refused);
    }
    if (is_read && reading.unnamed_count > 0) {
        relay_log("%zu copies in '%s' have no header " HEADER_SOURCE
                  "; if the replay includes their messages, it retries them",
                  reading.unnamed_count, relay->refused);
    }
    return is_read;
}

bool
refused_has(const struct refused_set *set, const rd_kafka_message_t *message)
{
    struct origin origin = origin_of(message);
    return set->sources.size > 0 &&
           bsearch(&origin, set->sources.data, set->sources.size / sizeof origin, sizeof origin,
                   compare_origins) != NULL;
}

void
refused_clear(struct refused_set *set)
{
    buf_free(&set->sources);
}
