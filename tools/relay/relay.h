/*
 * relay: the state that all parts of quorder-relay share, its log, and its calls to the cluster.
 *
 * Threads: the worker runs one of out_run(), in_run() and archive_run(), with blocking calls. Main
 * waits for signals and supervises leases. The libraries have threads of their own.
 */
#ifndef RELAY_RELAY_H
#define RELAY_RELAY_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "address.h"
#include "quorder.h"
#include "relay_limits.h"

struct leases;

enum personal_choice { PERSONAL_UNCHOSEN, PERSONAL_WITH, PERSONAL_WITHOUT };

struct relay {
    /* From the command line; read-only once the worker runs. */
    const char *name; /* Of the consumer, the hold or the Kafka consumer group. */
    struct address address;
    const char *refused;
    const char *kafka_config, *password_file, *amqp_ca_file; /* Each may be NULL. */
    enum personal_choice personal; /* An archive sets it at its start, from its own record. */
    uint32_t file_seconds;
    int64_t replay_from_us; /* 0 without --replay-from. */

    struct qo_client *client;
    struct leases *leases;
    _Atomic int64_t signal_us; /* When SIGTERM or SIGINT arrived, or 0. */
    /* When the events that the worker is publishing become invalid (out/leases.h), or 0. */
    _Atomic int64_t deadline_us;
    /* The last login to Kafka may have failed because of a bug in librdkafka (kafka/client.c). */
    _Atomic bool suspects_scram_bug;

    /* Only the worker uses the following fields. */
    void *connection;        /* The open sink or source (out/sink.h, in/source.h), or NULL. */
    bool has_reached_broker; /* The address, TLS and the login have worked once. */
    bool has_no_streams;     /* The AMQP broker does not know this type of queue. */
    /* Keeps `connection` open while the worker waits for the cluster. May be NULL. */
    void (*keep_alive)(void *connection);
};

/* Reports whether the worker must begin no new work. */
bool relay_is_stopping(const struct relay *relay);
/* Reports whether the worker must stop sending to a broker, and stop waiting for it. */
bool relay_is_overdue(const struct relay *relay);
/* Sleeps, but not beyond a signal. */
void relay_pause(const struct relay *relay, int64_t ms);

/* These check the files that the options name, so that a mistake ends the relay at its start.
 * Thread: main, before the worker starts. */
bool kafka_check_options(struct relay *relay, bool is_source);
bool amqp_check_options(const struct relay *relay);

/* -- The log, on standard error. Thread: any. -------------------------------------------------- */

void relay_log(const char *format, ...) __attribute__((format(printf, 1, 2)));

/* Each subject has its own limit on the rate of lines. */
enum subject {
    SUBJECT_CLUSTER,
    SUBJECT_CONSUMER,
    SUBJECT_BROKER, /* Or the database. */
    /* The following problems do not hold up the job. */
    SUBJECT_LIBRARY,
    SUBJECT_FAILED,    /* An event that was reported as failed. */
    SUBJECT_REFUSED,   /* A message that was copied to --refused. */
    SUBJECT_FORBIDDEN, /* The same for the code `forbidden`, which other codes must not hide. */
    SUBJECT_COUNT
};

/* Logs a problem that the relay waits out, unless it was logged recently. */
void relay_problem(enum subject subject, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Logs `text` if the subject had a problem. */
void relay_resolved(enum subject subject, const char *text);
/* Copies the subject's unresolved problem. Returns when it was last reported, or 0 if there is no
 * problem. */
int64_t relay_get_problem(enum subject subject, char text_out[RELAY_LOG_SIZE]);
/* Explains why a broker does not answer. `hint` is about the options, so it is only returned until
 * they have worked. Thread: the worker. */
const char *relay_explain_outage(const struct relay *relay, const char *hint);
/* Logs that a broker has not answered for RELAY_CALL_MS. */
void relay_report_silence(const struct relay *relay);

/* -- Calls. Thread: the worker. ---------------------------------------------------------------- */

/* Returns `result` if it is a success or a final refusal. If the cluster is unavailable or rejects
 * the token, logs this, frees the result and returns NULL. */
struct qo_result *relay_keep_final(struct qo_result *result);
/* Makes one call. Returns NULL like relay_keep_final(), after a pause. */
struct qo_result *relay_try(struct relay *relay, const struct qo_request *request);
/* Repeats relay_try() until it has a result. Returns NULL only if the relay is stopping. */
struct qo_result *relay_call(struct relay *relay, const struct qo_request *request);
/* Logs a refusal that ends the relay, as "cannot ACTION 'NAME': ...". Returns EXIT_ERROR. */
int relay_fail(const struct relay *relay, const char *action, const struct qo_result *result);

#endif
