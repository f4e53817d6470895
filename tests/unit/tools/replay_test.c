/*
 * Goal: quorder-replay reads a table with an order in each row. Invalid rows are kept, with the
 * reason why they are invalid. The steps of an order are its creation and its events. They follow
 * from the times and the status in the row, and the steps of all rows are sorted by time. Generated
 * rows have the distribution of real ones.
 * Method: a file of valid and invalid rows; tables of rows and steps; counts over many rows.
 */
#include "support/test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "rows.h"
#include "steps.h"
#include "support/seed.h"
#include "tools/json.h"

#define HEADER                                                                                     \
    "order_id,customer_id,status,purchased_at,approved_at,carrier_at,delivered_at,estimated_at\n"
#define BOUGHT "2017-10-02T10:56:00Z"

static struct machine *marketplace;

static int
open_marketplace(void **state)
{
    (void)state;
    char source[16384];
    FILE *file = fopen(QO_SOURCE_DIR "/cluster/definitions/marketplace.yaml", "re");
    assert_non_null(file);
    size_t size = fread(source, 1, sizeof source, file);
    fclose(file);
    struct buf compiled = {0};
    struct machine_error error;
    assert_int_equal(machine_compile(bytes_make(source, size), &compiled, &error), QO_OK);
    marketplace = machine_open(buf_bytes(&compiled));
    buf_free(&compiled);
    return rows_check_machine(marketplace) ? 0 : -1;
}

static int
close_marketplace(void **state)
{
    (void)state;
    machine_close(marketplace);
    return 0;
}

static bool
read_text(struct rows *rows, const char *text)
{
    char path[] = "/tmp/quorder-rows-XXXXXX";
    int fd = mkstemp(path);
    assert_true(fd >= 0);
    assert_int_equal(write(fd, text, strlen(text)), (ssize_t)strlen(text));
    close(fd);
    bool is_read = rows_read(rows, marketplace, path, NULL);
    unlink(path);
    return is_read;
}

static void
invalid_rows_keep_their_problem(void **state)
{
    (void)state;
    static const struct {
        const char *line;
        bool is_valid;
    } table[] = {
        {"o,c,delivered," BOUGHT "," BOUGHT "," BOUGHT "," BOUGHT "," BOUGHT, true},
        {"o,c,created," BOUGHT ",,,,", true},
        {"o,c,created," BOUGHT ",,,,\r", true},
        {"o,c,created,,,,,", false},
        {"o,c,lost," BOUGHT ",,,,", false},
        {"o,c,,,,,,", false},
        {"o,c,created,yesterday,,,,", false},
        {",c,created," BOUGHT ",,,,", false},
        {"o,,created," BOUGHT ",,,,", false},
        {"o,c,created," BOUGHT ",,,", false},
        {"o,c,created," BOUGHT ",,,,,", true},
        {"o,c,created," BOUGHT ",,,,,x", false},
        {"o,c,created,2017-02-31T10:00:00Z,,,,", false},
        {"\"c\nd\",c,created," BOUGHT ",,,,", false},
        {"o", false},
    };
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        char text[1024];
        struct rows rows;
        (void)snprintf(text, sizeof text, HEADER "%s\n", table[i].line);
        assert_true(read_text(&rows, text));
        assert_int_equal(rows.count, 1);
        assert_int_equal(rows.items[0].line, 2);
        if ((rows.items[0].problem == NULL) != table[i].is_valid) {
            fail_msg("'%s': %s", table[i].line, rows.items[0].problem);
        }
        rows_free(&rows);
    }
}

static void
a_file_needs_all_columns(void **state)
{
    (void)state;
    struct rows rows;
    assert_false(read_text(&rows, ""));
    assert_false(read_text(&rows, "a,b\n1,2\n"));
    assert_false(read_text(&rows, "order_id,customer_id,status,purchased_at\no,c,created,\n"));
    assert_false(rows_read(&rows, marketplace, "/nowhere/at/all.csv", NULL));
    assert_true(read_text(&rows, HEADER));
    assert_int_equal(rows.count, 0);
    rows_free(&rows);
}

static void
the_form_of_a_file_does_not_matter(void **state)
{
    (void)state;
    static const struct {
        const char *name, *text;
    } table[] = {
        {"quotes", "\"order_id\",\"customer_id\",\"status\",\"purchased_at\",\"approved_at\","
                   "\"carrier_at\",\"delivered_at\",\"estimated_at\"\n"
                   "\"o\",\"Smith, Anna\",\"created\",\"" BOUGHT "\",\"\",\"\",\"\",\"\"\n"},
        {"another order and case, spaces, more columns",
         "Estimated At;Status;ORDER ID;seller;customer-id;Delivered_at;carrier_at;approved_at;"
         "Purchased At;machine;created_at\r\n"
         ";created;o;s;Smith, Anna;;;;2017-10-02 12:56:00+02:00;x;y\r\n"},
        {"a title", "Orders of October;;;;;;;\n;;;;;;;\n"
                    "order_id;customer_id;status;purchased_at;approved_at;carrier_at;delivered_at;"
                    "estimated_at\no;Smith, Anna;created;2017-10-02 10:56;;;;\n;;;;;;;\n"},
        {"JSON", "{\"order_id\": \"o\", \"customer_id\": \"Smith, Anna\", \"status\": \"created\", "
                 "\"purchased_at\": \"" BOUGHT "\", \"seller\": 7}\n"},
    };
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        struct rows rows;
        assert_true(read_text(&rows, table[i].text));
        const struct record *row = &rows.items[0];
        if (rows.count != 1 || row->problem != NULL || strcmp(row->id, "o") != 0 ||
            strcmp(json_string_value(json_object_get(row->attributes, "customer_id")),
                   "Smith, Anna") != 0 ||
            row->state != machine_state_find(marketplace, bytes_text("created")) ||
            row_time(row, TIME_PURCHASED) != INT64_C(1506941760000000) ||
            row_time(row, TIME_ESTIMATED) != ROW_NEVER) {
            fail_msg("%s: %u rows, %s", table[i].name, rows.count, row->problem);
        }
        rows_free(&rows);
    }
}

static void
a_repeated_order_names_both_lines(void **state)
{
    (void)state;
    struct rows rows;
    assert_true(read_text(&rows, HEADER "o,c,created," BOUGHT ",,,,\np,c,created," BOUGHT
                                        ",,,,\no,c,created," BOUGHT ",,,,\n"));
    assert_int_equal(rows.count, 3);
    assert_null(rows.items[0].problem);
    assert_null(rows.items[1].problem);
    assert_string_equal(rows.items[2].problem, "order 'o' appears in lines 2 and 4; using line 2");
    rows_free(&rows);
}

static void
times_and_status_imply_steps(void **state)
{
    (void)state;
    /* `minutes`: the times of purchase, approval, shipping and delivery; -1 if a time is missing.
     * In `steps`, `!` marks a step that follows from the status and has no time. */
    static const struct {
        const char *status;
        int minutes[4];
        const char *steps;
    } table[] = {
        {"delivered", {0, 1, 2, 3}, "create approve ship deliver "},
        {"delivered", {0, 0, 0, 0}, "create approve ship deliver "},
        {"delivered", {0, 2, 1, 3}, "create ship approve deliver "},
        {"delivered", {5, 6, 1, 7}, "ship create approve deliver "},
        {"created", {0, -1, -1, -1}, "create "},
        {"created", {0, 1, -1, -1}, "create approve "},
        {"approved", {0, -1, -1, -1}, "create approve! "},
        {"invoiced", {0, 1, -1, -1}, "create approve invoice! "},
        {"processing", {0, 1, -1, -1}, "create approve process! "},
        {"shipped", {0, 1, 2, 3}, "create approve ship deliver ship! "},
        {"delivered", {0, 1, 2, -1}, "create approve ship deliver! "},
        {"canceled", {0, -1, -1, -1}, "create cancel! "},
        {"canceled", {0, 9, 2, -1}, "create ship approve cancel! "},
        {"unavailable", {0, 1, -1, -1}, "create approve mark_unavailable! "},
    };
    for (size_t i = 0; i < sizeof table / sizeof table[0]; i++) {
        struct record row = {.state = machine_state_find(marketplace, bytes_text(table[i].status)),
                             .attributes = json_object()};
        struct rows rows = {.machine = marketplace, .items = &row, .count = 1};
        struct steps steps;
        char text[256] = "";
        for (int time = 0; time < 4; time++) {
            if (table[i].minutes[time] >= 0) {
                json_set(row.attributes, row_time_name((enum row_time)time),
                         json_integer(table[i].minutes[time] * INT64_C(60000000)));
            }
        }
        steps_make(&steps, &rows);
        for (uint32_t j = 0; j < steps.count; j++) {
            size_t used = strlen(text);
            (void)snprintf(text + used, sizeof text - used, "%.*s%s ",
                           BYTES_FORMAT(step_event(marketplace, &steps.items[j])),
                           steps.items[j].rank == ROW_STEPS ? "!" : "");
        }
        assert_string_equal(text, table[i].steps);
        steps_free(&steps);
        json_decref(row.attributes);
    }
}

static void
each_step_sends_its_time_as_an_attribute(void **state)
{
    (void)state;
    struct rows rows;
    struct steps steps;
    assert_true(read_text(&rows, HEADER "o,c,delivered," BOUGHT "," BOUGHT "," BOUGHT "," BOUGHT
                                        "," BOUGHT "\n"));
    static const char *const names[] = {"customer_id", "purchased_at", "estimated_at",
                                        "approved_at", "carrier_at",   "delivered_at"};
    static const uint32_t steps_of_names[] = {0, 0, 0, 1, 2, 3};
    steps_make(&steps, &rows);
    assert_int_equal(steps.count, 4);
    for (uint32_t step = 0; step < steps.count; step++) {
        for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
            int32_t attribute = machine_attribute_find(marketplace, bytes_text(names[i]));
            assert_int_equal(attribute_set_has(&steps.items[step].plan.brings, (uint32_t)attribute),
                             steps_of_names[i] == step);
        }
    }
    steps_free(&steps);
    rows_free(&rows);
}

static void
steps_of_all_rows_are_sorted_by_time(void **state)
{
    (void)state;
    struct rows rows;
    struct steps steps;
    rows_make(&rows, marketplace, 5000, seed_init());
    steps_make(&steps, &rows);
    for (uint32_t i = 1; i < steps.count; i++) {
        const struct step *a = &steps.items[i - 1];
        const struct step *b = &steps.items[i];
        assert_true(
            a->at_us < b->at_us ||
            (a->at_us == b->at_us && (a->row < b->row || (a->row == b->row && a->rank < b->rank))));
    }
    steps_free(&steps);
    rows_free(&rows);
}

static void
generated_rows_resemble_real_ones(void **state)
{
    (void)state;
    enum { COUNT = 100000 };
    uint64_t seed = seed_init();
    struct rows rows;
    struct rows again;
    uint32_t by_state[QO_STATES_MAX] = {0};
    uint32_t in_wrong_order = 0;
    rows_make(&rows, marketplace, COUNT, seed);
    rows_make(&again, marketplace, COUNT, seed);
    for (uint32_t i = 0; i < COUNT; i++) {
        const struct record *row = &rows.items[i];
        int64_t approved = row_time(row, TIME_APPROVED), carrier = row_time(row, TIME_CARRIER),
                delivered = row_time(row, TIME_DELIVERED);
        by_state[row->state]++;
        bool early = carrier != ROW_NEVER && carrier < approved;
        bool late = delivered != ROW_NEVER && delivered < carrier;
        in_wrong_order += early || late ? 1 : 0;
        assert_string_equal(row->id, again.items[i].id);
        assert_int_equal(row->state, again.items[i].state);
        assert_true(json_equal(row->attributes, again.items[i].attributes));
    }
    /* In real data, 97.3 % of the orders are delivered, and 1.75 % have times in the wrong order.
     * Five standard deviations are 0.26 and 0.21 percentage points here. */
    assert_in_range(by_state[machine_state_find(marketplace, bytes_text("delivered"))], 97000,
                    97600);
    assert_in_range(in_wrong_order, 1400, 2000);
    static const char *const others[] = {"canceled", "unavailable", "invoiced", "processing",
                                         "shipped"};
    for (size_t i = 0; i < sizeof others / sizeof others[0]; i++) {
        assert_true(by_state[machine_state_find(marketplace, bytes_text(others[i]))] > 0);
    }
    rows_free(&rows);
    rows_free(&again);
}

int
main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(invalid_rows_keep_their_problem),
        cmocka_unit_test(a_file_needs_all_columns),
        cmocka_unit_test(the_form_of_a_file_does_not_matter),
        cmocka_unit_test(a_repeated_order_names_both_lines),
        cmocka_unit_test(times_and_status_imply_steps),
        cmocka_unit_test(each_step_sends_its_time_as_an_attribute),
        cmocka_unit_test(steps_of_all_rows_are_sorted_by_time),
        cmocka_unit_test(generated_rows_resemble_real_ones),
    };
    return cmocka_run_group_tests(tests, open_marketplace, close_marketplace);
}
