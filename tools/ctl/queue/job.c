/* See job.h. Thread: main, and the thread of the job. */
#include "queue/job.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>

#include "common/assert.h"
#include "common/clock.h"
#include "program.h"
#include "queue/printed.h"
#include "tools/json.h"
#include "tools/results.h"

/* The program's result (printed.h) must be in the last RESULT_MAX bytes of its output. */
enum { RESULT_MAX = QO_MESSAGE_MAX };

void
job_report_start_error(const struct ctl *ctl, int error)
{
    fprintf(stderr, "quorderctl: cannot run '%s': %s.\n", ctl->exec, strerror(error));
}

uint32_t
job_attempt(const struct qo_order *order)
{
    struct qo_value attempt;
    return qo_order_value(order, "attempt", &attempt) ? (uint32_t)attempt.integer : 1;
}

/* Returns the order as JSON, which always has `attempt`. */
static struct buf
format_input(const struct qo_order *order)
{
    struct buf input = {0};
    struct qo_value attempt;
    char *text = print_order(order);
    buf_append(&input, text, strlen(text) - strlen("}"));
    buf_format(&input, "%s}", qo_order_value(order, "attempt", &attempt) ? "" : ",\"attempt\":1");
    free(text);
    return input;
}

/* -- Output ---------------------------------------------------------------------------------- */

/* Returns the stream for the program's own output, which must not get mixed into JSON. */
static FILE *
program_stream(const struct ctl *ctl)
{
    return ctl->format == FORMAT_TABLE ? stdout : stderr;
}

/* Prints the program's output except for its last `rest` bytes. Leaves the file position at these
 * bytes, so that the caller can read them. */
static void
print_output(const struct ctl *ctl, FILE *output, long rest)
{
    char part[4096];
    long left = fseek(output, 0, SEEK_END) == 0 ? ftell(output) - rest : 0;
    size_t size = fseek(output, 0, SEEK_SET) == 0 ? sizeof part : 0;
    while (left > 0 && size > 0) {
        size = fread(part, 1, left < (long)sizeof part ? (size_t)left : sizeof part, output);
        (void)fwrite(part, 1, size, program_stream(ctl));
        left -= (long)size;
    }
}

static struct qo_attributes *
convert_attributes(json_t *object)
{
    const char *name = NULL;
    json_t *value = NULL;
    struct qo_attributes *attributes = qo_attributes_new();
    json_object_foreach(object, name, value)
    {
        (void)json_add_attribute(attributes, name, value); /* The request reports invalid ones. */
    }
    return attributes;
}

/* Finds the result in the output, and prints the rest. Returns NULL if there is no result. */
static struct qo_attributes *
read_result(const struct ctl *ctl, const struct qo_order *order, FILE *output)
{
    struct printed printed;
    struct buf text = {0};
    print_output(ctl, output, RESULT_MAX);
    text.size = fread(buf_reserve(&text, RESULT_MAX), 1, RESULT_MAX, output);
    printed_read(buf_bytes(&text), &printed);
    (void)fwrite(printed.before.data, 1, printed.before.size, program_stream(ctl));
    (void)fwrite(printed.after.data, 1, printed.after.size, program_stream(ctl));
    if (printed.error[0] != '\0') {
        fprintf(stderr,
                "quorderctl: order '%s': ignoring output that resembles a result but is not a JSON "
                "object: %s.\n",
                order->id, printed.error);
    }
    struct qo_attributes *attributes =
        printed.result != NULL ? convert_attributes(printed.result) : NULL;
    json_decref(printed.result);
    buf_free(&text);
    return attributes;
}

/* -- Running --------------------------------------------------------------------------------- */

/* Appends the last line of the program's output to `failure`, the `reason` of an event. */
static void
append_last_line(FILE *output, char failure[QO_REASON_MAX + 1])
{
    struct buf text = {0};
    size_t used = strlen(failure);
    (void)fseek(output, 0, SEEK_END);
    long start = ftell(output) - RESULT_MAX;
    (void)fseek(output, start > 0 ? start : 0, SEEK_SET);
    text.size = fread(buf_reserve(&text, RESULT_MAX), 1, RESULT_MAX, output);
    char line[QO_REASON_MAX + 1];
    printed_copy_line(printed_last_line(buf_bytes(&text)), line, sizeof line - used - strlen(": "));
    if (line[0] != '\0') {
        (void)snprintf(failure + used, QO_REASON_MAX + 1 - used, ": %.*s", (int)strlen(line), line);
    }
    buf_free(&text);
}

/* Describes the failure in `job->failure`. With --failed, this string is sent as the `reason` of
 * that option's event. */
static void
set_failure(const struct qo_order *order, int status, FILE *output, struct job *job)
{
    bool is_killed = WIFSIGNALED(status);
    (void)snprintf(job->failure, sizeof job->failure, "ended %s %d",
                   is_killed ? "by signal" : "with status",
                   is_killed ? WTERMSIG(status) : WEXITSTATUS(status));
    fprintf(stderr, "quorderctl: order '%s': the program %s.\n", order->id, job->failure);
    append_last_line(output, job->failure);
}

static void
fail_to_start(struct job *job, int error)
{
    job_report_start_error(job->ctl, error);
    (void)snprintf(job->failure, sizeof job->failure, "the program could not be run");
}

static void
run_program(const struct ctl *ctl, const struct qo_order *order, struct job *out)
{
    char program[QO_PATH_MAX];
    char *const words[] = {program, NULL};
    int status = 0;
    QO_PRE(ctl->exec != NULL);
    (void)snprintf(program, sizeof program, "%s", ctl->exec);
    struct buf text = format_input(order);
    FILE *input = program_make_input(buf_bytes(&text)), *output = tmpfile();
    int error =
        input == NULL || output == NULL ? errno : program_run(ctl, words, input, output, &status);
    out->has_run = error == 0;
    if (error != 0) {
        fail_to_start(out, error);
    } else if (status != 0) {
        print_output(ctl, output, 0);
        set_failure(order, status, output, out);
    } else if (ctl->done != NULL) {
        out->attributes = read_result(ctl, order, output);
    } else {
        print_output(ctl, output, 0);
    }
    if (input != NULL) {
        (void)fclose(input);
    }
    if (output != NULL) {
        (void)fclose(output);
    }
    buf_free(&text);
}

static void *
run_job(void *context)
{
    struct job *job = context;
    run_program(job->ctl, job->order, job);
    job->ended_us = clock_monotonic_us();
    (void)pthread_mutex_lock(&job->mutex);
    job->has_ended = true;
    (void)pthread_cond_signal(&job->ended);
    (void)pthread_mutex_unlock(&job->mutex);
    return NULL;
}

void
job_start(const struct ctl *ctl, const struct qo_order *order, struct job *job)
{
    pthread_condattr_t monotonic;
    *job = (struct job){.ctl = ctl, .order = order, .mutex = PTHREAD_MUTEX_INITIALIZER};
    (void)pthread_condattr_init(&monotonic);
    (void)pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    (void)pthread_cond_init(&job->ended, &monotonic);
    (void)pthread_condattr_destroy(&monotonic);
    int error = pthread_create(&job->thread, NULL, run_job, job);
    job->has_thread = error == 0;
    if (error != 0) {
        fail_to_start(job, error);
        job->has_ended = true;
    }
}

bool
job_wait(struct job *job, int64_t until_us)
{
    (void)pthread_mutex_lock(&job->mutex);
    while (!job->has_ended && clock_monotonic_us() < until_us) {
        if (until_us == INT64_MAX) {
            (void)pthread_cond_wait(&job->ended, &job->mutex);
        } else {
            const struct timespec until = clock_condition_until(until_us);
            (void)pthread_cond_timedwait(&job->ended, &job->mutex, &until);
        }
    }
    bool has_ended = job->has_ended;
    (void)pthread_mutex_unlock(&job->mutex);
    return has_ended;
}

void
job_free(struct job *job)
{
    if (job->has_thread) {
        (void)pthread_join(job->thread, NULL);
    }
    (void)pthread_cond_destroy(&job->ended);
    (void)pthread_mutex_destroy(&job->mutex);
    qo_attributes_free(job->attributes);
}
