/* See load.h, which explains ops, slots, the closed loop and the fixed rate. Thread: main. */
#include "load.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/timerfd.h>
#include <time.h>
#include <unistd.h>

#include "common/assert.h"
#include "common/clock.h"
#include "connections.h"
#include "slots.h"
#include "tls/stream.h"
#include "tools/options.h"

enum {
    EVENTS_MAX = 256,
    GRACE_MS = 1000, /* Extra time to wait for an answer after its request's timeout. */
};
#define TICK_NS UINT64_C(5000000)
#define CHECK_NS UINT64_C(250000000) /* Interval of checks for connections that do not answer. */
#define ENDING_NS (60 * SECOND_NS)   /* Time for the requests in flight at the end of a run. */

static volatile sig_atomic_t interrupted;

static void
handle_interrupt(int number)
{
    (void)number;
    interrupted = 1;
}

/* -- Fixed rate ------------------------------------------------------------------------------ */

/* Returns when the next op is due. */
static uint64_t
next_due_ns(const struct load *load)
{
    return load->start_ns + load->started * SECOND_NS / load->options->rate * op_parts(load->world);
}

/* Starts the ops that are due, as long as open connections have free slots. */
static void
start_due_ops(struct load *load)
{
    for (uint32_t left = load->free_count; left > 0 && load->phase != PHASE_ENDING; left--) {
        uint64_t due = next_due_ns(load);
        if (due > load->now_ns) {
            break;
        }
        uint32_t index = load->free_slots[load->first_free];
        struct connection *connection = &load->connections[index / load->options->outstanding];
        struct slot *slot = &connection->slots[index % load->options->outstanding];
        load->first_free = (load->first_free + 1) % load->slots_count;
        load->free_count--;
        if (connection->state != CONNECTION_OPEN) {
            slot_queue(load, connection, slot);
            continue;
        }
        slot_start(load, connection, slot, due);
    }
    for (uint32_t i = 0; i < load->options->connections; i++) {
        struct connection *connection = &load->connections[i];
        if (connection->state == CONNECTION_OPEN && connection->out.size > 0 &&
            !connection->polls_out) {
            connection_write(load, connection);
        }
    }
}

/* -- Regular checks -------------------------------------------------------------------------- */

/* If the leader has changed, closes all connections, so that they are reopened to the new leader.
 * Connections that are spread over all nodes stay open. */
static void
follow_leader(struct load *load)
{
    char leader[ENDPOINT_SIZE];
    uint64_t generation = watch_leader(load->watch, leader);
    if (generation == load->leader_generation) {
        return;
    }
    bool has_changed = load->leader_generation != 0;
    load->leader_generation = generation;
    memcpy(load->leader, leader, sizeof leader);
    if (has_changed && !load->options->quiet) {
        fprintf(stderr, "leader is now %s\n", leader);
    }
    if (!has_changed || load->options->spread) {
        return;
    }
    for (uint32_t i = 0; i < load->options->connections; i++) {
        connection_drop(load, &load->connections[i], RUN_CONNECTION_LOST);
        load->connections[i].retry_ns = 0;
    }
}

/* Returns whether a request has had no answer for longer than its timeout plus GRACE_MS. */
static bool
is_stalled(const struct load *load, const struct connection *connection)
{
    uint32_t timeout_ms =
        load->world->timeout_ms != 0 ? load->world->timeout_ms : QO_TIMEOUT_MS_DEFAULT;
    uint64_t limit_ns = (timeout_ms + GRACE_MS) * UINT64_C(1000000);
    for (uint32_t i = 0; i < load->options->outstanding; i++) {
        const struct slot *slot = &connection->slots[i];
        if (slot->state == SLOT_SENT && slot->sent_ns + limit_ns < load->now_ns) {
            return true;
        }
    }
    return false;
}

/* Reopens a closed connection after its reconnect delay. Closes a connection that does not answer.
 * Resends requests whose retry delay has expired. */
static void
maintain_connection(struct load *load, struct connection *connection, bool checks_answers)
{
    if (connection->state == CONNECTION_CLOSED && connection->retry_ns <= load->now_ns) {
        connection_open(load, connection);
    } else if (connection->state == CONNECTION_CONNECTING && connection->retry_ns <= load->now_ns) {
        connection_drop(load, connection, RUN_CONNECTION_LOST);
        watch_hurry(load->watch);
    } else if (connection->state == CONNECTION_OPEN) {
        if (checks_answers && is_stalled(load, connection)) {
            connection_drop(load, connection, RUN_NO_ANSWER);
        } else if (connection->waiting > 0) {
            connection_resume(load, connection);
        }
    }
}

/* Prints the figures of the last second. */
static void
print_second(struct load *load)
{
    uint64_t errors = run_errors_total(load->result);
    if (!load->options->quiet) {
        uint64_t second = (load->second_ns - load->start_ns) / SECOND_NS;
        fprintf(stderr,
                "%4llu s%s  %8llu ops/s  p50 %8.3f ms  p99 %8.3f ms  max %8.3f ms  errors %llu\n",
                (unsigned long long)second, load->phase == PHASE_WARMUP ? " (warm-up)" : "",
                (unsigned long long)load->second.total * op_parts(load->world),
                (double)histogram_quantile(&load->second, 0.5) / 1e6,
                (double)histogram_quantile(&load->second, 0.99) / 1e6,
                (double)load->second.max / 1e6, (unsigned long long)(errors - load->errors_before));
    }
    histogram_reset(&load->second);
    load->errors_before = errors;
    load->second_ns += SECOND_NS;
}

static void
begin_measured_time(struct load *load)
{
    watch_sample(load->watch, &load->result->before);
    load->usage_before = nodes_usage(load->options->nodes);
    load->own_cpu_before_us = clock_cpu_us();
    load->measured_ns = load->now_ns;
    load->last_done_ns = load->now_ns;
    load->end_ns = load->now_ns + load->options->seconds * SECOND_NS;
    load->phase = PHASE_MEASURED;
}

/* Counts the ops that are due but have not started, and records their waiting time as latency. */
static void
record_unstarted_ops(struct load *load)
{
    struct run_result *result = load->result;
    for (; load->options->rate > 0 && next_due_ns(load) < load->now_ns; load->started++) {
        uint64_t due = next_due_ns(load);
        if (due >= load->measured_ns) {
            result->not_begun += op_parts(load->world);
            histogram_record(&result->latency[OP_TRANSITION], load->now_ns - due);
        }
    }
}

static void
end_measured_time(struct load *load)
{
    struct run_result *result = load->result;
    struct nodes_usage usage = nodes_usage(load->options->nodes);
    uint64_t pause = load->now_ns - load->last_done_ns;
    result->longest_pause_ns = pause > result->longest_pause_ns ? pause : result->longest_pause_ns;
    result->seconds = (double)(load->now_ns - load->measured_ns) / 1e9;
    result->usage = nodes_usage_between(&load->usage_before, &usage);
    result->own_cpu_us = clock_cpu_us() - load->own_cpu_before_us;
    load->end_ns = load->now_ns;
    record_unstarted_ops(load);
    watch_sample(load->watch, &result->after);
    load->phase = PHASE_ENDING;
    slots_complete_lives(load);
}

/* Runs every TICK_NS. */
static void
handle_tick(struct load *load)
{
    load->now_ns = monotonic_ns();
    watch_tick(load->watch);
    follow_leader(load);
    while (load->phase != PHASE_ENDING && load->second_ns <= load->now_ns) {
        print_second(load);
    }
    if (interrupted != 0 && load->phase != PHASE_ENDING) {
        load->result->interrupted = true;
        if (load->phase == PHASE_WARMUP) {
            load->measured_ns = load->now_ns;
        }
    }
    if (load->phase == PHASE_WARMUP && load->now_ns >= load->measured_ns) {
        begin_measured_time(load);
    }
    if (load->phase == PHASE_MEASURED &&
        (load->now_ns >= load->end_ns || load->result->interrupted)) {
        end_measured_time(load);
    }
    bool checks_answers = load->next_check_ns <= load->now_ns;
    if (checks_answers) {
        load->next_check_ns = load->now_ns + CHECK_NS;
    }
    for (uint32_t i = 0; i < load->options->connections; i++) {
        maintain_connection(load, &load->connections[i], checks_answers);
    }
}

/* -- Events ---------------------------------------------------------------------------------- */

/* At a fixed rate, sets the timer for the next op. In a closed loop, the timer is periodic. */
static void
set_timer(struct load *load)
{
    uint64_t next = load->now_ns + TICK_NS;
    if (load->options->rate == 0) {
        return;
    }
    if (load->phase != PHASE_ENDING && load->free_count > 0) {
        uint64_t due = next_due_ns(load);
        next = due < next ? due : next;
    }
    struct itimerspec when = {
        .it_value = {.tv_sec = (time_t)(next / SECOND_NS), .tv_nsec = (long)(next % SECOND_NS)}};
    (void)timerfd_settime(load->timer_fd, TFD_TIMER_ABSTIME, &when, NULL);
}

static void
handle_event(struct load *load, const struct epoll_event *event)
{
    struct connection *connection = event->data.ptr;
    if (connection == NULL) { /* The timer, which only has to wake this thread. */
        uint64_t count = 0;
        ssize_t got = read(load->timer_fd, &count, sizeof count);
        (void)got;
        load->next_tick_ns = load->options->rate == 0 ? 0 : load->next_tick_ns;
        return;
    }
    if (connection->state == CONNECTION_CONNECTING) {
        connection_finish_open(load, connection);
        return;
    }
    if (connection->state == CONNECTION_OPEN && (event->events & EPOLLOUT) != 0) {
        connection_write(load, connection);
    }
    if (connection->state == CONNECTION_OPEN && (event->events & ~(uint32_t)EPOLLOUT) != 0) {
        connection_read(load, connection);
    }
}

static void
handle_next_events(struct load *load)
{
    struct epoll_event events[EVENTS_MAX];
    set_timer(load);
    int count = epoll_wait(load->epoll_fd, events, EVENTS_MAX, -1);
    load->now_ns = monotonic_ns();
    for (int i = 0; i < count; i++) {
        handle_event(load, &events[i]);
    }
    if (load->options->rate > 0) {
        load->now_ns = monotonic_ns();
        start_due_ops(load);
    }
    if (load->now_ns >= load->next_tick_ns) {
        handle_tick(load);
        load->next_tick_ns = load->now_ns + TICK_NS;
    }
}

/* -- Interface ------------------------------------------------------------------------------- */

static void
make_slots(struct load *load)
{
    const struct run_options *options = load->options;
    load->slots_count = options->connections * options->outstanding;
    load->free_slots = mem_alloc(load->slots_count * sizeof *load->free_slots);
    load->free_count = options->rate > 0 ? load->slots_count : 0;
    for (uint32_t i = 0; i < options->connections; i++) {
        load->connections[i] = (struct connection){
            .fd = -1, .index = i, .slots = mem_zalloc(options->outstanding * sizeof(struct slot))};
        for (uint32_t j = 0; options->rate > 0 && j < options->outstanding; j++) {
            /* Alternates between the connections, to spread the ops over all of them. */
            load->free_slots[j * options->connections + i] = i * options->outstanding + j;
        }
    }
}

static const char *
environment(const char *name)
{
    const char *value = getenv(name);
    return value != NULL && value[0] != '\0' ? value : NULL;
}

/* Returns a TLS context that is configured by the same environment variables as libquorder, or NULL
 * for plain connections. */
static struct tls_context *
open_tls(void)
{
    char why[TLS_WHY_MAX];
    const struct tls_files files = {.cert = environment("QUORDER_CERT_FILE"),
                                    .key = environment("QUORDER_KEY_FILE"),
                                    .ca = environment("QUORDER_CA_FILE")};
    if (files.ca == NULL) {
        return NULL;
    }
    struct tls_context *context = tls_context_for_client(&files, why);
    if (context == NULL) {
        fprintf(stderr, "quorder-bench: %s.\n", why);
        exit(EXIT_USAGE);
    }
    return context;
}

struct load *
load_open(const struct run_options *options, struct op_world *world, struct watch *watch)
{
    QO_PRE(options->connections > 0 && options->connections <= CONNECTIONS_MAX);
    QO_PRE(options->outstanding > 0 && options->outstanding <= QO_OUTSTANDING_MAX);
    QO_PRE(world->shop != NULL ||
           op_groups(world) >= 2 * options->connections * options->outstanding);
    struct load *load = mem_zalloc(sizeof *load);
    load->options = options;
    load->world = world;
    load->watch = watch;
    load->random = world->seed;
    load->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    load->timer_fd = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC);
    QO_ASSERT(load->epoll_fd >= 0 && load->timer_fd >= 0);
    struct epoll_event event = {.events = EPOLLIN};
    int failed = epoll_ctl(load->epoll_fd, EPOLL_CTL_ADD, load->timer_fd, &event);
    QO_ASSERT(failed == 0);
    if (options->rate == 0) {
        struct itimerspec when = {.it_value.tv_nsec = TICK_NS, .it_interval.tv_nsec = TICK_NS};
        (void)timerfd_settime(load->timer_fd, 0, &when, NULL);
    }
    load->token = options_read_token();
    load->tls = open_tls();
    load->input = mem_alloc(INPUT_SIZE);
    load->connections = mem_zalloc(options->connections * sizeof *load->connections);
    make_slots(load);
    struct sigaction action = {.sa_handler = handle_interrupt, .sa_flags = (int)SA_RESETHAND};
    (void)sigaction(SIGINT, &action, NULL);
    return load;
}

void
load_run(struct load *load, struct run_result *result_out)
{
    memset(result_out, 0, sizeof *result_out);
    load->result = result_out;
    load->now_ns = monotonic_ns();
    load->start_ns = load->now_ns;
    load->measured_ns = load->start_ns + load->options->warmup_s * SECOND_NS;
    load->end_ns = UINT64_MAX; /* Set when the measured time begins. */
    load->second_ns = load->start_ns + SECOND_NS;
    load->errors_before = 0;
    load->started = 0;
    load->phase = PHASE_WARMUP;
    histogram_reset(&load->second);
    load->next_tick_ns = 0;
    for (uint32_t i = 0; i < load->options->connections; i++) {
        if (load->connections[i].state == CONNECTION_OPEN) {
            connection_resume(load, &load->connections[i]);
        }
    }
    while (load->phase != PHASE_ENDING ||
           (load->in_flight > 0 && load->now_ns < load->end_ns + ENDING_NS)) {
        handle_next_events(load);
    }
    result_out->unresolved = load->in_flight;
    if (load->in_flight > 0) {
        fprintf(
            stderr,
            "quorder-bench: the outcome of %llu requests is still unknown %llu s after the run; "
            "reduce the load or raise --timeout\n",
            (unsigned long long)load->in_flight, (unsigned long long)(ENDING_NS / SECOND_NS));
    }
    watch_settle(load->watch);
    for (uint32_t kind = 0; kind < OP_KINDS; kind++) {
        histogram_merge(&result_out->all, &result_out->latency[kind]);
    }
}

void
load_close(struct load *load)
{
    for (uint32_t i = 0; i < load->options->connections; i++) {
        struct connection *connection = &load->connections[i];
        for (uint32_t j = 0; j < load->options->outstanding; j++) {
            if (connection->slots[j].state != SLOT_FREE) {
                op_abandon(load->world, &connection->slots[j].op);
            }
        }
        if (connection->fd >= 0) {
            close(connection->fd);
        }
        buf_free(&connection->received);
        buf_free(&connection->out);
        buf_free(&connection->sealed);
        tls_free(connection->tls);
        mem_free(connection->slots);
    }
    close(load->epoll_fd);
    close(load->timer_fd);
    mem_free(load->connections);
    mem_free(load->free_slots);
    mem_free(load->input);
    buf_free(&load->plain);
    tls_context_free(load->tls);
    mem_free(load);
}
