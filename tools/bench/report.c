/* See report.h. Thread: main. */
#include "report.h"

#include <inttypes.h>
#include <string.h>

#include "common/assert.h"
#include "tools/json.h"

static double
ops_per_second(const struct run_result *run)
{
    return run->seconds > 0 ? (double)run->ops / run->seconds : 0;
}

/* Returns `value` per operation, or -1 if `value` is unknown (negative) or there were no
 * operations. */
static double
per_op(int64_t value, uint64_t ops)
{
    return value < 0 || ops == 0 ? -1 : (double)value / (double)ops;
}

uint32_t
report_median(const struct report *report)
{
    QO_PRE(report->runs_count > 0);
    for (uint32_t i = 0; i < report->runs_count; i++) {
        uint32_t below = 0; /* Slower runs, and earlier ones that are equally fast. */
        for (uint32_t j = 0; j < report->runs_count; j++) {
            double a = ops_per_second(report->runs[j]);
            double b = ops_per_second(report->runs[i]);
            below += a < b || (!(b < a) && j < i) ? 1 : 0;
        }
        if (below == (report->runs_count - 1) / 2) {
            return i;
        }
    }
    return 0;
}

bool
report_is_ok(const struct report *report)
{
    bool is_ok = !report->stock_is_wrong;
    for (uint32_t i = 0; i < report->runs_count; i++) {
        const struct run_result *run = report->runs[i];
        is_ok = is_ok && run->errors[RUN_CODES + RUN_WRONG_ANSWER] == 0 && run->refused == 0 &&
                run->unresolved == 0 && run->ops > 0;
    }
    return is_ok;
}

/* -- Table ----------------------------------------------------------------------------------- */

static void
print_latency(FILE *out, const char *name, const struct histogram *latency)
{
    static const double fractions[] = {0.5, 0.9, 0.99, 0.999, 0.9999};
    if (latency->total == 0) {
        return;
    }
    fprintf(out, "  %-12s %12" PRIu64, name, latency->total);
    for (size_t i = 0; i < sizeof fractions / sizeof fractions[0]; i++) {
        fprintf(out, " %9.3f", (double)histogram_quantile(latency, fractions[i]) / 1e6);
    }
    fprintf(out, " %9.3f\n", (double)latency->max / 1e6);
}

static void
print_errors(FILE *out, const struct run_result *run)
{
    fprintf(out, "errors         %" PRIu64 "\n", run_errors_total(run));
    for (uint32_t kind = 0; kind < RUN_ERROR_KINDS; kind++) {
        if (run->errors[kind] > 0) {
            fprintf(out, "  %-20s %" PRIu64 "\n", run_error_name(kind), run->errors[kind]);
        }
    }
    if (run->retries + run->refused + run->unresolved + run->not_begun > 0) {
        fprintf(out,
                "  retries %" PRIu64 " (first request had been executed: %" PRIu64
                "), refused %" PRIu64 ", unknown outcome %" PRIu64 ", due but not started %" PRIu64
                "\n",
                run->retries, run->replays, run->refused, run->unresolved, run->not_begun);
    }
    for (uint32_t i = 0; i < run->messages_count; i++) {
        fprintf(out, "  ! %s\n", run->messages[i]);
    }
}

static const struct watch_node *
find_node(const struct watch_sample *sample, uint64_t node_id)
{
    for (uint32_t i = 0; i < sample->nodes_count; i++) {
        if (sample->nodes[i].node_id == node_id) {
            return &sample->nodes[i];
        }
    }
    return NULL;
}

/* Finds the value of a counter before the run. Returns false if the node did not have it. */
static bool
find_value_before(const struct run_result *run, const struct watch_node *node, const char *name,
                  uint64_t *value_out)
{
    const struct watch_node *before = find_node(&run->before, node->node_id);
    for (uint32_t i = 0; before != NULL && i < before->values_count; i++) {
        if (strcmp(before->values[i].name, name) == 0) {
            *value_out = before->values[i].value;
            return true;
        }
    }
    return false;
}

enum { FIGURE_SIZE = 32 };

/* Formats a number. Returns "?" for a negative number, which marks an unknown value, such as the
 * CPU time of a process that has ended. */
static const char *
format_figure(double value, int digits, char out[FIGURE_SIZE])
{
    (void)snprintf(out, FIGURE_SIZE, "%.*f", digits, value);
    return value < 0 ? "?" : out;
}

static void
print_nodes(FILE *out, const struct report *report, const struct run_result *run)
{
    const struct nodes *nodes = report->options->nodes;
    for (uint32_t i = 0; i < nodes->count; i++) {
        char cpu[FIGURE_SIZE], system[FIGURE_SIZE], state[FIGURE_SIZE], written[FIGURE_SIZE];
        fprintf(out,
                "  process %-8d %s us of CPU per op, %s of it in the kernel, %s on the state "
                "thread; %s bytes written per op\n",
                (int)nodes->pids[i], format_figure(per_op(run->usage.cpu_us[i], run->ops), 2, cpu),
                format_figure(per_op(run->usage.system_us[i], run->ops), 2, system),
                format_figure(per_op(run->usage.state_us[i], run->ops), 2, state),
                format_figure(per_op(run->usage.written_bytes[i], run->ops), 0, written));
    }
    char own[FIGURE_SIZE];
    fprintf(out, "  quorder-bench    %s us of CPU per op\n",
            format_figure(per_op(run->own_cpu_us, run->ops), 2, own));
    for (uint32_t i = 0; i < run->after.nodes_count; i++) {
        const struct watch_node *node = &run->after.nodes[i];
        fprintf(out, "  node %" PRIu64 " store:", node->node_id);
        for (uint32_t j = 0; j < node->values_count; j++) {
            uint64_t before = 0;
            uint64_t after = node->values[j].value;
            bool is_known = find_value_before(run, node, node->values[j].name, &before);
            fprintf(out, " %s=%" PRIu64, node->values[j].name, after);
            if (is_known && after != before) {
                fprintf(out, "(%+" PRId64 ")", (int64_t)(after - before));
            }
        }
        fprintf(out, "\n");
    }
}

static void
print_load(FILE *out, const struct report *report)
{
    const struct run_options *options = report->options;
    fprintf(out, "load           %u connections with %u requests each, %s, machine %s, ",
            options->connections, options->outstanding,
            options->rate > 0 ? "fixed rate" : "closed loop", report->machine);
    if (report->articles > 0) {
        fprintf(out, "full lifecycles, %u item%s\n", report->articles,
                report->articles == 1 ? "" : "s");
        fprintf(out, "stock          %s",
                report->stock_is_wrong ? "NOT confirmed" : "matches the receipts");
        if (report->unconfirmed > 0) {
            fprintf(out, ", allowing for %" PRIu64 " ops whose outcome is unknown",
                    report->unconfirmed);
        }
        fputc('\n', out);
    } else {
        fprintf(out, "%u orders, transitions %u %%, creates %u %%, reads %u %%\n", report->orders,
                options->mix[OP_TRANSITION], options->mix[OP_CREATE], options->mix[OP_READ]);
    }
    if (report->batch > 0) {
        fprintf(out, "batches        %u ops each; the latencies below count whole batches\n",
                report->batch);
    }
}

void
report_table(FILE *out, const struct report *report)
{
    uint32_t median = report_median(report);
    const struct run_result *run = report->runs[median];
    if (report->runs_count > 1) {
        fprintf(out, "runs          ");
        for (uint32_t i = 0; i < report->runs_count; i++) {
            fprintf(out, " %.0f%s", ops_per_second(report->runs[i]), i == median ? "*" : "");
        }
        fprintf(out, " ops/s; * is the median, which is shown below\n");
    }
    print_load(out, report);
    fprintf(out, "throughput     %.0f ops/s over %.1f s%s\n", ops_per_second(run), run->seconds,
            run->interrupted ? " (interrupted)" : "");
    fprintf(out, "longest pause  %.3f ms\n", (double)run->longest_pause_ns / 1e6);
    fprintf(out, "latency in ms  %12s %9s %9s %9s %9s %9s %9s\n", "ops", "p50", "p90", "p99",
            "p99.9", "p99.99", "max");
    print_latency(out, "all", &run->all);
    for (uint32_t kind = 0; kind < OP_KINDS; kind++) {
        if (run->latency[kind].total != run->all.total) {
            print_latency(out, op_kind_name((enum op_kind)kind), &run->latency[kind]);
        }
    }
    print_errors(out, run);
    print_nodes(out, report, run);
}

/* -- JSON ------------------------------------------------------------------------------------ */

static json_t *
make_us(uint64_t ns)
{
    return json_real((double)ns / 1000);
}

static void
set_latency(json_t *object, const struct histogram *latency)
{
    json_set(object, "p50_us", make_us(histogram_quantile(latency, 0.5)));
    json_set(object, "p90_us", make_us(histogram_quantile(latency, 0.9)));
    json_set(object, "p99_us", make_us(histogram_quantile(latency, 0.99)));
    json_set(object, "p999_us", make_us(histogram_quantile(latency, 0.999)));
    json_set(object, "p9999_us", make_us(histogram_quantile(latency, 0.9999)));
    json_set(object, "max_us", make_us(latency->max));
    json_set(
        object, "mean_us",
        json_real(latency->total > 0 ? (double)latency->sum / (double)latency->total / 1000 : 0));
}

/* Returns `[[upper_us, count] ...]` for the buckets that are not empty. */
static json_t *
make_buckets(const struct histogram *latency)
{
    json_t *buckets = json_array();
    for (uint32_t i = 0; i < HISTOGRAM_BUCKETS; i++) {
        if (latency->counts[i] > 0) {
            json_add(buckets, json_pack("[f,I]", (double)histogram_upper(i) / 1000,
                                        (json_int_t)latency->counts[i]));
        }
    }
    return buckets;
}

static void
set_errors(json_t *object, const struct run_result *run)
{
    json_t *by_code = json_object();
    for (uint32_t kind = 0; kind < RUN_ERROR_KINDS; kind++) {
        if (run->errors[kind] > 0) {
            json_set(by_code, run_error_name(kind), json_natural(run->errors[kind]));
        }
    }
    json_set(object, "errors", json_natural(run_errors_total(run)));
    json_set(object, "errors_by_code", by_code);
    json_set(object, "wrong_answers", json_natural(run->errors[RUN_CODES + RUN_WRONG_ANSWER]));
    json_set(object, "retries", json_natural(run->retries));
    json_set(object, "replays", json_natural(run->replays));
    json_set(object, "refused", json_natural(run->refused));
    json_set(object, "unresolved", json_natural(run->unresolved));
    json_set(object, "not_begun", json_natural(run->not_begun));
    json_t *messages = json_array();
    for (uint32_t i = 0; i < run->messages_count; i++) {
        json_add(messages, json_text(run->messages[i]));
    }
    json_set(object, "first_errors", messages);
}

/* Returns null for a negative value, which means that it is unknown. */
static json_t *
make_figure(double value)
{
    return value < 0 ? json_null() : json_real(value);
}

static json_t *
make_processes(const struct report *report, const struct run_result *run)
{
    json_t *processes = json_array();
    for (uint32_t i = 0; i < report->options->nodes->count; i++) {
        json_t *process = json_object();
        json_set(process, "pid", json_integer(report->options->nodes->pids[i]));
        json_set(process, "cpu_us_per_op", make_figure(per_op(run->usage.cpu_us[i], run->ops)));
        json_set(process, "system_us_per_op",
                 make_figure(per_op(run->usage.system_us[i], run->ops)));
        json_set(process, "state_thread_us_per_op",
                 make_figure(per_op(run->usage.state_us[i], run->ops)));
        json_set(process, "written_bytes_per_op",
                 make_figure(per_op(run->usage.written_bytes[i], run->ops)));
        json_add(processes, process);
    }
    return processes;
}

/* Returns the counters of each node after the run, and their change. */
static json_t *
make_stores(const struct run_result *run)
{
    json_t *stores = json_array();
    for (uint32_t i = 0; i < run->after.nodes_count; i++) {
        const struct watch_node *node = &run->after.nodes[i];
        json_t *after = json_object();
        json_t *change = json_object();
        for (uint32_t j = 0; j < node->values_count; j++) {
            uint64_t before = 0;
            uint64_t value = node->values[j].value;
            json_set(after, node->values[j].name, json_natural(value));
            if (find_value_before(run, node, node->values[j].name, &before)) {
                json_set(change, node->values[j].name, json_integer((json_int_t)(value - before)));
            }
        }
        json_t *store = json_object();
        json_set(store, "node_id", json_natural(node->node_id));
        json_set(store, "endpoint", json_string(node->endpoint));
        json_set(store, "after", after);
        json_set(store, "change", change);
        json_add(stores, store);
    }
    return stores;
}

static json_t *
make_run(const struct report *report, const struct run_result *run)
{
    json_t *object = json_object();
    json_set(object, "ops_per_s", json_real(ops_per_second(run)));
    json_set(object, "ops", json_natural(run->ops));
    json_set(object, "seconds", json_real(run->seconds));
    json_set(object, "connections", json_integer(report->options->connections));
    json_set(object, "outstanding", json_integer(report->options->outstanding));
    set_latency(object, &run->all);
    json_set(object, "longest_pause_us", make_us(run->longest_pause_ns));
    set_errors(object, run);
    json_set(object, "interrupted", json_boolean(run->interrupted));
    json_t *kinds = json_object();
    for (uint32_t kind = 0; kind < OP_KINDS; kind++) {
        if (run->latency[kind].total > 0) {
            json_t *one = json_object();
            json_set(one, "ops", json_natural(run->ops_by_kind[kind]));
            set_latency(one, &run->latency[kind]);
            json_set(kinds, op_kind_name((enum op_kind)kind), one);
        }
    }
    json_set(object, "by_kind", kinds);
    json_set(object, "nodes", make_processes(report, run));
    json_set(object, "bench_cpu_us_per_op", make_figure(per_op(run->own_cpu_us, run->ops)));
    json_set(object, "store", make_stores(run));
    return object;
}

void
report_json(FILE *out, const struct report *report)
{
    uint32_t median = report_median(report);
    const struct run_result *run = report->runs[median];
    json_t *object = make_run(report, run);
    uint64_t longest_ns = 0;
    json_t *runs = json_array();
    for (uint32_t i = 0; i < report->runs_count; i++) {
        uint64_t pause_ns = report->runs[i]->longest_pause_ns;
        longest_ns = pause_ns > longest_ns ? pause_ns : longest_ns;
        json_add(runs, make_run(report, report->runs[i]));
    }
    json_set(object, "histogram", make_buckets(&run->all));
    json_set(object, "machine", json_string(report->machine));
    json_set(object, "orders", json_integer(report->orders));
    json_set(object, "rate", json_integer(report->options->rate));
    json_set(object, "warmup_s", json_integer(report->options->warmup_s));
    json_set(object, "seed", json_natural(report->seed));
    json_set(object, "workload", json_string(report->articles > 0 ? "shop" : "plain"));
    json_set(object, "batch", json_integer(report->batch));
    if (report->articles > 0) {
        json_set(object, "articles", json_integer(report->articles));
        json_set(object, "stock_is_correct", json_boolean(!report->stock_is_wrong));
    }
    json_set(object, "mix",
             json_pack("{s:i,s:i,s:i}", "transition", (int)report->options->mix[OP_TRANSITION],
                       "create", (int)report->options->mix[OP_CREATE], "read",
                       (int)report->options->mix[OP_READ]));
    json_set(object, "longest_pause_us_of_all_runs", make_us(longest_ns));
    json_set(object, "median_run", json_integer(median));
    json_set(object, "runs", runs);
    (void)json_dumpf(object, out, JSON_INDENT(2) | JSON_REAL_PRECISION(9));
    fputc('\n', out);
    json_decref(object);
}
