/* See settings.h. Thread: any. */
#include "kafka/settings.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "common/assert.h"
#include "tools/input.h"

enum { FOR_PRODUCER = 1, FOR_CONSUMER = 2, FOR_BOTH = 3 };

struct setting {
    const char *name, *value; /* A NULL value keeps the library's default. */
    int clients;
    bool is_fixed; /* The relay's guarantees depend on it, so the file cannot change it. */
};

static const struct setting settings[] = {
    {"acks", "all", FOR_PRODUCER, true},
    {"request.required.acks", "all", FOR_PRODUCER, true},
    {"delivery.report.only.error", "false", FOR_PRODUCER, true},
    {"transactional.id", NULL, FOR_PRODUCER, true},
    {"allow.auto.create.topics", "false", FOR_BOTH, true},
    {"enable.auto.offset.store", "false", FOR_CONSUMER, true},
    {"enable.auto.commit", "false", FOR_CONSUMER, true},
    /* With cooperative rebalances, a member continues to read while its commits fail. */
    {"partition.assignment.strategy", "range,roundrobin", FOR_CONSUMER, true},
    {"group.protocol", NULL, FOR_CONSUMER, true},
    {"enable.partition.eof", "false", FOR_CONSUMER, true},
    {"group.id", NULL, FOR_CONSUMER, true},
    {"bootstrap.servers", NULL, FOR_BOTH, true},
    {"metadata.broker.list", NULL, FOR_BOTH, true},

    {"client.id", "quorder-relay", FOR_BOTH, false},
    {"log_level", "3", FOR_BOTH, false},
    {"socket.nagle.disable", "true", FOR_BOTH, false},
    {"reconnect.backoff.max.ms", "1000", FOR_BOTH, false},
    {"enable.idempotence", "true", FOR_PRODUCER, false},
    {"partitioner", "murmur2_random", FOR_PRODUCER, false}, /* As in Kafka's Java client. */
    /* Gives each wave few, large requests. It adds no delay, because a flush ends the wait. */
    {"linger.ms", "15", FOR_PRODUCER, false},
    {"message.timeout.ms", "30000", FOR_PRODUCER, false},
    {"message.max.bytes", "100000000", FOR_PRODUCER, false}, /* The topic's limit decides. */
    {"auto.offset.reset", "earliest", FOR_CONSUMER, false},
    /* check.crcs stays off: after a mismatch, librdkafka 2.0 can fail an assertion. */
    {"session.timeout.ms", "10000", FOR_CONSUMER, false}, /* The delay after a kill. */
    {"queued.max.messages.kbytes", "8192", FOR_CONSUMER, false},
    {"queued.min.messages", "20000", FOR_CONSUMER, false},
    {"topic.metadata.refresh.interval.ms", "5000", FOR_CONSUMER, false}, /* Finds a new topic. */
};
enum { SETTINGS_COUNT = sizeof settings / sizeof settings[0] };

static void
set_own(rd_kafka_conf_t *conf, const char *name, const char *value)
{
    char why[RELAY_LOG_SIZE];
    rd_kafka_conf_res_t result = rd_kafka_conf_set(conf, name, value, why, sizeof why);
    QO_ASSERT(result == RD_KAFKA_CONF_OK);
}

static const struct setting *
find_fixed(const char *name)
{
    for (size_t i = 0; i < SETTINGS_COUNT; i++) {
        if (settings[i].is_fixed && strcmp(settings[i].name, name) == 0) {
            return &settings[i];
        }
    }
    return NULL;
}

static char *
trim_spaces(char *text)
{
    size_t size = strlen(text);
    while (size > 0 && isspace((unsigned char)text[size - 1])) {
        text[--size] = '\0';
    }
    return text + strspn(text, " \t");
}

/* Returns false and fills `why` if the line is invalid. Does not quote the line,
 * because it may be a password. */
static bool
apply_line(rd_kafka_conf_t *conf, char *line, bool warns, char why[RELAY_LOG_SIZE])
{
    line = trim_spaces(line);
    char *equals = strchr(line, '=');
    if (line[0] == '\0' || line[0] == '#') {
        return true;
    }
    if (equals == NULL) {
        (void)snprintf(why, RELAY_LOG_SIZE, "expected NAME=VALUE");
        return false;
    }
    *equals = '\0';
    const char *name = trim_spaces(line), *value = trim_spaces(equals + 1);
    /* librdkafka also accepts the settings of topics with this prefix. */
    const struct setting *fixed = find_fixed(strncmp(name, "topic.", 6) == 0 ? name + 6 : name);
    if (fixed == NULL) {
        return rd_kafka_conf_set(conf, name, value, why, RELAY_LOG_SIZE) == RD_KAFKA_CONF_OK;
    }
    if (warns && (fixed->value == NULL || strcmp(fixed->value, value) != 0)) {
        relay_log("ignoring %s in --kafka-config: the relay controls this setting", name);
    }
    return true;
}

static bool
apply_file(rd_kafka_conf_t *conf, const char *path, bool warns)
{
    char why[INPUT_WHY_SIZE];
    struct buf text = {0};
    struct input *input = input_open(path, "UTF-8", why);
    bool is_valid = input != NULL && input_read_all(input, RELAY_SETTINGS_BYTES_MAX, &text) &&
                    text.size <= RELAY_SETTINGS_BYTES_MAX;
    if (!is_valid) {
        relay_problem(SUBJECT_BROKER, "--kafka-config: '%s' %s", path,
                      input == NULL ? why : "cannot be read, or is larger than 1 MiB");
    }
    input_close(input);
    buf_put_u8(&text, '\0');
    char *rest = (char *)text.data;
    for (unsigned number = 1; is_valid && rest != NULL; number++) {
        is_valid = apply_line(conf, strsep(&rest, "\n"), warns, why);
        if (!is_valid) {
            relay_problem(SUBJECT_BROKER, "%s, line %u: %s", path, number, why);
        }
    }
    buf_free(&text);
    return is_valid;
}

rd_kafka_conf_t *
kafka_settings(const struct relay *relay, rd_kafka_type_t type, bool warns)
{
    rd_kafka_conf_t *conf = rd_kafka_conf_new();
    int client = type == RD_KAFKA_PRODUCER ? FOR_PRODUCER : FOR_CONSUMER;
    for (size_t i = 0; i < SETTINGS_COUNT; i++) {
        if ((settings[i].clients & client) != 0 && settings[i].value != NULL) {
            set_own(conf, settings[i].name, settings[i].value);
        }
    }
    if (type == RD_KAFKA_CONSUMER) {
        set_own(conf, "group.id", relay->name);
    }
    if (relay->kafka_config != NULL && !apply_file(conf, relay->kafka_config, warns)) {
        rd_kafka_conf_destroy(conf);
        return NULL;
    }
    return conf;
}
