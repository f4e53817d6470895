/* See rows.h. Thread: main. */
#include "rows.h"

#include <stdio.h>
#include <string.h>

#include "common/assert.h"
#include "common/bytes.h"
#include "machine/outline.h"
#include "tools/json.h"

static const char *const time_names[ROW_TIMES] = {"purchased_at", "approved_at", "carrier_at",
                                                  "delivered_at", "estimated_at"};

const char *
row_time_name(enum row_time time)
{
    return time_names[time];
}

int64_t
row_time(const struct record *row, enum row_time time)
{
    json_t *value = json_object_get(row->attributes, time_names[time]);
    return value != NULL ? json_integer_value(value) : ROW_NEVER;
}

static struct record *
add_row(struct rows *rows)
{
    if (rows->count == rows->capacity) {
        rows->capacity = rows->capacity == 0 ? 4096 : rows->capacity * 2;
        rows->items = mem_realloc(rows->items, rows->capacity * sizeof *rows->items);
    }
    return &rows->items[rows->count++];
}

/* -- Reading --------------------------------------------------------------------------------- */

/* Rejects a row if a required attribute or the time of purchase is missing, or if its id is too
 * long. The time of purchase is needed because it is the time of the order's creation. */
static void
check_row(const struct machine *machine, struct record *row)
{
    for (uint16_t i = 0; i < machine_attribute_count(machine); i++) {
        struct bytes name = machine_attribute_name(machine, i);
        if (machine_creation_requires(machine, i) &&
            json_object_getn(row->attributes, (const char *)name.data, name.size) == NULL) {
            (void)record_reject(row, "%.*s is missing", BYTES_FORMAT(name));
        }
    }
    if (row_time(row, TIME_PURCHASED) == ROW_NEVER) {
        (void)record_reject(row, "%s is missing", time_names[TIME_PURCHASED]);
    }
    if (row->problem == NULL && strlen(row->id) > ROW_ID_MAX) {
        (void)record_reject(row, "the id is longer than %d bytes", ROW_ID_MAX);
    }
}

static bool
read_all(struct rows *rows, struct records *records, const char *path)
{
    struct record record;
    while (records_next(records, &record)) {
        if (rows->count == ROWS_MAX) {
            fprintf(stderr, "quorder-replay: '%s' has more than %d rows; split it.\n", path,
                    (int)ROWS_MAX);
            record_release(&record);
            return false;
        }
        /* `source` is the row as it was read. Only programs that write refused records to a file
         * need it. */
        json_decref(record.source);
        record.source = NULL;
        check_row(rows->machine, &record);
        *add_row(rows) = record;
    }
    if (records_failure(records) != NULL) {
        fprintf(stderr, "quorder-replay: '%s' %s.\n", path, records_failure(records));
        return false;
    }
    return true;
}

bool
rows_read(struct rows *rows_out, const struct machine *machine, const char *path,
          const char *encoding)
{
    /* Each string maps a column to a field. The last three have no field, so these columns are
     * ignored: all orders have the same machine, and every event gets the time at which it is
     * replayed. */
    static const char *const maps[] = {"order_id=id",
                                       "customer_id=customer_id",
                                       "status=state",
                                       "purchased_at=purchased_at",
                                       "approved_at=approved_at",
                                       "carrier_at=carrier_at",
                                       "delivered_at=delivered_at",
                                       "estimated_at=estimated_at",
                                       "machine=",
                                       "created_at=",
                                       "entered_at="};
    const struct record_options options = {.program = "quorder-replay",
                                           .path = path,
                                           .encoding = encoding,
                                           .maps = maps,
                                           .maps_count = sizeof maps / sizeof maps[0],
                                           .columns_are_fixed = true};
    *rows_out = (struct rows){.machine = machine};
    struct records *records = records_open(&options);
    bool is_read = records != NULL && records_begin(records, machine) == EXIT_OK &&
                   read_all(rows_out, records, path);
    records_close(records);
    if (!is_read) {
        rows_free(rows_out);
    }
    return is_read;
}

/* -- Generating rows ------------------------------------------------------------------------- */

/* How often each status occurs in 2,000 rows of real data. A row has up to four timestamps of
 * steps: purchase, approval, carrier and delivery. `last` is the last step for which the counted
 * rows have a timestamp. */
static const struct {
    uint32_t weight;
    const char *status;
    enum row_time last;
} mix[] = {
    {1946, "delivered", TIME_DELIVERED}, {25, "shipped", TIME_CARRIER},
    {8, "processing", TIME_APPROVED},    {7, "unavailable", TIME_APPROVED},
    {4, "canceled", TIME_APPROVED},      {3, "invoiced", TIME_APPROVED},
    {3, "canceled", TIME_PURCHASED},     {2, "canceled", TIME_CARRIER},
    {1, "invoiced", TIME_DELIVERED},     {1, "shipped", TIME_DELIVERED},
};
enum { MIX_TOTAL = 2000, MIX_COUNT = sizeof mix / sizeof mix[0] };
#define MINUTE_US INT64_C(60000000)

/* Returns a number below `bound` by splitmix64 (Steele, Lea, Flood, OOPSLA 2014). */
static uint64_t
random_below(uint64_t *state, uint64_t bound)
{
    uint64_t z = (*state += UINT64_C(0x9e3779b97f4a7c15));
    z = (z ^ (z >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
    z = (z ^ (z >> 27)) * UINT64_C(0x94d049bb133111eb);
    return (z ^ (z >> 31)) % bound;
}

/* Returns a random interval of at most `minutes_max`. Its upper bound is random too, so that most
 * intervals are short. */
static int64_t
draw_interval_us(uint64_t *state, uint64_t minutes_max)
{
    uint64_t first = random_below(state, minutes_max) + 1;
    return (int64_t)(random_below(state, first) + 1) * MINUTE_US;
}

static void
draw_times(int64_t times_us[ROW_TIMES], enum row_time last, uint64_t *state)
{
    static const uint64_t minutes_max[] = {0, 4000, 12000, 40000};
    QO_PRE(last <= TIME_DELIVERED);
    /* Two years from 2016-10-04, as in the real data. */
    int64_t at =
        INT64_C(1475539200000000) + (int64_t)random_below(state, UINT64_C(716) * 1440) * MINUTE_US;
    times_us[TIME_PURCHASED] = at;
    times_us[TIME_ESTIMATED] = at + (int64_t)(14 + random_below(state, 20)) * 1440 * MINUTE_US;
    for (int time = TIME_APPROVED; time <= (int)last; time++) {
        at += draw_interval_us(state, minutes_max[time]);
        times_us[time] = at;
    }
    uint64_t kind = random_below(state, MIX_TOTAL);
    if (last == TIME_DELIVERED && kind < 25) { /* Given to the carrier before the approval. */
        times_us[TIME_CARRIER] = times_us[TIME_APPROVED] -
                                 (times_us[TIME_APPROVED] - times_us[TIME_PURCHASED]) / 2 -
                                 MINUTE_US / 2;
    } else if (last == TIME_DELIVERED &&
               kind < 30) { /* Given to the carrier before the purchase. */
        times_us[TIME_CARRIER] = times_us[TIME_PURCHASED] - draw_interval_us(state, 5000);
    } else if (last == TIME_DELIVERED && kind < 35) { /* Delivered before the carrier had it. */
        int64_t swapped = times_us[TIME_CARRIER];
        times_us[TIME_CARRIER] = times_us[TIME_DELIVERED];
        times_us[TIME_DELIVERED] = swapped;
    }
}

static void
make_row(struct record *row, const struct machine *machine, uint64_t seed, uint32_t number,
         uint64_t *state)
{
    int64_t times_us[ROW_TIMES] = {ROW_NEVER, ROW_NEVER, ROW_NEVER, ROW_NEVER, ROW_NEVER};
    char id[ROW_ID_MAX + 1];
    char customer[32];
    uint64_t drawn = random_below(state, MIX_TOTAL);
    uint32_t kind = 0;
    while (drawn >= mix[kind].weight) {
        drawn -= mix[kind].weight;
        kind++;
        QO_ASSERT(kind < MIX_COUNT);
    }
    int size = snprintf(id, sizeof id, "made-%016llx-%08u", (unsigned long long)seed, number);
    (void)snprintf(customer, sizeof customer, "customer-%08llx",
                   (unsigned long long)random_below(state, UINT64_C(1) << 32));
    draw_times(times_us, mix[kind].last, state);
    *row = (struct record){.line = number + 2, /* The line in a file that begins with a header. */
                           .id = memcpy(mem_alloc((size_t)size + 1), id, (size_t)size + 1),
                           .state = machine_state_find(machine, bytes_text(mix[kind].status)),
                           .attributes = json_object()};
    json_set(row->attributes, "customer_id", json_text(customer));
    for (int time = 0; time < ROW_TIMES; time++) {
        if (times_us[time] != ROW_NEVER) {
            json_set(row->attributes, time_names[time], json_integer(times_us[time]));
        }
    }
    QO_POST(row->state >= 0);
}

void
rows_make(struct rows *rows_out, const struct machine *machine, uint32_t count, uint64_t seed)
{
    uint64_t state = seed;
    *rows_out = (struct rows){.machine = machine};
    for (uint32_t i = 0; i < count; i++) {
        make_row(add_row(rows_out), machine, seed, i, &state);
    }
}

/* -------------------------------------------------------------------------------------------- */

bool
rows_check_machine(const struct machine *machine)
{
    const char *missing = machine_attribute_find(machine, bytes_text("customer_id")) < 0
                              ? "attribute 'customer_id'"
                              : NULL;
    char text[64];
    for (int i = 0; i < ROW_TIMES && missing == NULL; i++) {
        if (machine_attribute_find(machine, bytes_text(time_names[i])) < 0) {
            (void)snprintf(text, sizeof text, "attribute '%s'", time_names[i]);
            missing = text;
        }
    }
    for (uint32_t i = 0; i < MIX_COUNT && missing == NULL; i++) {
        if (machine_state_find(machine, bytes_text(mix[i].status)) < 0) {
            (void)snprintf(text, sizeof text, "state '%s'", mix[i].status);
            missing = text;
        }
    }
    if (missing != NULL) {
        fprintf(stderr, "--machine: '%.*s' has no %s; use a version of `marketplace`.\n",
                BYTES_FORMAT(machine_name(machine)), missing);
    }
    return missing == NULL;
}

void
rows_free(struct rows *rows)
{
    for (uint32_t i = 0; i < rows->count; i++) {
        record_release(&rows->items[i]);
    }
    mem_free(rows->items);
    *rows = (struct rows){.machine = rows->machine};
}
