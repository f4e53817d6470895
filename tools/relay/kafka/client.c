/* See client.h. Thread: the worker; log_from_library() runs on the threads of librdkafka. */
#include "kafka/client.h"

#include <string.h>
#include <sys/socket.h>

#include "kafka/settings.h"

/* `consumer status` shows only the first 160 bytes of a problem. */
static const char scram_advice[] =
    "SCRAM login failed: either the password is wrong, or Kafka 4 rejects this librdkafka (older "
    "than 2.6.1); if so, use the relay of the release archive or image";

/* Before 2.6.1, librdkafka sends its SCRAM nonce twice. Kafka 4 responds as to a wrong password.
 * Only the log reports this at once: the error callback waits for a poll. */
static bool
may_be_scram_bug(const char *text)
{
    enum { FIXED_VERSION = 0x02060100 };
    return rd_kafka_version() < FIXED_VERSION &&
           strstr(text, "SASL authentication error") != NULL && strstr(text, "SCRAM") != NULL;
}

static void
log_from_library(const rd_kafka_t *handle, int level, const char *facility, const char *text)
{
    enum { SYSLOG_DEBUG = 7 };
    if (level == SYSLOG_DEBUG) { /* The user has set `debug`. */
        relay_log("Kafka: %s: %s", facility, text);
    } else if (may_be_scram_bug(text)) {
        const struct kafka *kafka = rd_kafka_opaque(handle);
        kafka->relay->suspects_scram_bug = true;
        relay_problem(SUBJECT_LIBRARY, "Kafka: %s; %s", text, scram_advice);
    } else {
        relay_problem(SUBJECT_LIBRARY, "Kafka: %s", text);
    }
}

static void
handle_error(rd_kafka_t *handle, int error, const char *text, void *context)
{
    struct kafka *kafka = context;
    (void)handle;
    if (error == RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN && kafka->relay->suspects_scram_bug) {
        relay_problem(SUBJECT_BROKER, "%s", scram_advice);
        kafka->is_broken = true;
    } else if (error == RD_KAFKA_RESP_ERR__ALL_BROKERS_DOWN || error == RD_KAFKA_RESP_ERR__FATAL) {
        relay_problem(SUBJECT_BROKER, "waiting for Kafka at %s: %s", kafka->relay->address.brokers,
                      text);
        kafka->is_broken = true;
    }
}

void
kafka_report_topic(const struct kafka *kafka, rd_kafka_resp_err_t error)
{
    static const char hint[] = "check the address, and TLS and SASL in --kafka-config";
    bool is_outage = error == RD_KAFKA_RESP_ERR__TRANSPORT;
    if (is_outage && kafka->relay->suspects_scram_bug) {
        relay_problem(SUBJECT_BROKER, "%s", scram_advice);
        return;
    }
    relay_problem(SUBJECT_BROKER, "waiting for the topic '%s' at %s: %s%s", kafka->topic,
                  kafka->relay->address.brokers, is_outage ? "no broker responds; " : "",
                  is_outage ? relay_explain_outage(kafka->relay, hint) : rd_kafka_err2str(error));
}

static void
handle_rejection(struct kafka *kafka, rd_kafka_resp_err_t error)
{
    kafka->rejection = error;
    if (error == RD_KAFKA_RESP_ERR_MSG_SIZE_TOO_LARGE) {
        kafka->is_too_large = true; /* A new producer would only repeat confirmed messages. */
    } else {
        kafka_report_topic(kafka, error);
        kafka->is_broken = true;
    }
}

static void
handle_delivery(rd_kafka_t *handle, const rd_kafka_message_t *message, void *context)
{
    struct kafka *kafka = context;
    bool *is_confirmed = message->_private;
    (void)handle;
    *is_confirmed = message->err == RD_KAFKA_RESP_ERR_NO_ERROR;
    if (!*is_confirmed) {
        handle_rejection(kafka, message->err);
    }
}

/* A producer's socket discards unsent messages when it is closed, as their lease may have ended. */
static int
open_producer_socket(int domain, int type, int protocol, void *context)
{
    int fd = socket(domain, type | SOCK_CLOEXEC, protocol);
    (void)context;
    if (fd >= 0) {
        (void)setsockopt(fd, SOL_SOCKET, SO_LINGER, &(struct linger){.l_onoff = 1},
                         sizeof(struct linger));
    }
    return fd;
}

/* Creates a client that knows no broker yet. */
static struct kafka *
create_client(struct relay *relay, rd_kafka_type_t type, bool warns, kafka_rebalance_fn *rebalance)
{
    char why[RELAY_LOG_SIZE];
    rd_kafka_conf_t *conf = kafka_settings(relay, type, warns);
    if (conf == NULL) {
        return NULL;
    }
    struct kafka *kafka = mem_zalloc(sizeof *kafka);
    kafka->relay = relay;
    rd_kafka_conf_set_opaque(conf, kafka);
    rd_kafka_conf_set_log_cb(conf, log_from_library);
    rd_kafka_conf_set_error_cb(conf, handle_error);
    if (type == RD_KAFKA_PRODUCER) {
        rd_kafka_conf_set_dr_msg_cb(conf, handle_delivery);
        rd_kafka_conf_set_socket_cb(conf, open_producer_socket);
    } else if (rebalance != NULL) {
        rd_kafka_conf_set_rebalance_cb(conf, rebalance);
    } else {
        (void)rd_kafka_conf_set(conf, "enable.partition.eof", "true", why, sizeof why);
    }
    kafka->handle = rd_kafka_new(type, conf, why, sizeof why);
    if (kafka->handle == NULL) {
        relay_problem(SUBJECT_BROKER, "cannot create a Kafka client: %s", why);
        rd_kafka_conf_destroy(conf);
        mem_free(kafka);
        return NULL;
    }
    return kafka;
}

bool
kafka_check_options(struct relay *relay, bool is_source)
{
    struct kafka *producer = create_client(relay, RD_KAFKA_PRODUCER, true, NULL);
    struct kafka *consumer =
        producer != NULL && is_source ? create_client(relay, RD_KAFKA_CONSUMER, false, NULL) : NULL;
    bool is_valid = producer != NULL && (consumer != NULL || !is_source);
    kafka_close(producer);
    kafka_close(consumer);
    return is_valid;
}

struct kafka *
kafka_open_consumer(struct relay *relay, const char *topic, kafka_rebalance_fn *rebalance)
{
    struct kafka *kafka = create_client(relay, RD_KAFKA_CONSUMER, false, rebalance);
    if (kafka != NULL) {
        kafka->topic = topic;
        (void)rd_kafka_poll_set_consumer(kafka->handle);
        (void)rd_kafka_brokers_add(kafka->handle, relay->address.brokers);
    }
    return kafka;
}

static rd_kafka_resp_err_t
look_up_topic(const struct kafka *kafka, int *partitions_count_out)
{
    const struct rd_kafka_metadata *metadata = NULL;
    rd_kafka_topic_t *topic = rd_kafka_topic_new(kafka->handle, kafka->topic, NULL);
    if (topic == NULL) {
        return rd_kafka_last_error();
    }
    rd_kafka_resp_err_t error =
        rd_kafka_metadata(kafka->handle, 0, topic, &metadata, RELAY_CALL_MS);
    if (error == RD_KAFKA_RESP_ERR_NO_ERROR) {
        kafka->relay->has_reached_broker = true;
        kafka->relay->suspects_scram_bug = false;
        bool is_listed = metadata->topic_cnt == 1;
        error = is_listed ? metadata->topics[0].err : RD_KAFKA_RESP_ERR_UNKNOWN_TOPIC_OR_PART;
        *partitions_count_out = is_listed ? metadata->topics[0].partition_cnt : 0;
        rd_kafka_metadata_destroy(metadata);
    }
    rd_kafka_topic_destroy(topic);
    return error;
}

rd_kafka_topic_partition_list_t *
kafka_list_partitions(const struct kafka *kafka)
{
    int count = 0;
    rd_kafka_resp_err_t error = look_up_topic(kafka, &count);
    if (error != RD_KAFKA_RESP_ERR_NO_ERROR) {
        kafka_report_topic(kafka, error);
        return NULL;
    }
    rd_kafka_topic_partition_list_t *list = rd_kafka_topic_partition_list_new(count);
    rd_kafka_topic_partition_list_add_range(list, kafka->topic, 0, count - 1);
    return list;
}

struct kafka *
kafka_open_producer(struct relay *relay, const char *topic)
{
    struct kafka *kafka = create_client(relay, RD_KAFKA_PRODUCER, false, NULL);
    if (kafka == NULL) {
        return NULL;
    }
    kafka->topic = topic;
    (void)rd_kafka_brokers_add(kafka->handle, relay->address.brokers);
    int partitions_count = 0;
    rd_kafka_resp_err_t error = look_up_topic(kafka, &partitions_count);
    if (error != RD_KAFKA_RESP_ERR_NO_ERROR) {
        kafka_report_topic(kafka, error);
        kafka_close(kafka);
        return NULL;
    }
    /* Discards the reports of failed attempts to connect, which came before the answer. */
    (void)rd_kafka_poll(kafka->handle, 0);
    kafka->is_broken = false;
    return kafka;
}

void
kafka_close(struct kafka *kafka)
{
    if (kafka != NULL) {
        /* The source closes its consumer itself, with a time limit. */
        rd_kafka_destroy_flags(kafka->handle, RD_KAFKA_DESTROY_F_NO_CONSUMER_CLOSE);
        mem_free(kafka);
    }
}

void
kafka_set_header(rd_kafka_headers_t *headers, const char *name, const char *value)
{
    (void)rd_kafka_header_add(headers, name, -1, value, -1);
}

void
kafka_produce(struct kafka *kafka, const struct kafka_message *message)
{
    const rd_kafka_vu_t fields[] = {
        {RD_KAFKA_VTYPE_TOPIC, {.cstr = kafka->topic}},
        {RD_KAFKA_VTYPE_MSGFLAGS, {.i = RD_KAFKA_MSG_F_COPY}},
        {RD_KAFKA_VTYPE_KEY, {.mem = {message->key, message->key_size}}},
        {RD_KAFKA_VTYPE_VALUE, {.mem = {message->value, message->value_size}}},
        {RD_KAFKA_VTYPE_OPAQUE, {.ptr = message->is_confirmed}},
        {RD_KAFKA_VTYPE_HEADERS, {.headers = message->headers}},
    };
    rd_kafka_error_t *error =
        rd_kafka_produceva(kafka->handle, fields, sizeof fields / sizeof fields[0]);
    if (error == NULL) {
        return;
    }
    rd_kafka_resp_err_t code = rd_kafka_error_code(error);
    if (code != RD_KAFKA_RESP_ERR__QUEUE_FULL) { /* Otherwise the next wave has room. */
        handle_rejection(kafka, code);
    }
    rd_kafka_error_destroy(error);
    rd_kafka_headers_destroy(message->headers);
}

bool
kafka_flush(struct kafka *kafka)
{
    while (rd_kafka_flush(kafka->handle, RELAY_TICK_MS) != RD_KAFKA_RESP_ERR_NO_ERROR) {
        if (kafka->is_broken || relay_is_overdue(kafka->relay)) {
            return false;
        }
    }
    return !kafka->is_broken;
}
