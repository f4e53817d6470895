/* Each record of an imported file either has a problem, or an id, a state and attributes. The
 * variant selects the options of the import. */
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>

#include "files/plan.h"
#include "fuzz.h"
#include "tables/records.h"
#include "tools/input.h"

enum { MAPS_MAX = 8, LAYOUTS = 8 };

static const char definition[] =
    "{machine: sale, version: 1, initial: NEW, attributes: {"
    "  email: {type: string, indexed: true}, currency: {type: enum, values: [EUR, USD]},"
    "  goods: {type: counts}, prices: {type: amounts}, cents: {type: integer},"
    "  taxes: {type: number}, paid_at: {type: timestamp}, test: {type: boolean}},"
    "states: {NEW: {}, PAID: {}, SHIPPED: {final: true}},"
    "events: {pay: {from: NEW, to: PAID}, ship: {from: PAID, to: SHIPPED}}}";

/* The values of --map. 1 to 4 fit the files in cluster/examples/exports. */
static const char *const layouts[LAYOUTS][MAPS_MAX] = {
    [1] = {"Name=id", "Financial Status=state", "Lineitem quantity=goods[Lineitem sku]",
           "Lineitem price*100=prices[Lineitem sku]", "Total*100=cents"},
    [2] = {"name=id", "financial_status=state", "line_items.quantity=goods[line_items.sku]",
           "line_items.price*100=prices[line_items.sku]", "total_price*100=cents"},
    [3] = {"Order Number=id", "Order Status=state", "Order Date=created_at", "Customer Note=goods",
           "Order Total Amount*100=cents"},
    [4] = {"amazon-order-id=id", "order-status=state", "purchase-date=created_at",
           "last-updated-date=entered_at", "quantity=goods[sku?]", "item-price*100+=cents",
           "shipping-price*100+=cents"},
};
static const char *const states[] = {"NEW", "pending=NEW", "Completed=SHIPPED"};

static struct machine *machine;
static char path[32];

static void
prepare(void)
{
    struct buf compiled = {0};
    struct machine_error error;
    enum qo_error result = machine_compile(bytes_text(definition), &compiled, &error);
    QO_ASSERT(result == QO_OK);
    machine = machine_open(buf_bytes(&compiled));
    buf_free(&compiled);
    (void)snprintf(path, sizeof path, "/proc/self/fd/%d", memfd_create("import", 0));
}

static void
check_records(struct records *records)
{
    struct buf refused = {0};
    struct record record;
    records_put_head(records, &refused);
    while (records_next(records, &record)) {
        if (record.problem != NULL) {
            QO_POST(record.problem[0] != '\0');
            records_put_refused(records, &record, &refused);
        } else {
            struct plan_step step;
            char why[PLAN_WHY_SIZE];
            QO_POST(record.id != NULL && json_is_object(record.attributes));
            QO_POST(record.state >= 0 && record.state < (int32_t)machine_state_count(machine));
            (void)plan_place(machine, (uint16_t)record.state, record.attributes, &step, why);
        }
        record_release(&record);
    }
    buf_free(&refused);
}

void
fuzz_one(uint8_t variant, struct bytes input)
{
    static const char *const wheres[] = {"Financial Status=paid", "Financial Status="};
    struct record_options options = {.program = "fuzz",
                                     .path = path,
                                     .maps = layouts[variant % LAYOUTS],
                                     .states = states,
                                     .wheres = wheres,
                                     .wheres_count = (variant & 128) != 0 ? 2 : 0,
                                     .checks_status = true,
                                     .states_count = sizeof states / sizeof states[0],
                                     .encoding = (variant & 8) != 0 ? "ISO-8859-1" : NULL,
                                     .decimal_mark = (variant & 16) != 0 ? ',' : 0,
                                     .keeps_equal_rows = (variant & 32) != 0,
                                     .rows_are_steps = (variant & 64) != 0};
    while (options.maps[options.maps_count] != NULL) {
        options.maps_count++;
    }
    if (machine == NULL) {
        prepare();
    }
    fuzz_write_file(path, input);
    struct records *records = records_open(&options);
    if (records != NULL) {
        (void)records_machine_name(records);
        if (records_begin(records, machine) == EXIT_OK) {
            check_records(records);
        }
    }
    records_close(records);
}

FUZZ_WRAP(input_open);

struct input *
__wrap_input_open(const char *name, const char *encoding, char why[INPUT_WHY_SIZE])
{
    struct buf contents = {0};
    fuzz_read_file(name, &contents);
    fuzz_record(0, buf_bytes(&contents));
    buf_free(&contents);
    return __real_input_open(name, encoding, why);
}
